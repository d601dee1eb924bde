"""Build OpenPGP packets that GnuPG refuses to create (RFC 4880 and the 2014 EdDSA draft)."""

import hashlib
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

_CURVE: Final = bytes.fromhex("092B06010401DA470F01")
_EDDSA: Final = 22
_DIGESTS: Final = {"md5": 1, "sha1": 2, "sha256": 8, "sha512": 10}
CREATED: Final = int(datetime(2025, 1, 1, tzinfo=UTC).timestamp())
SIGNED: Final = int(datetime(2025, 3, 1, tzinfo=UTC).timestamp())
SIGN_AND_CERTIFY: Final = 0x03


def packet(tag: int, body: bytes) -> bytes:
    return bytes([0xC0 | tag, 0xFF]) + len(body).to_bytes(4, "big") + body


def subpacket(kind: int, body: bytes) -> bytes:
    return b"\xff" + (len(body) + 1).to_bytes(4, "big") + bytes([kind]) + body


def _encode_mpi(data: bytes) -> bytes:
    """Encode a multiprecision integer."""
    value = int.from_bytes(data, "big")
    return value.bit_length().to_bytes(2, "big") + value.to_bytes((value.bit_length() + 7) // 8, "big")


@dataclass
class Forge:
    """Builds key and signature packets for one Ed25519 key."""

    secret: Ed25519PrivateKey = field(default_factory=Ed25519PrivateKey.generate)

    @property
    def body(self) -> bytes:
        public = b"\x40" + self.secret.public_key().public_bytes_raw()
        return b"\x04" + CREATED.to_bytes(4, "big") + bytes([_EDDSA]) + _CURVE + _encode_mpi(public)

    @property
    def framed(self) -> bytes:
        """The key as hashed for fingerprints and certifications."""
        return b"\x99" + len(self.body).to_bytes(2, "big") + self.body

    @property
    def fingerprint(self) -> str:
        return hashlib.sha1(self.framed).hexdigest().upper()

    def block(self, *user_ids: bytes, flags: int | None = SIGN_AND_CERTIFY) -> bytes:
        """Build the key with self-signed user IDs. `flags=None` omits the key flags."""
        packets = packet(6, self.body)
        for user_id in user_ids:
            packets += packet(13, user_id) + self.certificate(user_id, flags=flags)
        return packets

    def certificate(
        self,
        user_id: bytes,
        *,
        flags: int | None = SIGN_AND_CERTIFY,
        kind: int = 0x13,
        extra: bytes = b"",
        unhashed_extra: bytes = b"",
        created: int | None = SIGNED,
    ) -> bytes:
        """Build a self-signature over a user ID."""
        covered = self.framed + b"\xb4" + len(user_id).to_bytes(4, "big") + user_id
        usage = subpacket(27, bytes([flags])) if flags is not None else b""
        return self.signature(covered, kind=kind, extra=usage + extra, unhashed_extra=unhashed_extra, created=created)

    def subkey(self, other: Forge, *, flags: int | None = 0x02, created: int = SIGNED, back: bool = True) -> bytes:
        """Build a subkey packet and its binding signature."""
        return packet(14, other.body) + self.binding(other, flags=flags, created=created, back=back)

    def binding(
        self, other: Forge, *, flags: int | None = 0x02, created: int = SIGNED, back: bool = True, limit: bytes = b""
    ) -> bytes:
        """Build a subkey binding signature, embedding a back signature if `back` is set."""
        covered = self.framed + other.framed
        usage = subpacket(27, bytes([flags])) if flags is not None else b""
        embedded = subpacket(32, other.signature(covered, kind=0x19, extra=limit)[6:]) if back else b""
        return self.signature(covered, kind=0x18, extra=usage, unhashed_extra=embedded, created=created)

    def signature(
        self,
        covered: bytes,
        *,
        kind: int = 0,
        digest: str = "sha512",
        extra: bytes = b"",
        unhashed_extra: bytes = b"",
        created: int | None = SIGNED,
        issuer: bool = True,
    ) -> bytes:
        """Build a version 4 signature. `extra` adds hashed subpackets and `unhashed_extra` adds unhashed ones."""
        fingerprint = bytes.fromhex(self.fingerprint)
        hashed = (subpacket(2, created.to_bytes(4, "big")) if created is not None else b"") + extra
        hashed += subpacket(33, b"\x04" + fingerprint) if issuer else b""
        unhashed = (subpacket(16, fingerprint[-8:]) if issuer else b"") + unhashed_extra
        head = bytes([4, kind, _EDDSA, _DIGESTS[digest]]) + len(hashed).to_bytes(2, "big") + hashed
        trailer = b"\x04\xff" + len(head).to_bytes(4, "big")
        digested = hashlib.new(digest, covered + head + trailer).digest()
        return packet(2, head + len(unhashed).to_bytes(2, "big") + unhashed + self._finish(digested))

    def v3_signature(self, covered: bytes, *, digest: str = "sha512") -> bytes:
        head = bytes([0]) + SIGNED.to_bytes(4, "big")
        digested = hashlib.new(digest, covered + head).digest()
        names = bytes.fromhex(self.fingerprint)[-8:] + bytes([_EDDSA, _DIGESTS[digest]])
        return packet(2, b"\x03\x05" + head + names + self._finish(digested))

    def _finish(self, digested: bytes) -> bytes:
        raw = self.secret.sign(digested)
        return digested[:2] + _encode_mpi(raw[:32]) + _encode_mpi(raw[32:])
