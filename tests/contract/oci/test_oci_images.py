"""Tests for providers packaged as container images: labels, layers and the resulting h1."""

import base64
import gzip
import hashlib
import io
import json
import tarfile
from collections.abc import Mapping, Sequence
from typing import Any

import pytest
from builders.mirrors import DARWIN, LINUX, PLAIN, VERSION
from contract.oci.harness import HOST, OciHarness, ScriptedRegistry, make_in_memory_harness
from contract.oci.kinds import CONFIG, MemoryRepository, image, index, platform_json
from servers.oci_registry import DOCKER_LIST, DOCKER_MANIFEST, OCI_INDEX, OCI_MANIFEST, Registry, compute_oci_digest

from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

NAME = "mirror/plain"
LABEL = "org.opentofu.package-type"
BINARY = "terraform-provider-plain_v1.2.3"
TAR = "application/vnd.oci.image.layer.v1.tar"
GZIP = "application/vnd.oci.image.layer.v1.tar+gzip"
DOCKER_GZIP = "application/vnd.docker.image.rootfs.diff.tar.gzip"
DOCKER_CONFIG = "application/vnd.docker.container.image.v1+json"
Files = Mapping[str, bytes | str]
"""File contents (bytes) or symlink targets (str) by path."""


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def tar(files: Files) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            info = tarfile.TarInfo(name)
            if isinstance(content, str):
                info.type, info.linkname = tarfile.SYMTYPE, content
                archive.addfile(info)
            else:
                info.size = len(content)
                archive.addfile(info, io.BytesIO(content))
    return buffer.getvalue()


def h1(files: Mapping[str, bytes]) -> str:
    lines = "".join(f"{hashlib.sha256(files[name]).hexdigest()}  {name}\n" for name in sorted(files))
    return f"h1:{base64.b64encode(hashlib.sha256(lines.encode()).digest()).decode()}"


PACKAGE = {BINARY: b"program", "LICENSE": b"licence"}


def add_image(
    repo: MemoryRepository,
    layers: Sequence[bytes],
    *,
    platform: str = "linux_amd64",
    label: str | None = "provider",
    layer_type: str = GZIP,
    docker: bool = False,
    tag: str = "",
    **config: Any,
) -> dict[str, Any]:
    """Add an image as Docker would push it, and return its descriptor."""
    os_name, _, architecture = platform.partition("_")
    settings = {
        "os": os_name,
        "architecture": architecture,
        "config": {"Labels": {} if label is None else {LABEL: label}},
        "rootfs": {"type": "layers", "diff_ids": [compute_oci_digest(layer) for layer in layers]},
    } | config
    descriptor = repo.blob(json.dumps(settings).encode(), DOCKER_CONFIG if docker else CONFIG)
    stored = [
        repo.blob(gzip.compress(layer, mtime=0) if "gzip" in layer_type else layer, layer_type) for layer in layers
    ]
    media_type = DOCKER_MANIFEST if docker else OCI_MANIFEST
    document = image(descriptor, stored) | {"mediaType": media_type}
    return repo.manifest(document, media_type, tag, platform=platform_json(platform))


def add_index(repo: MemoryRepository, *entries: dict[str, Any], docker: bool = False) -> None:
    media_type = DOCKER_LIST if docker else OCI_INDEX
    repo.manifest(index(list(entries), "") | {"mediaType": media_type}, media_type, "1.2.3")


def serve_and_query(harness: OciHarness, repo: MemoryRepository, **options: Any) -> SourceResult:
    harness.server.serve(ScriptedRegistry({NAME: repo}).respond)
    return harness.query(**options)


def get_h1(result: SourceResult, platform: Platform = LINUX) -> str:
    package = result.package(platform)
    assert package is not None
    assert package.h1_directory is not None, result.problems
    return package.h1_directory.text


def join_messages(result: SourceResult) -> str:
    return " ".join(problem.message for problem in result.problems)


@pytest.mark.parametrize("docker", [False, True], ids=["OCI", "Docker"])
def test_image_index_is_audited_in_real_registry(harness: OciHarness, registry: Registry, docker: bool) -> None:
    layer_type = DOCKER_GZIP if docker else GZIP
    repo = MemoryRepository()
    darwin = PACKAGE | {BINARY: b"another"}
    add_index(
        repo,
        add_image(repo, [tar(PACKAGE)], docker=docker, layer_type=layer_type),
        add_image(repo, [tar(darwin)], platform="darwin_arm64", docker=docker, layer_type=layer_type),
        add_image(repo, [tar({"x": b""})], platform="unknown_unknown", label=None, docker=docker),
        docker=docker,
    )
    repository = f"images/{'docker' if docker else 'oci'}"
    repo.push(registry, repository)
    harness.server.serve(registry.respond)
    result = harness.query(f"{HOST}/{repository}", platforms=(LINUX, DARWIN))
    assert result.problems == ()
    assert result.platforms == frozenset({LINUX, DARWIN})
    assert (get_h1(result), get_h1(result, DARWIN)) == (h1(PACKAGE), h1(darwin))
    chain = next(oci_chain for oci_chain in result.chains if oci_chain.platform == LINUX)
    manifest = json.loads(repo.manifests[chain.manifest_digest][1])
    assert chain.layer_digests == tuple(layer["digest"] for layer in manifest["layers"])
    assert chain.index_digest == repo.tags["1.2.3"]


