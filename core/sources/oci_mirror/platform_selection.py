"""Select a platform's manifest and package layer by the rules of OpenTofu's `oci_mirror`. Does no I/O."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.oci.documents import Descriptor, ImageDocument, IndexDocument
from lockwarden.core.sources.oci.media_types import OCI_INDEX, OCI_MANIFEST, PROVIDER_TARGET, ZIP_LAYER
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.oci_references import Digest

_MAX_VALUE_LENGTH: Final = 200
_MAX_EXAMPLES: Final = 5


class ProviderIndex(Struct, frozen=True, kw_only=True):
    by_platform: Mapping[Platform, tuple[Descriptor, ...]]
    """OpenTofu rejects a platform that has several manifests."""
    has_provider_entries: bool
    ignored_types: tuple[str, ...]
    """Artifact types of the entries that OpenTofu skips, with an empty string for an untyped entry."""
    rejection: str
    """Why OpenTofu rejects the whole index, if it does."""


class LayerChoice(Struct, frozen=True, kw_only=True):
    """The package layers in a platform's manifest."""

    packages: tuple[Descriptor, ...]
    """The layers that are archives."""
    zh: Hash | None
    """The claimed hash. None unless there is exactly one archive and it has a SHA-256 digest."""
    rejection: str
    """Why OpenTofu rejects the manifest, if it does."""


def read_provider_index(index: IndexDocument) -> ProviderIndex:
    by_platform: dict[Platform, tuple[Descriptor, ...]] = {}
    ignored_types: list[str] = []
    rejection = ""
    if index.media_type != OCI_INDEX:
        rejection = (
            "the provider's OCI index has the unexpected manifest media type "
            f"“{index.media_type[:_MAX_VALUE_LENGTH]}” instead of “{OCI_INDEX}”"
        )
    has_provider_entries = False
    for entry in index.manifests:
        if entry.artifact_type != PROVIDER_TARGET:
            ignored_types.append(entry.artifact_type)
            continue
        if entry.media_type != OCI_MANIFEST:
            rejection = (
                rejection
                or f"provider image manifest has unsupported media type “{entry.media_type[:_MAX_VALUE_LENGTH]}”"
            )
            continue
        if entry.platform is None:
            rejection = rejection or (
                "a package in the OCI index has no `platform` field (provider image manifest lacks the "
                "required platform constraints)"
            )
            continue
        has_provider_entries = True
        if (platform := entry.platform.platform) is not None:
            by_platform[platform] = (*by_platform.get(platform, ()), entry)
    return ProviderIndex(
        by_platform=MappingProxyType(by_platform),
        has_provider_entries=has_provider_entries,
        ignored_types=tuple(ignored_types),
        rejection=rejection,
    )


def describe_ambiguity(platform: Platform, entries: tuple[Descriptor, ...]) -> str:
    """Return OpenTofu's error for a platform with several entries, or an empty string."""
    if len(entries) == 1:
        return ""
    variants = sorted({entry.platform.variant for entry in entries if entry.platform is not None} - {""})
    variant_note = (
        f". OpenTofu does not distinguish CPU variants ({', '.join(variants)[:_MAX_VALUE_LENGTH]})" if variants else ""
    )
    return (
        "the OCI index lists more than one package for the same platform (ambiguous manifest has multiple "
        f"descriptors for platform {platform}){variant_note}"
    )


def select_package_layer(image: ImageDocument, platform: Platform) -> LayerChoice:
    packages = tuple(layer for layer in image.layers if layer.media_type == ZIP_LAYER)
    zh = _parse_zh(packages[0]) if len(packages) == 1 else None
    return LayerChoice(packages=packages, zh=zh, rejection=_find_rejection(image, packages, platform))


def _find_rejection(image: ImageDocument, packages: tuple[Descriptor, ...], platform: Platform) -> str:
    if image.media_type != OCI_MANIFEST:
        return (
            f"the package has the unexpected manifest media type “{image.media_type[:_MAX_VALUE_LENGTH]}” "
            f"instead of “{OCI_MANIFEST}”"
        )
    if image.artifact_type != PROVIDER_TARGET:
        return (
            "the package's manifest has the unexpected artifact type "
            f"“{image.artifact_type[:_MAX_VALUE_LENGTH]}” instead of “{PROVIDER_TARGET}”"
        )
    if not packages:
        return _describe_missing_package(image)
    if len(packages) > 1:
        return (
            f"found {len(packages)} zip archives for one platform (ambiguous manifest declares multiple "
            "eligible provider packages)"
        )
    return _find_layer_rejection(packages[0], platform)


def _describe_missing_package(image: ImageDocument) -> str:
    if not image.layers:
        return "there is no zip archive to install: the image manifest contains no layers"
    kinds = dict.fromkeys(layer.media_type[:_MAX_VALUE_LENGTH] or "none" for layer in image.layers)
    type_names = ", ".join(f"“{kind}”" for kind in list(kinds)[:_MAX_EXAMPLES])
    return (
        f"there is no zip archive to install. The image manifest contains no layers of type “{ZIP_LAYER}”, "
        f"but has other unsupported formats ({type_names}), so this OCI artifact might be intended for a "
        "different version of OpenTofu"
    )


def _find_layer_rejection(layer: Descriptor, platform: Platform) -> str:
    try:
        algorithm = Digest.parse(layer.digest).algorithm
    except ValueError as error:
        return f"invalid package digest: {error}"
    if algorithm != "sha256":
        return f"unsupported digest algorithm “{algorithm}” for the package, expected SHA-256"
    declared = layer.platform
    if declared is not None and (declared.os, declared.architecture) != (platform.os, platform.arch):
        declared_name = f"{declared.os}_{declared.architecture}"[:_MAX_VALUE_LENGTH]
        return (
            f"platform mismatch: the selected OCI artifact is for {declared_name}, but was expected to be for "
            f"{platform}"
        )
    return ""


def _parse_zh(layer: Descriptor) -> Hash | None:
    try:
        return Digest.parse(layer.digest).zh
    except ValueError:
        return None
