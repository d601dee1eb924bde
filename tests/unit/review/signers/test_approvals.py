"""An approval accepts only the hashes that it lists, and only until it expires."""

from __future__ import annotations

from datetime import UTC, date, datetime, timedelta

from builders.audits import ADDRESS, DARWIN, FINGERPRINT, LINUX, VERSION, audit, h1, origin_with, zh
from builders.policies import STRANGER, TODAY, approval, key, policy, requirement, signed_by
from builders.reading import SECOND_READER
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.approvals.model import NO_APPROVALS, Approval, Approvals, ApprovalSignature, DocumentVerdict
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.context import ContextFile, ReviewContext
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.other_signatures import collect_run_signings
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.signature_schemes import EvidenceState, SignatureScheme
from lockwarden.core.values.versions import Version

STRANGE = h1("built in house")
OWN = (h1("linux_amd64"), zh("linux_amd64"))
YESTERDAY, TOMORROW = TODAY - timedelta(days=1), TODAY + timedelta(days=1)


def held(*locked: Hash, records: tuple[Approval, ...], rules: Policy = NO_POLICY, authenticated: bool = True) -> Review:
    context = ReviewContext(policy=rules, approvals=Approvals(records=records), today=TODAY)
    return review(locked, audit(origin_with(LINUX, authenticated=authenticated)), standards=context)


def row_of(done: Review, hash_: Hash) -> HashRow:
    return next(row for row in done.providers[0].rows if row.hash == hash_)


class TestWhichRecordHolds:
    @table(("until", "is_valid"), [(None, True), (TOMORROW, True), (TODAY, True), (YESTERDAY, False)])
    def test_a_record_holds_through_its_last_day(self, until: date | None, is_valid: bool) -> None:
        assert approval(STRANGE, until=until).is_valid_on(TODAY) is is_valid

    def test_a_record_without_a_last_day_holds_for_a_year(self) -> None:
        record = approval(STRANGE, until=None)
        last = record.at.date() + timedelta(days=365)
        assert record.expires_on == last
        assert record.is_valid_on(last)
        assert not record.is_valid_on(last + timedelta(days=1))
        assert replace(record, at=datetime(9999, 5, 20, tzinfo=UTC)).expires_on == date.max

    @table(("ahead", "is_valid"), [(1, True), (2, False), (3000, False)])
    def test_a_record_does_not_hold_before_the_day_on_which_it_claims_to_be_made(
        self, ahead: int, is_valid: bool
    ) -> None:
        created = datetime(TODAY.year, TODAY.month, TODAY.day, 23, tzinfo=UTC) + timedelta(days=ahead)
        record = replace(approval(STRANGE, until=None), at=created)
        assert record.is_valid_on(TODAY) is is_valid
        row = row_of(held(STRANGE, records=(record,)), STRANGE)
        assert (row.approval is record) is is_valid
        text = " ".join(reason.text for reason in row.reasons)
        assert (ReasonKind.APPROVAL_NOT_CURRENT in {reason.kind for reason in row.reasons}) is not is_valid
        assert "expired" not in text

    def test_one_for_exactly_this_hash_of_exactly_this_version_of_exactly_this_provider(self) -> None:
        approvals = Approvals(records=(approval(STRANGE, OWN[0]),))
        assert approvals.find_valid(ADDRESS, VERSION, STRANGE, today=TODAY) is approvals.records[0]
        assert approvals.find_valid(ADDRESS, VERSION, OWN[1], today=TODAY) is None
        assert approvals.find_valid(ADDRESS, Version.parse("1.2.4"), STRANGE, today=TODAY) is None
        assert approvals.find_valid(ADDRESS, Version.parse("1.2.3+other"), STRANGE, today=TODAY) is None
        assert approvals.find_valid(ProviderAddress.parse("acme/widget"), VERSION, STRANGE, today=TODAY) is None

    def test_one_other_character_is_another_hash(self) -> None:
        approvals = Approvals(records=(approval(zh("a")),))
        text = zh("a").text
        assert (
            approvals.find_valid(ADDRESS, VERSION, Hash(text[:-1] + ("0" if text[-1] != "0" else "1")), today=TODAY)
            is None
        )

    def test_the_first_that_holds_is_taken(self) -> None:
        records = (approval(STRANGE, until=YESTERDAY, line=1), approval(STRANGE, line=9), approval(STRANGE, line=17))
        assert Approvals(records=records).find_valid(ADDRESS, VERSION, STRANGE, today=TODAY) is records[1]

    def test_expired_is_the_last_record_when_none_holds(self) -> None:
        older, newer = approval(STRANGE, until=YESTERDAY, line=1), approval(STRANGE, until=YESTERDAY, line=9)
        approvals = Approvals(records=(older, newer))
        assert approvals.find_expired(ADDRESS, VERSION, STRANGE, today=TODAY) is newer
        assert (
            Approvals(records=(older, approval(STRANGE))).find_expired(ADDRESS, VERSION, STRANGE, today=TODAY) is None
        )
        assert approvals.find_expired(ADDRESS, VERSION, zh("other"), today=TODAY) is None
        assert NO_APPROVALS.find_expired(ADDRESS, VERSION, STRANGE, today=TODAY) is None

    def test_a_record_is_called_by_its_file_and_line(self) -> None:
        assert str(approval(STRANGE, line=4)) == ".lockwarden/approvals.hcl line 4"


