"""The interface to workers that download and hash packages."""

from typing import Protocol

from msgspec import Struct

from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.values import Hash


class RemotePackageRequest(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    url: str
    zh: Hash | None = None
    """The expected hash, if known."""
    size: int | None = None
    """The expected archive size in bytes, from a source other than the download server."""
    retries: int = 0
    """Retries after a transient error."""


class RemotePackageFetcher(Protocol):
    """Downloads and inspects packages in another process, without credentials."""

    @property
    def lasting(self) -> bool:
        """Whether results may be cached for later runs, because Lockwarden computed them on this machine."""

    async def fetch_package(self, request: RemotePackageRequest) -> InspectedPackage:
        """Inspect a package. Raises SourceError like `download`, or ToolError if no worker is available."""
