"""Value types for GPG keys and verification results.

`lockwarden.core.authentication.gpg` produces them, and `predict_client_result` determines what `init` would do.
"""

from datetime import datetime
from enum import Enum, StrEnum, auto
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.text.labels import LabelledEnum

DOCUMENT_MISMATCH: Final = "the signature does not match the signed file"


class SignatureState(LabelledEnum):
    """The result of verifying a signature against one key block.

    If several states apply, the first in the order used by `init` wins: bad, revoked, expired key, expired signature.
    """

    GOOD = "good", "good"
    EXPIRED_KEY = "expired key", "expired key"
    """The signature verifies, but its key or subkey has expired or is dated in the future."""
    EXPIRED_SIGNATURE = "expired signature", "expired signature"
    """The signature verifies, but has expired or is dated in the future."""
    REVOKED = "revoked key", "revoked key"
    """The signature verifies, but the key, the signing subkey or all user IDs are revoked."""
    BAD = "bad signature", "bad signature"
    """The issuer key is present, but the signature is not valid for this document."""
    UNKNOWN_ISSUER = "unknown issuer", "unknown issuer"
    """The issuer is not a signing key in this block. `init` tries the next block."""
    UNDECODABLE_KEY = "undecodable key", "unreadable key"
    UNDECODABLE_SIGNATURE = "undecodable signature", "unreadable signature"


class KeyState(LabelledEnum):
    """The current validity of a primary key. As in `init`, a future-dated key is treated as expired."""

    VALID = "valid", "valid"
    EXPIRED = "expired", "expired"
    REVOKED = "revoked", "revoked"


class KeyValidity(Struct, frozen=True, kw_only=True):
    """The validity of a primary key or subkey, as declared by one copy of the key."""

    primary: str
    fingerprint: str
    self_signed_at: datetime
    expires: datetime | None
    revoked: bool = False


class KeySeen(Struct, frozen=True, kw_only=True):
    """A primary key served by a source. Its user IDs do not prove who owns it."""

    fingerprint: str
    """The full fingerprint in upper-case hex."""
    key_id: str
    """The last 16 digits of the fingerprint, as printed by `init`."""
    user_ids: tuple[str, ...]
    algorithm: str
    """Algorithm and size in the usual short form: `rsa4096`, `ed25519`, `nistp256`."""
    created: datetime | None
    expires: datetime | None
    state: KeyState
    signing_subkeys: tuple[str, ...] = ()
    """Fingerprints of the signing subkeys, including expired and revoked ones."""
    armor: str = ""
    """The key block exactly as served."""
    notes: tuple[str, ...] = ()
    """Messages about parts of the key that were omitted."""
    validity: tuple[KeyValidity, ...] = ()
    """The primary key first, then its subkeys."""


class KeyEvaluation(Struct, frozen=True, kw_only=True):
    """The result of verifying a signature against one key block."""

    position: int
    """The block's index in the response. `init` stops at the first conclusive block."""
    state: SignatureState
    keys: tuple[KeySeen, ...] = ()
    """The primary keys in the block, with the issuer first if it was found."""
    fingerprint: str = ""
    """The primary key's fingerprint, when the issuer was found in this block."""
    signing_fingerprint: str = ""
    """The fingerprint of the key or subkey that made the signature, when the issuer was found."""
    signed_at: datetime | None = None
    """The time that the signature claims."""
    valid_when_signed: bool = False
    """Whether the signature verifies and both the signing and primary key were valid at `signed_at`.

    The signer can claim any time.
    """
    detail: str = ""
    """An optional explanation, such as the revocation reason, expiry date or decoding error."""
    signed_after_expiry: bool = False
    """The signature is valid and not future-dated, but newer than the key's expiry. Typical of an outdated key copy."""
    signature_expiry: str = ""
    """Describes the signature's own expiry, if it has passed. Renewing the key does not extend a signature."""
    served_state: SignatureState | None = None
    """The state under this block alone, if another copy of the key was applied."""

    @property
    def client_state(self) -> SignatureState:
        """The state that a client sees. Clients do not merge copies of a key."""
        return self.served_state or self.state

    @property
    def key_id(self) -> str:
        """The primary key's 16-digit ID, or the empty string."""
        return self.fingerprint[-16:]

    @property
    def is_accepted(self) -> bool:
        """Whether the signature is accepted. As in the clients, expiry alone does not reject it."""
        match self.state:
            case SignatureState.GOOD:
                return True
            case SignatureState.EXPIRED_KEY | SignatureState.EXPIRED_SIGNATURE:
                return self.valid_when_signed or self.signed_after_expiry
            case (
                SignatureState.REVOKED
                | SignatureState.BAD
                | SignatureState.UNKNOWN_ISSUER
                | SignatureState.UNDECODABLE_KEY
                | SignatureState.UNDECODABLE_SIGNATURE
            ):
                return False
            case never:
                assert_never(never)


