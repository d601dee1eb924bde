"""Where GnuPG and the clients' OpenPGP library disagree, Lockwarden must follow the clients.

The expected states come from running Terraform 1.11.4 and OpenTofu 1.12.6 on the same bytes. If the two differ, the
rejection is expected.
"""

from collections.abc import Callable

import pytest
from contract.gpg_signatures.forge import SIGNED, Forge, packet, subpacket
from contract.gpg_signatures.gpg_keyring import DOCUMENT, NOW, GpgKeyring, SignatureEvaluator

from lockwarden.core.authentication.keys.signing_keys import SignatureState

USER_ID, OTHER_ID = b"Forge <forge@widget.example>", b"Second <second@widget.example>"
PRIMARY_USER_ID = subpacket(25, b"\x01")
LATER, FUTURE = SIGNED + 1000, int(NOW.timestamp()) + 86_400
MINUTE = (60).to_bytes(4, "big")
GOOD, BAD, UNKNOWN = SignatureState.GOOD, SignatureState.BAD, SignatureState.UNKNOWN_ISSUER
NO_KEY, NO_SIGNATURE = SignatureState.UNDECODABLE_KEY, SignatureState.UNDECODABLE_SIGNATURE
EXPIRED = SignatureState.EXPIRED_SIGNATURE


V6_SUBPACKETS = subpacket(2, SIGNED.to_bytes(4, "big")) + subpacket(33, b"\x06" + bytes(32))
V6_SIGNATURE = b"\x06\x00\x1b\x0a" + len(V6_SUBPACKETS).to_bytes(4, "big") + V6_SUBPACKETS
V6_SIGNATURE += bytes(4) + b"\xab\xcd" + b"\x20" + bytes(32 + 64)
"""A version 6 signature by an unknown key."""


def notation(name: bytes) -> bytes:
    return b"\x80\0\0\0" + len(name).to_bytes(2, "big") + b"\0\x01" + name + b"v"


