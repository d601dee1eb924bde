"""Build small RSA keys that gpg is slow to import, because the exponent is as large as the modulus."""

import base64
import hashlib
import random
from typing import Final

_BITS: Final = 4_096
_CREATED: Final = (1_767_225_600).to_bytes(4, "big")
_RSA: Final = 1
_SHA256: Final = 8


def build_slow_key(seed: int, *, user_ids: int) -> str:
    """Return a unique armored key with an invalid signature on each user ID, all of which gpg checks."""
    generator = random.Random(seed)  # noqa: S311 - nothing here is secret
    key = b"\x04" + _CREATED + bytes([_RSA]) + _generate_mpi(generator) + _generate_mpi(generator)
    key_id = hashlib.sha1(b"\x99" + len(key).to_bytes(2, "big") + key, usedforsecurity=False).digest()[-8:]
    packets = _encode_packet(6, key)
    for number in range(user_ids):
        packets += _encode_packet(13, f"Slow {seed} {number}".encode())
        hashed = _encode_subpacket(2, _CREATED) + _encode_subpacket(27, b"\x03")
        unhashed = _encode_subpacket(16, key_id)
        head = bytes([4, 0x13, _RSA, _SHA256])
        areas = len(hashed).to_bytes(2, "big") + hashed + len(unhashed).to_bytes(2, "big") + unhashed
        packets += _encode_packet(2, head + areas + b"\0\0" + _generate_mpi(generator))
    text = base64.encodebytes(packets).decode("ascii")
    return f"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{text}-----END PGP PUBLIC KEY BLOCK-----\n"


def _generate_mpi(generator: random.Random) -> bytes:
    value = generator.getrandbits(_BITS) | 1 | 1 << (_BITS - 1)
    return _BITS.to_bytes(2, "big") + value.to_bytes(_BITS // 8, "big")


def _encode_subpacket(kind: int, body: bytes) -> bytes:
    return bytes([len(body) + 1, kind]) + body


def _encode_packet(tag: int, body: bytes) -> bytes:
    return bytes([0xC0 | tag, 0xFF]) + len(body).to_bytes(4, "big") + body