class TestWhatItAccepts:
    def test_approved_hash_stays_unexplained_but_passes(self) -> None:
        result = held(*OWN, STRANGE, records=(approval(STRANGE, until=TOMORROW),))
        row = row_of(result, STRANGE)
        assert (row.verdict, row.is_blocking) == (Verdict.UNEXPLAINED, False)
        assert row.reasons[0].tone is Tone.FOR
        assert row.reasons[0].kind is ReasonKind.APPROVED
        for detail in ("Ann <ann@example.test>", "2026-05-20", "until 2026-06-02", "built in house"):
            assert detail in row.reasons[0].text
        assert row.reasons[0].evidence == (".lockwarden/approvals.hcl line 1",)
        assert Tone.ADVICE not in {reason.tone for reason in row.reasons}
        assert result.exit_code is ExitCode.OK
        assert result.providers[0].approved_count == 1

    def test_approval_expires_after_a_year_by_default(self) -> None:
        result = held(STRANGE, records=(approval(STRANGE),))
        assert "until 2027-05-20" in row_of(result, STRANGE).reasons[0].text

    def test_one_hash_of_two_leaves_the_other_a_finding(self) -> None:
        result = held(STRANGE, h1("second"), records=(approval(STRANGE),))
        assert [row_of(result, hash_).is_blocking for hash_ in (STRANGE, h1("second"))] == [False, True]
        assert result.exit_code is ExitCode.FINDINGS

    def test_a_disowned_hash_is_never_accepted_and_the_row_says_so(self) -> None:
        result = held(zh("planted"), records=(approval(zh("planted")),))
        row = row_of(result, zh("planted"))
        assert (row.verdict, row.is_blocking) == (Verdict.DISOWNED, True)
        assert row.reasons[0].tone is Tone.AGAINST
        assert ReasonKind.APPROVAL_OVERRULED in {reason.kind for reason in row.reasons}
        assert not any(reason.tone is Tone.FOR for reason in row.reasons)
        assert result.exit_code is ExitCode.FINDINGS
        assert result.providers[0].approved_count == 0

    def test_expired_approval_is_ignored(self) -> None:
        result = held(STRANGE, records=(approval(STRANGE, until=YESTERDAY),))
        assert row_of(result, STRANGE).is_blocking
        reason = row_of(result, STRANGE).reasons[-1]
        assert reason.kind is ReasonKind.APPROVAL_NOT_CURRENT
        assert "2026-05-31" in reason.text
        assert result.exit_code is ExitCode.FINDINGS

    def test_another_version_accepts_nothing(self) -> None:
        result = held(STRANGE, records=(approval(STRANGE, version=Version.parse("1.2.2")),))
        assert result.exit_code is ExitCode.FINDINGS

    def test_an_unchecked_hash_stays_incomplete(self) -> None:
        context = ReviewContext(approvals=Approvals(records=(approval(STRANGE),)), today=TODAY)
        assert review((STRANGE,), standards=context).exit_code is ExitCode.INCOMPLETE

    def test_a_confirmed_hash_is_told_of_and_counts_as_no_approved_finding(self) -> None:
        result = held(*OWN, records=(approval(OWN[0]),))
        assert row_of(result, OWN[0]).approval is not None
        assert result.providers[0].approved_count == 0

    def test_a_hash_that_is_not_locked_has_no_approval(self) -> None:
        result = held(OWN[0], records=(approval(OWN[1]),))
        row = row_of(result, OWN[1])
        assert (row.locked, row.approval) == (False, None)

    def test_it_decides_nothing_and_suggests_nothing(self) -> None:
        result = held(*OWN, STRANGE, records=(approval(STRANGE),))
        assert result.get_decision(result.providers[0], row_of(result, STRANGE)) is Decision.UNDECIDED
        assert result.list_suggestions(result.providers) == ()
        assert result.render_lock_file(SECOND_READER) == result.lock_file.data

    def test_it_takes_nothing_from_the_key_change_alarm(self) -> None:
        audit_result = audit(signed_by(STRANGER, downloaded=[LINUX]))
        context = ReviewContext(
            policy=policy(key(FINGERPRINT)), approvals=Approvals(records=(approval(*OWN),)), today=TODAY
        )
        result = review(OWN, audit_result, standards=context)
        assert not any(row.is_blocking for row in result.providers[0].rows)
        assert result.providers[0].key_changed
        assert result.exit_code is ExitCode.FINDINGS

    def test_it_takes_nothing_from_other_requirements(self) -> None:
        rules = policy(requirement(schemes=["zh"]))
        result = held(OWN[0], STRANGE, records=(approval(OWN[0], STRANGE),), rules=rules)
        assert result.exit_code is ExitCode.FINDINGS

    def test_an_unsigned_hash_is_accepted_where_a_signature_is_required(self) -> None:
        rules = policy(requirement(signed=True))
        assert held(*OWN, records=(), rules=rules, authenticated=False).exit_code is ExitCode.FINDINGS
        result = held(*OWN, records=(approval(*OWN),), rules=rules, authenticated=False)
        assert result.exit_code is ExitCode.OK


