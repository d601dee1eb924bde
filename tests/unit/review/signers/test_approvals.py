"""An approval accepts only the hashes that it lists, and only until it expires."""

from datetime import UTC, date, datetime, timedelta

from builders.audits import ADDRESS, DARWIN, FINGERPRINT, LINUX, VERSION, audit, h1, origin_with, zh
from builders.policies import STRANGER, TODAY, approval, key, policy, requirement, signed_by
from builders.reading import SECOND_READER
from builders.review_contexts import build_context
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.other_signatures import collect_run_signings
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.model import NO_APPROVALS, Approval, Approvals, ApprovalSignature, DocumentVerdict
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

IN_HOUSE = h1("built in house")
OWN = (h1("linux_amd64"), zh("linux_amd64"))
YESTERDAY, TOMORROW = TODAY - timedelta(days=1), TODAY + timedelta(days=1)


def evaluate(
    *locked: Hash, records: tuple[Approval, ...], rules: Policy = NO_POLICY, authenticated: bool = True
) -> Review:
    context = build_context(policy=rules, approvals=Approvals(records=records), today=TODAY)
    return review(locked, audit(origin_with(LINUX, authenticated=authenticated)), standards=context)


def get_row(result: Review, hash_: Hash) -> HashRow:
    return next(row for row in result.providers[0].rows if row.hash == hash_)


class TestValidity:
    @table(("until", "is_valid"), [(None, True), (TOMORROW, True), (TODAY, True), (YESTERDAY, False)])
    def test_approval_is_valid_through_its_last_day(self, until: date | None, is_valid: bool) -> None:
        assert approval(IN_HOUSE, until=until).is_valid_on(TODAY) is is_valid

    def test_approval_without_expiry_is_valid_for_a_year(self) -> None:
        record = approval(IN_HOUSE, until=None)
        last = record.at.date() + timedelta(days=365)
        assert record.expires_on == last
        assert record.is_valid_on(last)
        assert not record.is_valid_on(last + timedelta(days=1))
        assert replace(record, at=datetime(9999, 5, 20, tzinfo=UTC)).expires_on == date.max

    @table(("ahead", "is_valid"), [(1, True), (2, False), (3000, False)])
    def test_future_dated_approval_has_one_day_of_tolerance(self, ahead: int, is_valid: bool) -> None:
        created = datetime(TODAY.year, TODAY.month, TODAY.day, 23, tzinfo=UTC) + timedelta(days=ahead)
        record = replace(approval(IN_HOUSE, until=None), at=created)
        assert record.is_valid_on(TODAY) is is_valid
        row = get_row(evaluate(IN_HOUSE, records=(record,)), IN_HOUSE)
        assert (row.approval is record) is is_valid
        text = " ".join(reason.text for reason in row.reasons)
        assert (ReasonKind.APPROVAL_NOT_CURRENT in {reason.kind for reason in row.reasons}) is not is_valid
        assert "expired" not in text

    def test_hash_version_and_provider_must_all_match(self) -> None:
        approvals = Approvals(records=(approval(IN_HOUSE, OWN[0]),))
        assert approvals.find_valid(ADDRESS, VERSION, IN_HOUSE, today=TODAY) is approvals.records[0]
        assert approvals.find_valid(ADDRESS, VERSION, OWN[1], today=TODAY) is None
        assert approvals.find_valid(ADDRESS, Version.parse("1.2.4"), IN_HOUSE, today=TODAY) is None
        assert approvals.find_valid(ADDRESS, Version.parse("1.2.3+other"), IN_HOUSE, today=TODAY) is None
        assert approvals.find_valid(ProviderAddress.parse("acme/widget"), VERSION, IN_HOUSE, today=TODAY) is None

    def test_hash_differing_by_one_character_does_not_match(self) -> None:
        approvals = Approvals(records=(approval(zh("a")),))
        text = zh("a").text
        assert (
            approvals.find_valid(ADDRESS, VERSION, Hash(text[:-1] + ("0" if text[-1] != "0" else "1")), today=TODAY)
            is None
        )

    def test_first_valid_approval_is_used(self) -> None:
        records = (approval(IN_HOUSE, until=YESTERDAY, line=1), approval(IN_HOUSE, line=9), approval(IN_HOUSE, line=17))
        assert Approvals(records=records).find_valid(ADDRESS, VERSION, IN_HOUSE, today=TODAY) is records[1]

    def test_find_expired_returns_last_record_if_none_is_valid(self) -> None:
        older, newer = approval(IN_HOUSE, until=YESTERDAY, line=1), approval(IN_HOUSE, until=YESTERDAY, line=9)
        approvals = Approvals(records=(older, newer))
        assert approvals.find_expired(ADDRESS, VERSION, IN_HOUSE, today=TODAY) is newer
        assert (
            Approvals(records=(older, approval(IN_HOUSE))).find_expired(ADDRESS, VERSION, IN_HOUSE, today=TODAY) is None
        )
        assert approvals.find_expired(ADDRESS, VERSION, zh("other"), today=TODAY) is None
        assert NO_APPROVALS.find_expired(ADDRESS, VERSION, IN_HOUSE, today=TODAY) is None

    def test_approval_is_identified_by_file_and_line(self) -> None:
        assert str(approval(IN_HOUSE, line=4)) == ".lockwarden/approvals.hcl line 4"


