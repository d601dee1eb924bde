"""Measure and clear the cache. These functions block."""

import contextlib
from collections.abc import Iterable, Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.core.sources.cache.modules import list_module_files
from lockwarden.core.sources.cache.package_files import (
    METADATA_DIRECTORY,
    MODULES_DIRECTORY,
    PACKAGES_DIRECTORY,
    RELEASES_DIRECTORY,
    list_package_files,
)
from lockwarden.core.sources.cache.package_metadata import list_metadata_files
from lockwarden.core.sources.cache.releases import list_release_files


class CacheUsage(Struct, frozen=True, kw_only=True):
    """Disk usage of one kind of cache entry."""

    files: int
    size: int
    """Total size in bytes."""


def measure_packages(directory: Path) -> CacheUsage:
    """Measure the cached packages, including partial downloads."""
    return _measure(list_package_files(directory / PACKAGES_DIRECTORY))


def measure_metadata(directory: Path) -> CacheUsage:
    """Measure the package metadata files without validating them."""
    return _measure(list_metadata_files(directory / METADATA_DIRECTORY))


def measure_releases(directory: Path) -> CacheUsage:
    """Measure the release records, of which there is one file per provider."""
    return _measure(list_release_files(directory / RELEASES_DIRECTORY))


def measure_modules(directory: Path) -> CacheUsage:
    """Measure the cached module configurations, of which there is one file per revision."""
    return _measure(list_module_files(directory / MODULES_DIRECTORY))


def clear_packages(directory: Path) -> int:
    """Delete cached provider packages and modules, but not the packages' metadata. Return the number of failures."""
    packages = list_package_files(directory / PACKAGES_DIRECTORY)
    modules = list_module_files(directory / MODULES_DIRECTORY)
    return _remove((*packages, *modules))


def clear_metadata(directory: Path) -> int:
    """Delete package metadata and release records. Return the number of failures."""
    metadata = list_metadata_files(directory / METADATA_DIRECTORY)
    releases = list_release_files(directory / RELEASES_DIRECTORY)
    return _remove((*metadata, *releases))


def _measure(paths: Iterable[Path]) -> CacheUsage:
    sizes = list(_iter_sizes(paths))
    return CacheUsage(files=len(sizes), size=sum(sizes))


def _iter_sizes(paths: Iterable[Path]) -> Iterator[int]:
    for path in paths:
        with contextlib.suppress(OSError):  # another process may have removed it
            yield path.lstat().st_size


def _remove(paths: Iterable[Path]) -> int:
    failures = 0
    for path in paths:
        try:
            path.unlink(missing_ok=True)
        except OSError:
            failures += 1
    return failures
