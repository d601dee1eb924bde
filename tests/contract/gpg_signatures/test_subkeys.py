"""Signatures by subkeys and by keys without the signing capability."""

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import GpgKeyring, Key, SignatureEvaluator

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState


class TestSigningSubkeys:
    def test_subkey_signature_is_attributed_to_primary_key(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, split_key: Key
    ) -> None:
        (subkey,) = split_key.subkeys
        evaluation = evaluate(keyring.sign(subkey), keyring.armor(split_key))
        assert evaluation.state is SignatureState.GOOD
        assert (evaluation.fingerprint, evaluation.signing_fingerprint) == (split_key.fingerprint, subkey)
        assert evaluation.key_id == split_key.key_id
        assert evaluation.keys[0].signing_subkeys == (subkey,)

    def test_subkey_is_reported_as_issuer(
        self, verifier: SignatureVerifier, keyring: GpgKeyring, split_key: Key, armor: str, document: bytes
    ) -> None:
        (subkey,) = split_key.subkeys
        report = verify_now(verifier, document=document, signature=keyring.sign(subkey), offered=[armor])
        assert report.issuers == (subkey,)

    def test_expired_subkey_is_reported_as_expired_key(self, evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
        key = keyring.add_subkey(keyring.make(usage="cert"), expires="20251231T000000")
        evaluation = evaluate(keyring.sign(key.subkeys[0]), keyring.armor(key))
        assert evaluation.state is SignatureState.EXPIRED_KEY
        assert evaluation.valid_when_signed
        assert evaluation.detail == f"subkey {key.subkeys[0]} expired on 2025-12-31"
        assert evaluation.keys[0].state is KeyState.VALID

    def test_expired_subkey_does_not_affect_primary_key(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring
    ) -> None:
        key = keyring.add_subkey(keyring.make(usage="sign,cert"), expires="20251231T000000")
        evaluation = evaluate(keyring.sign(key.fingerprint), keyring.armor(key))
        assert evaluation.state is SignatureState.GOOD
        assert evaluation.signing_fingerprint == key.fingerprint

    def test_primary_key_expiry_applies_to_subkeys(self, evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
        key = keyring.add_subkey(keyring.make(usage="cert", expires="20251231T000000"))
        evaluation = evaluate(keyring.sign(key.subkeys[0]), keyring.armor(key))
        assert evaluation.state is SignatureState.EXPIRED_KEY
        assert evaluation.detail == "the key expired on 2025-12-31"

    def test_missing_subkey_leaves_issuer_unknown(self, evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
        key = keyring.make(usage="cert")
        before = keyring.armor(key)
        renewed = keyring.add_subkey(key)
        assert evaluate(keyring.sign(renewed.subkeys[0]), before).state is SignatureState.UNKNOWN_ISSUER


class TestNonSigningKeys:
    @pytest.mark.parametrize("commands", [("key 1", "change-usage", "S", "E", "Q", "save")])
    def test_encryption_subkey_is_not_accepted_as_issuer(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, commands: tuple[str, ...]
    ) -> None:
        key = keyring.add_subkey(keyring.make(algorithm="rsa2048"), algorithm="rsa2048")
        signature = keyring.sign(key.subkeys[0])
        keyring.edit(key, *commands)
        evaluation = evaluate(signature, keyring.armor(key))
        assert evaluation.state is SignatureState.UNKNOWN_ISSUER
        assert f"{key.subkeys[0]} is not a signing key" in evaluation.detail
        assert evaluation.keys[0].signing_subkeys == ()

    def test_certify_only_key_is_not_accepted_as_issuer(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring
    ) -> None:
        key = keyring.make(algorithm="rsa2048")
        signature = keyring.sign(key)
        keyring.edit(key, "change-usage", "S", "Q", "save")
        assert evaluate(signature, keyring.armor(key)).state is SignatureState.UNKNOWN_ISSUER


class TestCrossCertification:
    @pytest.fixture(scope="class")
    def key(self, keyring: GpgKeyring) -> Key:
        return keyring.add_subkey(keyring.make(usage="sign,cert"))

    @pytest.fixture(scope="class")
    def stripped(self, keyring: GpgKeyring, key: Key) -> str:
        return keyring.wrap(keyring.without_cross_certification(keyring.export(key)))

    def test_cross_certified_subkey_is_accepted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key
    ) -> None:
        evaluation = evaluate(keyring.sign(key.subkeys[0]), keyring.wrap(keyring.export(key)))
        assert evaluation.state is SignatureState.GOOD

    def test_missing_cross_certification_rejects_whole_key(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, stripped: str
    ) -> None:
        for signer in (key.subkeys[0], key.fingerprint):
            evaluation = evaluate(keyring.sign(signer), stripped)
            assert evaluation.state is SignatureState.UNDECODABLE_KEY
            assert "cross-certified" in evaluation.detail

    def test_another_key_in_the_same_block_is_still_used(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, stranger: Key
    ) -> None:
        block = keyring.wrap(keyring.without_cross_certification(keyring.export(key)) + keyring.export(stranger))
        evaluation = evaluate(keyring.sign(stranger), block)
        assert evaluation.state is SignatureState.GOOD
        assert any("cross-certified" in note for note in evaluation.keys[0].notes)
