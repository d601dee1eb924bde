"""JSON models for non-GPG signatures."""

from __future__ import annotations

from typing import Annotated, Any, Self

from msgspec import Meta, Struct

from lockwarden.core.evidence.observations import ObservationKind, OtherSignature
from lockwarden.core.evidence.seen_signatures import SeenSignature
from lockwarden.core.reports.model.json_values import SourceId, Time, hashes_json, platform_json, time_json
from lockwarden.core.review.signers.other_signatures import OtherSigning
from lockwarden.core.values.signature_schemes import (
    EvidenceState,
    LogState,
    SignatureScheme,
    SignedKind,
    Signer,
)


class SignerJson(Struct, frozen=True, kw_only=True):
    """A signer whose signature is accepted."""

    scheme: SignatureScheme
    signer: str
    """The fingerprint in the scheme's own format, or the identity and its issuer."""

    @classmethod
    def of(cls, signer: Signer) -> Self:
        return cls(scheme=signer.scheme, signer=signer.name)


class IdentityJson(Struct, frozen=True, kw_only=True):
    """The signer's identity from a certificate. Missing values are empty strings."""

    issuer: str
    subject: str
    source_repository: str
    source_ref: str


class ClaimJson(Struct, frozen=True, kw_only=True):
    """A statement by the signer. It is signed but not otherwise verified."""

    name: str
    value: str


class OtherSignatureJson(Struct, frozen=True, kw_only=True):
    """A non-GPG signature and its verification result."""

    scheme: SignatureScheme
    signer: str
    """The signer's full name. For an unknown key, this is the signature's own unverified claim. May be empty."""
    identity: IdentityJson | None
    """Null for a key-based signature."""
    document_kind: SignedKind
    document_digest: str
    """The signed document's digest, as `sha256:` and 64 hex digits."""
    state: EvidenceState
    detail: str
    """Details of the state. May be empty."""
    signed_at: Time | None
    """The verified signing time, if any."""
    log: LogState
    claims: list[ClaimJson]
    found_at: str
    rule: str
    """The policy rule that lists the signer for this provider. If empty, the signature is not trusted."""

    @classmethod
    def of(cls, seen: SeenSignature) -> Self:
        return cls(**_members(seen))


class SignedOtherwiseJson(
    Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.SIGNED_OTHERWISE.value
):
    """A non-GPG signature covers a document that references the hash."""

    source: SourceId
    signature: OtherSignatureJson
    platform: Annotated[str, Meta(description="OS_ARCH.")] | None
    vouches: Annotated[bool, Meta(description="Whether this observation alone confirms the hash.")]
    refused: Annotated[str, Meta(description="Why the observation was rejected, or an empty string.")]

    @classmethod
    def of(cls, seen: OtherSignature) -> Self:
        return cls(
            source=seen.source,
            signature=OtherSignatureJson.of(seen.signature),
            platform=platform_json(seen.platform),
            vouches=seen.vouches,
            refused=seen.refused,
        )


class FoundSignatureJson(OtherSignatureJson, frozen=True, kw_only=True):
    """A non-GPG signature that a source publishes for a provider version."""

    address: str
    version: str
    source: str
    hashes: list[str]
    """The hashes that the signed document references, whether or not the signature is accepted."""

    @classmethod
    def of_signing(cls, signing: OtherSigning) -> Self:
        return cls(
            **_members(signing.signature),
            address=str(signing.address),
            version=str(signing.version),
            source=signing.source,
            hashes=hashes_json(signing.hashes),
        )


def _members(seen: SeenSignature) -> dict[str, Any]:
    signer = seen.signer
    identity = IdentityJson(
        issuer=signer.issuer,
        subject=signer.subject,
        source_repository=signer.source_repository,
        source_ref=signer.source_ref,
    )
    return {
        "scheme": seen.scheme,
        "signer": signer.name,
        "identity": identity if signer.subject else None,
        "document_kind": seen.document.kind,
        "document_digest": seen.document.digest,
        "state": seen.state,
        "detail": seen.detail,
        "signed_at": time_json(seen.signed_at),
        "log": seen.log,
        "claims": [ClaimJson(name=name, value=value) for name, value in seen.claims],
        "found_at": seen.found_at,
        "rule": seen.rule,
    }
