"""Parses the fields of OpenPGP signature packets (RFC 4880, section 5.2) that gpg's status lines omit.

It does not verify signatures and raises only `MalformedPacketError`. Unusual packets are handled as in the Go library
that Terraform and OpenTofu use. See `signature_subpackets` for subpackets.
"""

from datetime import UTC, datetime, timedelta
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.gpg.packets import MalformedPacketError, Packet, Tag, read_uint
from lockwarden.core.authentication.gpg.signature_subpackets import (
    Subpacket,
    SubpacketType,
    read_subpackets,
    require_well_formed,
)

_DIGESTS: Final = {
    1: "md5",
    2: "sha1",
    3: "ripemd160",
    8: "sha256",
    9: "sha384",
    10: "sha512",
    11: "sha224",
    12: "sha3-256",
    14: "sha3-512",
}
_SUPPORTED_DIGESTS: Final = frozenset({"sha1", "sha224", "sha256", "sha384", "sha512", "sha3-256", "sha3-512"})
_SUPPORTED_ALGORITHMS: Final = frozenset({1, 3, 17, 19, 22, 27, 28})
_CRITICAL_KNOWN: Final = frozenset({2, 3, 5, 6, 9, 11, 16, 20, 21, 22, 25, 26, 27, 28, 29, 30, 32, 33, 39})
_CRITICAL_UNKNOWN_TO_GPG: Final = frozenset({28, 39})
_SALT_LENGTHS: Final = {"sha224": 16, "sha256": 16, "sha384": 24, "sha512": 32, "sha3-256": 16, "sha3-512": 32}
"""Salt sizes in bytes for version 6 signatures (RFC 9580, section 9.5)."""
_MPI_COUNTS: Final = {1: 1, 3: 1, 17: 2, 19: 2, 22: 2}
"""The number of multiprecision integers in a signature, by algorithm (RFC 9580, section 5.2.3)."""
_FIXED_SIGNATURE_SIZES: Final = {27: 64, 28: 114}
"""Signature sizes in bytes for the algorithms that do not use MPIs."""


class SignaturePacket(Struct, frozen=True, kw_only=True):
    """The fields of a signature packet. They are untrusted until the signature is verified."""

    version: int
    kind: int = -1
    """The signature type: 0 for a binary document, 1 for text, 0x10 and above for keys."""
    public_key_algorithm: int = -1
    digest: str = ""
    key_id: str = ""
    """The 16-digit issuer key ID as `init` reads it, or empty if there is none."""
    fingerprint: str = ""
    """The full fingerprint, when the packet has it."""
    created: datetime | None = None
    expires: datetime | None = None
    """None if the signature never expires."""
    subpackets: tuple[Subpacket, ...] = ()
    raw: bytes
    """The whole packet with its header."""
    covered: bytes = b""
    """The hashed prefix of a version 4 packet."""
    rest: bytes = b""
    """The tail of a version 4 packet: two digest bytes and the signature value."""
    overlong: bool = False
    """Whether data follows the signature value. `init` reads such data as a new packet."""

    @property
    def critical_notation(self) -> bool:
        """Whether the signature has a critical notation in its hashed area."""
        return any(
            subpacket.kind == SubpacketType.NOTATION and subpacket.critical and subpacket.hashed
            for subpacket in self.subpackets
        )

    def encode_with_issuer(self, key_id: str) -> bytes:
        """Encode the packet with only the issuer key ID in its unhashed area.

        Anyone can modify that area. `init` reads only the issuer from it, whereas gpg reads more.
        """
        issuer = bytes([9, SubpacketType.ISSUER]) + bytes.fromhex(key_id)
        body = self.covered + len(issuer).to_bytes(2, "big") + issuer + self.rest
        return bytes([0xC0 | Tag.SIGNATURE, 0xFF]) + len(body).to_bytes(4, "big") + body


def read_signature(packet: Packet) -> SignaturePacket:
    """Parse a signature packet. For versions other than 3 to 6, only the version is read.

    Raises MalformedPacketError if its lengths are inconsistent, or if only one of Terraform and OpenTofu can read it.
    """
    match read_uint(packet.body, 0, 1):
        case 4 | 5:
            return _parse_v4(packet)
        case 6:
            return _parse_v6(packet)
        case 3:
            return _parse_v3(packet)
        case version:
            return SignaturePacket(version=version, raw=packet.raw)