SIGNATURES: dict[str, tuple[Callable[[Forge], bytes], SignatureState]] = {
    # Anyone can add unhashed subpackets. The clients read only the issuer and embedded signatures from them.
    "a critical subpacket beside": (lambda f: f.signature(DOCUMENT, unhashed_extra=subpacket(0x80 | 100, b"x")), GOOD),
    "a critical notation beside": (
        lambda f: f.signature(DOCUMENT, unhashed_extra=subpacket(0x94, notation(b"a@b"))),
        GOOD,
    ),
    "a signature of a wrong type beside": (
        lambda f: f.signature(DOCUMENT, unhashed_extra=subpacket(32, f.signature(b"x")[6:])),
        NO_SIGNATURE,
    ),
    "two signatures beside": (
        lambda f: f.signature(DOCUMENT, unhashed_extra=2 * subpacket(32, f.signature(b"x", kind=0x19)[6:])),
        NO_SIGNATURE,
    ),
    "an old signature beside": (lambda f: f.signature(DOCUMENT, unhashed_extra=subpacket(32, b"\x03old")), UNKNOWN),
    "nothing of a signature beside": (
        lambda f: f.signature(DOCUMENT, unhashed_extra=subpacket(32, b"\x04")),
        NO_SIGNATURE,
    ),
    "no time": (lambda f: f.signature(DOCUMENT, created=None), NO_SIGNATURE),
    "a time beside": (
        lambda f: f.signature(DOCUMENT, created=None, unhashed_extra=subpacket(2, SIGNED.to_bytes(4, "big"))),
        NO_SIGNATURE,
    ),
    "two times": (lambda f: f.signature(DOCUMENT, extra=subpacket(2, FUTURE.to_bytes(4, "big"))), EXPIRED),
    "two ends": (
        lambda f: f.signature(DOCUMENT, extra=subpacket(3, (1 << 31).to_bytes(4, "big")) + subpacket(3, MINUTE)),
        EXPIRED,
    ),
    "a critical notation that gpg knows": (
        lambda f: f.signature(DOCUMENT, extra=subpacket(0x94, notation(b"preferred-email-encoding@pgp.com"))),
        BAD,
    ),
    "one of version 6 before it": (lambda f: packet(2, V6_SIGNATURE) + f.signature(DOCUMENT), GOOD),
    "one of version 6 that is cut short before it": (
        lambda f: packet(2, V6_SIGNATURE[:-1]) + f.signature(DOCUMENT),
        NO_SIGNATURE,
    ),
    "one of version 6 that claims to be of the same key before it": (
        lambda f: packet(2, V6_SIGNATURE.replace(bytes(32), make_v6_fingerprint(f), 1)) + f.signature(DOCUMENT),
        NO_SIGNATURE,
    ),
    "one of version 5 by the same key before it": (
        lambda f: (
            packet(
                2, b"\x05" + f.signature(b"x", extra=subpacket(33, b"\x05" + make_v6_fingerprint(f)), issuer=False)[7:]
            )
            + f.signature(DOCUMENT)
        ),
        NO_SIGNATURE,
    ),
    "another's with bytes after its numbers before it": (
        lambda f: packet(2, Forge().signature(DOCUMENT)[6:] + f.signature(b"x")) + f.signature(DOCUMENT),
        NO_SIGNATURE,
    ),
    "an issuer fingerprint of another version": (
        lambda f: f.signature(DOCUMENT, extra=subpacket(33, b"\x06" + bytes.fromhex(f.fingerprint)), issuer=False),
        NO_SIGNATURE,
    ),
    "kept for its maker": (lambda f: f.signature(DOCUMENT, extra=subpacket(4, b"\0")), NO_SIGNATURE),
    "kept for its maker, and critical": (lambda f: f.signature(DOCUMENT, extra=subpacket(0x84, b"\0")), UNKNOWN),
    "critical key server preferences": (lambda f: f.signature(DOCUMENT, extra=subpacket(0x97, b"\x80")), NO_SIGNATURE),
    "bad by critical preferences, before it": (
        lambda f: f.signature(b"x", extra=subpacket(0x97, b"\x80")) + f.signature(DOCUMENT),
        NO_SIGNATURE,
    ),
    # The clients accept these. GnuPG does not support them, so they are undecodable rather than bad.
    "a critical signer's user ID": (lambda f: f.signature(DOCUMENT, extra=subpacket(0x9C, b"a")), NO_SIGNATURE),
    "critical cipher suites": (lambda f: f.signature(DOCUMENT, extra=subpacket(0xA7, b"\1\1")), NO_SIGNATURE),
    **{
        f"subpacket {kind} of {len(body)} bytes": (
            lambda f, kind=kind, body=body: f.signature(DOCUMENT, extra=subpacket(kind, body)),  # type: ignore[misc]
            NO_SIGNATURE,
        )
        for kind, body in (
            (3, b"ab"),
            (4, b""),
            (5, b"a"),
            (6, b"a"),
            (9, b"a"),
            (20, notation(b"a@b") + b"x"),
            (20, b"a"),
            (25, b""),
            (27, b""),
            (29, b""),
            (35, b""),
            (35, b"\x04" + bytes(32)),
            (35, b"\x06" + bytes(20)),
            (39, b"a"),
        )
    },
}


def make_v6_fingerprint(forge: Forge) -> bytes:
    """Return a version 5 or 6 fingerprint with the same key ID as `forge`."""
    return bytes.fromhex(forge.fingerprint)[-8:] + bytes(24)


@pytest.mark.parametrize("name", SIGNATURES)
def test_signature_handling_matches_clients(
    name: str, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
) -> None:
    build, state = SIGNATURES[name]
    result = evaluate(build(forge), keyring.wrap(forge.block(USER_ID)))
    assert (result.state, result.is_accepted) == (state, state is GOOD or (state is EXPIRED and "ends" in name))


def build_key(forge: Forge, *user_ids: tuple[bytes, bytes]) -> bytes:
    """Build a key block from (user ID, signature packets) pairs."""
    return packet(6, forge.body) + b"".join(packet(13, name) + signatures for name, signatures in user_ids)