def test_single_image_covers_only_its_platform(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3", label="providers")
    result = serve_and_query(harness, repo, platforms=(LINUX, DARWIN))
    assert result.platforms == frozenset({LINUX})
    assert get_h1(result) == h1(PACKAGE)
    other = result.package(DARWIN)
    assert other is not None
    assert other.outcome is Outcome.NOT_THERE


def test_image_is_hashed_but_not_installable(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3")
    result = serve_and_query(harness, repo)
    ((hash_, observation),) = result.observations
    assert isinstance(observation, ComputedLocally)
    assert (hash_.text, observation.basis, observation.package_zh, observation.vouches) == (
        h1(PACKAGE),
        Basis.DIRECTORY,
        None,
        True,
    )
    package = result.package(LINUX)
    assert package is not None
    assert (package.basis, package.zh, package.promised) == (Basis.DIRECTORY, None, frozenset())
    assert "draft format" in package.client_refusal
    audit = Audit(address=PLAIN, version=VERSION, source_answers=(result,))
    assert predict_recorded_hashes(audit, settings=ClientSettings(), platforms=frozenset({LINUX})) == {}
    terraform = serve_and_query(harness, repo, settings=ClientSettings(client=Client.TERRAFORM)).package(LINUX)
    assert terraform is not None
    assert "Terraform" in terraform.client_refusal


def test_layers_are_applied_in_order_with_their_whiteouts(harness: OciHarness) -> None:
    repo = MemoryRepository()
    layers = [
        tar({BINARY: b"old", "docs/a": b"a", "docs/b": b"b", "gone": b"x", "LICENSE": b"l"}),
        tar({BINARY: b"new", ".wh.gone": b"", "docs/.wh..wh..opq": b"", "docs/c": b"c"}),
        tar({"link": "docs/c"}),
    ]
    add_image(repo, layers, tag="1.2.3")
    result = serve_and_query(harness, repo)
    assert get_h1(result) == h1({BINARY: b"new", "docs/c": b"c", "LICENSE": b"l", "link": b"c"})


def test_uncompressed_layers_are_supported(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3", layer_type=TAR)
    assert get_h1(serve_and_query(harness, repo)) == h1(PACKAGE)


@pytest.mark.parametrize(
    ("label", "message"),
    [
        ("modules", "an OpenTofu module, not a provider"),
        ("module", "an OpenTofu module, not a provider"),
        ("policy", "unknown package type"),
        (None, "not intended for OpenTofu"),
    ],
)
@pytest.mark.parametrize("in_index", [False, True], ids=["image", "index"])
def test_image_without_provider_label_is_rejected(
    harness: OciHarness, label: str | None, message: str, in_index: bool
) -> None:
    repo = MemoryRepository()
    descriptor = add_image(repo, [tar(PACKAGE)], label=label, tag="" if in_index else "1.2.3")
    if in_index:
        add_index(repo, descriptor)
    result = serve_and_query(harness, repo)
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == ["oci-wrong-kind"]
    assert message in join_messages(result)
    assert result.observations == ()
    config = json.loads(next(iter(repo.manifests.values()))[1])["config"]["digest"]
    assert [request.rpartition("/")[2] for request in harness.list_requests("/blobs/")] == [config]  # no layers


def test_non_provider_image_affects_only_its_platform(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_index(
        repo,
        add_image(repo, [tar(PACKAGE)]),
        add_image(repo, [tar(PACKAGE)], platform="darwin_arm64", label="module"),
    )
    result = serve_and_query(harness, repo, platforms=(LINUX, DARWIN))
    assert get_h1(result) == h1(PACKAGE)
    other = result.package(DARWIN)
    assert other is not None
    assert (other.outcome, other.hashes) == (Outcome.NO_ANSWER, frozenset())
    assert "an OpenTofu module, not a provider" in other.detail


def test_image_with_wrong_platform_is_rejected(harness: OciHarness) -> None:
    repo = MemoryRepository()
    descriptor = add_image(repo, [tar(PACKAGE)], platform="darwin_arm64")
    add_index(repo, descriptor | {"platform": platform_json("linux_amd64")})
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["wrong-platform"]
    assert "darwin_arm64" in join_messages(result)
    assert result.observations == ()


def test_two_images_for_one_platform_are_ambiguous(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_index(repo, add_image(repo, [tar(PACKAGE)]), add_image(repo, [tar({**PACKAGE, "more": b""})]))
    result = serve_and_query(harness, repo)
    assert "multiple descriptors for platform linux_amd64" in join_messages(result)
    assert result.observations == ()


@pytest.mark.parametrize(
    ("files", "code"),
    [
        ({**PACKAGE, "link": "/etc/passwd"}, "image-leaving-link"),
        ({**PACKAGE, "link": "../../etc/passwd"}, "image-leaving-link"),
        ({**PACKAGE, "../outside": b"x"}, "image-climbing-name"),
        ({**PACKAGE, "link": "nowhere"}, "image-broken-link"),
    ],
)
def test_path_traversal_and_bad_symlinks_are_rejected(harness: OciHarness, files: Files, code: str) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(files)], tag="1.2.3")
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == [code]
    package = result.package(LINUX)
    assert package is not None
    assert (package.outcome, package.hashes) == (Outcome.ANSWERED, frozenset())
    assert package.client_refusal
    assert result.observations == ()


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"layer_type": "application/vnd.oci.image.layer.v1.tar+zstd"}, "tar+zstd"),
        ({"rootfs": {"diff_ids": []}}, "lists 0"),
        ({"rootfs": {"diff_ids": ["sha256:xyz"]}}, "sha256:xyz"),
        ({"rootfs": {"diff_ids": [compute_oci_digest(b"other")]}}, "diff ID"),
    ],
)
def test_unverifiable_layers_produce_no_h1(harness: OciHarness, change: dict[str, Any], message: str) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3", **change)
    result = serve_and_query(harness, repo)
    assert message in join_messages(result)
    assert result.observations == ()


