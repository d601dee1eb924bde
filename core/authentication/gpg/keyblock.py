"""Inspects the packet structure of a key block for details that `init` checks and gpg does not report.

Terraform and OpenTofu reject a whole key for structural errors that gpg repairs, and enforce the usage flags in
self-signatures. Cryptographic verification is left to gpg.
"""

import hashlib
from collections.abc import Iterator, Mapping
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.gpg.packets import MalformedPacketError, Packet, Tag, read_packets
from lockwarden.core.authentication.gpg.signature_packets import (
    SignaturePacket,
    get_skip_reason,
    read_embedded_signature,
    read_signature,
)
from lockwarden.core.authentication.gpg.signature_subpackets import SubpacketType

_MAY_SIGN: Final = 0x02
_STREAMED_DATA_TAGS: Final = frozenset({8, 9, 11, 18, 20})
"""Compressed, encrypted and literal data packets, of which Go's OpenPGP library reads only the header."""
_UNKNOWN_AND_CRITICAL: Final = frozenset({0, 15, 16, 19, *range(22, 40)})
"""Critical packet tags that OpenTofu does not recognise and must not skip (RFC 9580, section 4.3)."""
_CERTIFICATIONS: Final = frozenset({0x10, 0x11, 0x12, 0x13})
_BINDING: Final = 0x18
"""This and the following are signature types (RFC 9580, section 5.2.1)."""
REVOKES_KEY: Final = 0x20
_REVOKES_SUBKEY: Final = 0x28
_REVOKES_CERTIFICATION: Final = 0x30
_REASONS: Final = {1: "superseded", 2: "compromised", 3: "no longer used", 32: "user ID no longer valid"}


class KeyShape(Struct, frozen=True, kw_only=True):
    """The unverified structure of a key or subkey."""

    primary: str
    """The fingerprint of the primary key, which may be this key."""
    own: SignaturePacket | None = None
    """The self-signature that `init` uses: the newest on the primary user ID, or the newest subkey binding."""
    main_revoked: bool = False
    """Whether the primary user ID is revoked. For `init`, a later self-signature does not undo this."""
    certificates: tuple[SignaturePacket, ...] = ()
    """The self-signatures that gpg does not discard as superseded (primary keys only)."""
    revocation: str = ""
    """The stated revocation reason. gpg decides whether the revocation is valid."""
    fault: str = ""
    """Why `init` would reject the whole key (primary keys only)."""
    user_ids: int = 0
    certified_user_ids: frozenset[bytes] = frozenset()
    """The user IDs that have a self-signature."""
    user_attributes: int = 0
    passed_over: bool = False
    """Whether `init` skips one of the key's signatures, which may be one that gpg finds bad (primary keys only)."""

    @property
    def may_sign(self) -> bool:
        """Whether the effective self-signature sets the signing flag, as `init` requires."""
        return self.own is not None and bool(_get_key_flags(self.own) & _MAY_SIGN)


class BlockShape(Struct, frozen=True, kw_only=True):
    holds_secret_keys: bool
    keys: Mapping[str, KeyShape]
    """Version 4 primary keys and subkeys, by fingerprint."""

    def fault(self, fingerprint: str) -> str:
        """Return the reason `init` would reject a primary key, or an empty string."""
        shape = self.keys.get(fingerprint)
        return shape.fault if shape else ""

    def iter_subkeys(self, fingerprint: str) -> Iterator[str]:
        """Yield the fingerprints of the subkeys that follow a primary key, including unbound ones."""
        return (name for name, shape in self.keys.items() if shape.primary == fingerprint and name != fingerprint)


def inspect_key_block(data: bytes) -> BlockShape:
    """Parse a decoded key block. Raises MalformedPacketError if it is truncated or contains no keys."""
    parser = _KeyBlockParser()
    for packet in read_packets(data):
        parser.feed(packet)
    if not parser.saw_key:
        raise MalformedPacketError("the PGP key block contains no key")
    return BlockShape(
        holds_secret_keys=parser.holds_secret_keys,
        keys=MappingProxyType({fingerprint: builder.freeze() for fingerprint, builder in parser.keys.items()}),
    )


class _Identity(Struct):
    """The signatures collected for one user ID."""

    self_signature: SignaturePacket | None = None
    revocations: int = 0

    @property
    def sort_key(self) -> tuple[int, bool, float]:
        """Sorts the primary user ID first, as in Go: fewest revocations, then flagged as primary, then newest."""
        created = self.self_signature.created if self.self_signature is not None else None
        return (
            self.revocations,
            not _is_primary(self.self_signature),
            -created.timestamp() if created is not None else 0.0,
        )


