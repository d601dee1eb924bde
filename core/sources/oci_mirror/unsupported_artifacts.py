"""Errors for OCI artifacts that are not provider packages, modelled on OpenTofu's messages."""

from typing import Final

from lockwarden.core.sources.oci.media_types import (
    DOCKER_LIST,
    INDEXES,
    MODULE,
    OCI_DESCRIPTOR,
    OCI_INDEX,
    PROVIDER,
    PROVIDER_TARGET,
)
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, Stage

PACKAGE_LABEL: Final = "org.opentofu.package-type"
"""The image label for OpenTofu packages in the first OCI proposal."""
_MAX_VALUE_LENGTH: Final = 200
_TEMPLATE_HINT: Final = (
    "check that `repository_template` points to the provider's repository. The version tag must point to an "
    f"OCI index with `artifactType` {PROVIDER}"
)
_PUSH_HINT: Final = (
    "push the provider again with a recent `oras`, or another tool that sets `artifactType` on the OCI "
    "index and its entries. Some registries strip this field"
)
_IS_MODULE: Final = "selected OCI artifact is an OpenTofu module package, not a provider package"
_DIRECT: Final = (
    "the version tag selected an OCI image manifest directly, but a provider's tag must point to a multi-platform index"
)
_IS_CONTAINER: Final = "is this a container image, rather than an OpenTofu provider?"
_PROVIDER_LABELS: Final = frozenset({"provider", "providers"})
_MODULE_LABELS: Final = frozenset({"module", "modules"})


def make_artifact_error(message: str, *, hint: str = _TEMPLATE_HINT) -> BadAnswerError:
    """Build the error for a tag that does not point to a provider."""
    return BadAnswerError(message, stage=Stage.INDEX, code=ProblemCode.OCI_WRONG_KIND, hint=hint)


def make_index_type_error(artifact_type: str, *, entries_are_targets: bool) -> BadAnswerError:
    """Describe an index with the wrong artifact type. `entries_are_targets` means its entries have the right one."""
    display_type = artifact_type[:_MAX_VALUE_LENGTH]
    if artifact_type == MODULE:
        return make_artifact_error(f"{_IS_MODULE}: the index has the artifact type “{display_type}”")
    if artifact_type == PROVIDER_TARGET:
        return make_artifact_error(
            f"the OCI index has artifact type “{display_type}”, which is meant for a single platform's "
            f"package. An index needs “{PROVIDER}”",
            hint=_PUSH_HINT,
        )
    if artifact_type:
        return make_artifact_error(
            f"unexpected artifact type “{display_type}”: a provider's OCI index needs “{PROVIDER}”"
        )
    missing = f"unexpected artifact type “”: the OCI index must set `artifactType` to “{PROVIDER}”"
    if entries_are_targets:
        return make_artifact_error(
            f"{missing}. The per-platform entries already have the correct type", hint=_PUSH_HINT
        )
    return make_artifact_error(f"{missing}; {_IS_CONTAINER}")


def make_entry_type_error(entry_types: tuple[str, ...]) -> BadAnswerError:
    """Describe a provider index in which no entry has the provider target type."""
    typed = [text for text in entry_types if text]
    prefix = "provider image manifest has unsupported artifact type"
    if typed:
        return make_artifact_error(
            f"{prefix} “{typed[-1][:_MAX_VALUE_LENGTH]}”, which should be “{PROVIDER_TARGET}”", hint=_PUSH_HINT
        )
    detail = "the entries of the OCI index have no `artifactType`" if entry_types else "the OCI index has no entries"
    return make_artifact_error(f"{prefix}: {detail}; {_IS_CONTAINER}", hint=_PUSH_HINT)


def make_direct_image_error(artifact_type: str, config_type: str) -> BadAnswerError:
    """Describe a tag that points directly to a manifest other than a labelled container image."""
    if artifact_type == MODULE:
        return make_artifact_error(f"{_IS_MODULE}; {_DIRECT}")
    if artifact_type == PROVIDER_TARGET:
        return make_artifact_error(
            "tag refers directly to image manifest, but OpenTofu providers require an index manifest for"
            " multi-platform support",
            hint="push a multi-platform OCI index that lists this manifest, and point the version tag at that index",
        )
    if artifact_type:
        return make_artifact_error(f"unsupported OCI artifact type “{artifact_type[:_MAX_VALUE_LENGTH]}”; {_DIRECT}")
    if config_type:
        return make_artifact_error(f"{_DIRECT}. The image's `config.mediaType` is “{config_type[:_MAX_VALUE_LENGTH]}”")
    return make_artifact_error(_DIRECT)


def make_media_type_error(media_type: str) -> BadAnswerError:
    """Describe a tag that points to neither an index nor an image."""
    if media_type == OCI_DESCRIPTOR:
        return make_artifact_error(
            "the version tag points to an OCI descriptor (a reference to other content) instead of a "
            "provider's multi-platform index"
        )
    display_type = media_type[:_MAX_VALUE_LENGTH]
    return make_artifact_error(
        f"unsupported media type “{display_type}” for OCI index manifest, which should be “{OCI_INDEX}”"
    )


def make_missing_label_error(media_type: str) -> BadAnswerError:
    """Describe a container image that has no OpenTofu label."""
    description = f"The container image has no label {PACKAGE_LABEL}, so it is not intended for OpenTofu"
    if media_type == DOCKER_LIST:
        return make_artifact_error(f"unsupported media type “{DOCKER_LIST}” for OCI index manifest. {description}")
    if media_type in INDEXES:
        return make_artifact_error(f"the OCI index has no `artifactType`. {description}")
    return make_artifact_error(f"{_DIRECT}. {description}")


def find_label_error(value: str) -> BadAnswerError | None:
    """Return an error unless the label identifies a provider."""
    if value in _PROVIDER_LABELS:
        return None
    if value in _MODULE_LABELS:
        return make_artifact_error(
            f"this package is an OpenTofu module, not a provider: its label {PACKAGE_LABEL} is “{value}”"
        )
    return make_artifact_error(
        f"unknown package type “{value[:_MAX_VALUE_LENGTH]}” in the image label {PACKAGE_LABEL}, expected “provider”"
    )
