"""With several policies, each is evaluated separately and the strictest result applies."""

from builders.audits import LINUX, MIRROR, audit, computed, h1, listed, make_source_result, origin_with, zh
from builders.policies import STRANGER, TODAY, approval, base, key, mirror, policy, requirement, signed_by
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file, review
from msgspec.structs import replace

from lockwarden.core.review.evaluation.combined_policies import merge_strictest
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.trust.policy.model import NO_POLICY, Policy, combine_policies

OWN = (h1("linux_amd64"), zh("linux_amd64"))
GOOD = audit(origin_with(LINUX))
OTHER_SIGNER = audit(signed_by(STRANGER, downloaded=[LINUX]))
PINNED = policy(key())


def make_context(*policies: Policy) -> ReviewContext:
    return build_context(policy=combine_policies(policies))


class TestMultiplePolicies:
    def test_pin_in_any_policy_is_enforced(self) -> None:
        for context in (make_context(PINNED, NO_POLICY), make_context(NO_POLICY, PINNED)):
            (combined,) = review(OWN, OTHER_SIGNER, standards=context).providers
            (single,) = review(OWN, OTHER_SIGNER, standards=make_context(PINNED)).providers
            assert combined.key_changed
            assert combined.rows == single.rows
            assert combined.counts == single.counts
            assert "key-changed" in {problem.code for problem in combined.problems}

    def test_conflicting_pins_accept_no_key(self) -> None:
        result = review(OWN, OTHER_SIGNER, standards=make_context(PINNED, policy(key(STRANGER))))
        assert result.exit_code is ExitCode.FINDINGS
        assert Verdict.CONFIRMED not in result.counts

    def test_mirror_is_trusted_only_if_all_policies_trust_it(self) -> None:
        rebuilt = computed(LINUX, source=MIRROR, package_zh=zh("rebuilt"))
        audit_result = audit(
            origin_with(LINUX),
            make_source_result(MIRROR, (zh("rebuilt"), rebuilt), (zh("rebuilt"), listed(LINUX)), platforms=[LINUX]),
        )
        locked = (zh("rebuilt"),)
        trusting = policy(mirror())
        both = review(
            locked, audit_result, standards=make_context(trusting, policy(mirror(), requirement(schemes=["zh"])))
        )
        assert both.counts[Verdict.CONFIRMED] == 1
        only_one = review(locked, audit_result, standards=make_context(trusting, policy(requirement(schemes=["zh"]))))
        assert only_one.counts[Verdict.CONFIRMED] == 0
        assert only_one.exit_code is ExitCode.FINDINGS

    def test_requirements_are_combined_and_deduplicated(self) -> None:
        hosts, names = (policy(requirement(**{field: []})) for field in ("hosts", "namespaces"))  # type: ignore[arg-type]
        problems = review(OWN, GOOD, standards=make_context(hosts, names)).providers[0].problems
        assert [problem.code for problem in problems] == ["host-not-allowed", "namespace-not-allowed"]
        same = policy(requirement(hosts=[]), requirement(schemes=["h1"]))
        assert len(review(OWN, GOOD, standards=make_context(hosts, same)).providers[0].problems) == 1

    def test_disallowed_host_fails_before_audit(self) -> None:
        pending = review(OWN, standards=make_context(PINNED, policy(requirement(hosts=[])))).providers[0]
        assert [row.hash for row in pending.rows] == list(OWN)
        assert pending.has_failed

    def test_unchecked_takes_precedence_over_approved(self) -> None:
        records = build_context(approvals=Approvals(records=(approval(h1("planted")),)), today=TODAY)
        (accepted,) = review((h1("planted"),), GOOD, standards=records).providers
        assert accepted.rows[0].verdict is Verdict.UNEXPLAINED
        assert not accepted.has_failed
        rows = (replace(accepted.rows[0], verdict=Verdict.UNCHECKED), *accepted.rows[1:])
        for pair in ((accepted, replace(accepted, rows=rows)), (replace(accepted, rows=rows), accepted)):
            assert merge_strictest(pair).counts[Verdict.UNCHECKED] == 1

    def test_changes_are_not_duplicated(self) -> None:
        sides = (base(lock_file(entry_text(*OWN, version="2.0.0"))),)
        (provider,) = review(
            OWN, GOOD, standards=build_context(policy=combine_policies([PINNED, NO_POLICY]), sides=sides)
        ).providers
        assert len({change.kind for change in provider.changes}) == len(provider.changes) > 0


class TestProposed:
    def test_proposed_policy_does_not_affect_exit_code(self) -> None:
        context = build_context(proposed=make_context(PINNED))
        result = review(OWN, OTHER_SIGNER, standards=context)
        assert result.exit_code is review(OWN, OTHER_SIGNER).exit_code
        assert result.providers[0].proposed is not None
        assert result.providers[0].proposed.key_changed

    def test_proposed_approval_is_noted_on_its_hash(self) -> None:
        records = Approvals(path="approvals.hcl", records=(approval(h1("planted")),))
        context = build_context(today=TODAY, proposed=build_context(today=TODAY, approvals=records))
        result = review((*OWN, h1("planted")), GOOD, standards=context)
        row = next(row for row in result.providers[0].rows if row.hash == h1("planted"))
        assert (row.verdict, row.is_blocking, row.approval) == (Verdict.UNEXPLAINED, True, None)
        assert row.reasons[-1].kind is ReasonKind.APPROVAL_PROPOSED

    def test_base_audits_are_shared_with_proposed_context(self) -> None:
        sides = (base(lock_file(entry_text(*OWN, version="1.2.3"))),)
        context = build_context(sides=sides, proposed=build_context(sides=sides)).with_audits([GOOD])
        assert context.proposed is not None
        assert context.proposed.sides == context.sides
        assert context.sides[0].audits == (GOOD,)

    def test_edits_use_the_working_tree_files(self) -> None:
        records = Approvals(path="approvals.hcl")
        context = build_context(policy_on_disk=PINNED, approvals_on_disk=records)
        assert (context.rules.editable_policy, context.rules.editable_approvals) == (PINNED, records)
        plain = build_context(policy=PINNED, approvals=records)
        assert (plain.rules.editable_policy, plain.rules.editable_approvals) == (PINNED, records)
