"""Detect a registry that was configured as a network mirror, or the reverse.

Both mistakes only produce "not found". Probe results improve the error message and are never evidence about a package.
"""

from collections.abc import Awaitable, Callable
from enum import StrEnum
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.protocols.discovery import DISCOVERY_PATH, PROVIDERS_SERVICE
from lockwarden.core.sources.protocols.registry_documents import read_services, read_versions
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.urls.parsing import get_url_host, redact_url, resolve_url

_MAX_RESPONSE_SIZE: Final = 1024 * 1024
_JSON: Final = frozenset({"application/json"})
_ACCEPT: Final = "application/json"
_OK: Final = 200
_REGISTRY_PATH: Final = "/providers/"
"""The conventional suffix of a provider registry's base URL."""


class DetectedRegistry(Struct, frozen=True, kw_only=True):
    """A provider registry found where a network mirror was expected."""

    url: str
    """The registry's redacted base URL."""
    certain: bool
    """True if the mirror URL is the registry, and False if they only share a host."""


class _Protocol(StrEnum):
    REGISTRY = "provider registry protocol"
    MIRROR = "provider network mirror protocol"


class _ProbeResult(Struct, frozen=True, kw_only=True):
    """The protocol that a host responded with."""

    protocol: _Protocol
    url: str
    """The service's base URL."""
    only_at: str = ""
    """The base URL that this result applies to. Empty if it applies to the whole host."""


class ProtocolProber:
    """Sends at most one request per host, without credentials, redirects or retries.

    Results are shared between sources. A failed probe is inconclusive.
    """

    def __init__(self, http: HttpClient) -> None:
        self._http = http
        self._results: SingleFlight[str, _ProbeResult | None] = SingleFlight()

    async def find_registry(self, base: str, address: ProviderAddress) -> DetectedRegistry | None:
        """Look for a provider registry at a mirror's URL or on its host.

        If the URL looks like a registry's, request the provider's versions. Otherwise use service discovery.
        """
        try:
            url = httpx.URL(base)
        except httpx.InvalidURL:
            return None

        async def probe() -> _ProbeResult | None:
            if url.path.endswith(_REGISTRY_PATH):
                return await self._probe_versions(base, address)
            return await self._probe_discovery(str(url.join(DISCOVERY_PATH)))

        result = await self._probe_once(get_url_host(url), probe)
        if result is None or result.protocol is not _Protocol.REGISTRY or result.only_at not in {"", base}:
            return None
        return DetectedRegistry(url=redact_url(result.url), certain=url.path == "/" or result.url == base)

    async def find_mirror(self, host: Hostname, address: ProviderAddress) -> str:
        """Return the host's root URL if a network mirror there has the provider, or an empty string."""
        if ":" in address.hostname.ascii:
            return ""  # no network mirror can serve it
        base = f"https://{host.ascii}/"
        result = await self._probe_once(host.ascii, lambda: self._probe_index(base, address))
        return result.url if result is not None and result.protocol is _Protocol.MIRROR else ""

    async def _probe_once(self, host: str, probe: Callable[[], Awaitable[_ProbeResult | None]]) -> _ProbeResult | None:
        async def try_probe() -> _ProbeResult | None:
            try:
                return await probe()
            except SourceError, BodyError:
                return None

        return await self._results.get(host, try_probe)

    async def _probe_discovery(self, url: str) -> _ProbeResult | None:
        body = await self._get(url, Stage.DISCOVERY)
        service = read_services(body).get(PROVIDERS_SERVICE) if body else None
        if not isinstance(service, str) or not service:
            return None
        return _ProbeResult(protocol=_Protocol.REGISTRY, url=resolve_url(url, service, stage=Stage.DISCOVERY))

    async def _probe_versions(self, base: str, address: ProviderAddress) -> _ProbeResult | None:
        url = httpx.URL(base).join(f"{address.namespace}/{address.type}/versions")
        body = await self._get(str(url), Stage.VERSIONS)
        has_versions = bool(body) and bool(read_versions(body).versions)
        return _ProbeResult(protocol=_Protocol.REGISTRY, url=base, only_at=base) if has_versions else None

    async def _probe_index(self, base: str, address: ProviderAddress) -> _ProbeResult | None:
        from lockwarden.core.sources.protocols.mirror_documents import build_mirror_document_url, read_mirror_index

        body = await self._get(build_mirror_document_url(base, address, "index.json"), Stage.INDEX)
        has_versions = bool(body) and bool(read_mirror_index(body).versions)
        return _ProbeResult(protocol=_Protocol.MIRROR, url=base) if has_versions else None

    async def _get(self, url: str, stage: Stage) -> bytes:
        """Return the JSON body of a 200 response, or empty bytes for another status. Raises SourceError."""
        document = await self._http.get_document(
            url,
            stage=stage,
            limit=_MAX_RESPONSE_SIZE,
            content_types=_JSON,
            max_redirects=0,
            retries=0,
            headers={"Accept": _ACCEPT},
        )
        return document.body if document.status == _OK else b""
