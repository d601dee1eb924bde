"""Tests for unusual media types, entries and platforms in OCI indexes."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import pytest
from builders.mirrors import DARWIN, LINUX, WINDOWS, zh
from contract.oci.asking import HOST, Asking, Scripted, manifest_response, without_connection
from contract.oci.kinds import LINUX_ZIP, OTHER, ZIPS, Shelf, docker_list, entry, image, index
from servers.oci_registry import DOCKER_LIST, OCI_INDEX, OCI_MANIFEST, PROVIDER, TARGET

from lockwarden.core.evidence.observations import ListedByMirror
from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.oci.media_types import OCI_ARTIFACT, OCI_DESCRIPTOR
from lockwarden.core.values.platforms import Platform

NAME = "mirror/plain"


@pytest.fixture
def asking() -> Asking:
    return without_connection()


def served(asking: Asking, build: Callable[[Shelf], Any], **options: Any) -> SourceResult:
    repo = Shelf()
    build(repo)
    asking.server.serve(Scripted({NAME: repo}).respond)
    return asking.ask(**options)


def told(answer: SourceResult) -> str:
    return " ".join(problem.message for problem in answer.problems)


def listed(answer: SourceResult) -> list[tuple[str, str]]:
    return [(str(o.platform), hash_.text) for hash_, o in answer.observations if isinstance(o, ListedByMirror)]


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
def test_what_is_no_provider_is_called_by_its_name(asking: Asking, build: Callable[[Shelf], Any], message: str) -> None:
    result = served(asking, build)
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["oci-wrong-kind"]
    assert message in told(result)
    assert f"{HOST}/{NAME}:1.2.3" in told(result)
    assert result.problems[0].hint
    assert (result.platforms, result.packages, result.observations) == (None, (), ())


def test_one_bad_entry_is_told_and_the_others_are_still_audited(asking: Asking) -> None:
    def build(repo: Shelf) -> None:
        bad = repo.target(ZIPS["darwin_arm64"]) | {"artifactType": TARGET}
        repo.manifest(index([entry(repo.target(LINUX_ZIP)), bad]), OCI_INDEX, "1.2.3")

    result = served(asking, build)
    package = result.package(LINUX)
    assert package is not None
    assert (package.zh, package.promised) == (zh(LINUX), frozenset({zh(LINUX)}))
    assert "lacks the required platform constraints" in package.client_refusal
    assert [problem.code for problem in result.problems] == ["oci-index-refused"]


def test_an_index_that_names_its_manifests_twice_offers_what_the_client_takes(asking: Asking) -> None:
    """Go decodes the second list over the first, so OpenTofu selects an entry that most JSON parsers discard."""

    def build(repo: Shelf) -> None:
        selected, decoy = entry(repo.target(ZIPS["darwin_arm64"])), entry(repo.target(LINUX_ZIP))
        first = [selected, {"platform": {"os.version": "10"}}]
        document = json.dumps(index([{}, decoy])).replace(
            '"manifests"', f'"manifests": {json.dumps(first)}, "manifests"'
        )
        repo.manifest(document.encode(), OCI_INDEX, "1.2.3")

    result = served(asking, build)
    assert listed(result) == [("linux_amd64", zh(DARWIN).text)]
    package = result.package(LINUX)
    assert package is not None
    assert package.zh == zh(DARWIN)


def test_both_archives_of_a_manifest_are_shown_and_neither_is_fetched(asking: Asking) -> None:
    def build(repo: Shelf) -> None:
        layers = [repo.blob(content, "archive/zip") for content in ZIPS.values()]
        target = repo.manifest(image(repo.empty(), layers, TARGET), OCI_MANIFEST)
        repo.manifest(index([entry(target)]), OCI_INDEX, "1.2.3")

    result = served(asking, build)
    assert listed(result) == [("linux_amd64", zh(platform).text) for platform in (LINUX, DARWIN, WINDOWS)]
    assert all(observation.refused for _, observation in result.observations)
    assert asking.asked("/blobs/") == []


def test_a_platform_that_the_index_does_not_name_is_not_there(asking: Asking) -> None:
    result = served(asking, lambda repo: repo.provider(), platforms=(Platform("plan9", "amd64"), LINUX))
    package = result.package(Platform("plan9", "amd64"))
    assert package is not None
    assert package.outcome is Outcome.NOT_THERE
    assert "available for plan9_amd64" in package.detail
    assert result.problems == ()


def test_the_manifests_of_a_very_long_index_are_not_all_read_at_first(asking: Asking) -> None:
    def build(repo: Shelf) -> None:
        target = repo.target(LINUX_ZIP)
        entries = [entry(target, f"os{number}_amd64") for number in range(200)]
        repo.manifest(index([*entries, entry(target)]), OCI_INDEX, "1.2.3")

    result = served(asking, build, platforms=(LINUX, Platform("os199", "amd64")))
    assert result.platforms is not None
    assert len(result.platforms) == 201
    assert len(listed(result)) == 64
    assert {zh(LINUX)} == {package.zh for package in result.packages}


def test_two_platforms_may_lead_to_the_same_package(asking: Asking) -> None:
    def build(repo: Shelf) -> None:
        target = repo.target(LINUX_ZIP)
        repo.manifest(index([entry(target), entry(target, "linux_arm64")]), OCI_INDEX, "1.2.3")

    result = served(asking, build, platforms=(LINUX, Platform("linux", "arm64")))
    assert listed(result) == [("linux_amd64", zh(LINUX).text), ("linux_arm64", zh(LINUX).text)]


def test_the_media_type_may_carry_parameters(asking: Asking) -> None:
    repo = Shelf()
    repo.provider()
    scripted = Scripted({NAME: repo})
    tag = f"/v2/{NAME}/manifests/1.2.3"
    body = scripted.plain(tag).body
    scripted.special[tag] = manifest_response(f"{OCI_INDEX}; charset=utf-8", body)
    asking.server.serve(scripted.respond)
    assert asking.ask().problems == ()


def test_artifact_types_are_compared_to_the_letter(asking: Asking) -> None:
    result = served(
        asking,
        lambda repo: repo.manifest(index([entry(repo.target(LINUX_ZIP))], PROVIDER.upper()), OCI_INDEX, "1.2.3"),
    )
    assert "unexpected artifact type" in told(result)
