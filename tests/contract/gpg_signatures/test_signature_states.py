"""Verification results for different kinds of signature, created with the real gpg."""

from datetime import UTC, datetime

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import GpgKeyring, Key, SignatureEvaluator

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import SignatureState


class TestValidity:
    def test_good_signature_reports_key_and_time(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str, key: Key
    ) -> None:
        evaluation = evaluate(signature, armor)
        assert evaluation.state is SignatureState.GOOD
        assert (evaluation.fingerprint, evaluation.signing_fingerprint) == (key.fingerprint, key.fingerprint)
        assert evaluation.key_id == key.key_id
        assert evaluation.signed_at == datetime(2025, 3, 1, tzinfo=UTC)
        assert evaluation.valid_when_signed
        assert evaluation.detail == ""

    def test_signature_over_another_document_is_bad(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str
    ) -> None:
        evaluation = evaluate(keyring.sign(key, b"the list of the version before\n"), armor)
        assert evaluation.state is SignatureState.BAD
        assert evaluation.fingerprint == key.fingerprint
        assert not evaluation.valid_when_signed
        assert not evaluation.is_accepted

    def test_line_added_after_signing_invalidates_signature(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str, document: bytes
    ) -> None:
        edited = document + b"1" * 64 + b"  terraform-provider-widget_1.0.0_SHA256SUMS.sig\n"
        assert evaluate(signature, armor, edited).state is SignatureState.BAD

    def test_signature_by_unlisted_key_has_unknown_issuer(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, stranger: Key, armor: str, document: bytes
    ) -> None:
        report = verify_now(verifier, document=document, signature=keyring.sign(stranger), offered=[armor])
        (evaluation,) = report.judgements
        assert evaluation.state is SignatureState.UNKNOWN_ISSUER
        assert report.issuers == (stranger.fingerprint,)
        assert evaluation.fingerprint == evaluation.signing_fingerprint == ""

    def test_matching_user_id_does_not_identify_issuer(
        self, evaluate: SignatureEvaluator, signature: bytes, keyring: GpgKeyring, key: Key, stranger: Key
    ) -> None:
        evaluation = evaluate(signature, keyring.armor(stranger))
        assert evaluation.state is SignatureState.UNKNOWN_ISSUER
        assert evaluation.keys[0].user_ids == ("Widget Releases <releases@widget.example>",)
        assert evaluation.keys[0].fingerprint == stranger.fingerprint != key.fingerprint

    def test_issuers_are_reported_without_keys(
        self, verifier: SignatureVerifier, signature: bytes, key: Key, document: bytes
    ) -> None:
        report = verify_now(verifier, document=document, signature=signature, offered=[])
        assert report.judgements == ()
        assert report.issuers == (key.fingerprint,)
        assert report.digest_algorithms == ("sha512",)


class TestFormats:
    def test_empty_signature_has_unknown_issuer(self, evaluate: SignatureEvaluator, armor: str) -> None:
        evaluation = evaluate(b"", armor)
        assert (evaluation.state, evaluation.detail) == (SignatureState.UNKNOWN_ISSUER, "the signature file is empty")

    def test_armored_signature_is_undecodable_but_reports_issuer(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        armoured = keyring.sign(key, armor=True)
        report = verify_now(verifier, document=document, signature=armoured, offered=[armor])
        assert report.judgements[0].state is SignatureState.UNDECODABLE_SIGNATURE
        assert "ASCII-armored" in report.judgements[0].detail
        assert report.issuers == (key.fingerprint,)

    def test_clear_signed_document_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        clear = keyring.run("--local-user", key.fingerprint, "--clear-sign", data=document, when="20250301T000000")
        evaluation = evaluate(clear, armor)
        assert evaluation.state is SignatureState.UNDECODABLE_SIGNATURE
        assert "clear-signed" in evaluation.detail

    def test_inline_signed_message_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        inline = keyring.run("--local-user", key.fingerprint, "--sign", data=document, when="20250301T000000")
        assert evaluate(inline, armor).state is SignatureState.UNDECODABLE_SIGNATURE

    def test_bytes_after_matching_signature_are_ignored(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str
    ) -> None:
        assert evaluate(signature + b"trailing bytes", armor).state is SignatureState.GOOD

    def test_bytes_after_unknown_signature_are_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, stranger: Key, armor: str
    ) -> None:
        evaluation = evaluate(keyring.sign(stranger) + b"trailing bytes", armor)
        assert evaluation.state is SignatureState.UNDECODABLE_SIGNATURE

    def test_truncated_signature_is_undecodable(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str
    ) -> None:
        assert evaluate(signature[:-5], armor).state is SignatureState.UNDECODABLE_SIGNATURE

    def test_packet_with_incomplete_body_is_undecodable(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str
    ) -> None:
        emptied = bytes([0xC2, len(signature) - 2 - 40]) + signature[2:-40]
        assert evaluate(emptied, armor).state is SignatureState.UNDECODABLE_SIGNATURE

    def test_key_certification_is_not_a_document_signature(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str
    ) -> None:
        certification = next(raw for tag, raw in keyring.packets(keyring.export(key)) if tag == 2)
        evaluation = evaluate(certification, armor)
        assert evaluation.state is SignatureState.UNDECODABLE_SIGNATURE
        assert "type 0x13" in evaluation.detail


