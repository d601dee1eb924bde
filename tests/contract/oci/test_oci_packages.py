"""Tests for invalid layers, digests and sizes, and for unavailable blobs."""

import json
from collections.abc import Callable, Mapping
from typing import Any

import pytest
from builders.mirrors import DARWIN, LINUX, WINDOWS, zh
from contract.oci.harness import HOST, OciHarness, ScriptedRegistry, error_response, make_credentials, redirect
from contract.oci.kinds import LINUX_ZIP, MemoryRepository, entry, image, index
from contract.oci.providers import NAME, codes, is_hashed, make_provider_repo, serve_and_query
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST, TARGET, compute_oci_digest

from lockwarden.core.authentication.evidence.events import AuditEvent, PackageChecked
from lockwarden.core.authentication.evidence.observations import ListedByMirror
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.sources.cache.local_packages import StoreLimits
from lockwarden.core.values.severity import Severity
from lockwarden.demo.world import Response


def query_with_layer(
    harness: OciHarness, change: Callable[[dict[str, Any]], dict[str, Any]], **options: Any
) -> SourceResult:
    """Query a provider whose Linux layer descriptor is modified by `change`."""
    repo = MemoryRepository()
    layer = change(repo.blob(LINUX_ZIP, "archive/zip"))
    target = repo.manifest(image(repo.empty(), [layer], TARGET), OCI_MANIFEST)
    repo.manifest(index([entry(target)]), OCI_INDEX, "1.2.3")
    return serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond, **options)


def test_non_sha256_digest_is_rejected(harness: OciHarness) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"digest": compute_oci_digest(LINUX_ZIP, "sha512")})
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.ANSWERED, ["oci-package-refused"])
    assert "unsupported digest algorithm “sha512”" in package.client_refusal
    assert result.observations == ()
    assert harness.list_requests("/blobs/") == []


@pytest.mark.parametrize("digest", ["sha256:xyz", "", "../../etc/passwd", "md5:d41d8cd98f00b204e9800998ecf8427e"])
def test_malformed_digest_is_rejected(harness: OciHarness, digest: str) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"digest": digest})
    package = result.package(LINUX)
    assert package is not None
    assert package.client_refusal
    assert harness.list_requests("/blobs/") == []


@pytest.mark.parametrize(("change", "code"), [(1, "short-body"), (-1, "long-body")])
def test_size_mismatch_is_rejected(harness: OciHarness, change: int, code: str) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"size": layer["size"] + change})
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, package.hashes, package.promised) == (Outcome.NO_ANSWER, frozenset(), frozenset())
    assert codes(result) == [code]


def test_oversized_package_is_rejected(harness: OciHarness) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"size": 10**12}, limits=StoreLimits(package=1000))
    assert codes(result) == ["too-large"]


def test_layer_platform_must_match(harness: OciHarness) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"platform": {"os": "darwin", "architecture": "arm64"}})
    package = result.package(LINUX)
    assert package is not None
    assert "selected OCI artifact is for darwin_arm64, but was expected to be for linux_amd64" in package.client_refusal


def test_unsupported_layer_media_type_is_reported(harness: OciHarness) -> None:
    result = query_with_layer(harness, lambda layer: layer | {"mediaType": "application/zip"})
    package = result.package(LINUX)
    assert package is not None
    assert "no layers of type “archive/zip”, but has other unsupported formats" in package.client_refusal
    assert "“application/zip”" in package.client_refusal
    assert harness.list_requests("/blobs/") == []


def test_foreign_urls_are_reported_but_not_fetched(harness: OciHarness) -> None:
    urls = ["https://elsewhere.example.test/plain.zip"]
    result = query_with_layer(harness, lambda layer: layer | {"urls": urls})
    assert is_hashed(result)
    assert codes(result) == ["oci-foreign-urls"]
    assert set(harness.authorizations_by_host()) == {HOST}


def test_digest_mismatch_is_rejected_with_actual_hash(harness: OciHarness) -> None:
    repo = make_provider_repo()
    repo.blobs[compute_oci_digest(LINUX_ZIP)] = swapped = LINUX_ZIP[:-1] + b"\1"
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond, platforms=(LINUX, DARWIN))
    package = result.package(LINUX)
    assert package is not None
    actual_zh = compute_oci_digest(swapped).replace("sha256:", "zh:")
    assert package.zh is not None
    assert (package.outcome, package.zh.text, package.promised) == (Outcome.ANSWERED, actual_zh, frozenset())
    assert package.client_refusal == f"provider package does not match digest {compute_oci_digest(LINUX_ZIP)}"
    (problem,) = [candidate for candidate in result.problems if candidate.code == "digest-mismatch"]
    assert problem.severity is Severity.ERROR
    assert actual_zh in problem.message
    for hash_, observation in result.observations:
        if observation.platform == LINUX:
            assert observation.refused
            assert not observation.vouches
            assert (hash_ == zh(LINUX)) is isinstance(observation, ListedByMirror)
    other = result.package(DARWIN)
    assert other is not None
    assert other.promised == frozenset({zh(DARWIN)})
    assert any(observation.vouches for _, observation in result.observations if observation.platform == DARWIN)


