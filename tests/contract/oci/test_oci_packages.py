"""Tests for invalid layers, digests and sizes, and for unavailable blobs."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import Any

import pytest
from builders.mirrors import DARWIN, LINUX, WINDOWS, zh
from contract.oci.asking import HOST, Asking, Scripted, known, redirect, refused
from contract.oci.kinds import LINUX_ZIP, Shelf, entry, image, index
from contract.oci.providers import NAME, codes, hashed, provider_shelf, served
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST, TARGET, digest_of

from lockwarden.core.cache.local_packages import StoreLimits
from lockwarden.core.evidence.events import AuditEvent, PackageChecked
from lockwarden.core.evidence.observations import ListedByMirror
from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.values.severity import Severity
from lockwarden.demo.world import Response


def with_layer(asking: Asking, change: Callable[[dict[str, Any]], dict[str, Any]], **options: Any) -> SourceResult:
    """Query a provider whose Linux layer descriptor is modified by `change`."""
    repo = Shelf()
    layer = change(repo.blob(LINUX_ZIP, "archive/zip"))
    target = repo.manifest(image(repo.empty(), [layer], TARGET), OCI_MANIFEST)
    repo.manifest(index([entry(target)]), OCI_INDEX, "1.2.3")
    return served(asking, Scripted({NAME: repo}).respond, **options)


def test_a_package_by_another_digest_than_sha256_is_refused(asking: Asking) -> None:
    result = with_layer(asking, lambda layer: layer | {"digest": digest_of(LINUX_ZIP, "sha512")})
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.ANSWERED, ["oci-package-refused"])
    assert "unsupported digest algorithm “sha512”" in package.client_refusal
    assert result.observations == ()
    assert asking.asked("/blobs/") == []


@pytest.mark.parametrize("digest", ["sha256:xyz", "", "../../etc/passwd", "md5:d41d8cd98f00b204e9800998ecf8427e"])
def test_a_package_by_something_that_is_no_digest_is_refused(asking: Asking, digest: str) -> None:
    result = with_layer(asking, lambda layer: layer | {"digest": digest})
    package = result.package(LINUX)
    assert package is not None
    assert package.client_refusal
    assert asking.asked("/blobs/") == []


@pytest.mark.parametrize(("change", "code"), [(1, "short-body"), (-1, "long-body")])
def test_a_package_of_another_size_than_its_descriptor_says_is_not_used(asking: Asking, change: int, code: str) -> None:
    result = with_layer(asking, lambda layer: layer | {"size": layer["size"] + change})
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, package.hashes, package.promised) == (Outcome.NO_ANSWER, frozenset(), frozenset())
    assert codes(result) == [code]


def test_a_package_that_is_larger_than_the_limit_is_not_fetched(asking: Asking) -> None:
    result = with_layer(asking, lambda layer: layer | {"size": 10**12}, limits=StoreLimits(package=1000))
    assert codes(result) == ["too-large"]


def test_a_platform_on_the_layer_has_to_match(asking: Asking) -> None:
    result = with_layer(asking, lambda layer: layer | {"platform": {"os": "darwin", "architecture": "arm64"}})
    package = result.package(LINUX)
    assert package is not None
    assert "selected OCI artifact is for darwin_arm64, but was expected to be for linux_amd64" in package.client_refusal


def test_an_archive_under_another_media_type_is_refused_and_its_type_told(asking: Asking) -> None:
    result = with_layer(asking, lambda layer: layer | {"mediaType": "application/zip"})
    package = result.package(LINUX)
    assert package is not None
    assert "no layers of type “archive/zip”, but has other unsupported formats" in package.client_refusal
    assert "“application/zip”" in package.client_refusal
    assert asking.asked("/blobs/") == []


def test_other_places_for_a_package_are_told_and_never_asked(asking: Asking) -> None:
    urls = ["https://elsewhere.example.test/plain.zip"]
    result = with_layer(asking, lambda layer: layer | {"urls": urls})
    assert hashed(result)
    assert codes(result) == ["oci-foreign-urls"]
    assert set(asking.secrets_at()) == {HOST}


def test_bytes_that_do_not_have_their_digest_are_hashed_shown_and_refused(asking: Asking) -> None:
    repo = provider_shelf()
    repo.blobs[digest_of(LINUX_ZIP)] = swapped = LINUX_ZIP[:-1] + b"\1"
    result = served(asking, Scripted({NAME: repo}).respond, platforms=(LINUX, DARWIN))
    package = result.package(LINUX)
    assert package is not None
    actual_zh = digest_of(swapped).replace("sha256:", "zh:")
    assert package.zh is not None
    assert (package.outcome, package.zh.text, package.promised) == (Outcome.ANSWERED, actual_zh, frozenset())
    assert package.client_refusal == f"provider package does not match digest {digest_of(LINUX_ZIP)}"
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


def test_a_blob_that_is_missing_is_no_answer(asking: Asking) -> None:
    repo = provider_shelf()
    del repo.blobs[digest_of(LINUX_ZIP)]
    result = served(asking, Scripted({NAME: repo}).respond)
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert "BLOB_UNKNOWN" in package.detail


@pytest.mark.parametrize(
    ("response", "code"),
    [
        (refused(403, "DENIED"), "credentials-required"),
        (refused(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"'), "credentials-required"),
        (Response.from_status(503), "http-status"),
        (redirect("http://elsewhere.example.test/blob"), "redirect-refused"),
        (redirect("file:///etc/passwd"), "redirect-refused"),
        (redirect("https://169.254.169.254/blob"), "redirect-refused"),
    ],
)
def test_a_blob_that_is_refused_could_not_be_had(asking: Asking, response: Response, code: str) -> None:
    scripted = Scripted({NAME: provider_shelf()}, {f"/v2/{NAME}/blobs/{digest_of(LINUX_ZIP)}": response})
    events: list[AuditEvent] = []
    result = served(asking, scripted.respond, report=events.append)
    assert codes(result) == [code]
    assert [event.outcome for event in events if isinstance(event, PackageChecked)] == [Outcome.NO_ANSWER.label]
    assert [hash_ for hash_, observation in result.observations if isinstance(observation, ListedByMirror)].count(
        zh(LINUX)
    ) == 1


def test_a_platform_whose_manifest_fails_does_not_take_the_others_along(asking: Asking) -> None:
    repo = provider_shelf()
    entries = json.loads(repo.manifests[repo.tags["1.2.3"]][1])["manifests"]
    broken = next(e["digest"] for e in entries if e["platform"]["os"] == "darwin")
    del repo.manifests[broken]
    result = served(asking, Scripted({NAME: repo}).respond, platforms=(LINUX, DARWIN))
    assert hashed(result)
    package = result.package(DARWIN)
    assert package is not None
    assert (package.outcome, codes(result)) == (Outcome.NO_ANSWER, ["http-status"])
    assert result.platforms == frozenset({LINUX, DARWIN, WINDOWS})


def test_a_manifest_that_could_not_be_read_at_first_is_asked_for_again(asking: Asking) -> None:
    repo = provider_shelf()
    entries = json.loads(repo.manifests[repo.tags["1.2.3"]][1])["manifests"]
    linux = next(e["digest"] for e in entries if e["platform"]["os"] == "linux")
    scripted = Scripted({NAME: repo})
    path = f"/v2/{NAME}/manifests/{linux}"
    responses = iter([Response.from_status(503), Response.from_status(503)])
    scripted.special[path] = lambda headers: next(responses, scripted.plain(path))
    result = served(asking, scripted.respond)
    assert hashed(result)
    assert codes(result) == []


def test_a_platform_whose_manifest_cannot_be_read_is_refused_by_the_client(asking: Asking) -> None:
    repo = Shelf()
    repo.manifest(index([entry(repo.manifest(b"[]", OCI_MANIFEST))]), OCI_INDEX, "1.2.3")
    result = served(asking, Scripted({NAME: repo}).respond)
    package = result.package(LINUX)
    assert package is not None
    assert "invalid manifest content" in package.client_refusal


@pytest.mark.parametrize("redirected", [False, True])
def test_a_blob_that_is_refused_with_a_fresh_token_could_not_be_had(asking: Asking, redirected: bool) -> None:
    """The blob request always ends in 401, from the registry itself or from its redirect target."""
    scripted = Scripted({NAME: provider_shelf()})
    blob = f"/v2/{NAME}/blobs/{digest_of(LINUX_ZIP)}"
    challenge = refused(401, "UNAUTHORIZED", WWW_Authenticate=f'Bearer realm="https://{HOST}/token"')

    def at_blob(headers: Mapping[str, str]) -> Response:
        return redirect("https://elsewhere.example.test/x") if redirected and "authorization" in headers else challenge

    scripted.special |= {blob: at_blob, "/x": challenge, "/token": Response.from_json({"token": "t"})}
    result = served(asking, scripted.respond)
    assert codes(result) == ["http-status" if redirected else "credentials-required"]
    assert len(asking.asked("/token")) == 1
    assert asking.secrets_at().get("elsewhere.example.test", set()) == set()


def test_a_password_that_is_refused_for_a_blob_is_not_sent_again(asking: Asking) -> None:
    scripted = Scripted({NAME: provider_shelf()})
    blob = f"/v2/{NAME}/blobs/{digest_of(LINUX_ZIP)}"
    challenge = refused(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"')

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return challenge if path == blob or "authorization" not in headers else scripted.respond(host, path, headers)

    result = served(asking, respond, credentials=known())
    assert codes(result) == ["credentials-rejected"]
    assert len(asking.asked(blob)) == 1
