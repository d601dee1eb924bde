"""The content-addressed package store.

The store does not trust its own files: packages are rehashed before use, and metadata is authenticated with the user's
key. An entry does not prove that a package is signed or that a source still serves it.
"""

from __future__ import annotations

import asyncio
import os
import shutil
import tempfile
import time
from collections.abc import Callable
from copy import copy
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final, Self, TypeVar

from lockwarden.core.cache.incoming_packages import Arrival, on_disk
from lockwarden.core.cache.local_packages import PackagesOnDisk, StoredPackage, StoreLimits, facts_of
from lockwarden.core.cache.package_files import (
    FACTS,
    PACKAGES,
    ArrivingFile,
    evict,
    make_private,
    remove_orphans,
    stored_path,
)
from lockwarden.core.cache.package_metadata import KnownFacts, KnownPackage
from lockwarden.core.cache.user_key import UserKey
from lockwarden.core.system.blocking import stoppable
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import ZH, Hash, zh_of_digest
from lockwarden.core.values.hints import Action, Hint

_T = TypeVar("_T")
_REMOVALS: Final = 100
_PAUSE: Final = 0.02


def _remove_folder(folder: Path) -> None:
    """Delete a temporary directory, retrying because a thread may still be finishing a write."""
    for _ in range(_REMOVALS):
        shutil.rmtree(folder, ignore_errors=True)
        if not folder.exists():
            return
        time.sleep(_PAUSE)


def _anything(_: Hash) -> bool:
    return True


