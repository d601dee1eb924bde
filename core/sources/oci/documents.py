"""Parse OCI index manifests, image manifests and image configs."""

from typing import Any, Final

import msgspec
from msgspec import Struct

from lockwarden.core.values import Platform
from lockwarden.core.values.go_json import BodyError, read_json

MAX_ENTRIES: Final = 1_000
"""Per index or image. Go supports fewer than 50 platforms, and images have at most 127 layers."""
MAX_STRING_LENGTH: Final = 4_096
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

    def get_label(self, name: str) -> str | None:
        return dict(self.labels).get(name)


def read_index(body: bytes) -> IndexDocument:
    """Parse an index manifest. Raises BodyError for anything else."""
    manifest = read_json(body, _Manifest, whole=True)
    if not manifest.manifests and (manifest.layers or manifest.config):
        raise BodyError("is an image manifest, but a multi-platform index manifest was expected")
    _check_limits(manifest, manifest.manifests, "manifests")
    return IndexDocument(
        media_type=manifest.mediaType,
        artifact_type=manifest.artifactType,
        manifests=tuple(map(_convert_descriptor, manifest.manifests)),
    )


def read_image(body: bytes) -> ImageDocument:
    """Parse an image manifest. Raises BodyError for anything else."""
    manifest = read_json(body, _Manifest, whole=True)
    if manifest.manifests and not manifest.layers:
        raise BodyError("is an index manifest, but the image manifest of a single package was expected")
    _check_limits(manifest, manifest.layers, "layers")
    return ImageDocument(
        media_type=manifest.mediaType,
        artifact_type=manifest.artifactType,
        config=None if manifest.config is None else _convert_descriptor(manifest.config),
        layers=tuple(map(_convert_descriptor, manifest.layers)),
        subject=None if manifest.subject is None else _convert_descriptor(manifest.subject),
    )


def read_image_config(body: bytes) -> ImageConfig:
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


def _convert_descriptor(raw: _Descriptor) -> Descriptor:
    platform = raw.platform
    texts = [raw.mediaType, raw.digest, raw.artifactType]
    texts += [] if platform is None else [platform.os, platform.architecture, platform.os_version, platform.variant]
    if max(map(len, texts)) > MAX_STRING_LENGTH:
        raise BodyError(f"contains a string longer than {MAX_STRING_LENGTH} characters")
    if not 0 <= raw.size <= MAX_SIZE:
        raise BodyError(f"declares an invalid size of {raw.size} bytes")
    return Descriptor(
        media_type=raw.mediaType,
        digest=raw.digest,
        size=raw.size,
        artifact_type=raw.artifactType,
        platform=None if platform is None else _convert_platform(platform),
        urls=tuple(raw.urls),
        annotations=_convert_annotations(raw.annotations),
    )


def _convert_annotations(raw: dict[str, str]) -> tuple[tuple[str, str], ...]:
    if len(raw) > MAX_ENTRIES:
        raise BodyError(f"has {len(raw)} annotations; the limit is {MAX_ENTRIES}")
    return tuple(raw.items())


def _convert_platform(raw: _Platform) -> TargetPlatform:
    return TargetPlatform(os=raw.os, architecture=raw.architecture, os_version=raw.os_version, variant=raw.variant)


def _check_limits(manifest: _Manifest, entries: list[_Descriptor], entry_name: str) -> None:
    if len(entries) > MAX_ENTRIES:
        raise BodyError(f"has {len(entries)} {entry_name}; the limit is {MAX_ENTRIES}")
    if max(len(manifest.mediaType), len(manifest.artifactType)) > MAX_STRING_LENGTH:
        raise BodyError(f"contains a string longer than {MAX_STRING_LENGTH} characters")
