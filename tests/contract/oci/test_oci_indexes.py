"""Tests for unusual media types, entries and platforms in OCI indexes."""

import json
from collections.abc import Callable
from typing import Any

import pytest
from builders.mirrors import DARWIN, LINUX, WINDOWS, zh
from contract.oci.harness import HOST, OciHarness, ScriptedRegistry, make_in_memory_harness, manifest_response
from contract.oci.kinds import LINUX_ZIP, OTHER, ZIPS, MemoryRepository, docker_list, entry, image, index
from servers.oci_registry import DOCKER_LIST, OCI_INDEX, OCI_MANIFEST, PROVIDER, TARGET

from lockwarden.core.authentication.evidence.observations import ListedByMirror
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.sources.oci.media_types import OCI_ARTIFACT, OCI_DESCRIPTOR
from lockwarden.core.values.platforms import Platform

NAME = "mirror/plain"


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def serve_and_query(harness: OciHarness, build: Callable[[MemoryRepository], Any], **options: Any) -> SourceResult:
    repo = MemoryRepository()
    build(repo)
    harness.server.serve(ScriptedRegistry({NAME: repo}).respond)
    return harness.query(**options)


def join_messages(result: SourceResult) -> str:
    return " ".join(problem.message for problem in result.problems)


def get_listed_hashes(result: SourceResult) -> list[tuple[str, str]]:
    return [(str(o.platform), hash_.text) for hash_, o in result.observations if isinstance(o, ListedByMirror)]


@pytest.mark.parametrize(
    ("build", "message"),
    [
        (
            lambda repo: repo.manifest(docker_list([entry(repo.target(LINUX_ZIP))]), DOCKER_LIST, "1.2.3"),
            "correct type",
        ),
        (
            lambda repo: repo.manifest(docker_list([]), DOCKER_LIST, "1.2.3"),
            f"unsupported media type “{DOCKER_LIST}” for OCI index manifest",
        ),
        (
            lambda repo: repo.manifest(index([], ""), OCI_INDEX, "1.2.3"),
            "is this a container image, rather than an OpenTofu provider?",
        ),
        (lambda repo: repo.manifest(index([]), OCI_INDEX, "1.2.3"), "the OCI index has no entries"),
        (
            lambda repo: repo.manifest(index([entry(repo.target(LINUX_ZIP), artifact_type="")]), OCI_INDEX, "1.2.3"),
            "is this a container image, rather than an OpenTofu provider?",
        ),
        (lambda repo: repo.manifest({}, OCI_ARTIFACT, "1.2.3"), f"unsupported media type “{OCI_ARTIFACT}”"),
        (lambda repo: repo.manifest({}, OCI_DESCRIPTOR, "1.2.3"), "points to an OCI descriptor"),
        (lambda repo: repo.manifest({}, "text/html", "1.2.3"), "unsupported media type “text/html”"),
        (lambda repo: repo.manifest(image({}, [], OTHER), OCI_MANIFEST, "1.2.3"), f"artifact type “{OTHER}”"),
        (
            lambda repo: repo.manifest(index([entry(repo.target(LINUX_ZIP))], TARGET), OCI_INDEX, "1.2.3"),
            "for a single platform",
        ),
    ],
    ids=[
        "Docker list of typed entries",
        "empty Docker list",
        "empty index without a type",
        "empty index",
        "entries without a type",
        "artifact manifest",
        "descriptor",
        "web page",
        "image of another type",
        "index typed as its entries",
    ],
)
def test_non_provider_artifact_is_identified(
    harness: OciHarness, build: Callable[[MemoryRepository], Any], message: str
) -> None:
    result = serve_and_query(harness, build)
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["oci-wrong-kind"]
    assert message in join_messages(result)
    assert f"{HOST}/{NAME}:1.2.3" in join_messages(result)
    assert result.problems[0].hint
    assert (result.platforms, result.packages, result.observations) == (None, (), ())


def test_invalid_entry_does_not_stop_audit(harness: OciHarness) -> None:
    def build(repo: MemoryRepository) -> None:
        bad = repo.target(ZIPS["darwin_arm64"]) | {"artifactType": TARGET}
        repo.manifest(index([entry(repo.target(LINUX_ZIP)), bad]), OCI_INDEX, "1.2.3")

    result = serve_and_query(harness, build)
    package = result.package(LINUX)
    assert package is not None
    assert (package.zh, package.promised) == (zh(LINUX), frozenset({zh(LINUX)}))
    assert "lacks the required platform constraints" in package.client_refusal
    assert [problem.code for problem in result.problems] == ["oci-index-refused"]


