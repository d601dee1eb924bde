"""A package store that ignores earlier runs, so that every hash is recomputed."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from lockwarden.core.cache.local_packages import StoredPackage, StoreLimits
from lockwarden.core.cache.package_files import ArrivingFile
from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.user_key import UserKey
from lockwarden.core.values.hashes import Hash


class FreshPackageStore(PackageStore):
    """Caches packages as usual, but finds only those added during this run."""

    def __init__(
        self,
        folder: Path | None,
        *,
        now: Callable[[], float],
        key: UserKey | None = None,
        limits: StoreLimits | None = None,
    ) -> None:
        super().__init__(folder, key=key, limits=limits, now=now)
        self._arrived: set[tuple[str, Hash]] = set()

    async def find(self, zh: Hash) -> KnownPackage | None:
        return await super().find(zh) if (self._giver, zh) in self._arrived else None

    async def keep(
        self, arriving: ArrivingFile, size: int, *, promised: Callable[[Hash], bool] = lambda _: True
    ) -> StoredPackage:
        stored = await super().keep(arriving, size, promised=promised)
        self._has_arrived(stored)
        return stored

    async def learn(self, package: KnownPackage, *, promised: bool, lasting: bool) -> None:
        await super().learn(package, promised=promised, lasting=lasting)
        self._has_arrived(package)

    def _has_arrived(self, package: KnownPackage) -> None:
        self._arrived |= {("", package.zh), (self._giver, package.zh)}
