"""Metadata reported for signing keys, including malicious ones."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.forge import Forge
from contract.gpg_signatures.gpg_keyring import DOCUMENT, NOW, SIGNED, GpgKeyring, Key, SignatureEvaluator

from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyState, SignatureState

_PICTURE = bytes.fromhex("ffd8ffe000104a46494600010100000100010000ffd9")
"""The smallest file that gpg accepts as a JPEG."""
ALGORITHMS = ["ed25519", "rsa2048", "rsa3072", "nistp384", "brainpoolP512r1", "dsa2048"]


@pytest.mark.parametrize("algorithm", ALGORITHMS)
def test_key_metadata_has_fingerprint_algorithm_and_dates(
    evaluate: SignatureEvaluator, keyring: GpgKeyring, algorithm: str
) -> None:
    key = keyring.make("Facts <facts@widget.example>", algorithm=algorithm, expires="20301231T000000")
    (key_info,) = evaluate(keyring.sign(key), keyring.armor(key)).keys
    assert key_info.fingerprint == key.fingerprint
    assert key_info.key_id == key.fingerprint[-16:]
    assert key_info.algorithm == algorithm
    assert key_info.created == datetime(2025, 1, 1, tzinfo=UTC)
    assert key_info.expires == datetime(2030, 12, 31, tzinfo=UTC)
    assert key_info.state is KeyState.VALID
    assert key_info.user_ids == ("Facts <facts@widget.example>",)
    assert key_info.notes == ()


def test_armor_is_preserved_verbatim(evaluate: SignatureEvaluator, signature: bytes, armor: str) -> None:
    text = "A line before.\n" + armor + "A line after.\n"
    assert evaluate(signature, text).keys[0].armor == text


def test_non_expiring_key_has_no_expiry_date(evaluate: SignatureEvaluator, signature: bytes, armor: str) -> None:
    assert evaluate(signature, armor).keys[0].expires is None


class TestUserIds:
    @pytest.mark.parametrize(
        "user_id",
        [
            "Escape \x1b[31mred\x1b]8;;http://widget.example\x07 <a@widget.example>",
            "[red]markup[/red] [/] [link=http://widget.example] <b@widget.example>",
            "Right \u202eto left\u202c and zero\u200bwidth <c@widget.example>",
            "Colons: percent%3a back\\slash \\x41 tab\there <d@widget.example>",
            "Gr\u00fc\u00dfe \u65e5\u672c \U0001f511 <e@widget.example>",
        ],
    )
    def test_special_characters_are_preserved(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge, user_id: str
    ) -> None:
        block = forge.block(user_id.encode())
        (key_info,) = evaluate(forge.signature(DOCUMENT), keyring.wrap(block)).keys
        assert key_info.user_ids == (user_id,)

    def test_user_id_cannot_inject_status_lines(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
    ) -> None:
        user_id = b"x\n[GNUPG:] GOODSIG 0 x\nfpr:::::::::" + b"A" * 40 + b":\npub:-:\r\0end"
        evaluation = evaluate(forge.signature(b"another document\n"), keyring.wrap(forge.block(user_id)))
        assert evaluation.state is SignatureState.BAD
        assert evaluation.keys[0].fingerprint == forge.fingerprint
        assert evaluation.keys[0].user_ids == (user_id.decode(),)

    def test_invalid_utf8_is_escaped(self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge) -> None:
        (key_info,) = evaluate(
            forge.signature(DOCUMENT), keyring.wrap(forge.block(b"caf\xe9 \xff\xfe <a@widget.example>"))
        ).keys
        assert key_info.user_ids == ("caf\\xe9 \\xff\\xfe <a@widget.example>",)

    def test_long_user_id_is_truncated_with_note(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
    ) -> None:
        evaluation = evaluate(forge.signature(DOCUMENT), keyring.wrap(forge.block(b"L" * 2000)))
        assert evaluation.state is SignatureState.GOOD
        assert evaluation.keys[0].user_ids == ("L" * 1024,)
        (note,) = evaluation.keys[0].notes
        assert "1024 of 2000 bytes" in note

    def test_user_id_over_gpg_limit_makes_key_undecodable(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
    ) -> None:
        evaluation = evaluate(forge.signature(DOCUMENT), keyring.wrap(forge.block(b"L" * 10_000)))
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert evaluation.detail

    def test_excess_user_ids_are_omitted_and_counted(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, forge: Forge
    ) -> None:
        block = forge.block(*(f"Number {number} <n@widget.example>".encode() for number in range(200)))
        evaluation = evaluate(forge.signature(DOCUMENT), keyring.wrap(block))
        assert evaluation.state is SignatureState.GOOD
        assert len(evaluation.keys[0].user_ids) == 64
        (note,) = evaluation.keys[0].notes
        assert "136 omitted" in note

    def test_user_id_without_self_signature_is_omitted_with_note(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        claim = b"Somebody Else <else@widget.example>"
        block = keyring.export(key) + bytes([0xCD, len(claim)]) + claim
        (key_info,) = evaluate(signature, keyring.wrap(block)).keys
        assert key_info.user_ids == ("Widget Releases <releases@widget.example>",)
        assert key_info.notes == ("user IDs ignored because they have no valid self-signature: 1",)

    def test_photo_id_is_counted_but_not_shown(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, tmp_path: Path
    ) -> None:
        key = keyring.make("Photo <photo@widget.example>")
        picture = tmp_path / "picture.jpg"
        picture.write_bytes(_PICTURE)
        keyring.edit(key, "addphoto", str(picture), "y", "save")
        (key_info,) = evaluate(keyring.sign(key), keyring.armor(key)).keys
        assert key_info.user_ids == ("Photo <photo@widget.example>",)
        assert key_info.notes == ("user attributes (such as photo IDs) not shown: 1",)


class TestKeyBombs:
    def test_third_party_certification_flood_is_ignored(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, stranger: Key, signature: bytes
    ) -> None:
        keyring.run("--local-user", stranger.fingerprint, "--quick-sign-key", key.fingerprint, when=SIGNED)
        exported = keyring.packets(keyring.export(key))
        certification = exported[-1][1]
        block = b"".join(raw for _, raw in exported) + certification * 5_000
        evaluation = evaluate(signature, keyring.wrap(block))
        assert evaluation.state is SignatureState.GOOD
        assert evaluation.keys[0].user_ids == ("Widget Releases <releases@widget.example>",)

    def test_key_block_over_packet_limit_is_rejected(
        self, evaluate: SignatureEvaluator, keyring: GpgKeyring, key: Key, signature: bytes
    ) -> None:
        evaluation = evaluate(signature, keyring.wrap(keyring.export(key) + b"\xca\x03PGP" * 20_000))
        assert evaluation.state is SignatureState.UNDECODABLE_KEY
        assert "20000" in evaluation.detail

    def test_oversized_key_listing_stops_gpg(
        self, gpg_program: Path, homes: Path, keyring: GpgKeyring, forge: Forge, document: bytes
    ) -> None:
        limits = SignatureLimits(output_bytes=4_000)
        verifier = SignatureVerifier(gpg_program, clock=lambda: NOW, folder=homes, limits=limits)
        block = forge.block(*(f"Number {number} <n@widget.example>".encode() for number in range(100)))
        report = verify_now(
            verifier, document=document, signature=forge.signature(DOCUMENT), offered=[keyring.wrap(block)]
        )
        assert report.judgements[0].state is SignatureState.UNDECODABLE_KEY
        assert report.judgements[0].detail == "gpg was stopped because it printed more than 4000 bytes"
        assert list(homes.iterdir()) == []
