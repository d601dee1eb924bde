"""JSON models for non-GPG signatures."""

from typing import Annotated, Any, Self

from msgspec import Meta, Struct

from lockwarden.core.authentication.evidence.observations import ObservationKind, OtherSignature
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme, SignedKind, Signer
from lockwarden.core.reports.model.json_values import SourceId, Time, encode_hashes, encode_platform, encode_time
from lockwarden.core.review.signers.other_signatures import OtherSigning


class SignerJson(Struct, frozen=True, kw_only=True):
    """A signer whose signature is accepted."""

    scheme: SignatureScheme
    signer: str
    """The signing key's fingerprint or, for a keyless signature, the certificate's identity and issuer."""

    @classmethod
    def from_model(cls, signer: Signer) -> Self:
        return cls(scheme=signer.scheme, signer=signer.name)


class IdentityJson(Struct, frozen=True, kw_only=True):
    """The signer's identity from a certificate. Missing values are empty strings."""

    issuer: str
    subject: str
    source_repository: str
    source_ref: str


class ClaimJson(Struct, frozen=True, kw_only=True):
    """A name and value that the signer included in the signed data. Lockwarden does not check that it is true."""

    name: str
    value: str


class OtherSignatureJson(Struct, frozen=True, kw_only=True):
    """A non-GPG signature and its verification result."""

    scheme: SignatureScheme
    signer: str
    """The signer's key or identity. For an unknown key, it is copied from the signature unverified. May be empty."""
    identity: IdentityJson | None
    """The identity in the signing certificate. Null if the signature was made with a plain key."""
    document_kind: SignedKind
    document_digest: str
    """The digest of the signed file or manifest, as `sha256:` and 64 hex digits."""
    state: EvidenceState
    detail: str
    """Details of the signature check, such as why verification failed. May be empty."""
    signed_at: Time | None
    """The verified signing time, if any."""
    log: LogState
    claims: list[ClaimJson]
    found_at: str
    rule: str
    """The policy rule that lists the signer for this provider. If empty, the signature is not trusted."""

    @classmethod
    def from_model(cls, signature: SeenSignature) -> Self:
        return cls(**_collect_fields(signature))


class SignedOtherwiseJson(
    Struct, frozen=True, kw_only=True, tag_field="kind", tag=ObservationKind.SIGNED_OTHERWISE.value
):
    """A non-GPG signature covers the package, or a checksum file or manifest that refers to the hash."""

    source: SourceId
    signature: OtherSignatureJson
    platform: Annotated[str, Meta(description="A platform, such as linux_amd64.")] | None
    vouches: Annotated[bool, Meta(description="Whether this signature is enough to confirm the hash.")]
    refused: Annotated[
        str, Meta(description="Why this signature was rejected for the hash. Empty if it was not rejected.")
    ]

    @classmethod
    def from_model(cls, observation: OtherSignature) -> Self:
        return cls(
            source=observation.source,
            signature=OtherSignatureJson.from_model(observation.signature),
            platform=encode_platform(observation.platform),
            vouches=observation.vouches,
            refused=observation.refused,
        )


class FoundSignatureJson(OtherSignatureJson, frozen=True, kw_only=True):
    """A non-GPG signature that a source publishes for a provider version."""

    address: str
    version: str
    source: str
    hashes: list[str]
    """The hashes that the signature refers to, whether or not the signature is accepted."""

    @classmethod
    def from_signing(cls, signing: OtherSigning) -> Self:
        return cls(
            **_collect_fields(signing.signature),
            address=str(signing.address),
            version=str(signing.version),
            source=signing.source,
            hashes=encode_hashes(signing.hashes),
        )


def _collect_fields(signature: SeenSignature) -> dict[str, Any]:
    signer = signature.signer
    identity = IdentityJson(
        issuer=signer.issuer,
        subject=signer.subject,
        source_repository=signer.source_repository,
        source_ref=signer.source_ref,
    )
    return {
        "scheme": signature.scheme,
        "signer": signer.name,
        "identity": identity if signer.subject else None,
        "document_kind": signature.document.kind,
        "document_digest": signature.document.digest,
        "state": signature.state,
        "detail": signature.detail,
        "signed_at": encode_time(signature.signed_at),
        "log": signature.log,
        "claims": [ClaimJson(name=name, value=value) for name, value in signature.claims],
        "found_at": signature.found_at,
        "rule": signature.rule,
    }
