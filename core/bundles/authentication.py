"""Authenticate a bundle with a detached SSH signature and an allowed signers file.

SSH signatures have no timestamp, so validity periods are checked against the current time.
"""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Final

from msgspec import Struct

from lockwarden.core.signing.ssh.allowed_signers import AllowedSigner, AllowedSigners
from lockwarden.core.signing.ssh.ssh_signature import read_ssh_signature
from lockwarden.core.signing.ssh.verification import is_good_ssh, touched
from lockwarden.core.values.errors import InputError

NAMESPACE: Final = "evidence@lockwarden"
"""The ssh-keygen namespace. Prevents reuse of signatures made for Git commits or approvals."""
SUFFIX: Final = ".sig"
"""Appended to the bundle's file name, as ssh-keygen does."""
_SKEW: Final = timedelta(minutes=5)
UNSIGNED: Final = "nobody has signed it"


class Vouching(Struct, frozen=True, kw_only=True):
    """The result of checking a bundle's signature."""

    fingerprint: str = ""
    """The key that made a valid signature, or an empty string."""
    signer: str = ""
    """The key's principals in the allowed signers file. Empty if the key is not allowed."""
    doubt: str = UNSIGNED
    """Empty if an allowed signer signed the bundle."""


def vouching_for(
    data: bytes, signature: bytes | None, signers: AllowedSigners | None, *, name: str, now: datetime
) -> Vouching:
    """Verify a bundle's signature against `signers`, which is None if none are configured.

    Raises InputError if the signature is malformed, uses another namespace or does not match the data.
    """
    if signature is None:
        return Vouching()
    parsed = read_ssh_signature(signature.decode("ascii", "replace"))
    if parsed.namespace != NAMESPACE:
        raise InputError(
            f"the signature {name}{SUFFIX} is for “{parsed.namespace[:80]}”, and not for evidence",
            hint=f"sign it for {NAMESPACE}: ssh-keygen -Y sign -n {NAMESPACE} -f KEY {name}",
        )
    if not is_good_ssh(parsed, data):
        raise InputError(
            f"the signature {name}{SUFFIX} is not over {name}: one of them was changed, or belongs to something else",
            hint="bring both files over anew from whoever made them",
        )
    key = parsed.key.fingerprint
    if not touched(parsed):
        return Vouching(doubt=f"{key} has signed it, and nobody touched the security key that it lies in")
    if signers is None:
        return Vouching(fingerprint=key, doubt=f"{key} has signed it, and you named nobody who may vouch for evidence")
    entries = [signer for signer in signers.of(parsed.key) if signer.serves(NAMESPACE)]
    if not entries:
        return Vouching(
            fingerprint=key, doubt=f"{key} has signed it, whom {signers.path} does not name for {NAMESPACE}"
        )
    valid_entries = [entry for entry in entries if not entry.begins_later(now) and not entry.has_ended(now)]
    if not valid_entries:
        return Vouching(fingerprint=key, doubt=f"{key} has signed it, whom {signers.path} does not name for this time")
    return Vouching(fingerprint=key, signer=_named(valid_entries[0]), doubt="")


def in_time(vouching: Vouching, made: datetime, now: datetime, *, max_age: timedelta | None) -> Vouching:
    """Withdraw trust from a bundle that is too old or dated in the future."""
    if not vouching.fingerprint:
        return vouching
    if made > now + _SKEW:
        return Vouching(doubt=f"it claims to be made on {made:%Y-%m-%d}, which is in the future")
    if max_age is not None and now - made > max_age:
        return Vouching(
            doubt=f"it was made on {made:%Y-%m-%d}, and you take none that is older than {max_age.days} days"
        )
    return vouching


def _named(line: AllowedSigner) -> str:
    return ", ".join(line.principals)
