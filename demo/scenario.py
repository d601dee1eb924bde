"""The demo scenario model and functions for building scenarios."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from types import MappingProxyType
from typing import Final

from lockwarden.demo.builds import find_build_info
from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.mirrors import MirroredRelease
from lockwarden.demo.packages import DemoPackage, build_provider_package
from lockwarden.demo.releases import HashesShape, Release
from lockwarden.demo.signers import Notary, Role
from lockwarden.demo.world import Response

OPENTOFU: Final = "registry.opentofu.org"
OTHER: Final = "registry.example.test"
BUILT: Final = datetime(2026, 2, 3, 9, 30, tzinfo=UTC)
"""A fixed modification time, which keeps the archives reproducible."""
BUILT_AGAIN: Final = datetime(2026, 5, 20, 16, 0, tzinfo=UTC)
FOUR_PLATFORMS: Final = ("linux_amd64", "linux_arm64", "darwin_arm64", "windows_amd64")
FIVE_PLATFORMS: Final = (*FOUR_PLATFORMS, "darwin_amd64")
WITHOUT_WINDOWS: Final = ("linux_amd64", "linux_arm64", "darwin_arm64", "darwin_amd64")
_MANIFEST: Final = b'{"version":1,"metadata":{"protocol_versions":["5.0"]}}\n'


@dataclass(frozen=True, slots=True, kw_only=True)
class DemoScenario:
    """A lock file entry and what each source serves for it."""

    title: str
    description: str
    release: Release
    lock: LockEntry
    previous: Release | None = None
    """The version locked in the last commit, if the working tree upgrades it."""
    mirrored: MirroredRelease | None = None
    """The release on the network mirror, if any."""
    on_disk: MirroredRelease | None = None
    """The release in the filesystem mirrors, if any."""
    overrides: Mapping[str, Response] = field(default_factory=dict)
    """Replacement registry responses, by path."""
    verdicts: Mapping[str, str] = field(default_factory=dict)
    """Expected verdicts by hash, using the origin, the network mirror and automatic platforms.

    Machine-dependent and debatable verdicts are omitted.
    """
    policy: str = ""
    """The rules that the scenario needs."""

    @property
    def address(self) -> str:
        return self.release.address


def build_demo_packages(
    address: str, version: str, platforms: Iterable[str], *, size: int, build: str = "", modified: datetime = BUILT
) -> dict[str, DemoPackage]:
    """Build one package per platform, each of about `size` bytes."""
    name = address.split("/")[2]
    build_info = find_build_info(name, version, build)
    return {
        platform: build_provider_package(
            name, version, platform, size=size + 1531 * index, modified=modified, build=build, build_info=build_info
        )
        for index, platform in enumerate(platforms)
    }


def publish_release(
    notary: Notary,
    address: str,
    version: str,
    packages: Mapping[str, DemoPackage],
    *,
    signer: Role,
    offered: tuple[Role, ...],
    days_ago: int,
    extra_hashes: HashesShape = HashesShape.NONE,
    reported: Mapping[str, tuple[str, ...]] = MappingProxyType({}),
) -> Release:
    """Build a release with a manifest, signed by `signer`. The registry publishes the keys in `offered`."""
    release = Release(
        address=address,
        version=version,
        packages=packages,
        offered=tuple(notary.key(role) for role in offered),
        extra_hashes=extra_hashes,
        reported=reported,
        other_files={f"terraform-provider-{address.split('/')[2]}_{version}_manifest.json": _MANIFEST},
    )
    return replace(release, signature=notary.sign(signer, release.sums, days_ago=days_ago))


def signed_hashes(release: Release) -> tuple[str, ...]:
    """Return the `zh` of every file in SHA256SUMS, including the manifest."""
    return tuple(f"zh:{line.split()[0]}" for line in release.sums.decode().splitlines())


def get_h1_hashes(packages: Mapping[str, DemoPackage], *platforms: str) -> tuple[str, ...]:
    return tuple(packages[platform].h1 for platform in platforms)


def expect_verdict(verdict: str, hashes: Iterable[str]) -> dict[str, str]:
    return dict.fromkeys(hashes, verdict)
