"""Compare the result for each kind of OCI artifact with the recorded OpenTofu runs, using a real registry."""

import json
from pathlib import Path
from typing import Any

import pytest
from builders.mirrors import LINUX, PLAIN
from contract.oci.harness import HOST, OciHarness, make_in_memory_harness
from contract.oci.kinds import KINDS, VERSIONS, build_artifact
from servers.oci_registry import Registry

from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

RECORDED: dict[str, Any] = json.loads(Path(__file__).with_name("recorded_kinds.json").read_bytes())["kinds"]

EXPECTED_MESSAGES: dict[str, tuple[str, ...]] = {
    "module-typed-index": ("OpenTofu module package, not a provider package", "application/vnd.opentofu.modulepkg"),
    "no-artifact-type": ("unexpected artifact type “”", "correct type"),
    "other-artifact-type": ("unexpected artifact type “application/vnd.example.thing”",),
    "other-target-type": (
        "provider image manifest has unsupported artifact type “application/vnd.example.thing”",
        "application/vnd.opentofu.provider-target",
    ),
    "two-zip-layers": ("ambiguous manifest declares multiple eligible provider packages",),
    "tar-layer": (
        "image manifest contains no layers of type “archive/zip”, but has other unsupported formats",
        "application/vnd.oci.image.layer.v1.tar+gzip",
        "this OCI artifact might be intended for a different version of OpenTofu",
    ),
    "other-platform-only": ("does not have a package", "available for linux_amd64"),
    "no-platform": ("provider image manifest lacks the required platform constraints",),
    "two-of-one-platform": ("ambiguous manifest has multiple descriptors for platform linux_amd64",),
    "os-version": ("does not have a package", "available for linux_amd64"),
    "v-prefix-tag": ("no tag for version 1.2.3", "“v1.2.3”"),
    "short-tag": ("resolving tag “1.2.0”", "not found", "“1.2”"),
    "only-latest": ("no tag for version 1.2.3", "“latest”"),
    "image-directly": ("tag refers directly to image manifest", "index manifest for multi-platform support"),
    "module": ("OpenTofu module package, not a provider package", "selected an OCI image manifest directly"),
    "container-image": (
        "selected an OCI image manifest directly",
        "so it is not intended for OpenTofu",
        "org.opentofu.package-type",
    ),
    "no-such-repository": ("does not have the repository kinds/no-such-repository", "NAME_UNKNOWN"),
}
"""Required message fragments for each rejected kind."""
ABSENT = {"other-platform-only", "os-version", "v-prefix-tag", "only-latest", "no-such-repository"}
"""Kinds that are reported as not found rather than as failures."""


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def query_kind(harness: OciHarness, registry: Registry, kind: str) -> SourceResult:
    if kind in KINDS:
        build_artifact(kind).push(registry, f"kinds/{kind}")
    harness.server.serve(registry.respond)
    return harness.query(f"{HOST}/kinds/{kind}", version=get_version(kind))


def get_version(kind: str) -> Version:
    return Version.parse(VERSIONS.get(kind, "1.2.3"))


def test_every_recorded_kind_is_covered() -> None:
    assert set(RECORDED) == {*KINDS, "no-such-repository"}
    assert set(EXPECTED_MESSAGES) == {kind for kind, result in RECORDED.items() if result["exit"]}


@pytest.mark.parametrize("kind", RECORDED)
def test_acceptance_and_hashes_match_opentofu(kind: str, harness: OciHarness, registry: Registry) -> None:
    result = query_kind(harness, registry, kind)
    package = result.package(LINUX)
    usable = package is not None and package.outcome is Outcome.ANSWERED and not package.client_refusal
    assert usable is (RECORDED[kind]["exit"] == 0)
    audit = Audit(address=PLAIN, version=get_version(kind), source_answers=(result,))
    would_lock = predict_recorded_hashes(audit, settings=ClientSettings(), platforms=frozenset({LINUX}))
    assert sorted(hash_.text for hash_ in would_lock) == sorted(RECORDED[kind]["hashes"] or [])
    if usable:
        assert audit.summary == RECORDED[kind]["summary"]


@pytest.mark.parametrize("kind", EXPECTED_MESSAGES)
def test_rejected_kind_is_explained(kind: str, harness: OciHarness, registry: Registry) -> None:
    result = query_kind(harness, registry, kind)
    package = result.package(LINUX)
    details = [result.detail, "" if package is None else f"{package.detail} {package.client_refusal}"]
    messages = " ".join([*(problem.message for problem in result.problems), *details])
    assert [text for text in EXPECTED_MESSAGES[kind] if text not in messages] == [], messages
    absent = result.outcome is Outcome.NOT_THERE or (package is not None and package.outcome is Outcome.NOT_THERE)
    assert absent is (kind in ABSENT)
    if kind not in ABSENT:
        problems = [problem for problem in result.problems if problem.severity is not Severity.NOTE]
        assert problems
        assert all(problem.hint for problem in problems)


def test_chain_records_index_manifest_and_layer_digests(harness: OciHarness, registry: Registry) -> None:
    result = query_kind(harness, registry, "right")
    repo = build_artifact("right")
    chain = next(oci_chain for oci_chain in result.chains if oci_chain.platform == LINUX)
    assert (chain.repository, chain.tag, chain.credentials) == (f"{HOST}/kinds/right", "1.2.3", "anonymous")
    assert chain.index_digest == repo.tags["1.2.3"]
    descriptors = json.loads(repo.manifests[chain.index_digest][1])["manifests"]
    assert chain.manifest_digest == next(e["digest"] for e in descriptors if e["platform"]["os"] == "linux")
    layers = json.loads(repo.manifests[chain.manifest_digest][1])["layers"]
    assert chain.layer_digests == (layers[0]["digest"],)
    assert f"zh:{chain.layer_digests[0].removeprefix('sha256:')}" in RECORDED["right"]["hashes"]


def test_chain_of_wrong_kind_stops_at_index(harness: OciHarness, registry: Registry) -> None:
    result = query_kind(harness, registry, "module")
    (chain,) = result.chains
    assert chain.index_digest == build_artifact("module").tags["1.2.3"]
    assert (chain.platform, chain.manifest_digest, chain.layer_digests) == (None, "", ())
