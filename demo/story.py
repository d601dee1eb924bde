"""The demo's story: a small repository with one problem for each of the three jobs.

1. An uncommitted upgrade has a planted hash in one root, and lost a platform's `h1` in another.
2. Another upgrade is signed by a key that the policy does not pin yet.
3. A third provider is locked with the hash of a package that only the mirror has.

The check passes without a warning once all three are solved.

A bot has also opened five branches: one with the planted hash, one with the new key, one that conflicts with `main`,
a major upgrade whose packages are not cached, and an honest one.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

from lockwarden.core.system.environment import is_on_path
from lockwarden.core.system.install_hints import suggest_install
from lockwarden.core.values.errors import ToolError
from lockwarden.demo.branches import BotBranch, add_branches
from lockwarden.demo.builder import MIRROR_URL
from lockwarden.demo.fixed_keys import FixedNotary
from lockwarden.demo.lockfile import NAME, LockEntry
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.repository import POLICY, commit_all, commit_edits, write_lock_files
from lockwarden.demo.scenario import OPENTOFU, build_demo_packages, get_h1_hashes, publish_release, signed_hashes
from lockwarden.demo.signers import Notary, Role
from lockwarden.demo.world import World

WIDGET: Final = f"{OPENTOFU}/acme/widget"
RELAY: Final = f"{OPENTOFU}/example/relay"
TEMPLATE: Final = f"{OPENTOFU}/example/template"
ROOT_WITH_PLANTED_HASH: Final = "envs/dev"
ROOT_WITHOUT_MAC: Final = "envs/staging"
HONEST_BRANCH: Final = "renovate/staging-acme-widget-3.x"
BRANCH_WITH_PLANTED_HASH: Final = "renovate/prod-acme-widget-3.x"
BRANCH_WITH_NEW_KEY: Final = "renovate/example-relay-1.x"
CONFLICTING_BRANCH: Final = "renovate/dev-acme-widget-3.x"
MAJOR_BRANCH: Final = "renovate/example-template-3.x"
BUILD_PLATFORM: Final = "linux_amd64"
"""Requested instead of the current platform, so that the story is the same on every machine."""

_MAC: Final = "darwin_arm64"
_WITHOUT_MAC: Final = (BUILD_PLATFORM, "windows_amd64")
_PLATFORMS: Final = (*_WITHOUT_MAC, _MAC)
_PACKAGE_SIZE: Final = 40_000


@dataclass(frozen=True, slots=True, kw_only=True)
class DemoStory:
    """The story's repository and the servers that its lock files refer to."""

    directory: Path
    repository: Path
    lock_files: tuple[Path, ...]
    """Relative to `repository`."""
    world: World
    new_fingerprint: str
    """The key that the user pins in step 2."""


def build_story(directory: Path, *, now: datetime, search_path: str) -> DemoStory:
    """Build the story in `directory`, with signatures dated before `now`.

    `search_path` is the PATH in which to find Git. Raises ToolError if gpg is missing.
    """
    # Without gpg, the user would see unverified signatures instead of the three problems.
    if not is_on_path("gpg"):
        raise ToolError("the demo needs gpg to verify signatures", hint=suggest_install("GnuPG 2.2 or newer", "gnupg"))

    notary = FixedNotary(now)
    old_widget = _publish(notary, WIDGET, "3.2.0", Role.RELEASES, days_ago=90)
    widget = _publish(notary, WIDGET, "3.2.1", Role.RELEASES, days_ago=30)
    old_relay = _publish(notary, RELAY, "1.7.2", Role.BUILDS, days_ago=200)
    relay = _publish(notary, RELAY, "1.8.0", Role.ROTATED, days_ago=12)
    template = _publish(notary, TEMPLATE, "2.2.0", Role.BUILDS, days_ago=380, platforms=_WITHOUT_MAC)
    next_template = _publish(notary, TEMPLATE, "3.0.0", Role.BUILDS, days_ago=20, platforms=_WITHOUT_MAC)
    policy = _render_policy(notary)
    new_fingerprint = notary.key(Role.ROTATED).fingerprint

    # The publisher of example/template has no Mac build, so the team compiled one for its mirror.
    mac_build = _build_unpublished_package(template, _MAC)
    mirrored = [
        MirroredRelease(address=WIDGET, version=widget.version, packages=widget.packages),
        MirroredRelease(address=RELAY, version=relay.version, packages=relay.packages),
        MirroredRelease(address=TEMPLATE, version=template.version, packages={**template.packages, _MAC: mac_build}),
        MirroredRelease(address=TEMPLATE, version=next_template.version, packages=next_template.packages),
    ]
    planted = _build_unpublished_package(widget, BUILD_PLATFORM)

    committed = {
        "envs/dev": [_lock(old_widget)],
        "envs/staging": [_lock(old_widget)],
        "envs/prod": [_lock(old_widget)],
        "network": [_lock(old_widget), _lock(old_relay)],
        "tools": [_lock(template)],
    }
    uncommitted = {
        ROOT_WITH_PLANTED_HASH: [_add_hash(_lock(widget), planted.h1)],
        ROOT_WITHOUT_MAC: [_lock(widget, h1_platforms=_WITHOUT_MAC)],
        "envs/prod": [_lock(widget)],
        "network": [_lock(widget), _lock(relay)],
        "tools": [_add_hash(_lock(template), mac_build.h1)],
    }
    repository = directory / "repository"
    write_lock_files(repository, committed | {"envs/dev": [_lock(old_widget, h1_platforms=_WITHOUT_MAC)]})
    (repository / POLICY).write_text(policy, encoding="utf-8")
    commit_all(repository, search_path)
    write_lock_files(repository, committed)
    commit_edits(repository, f"Lock {_MAC} in envs/dev", search_path)
    branches = _plan_branches(now, _lock(widget), planted.h1, [_lock(old_widget), _lock(relay)], _lock(next_template))
    add_branches(repository, branches, search_path)
    write_lock_files(repository, uncommitted)

    registry_sites = build_registry_sites((old_widget, widget, old_relay, relay, template, next_template))
    return DemoStory(
        directory=directory,
        repository=repository,
        lock_files=tuple(Path(root, NAME) for root in sorted(committed)),
        world=World.from_sites([*registry_sites, build_mirror_site(MIRROR_URL, mirrored)]),
        new_fingerprint=new_fingerprint,
    )


