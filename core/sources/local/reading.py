"""Access to a package directory, either on disk or through a recording."""

from pathlib import Path
from typing import Protocol

from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.unpacked_packages import DirectoryMetadata, inspect_directory
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider, find_provider
from lockwarden.core.system.blocking import run_stoppable
from lockwarden.core.values import ProviderAddress


class DirectoryReader(Protocol):
    """Finds and inspects the packages in a directory."""

    @property
    def base(self) -> Path:
        """The root of all package paths."""

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        """Search like `find_provider`. May block. Raises NotThereError or NoAnswerError."""

    async def inspect_archive(self, package: LocalPackage) -> InspectedPackage:
        """Inspect a packed package. Raises like `PackageStore.inspect_path`."""

    async def inspect_unpacked(self, package: LocalPackage) -> DirectoryMetadata:
        """Inspect an unpacked package. Raises like `inspect_directory`."""


class DiskDirectoryReader:
    """Reads from disk. Inspecting archives requires a `store`."""

    def __init__(self, directory: Path, store: PackageStore | None = None) -> None:
        self.base = directory
        self._store = store

    def search(self, address: ProviderAddress, *, packed: bool) -> LocalProvider:
        return find_provider(self.base, address, packed=packed)

    async def inspect_archive(self, package: LocalPackage) -> InspectedPackage:
        if self._store is None:
            raise RuntimeError("inspect_archive() requires a reader that was created with a PackageStore")
        return await self._store.inspect_path(package.path)

    async def inspect_unpacked(self, package: LocalPackage) -> DirectoryMetadata:
        return await run_stoppable(lambda stop: inspect_directory(package.path, stop=stop))
