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
_CRC_START: Final = 0xB704CE
"""The CRC-24 initial value (RFC 9580, section 6.1)."""
_CRC_POLYNOMIAL: Final = 0x1864CFB

PUBLIC_KEY_BLOCK: Final = "PGP PUBLIC KEY BLOCK"
PRIVATE_KEY_BLOCK: Final = "PGP PRIVATE KEY BLOCK"
SIGNATURE: Final = "PGP SIGNATURE"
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

    Like Terraform, this rejects a wrong checksum, indented lines and a missing END line. With `lax` it accepts them,
    like OpenTofu's ProtonMail go-crypto.
    """
    lines = [line.removesuffix(b"\r") for line in text.split(b"\n")]
    position = 0
    while (block := _find_next_block(lines, position)) is not None:
        kind, start, headers_valid = block
        if headers_valid:
            return ArmorBlock(kind=kind, data=_decode_lax_body(lines[start:]) if lax else _decode_body(lines, start))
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
        header = lines[index].strip()
        if not header:
            return kind, index + 1, True
        if b":" not in header:
            return kind, index + 1, False
    return None


def _trim(line: bytes) -> bytes:
    """Strip whitespace. Like the clients, include the no-break spaces that copying from a web page leaves behind."""
    return line.decode("utf-8", "surrogateescape").strip(" \t\r\v\f\u00a0").encode("utf-8", "surrogateescape")


def _is_start(line: bytes) -> bool:
    return line.startswith(_START) and len(line) > len(_START) + len(_DASHES)


def _parse_kind(line: bytes) -> str:
    return line[len(_START) : -len(_DASHES)].decode("ascii", "backslashreplace")


def _decode_lax_body(lines: list[bytes]) -> bytes:
    encoded: list[bytes] = []
    for line in (raw_line.strip() for raw_line in lines):
        if line.startswith(_END) or _is_checksum(line):
            break
        encoded.append(line)
    return _decode_base64(encoded)


def _decode_base64(encoded: list[bytes]) -> bytes:
    if any(len(line) > _MAX_LINE_LENGTH for line in encoded):
        raise ArmorError(f"the ASCII-armored PGP block has a line longer than {_MAX_LINE_LENGTH} characters")
    try:
        return base64.b64decode(b"".join(encoded), validate=True)
    except binascii.Error:
        raise ArmorError("the ASCII-armored PGP block is not valid base64") from None


def _decode_body(lines: list[bytes], start: int) -> bytes:
    end = next((index for index in range(start, len(lines)) if lines[index].startswith(_END)), None)
    if end is None:
        raise ArmorError("the ASCII-armored PGP block is incomplete: it has no END line")
    encoded = lines[start:end]
    checksum = encoded.pop()[1:] if encoded and _is_checksum(encoded[-1]) else b""
    data = _decode_base64(encoded)
    expected = _decode_base64([checksum])
    if expected and expected != _compute_crc24(data).to_bytes(3, "big"):
        raise ArmorError("the ASCII-armored PGP block is corrupt (checksum mismatch)")
    return data


def _is_checksum(line: bytes) -> bool:
    return len(line) == 5 and line.startswith(b"=")


def _build_crc24_table() -> tuple[int, ...]:
    table: list[int] = []
    for byte in range(256):
        crc = byte << 16
        for _ in range(8):
            crc = (crc << 1) ^ (_CRC_POLYNOMIAL if crc & 0x800000 else 0)
        table.append(crc & 0xFFFFFF)
    return tuple(table)


_CRC_TABLE: Final = _build_crc24_table()


def _compute_crc24(data: bytes) -> int:
    crc = _CRC_START
    for byte in data:
        crc = ((crc << 8) & 0xFFFFFF) ^ _CRC_TABLE[(crc >> 16) ^ byte]
    return crc
