"""Key blocks served by registries: multiple blocks, multiple keys per block, and malformed or private keys."""

from datetime import datetime
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import GpgKeyring, Key, SignatureEvaluator

from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import (
    Conclusion,
    ConclusionKind,
    SignatureReport,
    SignatureState,
    predict_client_result,
)
from lockwarden.core.values.clients import Client, ClientSettings


def predict_result(report: SignatureReport, client: Client = Client.OPENTOFU) -> Conclusion:
    return predict_client_result(report, host="registry.example.test", settings=ClientSettings(client=client))


class TestSeveralBlocks:
    def test_expired_key_before_signing_key_is_ignored(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, signature: bytes, armor: str, key: Key, document: bytes
    ) -> None:
        expired = keyring.make(expires="20251231T000000")
        report = verify_now(verifier, document=document, signature=signature, offered=[keyring.armor(expired), armor])
        assert [evaluation.state for evaluation in report.judgements] == [
            SignatureState.UNKNOWN_ISSUER,
            SignatureState.GOOD,
        ]
        assert predict_result(report).key_id == key.key_id

    def test_expired_and_valid_signers_are_both_evaluated(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, signature: bytes, armor: str, key: Key, document: bytes
    ) -> None:
        expired = keyring.make(expires="20251231T000000")
        both = keyring.sign(expired) + signature
        report = verify_now(verifier, document=document, signature=both, offered=[keyring.armor(expired), armor])
        assert [evaluation.state for evaluation in report.judgements] == [
            SignatureState.EXPIRED_KEY,
            SignatureState.GOOD,
        ]
        assert predict_result(report).key_id == key.key_id
        assert predict_result(report, Client.TERRAFORM).key_id == expired.key_id

    def test_undecodable_block_is_evaluated_separately(
        self, verifier: SignatureVerifier, signature: bytes, armor: str, document: bytes
    ) -> None:
        report = verify_now(verifier, document=document, signature=signature, offered=["garbage", armor])
        assert [evaluation.state for evaluation in report.judgements] == [
            SignatureState.UNDECODABLE_KEY,
            SignatureState.GOOD,
        ]
        assert predict_result(report).kind is ConclusionKind.REFUSED
        assert [evaluation.position for evaluation in report.accepted_evaluations] == [1]

    def test_duplicate_block_is_evaluated_twice(
        self, verifier: SignatureVerifier, signature: bytes, armor: str, document: bytes
    ) -> None:
        report = verify_now(verifier, document=document, signature=signature, offered=[armor, armor])
        assert [(evaluation.position, evaluation.state) for evaluation in report.judgements] == [
            (0, SignatureState.GOOD),
            (1, SignatureState.GOOD),
        ]


class TestSeveralKeysInOneBlock:
    def test_second_key_can_be_the_signer(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, stranger: Key
    ) -> None:
        block = keyring.wrap(keyring.export(stranger) + keyring.export(key))
        evaluation = evaluate(keyring.sign(key), block)
        assert evaluation.state is SignatureState.GOOD
        assert [key_info.fingerprint for key_info in evaluation.keys] == [key.fingerprint, stranger.fingerprint]

    def test_keys_are_listed_even_when_none_signed(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, stranger: Key, split_key: Key
    ) -> None:
        evaluation = evaluate(keyring.sign(split_key.subkeys[0]), keyring.armor(key, stranger))
        assert {key_info.fingerprint for key_info in evaluation.keys} == {key.fingerprint, stranger.fingerprint}

    def test_second_armored_block_is_ignored(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, armor: str, stranger: Key
    ) -> None:
        evaluation = evaluate(keyring.sign(stranger), armor + "\n" + keyring.armor(stranger))
        assert evaluation.state is SignatureState.UNKNOWN_ISSUER


