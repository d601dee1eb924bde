"""A grid of lock entries that combines correct, wrong and unusable hashes of one package.

The quick profile uses subsets of zero, one, two and all hashes, and tries the unusable hashes with only one package.
Each entry has its own namespace, so one client run covers the grid.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import chain, combinations
from pathlib import Path

from builders.thorough import THOROUGH
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed, write_unpacked
from lockwarden.demo.packages import DemoPackage, build_provider_package, zip_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import World

HOST = "registry.example.test"
MIRROR = "https://mirror.example.test/providers/"
VERSION = "1.2.3"
THIS, OTHER = "linux_amd64", "windows_amd64"
_BUILT = datetime(2026, 3, 4, 5, 6, tzinfo=UTC)


@dataclass(frozen=True, slots=True, kw_only=True)
class GridEntry:
    """A lock entry and its release."""

    labels: tuple[str, ...]
    """A description of each hash."""
    hashes: tuple[str, ...]
    release: Release

    @property
    def address(self) -> str:
        """The provider address, unique within the grid."""
        return self.release.address

    def __str__(self) -> str:
        return f"{self.release.name}: {', '.join(self.labels) or 'no hashes'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LockGrid:
    """The entries, and the sources that all of them can be installed from."""

    entries: tuple[GridEntry, ...]

    @classmethod
    def make(cls, maker: KeyMaker) -> LockGrid:
        """Build and sign the packages."""
        now = datetime.now(UTC)
        key = maker.make("Lock Grid <grid@example.test>", created=now - timedelta(days=30))
        entries: list[GridEntry] = []
        for name, packages, members in (_plain(), _with_directory_entry()):
            release = Release(address=f"{HOST}/any/{name}", version=VERSION, packages=packages, offered=(key,))
            release = sign_release(release, maker=maker, key=key, at=now - timedelta(days=2))
            for labels in (*_combinations(members), *(_WITH_UNUSABLE if THOROUGH or not entries else ())):
                hashes = tuple({**members, **_UNUSABLE}[label] for label in labels)
                copy = replace(release, address=f"{HOST}/case{len(entries)}/{name}")
                entries.append(GridEntry(labels=labels, hashes=hashes, release=copy))
        return cls(entries=tuple(entries))

    @property
    def required(self) -> dict[str, str]:
        """Address → version, for a configuration."""
        return {entry.address: VERSION for entry in self.entries}

    def world(self) -> World:
        """The registry, and a network mirror."""
        releases = tuple(entry.release for entry in self.entries)
        return World.from_sites([*build_registry_sites(releases), build_mirror_site(MIRROR, self._mirrored())])

    def write_packed(self, directory: Path) -> None:
        """Write a filesystem mirror of archives."""
        write_packed(directory, self._mirrored())

    def write_unpacked(self, directory: Path) -> None:
        """Write an unpacked filesystem mirror for the `LINUX_ZIP` platform."""
        for mirrored in self._mirrored():
            files = {name: content for name, content in mirrored.packages[THIS].files.items() if name[-1] != "/"}
            package = replace(mirrored.packages[THIS], files=files)
            write_unpacked(directory, [replace(mirrored, packages={THIS: package})])

    def _mirrored(self) -> Iterator[MirroredRelease]:
        for entry in self.entries:
            yield MirroredRelease(address=entry.address, version=VERSION, packages=entry.release.packages)


_UNUSABLE = {"unknown scheme": "h9:abc", "malformed zh": f"zh:{'AB' * 32}", "malformed h1": "h1:abc"}
"""Hashes that no package can match."""
_WITH_UNUSABLE = (*((word,) for word in _UNUSABLE), tuple(_UNUSABLE), *((word, "zh") for word in _UNUSABLE))
_Members = tuple[str, Mapping[str, DemoPackage], Mapping[str, str]]


def _plain() -> _Members:
    """A typical package, with the same `h1` packed and unpacked."""
    packages = {
        platform: build_provider_package("thing", VERSION, platform, size=300, modified=_BUILT)
        for platform in (THIS, OTHER)
    }
    this, other = packages[THIS], packages[OTHER]
    members = {
        "h1": this.h1,
        "zh": this.zh,
        "other platform's h1": other.h1,
        "other platform's zh": other.zh,
        "wrong h1": f"h1:{'A' * 43}=",
    }
    return ("thing", packages, members)


def _with_directory_entry() -> _Members:
    """A package with a directory entry, so its `h1` changes when it is unpacked."""
    files = {"terraform-provider-nested_v1.2.3": b"no program", "docs/readme": b"nothing"}
    package = zip_package({"docs/": b"", **files}, modified=_BUILT)
    members = {"archive's h1": package.h1, "folder's h1": zip_package(files, modified=_BUILT).h1, "zh": package.zh}
    return ("nested", {THIS: package}, members)


def _combinations(labels: Iterable[str]) -> Iterator[tuple[str, ...]]:
    pool = tuple(labels)
    sizes = range(len(pool) + 1) if THOROUGH else (0, 1, 2, len(pool))
    return chain.from_iterable(combinations(pool, size) for size in sizes)
