"""With several policies, each is evaluated separately and the strictest result applies."""

from __future__ import annotations

from builders.audits import LINUX, MIRROR, answer, audit, computed, h1, listed, origin_with, zh
from builders.policies import STRANGER, TODAY, approval, base, key, mirror, policy, requirement, signed_by
from builders.reviews import entry_text, lock_file, review
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.policy.model import NO_POLICY, Policy, combine_policies
from lockwarden.core.review.combined_policies import merge_strictest
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.severity import Severity

OWN = (h1("linux_amd64"), zh("linux_amd64"))
GOOD = audit(origin_with(LINUX))
STRANGE = audit(signed_by(STRANGER, downloaded=[LINUX]))
PINNED = policy(key())


def under(*policies: Policy) -> ReviewContext:
    return ReviewContext(policy=combine_policies(policies))


class TestSeveral:
    def test_a_key_that_one_of_them_pins_is_pinned(self) -> None:
        for context in (under(PINNED, NO_POLICY), under(NO_POLICY, PINNED)):
            (combined,) = review(OWN, STRANGE, standards=context).providers
            (single,) = review(OWN, STRANGE, standards=under(PINNED)).providers
            assert combined.key_changed
            assert combined.rows == single.rows
            assert combined.counts == single.counts
            assert "key-changed" in {problem.code for problem in combined.problems}

    def test_keys_that_they_pin_apart_leave_none_that_counts(self) -> None:
        result = review(OWN, STRANGE, standards=under(PINNED, policy(key(STRANGER))))
        assert result.exit_code is ExitCode.FINDINGS
        assert Verdict.CONFIRMED not in result.counts

    def test_a_mirror_is_trusted_where_each_of_them_trusts_it(self) -> None:
        rebuilt = computed(LINUX, source=MIRROR, package_zh=zh("rebuilt"))
        audit_result = audit(
            origin_with(LINUX),
            answer(MIRROR, (zh("rebuilt"), rebuilt), (zh("rebuilt"), listed(LINUX)), platforms=[LINUX]),
        )
        locked = (zh("rebuilt"),)
        trusting = policy(mirror())
        both = review(locked, audit_result, standards=under(trusting, policy(mirror(), requirement(schemes=["zh"]))))
        assert both.counts[Verdict.CONFIRMED] == 1
        only_one = review(locked, audit_result, standards=under(trusting, policy(requirement(schemes=["zh"]))))
        assert only_one.counts[Verdict.CONFIRMED] == 0
        assert only_one.exit_code is ExitCode.FINDINGS

    def test_what_either_requires_is_required_and_what_both_require_is_told_once(self) -> None:
        hosts, names = (policy(requirement(**{field: []})) for field in ("hosts", "namespaces"))  # type: ignore[arg-type]
        problems = review(OWN, GOOD, standards=under(hosts, names)).providers[0].problems
        assert [problem.code for problem in problems] == ["host-not-allowed", "namespace-not-allowed"]
        same = policy(requirement(hosts=[]), requirement(schemes=["h1"]))
        assert len(review(OWN, GOOD, standards=under(hosts, same)).providers[0].problems) == 1

    def test_before_the_audit_every_row_waits_and_the_place_is_objected_to(self) -> None:
        pending = review(OWN, standards=under(PINNED, policy(requirement(hosts=[])))).providers[0]
        assert [row.hash for row in pending.rows] == list(OWN)
        assert pending.has_failed

    def test_a_finding_that_a_record_accepts_hides_nothing_that_another_leaves_open(self) -> None:
        records = ReviewContext(approvals=Approvals(records=(approval(h1("planted")),)), today=TODAY)
        (accepted,) = review((h1("planted"),), GOOD, standards=records).providers
        assert accepted.rows[0].verdict is Verdict.UNEXPLAINED
        assert not accepted.has_failed
        rows = (replace(accepted.rows[0], verdict=Verdict.UNCHECKED), *accepted.rows[1:])
        for pair in ((accepted, replace(accepted, rows=rows)), (replace(accepted, rows=rows), accepted)):
            assert merge_strictest(pair).counts[Verdict.UNCHECKED] == 1

    def test_changes_against_the_base_stand_once(self) -> None:
        sides = (base(lock_file(entry_text(*OWN, version="2.0.0"))),)
        (provider,) = review(
            OWN, GOOD, standards=ReviewContext(policy=combine_policies([PINNED, NO_POLICY]), sides=sides)
        ).providers
        assert len({change.kind for change in provider.changes}) == len(provider.changes) > 0


class TestProposed:
    def test_proposed_policy_does_not_affect_exit_code(self) -> None:
        context = ReviewContext(proposed=under(PINNED))
        result = review(OWN, STRANGE, standards=context)
        assert result.exit_code is review(OWN, STRANGE).exit_code
        (problem,) = result.problems
        assert (problem.code, problem.severity) == ("proposed-standards", Severity.NOTE)
        assert f"1 instead of {int(result.exit_code)}" in problem.message
        assert result.providers[0].proposed is not None
        assert result.providers[0].proposed.key_changed

    def test_unchanged_exit_code_is_reported(self) -> None:
        result = review(OWN, GOOD, standards=ReviewContext(proposed=under(policy(requirement(schemes=["h1"])))))
        (problem,) = result.problems
        assert problem.code == "proposed-standards"
        assert "would still be 0" in problem.message

    def test_before_the_audit_has_ended_nothing_is_told(self) -> None:
        assert review(OWN, standards=ReviewContext(proposed=under(PINNED))).problems == ()

    def test_proposed_approval_is_noted_on_its_hash(self) -> None:
        records = Approvals(path="approvals.hcl", records=(approval(h1("planted")),))
        context = ReviewContext(today=TODAY, proposed=ReviewContext(today=TODAY, approvals=records))
        result = review((*OWN, h1("planted")), GOOD, standards=context)
        row = next(row for row in result.providers[0].rows if row.hash == h1("planted"))
        assert (row.verdict, row.is_blocking, row.approval) == (Verdict.UNEXPLAINED, True, None)
        assert row.reasons[-1].kind is ReasonKind.APPROVAL_PROPOSED
        assert "0 instead of 1" in result.problems[0].message

    def test_audits_of_earlier_versions_reach_it(self) -> None:
        sides = (base(lock_file(entry_text(*OWN, version="1.2.3"))),)
        context = ReviewContext(sides=sides, proposed=ReviewContext(sides=sides)).with_audits([GOOD])
        assert context.proposed is not None
        assert context.proposed.sides == context.sides
        assert context.sides[0].audits == (GOOD,)

    def test_people_edit_what_lies_on_disk(self) -> None:
        records = Approvals(path="approvals.hcl")
        context = ReviewContext(policy_on_disk=PINNED, approvals_on_disk=records)
        assert (context.editable_policy, context.editable_approvals) == (PINNED, records)
        plain = ReviewContext(policy=PINNED, approvals=records)
        assert (plain.editable_policy, plain.editable_approvals) == (PINNED, records)
