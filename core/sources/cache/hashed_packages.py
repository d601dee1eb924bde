"""Remember the network mirrors' packages that were hashed, so that a later audit need not download them again.

Nothing here is written to disk. Only a new download shows a swap under an unchanged listing, so each run needs one.
"""

from __future__ import annotations

from collections.abc import Collection
from copy import copy
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from lockwarden.core.values import Hash, Platform, ProviderAddress, Version

if TYPE_CHECKING:
    from lockwarden.core.sources.cache.package_metadata import InspectedPackage


@dataclass(frozen=True, kw_only=True)
class MirrorRequest:
    """Identifies a download. A signed URL changes with each listing, so the package's URL is not part of it."""

    mirror: str
    address: ProviderAddress
    version: Version
    platform: Platform
    authorization: str = field(default="", repr=False)
    """The header that is sent. A download with one login does not show that it works with another, or with none."""


class MirrorDownload(NamedTuple):
    location: str
    """The URL without its query and userinfo."""
    stored: InspectedPackage


class HashedPackages:
    """The downloads of one TUI session, or of one command that audits twice."""

    def __init__(self) -> None:
        self._downloads: dict[MirrorRequest, MirrorDownload] = {}
        self._allows_reuse = True

    def without_reuse(self) -> HashedPackages:
        """Return a view for an audit that must send every request, but whose downloads a later audit may use."""
        view = copy(self)
        view._allows_reuse = False
        return view

    def add(self, request: MirrorRequest, download: MirrorDownload) -> None:
        self._downloads[request] = download

    def find(self, request: MirrorRequest, listed: frozenset[Hash]) -> MirrorDownload | None:
        """Return the earlier download if it has every hash that the mirror lists now."""
        # `init` refuses a package that contradicts the listing. Without a listed hash, nothing would reveal a swap.
        if not self._allows_reuse or not listed or request not in self._downloads:
            return None
        download = self._downloads[request]
        facts = download.stored.facts
        # A virus scanner's waiting page or a truncated response may not occur again.
        if facts is None:
            return None
        if listed <= {download.stored.zh, facts.h1_archive, facts.h1_directory}:
            return download
        return None

    def forget(self, address: ProviderAddress, version: Version, platforms: Collection[Platform] | None = None) -> None:
        """Forget a release's packages on every mirror, for all platforms or only for some."""
        for request in list(self._downloads):
            is_same_release = (request.address, request.version) == (address, version)
            if is_same_release and (platforms is None or request.platform in platforms):
                del self._downloads[request]

    def clear(self) -> None:
        self._downloads.clear()
