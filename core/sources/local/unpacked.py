"""Sources for the plugin cache and `.terraform/providers`.

Both use the unpacked mirror layout, and Terraform ignores archives in them. Their content may have changed since
installation, and only an `h1` can be computed.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from lockwarden.core.evidence.events import Report
from lockwarden.core.evidence.source_answers import SourceKind, SourceRef
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.local.directory import LocalFolder
from lockwarden.core.sources.local.reading import FolderReading, OnDisk
from lockwarden.core.sources.local.release import examine_folder
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version


class UnpackedProvidersSource:
    """A directory of unpacked providers. `kind` is PLUGIN_CACHE or INSTALLED."""

    def __init__(
        self,
        folder: Path,
        *,
        kind: SourceKind = SourceKind.PLUGIN_CACHE,
        id: str = "",  # noqa: A002 - matches SourceRef.id
        reading: FolderReading | None = None,
    ) -> None:
        """`id` defaults to the last part of the path, or the last two if INSTALLED. `reader` defaults to the disk."""
        location = str(folder)
        name = "/".join(folder.parts[-2:]) if kind is SourceKind.INSTALLED else folder.name
        self.ref = SourceRef(id=id or name or location, kind=kind, location=location)
        self._reading = reading or OnDisk(folder)
        self._folder = LocalFolder(self._reading, self.ref, packed=False)

    async def open(
        self,
        address: ProviderAddress,
        version: Version,
        *,
        platforms: Sequence[Platform],  # noqa: ARG002 - the scan finds every platform
        report: Report,
    ) -> OpenRelease:
        examine = partial(examine_folder, reading=self._reading, source=self.ref, provider_type=address.type)
        return await self._folder.open(address, version, examine=examine, report=report)
