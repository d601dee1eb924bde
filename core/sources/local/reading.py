"""Access to a package directory, either on disk or through a recording."""

from __future__ import annotations

from pathlib import Path
from typing import Protocol

from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.unpacked_packages import FolderFacts, inspect_folder
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider, find_provider
from lockwarden.core.system.blocking import stoppable
from lockwarden.core.values.addresses import ProviderAddress


class FolderReading(Protocol):
    """Finds and inspects the packages in a directory."""

    @property
    def base(self) -> Path:
        """The root of all package paths."""
        ...

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        """Search like `find_provider`. May block. Raises NotThereError or NoAnswerError."""
        ...

    async def archive(self, package: LocalPackage) -> KnownPackage:
        """Inspect a packed package. Raises like `PackageStore.inspect_path`."""
        ...

    async def unpacked(self, package: LocalPackage) -> FolderFacts:
        """Inspect an unpacked package. Raises like `inspect_directory`."""
        ...


class OnDisk:
    """Reads from disk. Inspecting archives requires a `store`."""

    def __init__(self, folder: Path, store: PackageStore | None = None) -> None:
        self.base = folder
        self._store = store

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        return find_provider(self.base, address, packed=packed)

    async def archive(self, package: LocalPackage) -> KnownPackage:
        if self._store is None:
            raise RuntimeError("cannot inspect an archive without a package store")
        return await self._store.adopt(package.path)

    async def unpacked(self, package: LocalPackage) -> FolderFacts:
        return await stoppable(lambda stop: inspect_folder(package.path, stop=stop))