class TestUnusableBlocks:
    def test_garbage_is_undecodable(self, evaluate: SignatureEvaluator, signature: bytes) -> None:
        for text in ("", "garbage", "\ud800", "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n!!!!\n-----END"):
            evaluation = evaluate(signature, text)
            assert evaluation.state is SignatureState.UNDECODABLE_KEY
            assert evaluation.detail
            assert evaluation.keys == ()

    def test_armored_garbage_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, signature: bytes
    ) -> None:
        assert evaluate(signature, keyring.wrap(b"garbage")).state is SignatureState.UNDECODABLE_KEY

    def test_truncated_block_is_undecodable(self, evaluate: SignatureEvaluator, armor: str, signature: bytes) -> None:
        half = armor[: len(armor) // 2].rpartition("\n")[0] + "\n-----END PGP PUBLIC KEY BLOCK-----\n"
        assert evaluate(signature, half).state is SignatureState.UNDECODABLE_KEY

    def test_signature_in_place_of_key_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        evaluation = evaluate(signature, keyring.sign(key, armor=True).decode())
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert "PGP SIGNATURE" in evaluation.detail

    def test_key_without_user_id_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        bare = next(raw for tag, raw in keyring.packets(keyring.export(key)) if tag == 6)
        evaluation = evaluate(signature, keyring.wrap(bare))
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert not evaluation.keys

    def test_unsigned_user_id_is_rejected(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        unsigned = b"".join(raw for tag, raw in keyring.packets(keyring.export(key)) if tag != 2)
        assert evaluate(signature, keyring.wrap(unsigned)).state is SignatureState.UNDECODABLE_KEY

    def test_tampered_user_id_is_rejected(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        damaged = keyring.export(key).replace(b"Widget Releases", b"Wadget Releases")
        assert evaluate(signature, keyring.wrap(damaged)).state is SignatureState.UNDECODABLE_KEY

    @pytest.mark.parametrize("relabelled", [False, True])
    def test_private_key_is_rejected_and_not_retained(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes, relabelled: bool
    ) -> None:
        secret = keyring.run("--armor", "--export-secret-keys", key.fingerprint).decode()
        if relabelled:
            secret = secret.replace("PRIVATE KEY", "PUBLIC KEY")
        evaluation = evaluate(signature, secret)
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert "private keys" in evaluation.detail
        assert secret not in repr(evaluation)

    def test_version_6_key_is_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, signature: bytes
    ) -> None:
        body = b"\x06" + bytes(4) + bytes([27]) + (32).to_bytes(4, "big") + bytes(32)
        evaluation = evaluate(signature, keyring.wrap(b"\xc6" + bytes([len(body)]) + body))
        assert evaluation.state is SignatureState.UNDECODABLE_KEY


class TestLimits:
    def verifier(self, gpg_program: Path, homes: Path, now: datetime, **limits: int) -> SignatureVerifier:
        return SignatureVerifier(gpg_program, clock=lambda: now, folder=homes, limits=SignatureLimits(**limits))

    @pytest.mark.parametrize(
        ("limits", "state", "detail"),
        [
            ({"armor_bytes": 100}, SignatureState.UNDECODABLE_KEY, "larger than the limit of 100 bytes"),
            ({"keys": 0}, SignatureState.UNDECODABLE_KEY, "more than 0 keys"),
            ({"blocks": 0}, SignatureState.UNDECODABLE_KEY, "0 signing keys"),
            ({"signature_bytes": 10}, SignatureState.UNDECODABLE_SIGNATURE, "larger than the limit of 10 bytes"),
            (
                {"document_bytes": 10},
                SignatureState.UNDECODABLE_SIGNATURE,
                "signed file is larger than the limit of 10 bytes",
            ),
        ],
    )
    def test_exceeded_limit_is_named_in_detail(
        self,
        gpg_program: Path,
        homes: Path,
        now: datetime,
        signature: bytes,
        armor: str,
        document: bytes,
        limits: dict[str, int],
        state: SignatureState,
        detail: str,
    ) -> None:
        verifier = self.verifier(gpg_program, homes, now, **limits)
        report = verify_now(verifier, document=document, signature=signature, offered=[armor])
        assert report.judgements[0].state is state
        assert detail in report.judgements[0].detail

    def test_blocks_within_limit_are_evaluated(
        self, gpg_program: Path, homes: Path, now: datetime, signature: bytes, armor: str, document: bytes
    ) -> None:
        verifier = self.verifier(gpg_program, homes, now, blocks=1)
        report = verify_now(verifier, document=document, signature=signature, offered=[armor, armor])
        assert [evaluation.state for evaluation in report.judgements] == [
            SignatureState.GOOD,
            SignatureState.UNDECODABLE_KEY,
        ]

    def test_verification_succeeds_after_cache_eviction(
        self,
        gpg_program: Path,
        homes: Path,
        now: datetime,
        keyring: GpgKeyring,
        signature: bytes,
        document: bytes,
        armor: str,
    ) -> None:
        verifier = self.verifier(gpg_program, homes, now, cached_blocks=1)
        for offered in (armor, armor + "\n", armor):
            report = verify_now(verifier, document=document, signature=signature, offered=[offered])
            assert report.judgements[0].state is SignatureState.GOOD


def test_no_break_space_before_the_armor_is_ignored(
    verifier: SignatureVerifier, document: bytes, signature: bytes, armor: str
) -> None:
    report = verify_now(verifier, document=document, signature=signature, offered=["\u00a0" + armor])
    assert report.judgements[0].state is SignatureState.GOOD
