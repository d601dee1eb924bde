"""Measure and clear the cache. These functions block."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.core.cache.package_files import FACTS, PACKAGES, RELEASES, package_files
from lockwarden.core.cache.package_metadata import fact_files
from lockwarden.core.cache.releases import release_files


class Kept(Struct, frozen=True, kw_only=True):
    """Disk usage of one kind of cache entry."""

    files: int
    size: int
    """Total size in bytes."""


def kept_packages(folder: Path) -> Kept:
    """Measure the cached packages, including partial downloads."""
    return _counted(package_files(folder / PACKAGES))


def kept_facts(folder: Path) -> Kept:
    """Measure the package metadata files without validating them."""
    return _counted(fact_files(folder / FACTS))


def kept_releases(folder: Path) -> Kept:
    """Measure the release records, of which there is one file per provider."""
    return _counted(release_files(folder / RELEASES))


def clear_packages(folder: Path) -> None:
    """Delete cached packages but not their metadata, ignoring errors."""
    _remove(package_files(folder / PACKAGES))


def clear_facts(folder: Path) -> None:
    """Delete package metadata and release records, ignoring errors."""
    _remove((*fact_files(folder / FACTS), *release_files(folder / RELEASES)))


def _counted(paths: Iterable[Path]) -> Kept:
    sizes = list(_sizes(paths))
    return Kept(files=len(sizes), size=sum(sizes))


def _sizes(paths: Iterable[Path]) -> Iterator[int]:
    for path in paths:
        with contextlib.suppress(OSError):  # another process may have removed it
            yield path.lstat().st_size


def _remove(paths: Iterable[Path]) -> None:
    for path in paths:
        with contextlib.suppress(OSError):
            path.unlink()
