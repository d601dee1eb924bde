"""Tests for weak, legacy and malformed keys and signatures that GnuPG does not create."""

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.forge import Forge, packet, subpacket
from contract.gpg_signatures.gpg_keyring import GpgKeyring, SignatureEvaluator

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import SignatureState

USER_ID = b"Forge <forge@widget.example>"


def test_forge_defaults_produce_good_signature(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
) -> None:
    result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID)))
    assert result.state is SignatureState.GOOD
    assert result.fingerprint == forge.fingerprint


def test_key_without_flags_is_not_an_issuer(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
) -> None:
    result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID, flags=None)))
    assert result.state is SignatureState.UNKNOWN_ISSUER
    assert f"{forge.fingerprint} is not a signing key" in result.detail


@pytest.mark.parametrize("flags", [0x01, 0x0C])
def test_non_signing_key_is_not_an_issuer(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes, flags: int
) -> None:
    result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID, flags=flags)))
    assert result.state is SignatureState.UNKNOWN_ISSUER


class TestWeakAndOldSignatures:
    def test_md5_signature_is_rejected(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        offered = [keyring.wrap(forge.block(USER_ID))]
        report = verify_now(
            verifier, document=document, signature=forge.signature(document, digest="md5"), offered=offered
        )
        assert report.judgements[0].state is SignatureState.UNKNOWN_ISSUER
        assert "md5" in report.judgements[0].detail
        assert report.digest_algorithms == ("md5",)
        assert report.issuers == (forge.fingerprint,)

    def test_v3_signature_is_skipped_and_issuer_reported(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        offered = [keyring.wrap(forge.block(USER_ID))]
        report = verify_now(verifier, document=document, signature=forge.v3_signature(document), offered=offered)
        assert report.judgements[0].state is SignatureState.UNKNOWN_ISSUER
        assert "version 3" in report.judgements[0].detail
        assert report.issuers == (forge.fingerprint[-16:],)

    def test_valid_signature_after_skipped_one_is_used(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        both = forge.signature(document, digest="md5") + forge.signature(document)
        assert evaluate(both, keyring.wrap(forge.block(USER_ID))).state is SignatureState.GOOD


class TestMalformedSignatures:
    def test_signature_without_issuer_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        result = evaluate(forge.signature(document, issuer=False), keyring.wrap(forge.block(USER_ID)))
        assert result.state is SignatureState.UNDECODABLE_SIGNATURE
        assert "no issuer" in result.detail

    def test_spoofed_unhashed_issuer_is_rejected(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        other = Forge()
        claimed = subpacket(16, bytes.fromhex(other.fingerprint)[-8:])
        original = forge.signature(document)
        own = subpacket(16, bytes.fromhex(forge.fingerprint)[-8:])
        result = evaluate(original.replace(own, claimed), keyring.wrap(other.block(USER_ID)))
        assert result.state is SignatureState.BAD
        assert not result.is_accepted

    @pytest.mark.parametrize("kind", [0x02, 0x10, 0x18, 0x40])
    def test_signatures_of_other_types_are_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes, kind: int
    ) -> None:
        result = evaluate(forge.signature(document, kind=kind), keyring.wrap(forge.block(USER_ID)))
        assert result.state is SignatureState.UNDECODABLE_SIGNATURE
        assert f"type 0x{kind:02x}" in result.detail

    def test_signature_without_mpis_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        body = forge.signature(document)[6:-68]
        result = evaluate(packet(2, body + bytes(2)), keyring.wrap(forge.block(USER_ID)))
        assert result.state is SignatureState.UNDECODABLE_SIGNATURE


class TestUnusualKeys:
    def test_revocation_by_other_key_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        primary, rest = forge.block(), forge.block(USER_ID)[len(forge.block()) :]
        revocation = Forge().signature(forge.framed, kind=0x20)
        result = evaluate(forge.signature(document), keyring.wrap(primary + revocation + rest))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert "another key" in result.detail

    def test_revocation_without_reason_applies(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        primary, rest = forge.block(), forge.block(USER_ID)[len(forge.block()) :]
        revocation = forge.signature(forge.framed, kind=0x20)
        result = evaluate(forge.signature(document), keyring.wrap(primary + revocation + rest))
        assert (result.state, result.detail) == (SignatureState.REVOKED, "no reason given")

    def test_bad_subkey_binding_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        other = Forge()
        subkey = packet(14, other.body) + forge.signature(b"something else", kind=0x18)
        result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID) + subkey))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert other.fingerprint in result.detail
        assert "binding signature" in result.detail

    def test_subkey_with_unknown_algorithm_is_ignored(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        body = b"\x04" + bytes(4) + bytes([25]) + bytes(32)
        binding = forge.signature(forge.framed + b"\x99\x00" + bytes([len(body)]) + body, kind=0x18)
        result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID) + packet(14, body) + binding))
        assert result.state is SignatureState.GOOD
        assert result.keys[0].signing_subkeys == ()

    def test_v6_subkey_makes_key_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        body = b"\x06" + bytes(4) + bytes([25]) + (32).to_bytes(4, "big") + bytes(32)
        binding = forge.signature(forge.framed + b"\x9b" + len(body).to_bytes(4, "big") + body, kind=0x18)
        result = evaluate(forge.signature(document), keyring.wrap(forge.block(USER_ID) + packet(14, body) + binding))
        assert result.state is SignatureState.UNDECODABLE_KEY

    def test_bad_self_signature_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        block = forge.block(USER_ID, b"Second <second@widget.example>").replace(b"Second <", b"Wrong! <")
        result = evaluate(forge.signature(document), keyring.wrap(block))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert "bad self-signature" in result.detail

    def test_wrong_user_id_signature_type_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        block = forge.block(USER_ID) + forge.signature(forge.framed, kind=0x16)
        result = evaluate(forge.signature(document), keyring.wrap(block))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert "wrong type" in result.detail

    def test_wrong_subkey_signature_type_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        subkey = packet(14, Forge().body)
        block = forge.block(USER_ID) + subkey + forge.signature(forge.framed, kind=0x13)
        result = evaluate(forge.signature(document), keyring.wrap(block))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert "subkey" in result.detail

    def test_trailing_key_packet_data_is_rejected_like_clients(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        block = packet(6, forge.body + b"x") + forge.block(USER_ID)[len(packet(6, forge.body)) :]
        result = evaluate(forge.signature(document), keyring.wrap(block))
        assert result.state is SignatureState.UNDECODABLE_KEY
        assert "extra data" in result.detail

    def test_v6_signature_on_key_is_ignored(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        block = forge.block(USER_ID) + packet(2, b"\x06 unknown")
        assert evaluate(forge.signature(document), keyring.wrap(block)).state is SignatureState.GOOD