def read_embedded_signature(signature: SignaturePacket) -> SignaturePacket | None:
    """Parse the embedded cross-certification, if any. Raises MalformedPacketError."""
    bodies = (
        subpacket.body for subpacket in signature.subpackets if subpacket.kind == SubpacketType.EMBEDDED_SIGNATURE
    )
    return next((read_signature(Packet(tag=Tag.SIGNATURE, body=body, raw=b"")) for body in bodies), None)


def _parse_v4(packet: Packet) -> SignaturePacket:
    """Parse version 4, or version 5, which has the same layout. Terraform reads version 5 and OpenTofu skips it."""
    body = packet.body
    hashed_end = 6 + read_uint(body, 4, 2)
    unhashed_end = hashed_end + 2 + read_uint(body, hashed_end, 2)
    if unhashed_end + 2 > len(body):
        raise MalformedPacketError("a GPG signature is truncated")
    subpackets = (
        *read_subpackets(body[6:hashed_end], hashed=True),
        *read_subpackets(body[hashed_end + 2 : unhashed_end], hashed=False),
    )
    require_well_formed(subpackets)
    key_id, fingerprint = _parse_issuer(subpackets, body[0])
    created = _parse_creation_time(subpackets)
    return SignaturePacket(
        version=body[0],
        kind=body[1],
        public_key_algorithm=body[2],
        digest=_get_digest_name(body[3]),
        key_id=key_id,
        fingerprint=fingerprint,
        created=created,
        expires=_parse_expiry(subpackets, created),
        subpackets=subpackets,
        raw=packet.raw,
        covered=body[:hashed_end],
        rest=body[unhashed_end:],
        overlong=_find_signature_end(body, unhashed_end + 2) < len(body),
    )


def _parse_v6(packet: Packet) -> SignaturePacket:
    """Parse version 6 as far as OpenTofu does before deciding to skip it. Terraform does not read it at all.

    It has wider length fields, and a salt after the two digest bytes (RFC 9580, section 5.2.3).
    """
    body = packet.body
    hashed_end = 8 + read_uint(body, 4, 4)
    if body[2] not in _SUPPORTED_ALGORITHMS or (digest := _get_digest_name(body[3])) not in _SALT_LENGTHS:
        return SignaturePacket(version=6, raw=packet.raw)
    unhashed_end = hashed_end + 4 + read_uint(body, hashed_end, 4)
    salt_end = unhashed_end + 3 + read_uint(body, unhashed_end + 2, 1)
    if salt_end != unhashed_end + 3 + _SALT_LENGTHS[digest]:
        raise MalformedPacketError("a GPG signature is malformed: its salt has the wrong length")
    hashed = tuple(read_subpackets(body[8:hashed_end], hashed=True))
    require_well_formed(hashed)
    if any(subpacket.kind == SubpacketType.ISSUER for subpacket in hashed):
        raise MalformedPacketError(
            "an OpenPGP version 6 signature is malformed: it must name its key by fingerprint, not by key ID"
        )
    key_id, fingerprint = _parse_issuer(hashed, 6)
    if not key_id:
        raise MalformedPacketError(
            "an OpenPGP version 6 signature does not say which key made it (no issuer fingerprint)"
        )
    return SignaturePacket(
        version=6,
        digest=digest,
        key_id=key_id,
        fingerprint=fingerprint,
        raw=packet.raw,
        overlong=_find_signature_end(body, salt_end) < len(body),
    )


def _find_signature_end(body: bytes, start: int) -> int:
    """Return the end of the signature value, or of the packet if the algorithm is unknown.

    Raises MalformedPacketError if the packet is truncated.
    """
    algorithm = body[2]
    if algorithm in _MPI_COUNTS:
        end = start
        for _ in range(_MPI_COUNTS[algorithm]):
            end += 2 + (read_uint(body, end, 2) + 7) // 8
    else:
        end = start + _FIXED_SIGNATURE_SIZES.get(algorithm, len(body) - start)
    if end > len(body):
        raise MalformedPacketError("a GPG signature is truncated")
    return end