class TestEffectOnReview:
    def test_approved_hash_stays_unexplained_but_passes(self) -> None:
        result = evaluate(*OWN, IN_HOUSE, records=(approval(IN_HOUSE, until=TOMORROW),))
        row = get_row(result, IN_HOUSE)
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
        result = evaluate(IN_HOUSE, records=(approval(IN_HOUSE),))
        assert "until 2027-05-20" in get_row(result, IN_HOUSE).reasons[0].text

    def test_unapproved_hash_remains_a_finding(self) -> None:
        result = evaluate(IN_HOUSE, h1("second"), records=(approval(IN_HOUSE),))
        assert [get_row(result, hash_).is_blocking for hash_ in (IN_HOUSE, h1("second"))] == [False, True]
        assert result.exit_code is ExitCode.FINDINGS

    def test_disowned_hash_overrules_approval(self) -> None:
        result = evaluate(zh("planted"), records=(approval(zh("planted")),))
        row = get_row(result, zh("planted"))
        assert (row.verdict, row.is_blocking) == (Verdict.DISOWNED, True)
        assert row.reasons[0].tone is Tone.AGAINST
        assert ReasonKind.APPROVAL_OVERRULED in {reason.kind for reason in row.reasons}
        assert not any(reason.tone is Tone.FOR for reason in row.reasons)
        assert result.exit_code is ExitCode.FINDINGS
        assert result.providers[0].approved_count == 0

    def test_expired_approval_is_ignored(self) -> None:
        result = evaluate(IN_HOUSE, records=(approval(IN_HOUSE, until=YESTERDAY),))
        assert get_row(result, IN_HOUSE).is_blocking
        reason = get_row(result, IN_HOUSE).reasons[-1]
        assert reason.kind is ReasonKind.APPROVAL_NOT_CURRENT
        assert "2026-05-31" in reason.text
        assert result.exit_code is ExitCode.FINDINGS

    def test_approval_for_another_version_is_ignored(self) -> None:
        result = evaluate(IN_HOUSE, records=(approval(IN_HOUSE, version=Version.parse("1.2.2")),))
        assert result.exit_code is ExitCode.FINDINGS

    def test_unchecked_hash_stays_incomplete(self) -> None:
        context = build_context(approvals=Approvals(records=(approval(IN_HOUSE),)), today=TODAY)
        assert review((IN_HOUSE,), standards=context).exit_code is ExitCode.INCOMPLETE

    def test_confirmed_hash_is_not_counted_as_approved(self) -> None:
        result = evaluate(*OWN, records=(approval(OWN[0]),))
        assert get_row(result, OWN[0]).approval is not None
        assert result.providers[0].approved_count == 0

    def test_unlocked_hash_has_no_approval(self) -> None:
        result = evaluate(OWN[0], records=(approval(OWN[1]),))
        row = get_row(result, OWN[1])
        assert (row.locked, row.approval) == (False, None)

    def test_approval_makes_no_decision_or_suggestion(self) -> None:
        result = evaluate(*OWN, IN_HOUSE, records=(approval(IN_HOUSE),))
        assert result.get_decision(result.providers[0], get_row(result, IN_HOUSE)) is Decision.UNDECIDED
        assert result.list_suggestions(result.providers) == ()
        assert result.render_lock_file(SECOND_READER) == result.lock_file.data

    def test_approval_does_not_suppress_key_change(self) -> None:
        audit_result = audit(signed_by(STRANGER, downloaded=[LINUX]))
        context = build_context(
            policy=policy(key(FINGERPRINT)), approvals=Approvals(records=(approval(*OWN),)), today=TODAY
        )
        result = review(OWN, audit_result, standards=context)
        assert not any(row.is_blocking for row in result.providers[0].rows)
        assert result.providers[0].key_changed
        assert result.exit_code is ExitCode.FINDINGS

    def test_approval_does_not_waive_scheme_requirement(self) -> None:
        rules = policy(requirement(schemes=["zh"]))
        result = evaluate(OWN[0], IN_HOUSE, records=(approval(OWN[0], IN_HOUSE),), rules=rules)
        assert result.exit_code is ExitCode.FINDINGS

    def test_approval_satisfies_signed_requirement(self) -> None:
        rules = policy(requirement(signed=True))
        assert evaluate(*OWN, records=(), rules=rules, authenticated=False).exit_code is ExitCode.FINDINGS
        result = evaluate(*OWN, records=(approval(*OWN),), rules=rules, authenticated=False)
        assert result.exit_code is ExitCode.OK


