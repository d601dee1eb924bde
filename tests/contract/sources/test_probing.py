"""Detection of a registry configured as a mirror, or the reverse, with one unauthenticated probe per host."""

import asyncio
import time
from collections.abc import Mapping
from typing import Any

import pytest
from servers.https import ConnectionFault, FaultMode
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.events import AuditEvent
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.protocols.probing import ProtocolProber
from lockwarden.core.sources.registry.client import RegistryClient
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import NotThereError
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version
from lockwarden.demo.world import Response

HOST = "place.example.test"
ORIGIN = "example.test"
WELL_KNOWN = "/.well-known/terraform.json"
DISCOVERY = {WELL_KNOWN: Response.from_json({"providers.v1": "/v1/providers/"})}
VERSIONS = Response.from_json({"versions": [{"version": "1.0.0"}]})
INDEX = Response.from_json({"versions": {"1.0.0": {}}})
PAGE = Response(headers=(("Content-Type", "text/html"),), body=b"<!doctype html><title>Sign in</title>")
ONE = ProviderAddress.parse(f"{ORIGIN}/acme/one")
TWO = ProviderAddress.parse(f"{ORIGIN}/acme/two")


class FakeHosts:
    """Hosts with canned responses, queried through sources that share one prober."""

    def __init__(self) -> None:
        self.server = MemoryTransport(lambda host, path, headers: Response.from_status(404))
        self.events: list[AuditEvent] = []

    def serve(self, responses: Mapping[str, Response | ConnectionFault], *, otherwise: Response | None = None) -> None:
        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            response = responses.get(path, otherwise or Response.from_status(404))
            if isinstance(response, ConnectionFault):
                raise response
            return response

        self.server.serve(respond)

    def paths(self) -> list[str]:
        return [request.path for request in self.server.journal.requests]

    def probes(self) -> list[str]:
        """Return the requested paths that are not part of the mirror protocol."""
        return [path for path in self.paths() if not path.endswith(("/index.json", "/1.0.0.json"))]

    def query_mirrors(self, *bases: str, addresses: tuple[ProviderAddress, ...] = (ONE,)) -> list[SourceResult]:
        """Query each mirror for each provider in order, with a token configured for every host."""

        async def main() -> list[SourceResult]:
            results = []
            async with self._client() as http, PackageStore(None, now=time.time) as store:
                probes = ProtocolProber(http)
                for base in bases:
                    source = NetworkMirrorSource(http, store, base, ClientSettings(), probes=probes)
                    for address in addresses:
                        release = await source.open(address, Version(1, 0, 0), platforms=(), report=self.events.append)
                        results.append(release.build_result())
            return results

        return asyncio.run(main())

    def query_registry(self, *addresses: ProviderAddress) -> list[NotThereError]:
        """Request each provider's versions from its origin registry and return the errors."""

        async def main() -> list[NotThereError]:
            errors = []
            async with self._client() as http, PackageStore(None, now=time.time) as store:
                client = RegistryClient(http, store, client=Client.OPENTOFU, services={}, probes=ProtocolProber(http))
                for address in addresses:
                    with pytest.raises(NotThereError) as caught:
                        await client.fetch_versions(address)
                    errors.append(caught.value)
            return errors

        return asyncio.run(main())

    def _client(self) -> HttpClient:
        return self.client(credentials=lambda host: "secret", report=self.events.append)

    def client(self, **options: Any) -> HttpClient:
        return HttpClient(HttpSettings(), now=time.time, transport=self.server, **options)


@pytest.fixture
def hosts() -> FakeHosts:
    return FakeHosts()


def test_registry_used_as_mirror_is_reported_with_hint(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY)
    (result,) = hosts.query_mirrors(f"https://{HOST}/")
    assert result.outcome is Outcome.NOT_THERE
    assert "registry protocol" in result.detail
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("registry-instead-of-mirror", Severity.WARNING)
    assert "registry protocol" in problem.message
    assert "direct" in problem.hint
    assert f"https://{HOST}/v1/providers/" in problem.hint
    assert hosts.probes() == [WELL_KNOWN]


