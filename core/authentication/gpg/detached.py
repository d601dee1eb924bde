"""Parses a detached signature file packet by packet, as Terraform and OpenTofu do."""

from collections.abc import Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.gpg.armor import SIGNED_MESSAGE, ArmorError, armor_kind, decode_armor
from lockwarden.core.authentication.gpg.packets import MalformedPacketError, Packet, Tag, read_packets
from lockwarden.core.authentication.gpg.signature_packets import SignaturePacket, get_skip_reason, read_signature

_FIRST_IGNORABLE_TAG: Final = 40
"""Unknown packets with this tag or higher are skipped (RFC 9580, section 4.3)."""


class DetachedSignatures(Struct, frozen=True, kw_only=True):
    readable: tuple[SignaturePacket, ...] = ()
    """The signatures that `init` considers, in order."""
    defect: str = ""
    """The error that ended parsing. Empty if the whole file was read."""
    skipped: tuple[str, ...] = ()
    """The reason for each signature that `init` skips."""
    issuers: tuple[str, ...] = ()
    """The fingerprint, or failing that the key ID, of each issuer, including those of skipped signatures."""
    digest_algorithms: tuple[str, ...] = ()
    """The digest algorithms of all signatures, including skipped ones."""


def read_detached(data: bytes) -> DetachedSignatures:
    """Parse a signature file, reporting errors in the result instead of raising.

    An armoured file is an error because `init` reads only binary signatures, but its issuers are still listed.
    """
    kind = armor_kind(data) if data[:1] and not data[0] & 0x80 else ""
    if kind == SIGNED_MESSAGE:
        return DetachedSignatures(
            defect="the signature file is clear-signed, but must be a detached signature (`gpg --detach-sign`)"
        )
    if kind:
        signatures = _read(_dearmor(data))
        return DetachedSignatures(
            defect="the signature is ASCII-armored, but Terraform and OpenTofu accept only binary signatures",
            issuers=signatures.issuers,
            digest_algorithms=signatures.digest_algorithms,
        )
    return _read(data)


def _dearmor(data: bytes) -> bytes:
    try:
        return decode_armor(data).data
    except ArmorError:
        return b""


def _read(data: bytes) -> DetachedSignatures:
    signatures: list[SignaturePacket] = []
    defect = ""
    try:
        for signature in _iter_signatures(data):
            signatures.append(signature)  # noqa: PERF402 - keep the signatures that precede a malformed packet
    except MalformedPacketError as error:
        defect = str(error)
    reasons = [get_skip_reason(signature) for signature in signatures]
    return DetachedSignatures(
        readable=tuple(signature for signature, reason in zip(signatures, reasons, strict=True) if not reason),
        defect=defect,
        skipped=tuple(reason for reason in reasons if reason),
        issuers=tuple(dict.fromkeys(name for packet in signatures if (name := packet.fingerprint or packet.key_id))),
        digest_algorithms=tuple(packet.digest for packet in signatures if packet.digest),
    )


def _iter_signatures(data: bytes) -> Iterator[SignaturePacket]:
    for packet in read_packets(data):
        if packet.tag == Tag.SIGNATURE:
            signature = read_signature(packet)
            yield signature
            if signature.overlong:
                raise MalformedPacketError("the signature is malformed: it has trailing data")
        elif not _is_ignored(packet):
            raise MalformedPacketError(
                f"the signature file contains OpenPGP data that is not a signature (packet type {packet.tag})"
            )


def _is_ignored(packet: Packet) -> bool:
    return packet.tag in (Tag.MARKER, Tag.TRUST) or packet.tag >= _FIRST_IGNORABLE_TAG
