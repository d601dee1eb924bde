"""The content-addressed package store.

The store does not trust its own files: packages are rehashed before use, and metadata is authenticated with the user's
key. An entry does not prove that a package is signed or that a source still serves it.
"""

import asyncio
import os
import shutil
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from copy import copy
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final, Self

from lockwarden.core.sources.cache.incoming_packages import IncomingPackage, convert_storage_errors
from lockwarden.core.sources.cache.local_packages import LocalPackageReader, StoredPackage, StoreLimits, try_inspection
from lockwarden.core.sources.cache.package_files import (
    METADATA_DIRECTORY,
    PACKAGES_DIRECTORY,
    IncomingFile,
    evict,
    get_package_path,
    make_private_directory,
    remove_orphans,
)
from lockwarden.core.sources.cache.package_metadata import InspectedPackage, PackageMetadataCache
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.system.blocking import run_in_thread, run_stoppable
from lockwarden.core.values import Action, Hash, Hint, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import ZH, zh_of_digest

_REMOVAL_ATTEMPTS: Final = 100
_REMOVAL_DELAY_SECONDS: Final = 0.02


def _remove_directory(directory: Path) -> None:
    """Delete a temporary directory, retrying because a thread may still be finishing a write."""
    for _ in range(_REMOVAL_ATTEMPTS):
        shutil.rmtree(directory, ignore_errors=True)
        if not directory.exists():
            return
        time.sleep(_REMOVAL_DELAY_SECONDS)


def _accept_any(_: Hash) -> bool:
    return True


