"""Small signed releases in several versions, with the lock files and configurations that use them."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import Release, sign_release

PLATFORMS = LINUX, DARWIN, WINDOWS = ("linux_amd64", "darwin_arm64", "windows_amd64")
LOCK_FILE = ".terraform.lock.hcl"


def make_key(maker: KeyMaker, name: str) -> SigningKey:
    return maker.make(f"{name} <{name}@example.test>", created=datetime.now(UTC) - timedelta(days=30))


def make_release(
    maker: KeyMaker,
    key: SigningKey,
    address: str,
    version: str,
    *,
    rebuilt: Iterable[str] = (),
    platforms: Iterable[str] = PLATFORMS,
) -> Release:
    """Build a release with reproducible hashes. The platforms in `rebuilt` get different content."""
    name = f"terraform-provider-{address.rpartition('/')[2]}"
    packages = {
        platform: zip_package(
            {f"{name}_v{version}": f"{platform} {platform in rebuilt}".encode()},
            modified=datetime(2024, 1, 2, tzinfo=UTC),
        )
        for platform in platforms
    }
    manifest = {f"{name}_{version}_manifest.json": b"{}"}
    release = Release(address=address, version=version, packages=packages, offered=(key,), other_files=manifest)
    return sign_release(release, maker=maker, key=key, at=datetime.now(UTC) - timedelta(days=2))


def list_hashes(release: Release, platforms: Iterable[str]) -> list[str]:
    checksums = [f"zh:{line.split()[0]}" for line in release.sums.decode().splitlines()]
    return [*(release.packages[platform].h1 for platform in platforms), *checksums]


def render_header(command: str = "terraform") -> str:
    return (
        f'# This file is maintained automatically by "{command} init".\n# Manual edits may be lost in future updates.\n'
    )


def render_entry(release: Release, hashes: Iterable[str], constraints: str = "") -> str:
    arguments = f'  version = "{release.version}"\n'
    if constraints:
        arguments = f'  version     = "{release.version}"\n  constraints = "{constraints}"\n'
    lines = "".join(f'    "{text}",\n' for text in sorted(set(hashes)))
    return f'\nprovider "{release.address}" {{\n{arguments}  hashes = [\n{lines}  ]\n}}\n'


def render_requirement(source: str, constraint: str) -> str:
    version = f', version = "{constraint}"' if constraint else ""
    return f'    {source.rpartition("/")[2]} = {{ source = "{source}"{version} }}\n'


def render_configuration(constraints: dict[str, str]) -> str:
    lines = "".join(render_requirement(*pair) for pair in constraints.items())
    return f"terraform {{\n  required_providers {{\n{lines}  }}\n}}\n"
