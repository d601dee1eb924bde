"""Registry responses with unsafe URLs, HTML pages or malformed JSON."""

import pytest
from builders.registry_runs import Registry
from contract.sources.registry.conftest import ADDRESS, Publisher
from servers.golden import GoldenWorld
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.demo.world import Response


def codes(result: SourceResult) -> set[str]:
    return {problem.code for problem in result.problems}


@pytest.fixture
def registry() -> Registry:
    """Serve the registry in process, since these tests do not depend on the transport."""
    return Registry(server=MemoryTransport(GoldenWorld().respond))


class TestMaliciousResponses:
    @pytest.mark.parametrize("name", ["download_url", "shasums_url", "shasums_signature_url"])
    @pytest.mark.parametrize(
        "url",
        [
            "",
            "file:///etc/hostname",
            "https://user:secret@registry.example.test/x",
            "http://registry.example.test/x",
            "ftp://registry.example.test/x",
            "../" * 100_000,
            "https://[::1",
        ],
        ids=["none", "file", "user", "plain http", "ftp", "long", "broken"],
    )
    def test_unsafe_url_is_not_followed(self, registry: Registry, publisher: Publisher, name: str, url: str) -> None:
        release = publisher.release()
        responses = {}
        for platform in release.packages:
            document = release.metadata(platform)
            document[name] = url
            responses[release.metadata_path(platform)] = Response.from_json(document)
        publisher.publish(release, responses=responses)
        result = registry.query(ADDRESS)
        if name == "download_url" and len(url) < 1000:
            assert result.outcome is Outcome.ANSWERED
            assert result.packages[0].outcome is Outcome.NO_ANSWER
            assert result.packages[0].detail
        else:
            assert result.outcome is Outcome.NO_ANSWER
        assert codes(result)
        assert "secret" not in repr(result)

    def test_html_page_in_place_of_package_is_reported(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release()
        page = Response(headers=(("Content-Type", "text/html"),), body=b"<!DOCTYPE html><html>Sign in</html>")
        publisher.publish(release, responses={release.package_path("linux_amd64"): page})
        result = registry.query(ADDRESS)
        (package,) = result.packages
        assert package.outcome is Outcome.ANSWERED
        assert "checksum" in package.client_refusal
        assert {"package-contradicts-shasum", "package-not-an-archive"} <= codes(result)
        assert package.h1s == frozenset()

    def test_package_404_is_a_download_failure(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release()
        publisher.publish(release, responses={release.package_path("linux_amd64"): Response.from_status(404)})
        result = registry.query(ADDRESS)
        assert result.packages[0].outcome is Outcome.NO_ANSWER
        assert "404" in result.packages[0].detail
        assert result.packages[0].client_refusal
        assert "http-status" in codes(result)

    @pytest.mark.parametrize(
        "body", [b"[" * 100_000, b'{"versions": [{"version": ' + b"9" * 10_000 + b"}]}", b"\xff\xfe", b"NaN"]
    )
    def test_malformed_json_fails_the_query(self, registry: Registry, publisher: Publisher, body: bytes) -> None:
        response = Response(headers=(("Content-Type", "application/json"),), body=body)
        release = publisher.release()
        publisher.publish(release, responses={release.versions_path: response})
        assert registry.query(ADDRESS).outcome is Outcome.NO_ANSWER
        publisher.publish(
            release, responses={release.metadata_path(platform): response for platform in release.packages}
        )
        result = registry.query(ADDRESS)
        assert result.outcome is Outcome.NO_ANSWER
        assert codes(result) == {"too-large" if body.startswith(b"[") else "answer-malformed"}
