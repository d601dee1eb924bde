"""Parses and validates OpenPGP signature subpackets (RFC 9580, section 5.2.3.7).

Validation follows the Go libraries of Terraform and OpenTofu, and raises only `MalformedPacketError`.
"""

from collections.abc import Iterator, Mapping
from enum import IntEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.gpg.packets import MalformedPacketError, read_uint


class SubpacketType(IntEnum):
    """The subpacket types that Lockwarden inspects."""

    CREATED = 2
    EXPIRES = 3
    EXPORTABLE = 4
    TRUST = 5
    REGULAR_EXPRESSION = 6
    KEY_EXPIRES = 9
    ISSUER = 16
    NOTATION = 20
    PRIMARY_USER_ID = 25
    KEY_FLAGS = 27
    REVOCATION_REASON = 29
    EMBEDDED_SIGNATURE = 32
    ISSUER_FINGERPRINT = 33
    RECIPIENT = 35
    CIPHER_SUITES = 39


_LENGTHS: Final[Mapping[int, int]] = {
    SubpacketType.CREATED: 4,
    SubpacketType.EXPIRES: 4,
    SubpacketType.TRUST: 2,
    SubpacketType.KEY_EXPIRES: 4,
    SubpacketType.PRIMARY_USER_ID: 1,
}
"""The sizes in bytes of fixed-length subpackets."""
_CRITICAL_DISPUTED: Final = frozenset({23, 24, 35})
"""Subpacket types that OpenTofu recognises and Terraform does not."""
_NEVER_EMPTY: Final = frozenset({SubpacketType.EXPORTABLE, SubpacketType.KEY_FLAGS, SubpacketType.REVOCATION_REASON})
_BACK_SIGNATURE: Final = 0x19
"""A subkey's signature on its primary key, the only type that may be embedded (RFC 9580, section 5.2.1)."""


class Subpacket(Struct, frozen=True, kw_only=True):
    kind: int
    hashed: bool
    """Whether the signature covers the subpacket. Anyone can add or modify unhashed subpackets."""
    critical: bool
    """If set, a verifier that does not recognise the type must reject the signature."""
    body: bytes


def read_subpackets(area: bytes, *, hashed: bool) -> Iterator[Subpacket]:
    """Yield the subpackets of the hashed or unhashed area. Raises MalformedPacketError if one is truncated."""
    position = 0
    while position < len(area):
        first = area[position]
        if first < 192:
            length, start = first, position + 1
        elif first < 255:
            length, start = ((first - 192) << 8) + read_uint(area, position + 1, 1) + 192, position + 2
        else:
            length, start = read_uint(area, position + 1, 4), position + 5
        if length == 0 or start + length > len(area):
            raise MalformedPacketError("a GPG signature is malformed: one of its fields is empty or truncated")
        yield Subpacket(
            kind=area[start] & 0x7F,
            hashed=hashed,
            critical=bool(area[start] & 0x80),
            body=area[start + 1 : start + length],
        )
        position = start + length


def require_well_formed(subpackets: tuple[Subpacket, ...]) -> None:
    """Raise MalformedPacketError for subpackets that gpg tolerates but Terraform or OpenTofu rejects."""
    for subpacket in subpackets:
        if subpacket.hashed and not _has_valid_length(subpacket):
            raise MalformedPacketError(
                f"a GPG signature is malformed: a field (subpacket {subpacket.kind}) has the wrong length"
            )
        if _is_disputed(subpacket):
            raise MalformedPacketError(
                f"a GPG signature has a field (subpacket {subpacket.kind}) that makes either Terraform or "
                "OpenTofu ignore the signature"
            )
    if not any(subpacket.hashed and subpacket.kind == SubpacketType.CREATED for subpacket in subpackets):
        raise MalformedPacketError("a GPG signature is malformed: it has no creation time")
    embedded = [subpacket.body for subpacket in subpackets if subpacket.kind == SubpacketType.EMBEDDED_SIGNATURE]
    if len(embedded) > 1:
        raise MalformedPacketError("a GPG signature is malformed: it has more than one embedded signature")
    for body in embedded:
        # Do not recurse, because embedded signatures can be nested arbitrarily deep.
        if len(body) < 2 or (body[0] == 4 and body[1] != _BACK_SIGNATURE):
            raise MalformedPacketError("a GPG signature is malformed: its embedded signature has the wrong type")


def _is_disputed(subpacket: Subpacket) -> bool:
    """Check whether the subpacket makes exactly one of Terraform and OpenTofu skip the signature.

    OpenTofu skips non-exportable signatures. Terraform skips those with a critical subpacket it does not recognise.
    """
    if subpacket.kind == SubpacketType.EXPORTABLE:
        return subpacket.hashed and subpacket.critical == bool(subpacket.body[0])
    return subpacket.hashed and subpacket.critical and subpacket.kind in _CRITICAL_DISPUTED


def _has_valid_length(subpacket: Subpacket) -> bool:
    body, kind = subpacket.body, subpacket.kind
    match kind:
        case SubpacketType.REGULAR_EXPRESSION:
            return body.endswith(b"\0")
        case SubpacketType.NOTATION:
            return len(body) >= 8 and len(body) == 8 + int.from_bytes(body[4:6], "big") + int.from_bytes(
                body[6:8], "big"
            )
        case SubpacketType.CIPHER_SUITES:
            return len(body) % 2 == 0
        case SubpacketType.RECIPIENT:
            return len(body) == (33 if body[:1] >= b"\5" else 21)
        case _ if kind in _NEVER_EMPTY:
            return bool(body)
        case _:
            return len(body) == _LENGTHS.get(kind, len(body))
