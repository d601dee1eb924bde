"""Evaluates a signature from gpg's status lines and the key's metadata, without I/O.

Checks run in the same order as in `init`: cryptographic validity, revocation, key expiry, signature expiry.
"""

from collections.abc import Iterator
from datetime import datetime
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.gpg.blocks import KeyBlock
from lockwarden.core.authentication.gpg.colons import Certificate, KeyFacts, read_time
from lockwarden.core.authentication.gpg.detached import DetachedSignatures
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.seen import describe_key
from lockwarden.core.authentication.gpg.signature_packets import (
    SignaturePacket,
    find_unsupported_subpacket,
    read_embedded_signature,
)
from lockwarden.core.authentication.gpg.status import StatusLog
from lockwarden.core.authentication.keys.signing_keys import DOCUMENT_MISMATCH, KeyEvaluation, SignatureState

_DOCUMENT_KINDS: Final = (0, 1)
_CHECKED_VERSION: Final = 4


class DecidingSignature(Struct, frozen=True, kw_only=True):
    """The signature selected for a key block, and its issuing key."""

    signature: SignaturePacket
    certificate: Certificate
    key: KeyFacts


class Undecided(Struct, frozen=True, kw_only=True):
    """No signature in the file can be checked against this key block."""

    state: SignatureState
    detail: str


def select_signature(signatures: DetachedSignatures, block: KeyBlock) -> DecidingSignature | Undecided:
    """Select the first signature issued by a signing key in the block. Like `init`, ignore the others."""
    reasons = list(signatures.skipped)
    for signature in signatures.readable:
        if not signature.key_id:
            return Undecided(
                state=SignatureState.UNDECODABLE_SIGNATURE,
                detail="the signature does not say which key made it (no issuer key ID)",
            )
        issuer = block.find_key(signature.key_id)
        if issuer is None:
            if signature.version != _CHECKED_VERSION:
                reasons.append(f"OpenPGP version {signature.version} signatures are not supported")
            continue
        certificate, key = issuer
        if signature.version != _CHECKED_VERSION:
            detail = f"the signature uses OpenPGP version {signature.version}, but its signing key uses another version"
            return Undecided(state=SignatureState.UNDECODABLE_SIGNATURE, detail=detail)
        if not block.may_sign(key):
            reasons.append(f"key {key.fingerprint} is not a signing key")
            continue
        if signature.kind not in _DOCUMENT_KINDS:
            detail = f"the signature is not a file signature (it has OpenPGP signature type 0x{signature.kind:02x})"
            return Undecided(state=SignatureState.UNDECODABLE_SIGNATURE, detail=detail)
        return DecidingSignature(signature=signature, certificate=certificate, key=key)
    if signatures.defect:
        return Undecided(state=SignatureState.UNDECODABLE_SIGNATURE, detail=signatures.defect)
    if not signatures.readable and not signatures.skipped:
        reasons.append("the signature file is empty")
    return Undecided(state=SignatureState.UNKNOWN_ISSUER, detail="; ".join(reasons))


def evaluate_signature(
    candidate: DecidingSignature,
    log: StatusLog,
    block: KeyBlock,
    *,
    position: int,
    now: datetime,
    limits: SignatureLimits,
) -> KeyEvaluation:
    """Interpret gpg's verification of the selected signature as of `now`."""
    valid = _find_valid_signature(log, candidate)
    signed_at = candidate.signature.created or (valid.signed_at if valid else None)
    state, detail = _determine_state(candidate, log, valid, block, now)
    primary, key = candidate.certificate.primary, candidate.key
    issuer = candidate.certificate
    others = (certificate for certificate in block.certificates if certificate is not issuer)
    expiry = candidate.signature.expires
    return KeyEvaluation(
        position=position,
        state=state,
        keys=tuple(describe_key(certificate, block, now=now, limits=limits) for certificate in (issuer, *others)),
        fingerprint=primary.fingerprint,
        signing_fingerprint=key.fingerprint,
        signed_at=signed_at,
        valid_when_signed=valid is not None
        and signed_at is not None
        and signed_at <= now
        and primary.valid_at(signed_at)
        and key.valid_at(signed_at),
        detail=detail,
        signed_after_expiry=state is SignatureState.EXPIRED_KEY and _is_signed_after_expiry(candidate, signed_at, now),
        signature_expiry=f"the signature expired on {expiry:%Y-%m-%d}" if expiry and expiry <= now else "",
    )


def _is_signed_after_expiry(candidate: DecidingSignature, signed_at: datetime | None, now: datetime) -> bool:
    keys = (candidate.certificate.primary, candidate.key)
    if signed_at is None or signed_at > now or any(key.created and key.created > now for key in keys):
        return False
    return any(key.expires and key.expires <= signed_at for key in keys)


class _ValidSignature(Struct, frozen=True, kw_only=True):
    """A signature that gpg found cryptographically valid. Its key may still be expired or revoked."""

    signed_at: datetime | None
    expires: datetime | None


