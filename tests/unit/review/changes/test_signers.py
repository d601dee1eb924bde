"""Findings for a new version that is unsigned or signed by a different key."""

from __future__ import annotations

import pytest
from builders.audits import (
    ADDRESS,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    answer,
    audit,
    h1,
    reported,
    signed,
    zh,
)
from builders.policies import STRANGER, base, key, policy, signed_by, two_documents
from builders.reviews import entry, entry_text, lock_file, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.evidence.observations import ListShape
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.changes.kinds import Change, ChangeKind
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.rules import compare_signers
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signing_keys import SignatureState
from lockwarden.core.values.versions import Version

OLDER = Version.parse("1.2.2")
BEFORE = lock_file(entry_text(zh("older"), version="1.2.2"))
OWN = (h1("linux_amd64"), zh("linux_amd64"))


def older(origin: SourceResult) -> Audit:
    return replace(audit(origin), version=OLDER)


def held(before: SourceResult | None, after: SourceResult, rules: Policy = NO_POLICY) -> Review:
    side = base(BEFORE, *([] if before is None else [older(before)]))
    return review(OWN, audit(after), standards=ReviewContext(policy=rules, sides=(side,)))


def told(done: Review) -> list[Change]:
    return [change for change in done.providers[0].changes if change.kind is not ChangeKind.UPGRADE]


class TestAnotherKey:
    def test_every_hash_is_confirmed_and_the_new_signer_is_a_warning_with_both_whole_fingerprints(self) -> None:
        result = held(signed_by(FINGERPRINT, listed_too=[LINUX]), signed_by(STRANGER, downloaded=[LINUX]))
        (change,) = told(result)
        assert (change.kind, change.severity) == (ChangeKind.NEW_SIGNER, Severity.WARNING)
        assert f"1.2.2 is signed by {FINGERPRINT}" in change.message
        assert STRANGER in change.message
        assert "fingerprint" in change.hint
        assert result.exit_code is ExitCode.OK

    def test_a_policy_that_names_the_new_key_makes_it_a_note(self) -> None:
        rules = policy(key(STRANGER))
        result = held(signed_by(FINGERPRINT, listed_too=[LINUX]), signed_by(STRANGER, downloaded=[LINUX]), rules)
        (change,) = told(result)
        assert (change.severity, change.hint) == (Severity.NOTE, "")

    def test_so_does_one_that_names_one_of_two_new_keys_behind_one_document(self) -> None:
        result = held(
            signed_by(FINGERPRINT, listed_too=[LINUX]),
            signed_by(STRANGER, "A" * 40, downloaded=[LINUX]),
            policy(key(STRANGER)),
        )
        assert [change.severity for change in told(result)] == [Severity.NOTE]
        assert result.exit_code is ExitCode.OK

    def test_a_policy_that_names_the_old_key_makes_it_the_alarm_which_comes_first(self) -> None:
        result = held(
            signed_by(FINGERPRINT, listed_too=[LINUX]), signed_by(STRANGER, downloaded=[LINUX]), policy(key())
        )
        assert [problem.code for problem in result.providers[0].problems[:2]] == ["key-changed", "change-new-signer"]
        assert result.exit_code is ExitCode.FINDINGS

    def test_one_key_that_stays_is_enough(self) -> None:
        single, both = (signed_by(*signers, listed_too=[LINUX]) for signers in ([FINGERPRINT], [STRANGER, FINGERPRINT]))
        assert told(held(single, both)) == []
        assert told(held(both, single)) == []

    def test_new_signer_of_one_document_is_reported(self) -> None:
        (change,) = told(held(signed_by(FINGERPRINT, listed_too=[LINUX]), two_documents([FINGERPRINT], [STRANGER])))
        assert f"new version is signed by {STRANGER}," in change.message

    def test_the_same_version_needs_no_comparison(self) -> None:
        side = base(lock_file(entry_text(*OWN)), audit(signed_by(FINGERPRINT, listed_too=[LINUX])))
        result = review(OWN[:1], audit(signed_by(STRANGER, downloaded=[LINUX])), standards=ReviewContext(sides=(side,)))
        assert ChangeKind.NEW_SIGNER not in {change.kind for change in result.providers[0].changes}


class TestNoSignatureAnyMore:
    @pytest.mark.parametrize(
        "after",
        [
            signed_by(downloaded=[LINUX]),
            answer(ORIGIN, (zh("linux_amd64"), signed(LINUX, state=SignatureState.BAD)), platforms=[LINUX]),
            answer(ORIGIN, (zh("linux_amd64"), reported(LINUX, refused="none of the keys made it")), platforms=[LINUX]),
        ],
        ids=["keys dropped", "bad", "unknown issuer"],
    )
    def test_lost_signature_is_an_error(self, after: SourceResult) -> None:
        result = held(signed_by(FINGERPRINT, listed_too=[LINUX]), after)
        (change,) = told(result)
        assert (change.kind, change.severity) == (ChangeKind.PROTECTION_REMOVED, Severity.ERROR)
        assert FINGERPRINT in change.message
        assert "signature is not accepted" in change.message
        assert result.exit_code is ExitCode.FINDINGS


class TestNothingIsKnown:
    SIGNED = signed_by(FINGERPRINT, listed_too=[LINUX])

    @table(
        "after",
        [
            answer(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None),
            answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None),
            answer(ORIGIN, (h1("a"), reported(LINUX, shape=ListShape.PACKAGES)), platforms=[LINUX]),
            answer(MIRROR, platforms=[LINUX]),
        ],
        ids=["down", "gone", "list not had", "not among the sources"],
    )
    def test_a_later_version_whose_list_was_not_had_is_not_called_unsigned(self, after: SourceResult) -> None:
        assert told(held(self.SIGNED, after)) == []
        assert compare_signers(older(self.SIGNED), audit(after)) is None

    def test_without_an_audit_of_the_earlier_version_nothing_is_compared(self) -> None:
        assert told(held(None, signed_by(STRANGER, downloaded=[LINUX]))) == []

    @pytest.mark.parametrize(
        "before",
        [signed_by(listed_too=[LINUX]), answer(MIRROR, platforms=[LINUX])],
        ids=["unsigned", "mirror only"],
    )
    def test_an_earlier_version_that_nobody_signed_has_no_signer_to_change(self, before: SourceResult) -> None:
        assert told(held(before, signed_by(STRANGER, downloaded=[LINUX]))) == []

    def test_before_the_audit_nothing_is_compared(self) -> None:
        context = ReviewContext(sides=(base(BEFORE, older(self.SIGNED)),))
        assert told(review(OWN, standards=context)) == []


class TestAuditsOfEarlierVersions:
    def test_each_goes_to_the_sides_that_locked_its_version(self) -> None:
        old_audit = older(signed_by(FINGERPRINT, listed_too=[LINUX]))
        sides = (base(BEFORE, name="HEAD"), base(lock_file(entry_text(*OWN)), name="MERGE_HEAD"), base(None, name="x"))
        context = ReviewContext(sides=sides).with_audits([old_audit])
        assert [side.audits for side in context.sides] == [(old_audit,), (), ()]
        assert ReviewContext(sides=sides).with_audits_from(context) == context

    def test_an_entry_finds_its_own(self) -> None:
        old_audit = older(signed_by(FINGERPRINT, listed_too=[LINUX]))
        side: BaseSide = ReviewContext(sides=(base(BEFORE),)).with_audits([old_audit]).sides[0]
        assert side.find_audit(entry(zh("older"), version="1.2.2")) is old_audit
        assert old_audit.address == ADDRESS