def test_duplicate_manifests_key_is_decoded_like_go(harness: OciHarness) -> None:
    """Go decodes the second list over the first, so OpenTofu selects an entry that most JSON parsers discard."""

    def build(repo: MemoryRepository) -> None:
        selected, decoy = entry(repo.target(ZIPS["darwin_arm64"])), entry(repo.target(LINUX_ZIP))
        first = [selected, {"platform": {"os.version": "10"}}]
        document = json.dumps(index([{}, decoy])).replace(
            '"manifests"', f'"manifests": {json.dumps(first)}, "manifests"'
        )
        repo.manifest(document.encode(), OCI_INDEX, "1.2.3")

    result = serve_and_query(harness, build)
    assert get_listed_hashes(result) == [("linux_amd64", zh(DARWIN).text)]
    package = result.package(LINUX)
    assert package is not None
    assert package.zh == zh(DARWIN)


def test_ambiguous_layers_are_listed_but_not_fetched(harness: OciHarness) -> None:
    def build(repo: MemoryRepository) -> None:
        layers = [repo.blob(content, "archive/zip") for content in ZIPS.values()]
        target = repo.manifest(image(repo.empty(), layers, TARGET), OCI_MANIFEST)
        repo.manifest(index([entry(target)]), OCI_INDEX, "1.2.3")

    result = serve_and_query(harness, build)
    assert get_listed_hashes(result) == [("linux_amd64", zh(platform).text) for platform in (LINUX, DARWIN, WINDOWS)]
    assert all(observation.refused for _, observation in result.observations)
    assert harness.list_requests("/blobs/") == []


def test_unlisted_platform_is_not_found(harness: OciHarness) -> None:
    result = serve_and_query(harness, lambda repo: repo.provider(), platforms=(Platform("plan9", "amd64"), LINUX))
    package = result.package(Platform("plan9", "amd64"))
    assert package is not None
    assert package.outcome is Outcome.NOT_THERE
    assert "available for plan9_amd64" in package.detail
    assert result.problems == ()


def test_manifest_prefetch_is_limited(harness: OciHarness) -> None:
    def build(repo: MemoryRepository) -> None:
        target = repo.target(LINUX_ZIP)
        entries = [entry(target, f"os{number}_amd64") for number in range(200)]
        repo.manifest(index([*entries, entry(target)]), OCI_INDEX, "1.2.3")

    result = serve_and_query(harness, build, platforms=(LINUX, Platform("os199", "amd64")))
    assert result.platforms is not None
    assert len(result.platforms) == 201
    assert len(get_listed_hashes(result)) == 64
    assert {zh(LINUX)} == {package.zh for package in result.packages}


def test_platforms_can_share_package(harness: OciHarness) -> None:
    def build(repo: MemoryRepository) -> None:
        target = repo.target(LINUX_ZIP)
        repo.manifest(index([entry(target), entry(target, "linux_arm64")]), OCI_INDEX, "1.2.3")

    result = serve_and_query(harness, build, platforms=(LINUX, Platform("linux", "arm64")))
    assert get_listed_hashes(result) == [("linux_amd64", zh(LINUX).text), ("linux_arm64", zh(LINUX).text)]


def test_media_type_parameters_are_ignored(harness: OciHarness) -> None:
    repo = MemoryRepository()
    repo.provider()
    scripted = ScriptedRegistry({NAME: repo})
    tag = f"/v2/{NAME}/manifests/1.2.3"
    body = scripted.default_response(tag).body
    scripted.overrides[tag] = manifest_response(f"{OCI_INDEX}; charset=utf-8", body)
    harness.server.serve(scripted.respond)
    assert harness.query().problems == ()


def test_artifact_type_is_case_sensitive(harness: OciHarness) -> None:
    result = serve_and_query(
        harness,
        lambda repo: repo.manifest(index([entry(repo.target(LINUX_ZIP))], PROVIDER.upper()), OCI_INDEX, "1.2.3"),
    )
    assert "unexpected artifact type" in join_messages(result)