def _plan_branches(
    now: datetime, widget: LockEntry, planted: str, network: Sequence[LockEntry], template: LockEntry
) -> list[BotBranch]:
    def plan(name: str, hours_ago: int, root: str, *entries: LockEntry, start: str = "main") -> BotBranch:
        upgraded = entries[-1]
        subject = f"Update {upgraded.address.removeprefix(f'{OPENTOFU}/')} to {upgraded.version}"
        return BotBranch(name, subject, now - timedelta(hours=hours_ago), {root: entries}, start)

    return [
        plan(BRANCH_WITH_PLANTED_HASH, 2, "envs/prod", _add_hash(widget, planted)),
        plan(BRANCH_WITH_NEW_KEY, 5, "network", *network),
        plan(CONFLICTING_BRANCH, 26, "envs/dev", widget, start="main~1"),
        plan(MAJOR_BRANCH, 50, "tools", template),
        plan(HONEST_BRANCH, 74, "envs/staging", widget),
    ]


def _publish(
    notary: Notary,
    address: str,
    version: str,
    signer: Role,
    *,
    days_ago: int,
    platforms: Iterable[str] = _PLATFORMS,
) -> Release:
    packages = build_demo_packages(address, version, platforms, size=_PACKAGE_SIZE)
    return publish_release(notary, address, version, packages, signer=signer, offered=(signer,), days_ago=days_ago)


def _build_unpublished_package(release: Release, platform: str) -> DemoPackage:
    packages = build_demo_packages(
        release.address, release.version, [platform], size=_PACKAGE_SIZE, build="unpublished"
    )
    return packages[platform]


def _lock(release: Release, *, h1_platforms: Iterable[str] = _PLATFORMS) -> LockEntry:
    """Return the entry that `providers lock` would write for those of the platforms that the release has."""
    published = [platform for platform in h1_platforms if platform in release.packages]
    hashes = (*signed_hashes(release), *get_h1_hashes(release.packages, *published))
    return LockEntry(address=release.address, version=release.version, hashes=hashes)


def _add_hash(entry: LockEntry, hash_: str) -> LockEntry:
    return replace(entry, hashes=(*entry.hashes, hash_))


def _render_policy(notary: Notary) -> str:
    """Pin the keys that signed the committed versions, and save the mirror, so that the user need not type its URL."""
    return f"""\
signing_key "{notary.key(Role.RELEASES).fingerprint}" {{
  owner     = "Acme Releases"
  providers = ["{OPENTOFU}/acme/*"]
}}

signing_key "{notary.key(Role.BUILDS).fingerprint}" {{
  owner     = "Example Builds"
  providers = ["{OPENTOFU}/example/*"]
}}

sources {{
  providers   = ["{TEMPLATE}"]
  mirrors     = ["{MIRROR_URL}"]
  with_origin = true
}}
"""
