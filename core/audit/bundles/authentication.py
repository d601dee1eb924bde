"""Authenticate a bundle with a detached SSH signature and an allowed signers file.

SSH signatures have no timestamp, so validity periods are checked against the current time.
"""

from datetime import datetime, timedelta
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.allowed_signers import AllowedSigner, AllowedSigners
from lockwarden.core.authentication.ssh.ssh_signature import read_ssh_signature
from lockwarden.core.authentication.ssh.verification import has_user_presence, is_good_ssh
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.text.shell_words import quote_word

NAMESPACE: Final = "evidence@lockwarden"
"""The ssh-keygen namespace. Prevents reuse of signatures made for Git commits or approvals."""
SUFFIX: Final = ".sig"
"""Appended to the bundle's file name, as ssh-keygen does."""
_MAX_CLOCK_SKEW: Final = timedelta(minutes=5)
UNSIGNED: Final = "the bundle is not signed"


class BundleAuthentication(Struct, frozen=True, kw_only=True):
    """The result of checking a bundle's signature."""

    fingerprint: str = ""
    """The key that made a valid signature, or an empty string."""
    signer: str = ""
    """The key's principals in the allowed signers file. Empty if the key is not allowed."""
    untrusted_reason: str = UNSIGNED
    """Empty if an allowed signer signed the bundle."""


def authenticate_bundle(
    data: bytes, signature: bytes | None, signers: AllowedSigners | None, *, name: str, now: datetime
) -> BundleAuthentication:
    """Verify a bundle's signature against `signers`, which is None if none are configured.

    Raises InputError if the signature is malformed, uses another namespace or does not match the data.
    """
    if signature is None:
        return BundleAuthentication()
    parsed = read_ssh_signature(signature.decode("ascii", "replace"))
    if parsed.namespace != NAMESPACE:
        raise InputError(
            f"{name}{SUFFIX} is not a bundle signature: it was made for SSH namespace "
            f"“{parsed.namespace[:80]}”, expected {NAMESPACE}",
            hint=f"sign the bundle with `ssh-keygen -Y sign -n {NAMESPACE} -f KEY {quote_word(name)}`",
        )
    if not is_good_ssh(parsed, data):
        raise InputError(
            f"signature {name}{SUFFIX} does not match {name}: one file was modified, or they do not belong together",
            hint="copy the bundle and its .sig file again from the machine that created them",
        )
    key = parsed.key.fingerprint
    if not has_user_presence(parsed):
        return BundleAuthentication(
            untrusted_reason=f"the bundle's signer did not confirm by touching hardware security key {key}"
        )
    if signers is None:
        return BundleAuthentication(
            fingerprint=key,
            untrusted_reason=f"the bundle is signed by {key}, but no allowed signers are configured "
            "to identify that key",
        )
    entries = [signer for signer in signers.find_by_key(parsed.key) if signer.allows_namespace(NAMESPACE)]
    if not entries:
        return BundleAuthentication(
            fingerprint=key,
            untrusted_reason=f"the bundle is signed by {key}, but {signers.path} does not allow that key to sign "
            f"bundles (namespace {NAMESPACE})",
        )
    valid_entries = [entry for entry in entries if not entry.is_not_yet_valid(now) and not entry.has_expired(now)]
    if not valid_entries:
        return BundleAuthentication(
            fingerprint=key,
            untrusted_reason=f"the bundle is signed by {key}, whose entry in "
            f"{signers.path} has expired or is not yet valid",
        )
    return BundleAuthentication(fingerprint=key, signer=_format_principals(valid_entries[0]), untrusted_reason="")


def check_bundle_age(
    authentication: BundleAuthentication, created_at: datetime, now: datetime, *, max_age: timedelta | None
) -> BundleAuthentication:
    """Withdraw trust from a bundle that is too old or dated in the future."""
    if not authentication.fingerprint:
        return authentication
    if created_at > now + _MAX_CLOCK_SKEW:
        return BundleAuthentication(
            untrusted_reason=f"the bundle's creation date, {created_at:%Y-%m-%d}, is in the future"
        )
    if max_age is not None and exceeds_max_age(created_at, now, max_age):
        return BundleAuthentication(
            untrusted_reason=f"the bundle was created on {created_at:%Y-%m-%d} and exceeds the "
            f"maximum age of {format_count(max_age.days, 'day')}"
        )
    return authentication


def exceeds_max_age(created_at: datetime, now: datetime, max_age: timedelta | None) -> bool:
    """Return whether a bundle is too old. None means no limit."""
    return max_age is not None and now - created_at > max_age


def _format_principals(entry: AllowedSigner) -> str:
    return ", ".join(entry.principals)