class TestSeveralSignatures:
    @pytest.mark.parametrize("stranger_first", [True, False])
    def test_extra_signature_by_unknown_key_is_ignored(
        self,
        verifier: SignatureVerifier,
        keyring: GpgKeyring,
        signature: bytes,
        key: Key,
        stranger: Key,
        armor: str,
        document: bytes,
        stranger_first: bool,
    ) -> None:
        other = keyring.sign(stranger)
        both = other + signature if stranger_first else signature + other
        report = verify_now(verifier, document=document, signature=both, offered=[armor])
        assert report.judgements[0].state is SignatureState.GOOD
        assert set(report.issuers) == {key.fingerprint, stranger.fingerprint}
        assert report.digest_algorithms == ("sha512", "sha512")

    def test_only_first_signature_of_each_key_is_used(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes, armor: str
    ) -> None:
        wrong = keyring.sign(key, b"another document\n")
        assert evaluate(wrong + signature, armor).state is SignatureState.BAD
        assert evaluate(signature + wrong, armor).state is SignatureState.GOOD

    def test_each_key_is_evaluated_against_its_own_signature(
        self,
        verifier: SignatureVerifier,
        keyring: GpgKeyring,
        signature: bytes,
        key: Key,
        stranger: Key,
        armor: str,
        document: bytes,
    ) -> None:
        wrong = keyring.sign(stranger, b"another document\n")
        offered = [armor, keyring.armor(stranger)]
        report = verify_now(verifier, document=document, signature=wrong + signature, offered=offered)
        assert [evaluation.state for evaluation in report.judgements] == [SignatureState.GOOD, SignatureState.BAD]
        assert [evaluation.position for evaluation in report.judgements] == [0, 1]


class TestDigestsAndModes:
    @pytest.mark.parametrize("digest", ["SHA1", "SHA224", "SHA256", "SHA384", "SHA512"])
    def test_supported_digest_is_accepted_and_reported(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, rsa_key: Key, document: bytes, digest: str
    ) -> None:
        signature = keyring.sign(rsa_key, document, "--digest-algo", digest)
        report = verify_now(verifier, document=document, signature=signature, offered=[keyring.armor(rsa_key)])
        assert report.judgements[0].state is SignatureState.GOOD
        assert report.digest_algorithms == (digest.lower(),)

    def test_unsupported_digest_leaves_issuer_unknown(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, rsa_key: Key, document: bytes
    ) -> None:
        signature = keyring.sign(rsa_key, document, "--digest-algo", "RIPEMD160")
        report = verify_now(verifier, document=document, signature=signature, offered=[keyring.armor(rsa_key)])
        assert report.judgements[0].state is SignatureState.UNKNOWN_ISSUER
        assert "ripemd160" in report.judgements[0].detail
        assert report.digest_algorithms == ("ripemd160",)

    def test_text_signature_accepts_lf_and_crlf(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        text = keyring.sign(key, document, "--textmode")
        assert evaluate(text, armor).state is SignatureState.GOOD
        assert evaluate(text, armor, document.replace(b"\n", b"\r\n")).state is SignatureState.GOOD

    def test_binary_signature_requires_exact_bytes(
        self, evaluate: SignatureEvaluator, signature: bytes, armor: str, document: bytes
    ) -> None:
        assert evaluate(signature, armor, document.replace(b"\n", b"\r\n")).state is SignatureState.BAD

    def test_only_critical_notation_invalidates_signature(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        critical = evaluate(keyring.sign(key, document, "--set-notation", "!a@widget.example=b"), armor)
        assert critical.state is SignatureState.BAD
        assert "critical notation" in critical.detail
        plain = evaluate(keyring.sign(key, document, "--set-notation", "a@widget.example=b"), armor)
        assert plain.state is SignatureState.GOOD

    @pytest.mark.parametrize("algorithm", ["rsa2048", "nistp256", "brainpoolP256r1", "dsa2048"])
    def test_other_key_algorithms_are_supported(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, algorithm: str
    ) -> None:
        key = keyring.make(algorithm=algorithm)
        evaluation = evaluate(keyring.sign(key), keyring.armor(key))
        assert evaluation.state is SignatureState.GOOD
        assert evaluation.keys[0].algorithm == algorithm


def test_empty_document_can_be_signed(evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str) -> None:
    assert evaluate(keyring.sign(key, b""), armor, b"").state is SignatureState.GOOD


def test_verifier_is_reusable(verifier: SignatureVerifier, signature: bytes, armor: str, document: bytes) -> None:
    states = {
        verify_now(verifier, document=document, signature=signature, offered=[armor]).judgements[0].state
        for _ in range(3)
    }
    assert states == {SignatureState.GOOD}
