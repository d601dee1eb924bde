"""Builders for valid OpenTofu provider artifacts and for OCI artifacts that resemble them."""

import copy
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from servers.golden import WORLD
from servers.oci_registry import (
    DOCKER_LIST,
    EMPTY,
    MODULE,
    OCI_INDEX,
    OCI_MANIFEST,
    PROVIDER,
    TARGET,
    Registry,
    compute_oci_digest,
)

Json = dict[str, Any]
ZIPS: Mapping[str, bytes] = {
    platform: (WORLD / f"fs-packed/example.test/acme/plain/terraform-provider-plain_1.2.3_{platform}.zip").read_bytes()
    for platform in ("linux_amd64", "darwin_arm64", "windows_amd64")
}
CONFIG = "application/vnd.oci.image.config.v1+json"
OTHER = "application/vnd.example.thing"


def platform_json(name: str, **extra: str) -> Json:
    os_name, _, architecture = name.partition("_")
    return {"os": os_name, "architecture": architecture, **extra}


@dataclass
class MemoryRepository:
    """The blobs, manifests and tags of an in-memory OCI repository."""

    blobs: dict[str, bytes] = field(default_factory=dict)
    manifests: dict[str, tuple[str, bytes]] = field(default_factory=dict)
    """Media type and body by digest, in push order."""
    tags: dict[str, str] = field(default_factory=dict)

    def blob(self, content: bytes, media_type: str, **extra: Any) -> Json:
        digest = compute_oci_digest(content)
        self.blobs[digest] = content
        return {"mediaType": media_type, "digest": digest, "size": len(content), **extra}

    def manifest(self, document: Json | bytes, media_type: str, tag: str = "", **extra: Any) -> Json:
        body = document if isinstance(document, bytes) else json.dumps(document).encode()
        digest = compute_oci_digest(body)
        self.manifests[digest] = (media_type, body)
        if tag:
            self.tags[tag] = digest
        return {"mediaType": media_type, "digest": digest, "size": len(body), **extra}

    def empty(self) -> Json:
        return self.blob(b"{}", str(EMPTY["mediaType"]))

    def target(self, content: bytes | None = None, **changes: Any) -> Json:
        """Add a platform manifest with one ZIP layer, as ORAS would, and return its descriptor."""
        layers = [] if content is None else [self.blob(content, "archive/zip")]
        return self.manifest(image(self.empty(), layers, TARGET) | changes, OCI_MANIFEST)

    def provider(self, tag: str = "1.2.3", zips: Mapping[str, bytes] = ZIPS) -> Json:
        """Add a provider in OpenTofu's layout and return the index descriptor."""
        entries = [
            self.target(content) | {"artifactType": TARGET, "platform": platform_json(platform)}
            for platform, content in zips.items()
        ]
        return self.manifest(index(entries), OCI_INDEX, tag)

    def push(self, registry: Registry, repository: str) -> None:
        """Push everything to a real registry."""
        for content in self.blobs.values():
            registry.push_blob(repository, content)
        for digest, (media_type, body) in self.manifests.items():
            registry.push_manifest(repository, body, media_type)
            for tag in (tag for tag, target in self.tags.items() if target == digest):
                registry.push_manifest(repository, body, media_type, tag)


def image(config: Json, layers: list[Json], artifact_type: str = "") -> Json:
    typed = {"artifactType": artifact_type} if artifact_type else {}
    return {"schemaVersion": 2, "mediaType": OCI_MANIFEST, **typed, "config": config, "layers": layers}


def index(entries: list[Json], artifact_type: str = PROVIDER) -> Json:
    typed = {"artifactType": artifact_type} if artifact_type else {}
    return {"schemaVersion": 2, "mediaType": OCI_INDEX, **typed, "manifests": entries}


LINUX_ZIP = ZIPS["linux_amd64"]


def entry(descriptor: Json, platform: str = "linux_amd64", artifact_type: str = TARGET, **extra: str) -> Json:
    typed = {"artifactType": artifact_type} if artifact_type else {}
    return descriptor | typed | {"platform": platform_json(platform, **extra)}


def _with_index(
    make_index: Callable[[MemoryRepository], Json], tag: str = "1.2.3"
) -> Callable[[MemoryRepository], None]:
    def build(repo: MemoryRepository) -> None:
        repo.manifest(make_index(repo), OCI_INDEX, tag)

    return build


def _other_index(artifact_type: str) -> Callable[[MemoryRepository], None]:
    return _with_index(lambda repo: index([entry(repo.target(LINUX_ZIP))], artifact_type))


