"""Parses minisign and OpenBSD signify keys and signatures, which differ only in the trusted comment.

Anyone can choose a key's ID, so keys must be identified by their full value.
"""

import hashlib
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.base64_text import decode_canonical_base64
from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.values.text.late_patterns import LazyPattern

UNTRUSTED: Final = "untrusted comment: "
_TRUSTED: Final = "trusted comment: "
_LINES: Final = LazyPattern(
    rf"{UNTRUSTED}[^\n]*\n(?P<signature>[^\n]+)(?:\n{_TRUSTED}(?P<comment>[^\n]*)\n(?P<over_comment>[^\n]+))?\n?"
)
_PLAIN, _HASHED = b"Ed", b"ED"
_ID_BYTES: Final = 8
_KEY_BYTES: Final = 32
_SIGNATURE_BYTES: Final = 64


class MinisignKey(Struct, frozen=True):
    id: bytes
    point: bytes

    @property
    def display_id(self) -> str:
        """The key ID as minisign prints it. It can be forged."""
        return self.id[::-1].hex().upper()


class MinisignSignature(Struct, frozen=True, kw_only=True):
    """A parsed signature that has not been verified. See the `verification` module."""

    id: bytes
    """The claimed key ID."""
    hashed: bool
    """Whether the signature covers the document's BLAKE2b digest instead of its content."""
    raw: bytes
    comment: str | None
    """The trusted comment; None for signify, which has none."""
    comment_signature: bytes
    """Covers the main signature and the trusted comment."""

    @property
    def scheme(self) -> str:
        return "signify" if self.comment is None else "minisign"

    def build_signed_data(self, document: bytes) -> bytes:
        return hashlib.blake2b(document).digest() if self.hashed else document


def read_minisign_key(text: str) -> MinisignKey:
    """Parse a base64-encoded public key. Raises MalformedError or UnsupportedError."""
    data = decode_canonical_base64(text, "the key")
    if len(data) != len(_PLAIN) + _ID_BYTES + _KEY_BYTES:
        raise MalformedError(
            "the key is not a minisign or signify public key", hint="copy the base64 line from the public key file"
        )
    if not data.startswith(_PLAIN):
        raise UnsupportedError("only Ed25519 keys are supported for minisign and signify")
    return MinisignKey(data[len(_PLAIN) : len(_PLAIN) + _ID_BYTES], data[len(_PLAIN) + _ID_BYTES :])


def read_minisign_signature(text: str) -> MinisignSignature:
    """Parse a signature file with an optional trusted comment. Raises MalformedError or UnsupportedError."""
    match = _LINES.fullmatch(text.replace("\r\n", "\n"))
    if match is None:
        raise MalformedError("the signature is not in minisign or signify format")
    data = decode_canonical_base64(match["signature"], "the signature")
    if len(data) != len(_PLAIN) + _ID_BYTES + _SIGNATURE_BYTES:
        raise MalformedError("the signature has the wrong length for minisign or signify")
    kind = data[: len(_PLAIN)]
    if kind not in {_PLAIN, _HASHED} or (kind == _HASHED and match["comment"] is None):
        raise UnsupportedError("the signature does not use a minisign or signify algorithm")
    comment_signature = (
        b""
        if match["comment"] is None
        else decode_canonical_base64(match["over_comment"], "the signature of the trusted comment")
    )
    if match["comment"] is not None and len(comment_signature) != _SIGNATURE_BYTES:
        raise MalformedError("the signature of the minisign `trusted comment` line has the wrong length")
    return MinisignSignature(
        id=data[len(_PLAIN) : len(_PLAIN) + _ID_BYTES],
        hashed=kind == _HASHED,
        raw=data[len(_PLAIN) + _ID_BYTES :],
        comment=match["comment"],
        comment_signature=comment_signature,
    )
