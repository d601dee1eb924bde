"""Keys, subkeys and user IDs that were revoked."""

import pytest
from contract.gpg_signatures.gpg_keyring import GpgKeyring, Key, SignatureEvaluator

from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState


@pytest.mark.parametrize(
    ("reason", "detail"), [(0, "no reason given"), (1, "compromised"), (2, "superseded"), (3, "no longer used")]
)
def test_revoked_key_is_rejected_with_reason(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, reason: int, detail: str
) -> None:
    key = keyring.make()
    signature = keyring.sign(key)
    keyring.revoke(key, reason=reason, when="20250401T000000")
    evaluation = evaluate(signature, keyring.armor(key))
    assert (evaluation.state, evaluation.detail) == (SignatureState.REVOKED, detail)
    assert evaluation.valid_when_signed
    assert not evaluation.is_accepted
    assert evaluation.keys[0].state is KeyState.REVOKED


def test_signature_made_after_revocation_is_rejected(evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
    key = keyring.make()
    signature = keyring.sign(key, when="20250501T000000")
    keyring.revoke(key, reason=2, when="20250401T000000")
    assert evaluate(signature, keyring.armor(key)).state is SignatureState.REVOKED


def test_revocation_takes_precedence_over_expiry(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, document: bytes
) -> None:
    key = keyring.make(expires="20251231T000000")
    signature = keyring.sign(key, document, "--default-sig-expire", "30d")
    keyring.revoke(key, reason=1)
    evaluation = evaluate(signature, keyring.armor(key))
    assert (evaluation.state, evaluation.detail) == (SignatureState.REVOKED, "compromised")


def test_mismatched_signature_by_revoked_key_is_bad(evaluate: SignatureEvaluator, keyring: GpgKeyring) -> None:
    key = keyring.make()
    wrong = keyring.sign(key, b"another document\n")
    keyring.revoke(key, reason=1)
    assert evaluate(wrong, keyring.armor(key)).state is SignatureState.BAD


class TestRevokedSubkey:
    @pytest.fixture(scope="class")
    def signed(self, keyring: GpgKeyring) -> tuple[Key, bytes, bytes, str]:
        key = keyring.add_subkey(keyring.make(usage="sign,cert"))
        by_subkey, by_primary = keyring.sign(key.subkeys[0]), keyring.sign(key.fingerprint)
        keyring.edit(key, "key 1", "revkey", "y", "1", "", "y", "save")
        return key, by_subkey, by_primary, keyring.armor(key)

    def test_subkey_signature_is_rejected(
        self, evaluate: SignatureEvaluator, signed: tuple[Key, bytes, bytes, str]
    ) -> None:
        key, by_subkey, _, armor = signed
        evaluation = evaluate(by_subkey, armor)
        assert evaluation.state is SignatureState.REVOKED
        assert evaluation.detail == f"subkey {key.subkeys[0]}: compromised"
        assert evaluation.keys[0].state is KeyState.VALID

    def test_primary_key_signature_stays_good(
        self, evaluate: SignatureEvaluator, signed: tuple[Key, bytes, bytes, str]
    ) -> None:
        _, _, by_primary, armor = signed
        assert evaluate(by_primary, armor).state is SignatureState.GOOD


class TestRevokedUserIds:
    @pytest.fixture(scope="class")
    def key(self, keyring: GpgKeyring) -> Key:
        key = keyring.make("First <first@widget.example>")
        keyring.run("--quick-add-uid", key.fingerprint, "Second <second@widget.example>", when="20250201T000000")
        keyring.run("--quick-revoke-uid", key.fingerprint, "First <first@widget.example>", when="20250401T000000")
        return key

    def test_key_with_one_revoked_user_id_is_accepted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key
    ) -> None:
        assert evaluate(keyring.sign(key), keyring.armor(key)).state is SignatureState.GOOD

    def test_key_with_all_user_ids_revoked_is_rejected(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key
    ) -> None:
        only_revoked = b""
        keep = True
        for tag, raw in keyring.packets(keyring.export(key)):
            keep = b"Second" not in raw if tag == 13 else keep
            only_revoked += raw if keep else b""
        evaluation = evaluate(keyring.sign(key), keyring.wrap(only_revoked))
        assert evaluation.state is SignatureState.REVOKED
        assert "user IDs" in evaluation.detail


def test_revoked_key_does_not_affect_other_key_in_block(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, stranger: Key
) -> None:
    revoked = keyring.make()
    keyring.revoke(revoked, reason=1)
    evaluation = evaluate(keyring.sign(stranger), keyring.armor(revoked, stranger))
    assert evaluation.state is SignatureState.GOOD
    assert evaluation.keys[0].fingerprint == stranger.fingerprint
    assert {key_info.fingerprint: key_info.state for key_info in evaluation.keys} == {
        stranger.fingerprint: KeyState.VALID,
        revoked.fingerprint: KeyState.REVOKED,
    }
