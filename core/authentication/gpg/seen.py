"""Summarises a signing key for display and reports."""

from collections.abc import Iterator
from datetime import datetime

from lockwarden.core.authentication.gpg.blocks import KeyBlock
from lockwarden.core.authentication.gpg.colons import Certificate
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState, KeyValidity


def describe_key(certificate: Certificate, block: KeyBlock, *, now: datetime, limits: SignatureLimits) -> KeySeen:
    """Describe a key, noting anything truncated or omitted. Text from the key is not escaped."""
    primary = certificate.primary
    user_ids, notes = _format_user_ids(certificate, limits)
    return KeySeen(
        fingerprint=primary.fingerprint,
        key_id=primary.fingerprint[-16:],
        user_ids=user_ids,
        algorithm=primary.algorithm,
        created=primary.created,
        expires=primary.expires,
        state=_get_key_state(certificate, now),
        signing_subkeys=tuple(key.fingerprint for key in certificate.subkeys if block.may_sign(key)),
        armor=block.armor,
        notes=(*notes, *_describe_omissions(certificate, block)),
        validity=tuple(_read_validity(certificate)),
    )


def _read_validity(certificate: Certificate) -> Iterator[KeyValidity]:
    for key in (certificate.primary, *certificate.subkeys):
        if self_signed_at := key.self_signed_at or key.created:
            yield KeyValidity(
                primary=certificate.primary.fingerprint,
                fingerprint=key.fingerprint,
                self_signed_at=self_signed_at,
                expires=key.expires,
                revoked=key.revoked,
            )


def _get_key_state(certificate: Certificate, now: datetime) -> KeyState:
    if certificate.primary.revoked:
        return KeyState.REVOKED
    return KeyState.VALID if certificate.primary.valid_at(now) else KeyState.EXPIRED


def _format_user_ids(certificate: Certificate, limits: SignatureLimits) -> tuple[tuple[str, ...], list[str]]:
    notes: list[str] = []
    user_ids: list[str] = []
    for number, user_id in enumerate(certificate.user_ids[: limits.user_ids], start=1):
        if len(user_id) > limits.user_id_bytes:
            notes.append(
                f"user ID {number} is too long to show in full ({limits.user_id_bytes} of {len(user_id)} bytes shown)"
            )
        user_ids.append(user_id[: limits.user_id_bytes].decode("utf-8", "backslashreplace"))
    if (omitted := len(certificate.user_ids) - limits.user_ids) > 0:
        notes.append(f"only the first {limits.user_ids} user IDs are shown ({omitted} omitted)")
    return tuple(user_ids), notes


def _describe_omissions(certificate: Certificate, block: KeyBlock) -> Iterator[str]:
    """Yield notes about rejected user IDs and keys, and about user attributes, which are not text."""
    shape = block.shape.keys.get(certificate.primary.fingerprint) if block.shape else None
    if certificate.user_attributes:
        yield f"user attributes (such as photo IDs) not shown: {certificate.user_attributes}"
    if shape and shape.user_ids > len(certificate.user_ids):
        yield (
            f"user IDs ignored because they have no valid self-signature: {shape.user_ids - len(certificate.user_ids)}"
        )
    yield from (
        f"skipped an unreadable key that was published together with this key: {error}" for error in block.faults
    )