def _parse_v3(packet: Packet) -> SignaturePacket:
    """Parse the legacy format (RFC 4880, section 5.2.2), which `init` skips."""
    body = packet.body
    return SignaturePacket(
        version=3,
        kind=read_uint(body, 2, 1),
        public_key_algorithm=read_uint(body, 15, 1),
        digest=_get_digest_name(read_uint(body, 16, 1)),
        key_id=body[7:15].hex().upper(),
        created=datetime.fromtimestamp(read_uint(body, 3, 4), UTC),
        raw=packet.raw,
    )


def _get_digest_name(number: int) -> str:
    return _DIGESTS.get(number, f"digest {number}")


def _parse_issuer(subpackets: tuple[Subpacket, ...], version: int) -> tuple[str, str]:
    """Return the issuer's key ID and fingerprint. As in Go, the last issuer subpacket wins."""
    key_id = fingerprint = ""
    for subpacket in subpackets:
        match subpacket.kind:
            case SubpacketType.ISSUER:
                if len(subpacket.body) != 8:
                    raise MalformedPacketError("a GPG signature is malformed: the signer's key ID has the wrong length")
                key_id = subpacket.body.hex().upper()
            case SubpacketType.ISSUER_FINGERPRINT:
                fingerprint = _parse_fingerprint(subpacket.body, version)
                key_id = fingerprint[:16] if version > 4 else fingerprint[-16:]
            case _:
                pass
    return key_id, fingerprint if key_id and key_id in fingerprint else ""


def _parse_fingerprint(body: bytes, version: int) -> str:
    """Parse a fingerprint of the signature's version: 20 bytes up to version 4, and 32 bytes after that."""
    if len(body) != (33 if version > 4 else 21) or body[0] != version:
        raise MalformedPacketError(
            f"a GPG signature is malformed: the signer's fingerprint is not valid for OpenPGP version {version}"
        )
    return body[1:].hex().upper()


def _parse_creation_time(subpackets: tuple[Subpacket, ...]) -> datetime | None:
    """Return the creation time. As in Go, the last subpacket wins."""
    timestamp = _read_last_integer(subpackets, SubpacketType.CREATED)
    return None if timestamp is None else datetime.fromtimestamp(timestamp, UTC)


def _parse_expiry(subpackets: tuple[Subpacket, ...], created: datetime | None) -> datetime | None:
    seconds = _read_last_integer(subpackets, SubpacketType.EXPIRES)
    return created + timedelta(seconds=seconds) if created is not None and seconds else None


def _read_last_integer(subpackets: tuple[Subpacket, ...], kind: SubpacketType) -> int | None:
    bodies = [subpacket.body for subpacket in subpackets if subpacket.kind == kind and subpacket.hashed]
    return int.from_bytes(bodies[-1], "big") if bodies else None


def find_unsupported_subpacket(signature: SignaturePacket) -> int | None:
    """Find a critical subpacket that `init` supports but that makes gpg report a bad signature."""
    critical = (subpacket.kind for subpacket in signature.subpackets if subpacket.critical and subpacket.hashed)
    return next((kind for kind in critical if kind in _CRITICAL_UNKNOWN_TO_GPG), None)


def get_skip_reason(signature: SignaturePacket) -> str:
    """Explain why `init` skips a signature of any type, or return an empty string."""
    if signature.version > 4 and signature.key_id:
        return ""
    if signature.version != 4:
        return f"OpenPGP version {signature.version} signatures are not supported"
    if signature.digest not in _SUPPORTED_DIGESTS:
        return f"signatures that use {signature.digest} are not supported"
    if signature.public_key_algorithm not in _SUPPORTED_ALGORITHMS:
        return f"signatures that use public key algorithm {signature.public_key_algorithm} are not supported"
    for subpacket in signature.subpackets:
        if subpacket.kind == SubpacketType.EMBEDDED_SIGNATURE and subpacket.body[:1] != b"\x04":
            return "a GPG signature contains an embedded signature in an unsupported format (not OpenPGP version 4)"
        if subpacket.critical and subpacket.hashed and subpacket.kind not in _CRITICAL_KNOWN:
            return f"a GPG signature requires an unsupported OpenPGP feature (critical subpacket {subpacket.kind})"
    return ""
