"""Finds the keys and the appended updates in a key file. It verifies nothing, so gpg must read each result.

Each update becomes a key block of its own, so that a damaged update cannot hide another one.
"""

import base64
import re
from collections.abc import Iterator, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.gpg.armor import PRIVATE_KEY_BLOCK, PUBLIC_KEY_BLOCK, ArmorError, decode_armor
from lockwarden.core.authentication.gpg.keyblock import REVOKES_KEY, compute_fingerprint
from lockwarden.core.authentication.gpg.packets import MalformedPacketError, Packet, Tag, read_packets
from lockwarden.core.authentication.gpg.signature_packets import SignaturePacket, read_signature
from lockwarden.core.values.text.encoding import decode_text, is_utf16

_BEGIN: Final = f"-----BEGIN {PUBLIC_KEY_BLOCK}-----"
_END: Final = f"-----END {PUBLIC_KEY_BLOCK}-----"
_NOT_UTF16: Final = re.compile(rb"[^\0]{32}")
"""In UTF-16, each ASCII character has a NUL byte. A name in another script has shorter words than this."""


class _Key(Struct, frozen=True, kw_only=True):
    """The raw packets of one key. Each section includes its signatures."""

    fingerprint: str
    primary: list[bytes]
    user_ids: list[bytes]
    subkeys: list[bytes]

    def encode(self) -> str:
        data = b"".join((*self.primary, *self.user_ids, *self.subkeys))
        return f"{_BEGIN}\n\n{base64.encodebytes(data).decode()}{_END}\n"


class AppendedCopy(Struct, frozen=True):
    text: str
    claims_revocation: bool = False


def iter_appended_copies(text: str) -> Iterator[AppendedCopy]:
    """Yield an armoured key for each later copy or revocation of a key in the first block.

    Other keys and unreadable blocks are skipped.
    """
    originals = {key.fingerprint: key for key in _split_keys(_read_block(text))}
    by_key_id = {fingerprint[-16:]: key for fingerprint, key in originals.items()}
    # The first two parts are the text before the first block, and that block.
    # gpg saves its revocation certificate with a colon before `_BEGIN`. Whoever appends one means it to apply.
    for rest in text.split(_BEGIN)[2:]:
        packets = _read_block(_BEGIN + rest)
        for copy in _split_keys(packets):
            if original := originals.get(copy.fingerprint):
                # A key server may remove the user IDs, without which gpg imports no key.
                yield AppendedCopy(replace(copy, user_ids=copy.user_ids or original.user_ids).encode())
        # A revocation certificate is only a signature, so it needs the key from the first block.
        for revocation in _iter_revocations(packets):
            if original := by_key_id.get(revocation.key_id):
                revoked = replace(original, primary=[*original.primary, revocation.raw])
                yield AppendedCopy(revoked.encode(), claims_revocation=True)


def has_unreadable_block(text: str) -> bool:
    """Return whether the text has something that may have been meant as an update, and that cannot be read."""
    # A binary export has NUL bytes, and so has the UTF-16 that Windows PowerShell appends.
    if "\0" in text:
        return True
    blocks = [_read_block(_BEGIN + rest) for rest in text.split(_BEGIN)[1:]]
    readable = [packets for packets in blocks if _split_keys(packets) or any(_iter_revocations(packets))]
    # Either armour line may be the damaged part.
    return len(readable) < max(text.count("BEGIN PGP"), text.count("END PGP"))


def has_other_encoding(data: bytes) -> bool:
    """Return whether UTF-8 or binary data was appended to a UTF-16 file. Decoding turns it into unrelated letters."""
    return is_utf16(data) and _NOT_UTF16.search(data) is not None


def has_secret_key(data: bytes) -> bool:
    packets = (packet for block in _read_blocks(data) for packet in block)
    has_secret_packet = any(packet.tag in {Tag.SECRET_KEY, Tag.SECRET_SUBKEY} for packet in packets)
    return has_secret_packet or PRIVATE_KEY_BLOCK in decode_text(data, errors="replace")


def has_damaged_armor(data: bytes) -> bool:
    text = decode_text(data, errors="replace")
    return _BEGIN in text and (has_unreadable_block(text) or has_other_encoding(data))


def list_fingerprints(data: bytes) -> list[str]:
    """Return the fingerprints of the primary keys in an armoured or binary file."""
    return list(dict.fromkeys(key.fingerprint for block in _read_blocks(data) for key in _split_keys(block)))


def extract_key(data: bytes, fingerprint: str) -> list[str]:
    """Return an armoured block for each copy and each revocation of one key in an armoured or binary file."""
    blocks = _read_blocks(data)
    copies = [key for block in blocks for key in _split_keys(block) if key.fingerprint == fingerprint]
    if not copies:
        return []
    original = copies[0]
    for revocation in (revocation for block in blocks for revocation in _iter_revocations(block)):
        is_included = any(revocation.raw in copy.primary for copy in copies)
        if revocation.key_id == fingerprint[-16:] and not is_included:
            copies.append(replace(original, primary=[*original.primary, revocation.raw]))
    return list(dict.fromkeys(copy.encode() for copy in copies))


def _read_blocks(data: bytes) -> list[list[Packet]]:
    """Return the packets of each armoured block, or those of a binary file."""
    if armoured := decode_text(data, errors="replace").split(_BEGIN)[1:]:
        return [_read_block(_BEGIN + rest) for rest in armoured]
    try:
        return [list(read_packets(data))]
    except MalformedPacketError:
        return []


def _read_block(text: str) -> list[Packet]:
    """Return the packets of the first block in the text, or none if it is unreadable."""
    try:
        return list(read_packets(decode_armor(text.encode(), lax=True).data))
    except ArmorError, MalformedPacketError:
        return []


def _split_keys(packets: Sequence[Packet]) -> list[_Key]:
    keys: list[_Key] = []
    section: list[bytes] = []
    for packet in packets:
        if packet.tag == Tag.PUBLIC_KEY:
            keys.append(_Key(fingerprint=compute_fingerprint(packet.body), primary=[], user_ids=[], subkeys=[]))
            section = keys[-1].primary
        elif not keys:
            continue
        elif packet.tag in {Tag.USER_ID, Tag.USER_ATTRIBUTE}:
            section = keys[-1].user_ids
        elif packet.tag == Tag.PUBLIC_SUBKEY:
            section = keys[-1].subkeys
        section.append(packet.raw)
    return keys


def _iter_revocations(packets: Sequence[Packet]) -> Iterator[SignaturePacket]:
    """Yield the signatures that claim to revoke a primary key."""
    for packet in packets:
        if packet.tag != Tag.SIGNATURE:
            continue
        try:
            signature = read_signature(packet)
        except MalformedPacketError:
            continue
        if signature.kind == REVOKES_KEY:
            yield signature
