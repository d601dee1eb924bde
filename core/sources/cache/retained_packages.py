"""A package store for commands that need the packages themselves, not only their hashes."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from lockwarden.core.sources.cache.local_packages import StoredPackage, StoreLimits
from lockwarden.core.sources.cache.package_files import IncomingFile, evict
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.values import Hash
from lockwarden.core.values.hashes import PREFERRED_SCHEMES


class RetainingStore(PackageStore):
    """Keeps every download until it is closed, and finds a package only if its file is available.

    A local archive that was inspected with `inspect_path` replaces the download of the same package.
    """

    def __init__(
        self,
        directory: Path | None,
        *,
        now: Callable[[], float],
        key: UserKey | None = None,
        limits: StoreLimits | None = None,
        fresh: bool = False,
    ) -> None:
        """With `fresh`, nothing replaces a download."""
        super().__init__(directory, key=key, limits=limits, now=now)
        self._fresh = fresh
        self._available: dict[Hash, tuple[InspectedPackage, Path]] = {}

    async def __aexit__(self, *details: object) -> None:
        with suppress(OSError):
            evict(self._package_directory, self._limits.total)
        await super().__aexit__(*details)

    def locate(self, zh: Hash) -> Path | None:
        """Return the file that had this `zh`. It may have changed since, so hash it again while reading it."""
        return self._available[zh][1] if zh in self._available else None

    def forget(self, zh: Hash) -> None:
        """Stop offering a local archive in place of a download."""
        self._available.pop(zh, None)

    async def inspect_path(self, path: Path) -> StoredPackage:
        package = await super().inspect_path(path)
        self._available.setdefault(package.zh, (package, path))
        return package

    async def keep(
        self,
        incoming: IncomingFile,
        size: int,
        *,
        promised: Callable[[Hash], bool] = bool,  # noqa: ARG002 - many mirrors list no zh
    ) -> StoredPackage:
        package = await super().keep(incoming, size)
        self._available[package.zh] = package, package.path
        return package

    async def _make_room(self, newest: Path) -> None:
        """Evict nothing yet, because the run still needs its earlier downloads."""

    async def find(self, zh: Hash) -> InspectedPackage | None:
        if self._fresh:
            return None
        if zh not in self._available:
            # Cached hashes outlive their package, so the file is rehashed too.
            cached = await super().find(zh)
            if cached is None or not await self.read(zh, lambda _file, _stop: True):
                return None
            self._available[zh] = cached, self._files.locate(zh)
        return self._available[zh][0]

    def find_listed(self, listed: frozenset[Hash]) -> InspectedPackage | None:
        wanted = {hash_ for hash_ in listed if hash_.scheme in PREFERRED_SCHEMES}
        if self._fresh or not wanted:
            return None
        for package, _ in self._available.values():
            facts = package.facts
            if facts is not None and wanted <= {package.zh, facts.h1_archive, facts.h1_directory}:
                return package
        return None

    async def has_hashes(self, zh: Hash) -> bool:
        if zh in self._available:
            return True
        return zh.usable and await asyncio.to_thread(self._files.locate(zh).exists)
