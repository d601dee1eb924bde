"""Run a check against a base that the user did not name. Such a base can add findings, but never hides one."""

import os
from collections.abc import Callable, Sequence
from itertools import filterfalse
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.automatic_base import AT_HEAD
from lockwarden.core.git.model import AutomaticBase, BaseKind
from lockwarden.core.reports.model.result import ChosenBase, FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rule_comparison import Effect
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import GitError, InputError
from lockwarden.core.values.module_lock_path import MODULE_LOCK

type _Check = Callable[[AuditOptions], RunResult]
_STATE_ONLY: Final = "To check only the files as they are, pass `--no-base`"


def check_against_automatic_base(check: _Check, options: AuditOptions, base: AutomaticBase) -> RunResult:
    """Call `check` with the base. Call it again without, if the base may have hidden a problem."""
    if not base.revision:
        return _report_missing_base(check(_drop_base(options)), base)
    try:
        result = check(options)
    except InputError as error:
        # If the base is not the cause, the next check raises the error again.
        if base.applies_rules:
            unusable = replace(base, failure=error.message, remedy=error.hint)
            return _report_missing_base(check(_drop_base(options)), unusable)
        if not isinstance(error, GitError):
            raise
        if base.kind is BaseKind.BRANCH:
            return check_against_automatic_base(check, replace(options, base="HEAD", automatic_base=AT_HEAD), AT_HEAD)
        return check(_drop_base(options))

    chosen = ChosenBase(revision=base.revision, name=base.name, is_target=base.kind is BaseKind.TARGET)
    if base.applies_rules and not options.changed_only and _fails_only_what_is_unchanged(result):
        return _excuse_unchanged_files(check, options, result, chosen)

    # With `--changed-only`, the user has asked to leave out the problems of what is unchanged.
    needs_state = _breaks_own_rules(result) if options.changed_only else _may_hide_problems(result, base)
    if result.exit_code is ExitCode.OK and needs_state:
        state = check(_drop_base(options))
        if _excuse_withheld_names(state).exit_code is not ExitCode.OK:
            return replace(state, chosen_base=replace(chosen, fails_only_without_it=True))
        result = result.with_left_out(tuple(item for item in result.left_out if not item.is_in_other_repository))
    return replace(result, chosen_base=chosen)


def _fails_only_what_is_unchanged(result: RunResult) -> bool:
    """Return whether the base's rules differ from the checkout's, and fail only files that the change leaves alone."""
    failing = _list_failing(result)
    is_any_changed = any(file.review is not None and file.review.changed for file in failing)
    has_other_rules = result.rules is not None or any(map(_has_other_rules, result.reviews))
    # The check without a base would not find a fault of the modules again.
    has_bad_module = result.modules is not None and result.modules.exit_code is not ExitCode.OK
    return bool(failing) and has_other_rules and not is_any_changed and not has_bad_module


def _excuse_unchanged_files(check: _Check, options: AuditOptions, result: RunResult, chosen: ChosenBase) -> RunResult:
    """Judge the failing roots under the checkout's rules, if all roots pass those and `--affected-only` passes too.

    Otherwise no pull request could repair a policy that fails the base. Nor could a branch pass that is behind a ban.
    """
    state = check(_drop_base(options))
    only_the_change = replace(options, changed_only=True, affected_only=True)
    if state.exit_code is not ExitCode.OK or check(only_the_change).exit_code is not ExitCode.OK:
        return replace(result, chosen_base=chosen)

    def excuse(files: Sequence[FileResult], passing: Sequence[FileResult]) -> tuple[FileResult, ...]:
        """A root without a lock file has no result at all if the checkout's rules do not object to that."""
        by_path = {file.path: file for file in passing}
        excused = (file if file.exit_code is ExitCode.OK else by_path.get(file.path) for file in files)
        return tuple(filter(None, excused))

    return replace(
        result,
        files=excuse(result.files, state.files),
        unlocked_roots=excuse(result.unlocked_roots, state.unlocked_roots),
        chosen_base=replace(chosen, excused_roots=len(_list_failing(result))),
    )


def _list_failing(result: RunResult) -> list[FileResult]:
    return [file for file in (*result.files, *result.unlocked_roots) if file.exit_code is not ExitCode.OK]


def _breaks_own_rules(result: RunResult) -> bool:
    """Only the edited lock files count, so that a ban can be merged before every root has moved."""
    edited = {review.lock_file.path for review in result.reviews if review.changed}
    outcomes = () if result.rules is None else result.rules.outcomes
    rejections = {Effect.WILL_FAIL, Effect.WILL_BE_INCOMPLETE}
    return any(outcome.path in edited and outcome.effect in rejections for outcome in outcomes)


def _excuse_withheld_names(state: RunResult) -> RunResult:
    """A change that removes an in-house declaration must be able to pass. The base's rules have verified its entries.

    The comparison of the rules warns about the roots that it could not check under the new ones.
    """

    def is_excused(provider: ProviderReview) -> bool:
        is_withheld = any(problem.code is ProblemCode.NAME_WITHHELD for problem in provider.problems)
        return is_withheld and provider.exit_code is ExitCode.INCOMPLETE

    def excuse(file: FileResult) -> FileResult:
        if file.review is None:
            return file
        providers = tuple(filterfalse(is_excused, file.review.providers))
        return replace(file, review=replace(file.review, providers=providers))

    return replace(state, files=tuple(map(excuse, state.files)))


def _may_hide_problems(result: RunResult, base: AutomaticBase) -> bool:
    # With a base, a deleted path is no error, and a clone in the checkout is skipped because it lacks the base.
    has_deleted_path = not all(os.path.lexists(file.path) for file in result.files)
    skips_clone = any(item.is_in_other_repository for item in result.left_out)
    if has_deleted_path or skips_clone:
        return True
    if not base.applies_rules:
        return False
    edits_module_lock = result.modules is not None and any(path.endswith(MODULE_LOCK) for path in base.edited_paths)
    return edits_module_lock or result.rules is not None or any(map(_has_other_rules, result.reviews))


def _has_other_rules(review: Review) -> bool:
    """Return whether the policy, the approvals or the client may give another result without the base."""
    context, rules = review.context, review.context.rules
    has_other_policy = context.proposed_rules is not None or context.hints.base_has_newer_policy
    has_other_client = any(problem.code is ProblemCode.LOCK_FILE_CLIENT_CHANGED for problem in context.problems)
    has_other_approvals = rules.editable_approvals.records != rules.approvals.records
    # A bad or revoked signature at the base is no error of the change, so that a repair can be merged.
    has_bad_signature = any(file.signature and not file.signature.is_accepted for file in rules.approval_files)
    return has_other_policy or has_other_client or has_other_approvals or has_bad_signature


def _drop_base(options: AuditOptions) -> AuditOptions:
    """`automatic_base` stays, because the providers that it declares as in-house must remain private."""
    return replace(
        options, base="", changed_only=False, affected_only=False, fetch_known_modules=False, implies_modules=False
    )


def _report_missing_base(result: RunResult, base: AutomaticBase) -> RunResult:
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