KEYS: dict[str, tuple[Callable[[Forge, Forge], bytes], SignatureState]] = {
    "the newest certificate does not say what the key is for": (
        lambda f, _: build_key(
            f, (USER_ID, f.certificate(USER_ID) + f.certificate(USER_ID, flags=None, created=LATER))
        ),
        UNKNOWN,
    ),
    "an older one does not": (
        lambda f, _: build_key(
            f, (USER_ID, f.certificate(USER_ID, flags=None) + f.certificate(USER_ID, created=LATER))
        ),
        GOOD,
    ),
    "the main user ID has the key certify only": (
        lambda f, _: build_key(
            f,
            (USER_ID, f.certificate(USER_ID, flags=1, extra=PRIMARY_USER_ID)),
            (OTHER_ID, f.certificate(OTHER_ID, created=LATER)),
        ),
        UNKNOWN,
    ),
    "a direct signature allows what the user ID does not": (
        lambda f, _: (
            packet(6, f.body)
            + f.signature(f.framed, kind=0x1F, extra=subpacket(27, b"\x03"), created=LATER)
            + build_key(f, (USER_ID, f.certificate(USER_ID, flags=1)))[len(packet(6, f.body)) :]
        ),
        UNKNOWN,
    ),
    "the same user ID stands there again": (
        lambda f, _: f.block(USER_ID) + packet(13, USER_ID) + f.certificate(USER_ID, flags=None, created=LATER),
        UNKNOWN,
    ),
    "the user ID was revoked and certified anew": (
        lambda f, _: (
            f.block(USER_ID)
            + f.certificate(USER_ID, kind=0x30, flags=None, created=SIGNED + 9)
            + f.certificate(USER_ID, created=LATER)
        ),
        NO_KEY,
    ),
    "what the key signed of itself has expired": (
        lambda f, _: build_key(f, (USER_ID, f.certificate(USER_ID, extra=subpacket(3, MINUTE)))),
        EXPIRED,
    ),
    "what the key signed of itself is of the future": (
        lambda f, _: build_key(f, (USER_ID, f.certificate(USER_ID, created=FUTURE))),
        EXPIRED,
    ),
    "what the key signed of itself has no time": (
        lambda f, _: build_key(f, (USER_ID, f.certificate(USER_ID, created=None))),
        NO_KEY,
    ),
    "another key's fingerprint stands beside the certificate": (
        lambda f, o: build_key(
            f, (USER_ID, f.certificate(USER_ID, unhashed_extra=subpacket(33, b"\x04" + bytes.fromhex(o.fingerprint))))
        ),
        NO_KEY,
    ),
    "another key's ID stands beside the certificate": (
        lambda f, o: build_key(
            f, (USER_ID, f.certificate(USER_ID, unhashed_extra=subpacket(16, bytes.fromhex(o.fingerprint)[-8:])))
        ),
        GOOD,
    ),
    "a wrong revocation": (
        lambda f, _: (
            packet(6, f.body) + f.signature(b"something else", kind=0x20) + f.block(USER_ID)[len(packet(6, f.body)) :]
        ),
        NO_KEY,
    ),
    "a wrong revocation of a user ID": (
        lambda f, _: f.block(USER_ID) + f.certificate(OTHER_ID, kind=0x30, flags=None),
        NO_KEY,
    ),
    "a wrong revocation of a subkey": (
        lambda f, o: f.block(USER_ID) + f.subkey(o) + f.signature(b"something else", kind=0x28),
        NO_KEY,
    ),
    "a newer binding that is wrong": (
        lambda f, o: f.block(USER_ID) + f.subkey(o) + f.signature(b"something else", kind=0x18, created=LATER),
        NO_KEY,
    ),
    "a binding by another key": (lambda f, o: f.block(USER_ID) + f.subkey(o) + o.binding(o), NO_KEY),
    "a wrong certificate beside a right one": (
        lambda f, o: f.block(USER_ID) + f.certificate(OTHER_ID, created=LATER),
        NO_KEY,
    ),
    "an older one is wrong": (
        lambda f, _: build_key(f, (USER_ID, f.certificate(OTHER_ID) + f.certificate(USER_ID, created=LATER))),
        NO_KEY,
    ),
    "a newer one that neither client reads": (
        lambda f, _: (
            f.block(USER_ID) + f.certificate(USER_ID, flags=1, extra=subpacket(0x80 | 100, b"x"), created=LATER)
        ),
        GOOD,
    ),
    "a newer one that one client reads": (
        lambda f, _: f.block(USER_ID) + f.certificate(USER_ID, flags=1, extra=subpacket(0x97, b"\1"), created=LATER),
        NO_KEY,
    ),
    "a wrong signature over the key alone": (
        lambda f, _: (
            packet(6, f.body) + f.signature(b"something else", kind=0x1F) + f.block(USER_ID)[len(packet(6, f.body)) :]
        ),
        GOOD,
    ),
    "a packet that may not be passed over": (lambda f, _: f.block(USER_ID) + packet(30, b"abc"), NO_KEY),
    "one that may": (lambda f, _: f.block(USER_ID) + packet(60, b"abc"), GOOD),
    "compressed data": (lambda f, _: f.block(USER_ID) + packet(8, b"\x01abc"), NO_KEY),
    "a right subkey": (lambda f, o: f.block(USER_ID) + f.subkey(o), GOOD),
}