def test_missing_blob_is_reported(harness: OciHarness) -> None:
    repo = make_provider_repo()
    del repo.blobs[compute_oci_digest(LINUX_ZIP)]
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond)
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert "BLOB_UNKNOWN" in package.detail


@pytest.mark.parametrize(
    ("response", "code"),
    [
        (error_response(403, "DENIED"), "credentials-required"),
        (error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"'), "credentials-required"),
        (Response.from_status(503), "http-status"),
        (redirect("http://elsewhere.example.test/blob"), "redirect-refused"),
        (redirect("file:///etc/passwd"), "redirect-refused"),
        (redirect("https://169.254.169.254/blob"), "redirect-refused"),
    ],
)
def test_failed_blob_request_is_reported(harness: OciHarness, response: Response, code: str) -> None:
    scripted = ScriptedRegistry(
        {NAME: make_provider_repo()}, {f"/v2/{NAME}/blobs/{compute_oci_digest(LINUX_ZIP)}": response}
    )
    events: list[AuditEvent] = []
    result = serve_and_query(harness, scripted.respond, report=events.append)
    assert codes(result) == [code]
    assert [event.outcome for event in events if isinstance(event, PackageChecked)] == [Outcome.NO_ANSWER.label]
    assert [hash_ for hash_, observation in result.observations if isinstance(observation, ListedByMirror)].count(
        zh(LINUX)
    ) == 1


def test_missing_manifest_affects_only_its_platform(harness: OciHarness) -> None:
    repo = make_provider_repo()
    entries = json.loads(repo.manifests[repo.tags["1.2.3"]][1])["manifests"]
    broken = next(e["digest"] for e in entries if e["platform"]["os"] == "darwin")
    del repo.manifests[broken]
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond, platforms=(LINUX, DARWIN))
    assert is_hashed(result)
    package = result.package(DARWIN)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert result.platforms == frozenset({LINUX, DARWIN, WINDOWS})


def test_failed_manifest_prefetch_is_retried(harness: OciHarness) -> None:
    repo = make_provider_repo()
    entries = json.loads(repo.manifests[repo.tags["1.2.3"]][1])["manifests"]
    linux = next(e["digest"] for e in entries if e["platform"]["os"] == "linux")
    scripted = ScriptedRegistry({NAME: repo})
    path = f"/v2/{NAME}/manifests/{linux}"
    responses = iter([Response.from_status(503), Response.from_status(503)])
    scripted.overrides[path] = lambda headers: next(responses, scripted.default_response(path))
    result = serve_and_query(harness, scripted.respond)
    assert is_hashed(result)
    assert codes(result) == []


def test_malformed_platform_manifest_is_not_installable(harness: OciHarness) -> None:
    repo = MemoryRepository()
    repo.manifest(index([entry(repo.manifest(b"[]", OCI_MANIFEST))]), OCI_INDEX, "1.2.3")
    result = serve_and_query(harness, ScriptedRegistry({NAME: repo}).respond)
    package = result.package(LINUX)
    assert package is not None
    assert "invalid manifest content" in package.client_refusal


@pytest.mark.parametrize("redirected", [False, True])
def test_blob_rejected_with_fresh_token_is_not_retried(harness: OciHarness, redirected: bool) -> None:
    """The blob request always ends in 401, from the registry itself or from its redirect target."""
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    blob = f"/v2/{NAME}/blobs/{compute_oci_digest(LINUX_ZIP)}"
    challenge = error_response(401, "UNAUTHORIZED", WWW_Authenticate=f'Bearer realm="https://{HOST}/token"')

    def at_blob(headers: Mapping[str, str]) -> Response:
        return redirect("https://elsewhere.example.test/x") if redirected and "authorization" in headers else challenge

    scripted.overrides |= {blob: at_blob, "/x": challenge, "/token": Response.from_json({"token": "t"})}
    result = serve_and_query(harness, scripted.respond)
    assert codes(result) == ["http-status" if redirected else "credentials-required"]
    assert len(harness.list_requests("/token")) == 1
    assert harness.authorizations_by_host().get("elsewhere.example.test", set()) == set()


def test_rejected_password_is_not_resent(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    blob = f"/v2/{NAME}/blobs/{compute_oci_digest(LINUX_ZIP)}"
    challenge = error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"')

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return challenge if path == blob or "authorization" not in headers else scripted.respond(host, path, headers)

    result = serve_and_query(harness, respond, credentials=make_credentials())
    assert codes(result) == ["credentials-rejected"]
    assert len(harness.list_requests(blob)) == 1