class SignatureReport(Struct, frozen=True, kw_only=True):
    """The results of verifying one detached signature against all of a source's keys."""

    judgements: tuple[KeyEvaluation, ...]
    """One result per key block, in response order. Empty if the source has no keys."""
    issuers: tuple[str, ...] = ()
    """The claimed issuers, as fingerprints or, failing that, 16-digit key IDs."""
    digest_algorithms: tuple[str, ...] = ()
    """The digest of each signature in the file, such as `sha512`; `sha1` and `md5` are weak."""

    @property
    def accepted_evaluations(self) -> tuple[KeyEvaluation, ...]:
        """Every result that authenticates the document, including those that `init` would never reach."""
        return tuple(evaluation for evaluation in self.judgements if evaluation.is_accepted)


class ConclusionKind(StrEnum):
    """The outcome of signature verification in `init`."""

    ACCEPTED = "accepted"
    SKIPPED = "skipped"
    REFUSED = "refused"


class Conclusion(Struct, frozen=True, kw_only=True):
    """How `init` would handle the same signature and keys."""

    kind: ConclusionKind
    key_id: str = ""
    """The primary key ID that `init` prints on success."""
    expired: bool = False
    """Whether an expired key or signature was accepted."""
    reason: str = ""
    """Why the signature was rejected or verification was skipped."""


def predict_client_result(report: SignatureReport, *, host: str, settings: ClientSettings) -> Conclusion:
    """Determine how `init` would handle a signature for a provider on `host`, trying each key in order.

    OpenTofu skips verification if its own registry has no key, unless validation is enforced. Terraform never skips it.
    OpenTofu falls back to an expired key or signature if no later key is good. Terraform accepts an expired key
    immediately and rejects an expired signature. Any other failure except an unknown issuer is final.
    """
    if not report.judgements:
        kind = ConclusionKind.SKIPPED if settings.accepts_unsigned(host) else ConclusionKind.REFUSED
        return Conclusion(kind=kind, reason="the registry lists no signing key")
    expired: KeyEvaluation | None = None
    for evaluation in report.judgements:
        match _get_next_step(evaluation.client_state, settings.client):
            case _Step.ACCEPT:
                is_expired = evaluation.client_state is not SignatureState.GOOD
                return Conclusion(kind=ConclusionKind.ACCEPTED, key_id=evaluation.key_id, expired=is_expired)
            case _Step.REMEMBER:
                expired = expired or evaluation
            case _Step.NEXT:
                pass
            case _Step.REFUSE:
                return Conclusion(kind=ConclusionKind.REFUSED, reason=_describe_rejection(evaluation))
            case never:
                assert_never(never)
    if expired is None:
        return Conclusion(
            kind=ConclusionKind.REFUSED,
            reason="the signature was not made by any of the registry's keys (unknown issuer)",
        )
    if settings.enforce_expiration:
        return Conclusion(
            kind=ConclusionKind.REFUSED,
            reason=f"the {expired.client_state.label} is rejected because `OPENTOFU_ENFORCE_GPG_EXPIRATION` is enabled",
        )
    return Conclusion(kind=ConclusionKind.ACCEPTED, key_id=expired.key_id, expired=True)


class _Step(Enum):
    """What `init` does after trying a key block."""

    ACCEPT = auto()
    REMEMBER = auto()
    NEXT = auto()
    REFUSE = auto()


def _get_next_step(state: SignatureState, client: Client) -> _Step:
    match state:
        case SignatureState.GOOD:
            return _Step.ACCEPT
        case SignatureState.UNKNOWN_ISSUER:
            return _Step.NEXT
        case SignatureState.EXPIRED_KEY:
            return _Step.REMEMBER if client is Client.OPENTOFU else _Step.ACCEPT
        case SignatureState.EXPIRED_SIGNATURE:
            return _Step.REMEMBER if client is Client.OPENTOFU else _Step.REFUSE
        case (
            SignatureState.REVOKED
            | SignatureState.BAD
            | SignatureState.UNDECODABLE_KEY
            | SignatureState.UNDECODABLE_SIGNATURE
        ):
            return _Step.REFUSE
        case never:
            assert_never(never)


def _describe_rejection(evaluation: KeyEvaluation) -> str:
    detail = f" ({evaluation.detail})" if evaluation.detail else ""
    return (
        "the signature could not be verified with the registry's signing key number "
        f"{evaluation.position + 1}: {evaluation.client_state.label}{detail}"
    )