def _find_valid_signature(log: StatusLog, candidate: DecidingSignature) -> _ValidSignature | None:
    """Parse the VALIDSIG line for the selected key, if there is one."""
    for fields in log.values("VALIDSIG"):
        if (
            len(fields) >= 10
            and fields[0] == candidate.key.fingerprint
            and fields[9] == candidate.certificate.primary.fingerprint
        ):
            return _ValidSignature(signed_at=read_time(fields[2]), expires=read_time(fields[3]))
    return None


def _determine_state(
    candidate: DecidingSignature, log: StatusLog, valid: _ValidSignature | None, block: KeyBlock, now: datetime
) -> tuple[SignatureState, str]:
    if candidate.signature.critical_notation:
        return SignatureState.BAD, "the signature requires an unsupported OpenPGP extension (a critical notation)"
    if valid is None:
        return _explain_failure(log, candidate.signature)
    if revoked := _check_revocation(candidate, block):
        return SignatureState.REVOKED, revoked
    if log.has("REVKEYSIG"):
        return SignatureState.REVOKED, "no reason given"
    if expired := _check_key_expiry(candidate, now):
        return SignatureState.EXPIRED_KEY, expired
    if log.has("EXPKEYSIG"):
        return SignatureState.EXPIRED_KEY, ""
    if stale := _check_self_signature_expiry(candidate, block, now):
        return SignatureState.EXPIRED_SIGNATURE, stale
    packet = candidate.signature
    if any(timestamp is not None and timestamp > now for timestamp in (valid.signed_at, packet.created)):
        return SignatureState.EXPIRED_SIGNATURE, "the signature is dated in the future"
    expires = min((timestamp for timestamp in (valid.expires, packet.expires) if timestamp is not None), default=None)
    if log.has("EXPSIG") or (expires is not None and expires <= now):
        return SignatureState.EXPIRED_SIGNATURE, f"the signature expired on {expires:%Y-%m-%d}" if expires else ""
    if not log.has("GOODSIG"):
        return SignatureState.BAD, "the signature is treated as invalid because gpg did not report it as good"
    return SignatureState.GOOD, _check_creation_order(candidate, valid)


def _explain_failure(log: StatusLog, signature: SignaturePacket) -> tuple[SignatureState, str]:
    """Classify a signature that gpg rejected or could not check."""
    if log.has("BADSIG"):
        if (unknown := find_unsupported_subpacket(signature)) is not None:
            return (
                SignatureState.UNDECODABLE_SIGNATURE,
                f"the signature requires an OpenPGP feature that gpg does not support (critical subpacket {unknown})",
            )
        return SignatureState.BAD, DOCUMENT_MISMATCH
    if log.has("NO_PUBKEY"):
        return SignatureState.BAD, "the signature is inconsistent: it names conflicting keys as its signer"
    if log.has("NODATA", "UNEXPECTED"):
        return SignatureState.UNDECODABLE_SIGNATURE, "gpg cannot read the signature"
    code = next((fields[5] for fields in log.values("ERRSIG") if len(fields) > 5), "")
    return (
        SignatureState.UNDECODABLE_SIGNATURE,
        f"gpg cannot check the signature (error {code})" if code else "gpg cannot check the signature",
    )


def _check_revocation(candidate: DecidingSignature, block: KeyBlock) -> str:
    primary, key = candidate.certificate.primary, candidate.key
    if primary.revoked:
        return block.revocation(primary.fingerprint) or "no reason given"
    if key.revoked:
        return f"subkey {key.fingerprint}: {block.revocation(key.fingerprint) or 'no reason given'}"
    if candidate.certificate.user_ids and not candidate.certificate.valid_user_ids:
        return "all of the signing key's user IDs are revoked"
    return ""


def _check_key_expiry(candidate: DecidingSignature, now: datetime) -> str:
    for name, key in _label_keys(candidate):
        if key.expires is not None and key.expires <= now:
            return f"{name} expired on {key.expires:%Y-%m-%d}"
        if key.created is not None and key.created > now:
            return f"{name} has a creation date in the future ({key.created:%Y-%m-%d})"
    return ""


def _check_self_signature_expiry(candidate: DecidingSignature, block: KeyBlock, now: datetime) -> str:
    """Check the dates of self-signatures as `init` does. gpg falls back to an older self-signature instead."""
    for name, key in _label_keys(candidate):
        self_signature = block.get_self_signature(key.fingerprint)
        for packet in () if self_signature is None else (self_signature, read_embedded_signature(self_signature)):
            if packet is not None and packet.expires is not None and packet.expires <= now:
                return f"the self-signature of {name} expired on {packet.expires:%Y-%m-%d}"
            if packet is not None and packet.created is not None and packet.created > now:
                return f"the self-signature of {name} is dated in the future"
    return ""


def _check_creation_order(candidate: DecidingSignature, valid: _ValidSignature) -> str:
    for name, key in _label_keys(candidate):
        if valid.signed_at is not None and key.created is not None and valid.signed_at < key.created:
            return f"the signature is dated before {name} was created"
    return ""


def _label_keys(candidate: DecidingSignature) -> Iterator[tuple[str, KeyFacts]]:
    yield "the key", candidate.certificate.primary
    if candidate.key is not candidate.certificate.primary:
        yield f"subkey {candidate.key.fingerprint}", candidate.key
