"""Detection of a registry configured as a mirror, or the reverse, with one unauthenticated probe per host."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from typing import Any

import pytest
from servers.https import Breakage, Broken
from servers.played import Played

from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.evidence.events import AuditEvent
from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.http.client import HttpClient
from lockwarden.core.http.transport.settings import HttpSettings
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


class Place:
    """Hosts with canned responses, queried through sources that share one prober."""

    def __init__(self) -> None:
        self.server = Played(lambda host, path, headers: Response.from_status(404))
        self.events: list[AuditEvent] = []

    def serve(self, answers: Mapping[str, Response | Broken], *, otherwise: Response | None = None) -> None:
        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            response = answers.get(path, otherwise or Response.from_status(404))
            if isinstance(response, Broken):
                raise response
            return response

        self.server.serve(respond)

    def paths(self) -> list[str]:
        return [request.path for request in self.server.journal.requests]

    def probes(self) -> list[str]:
        """Return the requested paths that are not part of the mirror protocol."""
        return [path for path in self.paths() if not path.endswith(("/index.json", "/1.0.0.json"))]

    def mirrors(self, *bases: str, addresses: tuple[ProviderAddress, ...] = (ONE,)) -> list[SourceResult]:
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

    def registry(self, *addresses: ProviderAddress) -> list[NotThereError]:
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
def place() -> Place:
    return Place()


def test_the_root_of_a_registry_is_told_with_what_to_use_instead(place: Place) -> None:
    place.serve(DISCOVERY)
    (result,) = place.mirrors(f"https://{HOST}/")
    assert result.outcome is Outcome.NOT_THERE
    assert "registry protocol" in result.detail
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("registry-instead-of-mirror", Severity.WARNING)
    assert "registry protocol" in problem.message
    assert "direct" in problem.hint
    assert f"https://{HOST}/v1/providers/" in problem.hint
    assert place.probes() == [WELL_KNOWN]


def test_a_registrys_own_url_is_asked_for_versions(place: Place) -> None:
    place.serve({"/api/v1/providers/acme/one/versions": VERSIONS})
    (result,) = place.mirrors(f"https://{HOST}/api/v1/providers/")
    assert [problem.code for problem in result.problems] == ["registry-instead-of-mirror"]
    assert "registry protocol" in result.problems[0].message
    assert place.probes() == ["/api/v1/providers/acme/one/versions"]


def test_a_host_with_a_registry_elsewhere_makes_it_only_likely(place: Place) -> None:
    place.serve(DISCOVERY)
    (result,) = place.mirrors(f"https://{HOST}/repository/terraform/")
    (problem,) = result.problems
    assert f"https://{HOST}/v1/providers/" in problem.message
    assert "registry protocol" not in problem.message


def test_a_registry_that_answers_with_its_web_page_is_told_in_the_same_problem(place: Place) -> None:
    place.serve(DISCOVERY, otherwise=PAGE)
    (result,) = place.mirrors(f"https://{HOST}/")
    assert result.outcome is Outcome.NO_ANSWER
    (problem,) = result.problems
    assert problem.code == "html"
    assert "HTML" in problem.message
    assert "registry protocol" in problem.message
    assert "direct" in problem.hint


def test_one_request_is_enough_for_a_host_however_many_mirrors_and_providers_it_lacks(place: Place) -> None:
    place.serve(DISCOVERY)
    results = place.mirrors(f"https://{HOST}/", f"https://{HOST}/other/", addresses=(ONE, TWO, ONE))
    assert len(results) == 6
    assert all(len(result.problems) == 1 for result in results)
    assert place.probes() == [WELL_KNOWN]


def test_two_hosts_are_asked_once_each(place: Place) -> None:
    place.serve({})
    results = place.mirrors(f"https://{HOST}/", "https://other.example.test/", addresses=(ONE, TWO))
    assert [request.host for request in place.server.journal.requests if request.path == WELL_KNOWN] == [
        HOST,
        "other.example.test",
    ]
    assert [result.problems for result in results] == [(), (), (), ()]


def test_what_one_url_answers_is_not_said_of_another_of_the_host(place: Place) -> None:
    place.serve({"/v1/providers/acme/one/versions": VERSIONS})
    registry_result, mirror_result = place.mirrors(f"https://{HOST}/v1/providers/", f"https://{HOST}/mirror/")
    assert registry_result.problems
    assert mirror_result.problems == ()
    assert len(place.probes()) == 1


def test_a_mirror_that_has_shown_itself_as_one_is_not_probed(place: Place) -> None:
    place.serve(DISCOVERY | {f"/{ORIGIN}/acme/one/index.json": INDEX})
    _, missing = place.mirrors(f"https://{HOST}/", addresses=(ONE, TWO))
    assert missing.outcome is Outcome.NOT_THERE
    assert missing.problems == ()
    assert WELL_KNOWN not in place.paths()


def test_no_probe_carries_a_token(place: Place) -> None:
    place.serve({}, otherwise=Response.from_status(404))
    place.mirrors(f"https://{HOST}/", "https://other.example.test/v1/providers/")
    requests = place.server.journal.requests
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
        Broken(Breakage.CLOSE),
        Broken(Breakage.RESET),
    ],
)
@pytest.mark.parametrize("page", [False, True], ids=["404", "web page"])
def test_a_probe_that_fails_says_nothing_and_is_not_repeated(
    place: Place, response: Response | Broken, page: bool
) -> None:
    place.serve({WELL_KNOWN: response}, otherwise=PAGE if page else None)
    for result in place.mirrors(f"https://{HOST}/", addresses=(ONE, TWO)):
        assert [problem.code for problem in result.problems] == (["html"] if page else [])
        assert "registry" not in result.detail
    assert place.probes() == [WELL_KNOWN]
    assert not [event for event in place.events if type(event).__name__ == "RetryScheduled"]


@pytest.mark.parametrize("status", [401, 403, 500])
def test_other_failures_of_a_mirror_are_not_probed(place: Place, status: int) -> None:
    place.serve(DISCOVERY, otherwise=Response.from_status(status))
    place.mirrors(f"https://{HOST}/")
    assert place.probes() == []


def test_a_mirror_where_an_origin_registry_should_be_is_told(place: Place) -> None:
    index = f"/{ORIGIN}/acme/one/index.json"
    place.serve({index: INDEX})
    (error,) = place.registry(ONE)
    assert f"--source https://{ORIGIN}/" in error.hint
    assert error.code == "no-provider-registry"
    assert "origin registry" in error.hint
    assert place.paths() == [WELL_KNOWN, index]
    assert [request.authorization for request in place.server.journal.requests] == ["Bearer secret", None]


@pytest.mark.parametrize(
    "response",
    [
        Response.from_status(404),
        PAGE,
        Response.from_json({"versions": {}}),
        Response.from_json({}),
        Response.from_json({"versions": [{"version": "1.0.0"}]}),
        Broken(Breakage.RESET),
    ],
)
def test_a_host_that_is_neither_is_asked_once_more_and_no_more_is_said(
    place: Place, response: Response | Broken
) -> None:
    place.serve({f"/{ORIGIN}/acme/one/index.json": response})
    for error in place.registry(ONE, TWO, ONE):
        assert error.message == f"{ORIGIN} does not offer a provider registry"
    assert len(place.paths()) == 2


def test_a_host_with_a_port_is_not_taken_for_a_mirror(place: Place) -> None:
    address = ProviderAddress.parse("localhost:8443/acme/one")
    place.serve({"/localhost:8443/acme/one/index.json": INDEX})
    (error,) = place.registry(address)
    assert "--source" not in error.message
    assert place.paths() == [WELL_KNOWN]


def test_a_registry_that_is_found_is_not_probed(place: Place) -> None:
    place.serve(DISCOVERY)
    (error,) = place.registry(ONE)
    assert error.code == "provider-unknown"
    assert place.paths() == [WELL_KNOWN, "/v1/providers/acme/one/versions"]


def test_one_host_is_not_probed_for_both_protocols(place: Place) -> None:
    async def main() -> tuple[object, str]:
        async with place.client() as http:
            probes = ProtocolProber(http)
            trace = await probes.find_registry(f"https://{ORIGIN}/", ONE)
            return trace, await probes.find_mirror(ONE.hostname, ONE)

    place.serve({f"/{ORIGIN}/acme/one/index.json": INDEX})
    assert asyncio.run(main()) == (None, "")
    assert place.paths() == [WELL_KNOWN]


def test_a_base_that_is_no_url_is_not_probed(place: Place) -> None:
    async def main() -> object:
        async with place.client() as http:
            return await ProtocolProber(http).find_registry("https://[::1/", ONE)

    assert asyncio.run(main()) is None
