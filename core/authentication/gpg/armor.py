"""Decodes ASCII armour (RFC 4880, section 6.2) as Terraform and OpenTofu do.

gpg is more lenient: it reads every block and repairs some errors. It is therefore given only the decoded first block,
which is all that `init` sees.
"""

import base64
import binascii
from typing import Final

from msgspec import Struct

_START: Final = b"-----BEGIN "
_END: Final = b"-----END "
_DASHES: Final = b"-----"
_MAX_LINE_LENGTH: Final = 96
_WHITESPACE: Final = (
    " \t\r\v\f\x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
    "\u2028\u2029\u202f\u205f\u3000"
)
"""The characters that Go's `bytes.TrimSpace` removes. A key copied from a web page often contains no-break spaces."""

PUBLIC_KEY_BLOCK: Final = "PGP PUBLIC KEY BLOCK"
PRIVATE_KEY_BLOCK: Final = "PGP PRIVATE KEY BLOCK"
SIGNED_MESSAGE: Final = "PGP SIGNED MESSAGE"


class ArmorError(Exception):
    """The armoured block is missing or malformed."""


class ArmorBlock(Struct, frozen=True, kw_only=True):
    kind: str
    """The block type, such as `PGP PUBLIC KEY BLOCK`."""
    data: bytes


def armor_kind(text: bytes) -> str:
    """Return the type on the first BEGIN line, or an empty string. Does not validate the block."""
    for line in text.splitlines():
        if _is_start(line.strip()):
            return _parse_kind(line.strip())
    return ""


def decode_armor(text: bytes, *, lax: bool = False) -> ArmorBlock:
    """Decode the first armoured block, ignoring surrounding text. Raises ArmorError if it is missing or malformed.

    Like the clients, this ignores the checksum and needs no END line. The key's self-signatures detect corruption.
    `lax` also accepts whitespace around the encoded lines, as OpenTofu does since ProtonMail go-crypto 1.4.
    """
    lines = [line.removesuffix(b"\r") for line in text.split(b"\n")]
    position = 0
    while (block := _find_next_block(lines, position)) is not None:
        kind, start, headers_valid = block
        if headers_valid:
            return ArmorBlock(kind=kind, data=_decode_body(lines[start:], lax=lax))
        position = start
    raise ArmorError("no ASCII-armored block (`-----BEGIN PGP ...`) found")


def _find_next_block(lines: list[bytes], position: int) -> tuple[str, int, bool] | None:
    """Return the next block's type, the index of its first body line, and whether its headers are valid."""
    while position < len(lines) and not _is_start(_trim(lines[position])):
        position += 1
    if position == len(lines):
        return None
    kind = _parse_kind(_trim(lines[position]))
    for index in range(position + 1, len(lines)):
        header = _trim(lines[index])
        if not header:
            return kind, index + 1, True
        if b":" not in header:
            return kind, index + 1, False
    return None


def _trim(line: bytes) -> bytes:
    return line.decode("utf-8", "surrogateescape").strip(_WHITESPACE).encode("utf-8", "surrogateescape")


def _is_start(line: bytes) -> bool:
    return line.startswith(_START) and len(line) > len(_START) + len(_DASHES)


def _parse_kind(line: bytes) -> str:
    return line[len(_START) : -len(_DASHES)].decode("ascii", "backslashreplace")


def _decode_body(lines: list[bytes], *, lax: bool) -> bytes:
    encoded: list[bytes] = []
    for line in map(_trim, lines) if lax else lines:
        if line.startswith(_END) or _is_checksum(line):
            break
        if len(line) > _MAX_LINE_LENGTH:
            raise ArmorError(f"the ASCII-armored PGP block has a line longer than {_MAX_LINE_LENGTH} characters")
        encoded.append(line.replace(b"\r", b""))  # Go's base64 decoder skips carriage returns
    try:
        return base64.b64decode(b"".join(encoded), validate=True)
    except binascii.Error:
        raise ArmorError("the ASCII-armored PGP block is not valid base64") from None


def _is_checksum(line: bytes) -> bool:
    return len(line) == 5 and line.startswith(b"=")