def _with_entries(make: Callable[[MemoryRepository], list[Json]]) -> Callable[[MemoryRepository], None]:
    return _with_index(lambda repo: index(make(repo)))


def _without_platform(repo: MemoryRepository) -> list[Json]:
    return [repo.target(LINUX_ZIP) | {"artifactType": TARGET}]


def _two_layers(repo: MemoryRepository) -> list[Json]:
    layers = [repo.blob(LINUX_ZIP, "archive/zip"), repo.blob(ZIPS["darwin_arm64"], "archive/zip")]
    return [entry(repo.manifest(image(repo.empty(), layers, TARGET), OCI_MANIFEST))]


def _with_layer_type(media_type: str) -> Callable[[MemoryRepository], list[Json]]:
    def make(repo: MemoryRepository) -> list[Json]:
        layers = [repo.blob(b"not a zip", media_type)]
        return [entry(repo.manifest(image(repo.empty(), layers, TARGET), OCI_MANIFEST))]

    return make


def _foreign(repo: MemoryRepository) -> list[Json]:
    foreign = repo.manifest(image(repo.empty(), [repo.blob(b"sbom", OTHER)], OTHER), OCI_MANIFEST)
    return [entry(foreign, artifact_type=OTHER), entry(repo.target(LINUX_ZIP)), foreign]


def _duplicate_platform(repo: MemoryRepository) -> list[Json]:
    return [entry(repo.target(LINUX_ZIP)), entry(repo.target(LINUX_ZIP, annotations={"build": "2"}))]


def _container(repo: MemoryRepository) -> None:
    config = repo.blob(b'{"os":"linux","architecture":"amd64","rootfs":{"type":"layers","diff_ids":[]}}', CONFIG)
    layer = repo.blob(b"layer", "application/vnd.oci.image.layer.v1.tar+gzip")
    repo.manifest(image(config, [layer]), OCI_MANIFEST, "1.2.3")


def _module(repo: MemoryRepository) -> None:
    layer = repo.blob(LINUX_ZIP, "archive/zip")
    repo.manifest(image(repo.empty(), [layer], MODULE), OCI_MANIFEST, "1.2.3")


def _direct(repo: MemoryRepository) -> None:
    layer = repo.blob(LINUX_ZIP, "archive/zip")
    repo.manifest(image(repo.empty(), [layer], TARGET), OCI_MANIFEST, "1.2.3")


def _tagged(tag: str) -> Callable[[MemoryRepository], None]:
    def build(repo: MemoryRepository) -> None:
        repo.provider(tag)

    return build


KINDS: Mapping[str, Callable[[MemoryRepository], None]] = {
    "right": _tagged("1.2.3"),
    "module-typed-index": _other_index(MODULE),
    "no-artifact-type": _other_index(""),
    "other-artifact-type": _other_index(OTHER),
    "other-target-type": _with_entries(lambda repo: [entry(repo.target(LINUX_ZIP), artifact_type=OTHER)]),
    "two-zip-layers": _with_entries(_two_layers),
    "tar-layer": _with_entries(_with_layer_type("application/vnd.oci.image.layer.v1.tar+gzip")),
    "other-platform-only": _with_entries(lambda repo: [entry(repo.target(ZIPS["darwin_arm64"]), "darwin_arm64")]),
    "extra-foreign-entry": _with_entries(_foreign),
    "no-platform": _with_entries(_without_platform),
    "two-of-one-platform": _with_entries(_duplicate_platform),
    "variant": _with_entries(lambda repo: [entry(repo.target(LINUX_ZIP), variant="v3")]),
    "os-version": _with_entries(lambda repo: [entry(repo.target(LINUX_ZIP), **{"os.version": "10.0"})]),
    "v-prefix-tag": _tagged("v1.2.3"),
    "short-tag": _tagged("1.2"),
    "build-metadata": _tagged("1.2.3_build.5"),
    "only-latest": _tagged("latest"),
    "image-directly": _direct,
    "module": _module,
    "container-image": _container,
}
"""Builders by recorded kind. `no-such-repository` needs none."""
VERSIONS: Mapping[str, str] = {"short-tag": "1.2.0", "build-metadata": "1.2.3+build.5"}
"""The requested version for kinds that do not use 1.2.3."""


def build_artifact(kind: str) -> MemoryRepository:
    repo = MemoryRepository()
    KINDS[kind](repo)
    return repo


def docker_list(entries: list[Json]) -> Json:
    """Build a Docker manifest list."""
    plain = copy.deepcopy(entries)
    return {"schemaVersion": 2, "mediaType": DOCKER_LIST, "manifests": plain}
