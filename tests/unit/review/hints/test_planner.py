"""Choices of the planner that a whole run rarely reaches."""

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.model import EntryFix, FixRefusedError
from lockwarden.core.review.hints.planner import plan_file_problem
from lockwarden.core.review.listing.bumps import SignerChange, compare_signers
from lockwarden.core.review.model.context import EMPTY_CONTEXT, FixRun
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Action, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.hints import Command, find_remedy, quote_command, suggest_fix, suggests
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import LockVersion

ADDRESS = ProviderAddress.parse("registry.terraform.io/acme/widget")
NONE = frozenset()


def plan_after_fix(hint: str, run: FixRun, *others: Problem) -> str:
    problem = Problem(code=ProblemCode.CONSTRAINTS_STALE, severity=Severity.WARNING, message="", hint=hint)
    context = replace(EMPTY_CONTEXT, problems=others).with_hints(fix_run=run)
    return plan_file_problem(problem, (), context).hint


def test_fix_does_not_recommend_itself_for_what_it_left() -> None:
    offer = suggest_fix("update the constraints")
    hint = plan_after_fix(offer, FixRun(NONE, NONE))
    assert suggests(hint, Action.REVIEW_ENTRY)
    assert not suggests(hint, Action.FIX)
    assert plan_after_fix(offer, FixRun(frozenset({ADDRESS}), NONE)) is offer, "plain `fix` has not been tried"
    assert plan_after_fix(offer, FixRun(NONE, NONE), FixRefusedError("refused").to_problem(ADDRESS)) == ""


def test_only_upgrade_is_replaced_in_a_root_without_a_lock_file() -> None:
    offer = quote_command("keys") + ". Then " + LockVersion(ADDRESS).offer()
    hint = plan_after_fix(offer, FixRun(NONE, NONE, lacks_lock_file=True))
    assert hint == "`lockwarden keys`. Then run `lockwarden fix --upgrade acme/widget`"


def test_verified_version_replaces_an_upgrade_to_the_newest() -> None:
    error = FixRefusedError("refused", hint=LockVersion(ADDRESS).offer())
    problem = error.to_problem(ADDRESS, LockVersion(ADDRESS, Version.parse("1.1.0")).offer())
    assert find_remedy(problem.hint, Command).options == ("acme/widget=1.1.0",)


def test_second_signer_is_additional() -> None:
    assert compare_signers(frozenset("A"), frozenset("AB")) is SignerChange.ADDITIONAL


def test_change_of_the_major_version_is_marked() -> None:
    old = LockedProvider(address=ADDRESS, version=Version.parse("1.9.0"), constraints="", hashes=(), line=0)
    fixes = (
        EntryFix(before=old, previous=old, after=replace(old, version=Version.parse(new)), removed={})
        for new in ("1.10.0", "2.0.0")
    )
    assert [fix.is_major for fix in fixes] == [False, True]
