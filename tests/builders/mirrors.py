"""Query network mirrors that serve the recorded responses."""

import asyncio
import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.request import getproxies

from servers.golden import WORLD, GoldenWorld
from servers.https import HttpsServer
from servers.memory_transport import MemoryTransport, get_transport

from lockwarden.core.authentication.evidence.events import AuditEvent, ignore_event
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.host_tokens import find_no_credentials
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version
from lockwarden.demo.world import Response

PLAIN = ProviderAddress.parse("example.test/acme/plain")
VERSION = Version(1, 2, 3)
LINUX, DARWIN, WINDOWS = Platform("linux", "amd64"), Platform("darwin", "arm64"), Platform("windows", "amd64")
HOST = "mirror.example.test"
FACTS: dict[str, Any] = json.loads((WORLD / "cases.json").read_bytes())["registry"]["plain"]["facts"]
FOLDER = "/mirror/both/example.test/acme/plain"


def zh(platform: Platform) -> Hash:
    return Hash(FACTS[str(platform)]["zh"])


def h1(platform: Platform) -> Hash:
    return Hash(FACTS[str(platform)]["h1_archive"])


@dataclass(frozen=True, kw_only=True)
class Mirrors:
    """Queries mirrors through the test server or an in-memory transport."""

    server: HttpsServer | MemoryTransport
    ca_file: str = ""
    delays: list[float] = field(default_factory=list)
    """Requested retry delays in seconds. No time actually passes."""

    def serve(self, documents: Mapping[str, Response]) -> None:
        """Serve `documents` by path, and the recorded responses for all other paths."""
        world = GoldenWorld()

        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            return documents.get(path) or world.respond(host, path, headers)

        self.server.serve(respond)

    def query(
        self,
        base: str = f"https://{HOST}/mirror/both/",
        *,
        address: ProviderAddress = PLAIN,
        version: Version = VERSION,
        platforms: Sequence[Platform] = (LINUX,),
        settings: ClientSettings | None = None,
        trusted: bool = False,
        credentials: Callable[[str], str | None] = find_no_credentials,
        report: Callable[[AuditEvent], None] = ignore_event,
        http: HttpSettings | None = None,
    ) -> SourceResult:
        """Open the release, check the platforms concurrently, and return the result."""

        async def record_delay(seconds: float) -> None:
            self.delays.append(seconds)

        async def run() -> SourceResult:
            http_settings = http or HttpSettings(proxies=getproxies(), ca_file=self.ca_file, metadata_timeout=60.0)
            transport = get_transport(self.server)
            async with (
                HttpClient(
                    http_settings, credentials=credentials, sleep=record_delay, now=time.time, transport=transport
                ) as client,
                PackageStore(None, now=time.time) as store,
            ):
                source = NetworkMirrorSource(client, store, base, settings or ClientSettings(), trusted=trusted)
                release = await source.open(address, version, platforms=platforms, report=report)
                async with asyncio.TaskGroup() as group:
                    for platform in platforms:
                        group.create_task(release.check(platform))
                return release.build_result()

        return asyncio.run(run())

    def requested_paths(self, pattern: str = "") -> list[str]:
        """Return the requested paths that contain `pattern`."""
        return [request.path for request in self.server.journal.requests if pattern in request.path]


def get_package(result: SourceResult, platform: Platform = LINUX) -> PackageFacts:
    package = result.package(platform)
    assert package is not None
    return package


def installable(result: SourceResult) -> bool:
    package = result.package(LINUX)
    return package is not None and package.outcome is Outcome.ANSWERED and not package.client_refusal


def codes(result: SourceResult) -> list[str]:
    return [problem.code for problem in result.problems]


def archives(entries: Mapping[str, Any]) -> Response:
    return Response.from_json({"archives": entries})


def entry(platform: Platform, *hashes: str, **overrides: Any) -> dict[str, Any]:
    url = f"/releases/plain/terraform-provider-plain_1.2.3_{platform}.zip"
    return {"url": url, "hashes": list(hashes)} | overrides
