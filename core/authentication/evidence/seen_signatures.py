"""Non-GPG signatures found at a source, and their verification state.

Sources only parse signatures, because the keys come from the policy. Until the policy is applied, a well-formed
signature has the state NO_KNOWN_KEY and carries the data to verify.
"""

from datetime import datetime
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.keys.schemes import (
    EvidenceState,
    LogState,
    SignatureScheme,
    SignedDocument,
    SignedKind,
    Signer,
)

_UNBOUND: Final = frozenset({SignedKind.OCI_INDEX, SignedKind.OCI_MANIFEST})
"""Documents whose signature stays valid when they are copied to another repository or retagged."""


class MaterialKind(StrEnum):
    """How a signature has to be verified."""

    KEY = "key"
    """By a public key, over the signed bytes."""
    IDENTITY_BUNDLE = "identity bundle"
    """A Sigstore bundle with a certificate, over a document with a known digest or a statement that names it."""


class SignatureMaterial(Struct, frozen=True, kw_only=True):
    """The data needed to verify a signature once keys are available."""

    kind: MaterialKind
    signed: bytes
    """The signed bytes for KEY, or the bundle itself for IDENTITY_BUNDLE."""
    signature: bytes = b""
    hint: str = ""
    """The claimed key fingerprint (`sha256:...`). It is unsigned, so it only orders the keys to try."""
    after: EvidenceState = EvidenceState.GOOD
    """The state to use if the signature verifies. The signed payload may describe a different artifact."""
    after_detail: str = ""


class SeenSignature(Struct, frozen=True, kw_only=True):
    """A signature and its verification result."""

    scheme: SignatureScheme
    signer: Signer
    """Self-declared until a known key verifies the signature."""
    document: SignedDocument
    state: EvidenceState
    detail: str = ""
    """Short reason for the state, if any."""
    signed_at: datetime | None = None
    """The time proven by a transparency log or timestamp authority, if any."""
    log: LogState = LogState.NONE
    claims: tuple[tuple[str, str], ...] = ()
    """Additional claims by the signer. They are signed but not verified."""
    found_at: str = ""
    rule: str = ""
    """The policy rule that trusts the signer for this provider. Required for acceptance."""
    material: SignatureMaterial | None = None

    @property
    def counts(self) -> bool:
        """Whether the signature is good and the policy trusts its signer for this provider."""
        return self.state is EvidenceState.GOOD and bool(self.rule)


def describe_other_signature(seen: SeenSignature) -> str:
    """Describe the verification result of a non-GPG signature."""
    document = seen.document.name or str(seen.document.kind)
    signer = seen.signer.label
    date = f" on {seen.signed_at:%Y-%m-%d}" if seen.signed_at else ""
    detail = f": {seen.detail}" if seen.detail else ""
    if seen.state is EvidenceState.GOOD:
        untrusted = "" if seen.rule else ". The policy does not trust this signer for this provider"
        if seen.document.kind in _UNBOUND:
            document = f"{document}, which does not identify the provider or version,"
        return f"{document} is signed{date} by {signer} ({seen.scheme}){untrusted}{detail}"
    if seen.state is EvidenceState.NO_KNOWN_KEY:
        attribution = f" claiming to be {signer}" if signer else ""
        return f"{document} has an unverified {seen.scheme} signature from an unknown key{attribution}{detail}"
    attribution = f" by {signer}" if signer else ""
    return f"the {seen.scheme} signature{attribution} on {document} is not accepted ({seen.state.label}){detail}"


def list_signature_evidence(seen: SeenSignature) -> tuple[str, ...]:
    claims = tuple(f"the signer claims {name}: {value}" for name, value in seen.claims)
    proven = "verified timestamp" if seen.signed_at else "no verified timestamp"
    return (
        *((seen.signer.label,) if seen.signer.label else ()),
        f"{seen.document.kind} {seen.document.digest}",
        f"signature found at {seen.found_at}",
        f"transparency log: {seen.log.label}, {proven}",
        *claims,
    )
