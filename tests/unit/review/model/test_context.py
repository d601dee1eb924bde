"""How the policy, approvals and base affect ordering, findings and the exit code."""

from builders.audits import (
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    reported,
    zh,
    zh_list,
)
from builders.policies import STRANGER, TODAY, approval, base, key, mirror, policy, requirement, signed_by
from builders.review_contexts import build_context
from builders.review_errors import find_top_error
from builders.reviews import entry_text, lock_file, review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.context import build_evidence as under
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

OWN = (h1("linux_amd64"), zh("linux_amd64"))
GOOD = audit(origin_with(LINUX))
OTHER = "registry.example.test/acme/other"


def review_entry(*locked: object, **options: object) -> ProviderReview:
    return review(locked, GOOD, **options).providers[0]  # type: ignore[arg-type]


class TestRank:
    def test_providers_are_sorted_by_severity(self) -> None:
        key_changed = review(
            OWN, audit(signed_by(STRANGER, downloaded=[LINUX])), standards=build_context(policy=policy(key()))
        ).providers[0]
        swapped = review_entry(h1("x"), OWN[1], standards=build_context(sides=(base(lock_file(entry_text(*OWN))),)))
        lost = review_entry(OWN[1], standards=build_context(sides=(base(lock_file(entry_text(*OWN))),)))
        disowned = review_entry(*OWN, zh("planted"))
        unexplained = review_entry(*OWN, h1("planted"))
        violation = review_entry(*OWN, standards=build_context(policy=policy(requirement(namespaces=[]))))
        warned = review_entry(
            *OWN, standards=build_context(sides=(base(lock_file(entry_text(*OWN, version="2.0.0"))),))
        )
        down = audit(make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None))
        unchecked = review(OWN, down).providers[0]
        new = review_entry(OWN[0])
        changed = review_entry(
            *OWN, standards=build_context(sides=(base(lock_file(entry_text(*OWN, version="1.0.0"))),))
        )
        pending = review(OWN).providers[0]
        clean = review_entry(*OWN)
        ranked = [
            key_changed, swapped, lost, disowned, unexplained, violation,
            warned, unchecked, new, changed, pending, clean,
        ]  # fmt: skip
        keys = [result.sort_key for result in ranked]
        assert keys == sorted(keys)
        assert len(set(keys)) == len(keys)

    def test_version_change_does_not_reorder_pending_provider(self) -> None:
        older = build_context(sides=(base(lock_file(entry_text(zh("older"), version="1.0.0"))),))
        newer = build_context(sides=(base(lock_file(entry_text(zh("older"), version="2.0.0"))),))
        ranks = {review(OWN, standards=context).providers[0].sort_key[0] for context in (EMPTY_CONTEXT, older, newer)}
        assert len(ranks) == 1

    def test_swap_is_ranked_before_audit(self) -> None:
        swapped = build_context(sides=(base(lock_file(entry_text(*OWN))),))
        pending = review((h1("x"), OWN[1]), standards=swapped).providers[0]
        assert pending.sort_key == review_entry(h1("x"), OWN[1], standards=swapped).sort_key
        assert pending.problems[0].code == "change-hashes-swapped"

    def test_approved_finding_ranks_as_clean(self) -> None:
        context = build_context(approvals=Approvals(records=(approval(h1("planted")),)), today=TODAY)
        approved, clean = review_entry(*OWN, h1("planted"), standards=context), review_entry(*OWN)
        assert approved.sort_key == clean.sort_key
        assert (approved.approved_count, clean.approved_count) == (1, 0)


