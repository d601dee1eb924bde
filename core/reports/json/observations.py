"""JSON models for observations, the individual pieces of evidence about a hash."""

from __future__ import annotations

from typing import Annotated, Literal, Self, assert_never

from msgspec import UNSET, Meta, Struct, UnsetType

from lockwarden.core.evidence.observations import (
    Basis,
    ComputedLocally,
    ListedByMirror,
    ListShape,
    Observation,
    ObservationKind,
    OtherSignature,
    ReportedByRegistry,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.reports.json.signatures import SignedOtherwiseJson
from lockwarden.core.reports.model.json_values import (
    DocumentJson,
    HexDigits,
    SourceId,
    Time,
    hash_json,
    platform_json,
    time_json,
)
from lockwarden.core.values.signing_keys import SignatureState

OsArch = Annotated[str, Meta(description="OS_ARCH.")]
Vouches = Annotated[bool, Meta(description="Whether this observation alone confirms the hash.")]
Refused = Annotated[str, Meta(description="Why the observation was rejected, or an empty string.")]


class SignedByJson(Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.SIGNED_BY.value):
    """A GPG signature covers a document that lists the hash."""

    source: SourceId
    scheme: Literal["gpg"]
    document: DocumentJson
    line: int | None
    file_name: str
    fingerprint: HexDigits
    signing_fingerprint: HexDigits
    """The fingerprint of the key or subkey that made the signature."""
    state: SignatureState
    valid_when_signed: bool
    signed_at: Time | None
    platform: OsArch | None
    vouches: Vouches
    refused: Refused

    @classmethod
    def of(cls, seen: SignedBy) -> Self:
        return cls(
            source=seen.source,
            scheme="gpg",
            document=DocumentJson.of(seen.document),
            line=seen.line,
            file_name=seen.file_name,
            fingerprint=seen.fingerprint,
            signing_fingerprint=seen.signing_fingerprint,
            state=seen.state,
            valid_when_signed=seen.valid_when_signed,
            signed_at=time_json(seen.signed_at),
            platform=platform_json(seen.platform),
            vouches=seen.vouches,
            refused=seen.refused,
        )


class ReportedByRegistryJson(
    Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.REPORTED_BY_REGISTRY.value
):
    """The origin registry lists the hash."""

    source: SourceId
    document: DocumentJson
    shape: ListShape
    line: int | None
    file_name: str
    platform: OsArch | None
    vouches: Vouches
    refused: Refused

    @classmethod
    def of(cls, seen: ReportedByRegistry) -> Self:
        return cls(
            source=seen.source,
            document=DocumentJson.of(seen.document),
            shape=seen.shape,
            line=seen.line,
            file_name=seen.file_name,
            platform=platform_json(seen.platform),
            vouches=seen.vouches,
            refused=seen.refused,
        )


class _OnMirrorsListJson(Struct, frozen=True, kw_only=True):
    """A hash listed by a mirror."""

    source: SourceId
    document: DocumentJson
    platform: OsArch | None
    vouches: Vouches
    refused: Refused

    @classmethod
    def of(cls, seen: ReportedByTrustedMirror | ListedByMirror) -> Self:
        return cls(
            source=seen.source,
            document=DocumentJson.of(seen.document),
            platform=platform_json(seen.platform),
            vouches=seen.vouches,
            refused=seen.refused,
        )


class ReportedByTrustedMirrorJson(
    _OnMirrorsListJson, frozen=True, tag_field="kind", tag=ObservationKind.REPORTED_BY_TRUSTED_MIRROR.value
):
    """A trusted mirror lists the hash, and at least one hash in its list matched a package."""


class ListedByMirrorJson(_OnMirrorsListJson, frozen=True, tag_field="kind", tag=ObservationKind.LISTED_BY_MIRROR.value):
    """A mirror lists the hash. This does not confirm it."""


class ComputedLocallyJson(
    Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.COMPUTED_LOCALLY.value
):
    """The hash was computed locally from a package."""

    source: SourceId
    basis: Basis
    location: str
    package_zh: str | None
    computed_on: str | None
    """When the cached hash was computed. Null if the package was hashed during this audit."""
    platform: OsArch | None
    vouches: Vouches
    refused: Refused
    recorded: bool | UnsetType = UNSET
    """True if the hash was computed by the creator of an evidence bundle. Otherwise absent."""

    @classmethod
    def of(cls, seen: ComputedLocally) -> Self:
        return cls(
            source=seen.source,
            basis=seen.basis,
            location=seen.location,
            package_zh=hash_json(seen.package_zh),
            computed_on=time_json(seen.computed_on),
            platform=platform_json(seen.platform),
            vouches=seen.vouches,
            refused=seen.refused,
            recorded=True if seen.recorded else UNSET,
        )


ObservationJson = Annotated[
    SignedByJson
    | ReportedByRegistryJson
    | ReportedByTrustedMirrorJson
    | ListedByMirrorJson
    | ComputedLocallyJson
    | SignedOtherwiseJson,
    Meta(description="One piece of evidence about a hash."),
]


def observation_json(seen: Observation) -> ObservationJson:
    match seen:
        case SignedBy():
            return SignedByJson.of(seen)
        case ReportedByRegistry():
            return ReportedByRegistryJson.of(seen)
        case ReportedByTrustedMirror():
            return ReportedByTrustedMirrorJson.of(seen)
        case ListedByMirror():
            return ListedByMirrorJson.of(seen)
        case ComputedLocally():
            return ComputedLocallyJson.of(seen)
        case OtherSignature():
            return SignedOtherwiseJson.of(seen)
        case _:
            assert_never(seen)
