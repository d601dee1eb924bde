"""Parsing of gpg status lines and key listings, including output that the installed gpg never produces."""

from datetime import UTC, datetime

import pytest
from builders.tables import table
from contract.gpg_signatures.gpg_keyring import NOW

from lockwarden.core.authentication.gpg.blocks import KeyBlock, find_key_rejection
from lockwarden.core.authentication.gpg.colons import Certificate, KeyFacts, read_certificates, read_time
from lockwarden.core.authentication.gpg.judge import DecidingSignature, evaluate_signature
from lockwarden.core.authentication.gpg.keyblock import BlockShape, KeyShape
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.signature_packets import SignaturePacket
from lockwarden.core.authentication.gpg.status import MAX_LINES, StatusLog
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, SignatureState

FINGERPRINT = "A" * 40
VALID = ("VALIDSIG", f"{FINGERPRINT} 2025-03-01 1740787200 0 4 0 22 10 00 {FINGERPRINT}")
KEY = KeyFacts(fingerprint=FINGERPRINT, algorithm="ed25519", created=None, expires=None, revoked=False, may_sign=True)
CERTIFICATE = Certificate(primary=KEY, subkeys=(), user_ids=(), valid_user_ids=0, user_attributes=0)
CANDIDATE = DecidingSignature(signature=SignaturePacket(version=4, raw=b""), certificate=CERTIFICATE, key=KEY)
BLOCK = KeyBlock(armor="", certificates=(CERTIFICATE,))


def evaluate_status(*lines: tuple[str, str]) -> KeyEvaluation:
    log = StatusLog()
    for keyword, value in lines:
        log.handle_status(keyword, value)
    return evaluate_signature(CANDIDATE, log, BLOCK, position=0, now=NOW, limits=SignatureLimits())


class TestStatusLines:
    def test_goodsig_with_validsig_is_good(self) -> None:
        evaluation = evaluate_status(("GOODSIG", "AAAA x"), VALID)
        assert evaluation.state is SignatureState.GOOD
        assert evaluation.signed_at == datetime(2025, 3, 1, tzinfo=UTC)

    def test_goodsig_alone_is_rejected(self) -> None:
        assert evaluate_status(("GOODSIG", "AAAA x")).state is SignatureState.UNDECODABLE_SIGNATURE

    def test_validsig_alone_is_rejected(self) -> None:
        assert evaluate_status(VALID).state is SignatureState.BAD

    @table(
        "value",
        [
            "",
            "short line",
            VALID[1].replace("A" * 40, "B" * 40),
            VALID[1].replace("A" * 40, "B" * 40, 1),
            VALID[1].removesuffix("A" * 40) + "B" * 40,
        ],
        ids=["empty", "short", "another", "another subkey of it", "the same subkey of another"],
    )
    def test_validsig_for_another_key_is_rejected(self, value: str) -> None:
        evaluation = evaluate_status(("GOODSIG", "AAAA x"), ("VALIDSIG", value))
        assert evaluation.state is SignatureState.UNDECODABLE_SIGNATURE
        assert not evaluation.valid_when_signed

    @pytest.mark.parametrize(
        ("keyword", "state"),
        [
            ("REVKEYSIG", SignatureState.REVOKED),
            ("EXPKEYSIG", SignatureState.EXPIRED_KEY),
            ("EXPSIG", SignatureState.EXPIRED_SIGNATURE),
        ],
    )
    def test_revoked_or_expired_status_overrides_key_listing(self, keyword: str, state: SignatureState) -> None:
        assert evaluate_status((keyword, "AAAA x"), VALID).state is state

    def test_no_pubkey_for_listed_key_is_bad(self) -> None:
        evaluation = evaluate_status(("ERRSIG", "AAAA 22 10 00 1740787200 9 -"), ("NO_PUBKEY", "AAAA"))
        assert evaluation.state is SignatureState.BAD

    @pytest.mark.parametrize(
        ("line", "detail"),
        [
            (("NODATA", "4"), "gpg cannot read the signature"),
            (("ERRSIG", "AAAA 22 12 00 1740787200 5 -"), "gpg cannot check the signature (error 5)"),
            (("FAILURE", "gpg-exit 33554433"), "gpg cannot check the signature"),
        ],
    )
    def test_gpg_error_makes_signature_undecodable(self, line: tuple[str, str], detail: str) -> None:
        evaluation = evaluate_status(line)
        assert (evaluation.state, evaluation.detail) == (SignatureState.UNDECODABLE_SIGNATURE, detail)

    def test_lines_past_the_limit_are_dropped(self) -> None:
        log = StatusLog()
        for _ in range(MAX_LINES + 5):
            log.handle_status("NEWSIG", "")
        assert len(log.lines) == MAX_LINES


def test_key_without_user_ids_is_rejected() -> None:
    shape = BlockShape(holds_secret_keys=False, keys={FINGERPRINT: KeyShape(primary=FINGERPRINT)})
    assert "no user ID" in find_key_rejection(CERTIFICATE, shape, b"")


class TestListings:
    def test_leading_and_unknown_records_are_skipped(self) -> None:
        listing = (
            b"tru::1:1700000000:0:3:1:5\nuid:-::::1::H::Nobody::::::::::0:\nshort:line\n"
            b"pub:-:255:22:AAAAAAAAAAAAAAAA:1735689600:::-:::scSC:::::ed25519:::0:\n"
            b"fpr:::::::::" + FINGERPRINT.encode() + b":\ngrp:::::::::BBBB:\nrvk:::22::::::CCCC:::::\n"
        )
        (certificate,) = read_certificates(listing)
        assert certificate.primary.fingerprint == FINGERPRINT
        assert (certificate.subkeys, certificate.user_ids) == ((), ())

    def test_unknown_algorithm_is_shown_by_number(self) -> None:
        (certificate,) = read_certificates(b"pub:-:256:99:AAAAAAAAAAAAAAAA:1735689600:::-:::sc:\n")
        assert certificate.primary.algorithm == "algorithm 99 256"
        assert not certificate.primary.revoked

    @table(
        ("text", "expected"),
        [
            ("1735689600", datetime(2025, 1, 1, tzinfo=UTC)),
            ("20250101T000000", datetime(2025, 1, 1, tzinfo=UTC)),
            ("", None),
            ("0", None),
            ("nonsense", None),
            ("9" * 30, None),
        ],
    )
    def test_read_time_accepts_epoch_and_iso_formats(self, text: str, expected: datetime | None) -> None:
        assert read_time(text) == expected

    def test_empty_listing_has_no_keys(self) -> None:
        assert read_certificates(b"") == ()
