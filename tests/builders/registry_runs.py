"""Run the `direct` source against the test HTTPS server, with real TLS and GnuPG."""

import asyncio
import os
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache
from typing import Any
from urllib.request import getproxies

from servers.https import HttpsServer, Respond
from servers.memory_transport import MemoryTransport, get_transport
from servers.proxy import Proxy

from builders.memoizing_verifier import MemoizingVerifier
from lockwarden.core.authentication.evidence.events import AuditEvent
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.authentication.keys.signing_keys import SignatureReport
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.interface import SignatureVerifierPort
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

RECORDED_AT = datetime(2026, 11, 27, 23, 59, tzinfo=UTC)
"""The date on which the real clients' results were recorded."""
LINUX = Platform("linux", "amd64")
DARWIN = Platform("darwin", "arm64")
WINDOWS = Platform("windows", "amd64")


@cache
def _real_verifier(clock: datetime) -> SignatureVerifierPort:
    return MemoizingVerifier(SignatureVerifier(find_gpg(os.environ), clock=lambda: clock))


class CountingVerifier:
    """Wraps the real verifier and counts calls."""

    def __init__(self, clock: datetime) -> None:
        self.calls = 0
        self._verifier = _real_verifier(clock)

    async def prepare(self, *, offered: Sequence[str]) -> None:
        await self._verifier.prepare(offered=offered)

    async def verify(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        self.calls += 1
        return await self._verifier.verify(document=document, signature=signature, offered=offered)


async def _no_wait(seconds: float) -> None:
    await asyncio.sleep(0)


@dataclass(kw_only=True)
class Registry:
    """Queries a registry through the test server or an in-memory transport."""

    server: HttpsServer | MemoryTransport
    proxy: Proxy | None = None
    ca_file: str = ""
    clock: datetime = RECORDED_AT
    tokens: Mapping[str, str] = field(default_factory=dict)
    services: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    events: list[AuditEvent] = field(default_factory=list)
    verifier: SignatureVerifierPort | None = None
    """Replaces the real verifier."""
    verifications: int = 0

    def serve(self, respond: Respond) -> None:
        self.server.serve(respond)

    def query(
        self,
        address: str,
        *,
        version: str = "1.2.3",
        platforms: Sequence[Platform] = (LINUX,),
        more: Sequence[Platform] = (),
        check: bool = True,
        settings: ClientSettings | None = None,
    ) -> SourceResult:
        """Open a release for `platforms`, check those and `more` concurrently, and return the result."""
        (result,) = self.query_all(
            (address,), version=version, platforms=platforms, more=more, check=check, settings=settings
        )
        return result

    def query_all(
        self,
        addresses: Sequence[str],
        *,
        version: str = "1.2.3",
        platforms: Sequence[Platform] = (LINUX,),
        more: Sequence[Platform] = (),
        check: bool = True,
        settings: ClientSettings | None = None,
    ) -> list[SourceResult]:
        """Query several providers concurrently through one source."""

        async def query_one(source: RegistrySource, address: str) -> SourceResult:
            release = await source.open(
                ProviderAddress.parse(address),
                Version.parse(version),
                platforms=platforms,
                report=self.events.append,
            )
            if check:
                await asyncio.gather(*(release.check(platform) for platform in (*platforms, *more, *platforms)))
            return release.build_result()

        async def run() -> list[SourceResult]:
            async with self.open_source(settings or ClientSettings()) as source:
                return list(await asyncio.gather(*(query_one(source, address) for address in addresses)))

        return asyncio.run(run())

    @asynccontextmanager
    async def open_source(self, settings: ClientSettings | None = None) -> AsyncIterator[RegistrySource]:
        """Yield a source with its own client, store and verifier."""
        self.events.clear()
        verifier = self.verifier or CountingVerifier(self.clock)
        http = HttpClient(
            HttpSettings(proxies=getproxies(), ca_file=self.ca_file, metadata_timeout=60.0),
            credentials=self.tokens.get,
            sleep=_no_wait,
            report=self.events.append,
            now=time.time,
            transport=get_transport(self.server),
        )
        async with http, PackageStore(None, now=time.time) as store:
            yield RegistrySource(http, store, verifier, settings or ClientSettings(), services=self.services)
        if isinstance(verifier, CountingVerifier):
            self.verifications = verifier.calls

    def audit(self, address: str, **options: Any) -> Audit:
        """Query the registry and wrap the result in an audit."""
        return Audit(
            address=ProviderAddress.parse(address),
            version=Version(1, 2, 3),
            source_answers=(self.query(address, **options),),
        )