class TestTopError:
    def review_two_providers(self, context: ReviewContext) -> Review:
        text = (entry_text(*OWN, address=OTHER), entry_text(h1("x"), OWN[1]))
        initial = Review.start(lock_file(*text), settings=ClientSettings(), platforms=[LINUX], context=context)
        return initial.with_audit(GOOD)

    def test_top_error_comes_from_most_severe_provider(self) -> None:
        before = lock_file(entry_text(address=OTHER), entry_text(*OWN))
        result = self.review_two_providers(
            build_context(policy=policy(requirement(namespaces=[])), sides=(base(before),))
        )
        top_error = find_top_error(result)
        assert top_error is not None
        assert (top_error[0].address.type, top_error[1].code) == ("widget", "change-hashes-swapped")

    def test_hash_verdict_is_not_a_top_error(self) -> None:
        assert find_top_error(review((*OWN, zh("planted")), GOOD)) is None

    def test_warning_is_not_a_top_error(self) -> None:
        context = build_context(sides=(base(lock_file(entry_text(*OWN, version="2.0.0"))),))
        assert find_top_error(review(OWN, GOOD, standards=context)) is None


class TestExitCode:
    WRONG = Problem(code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changed, too")

    def test_context_error_fails_the_review(self) -> None:
        result = review(OWN, GOOD, standards=ReviewContext(problems=(self.WRONG,)))
        assert result.problems == (self.WRONG,)
        assert result.exit_code is ExitCode.FINDINGS

    def test_context_warning_does_not_fail_the_review(self) -> None:
        warning = replace(self.WRONG, severity=Severity.WARNING)
        assert review(OWN, GOOD, standards=ReviewContext(problems=(warning,))).exit_code is ExitCode.OK

    def test_policy_owned_by_another_user_makes_review_incomplete(self) -> None:
        ignored = replace(self.WRONG, code=ProblemCode.POLICY_OF_ANOTHER_USER, severity=Severity.WARNING)
        assert review(OWN, GOOD, standards=ReviewContext(problems=(ignored,))).exit_code is ExitCode.INCOMPLETE


class TestContextChanges:
    def test_new_context_reevaluates_and_keeps_decisions(self) -> None:
        initial = Review.start(
            lock_file(entry_text(*OWN), entry_text(*OWN, address=OTHER)), settings=ClientSettings(), platforms=[LINUX]
        ).with_audit(audit(signed_by(STRANGER, downloaded=[LINUX])))
        decided = initial.with_decisions(
            initial.decisions.decide([(HashKey.from_hash(initial.providers[0].address, OWN[0]), Decision.DROP)])
        )
        pinned = decided.with_context(build_context(policy=policy(key())))
        assert (pinned.exit_code, decided.exit_code) == (ExitCode.FINDINGS, ExitCode.INCOMPLETE)
        assert pinned.providers[0].key_changed
        assert pinned.providers[1].is_pending
        assert pinned.decisions is decided.decisions
        assert pinned.with_context(EMPTY_CONTEXT) == decided

    def test_suggestions_skip_only_providers_with_changed_key(self) -> None:
        text = (entry_text(OWN[1]), entry_text(OWN[1], address=OTHER))
        rules = policy(key(), key(STRANGER, providers=OTHER, line=5))
        initial = Review.start(
            lock_file(*text), settings=ClientSettings(), platforms=[LINUX], context=build_context(policy=rules)
        )
        audit_result = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        other = replace(audit_result, address=initial.providers[1].address)
        other_signer = replace(audit(signed_by("A" * 40, downloaded=[LINUX])), address=audit_result.address)
        result = initial.with_audit(audit_result).with_audit(other)
        assert [key_.address for key_, _ in result.list_suggestions(result.providers)] == [
            str(audit_result.address),
            OTHER,
        ]
        changed = initial.with_audit(other_signer).with_audit(other)
        assert [entry.key_changed for entry in changed.providers] == [True, False]
        assert [key_.address for key_, _ in changed.list_suggestions(changed.providers)] == [OTHER]


class TestContradictions:
    def test_policy_does_not_hide_registry_h1_mismatch(self) -> None:
        origin = signed_by(STRANGER, downloaded=[LINUX])
        lie = (h1("lie"), reported(LINUX, shape=ListShape.PACKAGES))
        audit_result = audit(replace(origin, observations=(*origin.observations, lie)))
        result = review(OWN, audit_result, standards=build_context(policy=policy(key())))
        assert "registry-h1-differs" in {problem.code for problem in result.providers[0].problems}

    def test_mirror_mismatch_is_a_warning_only_if_trusted(self) -> None:
        other = computed(LINUX, source=MIRROR, package_zh=zh("other"))
        audit_result = audit(origin_with(LINUX), make_source_result(MIRROR, (zh("other"), other), platforms=[LINUX]))
        trusting, bare = (
            review(OWN, audit_result, standards=context)
            for context in (build_context(policy=policy(mirror())), EMPTY_CONTEXT)
        )
        assert [problem.severity for problem in trusting.providers[0].problems] == [Severity.WARNING]
        assert [problem.severity for problem in bare.providers[0].problems] == [Severity.ERROR]

    def test_incomplete_checksum_list_causes_no_mismatch(self) -> None:
        origin = make_source_result(
            ORIGIN, platforms=[LINUX, DARWIN], lists=[zh_list(zh("linux_amd64"), complete=False)]
        )
        other = computed(DARWIN, source=MIRROR, package_zh=zh("other"))
        audit_result = audit(origin, make_source_result(MIRROR, (zh("other"), other), platforms=[DARWIN]))
        assert review(OWN, audit_result).providers[0].problems == ()

    def test_mirror_package_does_not_downgrade_registry_hash(self) -> None:
        """Otherwise an unavailable mirror would improve the verdict."""
        origin = origin_with(DARWIN, listed_too=[LINUX])
        report = (h1("claimed"), reported(LINUX, shape=ListShape.PACKAGES))
        source = replace(origin, observations=(*origin.observations, report))
        other = (h1("claimed"), computed(DARWIN, source=MIRROR, package_zh=zh("other")))
        for sources in ([source], [source, make_source_result(MIRROR, other, platforms=[DARWIN])]):
            evidence = Evidence(audit(*sources), frozenset({DARWIN}))
            assert evaluate_unlocked_hash(h1("claimed"), evidence, recorded="reported").verdict is Verdict.NEW


class TestReasons:
    def test_offered_hash_mentions_the_pinned_key(self) -> None:
        audit_result = audit(signed_by(STRANGER, downloaded=[LINUX]))
        rows = review((), audit_result, standards=build_context(policy=policy(key()))).providers[0].rows
        row = next(row for row in rows if row.hash == OWN[0])
        assert row.verdict is Verdict.OFFERED
        assert row.reasons[0].kind is ReasonKind.CLIENT_WOULD_RECORD
        assert "pinned key" in row.reasons[0].text

    def test_hash_of_unknown_release_is_unexplained(self) -> None:
        missing = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
        evidence = under(
            apply_policy(policy(key()), audit(missing, make_source_result(MIRROR, platforms=[LINUX]))),
            frozenset({LINUX}),
        )
        evaluation = evaluate_locked_hash(zh("a"), evidence)
        assert evaluation.verdict is Verdict.UNEXPLAINED
        assert evaluation.reasons[0].kind is ReasonKind.NO_EVIDENCE
        assert "does not have" in evaluation.reasons[0].text

    def test_hints_for_mirror_only_release(self) -> None:
        missing = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
        listed_only = make_source_result(MIRROR, platforms=[LINUX, DARWIN])
        unavailable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        for hash_ in OWN:
            assert (
                "linux_amd64 or darwin_arm64"
                in evaluate_locked_hash(hash_, under(apply_policy(policy(), audit(missing, listed_only)), frozenset()))
                .reasons[-1]
                .text
            )
            assert (
                "check again"
                in evaluate_locked_hash(hash_, under(apply_policy(policy(), audit(missing, unavailable)), frozenset()))
                .reasons[-1]
                .text
            )
