"""Registry requests: service discovery, version lists, credentials and failures."""

import asyncio
import json
from collections.abc import Sequence
from typing import Any

import pytest
from builders.registry_runs import LINUX, Registry
from contract.sources.registry.conftest import ADDRESS, VERSION, Publisher
from servers.https import ConnectionFault, FaultMode, HttpsServer, make_world_handler

from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import SignatureReport
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version
from lockwarden.demo.releases import DISCOVERY
from lockwarden.demo.world import Response

HOST = ADDRESS.split("/")[0]


def codes(result: SourceResult) -> set[str]:
    return {problem.code for problem in result.problems}


def hints(result: SourceResult) -> list[str]:
    return [problem.hint for problem in result.problems]


class TestDiscovery:
    def test_discovery_runs_once_per_host(self, registry: Registry) -> None:
        results = registry.query_all([f"example.test/acme/{case}" for case in ("plain", "ed", "packages", "subkey")])
        assert [result.outcome for result in results] == [Outcome.ANSWERED] * 4
        assert len(registry.server.journal.to("example.test", DISCOVERY)) == 1

    def test_discovery_failure_is_shared_but_not_cached(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish(responses={DISCOVERY: Response.from_status(503)})
        broken = registry.query_all([ADDRESS, f"{HOST}/acme/other", f"{HOST}/acme/third"])
        assert [result.outcome for result in broken] == [Outcome.NO_ANSWER] * 3
        assert len(registry.server.journal.to(HOST, DISCOVERY)) == 2  # one request and one retry

        async def open_twice() -> list[Outcome]:
            async with registry.open_source() as source:
                outcomes = []
                for _ in range(2):
                    release = await source.open(
                        ProviderAddress.parse(ADDRESS), Version(1, 2, 3), platforms=(LINUX,), report=ignore_event
                    )
                    outcomes.append(release.build_result().outcome)
                    publisher.publish()
                return outcomes

        assert asyncio.run(open_twice()) == [Outcome.NO_ANSWER, Outcome.ANSWERED]

    @pytest.mark.parametrize(("status", "attempts"), [(500, 2), (429, 2), (501, 1), (403, 1)])
    def test_discovery_retries_only_transient_errors(
        self, registry: Registry, publisher: Publisher, status: int, attempts: int
    ) -> None:
        publisher.publish(responses={DISCOVERY: Response.from_status(status)})
        assert registry.query(ADDRESS).outcome is Outcome.NO_ANSWER
        assert len(registry.server.journal.requests) == attempts

    @pytest.mark.parametrize(
        ("response", "outcome", "message"),
        [
            (Response.from_status(404), Outcome.NOT_THERE, "does not offer a provider registry"),
            (
                Response(status=404, body=b'{"errors": ["log in first"]}'),
                Outcome.NOT_THERE,
                "log in first",
            ),
            (Response.from_json({"modules.v1": "/m/"}), Outcome.NOT_THERE, "does not offer a provider registry"),
            (Response.from_json({"providers.v2": "/v2/"}), Outcome.NO_ANSWER, "providers.v2"),
            (Response.from_status(410), Outcome.NO_ANSWER, "410 Gone"),
            (Response.from_json([]), Outcome.NO_ANSWER, "JSON structure"),
            (Response(body=b"{}"), Outcome.NO_ANSWER, "no content type"),
            (Response(headers=(("Content-Type", "text/html"),), body=b"<html>"), Outcome.NO_ANSWER, "text/html"),
            (
                Response(headers=(("Content-Type", "application/json"),), body=b" " * (1024 * 1024 + 1)),
                Outcome.NO_ANSWER,
                "1048576",
            ),
            (Response.from_json({"providers.v1": "http://registry.example.test/v1/"}), Outcome.NO_ANSWER, "plain HTTP"),
            (Response.from_json({"providers.v1": "file:///etc/"}), Outcome.NO_ANSWER, "must use https"),
            (Response.from_json({"providers.v1": "https://me:secret@example.test/"}), Outcome.NO_ANSWER, "username"),
        ],
    )
    def test_invalid_discovery_document_is_reported(
        self, registry: Registry, publisher: Publisher, response: Response, outcome: Outcome, message: str
    ) -> None:
        publisher.publish(responses={DISCOVERY: response})
        result = registry.query(ADDRESS)
        assert result.outcome is outcome
        assert message in result.detail
        assert "secret" not in repr(result)
        assert all(problem.severity is Severity.WARNING for problem in result.problems)

    def test_charset_parameter_and_cross_host_service_are_supported(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        services = json.dumps({"providers.v1": "https://api.example.test/v1/providers/"}).encode()
        document = Response(headers=(("Content-Type", "application/json; charset=utf-8"),), body=services)
        world = publisher.world().with_responses(HOST, {DISCOVERY: document})
        registry.serve(lambda host, path, headers: world.respond(HOST if host == "api.example.test" else host, path))
        registry.tokens = {HOST: "token-of-the-host"}
        assert registry.query(ADDRESS).outcome is Outcome.ANSWERED
        assert registry.server.journal.to("api.example.test", "/v1/providers/")
        assert all(
            request.authorization == "Bearer token-of-the-host"
            for request in registry.server.journal.to("api.example.test", "/v1/providers/")
        )

    def test_base_url_without_trailing_slash_drops_last_segment(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish(responses={DISCOVERY: Response.from_json({"providers.v1": "/v1/providers/lost"})})
        assert registry.query(ADDRESS).outcome is Outcome.ANSWERED

    def test_configured_services_replace_discovery(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        registry.services = {"corp.example.test": {"providers.v1": f"https://{HOST}/v1/providers/"}}
        assert registry.query("corp.example.test/acme/widget").outcome is Outcome.ANSWERED
        assert not registry.server.journal.to("corp.example.test")

    def test_unreachable_host_fails_with_hint(self, registry: Registry) -> None:
        result = registry.query("nowhere.invalid/acme/widget")
        assert result.outcome is Outcome.NO_ANSWER
        assert result.detail
        assert any(hints(result))


class TestVersions:
    def test_unlisted_version_is_withdrawn_and_alternatives_are_shown(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        publisher.publish()
        result = registry.query(ADDRESS, version="1.2.4")
        assert result.outcome is Outcome.NOT_THERE
        (problem,) = result.problems
        assert (problem.code, problem.severity) == ("version-withdrawn", Severity.ERROR)
        assert "1.2.3" in problem.message
        empty = Response.from_json({"versions": []})
        publisher.publish(responses={publisher.release().versions_path: empty})
        empty_result = registry.query(ADDRESS)
        assert "No versions" in empty_result.detail
        assert "upgrade acme/widget=1.2.3" in problem.hint
        assert "choose" not in empty_result.hint

    def test_unknown_provider_is_not_found(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        result = registry.query(f"{HOST}/acme/unknown")
        assert result.outcome is Outcome.NOT_THERE
        assert result.detail == f"{HOST} does not have a provider named {HOST}/acme/unknown"
        assert result.problems == ()

    def test_invalid_version_entry_blocks_install_but_not_verification(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        release = publisher.release()
        versions = {
            "versions": [{"version": "v1.0.0"}, release.build_version_entry()],
            "warnings": ["moved to another name"],
        }
        publisher.publish(release, responses={release.versions_path: Response.from_json(versions)})
        result = registry.query(ADDRESS)
        assert result.lists[0].complete
        assert "invalid version “v1.0.0”" in result.packages[0].client_refusal
        assert codes(result) == {"versions-invalid", "registry-warning"}


class TestCredentials:
    def test_token_is_sent_only_for_discovery_versions_and_metadata(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        publisher.publish(publisher.release(download_host="dl.example.test"))
        registry.tokens = {HOST: "secret", "dl.example.test": "other-secret"}
        assert registry.query(ADDRESS).outcome is Outcome.ANSWERED
        sent = {request.path: request.authorization for request in registry.server.journal.requests}
        with_token = {path for path, header in sent.items() if header is not None}
        assert with_token == {path for path in sent if path == DISCOVERY or path.startswith("/v1/providers/")}
        assert {sent[path] for path in with_token} == {"Bearer secret"}

    def test_client_version_is_sent_for_versions_and_metadata(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        for client, version in ((Client.OPENTOFU, "1.12.6"), (Client.TERRAFORM, "1.11.4")):
            registry.query(ADDRESS, settings=ClientSettings(client=client))
            sent = {
                request.path: request.headers.get("x-terraform-version") for request in registry.server.journal.requests
            }
            assert {path for path, header in sent.items() if header} == {
                path for path in sent if path.startswith("/v1/providers/")
            }
            assert {header for header in sent.values() if header} == {version}
            registry.server.journal.clear()

    @pytest.mark.parametrize("status", [401, 403])
    @pytest.mark.parametrize("path", ["discovery", "versions", "metadata"])
    def test_auth_error_distinguishes_missing_and_rejected_token(
        self, registry: Registry, publisher: Publisher, status: int, path: str
    ) -> None:
        release = publisher.release()
        paths = {
            "discovery": (DISCOVERY,),
            "versions": (release.versions_path,),
            "metadata": tuple(release.metadata_path(platform) for platform in release.packages),
        }[path]
        publisher.publish(release, responses=dict.fromkeys(paths, Response.from_status(status)))
        anonymous = registry.query(ADDRESS)
        assert anonymous.outcome is Outcome.NO_ANSWER
        assert f"{HOST} requires authentication credentials" in anonymous.detail
        registry.tokens = {HOST: "secret"}
        rejected = registry.query(ADDRESS)
        assert f"{HOST} rejected the given credentials" in rejected.detail
        assert "secret" not in repr(rejected)
        assert any(HOST in hint for hint in hints(rejected))

    def test_url_query_strings_are_redacted(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release()
        document = release.metadata("linux_amd64")
        for name in ("download_url", "shasums_url", "shasums_signature_url"):
            document[name] += "?signature=hidden"
        publisher.publish(release, responses={release.metadata_path("linux_amd64"): Response.from_json(document)})
        result = registry.query(ADDRESS)
        assert result.packages[0].outcome is Outcome.ANSWERED
        assert "hidden" not in repr(result)
        assert any("hidden" in request.path for request in registry.server.journal.requests)


class _BrokenVerifier:
    async def prepare(self, *, offered: Sequence[str]) -> None: ...

    async def verify(self, *, document: bytes, signature: bytes, offered: Sequence[str]) -> SignatureReport:
        raise ToolError("gpg is not installed", hint="install GnuPG")


def test_missing_gpg_fails_with_install_hint(registry: Registry, publisher: Publisher) -> None:
    publisher.publish()
    registry.verifier = _BrokenVerifier()
    result = registry.query(ADDRESS)
    assert result.outcome is Outcome.NO_ANSWER
    assert "gpg is not installed" in result.detail
    assert hints(result) == ["install GnuPG"]


def test_cancelled_check_can_be_retried(registry: Registry, publisher: Publisher) -> None:
    release = publisher.release()
    world = publisher.world(release)
    stalled = asyncio.Event()
    state = {"stall": True}

    async def scenario() -> tuple[int, SourceResult]:
        loop = asyncio.get_running_loop()

        def respond(host: str, path: str, headers: Any) -> Response:
            response = world.respond(host, path)
            if path == release.package_path("linux_amd64") and state["stall"]:
                loop.call_soon_threadsafe(stalled.set)
                raise ConnectionFault(FaultMode.STALL, response=response, after=100)
            return response

        registry.serve(respond)
        async with registry.open_source() as source:
            opened = await source.open(
                ProviderAddress.parse(ADDRESS), Version.parse(VERSION), platforms=(LINUX,), report=ignore_event
            )
            check = asyncio.ensure_future(opened.check(LINUX))
            await stalled.wait()
            check.cancel()
            await asyncio.wait([check])
            assert check.cancelled()
            before = len(opened.build_result().packages)
            state["stall"] = False
            await opened.check(LINUX)
            return before, opened.build_result()

    before, result = asyncio.run(scenario())
    assert before == 0
    assert result.packages[0].promised


def test_discovery_uses_port_from_provider_address(
    registry: Registry, publisher: Publisher, https_server: HttpsServer
) -> None:
    registry.serve(make_world_handler(publisher.world()))
    result = registry.query(f"localhost:{https_server.port}/acme/widget")
    assert result.outcome is Outcome.NO_ANSWER
    assert registry.server.journal.to("localhost", DISCOVERY)
