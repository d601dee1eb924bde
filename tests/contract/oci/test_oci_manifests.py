"""Tests for manifest validation: HEAD responses, headers, digests, sizes and media types."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping

import pytest
from builders.mirrors import LINUX, h1, zh
from contract.oci.asking import Asking, Scripted, manifest_response, refused, without_connection
from contract.oci.kinds import LINUX_ZIP, Shelf, entry, image, index
from contract.oci.providers import NAME, TAG, codes, hashed, provider_shelf, served
from servers.https import Respond
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST, PROVIDER, digest_of

from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.demo.world import Response


@pytest.fixture
def asking() -> Asking:
    return without_connection()


def head_answers(scripted: Scripted, answer: Callable[[Response], Response]) -> Respond:
    """Modify the response to the tag's HEAD request, which is recognized by its Accept header."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        accepts = headers.get("accept", "")
        return answer(original) if path == TAG and OCI_INDEX in accepts and "," in accepts else original

    return respond


def without(name: str) -> Callable[[Response], Response]:
    def modify(original: Response) -> Response:
        headers = tuple((key, value) for key, value in original.headers if key != name)
        return Response(status=original.status, headers=headers, body=original.body)

    return modify


def test_a_tag_is_resolved_by_head_and_everything_else_goes_by_digest(asking: Asking) -> None:
    result = served(asking, Scripted({NAME: provider_shelf()}).respond)
    assert hashed(result)
    assert asking.asked(TAG) == [f"HEAD {TAG}"] * 2  # once before and once after the package
    by_tag = ("/tags/", "/manifests/sha256-")  # signatures are stored under sha256-* tags
    requests = [request for request in asking.asked("GET") if not any(part in request for part in by_tag)]
    assert all("sha256:" in request for request in requests)


