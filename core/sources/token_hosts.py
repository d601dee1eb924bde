"""Add the hosts that a source really contacted to its results."""

from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.sources.interface import OpenRelease, ProbingRelease, ReleaseWithPlatformMetadata, VersionedSource
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version

TokenRecipientLookup = Callable[[ProviderAddress], Sequence[str]]
"""Returns the hosts that have received the token used for a provider."""


class TokenTrackingSource:
    """Wraps a source to fill in `token_hosts` and `proxy`."""

    def __init__(
        self, source: VersionedSource, hosts: TokenRecipientLookup, proxies: Mapping[str, str] | None = None
    ) -> None:
        """`proxies` maps registry hosts to the hosts that replace them."""
        self._source = source
        self._proxies = proxies or {}
        self._hosts = hosts

    @property
    def ref(self) -> SourceRef:
        return self._source.ref

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        return await self._source.list_versions(address)

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        release = await self._source.open(address, version, platforms=platforms, report=report)
        return _TokenTrackingRelease(
            release, lambda: self._hosts(address), self._proxies.get(address.hostname.ascii, "")
        )


class _TokenTrackingRelease:
    def __init__(self, release: OpenRelease, hosts: Callable[[], Sequence[str]], proxy: str) -> None:
        self._release = release
        self._proxy = proxy
        self._hosts = hosts

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return self._release.platforms

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        return self._release.claimed

    async def check(self, platform: Platform) -> None:
        await self._release.check(platform)

    async def find_faulty_metadata(self) -> frozenset[Platform]:
        if isinstance(self._release, ReleaseWithPlatformMetadata):
            return await self._release.find_faulty_metadata()
        return frozenset()

    async def probe(self, platform: Platform) -> Outcome | None:
        if isinstance(self._release, ProbingRelease):
            return await self._release.probe(platform)
        return None

    def build_result(self) -> SourceResult:
        return replace(self._release.build_result(), token_hosts=tuple(self._hosts()), proxy=self._proxy)
