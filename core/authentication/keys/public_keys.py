"""Parses the fingerprints, PEM files and timestamps of non-GPG keys in a policy."""

import base64
import binascii
import hashlib
from datetime import UTC, datetime
from typing import Final

from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.values.errors import InputError, InvalidFingerprintError
from lockwarden.core.values.text.encoding import convert_to_utf8
from lockwarden.core.values.text.late_patterns import LazyPattern

MAX_KEY_FILE: Final = 64 * 1024
"""Maximum size in bytes. A 16384-bit RSA public key is about 3 kB."""
_SHA256: Final = LazyPattern(r"sha256:[0-9a-f]{64}")
_SSH: Final = LazyPattern(r"SHA256:[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]")
"""The last character is restricted so that its unused bits are zero."""
_PEM: Final = LazyPattern(
    rb"\A\s*-----BEGIN ([A-Z0-9 ]+)-----\n([A-Za-z0-9+/=\s]*?)-----END \1-----\s*\Z"  # one block and nothing else
)
_TIME: Final = LazyPattern(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
_MAX_DISPLAY_LENGTH: Final = 100
_FINGERPRINT_HINTS: Final = {
    SignatureScheme.COSIGN_KEY: (
        "use `sha256:` followed by the digest from `openssl pkey -pubin -in FILE -outform DER | sha256sum`"
    ),
    SignatureScheme.SSHSIG: "use the `SHA256:…` fingerprint printed by `ssh-keygen -l -f FILE`",
}


def read_key_name(text: str, scheme: SignatureScheme) -> str:
    """Validate a key fingerprint for the scheme. Raises InvalidFingerprintError."""
    pattern = _SSH if scheme is SignatureScheme.SSHSIG else _SHA256
    if pattern.fullmatch(text):
        return text
    excerpt = text if len(text) <= _MAX_DISPLAY_LENGTH else f"{text[:_MAX_DISPLAY_LENGTH]}…"
    raise InvalidFingerprintError(f"invalid {scheme} fingerprint “{excerpt}”", hint=_FINGERPRINT_HINTS[scheme])


def decode_pem_public_key(data: bytes) -> bytes:
    """Return the DER bytes of the only public key in a PEM file. The key type is not validated.

    Raises InputError for anything else, including private keys and certificates.
    """
    match = _PEM.match(convert_to_utf8(data)) if len(data) <= MAX_KEY_FILE else None
    if match is None:
        raise InputError("expected a PEM file with exactly one public key", hint=_EXPORT_HINT)
    kind = match[1].decode("ascii")
    if "PRIVATE" in kind:
        raise InputError(
            "expected a public key, but the file contains a private key, which must not be shared", hint=_EXPORT_HINT
        )
    if kind != "PUBLIC KEY":
        raise InputError(f"expected a public key, found a {kind.lower()}", hint=_EXPORT_HINT)
    try:
        return base64.b64decode(b"".join(match[2].split()), validate=True)
    except binascii.Error as error:
        raise InputError("the PEM file contains invalid base64", hint=_EXPORT_HINT) from error


_EXPORT_HINT: Final = "export the public key in PEM format, which starts with `-----BEGIN PUBLIC KEY-----`"


def compute_spki_fingerprint(spki: bytes) -> str:
    """Return the SHA-256 fingerprint of a DER-encoded public key."""
    return f"sha256:{hashlib.sha256(spki).hexdigest()}"


def read_time(text: str) -> datetime:
    """Parse a `YYYY-MM-DDTHH:MM:SSZ` timestamp. Raises InputError."""
    try:
        if _TIME.fullmatch(text):
            return datetime.fromisoformat(text).astimezone(UTC)
    except ValueError, OverflowError:
        pass
    excerpt = text if len(text) <= _MAX_DISPLAY_LENGTH else f"{text[:_MAX_DISPLAY_LENGTH]}…"
    raise InputError(f"invalid timestamp “{excerpt}”", hint="use a UTC timestamp such as 2027-12-31T00:00:00Z")
