"""JSON models for observations, the individual pieces of evidence about a hash."""

from typing import Annotated, Literal, Self, assert_never

from msgspec import UNSET, Meta, Struct, UnsetType

from lockwarden.core.authentication.evidence.observations import (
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
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.reports.json.signatures import SignedOtherwiseJson
from lockwarden.core.reports.model.json_values import (
    DocumentJson,
    HexDigits,
    SourceId,
    Time,
    encode_hash,
    encode_platform,
    encode_time,
)

OsArch = Annotated[str, Meta(description="A platform, such as linux_amd64.")]
Vouches = Annotated[bool, Meta(description="Whether this evidence alone confirms the hash.")]
Refused = Annotated[str, Meta(description="Why this evidence for the hash was rejected, or an empty string.")]


class SignedByJson(Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.SIGNED_BY.value):
    """The hash is listed in a checksum file that has a GPG signature. `state` says whether the signature is valid."""

    source: SourceId
    scheme: Literal["gpg"]
    document: DocumentJson
    line: int | None
    file_name: str
    fingerprint: HexDigits
    signing_fingerprint: HexDigits
    """The fingerprint of the key or subkey that made the signature."""
    key_from_policy: bool
    """Whether the registry has no key, so that a pin's `public_key` was used. `init` then verifies no signature."""
    state: SignatureState
    valid_when_signed: bool
    signed_at: Time | None
    platform: OsArch | None
    vouches: Vouches
    refused: Refused

    @classmethod
    def from_model(cls, observation: SignedBy) -> Self:
        return cls(
            source=observation.source,
            scheme="gpg",
            document=DocumentJson.from_document(observation.document),
            line=observation.line,
            file_name=observation.file_name,
            fingerprint=observation.fingerprint,
            signing_fingerprint=observation.signing_fingerprint,
            key_from_policy=observation.is_key_from_policy,
            state=observation.state,
            valid_when_signed=observation.valid_when_signed,
            signed_at=encode_time(observation.signed_at),
            platform=encode_platform(observation.platform),
            vouches=observation.vouches,
            refused=observation.refused,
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
    def from_model(cls, observation: ReportedByRegistry) -> Self:
        return cls(
            source=observation.source,
            document=DocumentJson.from_document(observation.document),
            shape=observation.shape,
            line=observation.line,
            file_name=observation.file_name,
            platform=encode_platform(observation.platform),
            vouches=observation.vouches,
            refused=observation.refused,
        )


class _OnMirrorsListJson(Struct, frozen=True, kw_only=True):
    """A hash listed by a mirror."""

    source: SourceId
    document: DocumentJson
    platform: OsArch | None
    vouches: Vouches
    refused: Refused

    @classmethod
    def from_model(cls, observation: ReportedByTrustedMirror | ListedByMirror) -> Self:
        return cls(
            source=observation.source,
            document=DocumentJson.from_document(observation.document),
            platform=encode_platform(observation.platform),
            vouches=observation.vouches,
            refused=observation.refused,
        )


class ReportedByTrustedMirrorJson(
    _OnMirrorsListJson, frozen=True, tag_field="kind", tag=ObservationKind.REPORTED_BY_TRUSTED_MIRROR.value
):
    """A trusted mirror lists the hash, and at least one hash in its list matched a package."""


class ListedByMirrorJson(_OnMirrorsListJson, frozen=True, tag_field="kind", tag=ObservationKind.LISTED_BY_MIRROR.value):
    """A mirror lists the hash. A listing alone does not confirm the hash."""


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
    def from_model(cls, observation: ComputedLocally) -> Self:
        return cls(
            source=observation.source,
            basis=observation.basis,
            location=observation.location,
            package_zh=encode_hash(observation.package_zh),
            computed_on=encode_time(observation.computed_on),
            platform=encode_platform(observation.platform),
            vouches=observation.vouches,
            refused=observation.refused,
            recorded=True if observation.recorded else UNSET,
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


def convert_observation(observation: Observation) -> ObservationJson:
    match observation:
        case SignedBy():
            return SignedByJson.from_model(observation)
        case ReportedByRegistry():
            return ReportedByRegistryJson.from_model(observation)
        case ReportedByTrustedMirror():
            return ReportedByTrustedMirrorJson.from_model(observation)
        case ListedByMirror():
            return ListedByMirrorJson.from_model(observation)
        case ComputedLocally():
            return ComputedLocallyJson.from_model(observation)
        case OtherSignature():
            return SignedOtherwiseJson.from_model(observation)
        case _:
            assert_never(observation)
