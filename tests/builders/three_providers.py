"""Three providers signed by one key, served by a registry, a network mirror and a filesystem mirror."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed
from lockwarden.demo.packages import DemoPackage, build_provider_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import World

PLATFORMS = ("linux_amd64", "darwin_arm64", "windows_amd64")
HOST = "registry.example.test"
MIRROR = "https://mirror.example.test/providers/"
_BUILT = datetime(2026, 3, 4, 5, 6, tzinfo=UTC)


@dataclass(frozen=True, slots=True, kw_only=True)
class ThreeProviders:
    """The releases, and the key that signed them."""

    releases: tuple[Release, ...]
    key: SigningKey

    @classmethod
    def make(cls, maker: KeyMaker, *, platforms: tuple[str, ...] = PLATFORMS) -> ThreeProviders:
        """Build and sign the releases."""
        now = datetime.now(UTC)
        key = maker.make("Three Providers <three@example.test>", created=now - timedelta(days=30))
        return cls(
            releases=tuple(_release(maker, key, name, now, platforms) for name in ("one", "two", "three")), key=key
        )

    @property
    def required(self) -> dict[str, str]:
        """Address → version, for a configuration."""
        return {release.address: release.version for release in self.releases}

    def world(self, *, at_mirror: Mapping[str, Mapping[str, DemoPackage]] | None = None) -> World:
        """Return the registry and mirror. `at_mirror` overrides mirror packages by address and platform."""
        return World.from_sites(
            [*build_registry_sites(self.releases), build_mirror_site(MIRROR, self._mirrored(at_mirror or {}))]
        )

    def write_folder(self, directory: Path) -> None:
        """Write a filesystem mirror in the packed layout."""
        write_packed(directory, self._mirrored({}))

    def _mirrored(self, overrides: Mapping[str, Mapping[str, DemoPackage]]) -> list[MirroredRelease]:
        return [
            MirroredRelease(
                address=release.address,
                version=release.version,
                packages={**release.packages, **overrides.get(release.address, {})},
            )
            for release in self.releases
        ]


def _release(maker: KeyMaker, key: SigningKey, name: str, now: datetime, platforms: tuple[str, ...]) -> Release:
    version = "1.4.0"
    packages = {
        platform: build_provider_package(name, version, platform, size=30_000, modified=_BUILT, compressed=True)
        for platform in platforms
    }
    release = Release(address=f"{HOST}/acme/{name}", version=version, packages=packages, offered=(key,))
    return sign_release(release, maker=maker, key=key, at=now - timedelta(days=2))


def another_package(release: Release, platform: str) -> DemoPackage:
    """Return a package with the same name and version but different contents."""
    return build_provider_package(
        release.name, release.version, platform, size=30_000, modified=_BUILT, build="another"
    )
