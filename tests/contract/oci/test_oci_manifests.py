"""Tests for manifest validation: HEAD responses, headers, digests, sizes and media types."""

import json
from collections.abc import Callable, Mapping

import pytest
from builders.mirrors import LINUX, h1, zh
from contract.oci.harness import OciHarness, ScriptedRegistry, error_response, make_in_memory_harness, manifest_response
from contract.oci.kinds import LINUX_ZIP, MemoryRepository, entry, image, index
from contract.oci.providers import NAME, TAG, codes, is_hashed, make_provider_repo, serve_and_query
from servers.https import Respond
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST, PROVIDER, compute_oci_digest

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.demo.world import Response


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def modify_head_response(scripted: ScriptedRegistry, modify: Callable[[Response], Response]) -> Respond:
    """Modify the response to the tag's HEAD request, which is recognized by its Accept header."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        accepts = headers.get("accept", "")
        return modify(original) if path == TAG and OCI_INDEX in accepts and "," in accepts else original

    return respond


def drop_header(name: str) -> Callable[[Response], Response]:
    def modify(original: Response) -> Response:
        headers = tuple((key, value) for key, value in original.headers if key != name)
        return Response(status=original.status, headers=headers, body=original.body)

    return modify


def test_tag_is_resolved_by_head_then_fetched_by_digest(harness: OciHarness) -> None:
    result = serve_and_query(harness, ScriptedRegistry({NAME: make_provider_repo()}).respond)
    assert is_hashed(result)
    assert harness.list_requests(TAG) == [f"HEAD {TAG}"] * 2  # once before and once after the package
    by_tag = ("/tags/", "/manifests/sha256-")  # signatures are stored under sha256-* tags
    requests = [request for request in harness.list_requests("GET") if not any(part in request for part in by_tag)]
    assert all("sha256:" in request for request in requests)


@pytest.mark.parametrize("status", [405, 501, 400])
def test_unsupported_head_falls_back_to_get(harness: OciHarness, status: int) -> None:
    repo = make_provider_repo()
    scripted = ScriptedRegistry({NAME: repo})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if harness.server.journal.requests[-1].method == "HEAD":
            return Response.from_status(status)
        return scripted.respond(host, path, headers)

    result = serve_and_query(harness, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert "HEAD" in package.client_refusal
    assert codes(result) == ["oci-tag-unresolved"]
    assert {chain.index_digest for chain in result.chains} == {repo.tags["1.2.3"]}


@pytest.mark.parametrize(("status", "code"), [(404, "oci-tag-missing"), (403, "credentials-required")])
def test_failed_get_fallback_is_reported(harness: OciHarness, status: int, code: str) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path != TAG:
            return scripted.respond(host, path, headers)
        return Response.from_status(405 if harness.server.journal.requests[-1].method == "HEAD" else status)

    result = serve_and_query(harness, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, [code])


def test_head_without_length_is_audited_but_not_installable(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        if harness.server.journal.requests[-1].method != "HEAD":
            return original
        return Response(headers=(*original.headers, ("Transfer-Encoding", "chunked")))

    result = serve_and_query(harness, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert "has no Content-Length header" in package.client_refusal


@pytest.mark.parametrize("header", ["Docker-Content-Digest", "Content-Type"])
def test_head_without_header_is_audited_but_not_installable(harness: OciHarness, header: str) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        return drop_header(header)(original) if harness.server.journal.requests[-1].method == "HEAD" else original

    result = serve_and_query(harness, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert f"has no {header} header" in package.client_refusal
    assert codes(result) == ["oci-tag-unresolved"]


def test_get_fallback_verifies_digest_header(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    other = compute_oci_digest(b"other")

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path != TAG:
            return scripted.respond(host, path, headers)
        if harness.server.journal.requests[-1].method == "HEAD":
            return Response.from_status(405)
        original = scripted.default_response(path)
        return manifest_response(OCI_INDEX, original.body, digest=other)

    result = serve_and_query(harness, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["digest-mismatch"])


def test_wrong_digest_from_head_fails_manifest_fetch(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    other = compute_oci_digest(b"other")
    respond = modify_head_response(scripted, lambda original: manifest_response(OCI_INDEX, original.body, digest=other))
    result = serve_and_query(harness, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert other in result.detail


def test_unsupported_digest_is_rejected(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    respond = modify_head_response(
        scripted, lambda original: manifest_response(OCI_INDEX, original.body, digest="md5:00")
    )
    assert codes(serve_and_query(harness, respond)) == ["digest-unsupported"]


def query_modified_index(harness: OciHarness, modify: Callable[[Response], Response]) -> SourceResult:
    """Query a registry that modifies the index response when it is fetched by digest."""
    repo = make_provider_repo()
    scripted = ScriptedRegistry({NAME: repo})
    path = f"/v2/{NAME}/manifests/{repo.tags['1.2.3']}"
    scripted.overrides[path] = lambda headers: modify(scripted.default_response(path))
    return serve_and_query(harness, scripted.respond)


@pytest.mark.parametrize(
    ("respond", "code", "message"),
    [
        (
            lambda original: manifest_response(OCI_INDEX, original.body[:-1] + b" "),
            "digest-mismatch",
            "manifest content does not match digest",
        ),
        (lambda original: manifest_response(OCI_INDEX, original.body + b" "), "wrong-size", "size mismatch"),
        (lambda original: manifest_response(OCI_MANIFEST, original.body), "content-type", "image.manifest.v1+json"),
        (lambda original: manifest_response("text/html", original.body), "content-type", "text/html"),
        (
            lambda original: manifest_response(OCI_INDEX, original.body, digest=compute_oci_digest(b"x")),
            "digest-mismatch",
            "registry reported",
        ),
        (lambda original: error_response(404, "MANIFEST_UNKNOWN"), "http-status", "MANIFEST_UNKNOWN"),
        (lambda original: error_response(500, "UNKNOWN"), "http-status", "500"),
    ],
    ids=["other bytes", "longer", "other type", "a web page", "other digest header", "missing", "broken"],
)
def test_index_must_match_its_descriptor(
    harness: OciHarness, respond: Callable[[Response], Response], code: str, message: str
) -> None:
    result = query_modified_index(harness, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, [code])
    assert message in result.detail
    assert (result.packages, result.observations) == ((), ())


@pytest.mark.parametrize(("padding", "accepted"), [(5 * 1024 * 1024 - 1, True), (5 * 1024 * 1024, False)])
def test_manifest_size_limit(harness: OciHarness, padding: int, accepted: bool) -> None:
    repo = MemoryRepository()
    document = json.dumps(index([entry(repo.target(LINUX_ZIP))])).encode()
    repo.manifest(document + b" " * (padding - len(document)), OCI_INDEX, "1.2.3")
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond)
    assert is_hashed(result) is accepted
    if not accepted:
        assert codes(result) == ["too-large"]
        assert "4 MiB" in result.detail
        assert not [
            request for request in harness.list_requests() if request.startswith("GET") and "/manifests/" in request
        ]


@pytest.mark.parametrize(
    ("document", "message"),
    [
        (b"[]", "invalid manifest content"),
        (b"<html>", "invalid manifest content"),
        (json.dumps(image({}, [{"mediaType": "archive/zip"}])).encode(), "is an image manifest"),
        (json.dumps({"manifests": [{"size": -1}], "artifactType": PROVIDER}).encode(), "invalid manifest content"),
    ],
)
def test_malformed_index_is_rejected(harness: OciHarness, document: bytes, message: str) -> None:
    repo = MemoryRepository()
    repo.manifest(document, OCI_INDEX, "1.2.3")
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["oci-wrong-kind"])
    assert message in result.problems[0].message
