"""Describe the results of a check for `weigh_rules`, and build the result that it has chosen."""

import os
from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.result import ChosenBase, FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.rule_comparison import Effect
from lockwarden.core.review.runs.weighing import Answer, ChangeFacts, CheckoutFacts
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind

_STATE_ONLY: Final = "To check only the files as they are, pass `--no-base`"


def describe_change(result: RunResult, base: AutomaticBase, *, changed_only: bool) -> ChangeFacts:
    # With `--changed-only`, the user has asked to leave out the problems of what is unchanged.
    return ChangeFacts(
        exit_code=result.exit_code,
        fails_only_what_is_unchanged=base.applies_rules and not changed_only and _fails_only_what_is_unchanged(result),
        may_hide_problems=_breaks_own_rules(result) if changed_only else _may_hide_problems(result, base),
    )


def describe_checkout(result: RunResult, change: RunResult) -> CheckoutFacts:
    from lockwarden.core.commands.check.withheld_sources import may_pass_with_all_sources

    if result.exit_code is ExitCode.OK:
        return CheckoutFacts(passes=True)
    return CheckoutFacts(passes=False, lacks_source=may_pass_with_all_sources(result, change))


def build_result(answer: Answer, change: RunResult, checkout: RunResult | None, base: AutomaticBase) -> RunResult:
    chosen = ChosenBase(revision=base.revision, name=base.name, is_target=base.kind is BaseKind.TARGET)
    if checkout is None or answer is Answer.CHANGE:
        return replace(change, chosen_base=chosen)
    if answer is Answer.UNDECIDED:
        return replace(change, chosen_base=replace(chosen, undecided_roots=len(_list_failing(change))))
    if answer is Answer.CHECKOUT:
        chosen = replace(chosen, fails_only_without_it=True, unqueried_roots=_count_unqueried(checkout.files))
        return replace(checkout, chosen_base=chosen)
    if answer is Answer.BOTH_PASS:
        left_out = tuple(item for item in change.left_out if not item.is_in_other_repository)
        return replace(change.with_left_out(left_out), chosen_base=chosen)
    failing = {file.path for file in _list_failing(change)}
    unqueried = _count_unqueried(file for file in checkout.files if file.path in failing)
    return replace(
        change,
        files=_excuse(change.files, checkout.files),
        unlocked_roots=_excuse(change.unlocked_roots, checkout.unlocked_roots),
        chosen_base=replace(chosen, excused_roots=len(failing) - unqueried, unqueried_roots=unqueried),
    )


def _count_unqueried(at_checkout: Iterable[FileResult]) -> int:
    """The evaluation of the checkout skips only the entries that need a new mirror."""
    return sum(file.review is not None and bool(file.review.skipped) for file in at_checkout)


def _fails_only_what_is_unchanged(result: RunResult) -> bool:
    """Return whether the base's rules differ from the checkout's, and fail only files that the change leaves alone."""
    failing = _list_failing(result)
    is_any_changed = any(file.review is not None and file.review.changed for file in failing)
    rules_differ = _do_rules_differ(result)
    # The check without a base would not find a fault of the modules again.
    has_bad_module = result.modules is not None and result.modules.exit_code is not ExitCode.OK
    return bool(failing) and rules_differ and not is_any_changed and not has_bad_module


def _excuse(files: Sequence[FileResult], passing: Sequence[FileResult]) -> tuple[FileResult, ...]:
    """A root without a lock file has no result at all if the checkout's rules do not object to that."""
    by_path = {file.path: file for file in passing}
    excused = (file if file.exit_code is ExitCode.OK else by_path.get(file.path) for file in files)
    return tuple(filter(None, excused))


def _list_failing(result: RunResult) -> list[FileResult]:
    return [file for file in (*result.files, *result.unlocked_roots) if file.exit_code is not ExitCode.OK]


def _breaks_own_rules(result: RunResult) -> bool:
    """Only the edited lock files count, so that a ban can be merged before every root has moved."""
    edited = {review.lock_file.path for review in result.reviews if review.changed}
    outcomes = () if result.rules is None else result.rules.outcomes
    rejections = {Effect.WILL_FAIL, Effect.WILL_BE_INCOMPLETE}
    return any(outcome.path in edited and outcome.effect in rejections for outcome in outcomes)


def _may_hide_problems(result: RunResult, base: AutomaticBase) -> bool:
    # With a base, a deleted path is no error, and a clone in the checkout is skipped because it lacks the base.
    has_deleted_path = not all(os.path.lexists(file.path) for file in result.files)
    skips_clone = any(item.is_in_other_repository for item in result.left_out)
    if has_deleted_path or skips_clone:
        return True
    if not base.applies_rules:
        return False
    edits_module_lock = result.modules is not None and any(path.endswith(MODULE_LOCK) for path in base.edited_paths)
    if edits_module_lock or any(_has_other_inputs(review.context) for review in result.reviews):
        return True
    return _do_rules_differ(result) and not _passes_new_rules(result)


def _passes_new_rules(result: RunResult) -> bool:
    """Return whether the comparison of the rules has already passed each root whose rules differ, under its own."""
    outcomes = () if result.rules is None else result.rules.outcomes
    if not outcomes or any(outcome.after is not ExitCode.OK for outcome in outcomes):
        return False
    passed = {outcome.path for outcome in outcomes}
    return all(review.lock_file.path in passed for review in result.reviews if has_other_rules(review.context))


def _do_rules_differ(result: RunResult) -> bool:
    return result.rules is not None or any(has_other_rules(review.context) for review in result.reviews)


def has_other_rules(context: ReviewContext) -> bool:
    """Return whether the policy, the approvals or the client may give another result without the base."""
    rules = context.rules
    has_other_policy = context.proposed_rules is not None or context.hints.base_has_newer_policy
    has_other_approvals = rules.editable_approvals.records != rules.approvals.records
    return has_other_policy or has_other_approvals or _has_other_inputs(context)


def _has_other_inputs(context: ReviewContext) -> bool:
    """The comparison of the rules does not look for these differences."""
    files = context.rules.approval_files
    has_other_client = any(problem.code is ProblemCode.LOCK_FILE_CLIENT_CHANGED for problem in context.problems)
    # A bad or revoked signature at the base is no error of the change, so that a repair can be merged.
    has_bad_signature = any(file.signature and not file.signature.is_accepted for file in files)
    return has_other_client or has_bad_signature


def report_missing_base(result: RunResult, base: AutomaticBase) -> RunResult:
    subject = "this pull request" if base.kind is BaseKind.TARGET else "this branch"
    problem = Problem(
        code=ProblemCode.BASE_MISSING,
        severity=Severity.WARNING,
        message=f"{subject} was not compared with its base, and was checked only under its own rules: {base.failure}",
        hint=". ".join(filter(None, (base.remedy, _STATE_ONLY))),
    )

    def mark(file: FileResult) -> FileResult:
        if file.review is None:
            return replace(file, problems=(*file.problems, problem)) if file.checked else file
        context = replace(file.review.context, problems=(*file.review.context.problems, problem))
        return replace(file, review=replace(file.review, context=context))

    if result.files:
        return replace(result, files=tuple(map(mark, result.files)))
    return replace(result, unlocked_roots=tuple(map(mark, result.unlocked_roots)))