@pytest.mark.parametrize("status", [405, 501, 400])
def test_a_registry_that_refuses_head_is_asked_for_the_manifest_itself(asking: Asking, status: int) -> None:
    repo = provider_shelf()
    scripted = Scripted({NAME: repo})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if asking.server.journal.requests[-1].method == "HEAD":
            return Response.from_status(status)
        return scripted.respond(host, path, headers)

    result = served(asking, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert "HEAD" in package.client_refusal
    assert codes(result) == ["oci-tag-unresolved"]
    assert {chain.index_digest for chain in result.chains} == {repo.tags["1.2.3"]}


@pytest.mark.parametrize(("status", "code"), [(404, "oci-tag-missing"), (403, "credentials-required")])
def test_a_manifest_that_is_refused_without_head_too_is_no_answer(asking: Asking, status: int, code: str) -> None:
    scripted = Scripted({NAME: provider_shelf()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path != TAG:
            return scripted.respond(host, path, headers)
        return Response.from_status(405 if asking.server.journal.requests[-1].method == "HEAD" else status)

    result = served(asking, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, [code])


def test_an_answer_to_head_without_a_length_does_not_stop_the_audit_but_the_client(asking: Asking) -> None:
    scripted = Scripted({NAME: provider_shelf()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        if asking.server.journal.requests[-1].method != "HEAD":
            return original
        return Response(headers=(*original.headers, ("Transfer-Encoding", "chunked")))

    result = served(asking, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert "has no Content-Length header" in package.client_refusal


@pytest.mark.parametrize("header", ["Docker-Content-Digest", "Content-Type"])
def test_an_answer_to_head_without_a_header_does_not_stop_the_audit_but_the_client(asking: Asking, header: str) -> None:
    scripted = Scripted({NAME: provider_shelf()})

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        original = scripted.respond(host, path, headers)
        return without(header)(original) if asking.server.journal.requests[-1].method == "HEAD" else original

    result = served(asking, respond)
    package = result.package(LINUX)
    assert package is not None
    assert package.hashes == {zh(LINUX), h1(LINUX)}
    assert f"has no {header} header" in package.client_refusal
    assert codes(result) == ["oci-tag-unresolved"]


def test_a_digest_header_without_head_is_held_against_the_bytes(asking: Asking) -> None:
    scripted = Scripted({NAME: provider_shelf()})
    other = digest_of(b"other")

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path != TAG:
            return scripted.respond(host, path, headers)
        if asking.server.journal.requests[-1].method == "HEAD":
            return Response.from_status(405)
        original = scripted.plain(path)
        return manifest_response(OCI_INDEX, original.body, digest=other)

    result = served(asking, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["digest-mismatch"])


def test_a_wrong_digest_in_the_answer_to_head_finds_no_such_manifest(asking: Asking) -> None:
    scripted = Scripted({NAME: provider_shelf()})
    other = digest_of(b"other")
    respond = head_answers(scripted, lambda original: manifest_response(OCI_INDEX, original.body, digest=other))
    result = served(asking, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert other in result.detail


def test_a_digest_that_is_none_is_an_error(asking: Asking) -> None:
    scripted = Scripted({NAME: provider_shelf()})
    respond = head_answers(scripted, lambda original: manifest_response(OCI_INDEX, original.body, digest="md5:00"))
    assert codes(served(asking, respond)) == ["digest-unsupported"]


def index_answered(asking: Asking, answer: Callable[[Response], Response]) -> SourceResult:
    """Query a registry that modifies the index response when it is fetched by digest."""
    repo = provider_shelf()
    scripted = Scripted({NAME: repo})
    path = f"/v2/{NAME}/manifests/{repo.tags['1.2.3']}"
    scripted.special[path] = lambda headers: answer(scripted.plain(path))
    return served(asking, scripted.respond)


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
            lambda original: manifest_response(OCI_INDEX, original.body, digest=digest_of(b"x")),
            "digest-mismatch",
            "registry reported",
        ),
        (lambda original: refused(404, "MANIFEST_UNKNOWN"), "http-status", "MANIFEST_UNKNOWN"),
        (lambda original: refused(500, "UNKNOWN"), "http-status", "500"),
    ],
    ids=["other bytes", "longer", "other type", "a web page", "other digest header", "missing", "broken"],
)
def test_an_index_that_is_not_what_its_descriptor_says_is_not_used(
    asking: Asking, respond: Callable[[Response], Response], code: str, message: str
) -> None:
    result = index_answered(asking, respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, [code])
    assert message in result.detail
    assert (result.packages, result.observations) == ((), ())


@pytest.mark.parametrize(("padding", "accepted"), [(5 * 1024 * 1024 - 1, True), (5 * 1024 * 1024, False)])
def test_a_manifest_of_five_mebibytes_is_too_large(asking: Asking, padding: int, accepted: bool) -> None:
    repo = Shelf()
    document = json.dumps(index([entry(repo.target(LINUX_ZIP))])).encode()
    repo.manifest(document + b" " * (padding - len(document)), OCI_INDEX, "1.2.3")
    result = served(asking, Scripted({NAME: repo}).respond)
    assert hashed(result) is accepted
    if not accepted:
        assert codes(result) == ["too-large"]
        assert "4 MiB" in result.detail
        assert not [request for request in asking.asked() if request.startswith("GET") and "/manifests/" in request]


@pytest.mark.parametrize(
    ("document", "message"),
    [
        (b"[]", "invalid manifest content"),
        (b"<html>", "invalid manifest content"),
        (json.dumps(image({}, [{"mediaType": "archive/zip"}])).encode(), "is an image manifest"),
        (json.dumps({"manifests": [{"size": -1}], "artifactType": PROVIDER}).encode(), "invalid manifest content"),
    ],
)
def test_an_index_that_cannot_be_read_is_no_provider(asking: Asking, document: bytes, message: str) -> None:
    repo = Shelf()
    repo.manifest(document, OCI_INDEX, "1.2.3")
    result = served(asking, Scripted({NAME: repo}).respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["oci-wrong-kind"])
    assert message in result.problems[0].message