class _KeyBuilder(Struct):
    """A mutable `KeyShape`."""

    primary: str
    identities: dict[bytes, _Identity] = msgspec.field(default_factory=dict)
    self_signature: SignaturePacket | None = None
    certificates: list[SignaturePacket] = msgspec.field(default_factory=list)
    newest: dict[tuple[str, int], SignaturePacket] = msgspec.field(default_factory=dict)
    """The newest signature for each (subkey, signature type) pair."""
    revocation: str = ""
    error: str = ""
    user_ids: int = 0
    certified_user_ids: set[bytes] = msgspec.field(default_factory=set)
    user_attributes: int = 0
    has_skipped_signature: bool = False

    def freeze(self) -> KeyShape:
        main = min(
            self.identities.values(),
            key=lambda identity: identity.sort_key,
            default=_Identity(self_signature=self.self_signature),
        )
        return KeyShape(
            primary=self.primary,
            own=main.self_signature,
            main_revoked=main.revocations > 0,
            certificates=(*self.certificates, *self.newest.values()),
            revocation=self.revocation,
            fault=self.error,
            user_ids=self.user_ids,
            certified_user_ids=frozenset(self.certified_user_ids),
            user_attributes=self.user_attributes,
            passed_over=self.has_skipped_signature,
        )


class _KeyBlockParser:
    """Attaches each signature to the key, user ID or subkey before it."""

    def __init__(self) -> None:
        self.keys: dict[str, _KeyBuilder] = {}
        self.holds_secret_keys = False
        self.saw_key = False
        self._primary: _KeyBuilder | None = None
        self._subkey: _KeyBuilder | None = None
        self._user_id = b""
        self._identity = _Identity()
        self._subkey_fingerprint = ""
        self._previous_tag: int = 0

    def feed(self, packet: Packet) -> None:
        match packet.tag:
            case Tag.SECRET_KEY | Tag.SECRET_SUBKEY:
                self.holds_secret_keys = self.saw_key = True
            case Tag.PUBLIC_KEY:
                self._start_primary(packet)
            case Tag.PUBLIC_SUBKEY if self._primary is not None:
                self._start_subkey(packet, self._primary)
            case Tag.USER_ID if self._primary is not None:
                self._primary.user_ids += 1
                self._user_id, self._identity = packet.body, _Identity()
            case Tag.USER_ATTRIBUTE if self._primary is not None:
                self._primary.user_attributes += 1
            case Tag.SIGNATURE if self._primary is not None:
                try:
                    self._on_signature(packet, self._primary)
                except MalformedPacketError as error:
                    self._primary.error = self._primary.error or str(error)
            case tag if tag in _STREAMED_DATA_TAGS | _UNKNOWN_AND_CRITICAL:
                raise MalformedPacketError("the PGP key block contains data that does not belong in a key")
            case _:
                pass
        if packet.tag not in (Tag.SIGNATURE, Tag.TRUST, Tag.MARKER):
            self._previous_tag = packet.tag

    def _start_primary(self, packet: Packet) -> None:
        self.saw_key = True
        fingerprint = compute_fingerprint(packet.body)
        self._subkey = None
        self._primary = _KeyBuilder(primary=fingerprint)
        if fingerprint:
            self.keys.setdefault(fingerprint, self._primary)

    def _start_subkey(self, packet: Packet, primary: _KeyBuilder) -> None:
        fingerprint = compute_fingerprint(packet.body)
        self._subkey, self._subkey_fingerprint = _KeyBuilder(primary=primary.primary), fingerprint
        if fingerprint:
            self.keys.setdefault(fingerprint, self._subkey)

    def _on_signature(self, packet: Packet, primary: _KeyBuilder) -> None:
        signature = read_signature(packet)
        if signature.version != 4 or get_skip_reason(signature):
            primary.has_skipped_signature = True
            return
        is_self_signature = _is_issued_by(signature, primary.primary)
        match self._previous_tag:
            case Tag.PUBLIC_KEY if signature.kind == REVOKES_KEY and is_self_signature:
                primary.revocation = primary.revocation or _get_revocation_reason(signature)
                primary.certificates.append(signature)
            case Tag.PUBLIC_KEY if signature.kind == REVOKES_KEY:
                primary.error = "the signing key cannot be used because it carries a revocation issued by another key"
            case Tag.USER_ID:
                self._on_user_id(signature, primary, is_self_signature=is_self_signature)
            case Tag.PUBLIC_SUBKEY if self._subkey is not None:
                self._on_subkey(signature, primary, self._subkey)
            case _:
                pass

    def _on_user_id(self, signature: SignaturePacket, primary: _KeyBuilder, *, is_self_signature: bool) -> None:
        if signature.kind not in _CERTIFICATIONS | {_REVOKES_CERTIFICATION}:
            primary.error = "the signing key is malformed: a user ID has a signature of the wrong type"
        elif is_self_signature:
            self._on_self_certification(signature, primary)

    def _on_self_certification(self, signature: SignaturePacket, primary: _KeyBuilder) -> None:
        primary.certificates.append(signature)
        primary.identities[self._user_id] = self._identity
        if signature.kind == _REVOKES_CERTIFICATION:
            self._identity.revocations += 1
            primary.revocation = primary.revocation or _get_revocation_reason(signature)
            return
        primary.certified_user_ids.add(self._user_id)
        self._identity.self_signature = _select_newer(self._identity.self_signature, signature)

    def _on_subkey(self, signature: SignaturePacket, primary: _KeyBuilder, subkey: _KeyBuilder) -> None:
        match signature.kind:
            case kind if kind == _REVOKES_SUBKEY:
                subkey.revocation = subkey.revocation or _get_revocation_reason(signature)
            case kind if kind == _BINDING:
                subkey.self_signature, back_signature = (
                    _select_newer(subkey.self_signature, signature),
                    read_embedded_signature(signature),
                )
                if _get_key_flags(signature) & _MAY_SIGN and back_signature is None:
                    primary.error = (
                        "a signing subkey lacks the proof that it belongs to its primary key (it is not "
                        "cross-certified)"
                    )
            case _:
                primary.error = "the signing key is malformed: a subkey has a signature of the wrong type"
                return
        if not _is_issued_by(signature, primary.primary):
            primary.error = (
                primary.error or "the signing key is invalid: a subkey is signed by a key other than its primary key"
            )
        slot = (self._subkey_fingerprint, signature.kind)
        primary.newest[slot] = _select_newer(primary.newest.get(slot), signature)