class PackageStore:
    """Stores packages in the user's cache, or in a temporary directory that is deleted on exit.

    A cache that cannot be written is still read.
    Use as an async context manager. Several stores and processes may share a directory.
    """

    def __init__(
        self,
        directory: Path | None,
        *,
        now: Callable[[], float],
        key: UserKey | None = None,
        limits: StoreLimits | None = None,
    ) -> None:
        """Nothing persists without a `directory`, and no metadata without a `key`. `now` returns the Unix time."""
        self._directory = directory
        self._key = key
        self._limits = limits or StoreLimits()
        self._now = now
        self._packages: Path | None = None
        self._read_only_packages: Path | None = None
        """The packages of a cache that cannot be written. New ones then go to the temporary directory."""
        self._metadata: PackageMetadataCache | None = None
        self._temporary: Path | None = None
        self._source_key = ""
        self._served: set[tuple[str, Hash]] = set()
        self._remote_results: dict[Hash, InspectedPackage] = {}
        """Results computed by workers for packages that are not stored here."""
        self._seen: dict[Hash, InspectedPackage] = {}
        """Every package that a source supplied while this store was open."""
        self._with_metadata: set[Hash] = set()
        """The packages for which `has_hashes` has found a valid entry."""
        self._shares_packages = False
        self._inspections = asyncio.Semaphore(os.cpu_count() or 1)

    def scope_to_source(self, source_key: str) -> Self:
        """Return a view of this open store whose `find` sees only packages from one source.

        A download from one source is no evidence of what another serves.
        """
        view = copy(self)
        view._source_key = source_key
        return view

    def scope_to_package(self, source: str, address: ProviderAddress, version: Version, platform: Platform) -> Self:
        """Like `scope_to_source`, and also record which release and platform the source served a package for."""
        return self.scope_to_source(f"{source} as {address} {version} for {platform}")

    def share_between_sources(self) -> Self:
        """Return a view whose `find` also sees the packages that other sources supplied during this run."""
        view = copy(self)
        view._shares_packages = True
        return view

    async def __aenter__(self) -> Self:
        """Create the directory. Raises InputError on failure."""
        if self._directory is not None:
            await asyncio.to_thread(self._open_cache, self._directory)
        if self._directory is None or self._read_only_packages is not None:
            # Open synchronously: cancellation during a threaded open would leak the directory.
            self._open_temporary_directory()
        return self

    async def __aexit__(self, *_: object) -> None:
        self._packages = self._metadata = None
        if self._temporary is not None:
            # Delete synchronously: the caller could be cancelled again while awaiting a thread.
            _remove_directory(self._temporary)

    def _open_cache(self, directory: Path) -> None:
        packages = directory / PACKAGES_DIRECTORY
        try:
            make_private_directory(packages)
            remove_orphans(packages, self._now())
            evict(packages, self._limits.total)
            if self._key is not None:
                metadata_directory = directory / METADATA_DIRECTORY
                make_private_directory(metadata_directory)
                remove_orphans(metadata_directory, self._now())
                self._metadata = PackageMetadataCache(metadata_directory, self._key, self._limits.archive)
        except OSError as error:
            raise InputError(
                f"cannot use the package cache in “{directory}”: {error.strerror}",
                hint=Hint("set `XDG_CACHE_HOME` to a writable directory, or use `--no-cache`", Action.MOVE_CACHE),
            ) from error
        if os.access(packages, os.W_OK):
            self._packages = packages
        else:
            self._read_only_packages = packages

    def _open_temporary_directory(self) -> None:
        try:
            self._temporary = Path(tempfile.mkdtemp(prefix="lockwarden-"))
            make_private_directory(self._temporary / PACKAGES_DIRECTORY)
        except OSError as error:
            # If no directory is usable, Python's message lists those that it tried.
            raise InputError(
                f"cannot create a temporary directory for packages: {error}",
                hint="set `TMPDIR` to a writable directory with free space",
            ) from error
        self._packages = self._temporary / PACKAGES_DIRECTORY

    def receive(self, *, promised: Callable[[Hash], bool] = _accept_any) -> IncomingPackage[StoredPackage]:
        """Return a context manager that receives one package, possibly over several attempts.

        The package is always inspected, but it is stored only if `promised` accepts its `zh`.
        """
        return IncomingPackage(
            limit=self._limits.package,
            open_file=lambda: IncomingFile(self._restore_directory(), self._limits.archive),
            keep=partial(self.keep, promised=promised),
            temp_dir=self._system_temp_dir,
        )

    async def find(self, zh: Hash) -> InspectedPackage | None:
        """Look up a package by `zh` without downloading it.

        Use cached metadata if possible, and otherwise rehash the stored file. A file that does not match its name or is
        writable by others is deleted. A hit does not prove that any source serves the package now.
        """
        if self._shares_packages and zh in self._seen:
            return self._seen[zh]
        package = await self._find_cached(zh)
        if package is not None:
            self._seen[zh] = package
        return package

    async def _find_cached(self, zh: Hash) -> InspectedPackage | None:
        if zh.scheme != ZH or not zh.usable:
            return None
        if self._metadata is not None and (cached := await asyncio.to_thread(self._metadata.find, zh)) is not None:
            return cached.filter_by_source(self._source_key)
        if self._source_key and (self._source_key, zh) not in self._served:
            return None
        if (remote_result := self._remote_results.get(zh)) is not None:
            return remote_result
        async with self._inspections:
            stored = await run_stoppable(lambda stop: self._files.verify(zh, stop))
        return None if stored is None else await self._record(stored)

    def find_listed(self, listed: frozenset[Hash]) -> InspectedPackage | None:  # noqa: ARG002
        """Return a package that replaces the download of one with the hashes that a network mirror lists.

        An audit must see what the mirror serves now, so only a store for copying packages returns any.
        """
        return None

    async def has_hashes(self, zh: Hash) -> bool:
        """Return whether the archive was hashed before, so that it probably needs no download. Verifies nothing."""
        if zh in self._seen or zh in self._with_metadata:
            return True
        # Most platforms have no cache entry. Checking for the file is much faster than reading it in a thread.
        if self._metadata is None or not zh.usable or not self._metadata.has_file(zh):
            return False
        if await asyncio.to_thread(self._metadata.find, zh) is None:
            return False
        self._with_metadata.add(zh)
        return True

    async def find_by_h1(self, h1_hashes: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the `zh` of the packages known to have it, including evicted ones."""
        return {} if self._metadata is None else await asyncio.to_thread(self._metadata.find_by_h1, h1_hashes)

    async def find_platforms(
        self, h1_hashes: frozenset[Hash], address: ProviderAddress, version: Version
    ) -> set[tuple[Hash, str]]:
        """Return each `h1` with the platform of this release that a registry or network mirror once served it for."""
        if self._metadata is None or not h1_hashes:
            return set()
        platforms = set()
        for h1, zh_hashes in (await self.find_by_h1(h1_hashes)).items():
            for package in filter(None, map(self._metadata.find, zh_hashes)):
                names = (key.partition(f" as {address} {version} for ")[2] for key in package.givers)
                platforms |= {(h1, name) for name in names if name}
        return platforms

    async def unpack(
        self, zh: Hash, directory: Path, *, kind: str = "zip", matches_digest: Callable[[int], bool] = lambda _: True
    ) -> int | None:
        """Rehash and unpack a stored package. Return its file count, or None if it is unavailable.

        `kind` is Terraform's name for the archive format, or empty to detect it. Raises ArchiveError if
        `matches_digest` rejects the open file or unpacking fails, which may leave partial output.
        """
        async with self._inspections:
            return await run_stoppable(lambda stop: self._files.unpack(zh, directory, kind, matches_digest, stop))

    async def read[T](self, zh: Hash, reader: Callable[[int, Callable[[], bool]], T]) -> T | None:
        """Apply `reader` to a stored package. Return None if the package is missing or does not match `zh`.

        `reader` receives the descriptor of a verified copy and a cancellation check. Its errors propagate.
        """
        if zh.scheme != ZH or not zh.usable:
            return None
        async with self._inspections:
            return await run_stoppable(lambda stop: self._files.read(zh, reader, stop))

    async def inspect_path(self, path: Path) -> StoredPackage:
        """Hash and inspect a private copy of a local package without storing it. Symlinks are followed.

        Raises NoAnswerError if it cannot be read or copied, and BadAnswerError if it is too large or changes.
        """
        async with self._inspections:
            package = await run_stoppable(lambda stop: self._files.inspect_path(path, stop))
        self._remember(package)
        return package

    async def add_remote_result(self, package: InspectedPackage, *, promised: bool, persist: bool) -> None:
        """Record a worker's result for a package that is not stored here.

        If `promised`, `find` returns it while this store is open. With `persist`, later runs see it too.
        """
        recorded = await self._record(package, persist=persist)
        if promised:
            self._remote_results[package.zh] = recorded

    def recall(self, package: InspectedPackage) -> None:
        """Let a mirror's package from an earlier audit of this process replace the origin's identical one."""
        self._remember(package)

    def _remember(self, package: InspectedPackage) -> InspectedPackage:
        """Timestamp a result and keep it for the rest of the run."""
        self._seen[package.zh] = InspectedPackage(
            zh=package.zh,
            size=package.size,
            facts=package.facts,
            archive_error=package.archive_error,
            computed_on=datetime.fromtimestamp(int(self._now()), UTC),
        )
        return self._seen[package.zh]

    async def _record(self, package: InspectedPackage, *, persist: bool = True) -> InspectedPackage:
        """Add a result to the metadata cache."""
        recorded = self._remember(package)
        if self._source_key:
            self._served.add((self._source_key, package.zh))
        if persist and self._metadata is not None:
            await asyncio.to_thread(self._metadata.add, recorded, self._source_key)
        return recorded

    async def keep(
        self, incoming: IncomingFile, size: int, *, promised: Callable[[Hash], bool] = _accept_any
    ) -> StoredPackage:
        """Store and inspect a complete download. At most one inspection runs per CPU."""
        zh = zh_of_digest(incoming.digest)
        path = get_package_path(self._package_directory, zh.value)
        if promised(zh):
            with convert_storage_errors(self._system_temp_dir):
                await run_in_thread(incoming.commit)
            await self._make_room(path)
        async with self._inspections:
            metadata, archive_error = await run_stoppable(
                lambda stop: try_inspection(lambda: incoming.inspect(self._limits.archive, stop))
            )
        stored = StoredPackage(zh=zh, size=size, path=path, facts=metadata, archive_error=archive_error)
        await self._record(stored)
        return stored

    async def _make_room(self, newest: Path) -> None:
        await run_in_thread(evict, self._package_directory, self._limits.total, newest)

    def _restore_directory(self) -> Path:
        """Return the directory for packages, after creating it again if another job has deleted the whole cache."""
        directory = self._package_directory
        if self._temporary is None and not os.path.lexists(directory):
            with suppress(OSError):  # The write that follows reports the failure.
                make_private_directory(directory)
        return directory

    @property
    def _system_temp_dir(self) -> Path | None:
        """None if packages are written to the cache."""
        if self._temporary is None:
            return None
        return self._temporary.parent

    @property
    def _files(self) -> LocalPackageReader:
        return LocalPackageReader(
            directory=self._restore_directory(), read_only=self._read_only_packages, limits=self._limits, now=self._now
        )

    @property
    def _package_directory(self) -> Path:
        if self._packages is None:
            raise RuntimeError("PackageStore must be used inside `async with`")
        return self._packages
