"""A package store that ignores earlier runs, so that every hash is recomputed."""

from collections.abc import Callable
from pathlib import Path

from lockwarden.core.sources.cache.local_packages import StoredPackage, StoreLimits
from lockwarden.core.sources.cache.package_files import IncomingFile
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.values import Hash


class FreshPackageStore(PackageStore):
    """Caches packages as usual, but finds only those added during this run."""

    def __init__(
        self,
        directory: Path | None,
        *,
        now: Callable[[], float],
        key: UserKey | None = None,
        limits: StoreLimits | None = None,
    ) -> None:
        super().__init__(directory, key=key, limits=limits, now=now)
        self._added: set[tuple[str, Hash]] = set()

    async def _find_cached(self, zh: Hash) -> InspectedPackage | None:
        return await super()._find_cached(zh) if (self._source_key, zh) in self._added else None

    async def has_hashes(self, zh: Hash) -> bool:
        return ("", zh) in self._added

    async def keep(
        self, incoming: IncomingFile, size: int, *, promised: Callable[[Hash], bool] = lambda _: True
    ) -> StoredPackage:
        stored = await super().keep(incoming, size, promised=promised)
        self._mark_added(stored)
        return stored

    async def add_remote_result(self, package: InspectedPackage, *, promised: bool, persist: bool) -> None:
        await super().add_remote_result(package, promised=promised, persist=persist)
        self._mark_added(package)

    def _mark_added(self, package: InspectedPackage) -> None:
        self._added |= {("", package.zh), (self._source_key, package.zh)}