def compute_fingerprint(body: bytes) -> str:
    """Compute a version 4 fingerprint (RFC 4880, section 12.2). Returns an empty string for other versions."""
    if not body or body[0] != 4 or len(body) > 0xFFFF:
        return ""
    framed = b"\x99" + len(body).to_bytes(2, "big") + body
    return hashlib.sha1(framed, usedforsecurity=False).hexdigest().upper()


def _get_key_flags(signature: SignaturePacket) -> int:
    """Combine the first octets of all hashed key flags subpackets."""
    flags = 0
    for subpacket in signature.subpackets:
        if subpacket.kind == SubpacketType.KEY_FLAGS and subpacket.hashed:
            flags |= subpacket.body[0]
    return flags


def _is_primary(signature: SignaturePacket | None) -> bool:
    subpackets = () if signature is None else signature.subpackets
    flags = [
        subpacket.body
        for subpacket in subpackets
        if subpacket.kind == SubpacketType.PRIMARY_USER_ID and subpacket.hashed
    ]
    return bool(flags) and flags[-1] > b"\0"


def _select_newer(current: SignaturePacket | None, signature: SignaturePacket) -> SignaturePacket:
    """Return the newer signature, keeping `current` on a tie."""
    if current is None or current.created is None or signature.created is None:
        return signature
    return signature if signature.created > current.created else current


def _is_issued_by(signature: SignaturePacket, fingerprint: str) -> bool:
    """Check a signature's claimed issuer. As in Go, a fingerprint takes precedence over a key ID."""
    issuers = [
        subpacket.body for subpacket in signature.subpackets if subpacket.kind == SubpacketType.ISSUER_FINGERPRINT
    ]
    if issuers:
        return issuers[-1][1:].hex().upper() == fingerprint
    return signature.key_id != "" and fingerprint.endswith(signature.key_id)


def _get_revocation_reason(signature: SignaturePacket) -> str:
    for subpacket in signature.subpackets:
        if subpacket.kind == SubpacketType.REVOCATION_REASON and subpacket.hashed and subpacket.body:
            return _REASONS.get(subpacket.body[0], "no reason given")
    return "no reason given"
