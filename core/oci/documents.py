"""Parse OCI index manifests, image manifests and image configs."""

from __future__ import annotations

from typing import Any, Final

import msgspec
from msgspec import Struct

from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.platforms import Platform

MAX_ENTRIES: Final = 1_000
"""Per index or image. Go supports fewer than 50 platforms, and images have at most 127 layers."""
MAX_TEXT: Final = 4_096
MAX_SIZE: Final = 2**63 - 1


class TargetPlatform(Struct, frozen=True, kw_only=True):
    """A descriptor's `platform` object."""

    os: str
    architecture: str
    os_version: str
    variant: str

    @property
    def platform(self) -> Platform | None:
        """The platform as OpenTofu reads it, ignoring the variant. None if invalid or tied to an OS version."""
        if self.os_version or not self.os or not self.architecture:
            return None
        if any("_" in part or part.split() != [part] for part in (self.os, self.architecture)):
            return None
        return Platform(self.os, self.architecture)


class Descriptor(Struct, frozen=True, kw_only=True):
    """An unverified reference to a manifest or blob."""

    media_type: str
    digest: str
    """The raw value, which is validated on use."""
    size: int
    artifact_type: str = ""
    platform: TargetPlatform | None = None
    urls: tuple[str, ...] = ()
    """Alternative download URLs. These are never requested."""
    annotations: tuple[tuple[str, str], ...] = ()


class IndexDocument(Struct, frozen=True, kw_only=True):
    """An index manifest, usually with one entry per platform."""

    media_type: str
    artifact_type: str
    manifests: tuple[Descriptor, ...]


class ImageDocument(Struct, frozen=True, kw_only=True):
    """An image manifest, with a config and layers."""

    media_type: str
    artifact_type: str
    config: Descriptor | None
    layers: tuple[Descriptor, ...]
    subject: Descriptor | None = None
    """The manifest that this one claims to refer to."""


class _Platform(msgspec.Struct):
    os: str = ""
    architecture: str = ""
    os_version: str = msgspec.field(name="os.version", default="")
    os_features: list[str] = msgspec.field(name="os.features", default_factory=list)
    variant: str = ""


class _Descriptor(msgspec.Struct):
    mediaType: str = ""  # noqa: N815 - JSON field name
    digest: str = ""
    size: int = 0
    artifactType: str = ""  # noqa: N815 - JSON field name
    platform: _Platform | None = None
    urls: list[str] = []
    annotations: dict[str, str] = {}
    data: bytes = b""


class _Manifest(msgspec.Struct):
    """Unused fields are declared because OpenTofu rejects a manifest in which they have the wrong type."""

    schemaVersion: int = 0  # noqa: N815 - JSON field name
    mediaType: str = ""  # noqa: N815 - JSON field name
    artifactType: str = ""  # noqa: N815 - JSON field name
    manifests: list[_Descriptor] = []
    config: _Descriptor | None = None
    layers: list[_Descriptor] = []
    subject: _Descriptor | None = None
    annotations: dict[str, str] = {}


class _Rootfs(msgspec.Struct):
    diff_ids: list[str] = []


class _Settings(msgspec.Struct):
    Labels: dict[str, Any] = {}


class _Config(msgspec.Struct):
    os: str = ""
    architecture: str = ""
    config: _Settings | None = None
    rootfs: _Rootfs | None = None


class ImageConfig(Struct, frozen=True, kw_only=True):
    """The relevant fields of a container image config."""

    platform: Platform | None
    labels: tuple[tuple[str, str], ...]
    diff_ids: tuple[str, ...]
    """Digests of the decompressed layers, base layer first."""

    def label(self, name: str) -> str | None:
        return dict(self.labels).get(name)


def read_index(body: bytes) -> IndexDocument:
    """Parse an index manifest. Raises BodyError for anything else."""
    manifest = read_json(body, _Manifest, whole=True)
    if not manifest.manifests and (manifest.layers or manifest.config):
        raise BodyError("is an image manifest, but an index manifest was expected")
    _limit(manifest, manifest.manifests, "manifests")
    return IndexDocument(
        media_type=manifest.mediaType,
        artifact_type=manifest.artifactType,
        manifests=tuple(map(_descriptor, manifest.manifests)),
    )


def read_image(body: bytes) -> ImageDocument:
    """Parse an image manifest. Raises BodyError for anything else."""
    manifest = read_json(body, _Manifest, whole=True)
    if manifest.manifests and not manifest.layers:
        raise BodyError("is an index manifest, but an image manifest was expected")
    _limit(manifest, manifest.layers, "layers")
    return ImageDocument(
        media_type=manifest.mediaType,
        artifact_type=manifest.artifactType,
        config=None if manifest.config is None else _descriptor(manifest.config),
        layers=tuple(map(_descriptor, manifest.layers)),
        subject=None if manifest.subject is None else _descriptor(manifest.subject),
    )


def read_config(body: bytes) -> ImageConfig:
    """Read the configuration of a container image. Raises BodyError."""
    config = read_json(body, _Config)
    labels = {} if config.config is None else config.config.Labels
    diff_ids = [] if config.rootfs is None else config.rootfs.diff_ids
    if len(diff_ids) > MAX_ENTRIES or len(labels) > MAX_ENTRIES:
        raise BodyError(f"exceeds the limit of {MAX_ENTRIES} layers or labels")
    target = TargetPlatform(os=config.os, architecture=config.architecture, os_version="", variant="")
    return ImageConfig(
        platform=target.platform,
        labels=tuple((name, value) for name, value in labels.items() if isinstance(value, str)),
        diff_ids=tuple(diff_ids),
    )


def _descriptor(written: _Descriptor) -> Descriptor:
    platform = written.platform
    texts = [written.mediaType, written.digest, written.artifactType]
    texts += [] if platform is None else [platform.os, platform.architecture, platform.os_version, platform.variant]
    if max(map(len, texts)) > MAX_TEXT:
        raise BodyError(f"contains a string longer than {MAX_TEXT} characters")
    if not 0 <= written.size <= MAX_SIZE:
        raise BodyError(f"declares an invalid size of {written.size} bytes")
    return Descriptor(
        media_type=written.mediaType,
        digest=written.digest,
        size=written.size,
        artifact_type=written.artifactType,
        platform=None if platform is None else _target(platform),
        urls=tuple(written.urls),
        annotations=_annotations(written.annotations),
    )


def _annotations(written: dict[str, str]) -> tuple[tuple[str, str], ...]:
    if len(written) > MAX_ENTRIES:
        raise BodyError(f"has {len(written)} annotations; the limit is {MAX_ENTRIES}")
    return tuple(written.items())


def _target(written: _Platform) -> TargetPlatform:
    return TargetPlatform(
        os=written.os, architecture=written.architecture, os_version=written.os_version, variant=written.variant
    )


def _limit(manifest: _Manifest, entries: list[_Descriptor], what: str) -> None:
    if len(entries) > MAX_ENTRIES:
        raise BodyError(f"has {len(entries)} {what}; the limit is {MAX_ENTRIES}")
    if max(len(manifest.mediaType), len(manifest.artifactType)) > MAX_TEXT:
        raise BodyError(f"contains a string longer than {MAX_TEXT} characters")
