"""Screenshot fixture: three roots behind a mirror that serves a patched build of their provider."""

from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.repository import write_lock_files
from lockwarden.demo.scenario import FOUR_PLATFORMS, OPENTOFU, build_demo_packages, signed_hashes
from lockwarden.demo.world import World

MIRROR_URL: Final = "https://mirror.example.test/"
ROOTS: Final = ("envs/dev", "envs/prod", "envs/staging")
_ADDRESS: Final = f"{OPENTOFU}/acme/widget"
_VERSION: Final = "3.2.1"
_USED_PLATFORMS: Final = ("linux_amd64", "darwin_arm64")


def build_patched_mirror(directory: Path, *, now: datetime) -> World:
    """Write lock files with the publisher's hashes, and return the responses of the registry and the mirror."""
    published = build_demo_packages(_ADDRESS, _VERSION, FOUR_PLATFORMS, size=20_000)
    with KeyMaker() as keys:
        key = keys.make("Acme Releases <releases@acme.example>", created=now - timedelta(days=700))
        unsigned = Release(address=_ADDRESS, version=_VERSION, packages=published, offered=(key,))
        release = sign_release(unsigned, maker=keys, key=key, at=now - timedelta(days=30))

    hashes = (*signed_hashes(release), *(published[platform].h1 for platform in _USED_PLATFORMS))
    entry = LockEntry(address=_ADDRESS, version=_VERSION, hashes=hashes)
    for root in ROOTS:
        (directory / root).mkdir(parents=True)
        write_lock_files(directory, {root: (entry,)})

    patched = build_demo_packages(_ADDRESS, _VERSION, _USED_PLATFORMS, size=21_000, build="patched")
    mirrored = MirroredRelease(address=_ADDRESS, version=_VERSION, packages={**published, **patched})
    return World.from_sites([*build_registry_sites((release,)), build_mirror_site(MIRROR_URL, [mirrored])])