SIGNATURE = ApprovalSignature(
    scheme=SignatureScheme.SSHSIG, signer="SHA256:lbms", owner="Ada", serial=7, rules=(".lockwarden.hcl line 3",)
)


class TestSignedRecords:
    def test_approval_signer_is_reported(self) -> None:
        result = held(STRANGE, records=(replace(approval(STRANGE), signature=SIGNATURE),))
        row = row_of(result, STRANGE)
        signed = next(reason for reason in row.reasons if reason.kind is ReasonKind.APPROVAL_SIGNED)
        assert (signed.tone, signed.evidence) == (Tone.FOR, (".lockwarden.hcl line 3",))
        assert "Ada (SHA256:lbms)" in signed.text
        assert "sshsig" in signed.text
        assert "serial = 7" in signed.text
        assert [signer.name for signer in row.disposition.signed_otherwise_by] == ["SHA256:lbms"]
        assert row.disposition.signed_by_fingerprints == frozenset()
        assert row.verdict is Verdict.UNEXPLAINED
        assert result.exit_code is ExitCode.OK

    def test_a_record_for_another_platform_than_the_hash_is_known_to_be_of_does_not_help(self) -> None:
        rules = policy(requirement(signed=True))
        for platform, code in ((DARWIN, ExitCode.FINDINGS), (LINUX, ExitCode.OK)):
            records = (replace(approval(*OWN), platform=platform),)
            result = held(*OWN, records=records, rules=rules, authenticated=False)
            assert result.exit_code is code, platform


class TestRequiredSignatures:
    RULES = policy(replace(requirement(), signatures=frozenset({SignatureScheme.SSHSIG})))

    def codes(self, *locked: Hash, records: tuple[Approval, ...]) -> list[str]:
        return [problem.code for problem in held(*locked, records=records, rules=self.RULES).providers[0].problems]

    def test_every_locked_hash_has_to_stand_in_a_record_under_a_signature_of_the_scheme(self) -> None:
        signed = replace(approval(*OWN), signature=SIGNATURE)
        assert "signature-required" not in self.codes(*OWN, records=(signed,))
        assert "signature-required" in self.codes(*OWN, records=())
        assert "signature-required" in self.codes(*OWN, records=(approval(*OWN),)), "nobody signed it"
        other = replace(signed, signature=replace(SIGNATURE, scheme=SignatureScheme.MINISIGN))
        assert "signature-required" in self.codes(*OWN, records=(other,))
        assert "signature-required" in self.codes(*OWN, STRANGE, records=(signed, approval(STRANGE)))
        assert "signature-required" not in self.codes(
            *OWN, STRANGE, records=(signed, replace(approval(STRANGE), signature=SIGNATURE))
        )

    def test_the_record_of_an_archive_covers_what_was_computed_from_it(self) -> None:
        signed = replace(approval(OWN[1]), signature=SIGNATURE)
        assert "signature-required" not in self.codes(*OWN, records=(signed,))
        other = replace(approval(OWN[0]), signature=SIGNATURE)
        assert "signature-required" in self.codes(*OWN, records=(other,))

    def test_where_nothing_could_be_covered_the_requirement_is_not_met(self) -> None:
        result = held(STRANGE, records=(), rules=self.RULES)
        (problem,) = (candidate for candidate in result.providers[0].problems if candidate.code == "signature-required")
        assert "covers any locked hash" in problem.message
        assert "approve-sign" in problem.hint

    def test_the_signatures_over_approvals_are_among_those_of_the_run(self) -> None:
        signed = replace(approval(*OWN), signature=SIGNATURE)
        result = held(*OWN, records=(signed, replace(signed, hashes=frozenset({STRANGE})), approval(STRANGE)))
        verdict = DocumentVerdict(state=EvidenceState.GOOD, signer=SIGNATURE.signer, serial=SIGNATURE.serial)
        file = ContextFile(path="approvals.hcl", digest="ab" * 32, signature=verdict)
        plain = ContextFile(path="approvals.hcl", digest="cd" * 32)
        (signing,) = collect_run_signings([result.with_context(replace(result.context, approval_files=(plain, file)))])
        assert signing.hashes == {*OWN, STRANGE}
        assert signing.signature.counts
        assert (signing.signature.document.kind, signing.signature.document.digest) == (
            "approvals",
            f"sha256:{'ab' * 32}",
        )
        assert signing.signature.signer.name == "SHA256:lbms"
        pending = Review.start(result.lock_file, settings=result.settings, platforms=[LINUX], context=result.context)
        assert [entry.source for entry in collect_run_signings([pending])] == [signed.path], (
            "also before any audit has ended"
        )
        expired = replace(signed, until=YESTERDAY)
        other = replace(signed, version=Version.parse("9.9.9"))
        assert collect_run_signings([held(*OWN, records=(expired, other))]) == ()