@pytest.mark.parametrize("name", KEYS)
def test_key_handling_matches_clients(
    name: str, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
) -> None:
    build, state = KEYS[name]
    assert evaluate(forge.signature(DOCUMENT), keyring.wrap(build(forge, Forge()))).state is state


def test_newest_subkey_binding_applies(evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge) -> None:
    subkey = Forge()
    block = forge.block(USER_ID, flags=1) + forge.subkey(subkey)
    assert evaluate(subkey.signature(DOCUMENT), keyring.wrap(block)).state is GOOD
    without_flags = block + forge.binding(subkey, flags=None, created=LATER)
    assert evaluate(subkey.signature(DOCUMENT), keyring.wrap(without_flags)).state is UNKNOWN
    expired = block + forge.binding(subkey, limit=subpacket(3, MINUTE), created=LATER)
    assert evaluate(subkey.signature(DOCUMENT), keyring.wrap(expired)).state is EXPIRED


def test_nested_embedded_signatures_are_ignored(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
) -> None:
    nested = b"\x04\x19"
    while len(nested) < 40_000:
        nested = forge.signature(b"x", kind=0x19, unhashed_extra=subpacket(32, nested))[6:]
        if len(nested) > 60_000:
            break
    signed = forge.signature(DOCUMENT, unhashed_extra=subpacket(32, nested[:60_000]))
    assert evaluate(signed, keyring.wrap(forge.block(USER_ID))).state is GOOD


def test_repeatedly_renewed_key_stays_valid(evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
    key = keyring.add_subkey(keyring.make("Renewed <a@widget.example>", expires="2026-01-01"), expires="2026-01-01")
    for day in (3, 4):
        when = f"2025010{day}T000000"
        keyring.run("--quick-set-expire", key.fingerprint, f"2027-01-0{day}", when=when)
        keyring.run("--quick-set-expire", key.fingerprint, f"2027-01-0{day}", "*", when=when)
        keyring.run("--quick-add-uid", key.fingerprint, f"Renewed {day} <a@widget.example>", when=when)
    keyring.run("--quick-revoke-uid", key.fingerprint, "Renewed 3 <a@widget.example>", when="20250107T000000")
    keyring.run("--quick-set-primary-uid", key.fingerprint, "Renewed 4 <a@widget.example>", when="20250108T000000")
    for signer in (key.fingerprint, key.subkeys[0]):
        assert evaluate(keyring.sign(signer), keyring.armor(key)).state is GOOD
