"""Reconcile copies of one OpenPGP key. The newest self-signature sets the expiry, and any revocation applies."""

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.keys.signing_keys import (
    KeyEvaluation,
    KeySeen,
    KeyState,
    KeyValidity,
    SignatureState,
)

_NEVER: Final = datetime.max.replace(tzinfo=UTC)


def apply_key_copies(
    judgement: KeyEvaluation, copies: Sequence[KeyValidity], now: datetime, note: str
) -> KeyEvaluation:
    """Update both a signature's state and its keys from other copies. A key that changes gets `note`."""
    keys = tuple(update_key(key, copies, now, note) for key in judgement.keys)
    return replace(merge_key_copies(judgement, copies, now), keys=keys)


def merge_key_copies(judgement: KeyEvaluation, copies: Sequence[KeyValidity], now: datetime) -> KeyEvaluation:
    """Update a valid signature's state from other copies of its key. A rejected signature stays rejected."""
    if not judgement.is_accepted:
        return judgement
    used = {judgement.fingerprint, judgement.signing_fingerprint}

    def select(parts: Iterable[KeyValidity]) -> list[KeyValidity]:
        return [part for part in parts if part.primary == judgement.fingerprint and part.fingerprint in used]

    served = select(part for key in judgement.keys[:1] for part in key.validity)
    others = select(copies)
    updated = replace(judgement, served_state=judgement.client_state)
    if is_signer_revoked(copies, judgement.fingerprint, judgement.signing_fingerprint):
        return replace(
            updated,
            state=SignatureState.REVOKED,
            detail="the signing key was revoked, according to another copy of it from a registry or the policy",
        )
    newest = [_find_newest(part, others, now) for part in served]
    if newest == served:
        return judgement
    expiry = min((part.expires for part in newest if part.expires is not None), default=None)
    late = expiry is not None and judgement.signed_at is not None and expiry <= judgement.signed_at
    updated = replace(updated, valid_when_signed=not late, signed_after_expiry=late)
    if expiry is not None and expiry <= now:
        return replace(updated, state=SignatureState.EXPIRED_KEY, detail=f"the key expired on {expiry:%Y-%m-%d}")
    state = SignatureState.EXPIRED_SIGNATURE if judgement.signature_expiry else SignatureState.GOOD
    return replace(updated, state=state, detail=judgement.signature_expiry)


def is_signer_revoked(copies: Iterable[KeyValidity], primary: str, signing_fingerprint: str) -> bool:
    """Return whether a copy revokes the primary key, or the subkey that made a signature."""
    used = {primary, signing_fingerprint}
    return any(part.revoked and part.primary == primary and part.fingerprint in used for part in copies)


def update_key(key: KeySeen, copies: Sequence[KeyValidity], now: datetime, note: str) -> KeySeen:
    """Update a key's expiry and state from other copies, adding `note` if they change anything."""
    others = [part for part in copies if part.primary == key.fingerprint]
    if key.state is KeyState.REVOKED:
        return key
    if any(part.revoked and part.fingerprint == key.fingerprint for part in others):
        return replace(key, state=KeyState.REVOKED, notes=(*key.notes, note))
    validity = tuple(_find_newest(part, others, now) for part in key.validity)
    if validity == key.validity:
        return key
    expires = validity[0].expires
    state = KeyState.EXPIRED if expires is not None and expires <= now else KeyState.VALID
    return replace(key, validity=validity, expires=expires, state=state, notes=(*key.notes, note))


def select_current_copies(keys: Iterable[KeySeen]) -> tuple[KeySeen, ...]:
    """Return one copy of each key for display: a revoked copy if there is one, otherwise the newest."""
    current: dict[str, KeySeen] = {}
    for key in keys:
        current[key.fingerprint] = max(current.get(key.fingerprint, key), key, key=_rank_copy)
    return tuple(current.values())


def _rank_copy(key: KeySeen) -> tuple[bool, list[datetime]]:
    return key.state is KeyState.REVOKED, [part.self_signed_at for part in key.validity]


def _find_newest(served: KeyValidity, others: Sequence[KeyValidity], now: datetime) -> KeyValidity:
    if served.revoked:
        return served  # a renewal does not undo a revocation
    candidates = (part for part in others if part.fingerprint == served.fingerprint and part.self_signed_at <= now)
    if served.fingerprint == served.primary:
        return max((served, *candidates), key=lambda part: part.self_signed_at)
    # GnuPG 2.4 and later shorten a subkey's expiry to that of its expired primary key. So if two copies have the same
    # self-signature, the later expiry is closer to the subkey's own. The primary key's expiry applies separately.
    return max((served, *candidates), key=lambda part: (part.self_signed_at, part.expires or _NEVER))
