"""Tests for expired and future-dated keys and signatures."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import DOCUMENT, GpgKeyring, Key, SignatureEvaluator, VerifierAt

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState

EXPIRY = datetime(2025, 12, 31, tzinfo=UTC)


@pytest.fixture(scope="module")
def expiring(keyring: GpgKeyring) -> Key:
    return keyring.make(expires="20251231T000000")


class TestKeys:
    def test_key_expired_after_signing_is_accepted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, expiring: Key
    ) -> None:
        result = evaluate(keyring.sign(expiring), keyring.armor(expiring))
        assert result.state is SignatureState.EXPIRED_KEY
        assert result.valid_when_signed
        assert result.is_accepted
        assert result.detail == "the key expired on 2025-12-31"
        assert result.keys[0].state is KeyState.EXPIRED
        assert result.keys[0].expires == EXPIRY

    def test_signature_made_after_key_expiry_is_accepted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring
    ) -> None:
        key = keyring.make()
        late = keyring.sign(key, when="20260201T000000")
        keyring.run("--quick-set-expire", key.fingerprint, "20251231T000000", when="20250301T000000")
        result = evaluate(late, keyring.armor(key))
        assert result.state is SignatureState.EXPIRED_KEY
        assert not result.valid_when_signed
        assert result.is_accepted

    def test_expiry_uses_injected_clock(
        self, verifier_at: VerifierAt, keyring: GpgKeyring, expiring: Key, document: bytes
    ) -> None:
        offered, signature = [keyring.armor(expiring)], keyring.sign(expiring)
        for moment, state, key_state in (
            (EXPIRY - timedelta(days=1), SignatureState.GOOD, KeyState.VALID),
            (EXPIRY + timedelta(days=1), SignatureState.EXPIRED_KEY, KeyState.EXPIRED),
        ):
            report = verify_now(verifier_at(moment), document=document, signature=signature, offered=offered)
            assert report.judgements[0].state is state
            assert report.judgements[0].keys[0].state is key_state

    def test_cached_key_can_expire(
        self, gpg_program: Path, homes: Path, keyring: GpgKeyring, expiring: Key, document: bytes
    ) -> None:
        moments = iter([EXPIRY - timedelta(seconds=2), EXPIRY + timedelta(seconds=2)])
        verifier = SignatureVerifier(gpg_program, clock=lambda: next(moments), folder=homes)
        offered, signature = [keyring.armor(expiring)], keyring.sign(expiring)
        states = [
            verify_now(verifier, document=document, signature=signature, offered=offered).judgements[0].state
            for _ in range(2)
        ]
        assert states == [SignatureState.GOOD, SignatureState.EXPIRED_KEY]

    def test_renewed_key_is_valid(self, evaluate: SignatureEvaluator, keyring: GpgKeyring, expiring: Key) -> None:
        key = keyring.make(expires="20251231T000000")
        signature = keyring.sign(key)
        keyring.run("--quick-set-expire", key.fingerprint, "20301231T000000", when="20250601T000000")
        assert evaluate(signature, keyring.armor(key)).state is SignatureState.GOOD

    @pytest.mark.parametrize("layout", ["two blocks", "one block"])
    @pytest.mark.parametrize("order", [1, -1], ids=["old first", "new first"])
    @pytest.mark.parametrize(
        ("before", "after", "state"),
        [("2025-12-31", "2030-12-31", SignatureState.GOOD), ("2030-12-31", "2025-12-31", SignatureState.EXPIRED_KEY)],
    )
    def test_newest_copy_decides(
        self,
        verifier: SignatureVerifier,
        keyring: GpgKeyring,
        layout: str,
        order: int,
        before: str,
        after: str,
        state: SignatureState,
    ) -> None:
        key = keyring.add_subkey(keyring.make(usage="cert", expires=before), expires=before)
        old_copy, signature = keyring.export(key), keyring.sign(key)
        keyring.run("--quick-set-expire", key.fingerprint, after, when="20250601T000000")
        keyring.run("--quick-set-expire", key.fingerprint, after, "*", when="20250601T000000")
        copies = [old_copy, keyring.export(key)][::order]
        offered = [keyring.wrap(block) for block in (copies if layout == "two blocks" else [b"".join(copies)])]
        report = verify_now(verifier, document=DOCUMENT, signature=signature, offered=offered)
        assert {result.state for result in report.judgements} == {state}

    def test_future_key_is_treated_as_expired(self, evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
        key = keyring.make(when="20270101T000000")
        result = evaluate(keyring.sign(key, when="20270201T000000"), keyring.armor(key))
        assert result.state is SignatureState.EXPIRED_KEY
        assert not result.valid_when_signed
        assert "in the future" in result.detail
        assert result.keys[0].state is KeyState.EXPIRED

    def test_signature_predating_key_is_good_but_flagged(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, document: bytes
    ) -> None:
        key = keyring.make()
        early = keyring.sign(key, document, "--ignore-time-conflict", when="20240101T000000")
        result = evaluate(early, keyring.armor(key))
        assert result.state is SignatureState.GOOD
        assert not result.valid_when_signed
        assert "before the key" in result.detail

    def test_bad_signature_takes_precedence_over_key_expiry(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, expiring: Key
    ) -> None:
        result = evaluate(keyring.sign(expiring, b"another document\n"), keyring.armor(expiring))
        assert result.state is SignatureState.BAD


class TestSignatures:
    def test_expired_signature_is_distinct_from_expired_key(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        result = evaluate(keyring.sign(key, document, "--default-sig-expire", "30d"), armor)
        assert result.state is SignatureState.EXPIRED_SIGNATURE
        assert result.detail == "the signature expired on 2025-03-31"
        assert result.valid_when_signed
        assert result.keys[0].state is KeyState.VALID

    def test_unexpired_signature_is_good(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str, document: bytes
    ) -> None:
        assert evaluate(keyring.sign(key, document, "--default-sig-expire", "10y"), armor).state is SignatureState.GOOD

    def test_future_signature_is_expired_and_not_accepted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, armor: str
    ) -> None:
        result = evaluate(keyring.sign(key, when="20270101T000000"), armor)
        assert result.state is SignatureState.EXPIRED_SIGNATURE
        assert not result.valid_when_signed
        assert not result.is_accepted

    def test_key_expiry_takes_precedence_over_signature_expiry(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, expiring: Key, document: bytes
    ) -> None:
        result = evaluate(keyring.sign(expiring, document, "--default-sig-expire", "30d"), keyring.armor(expiring))
        assert result.state is SignatureState.EXPIRED_KEY
