"""Fuzz targets for OpenPGP packets, ASCII armor, key blocks and GnuPG key listings."""

from fuzzing.oracle import ensure
from lockwarden.core.authentication.gpg.armor import ArmorError, armor_kind, decode_armor
from lockwarden.core.authentication.gpg.colons import read_certificates, read_time
from lockwarden.core.authentication.gpg.detached import read_detached
from lockwarden.core.authentication.gpg.keyblock import inspect_key_block
from lockwarden.core.authentication.gpg.packets import MalformedPacketError, read_packets

_FINGERPRINT_LENGTHS = frozenset({0, 40})


def openpgp_packets(data: bytes) -> None:
    """Read bytes as packets, as a signature file and as a key block."""
    raw: list[bytes] = []
    complete = True
    try:
        raw.extend(packet.raw for packet in read_packets(data))
    except MalformedPacketError:
        complete = False
        raw = []
    ensure(not complete or b"".join(raw) == data, "packets that are read hold every byte")
    detached = read_detached(data)
    ensure(complete or detached.defect or not raw, "a broken signature file has a defect")
    for signature in detached.readable:
        ensure(
            (signature.version == 4 and not signature.created) or signature.subpackets, "a signature is of version 4"
        )
        ensure(len(signature.fingerprint) in _FINGERPRINT_LENGTHS, "a fingerprint is whole")
        ensure(not signature.fingerprint or signature.fingerprint.endswith(signature.key_id), "the ID is its end")
    try:
        shape = inspect_key_block(data)
    except MalformedPacketError:
        return
    for fingerprint, key in shape.keys.items():
        ensure(len(fingerprint) == 40 and key.primary in (*shape.keys, ""), "a key has a whole fingerprint")
        ensure(fingerprint not in shape.iter_subkeys(fingerprint), "no key is its own subkey")


def openpgp_armor(data: bytes) -> None:
    """Parse the data as ASCII armor, as a detached signature and as a GnuPG key listing."""
    try:
        block = decode_armor(data)
    except ArmorError:
        pass
    else:
        ensure(armor_kind(data) or b"\n" in data, "what is decoded has a kind")
        openpgp_packets(block.data)
    read_detached(data)
    for certificate in read_certificates(data):
        ensure(certificate.valid_user_ids <= len(certificate.user_ids), "no user ID is counted twice")
    read_time(data[:32].decode("latin-1"))