def test_registry_api_url_is_probed_for_versions(hosts: FakeHosts) -> None:
    hosts.serve({"/api/v1/providers/acme/one/versions": VERSIONS})
    (result,) = hosts.query_mirrors(f"https://{HOST}/api/v1/providers/")
    assert [problem.code for problem in result.problems] == ["registry-instead-of-mirror"]
    assert "registry protocol" in result.problems[0].message
    assert hosts.probes() == ["/api/v1/providers/acme/one/versions"]


def test_registry_under_another_path_is_only_suggested(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY)
    (result,) = hosts.query_mirrors(f"https://{HOST}/repository/terraform/")
    (problem,) = result.problems
    assert f"https://{HOST}/v1/providers/" in problem.message
    assert "registry protocol" not in problem.message


def test_html_error_includes_registry_diagnosis(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY, otherwise=PAGE)
    (result,) = hosts.query_mirrors(f"https://{HOST}/")
    assert result.outcome is Outcome.NO_ANSWER
    (problem,) = result.problems
    assert problem.code == "html"
    assert "HTML" in problem.message
    assert "registry protocol" in problem.message
    assert "direct" in problem.hint


def test_host_is_probed_once_for_all_mirrors_and_providers(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY)
    results = hosts.query_mirrors(f"https://{HOST}/", f"https://{HOST}/other/", addresses=(ONE, TWO, ONE))
    assert len(results) == 6
    assert all(len(result.problems) == 1 for result in results)
    assert hosts.probes() == [WELL_KNOWN]


def test_each_host_is_probed_once(hosts: FakeHosts) -> None:
    hosts.serve({})
    results = hosts.query_mirrors(f"https://{HOST}/", "https://other.example.test/", addresses=(ONE, TWO))
    assert [request.host for request in hosts.server.journal.requests if request.path == WELL_KNOWN] == [
        HOST,
        "other.example.test",
    ]
    assert [result.problems for result in results] == [(), (), (), ()]


def test_probe_result_does_not_apply_to_other_paths(hosts: FakeHosts) -> None:
    hosts.serve({"/v1/providers/acme/one/versions": VERSIONS})
    registry_result, mirror_result = hosts.query_mirrors(f"https://{HOST}/v1/providers/", f"https://{HOST}/mirror/")
    assert registry_result.problems
    assert mirror_result.problems == ()
    assert len(hosts.probes()) == 1


def test_working_mirror_is_not_probed(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY | {f"/{ORIGIN}/acme/one/index.json": INDEX})
    _, missing = hosts.query_mirrors(f"https://{HOST}/", addresses=(ONE, TWO))
    assert missing.outcome is Outcome.NOT_THERE
    assert missing.problems == ()
    assert WELL_KNOWN not in hosts.paths()


def test_probes_send_no_token(hosts: FakeHosts) -> None:
    hosts.serve({}, otherwise=Response.from_status(404))
    hosts.query_mirrors(f"https://{HOST}/", "https://other.example.test/v1/providers/")
    requests = hosts.server.journal.requests
    for request in requests:
        assert (request.authorization is None) is not request.path.endswith(("/index.json", "/1.0.0.json"))
    assert len(requests) == 6


