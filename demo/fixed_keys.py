"""Signing keys that are the same in every run, so that a key ID from one demo command works in the next.

gpg generates only random keys, so this module writes the OpenPGP packets itself (RFC 9580, version 4, Ed25519).
Anyone can derive the private keys. They must sign nothing but sample data.
"""

import base64
import hashlib
import textwrap
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Final

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from lockwarden.demo.keys import SigningKey
from lockwarden.demo.signers import Role

_VERSION: Final = 4
_EDDSA: Final = 22
_SHA256: Final = 8
_ED25519_OID: Final = bytes.fromhex("2b06010401da470f01")

_SIGNATURE_PACKET: Final = 2
_PUBLIC_KEY_PACKET: Final = 6
_USER_ID_PACKET: Final = 13

_DOCUMENT_SIGNATURE: Final = 0x00
_USER_ID_CERTIFICATION: Final = 0x13

_CREATION_TIME: Final = 2
_ISSUER_KEY_ID: Final = 16
_KEY_FLAGS: Final = 27
_ISSUER_FINGERPRINT: Final = 33
_MAY_CERTIFY_AND_SIGN: Final = b"\x03"


class _FixedKey:
    """A key that is derived from its user ID and creation time."""

    def __init__(self, user_id: str, created: datetime) -> None:
        self._user_id = user_id
        self._created = created
        seed = hashlib.sha256(f"Lockwarden demo: {user_id} {created}".encode()).digest()
        self._private = Ed25519PrivateKey.from_private_bytes(seed)
        point = _encode_integer(b"\x40" + self._private.public_key().public_bytes_raw())
        algorithm = bytes([_EDDSA]) + _prefix_length(_ED25519_OID, 1)
        self._public = bytes([_VERSION]) + _encode_time(created) + algorithm + point
        self._public_for_hashing = b"\x99" + _prefix_length(self._public, 2)
        self._fingerprint = hashlib.sha1(self._public_for_hashing, usedforsecurity=False).digest()

    def export(self) -> SigningKey:
        user_id = self._user_id.encode()
        certified = self._public_for_hashing + b"\xb4" + _prefix_length(user_id, 4)
        packets = (
            _encode_packet(_PUBLIC_KEY_PACKET, self._public)
            + _encode_packet(_USER_ID_PACKET, user_id)
            + self.sign(_USER_ID_CERTIFICATION, certified, self._created)
        )
        fingerprint = self._fingerprint.hex().upper()
        return SigningKey(
            fingerprint=fingerprint, signing_fingerprint=fingerprint, user_id=self._user_id, armor=_armor(packets)
        )

    def sign(self, kind: int, data: bytes, at: datetime) -> bytes:
        """Return a signature packet."""
        subpackets = _encode_subpacket(_CREATION_TIME, _encode_time(at))
        subpackets += _encode_subpacket(_ISSUER_FINGERPRINT, bytes([_VERSION]) + self._fingerprint)
        if kind == _USER_ID_CERTIFICATION:
            subpackets += _encode_subpacket(_KEY_FLAGS, _MAY_CERTIFY_AND_SIGN)
        hashed = bytes([_VERSION, kind, _EDDSA, _SHA256]) + _prefix_length(subpackets, 2)
        unhashed = _prefix_length(_encode_subpacket(_ISSUER_KEY_ID, self._fingerprint[-8:]), 2)

        trailer = bytes([_VERSION, 0xFF]) + len(hashed).to_bytes(4)
        digest = hashlib.sha256(data + hashed + trailer).digest()
        signature = self._private.sign(digest)
        halves = _encode_integer(signature[:32]) + _encode_integer(signature[32:])
        return _encode_packet(_SIGNATURE_PACKET, hashed + unhashed + digest[:2] + halves)


_IDENTITIES: Final = {
    Role.RELEASES: ("Acme Releases <releases@acme.example>", datetime(2022, 3, 14, tzinfo=UTC)),
    Role.BUILDS: ("Example Builds <builds@example.test>", datetime(2023, 1, 9, tzinfo=UTC)),
    Role.ROTATED: ("Example Builds <builds@example.test>", datetime(2025, 6, 2, tzinfo=UTC)),
}


@dataclass(frozen=True, slots=True)
class FixedNotary:
    """Signs for the three roles in the demo's story."""

    now: datetime

    def key(self, role: Role) -> SigningKey:
        return _FixedKey(*_IDENTITIES[role]).export()

    def sign(self, role: Role, document: bytes, *, days_ago: int) -> bytes:
        return _FixedKey(*_IDENTITIES[role]).sign(_DOCUMENT_SIGNATURE, document, self.now - timedelta(days=days_ago))


def _prefix_length(data: bytes, width: int) -> bytes:
    return len(data).to_bytes(width) + data


def _encode_packet(tag: int, body: bytes) -> bytes:
    """Every packet here is shorter than 192 bytes, so its length takes one byte."""
    return bytes([0xC0 | tag]) + _prefix_length(body, 1)


def _encode_subpacket(kind: int, body: bytes) -> bytes:
    return _prefix_length(bytes([kind]) + body, 1)


def _encode_time(time: datetime) -> bytes:
    return int(time.timestamp()).to_bytes(4)


def _encode_integer(value: bytes) -> bytes:
    return int.from_bytes(value).bit_length().to_bytes(2) + value.lstrip(b"\0")


def _armor(packets: bytes) -> str:
    body = textwrap.fill(base64.b64encode(packets).decode(), 64)
    checksum = base64.b64encode(_compute_crc24(packets)).decode()
    return f"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{body}\n={checksum}\n-----END PGP PUBLIC KEY BLOCK-----\n"


def _compute_crc24(data: bytes) -> bytes:
    crc = 0xB704CE
    for byte in data:
        crc ^= byte << 16
        for _ in range(8):
            crc <<= 1
            if crc & 0x1000000:
                crc ^= 0x1864CFB
    return crc.to_bytes(3)
