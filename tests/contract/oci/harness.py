"""Helpers for querying OCI mirrors and scripting registry responses."""

import asyncio
import json
import re
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.request import getproxies

from builders.mirrors import LINUX, PLAIN, VERSION
from contract.oci.kinds import MemoryRepository
from servers.https import HttpsServer
from servers.memory_transport import MemoryTransport, get_transport
from servers.oci_registry import PASSWORD, USER, compute_oci_digest

from lockwarden.core.authentication.evidence.events import AuditEvent, ignore_event
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.sources.cache.local_packages import StoreLimits
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.oci.credentials import OciCredential
from lockwarden.core.sources.oci.registry import OciClient, RegistryRules
from lockwarden.core.sources.oci_mirror.source import OciMirrorSource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version
from lockwarden.demo.world import JSON_TYPE, Response

HOST = "registry.example.test"
"""The test proxy routes this host to the test HTTPS server."""
OTHER_HOST = "elsewhere.example.test"
ORIGIN = "the tests' configuration"


@dataclass
class FakeCredentials:
    """Credentials by domain, with a log of lookups."""

    credentials: Mapping[str, OciCredential]
    lookups: list[tuple[str, str]] = field(default_factory=list)

    def lookup(self, domain: str, repository: str) -> OciCredential | None:
        self.lookups.append((domain, repository))
        return self.credentials.get(domain)


def password(user: str = USER, secret: str = PASSWORD) -> OciCredential:
    return OciCredential(origin=ORIGIN, username=user, password=secret)


def make_credentials(domain: str = HOST, credential: OciCredential | None = None) -> FakeCredentials:
    return FakeCredentials({domain: credential or password()})


@dataclass(kw_only=True)
class OciHarness:
    """Queries registries through the test HTTPS server or an in-memory transport."""

    server: HttpsServer | MemoryTransport
    ca_file: str = ""
    clock: list[float] = field(default_factory=lambda: [0.0])

    def run[T](
        self,
        work: Callable[[OciClient], Awaitable[T]],
        *,
        credentials: FakeCredentials | None = None,
        rules: RegistryRules | None = None,
        http: Mapping[str, Any] | None = None,
    ) -> T:
        async def skip_sleep(seconds: float) -> None:
            await asyncio.sleep(0)

        async def main() -> T:
            settings = HttpSettings(
                proxies=getproxies(), ca_file=self.ca_file, **{"metadata_timeout": 60.0, **(http or {})}
            )
            transport = get_transport(self.server)
            async with HttpClient(settings, sleep=skip_sleep, now=time.time, transport=transport) as client:
                return await work(OciClient(client, credentials, rules=rules, now=lambda: self.clock[0]))

        return asyncio.run(main())

    def query(
        self,
        template: str = f"{HOST}/mirror/{{type}}",
        *,
        address: ProviderAddress = PLAIN,
        version: Version = VERSION,
        platforms: Sequence[Platform] = (LINUX,),
        check: bool = True,
        settings: ClientSettings | None = None,
        credentials: FakeCredentials | None = None,
        rules: RegistryRules | None = None,
        report: Callable[[AuditEvent], None] = ignore_event,
        limits: StoreLimits | None = None,
    ) -> SourceResult:
        """Open a release, check its platforms concurrently if `check` is set, and return the result."""

        async def work(registries: OciClient) -> SourceResult:
            async with PackageStore(None, limits=limits, now=time.time) as store:
                names = UriTemplate.parse(template)
                source = OciMirrorSource(registries, store, names, settings or ClientSettings())
                release = await source.open(address, version, platforms=platforms, report=report)
                async with asyncio.TaskGroup() as group:
                    for platform in platforms if check else ():
                        group.create_task(release.check(platform))
                return release.build_result()

        return self.run(work, credentials=credentials, rules=rules)

    def authorizations_by_host(self) -> dict[str, set[str]]:
        seen: dict[str, set[str]] = {}
        for request in self.server.journal.requests:
            seen.setdefault(request.host, set())
            if request.authorization is not None:
                seen[request.host].add(request.authorization)
        return seen

    def list_requests(self, pattern: str = "") -> list[str]:
        """Return the "METHOD path" request lines that contain `pattern`."""
        lines = (f"{request.method} {request.path}" for request in self.server.journal.requests)
        return [line for line in lines if pattern in line]


@dataclass
class ScriptedRegistry:
    """Serves in-memory repositories, with optional overrides."""

    repositories: dict[str, MemoryRepository] = field(default_factory=dict)
    overrides: dict[str, Callable[[Mapping[str, str]], Response] | Response] = field(default_factory=dict)
    """Responses by request path."""

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        bare = path.partition("?")[0]
        override = self.overrides.get(path, self.overrides.get(bare))
        if override is not None:
            return override if isinstance(override, Response) else override(headers)
        return self.default_response(bare)

    def default_response(self, path: str) -> Response:
        """Return the response that a conforming registry would send."""
        match = re.fullmatch(r"/v2/(?P<name>.+)/(?P<kind>tags|manifests|blobs)/(?P<reference>[^/]+)", path)
        repo = self.repositories.get(match["name"]) if match else None
        if match is None or repo is None:
            return error_response(404, "NAME_UNKNOWN")
        reference = match["reference"]
        if match["kind"] == "tags":
            return Response.from_json({"name": match["name"], "tags": list(repo.tags)})
        if match["kind"] == "blobs":
            blob = repo.blobs.get(reference)
            return error_response(404, "BLOB_UNKNOWN") if blob is None else Response.from_bytes(blob)
        manifest = repo.manifests.get(repo.tags.get(reference, reference))
        return error_response(404, "MANIFEST_UNKNOWN") if manifest is None else manifest_response(*manifest)


def manifest_response(media_type: str, body: bytes, **headers: str) -> Response:
    """Build a manifest response. `digest` overrides the Docker-Content-Digest header."""
    digest = headers.get("digest", compute_oci_digest(body))
    digest_header = (("Docker-Content-Digest", digest),) if digest else ()
    return Response(headers=(("Content-Type", media_type), *digest_header), body=body)


def make_in_memory_harness() -> OciHarness:
    """Create a harness that opens no connections and returns 404 by default."""
    return OciHarness(server=MemoryTransport(lambda host, path, headers: Response.from_status(404, text="not found\n")))


def error_response(status: int, *codes: str, **headers: str) -> Response:
    """Build an OCI error response with these error codes."""
    body = json.dumps({"errors": [{"code": code, "message": f"says {code.lower()}"} for code in codes]})
    extra_headers = tuple((name.replace("_", "-"), value) for name, value in headers.items())
    return Response(status=status, headers=(("Content-Type", JSON_TYPE), *extra_headers), body=body.encode())


def redirect(url: str, status: int = 307) -> Response:
    return Response(status=status, headers=(("Location", url),))