def test_layer_digest_mismatch_produces_no_h1(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3")
    layer = next(digest for digest in repo.blobs if repo.blobs[digest].startswith(b"\x1f\x8b"))
    swapped = bytearray(repo.blobs[layer])
    swapped[4] ^= 1  # changes only the gzip timestamp
    repo.blobs[layer] = bytes(swapped)
    result = serve_and_query(harness, repo)
    assert result.observations == ()
    assert [(problem.code, problem.severity) for problem in result.problems] == [
        ("image-digest-mismatch", Severity.ERROR)
    ]


@pytest.mark.parametrize("config", [b"[]", b"<html>"])
def test_malformed_image_config_is_reported(harness: OciHarness, config: bytes) -> None:
    repo = MemoryRepository()
    descriptor = repo.blob(config, CONFIG)
    repo.manifest(image(descriptor, []), OCI_MANIFEST, "1.2.3")
    assert "the config of container image sha256:" in join_messages(serve_and_query(harness, repo))


def test_config_digest_mismatch_is_reported(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3")
    config = next(digest for digest in repo.blobs if repo.blobs[digest].startswith(b"{"))
    repo.blobs[config] = repo.blobs[config].replace(b"provider", b"modules ")
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["digest-mismatch"]


def test_oversized_config_is_not_fetched(harness: OciHarness) -> None:
    repo = MemoryRepository()
    descriptor = repo.blob(b"{}", CONFIG) | {"size": 10**9}
    repo.manifest(image(descriptor, []), OCI_MANIFEST, "1.2.3")
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["too-large"]
    assert harness.list_requests("/blobs/") == []


@pytest.mark.parametrize("docker", [False, True])
def test_index_of_non_image_artifacts_is_rejected(harness: OciHarness, docker: bool) -> None:
    repo = MemoryRepository()
    target = repo.manifest(image(repo.empty(), []), OCI_MANIFEST, platform=platform_json("linux_amd64"))
    add_index(repo, target, docker=docker)
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["oci-wrong-kind"]
    assert ("unsupported media type" if docker else "is this a container image") in join_messages(result)


def test_malformed_image_manifest_is_reported(harness: OciHarness) -> None:
    repo = MemoryRepository()
    repo.manifest(b"[]", OCI_MANIFEST, "1.2.3")
    assert "the manifest sha256:" in join_messages(serve_and_query(harness, repo))


def test_too_many_layers_are_rejected(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar({})] * 128, tag="1.2.3")
    assert "has 128 layers; the limit is 127" in join_messages(serve_and_query(harness, repo))


def test_missing_layer_leaves_package_unavailable(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3")
    del repo.blobs[next(digest for digest in repo.blobs if repo.blobs[digest].startswith(b"\x1f\x8b"))]
    result = serve_and_query(harness, repo)
    package = result.package(LINUX)
    assert package is not None
    assert package.outcome is Outcome.NO_ANSWER


def test_image_without_platform_is_reported(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar(PACKAGE)], tag="1.2.3", os="", architecture="")
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["oci-wrong-kind"]


def test_missing_executable_is_reported(harness: OciHarness) -> None:
    repo = MemoryRepository()
    add_image(repo, [tar({"bin/terraform-provider-plain": b"x"})], tag="1.2.3")
    result = serve_and_query(harness, repo)
    assert [problem.code for problem in result.problems] == ["no-executable"]
    assert get_h1(result) == h1({"bin/terraform-provider-plain": b"x"})
