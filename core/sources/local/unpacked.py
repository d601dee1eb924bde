"""Sources for the plugin cache and `.terraform/providers`.

Both use the unpacked mirror layout, and Terraform ignores archives in them. Their content may have changed since
installation, and only an `h1` can be computed.
"""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import SourceKind, SourceRef
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.local.directory import PackageDirectory
from lockwarden.core.sources.local.reading import DirectoryReader, DiskDirectoryReader
from lockwarden.core.sources.local.release import check_unpacked_package
from lockwarden.core.values import Platform, ProviderAddress, Version


class UnpackedProvidersSource:
    """A directory of unpacked providers. `kind` is PLUGIN_CACHE or INSTALLED."""

    def __init__(
        self,
        directory: Path,
        *,
        kind: SourceKind = SourceKind.PLUGIN_CACHE,
        id: str = "",  # noqa: A002 - matches SourceRef.id
        reader: DirectoryReader | None = None,
    ) -> None:
        """`id` defaults to the last part of the path, or the last two if INSTALLED. `reader` defaults to the disk."""
        location = str(directory)
        name = "/".join(directory.parts[-2:]) if kind is SourceKind.INSTALLED else directory.name
        self.ref = SourceRef(id=id or name or location, kind=kind, location=location)
        self._reader = reader or DiskDirectoryReader(directory)
        self._directory = PackageDirectory(self._reader, self.ref, packed=False)

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        return await self._directory.list_versions(address)

    async def open(
        self,
        address: ProviderAddress,
        version: Version,
        *,
        platforms: Sequence[Platform],  # noqa: ARG002 - the scan finds every platform
        report: EventCallback,
    ) -> OpenRelease:
        examine = partial(check_unpacked_package, reading=self._reader, source=self.ref, provider_type=address.type)
        return await self._directory.open(address, version, examine=examine, report=report)