class PackageStore:
    """Stores packages in the user's cache, or in a temporary directory that is deleted on exit.

    Use as an async context manager. Several stores and processes may share a directory.
    """

    def __init__(
        self,
        folder: Path | None,
        *,
        now: Callable[[], float],
        key: UserKey | None = None,
        limits: StoreLimits | None = None,
    ) -> None:
        """Nothing persists without a `directory`, and no metadata without a `key`. `now` returns the Unix time."""
        self._folder = folder
        self._key = key
        self._limits = limits or StoreLimits()
        self._now = now
        self._packages: Path | None = None
        self._facts: KnownFacts | None = None
        self._temporary: Path | None = None
        self._giver = ""
        self._given: set[tuple[str, Hash]] = set()
        self._learned: dict[Hash, KnownPackage] = {}
        """Results computed by workers for packages that are not stored here."""
        self._inspections = asyncio.Semaphore(os.cpu_count() or 1)

    def of_giver(self, giver: str) -> Self:
        """Return a view of this open store whose `find` sees only packages from one source.

        A download from one source is no evidence of what another serves.
        """
        view = copy(self)
        view._giver = giver
        return view

    async def __aenter__(self) -> Self:
        """Create the directory. Raises InputError on failure."""
        if self._folder is None:
            # Open synchronously: cancellation during a threaded open would leak the directory.
            self._open()
        else:
            await asyncio.to_thread(self._open)
        return self

    async def __aexit__(self, *_: object) -> None:
        self._packages = self._facts = None
        if self._temporary is not None:
            # Delete synchronously: the caller could be cancelled again while awaiting a thread.
            _remove_folder(self._temporary)

    def _open(self) -> None:
        try:
            if self._folder is None:
                self._temporary = Path(tempfile.mkdtemp(prefix="lockwarden-"))
            packages = (self._temporary or self._folder or Path()) / PACKAGES
            make_private(packages)
            remove_orphans(packages, self._now())
            if self._folder is not None and self._key is not None:
                metadata_directory = self._folder / FACTS
                make_private(metadata_directory)
                remove_orphans(metadata_directory, self._now())
                self._facts = KnownFacts(metadata_directory, self._key, self._limits.archive)
        except OSError as error:
            raise InputError(
                f"cannot use the package cache in “{self._folder}”: {error.strerror}",
                hint=Hint(
                    "set `XDG_CACHE_HOME` to a writable directory, or use `--no-cache`",
                    Action.MOVE_CACHE,
                ),
            ) from error
        self._packages = packages

    def arrival(self, *, promised: Callable[[Hash], bool] = _anything) -> Arrival[StoredPackage]:
        """Return a context manager that receives one package, possibly over several attempts.

        The package is always inspected, but it is stored only if `promised` accepts its `zh`.
        """
        return Arrival(
            limit=self._limits.package,
            open_file=lambda: ArrivingFile(self._opened),
            keep=partial(self.keep, promised=promised),
        )

    async def find(self, zh: Hash) -> KnownPackage | None:
        """Look up a package by `zh` without downloading it.

        Use cached metadata if possible, and otherwise rehash the stored file. A file that does not match its name or is
        writable by others is deleted. A hit does not prove that any source serves the package now.
        """
        if zh.scheme != ZH or not zh.usable:
            return None
        if self._facts is not None and (cached := await asyncio.to_thread(self._facts.find, zh)) is not None:
            return cached.as_given_by(self._giver)
        if self._giver and (self._giver, zh) not in self._given:
            return None
        if (remote_result := self._learned.get(zh)) is not None:
            return remote_result
        async with self._inspections:
            stored = await stoppable(lambda stop: self._files.verified(zh, stop))
        return None if stored is None else await self._recorded(stored)

    async def with_h1(self, wanted: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the `zh` of the packages known to have it, including evicted ones."""
        return {} if self._facts is None else await asyncio.to_thread(self._facts.with_h1, wanted)

    async def unpack(
        self, zh: Hash, folder: Path, *, kind: str = "zip", alike: Callable[[int], bool] = lambda _: True
    ) -> int | None:
        """Rehash and unpack a stored package. Return its file count, or None if it is unavailable.

        `kind` is Terraform's name for the archive format, or empty to detect it. Raises ArchiveError if
        `matches_digest` rejects the open file or unpacking fails, which may leave partial output.
        """
        async with self._inspections:
            return await stoppable(lambda stop: self._files.unpacked(zh, folder, kind, alike, stop))

    async def read(self, zh: Hash, look: Callable[[int, Callable[[], bool]], _T]) -> _T | None:
        """Apply `reader` to a stored package. Return None if the package is missing or does not match `zh`.

        `reader` receives the descriptor of a verified copy and a cancellation check. Its errors propagate.
        """
        if zh.scheme != ZH or not zh.usable:
            return None
        async with self._inspections:
            return await stoppable(lambda stop: self._files.looked_at(zh, look, stop))

    async def adopt(self, path: Path) -> StoredPackage:
        """Hash and inspect a private copy of a local package without storing it. Symlinks are followed.

        Raises NoAnswerError if it cannot be read or copied, and BadAnswerError if it is too large or changes.
        """
        async with self._inspections:
            return await stoppable(lambda stop: self._files.adopted(path, stop))

    async def learn(self, package: KnownPackage, *, promised: bool, lasting: bool) -> None:
        """Record a worker's result for a package that is not stored here.

        If `promised`, `find` returns it while this store is open. With `persist`, later runs see it too.
        """
        recorded = await self._recorded(package, lasting=lasting)
        if promised:
            self._learned[package.zh] = recorded

    async def _recorded(self, package: KnownPackage, *, lasting: bool = True) -> KnownPackage:
        """Timestamp a result and add it to the metadata cache."""
        recorded = KnownPackage(
            zh=package.zh,
            size=package.size,
            facts=package.facts,
            archive_error=package.archive_error,
            computed_on=datetime.fromtimestamp(int(self._now()), UTC),
        )
        if self._giver:
            self._given.add((self._giver, package.zh))
        if lasting and self._facts is not None:
            await asyncio.to_thread(self._facts.add, recorded, self._giver)
        return recorded

    async def keep(
        self, arriving: ArrivingFile, size: int, *, promised: Callable[[Hash], bool] = _anything
    ) -> StoredPackage:
        """Store and inspect a complete download. At most one inspection runs per CPU."""
        zh = zh_of_digest(arriving.digest)
        path = stored_path(self._opened, zh.value)
        if promised(zh):
            await on_disk(arriving.keep)
            await on_disk(evict, self._opened, self._limits.total, path)
        async with self._inspections:
            metadata, archive_error = await stoppable(
                lambda stop: facts_of(lambda: arriving.inspect(self._limits.archive, stop))
            )
        stored = StoredPackage(zh=zh, size=size, path=path, facts=metadata, archive_error=archive_error)
        await self._recorded(stored)
        return stored

    @property
    def _files(self) -> PackagesOnDisk:
        return PackagesOnDisk(folder=self._opened, limits=self._limits, now=self._now)

    @property
    def _opened(self) -> Path:
        if self._packages is None:
            raise RuntimeError("PackageStore must be used inside `async with`")
        return self._packages