@pytest.mark.parametrize(
    "response",
    [
        Response.from_status(404),
        Response.from_status(401),
        Response.from_status(503),
        PAGE,
        Response.from_json({"modules.v1": "/m/"}),
        Response.from_json({"providers.v1": 7}),
        Response.from_json({"providers.v1": "https://[::1"}),
        Response.from_json(["providers.v1"]),
        Response(headers=(("Content-Type", "application/json"),), body=b"{"),
        Response(headers=(("Content-Type", "application/json"),), body=b""),
        Response(headers=(("Content-Type", "application/json"),), body=bytes(1024 * 1024 + 1)),
        Response(headers=(("Content-Type", "text/plain"),), body=b'{"providers.v1": "/"}'),
        Response(status=302, headers=(("Location", "/elsewhere"),)),
        ConnectionFault(FaultMode.CLOSE),
        ConnectionFault(FaultMode.RESET),
    ],
)
@pytest.mark.parametrize("page", [False, True], ids=["404", "web page"])
def test_failed_probe_is_not_reported_or_retried(
    hosts: FakeHosts, response: Response | ConnectionFault, page: bool
) -> None:
    hosts.serve({WELL_KNOWN: response}, otherwise=PAGE if page else None)
    for result in hosts.query_mirrors(f"https://{HOST}/", addresses=(ONE, TWO)):
        assert [problem.code for problem in result.problems] == (["html"] if page else [])
        assert "registry" not in result.detail
    assert hosts.probes() == [WELL_KNOWN]
    assert not [event for event in hosts.events if type(event).__name__ == "RetryScheduled"]


@pytest.mark.parametrize("status", [401, 403, 500])
def test_auth_and_server_errors_do_not_trigger_probe(hosts: FakeHosts, status: int) -> None:
    hosts.serve(DISCOVERY, otherwise=Response.from_status(status))
    hosts.query_mirrors(f"https://{HOST}/")
    assert hosts.probes() == []


def test_mirror_used_as_registry_is_reported_with_hint(hosts: FakeHosts) -> None:
    index = f"/{ORIGIN}/acme/one/index.json"
    hosts.serve({index: INDEX})
    (error,) = hosts.query_registry(ONE)
    assert f"--source https://{ORIGIN}/" in error.hint
    assert error.code == "no-provider-registry"
    assert "origin registry" in error.hint
    assert hosts.paths() == [WELL_KNOWN, index]
    assert [request.authorization for request in hosts.server.journal.requests] == ["Bearer secret", None]


@pytest.mark.parametrize(
    "response",
    [
        Response.from_status(404),
        PAGE,
        Response.from_json({"versions": {}}),
        Response.from_json({}),
        Response.from_json({"versions": [{"version": "1.0.0"}]}),
        ConnectionFault(FaultMode.RESET),
    ],
)
def test_unrecognized_host_is_probed_once_and_keeps_original_error(
    hosts: FakeHosts, response: Response | ConnectionFault
) -> None:
    hosts.serve({f"/{ORIGIN}/acme/one/index.json": response})
    for error in hosts.query_registry(ONE, TWO, ONE):
        assert error.message == f"{ORIGIN} does not offer a provider registry"
    assert len(hosts.paths()) == 2


def test_host_with_port_is_not_probed_as_mirror(hosts: FakeHosts) -> None:
    address = ProviderAddress.parse("localhost:8443/acme/one")
    hosts.serve({"/localhost:8443/acme/one/index.json": INDEX})
    (error,) = hosts.query_registry(address)
    assert "--source" not in error.message
    assert hosts.paths() == [WELL_KNOWN]


def test_working_registry_is_not_probed(hosts: FakeHosts) -> None:
    hosts.serve(DISCOVERY)
    (error,) = hosts.query_registry(ONE)
    assert error.code == "provider-unknown"
    assert hosts.paths() == [WELL_KNOWN, "/v1/providers/acme/one/versions"]


def test_host_is_not_probed_for_both_protocols(hosts: FakeHosts) -> None:
    async def main() -> tuple[object, str]:
        async with hosts.client() as http:
            probes = ProtocolProber(http)
            trace = await probes.find_registry(f"https://{ORIGIN}/", ONE)
            return trace, await probes.find_mirror(ONE.hostname, ONE)

    hosts.serve({f"/{ORIGIN}/acme/one/index.json": INDEX})
    assert asyncio.run(main()) == (None, "")
    assert hosts.paths() == [WELL_KNOWN]


def test_invalid_base_url_is_not_probed(hosts: FakeHosts) -> None:
    async def main() -> object:
        async with hosts.client() as http:
            return await ProtocolProber(http).find_registry("https://[::1/", ONE)

    assert asyncio.run(main()) is None