SIGNATURE = ApprovalSignature(
    scheme=SignatureScheme.SSHSIG, signer="SHA256:lbms", owner="Ada", serial=7, rules=(".lockwarden.hcl line 3",)
)


class TestSignedRecords:
    def test_approval_signer_is_reported(self) -> None:
        result = evaluate(IN_HOUSE, records=(replace(approval(IN_HOUSE), signature=SIGNATURE),))
        row = get_row(result, IN_HOUSE)
        signed = next(reason for reason in row.reasons if reason.kind is ReasonKind.APPROVAL_SIGNED)
        assert (signed.tone, signed.evidence) == (Tone.FOR, (".lockwarden.hcl line 3",))
        assert "Ada (SHA256:lbms)" in signed.text
        assert "sshsig" in signed.text
        assert "serial = 7" in signed.text
        assert [signer.name for signer in row.disposition.signed_otherwise_by] == ["SHA256:lbms"]
        assert row.disposition.signed_by_fingerprints == frozenset()
        assert row.verdict is Verdict.UNEXPLAINED
        assert result.exit_code is ExitCode.OK

    def test_approval_for_another_platform_is_ignored(self) -> None:
        rules = policy(requirement(signed=True))
        for platform, code in ((DARWIN, ExitCode.FINDINGS), (LINUX, ExitCode.OK)):
            records = (replace(approval(*OWN), platform=platform),)
            result = evaluate(*OWN, records=records, rules=rules, authenticated=False)
            assert result.exit_code is code, platform


class TestRequiredSignatures:
    RULES = policy(replace(requirement(), signatures=frozenset({SignatureScheme.SSHSIG})))

    def codes(self, *locked: Hash, records: tuple[Approval, ...]) -> list[str]:
        return [problem.code for problem in evaluate(*locked, records=records, rules=self.RULES).providers[0].problems]

    def test_every_hash_needs_an_approval_signed_with_the_scheme(self) -> None:
        signed = replace(approval(*OWN), signature=SIGNATURE)
        assert "signature-required" not in self.codes(*OWN, records=(signed,))
        assert "signature-required" in self.codes(*OWN, records=())
        assert "signature-required" in self.codes(*OWN, records=(approval(*OWN),)), "nobody signed it"
        other = replace(signed, signature=replace(SIGNATURE, scheme=SignatureScheme.MINISIGN))
        assert "signature-required" in self.codes(*OWN, records=(other,))
        assert "signature-required" in self.codes(*OWN, IN_HOUSE, records=(signed, approval(IN_HOUSE)))
        assert "signature-required" not in self.codes(
            *OWN, IN_HOUSE, records=(signed, replace(approval(IN_HOUSE), signature=SIGNATURE))
        )

    def test_approved_zh_covers_derived_h1(self) -> None:
        signed = replace(approval(OWN[1]), signature=SIGNATURE)
        assert "signature-required" not in self.codes(*OWN, records=(signed,))
        other = replace(approval(OWN[0]), signature=SIGNATURE)
        assert "signature-required" in self.codes(*OWN, records=(other,))

    def test_requirement_fails_if_no_hash_is_covered(self) -> None:
        result = evaluate(IN_HOUSE, records=(), rules=self.RULES)
        (problem,) = (candidate for candidate in result.providers[0].problems if candidate.code == "signature-required")
        assert "covers any locked hash" in problem.message
        assert "approve-sign" in problem.hint

    def test_run_signings_include_signed_approvals(self) -> None:
        signed = replace(approval(*OWN), signature=SIGNATURE)
        result = evaluate(*OWN, records=(signed, replace(signed, hashes=frozenset({IN_HOUSE})), approval(IN_HOUSE)))
        verdict = DocumentVerdict(state=EvidenceState.GOOD, signer=SIGNATURE.signer, serial=SIGNATURE.serial)
        file = ContextFile(path="approvals.hcl", digest="ab" * 32, signature=verdict)
        plain = ContextFile(path="approvals.hcl", digest="cd" * 32)
        (signing,) = collect_run_signings(
            [result.with_context(build_context(result.context, approval_files=(plain, file)))]
        )
        assert signing.hashes == {*OWN, IN_HOUSE}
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
        assert collect_run_signings([evaluate(*OWN, records=(expired, other))]) == ()
