"""A strict, bounded reader for OpenPGP packet framing (RFC 4880, section 4.2).

It does not verify signatures and raises only `MalformedPacketError`. See `signature_packets` for signature contents.
"""

from collections.abc import Iterator
from enum import IntEnum
from typing import Final

from msgspec import Struct

MAX_PACKETS: Final = 20_000
"""Maximum packets per file or key block."""


class MalformedPacketError(Exception):
    """An OpenPGP packet is malformed or unsupported."""


class Tag(IntEnum):
    """The packet types that Lockwarden inspects."""

    SIGNATURE = 2
    SECRET_KEY = 5
    PUBLIC_KEY = 6
    SECRET_SUBKEY = 7
    MARKER = 10
    TRUST = 12
    USER_ID = 13
    PUBLIC_SUBKEY = 14
    USER_ATTRIBUTE = 17


class Packet(Struct, frozen=True, kw_only=True):
    tag: int
    body: bytes
    raw: bytes
    """The original header and body."""


def read_packets(data: bytes) -> Iterator[Packet]:
    """Yield packets in order. Raises MalformedPacketError on reaching an invalid one."""
    position = 0
    count = 0
    while position < len(data):
        count += 1
        if count > MAX_PACKETS:
            raise MalformedPacketError(f"the key or signature is too large (more than {MAX_PACKETS} OpenPGP packets)")
        tag, start, length = _parse_header(data, position)
        end = start + length
        if end > len(data):
            raise MalformedPacketError("the key or signature is truncated")
        yield Packet(tag=tag, body=data[start:end], raw=data[position:end])
        position = end


def _parse_header(data: bytes, position: int) -> tuple[int, int, int]:
    """Return a packet's tag, body offset and body length."""
    first = data[position]
    if not first & 0x80:
        raise MalformedPacketError("the content is not valid OpenPGP data")
    if first & 0x40:
        length, start = _parse_new_format_length(data, position + 1)
        return first & 0x3F, start, length
    size = 1 << (first & 3)
    if size == 8:
        raise MalformedPacketError("the key or signature uses an unsupported OpenPGP encoding (indeterminate length)")
    start = position + 1 + size
    return (first >> 2) & 0x0F, start, read_uint(data, position + 1, size)


def _parse_new_format_length(data: bytes, position: int) -> tuple[int, int]:
    """Return a new-format packet length and the offset after it."""
    first = read_uint(data, position, 1)
    if first < 192:
        return first, position + 1
    if first < 224:
        return ((first - 192) << 8) + read_uint(data, position + 1, 1) + 192, position + 2
    if first < 255:
        raise MalformedPacketError("the key or signature uses an unsupported OpenPGP encoding (partial body lengths)")
    return read_uint(data, position + 1, 4), position + 5


def read_uint(data: bytes, position: int, size: int) -> int:
    """Read a big-endian integer of `size` bytes. Raises MalformedPacketError if the data is too short."""
    if position + size > len(data):
        raise MalformedPacketError("the key or signature is truncated")
    return int.from_bytes(data[position : position + size], "big")
