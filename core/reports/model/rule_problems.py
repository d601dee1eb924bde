"""Describe the comparison of the old and the new rules as warnings and notes. No `ignore` block applies to them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import PurePath
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.limits import MAX_RULE_ROOTS
from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, RepeatedOptions, complete_commands
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import Effect, MissedBan, RootOutcome, RuleComparison, RuleEdit
from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.hints import join_hints
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import summarize_names

_SEE_DETAILS: Final = Hint("for the details, check the whole repository with `--no-base`", Action.USE_NEW_RULES)


class _Wording(Struct, frozen=True):
    code: ProblemCode
    severity: Severity
    one: str
    many: str
    hint: str = ""


_WORDINGS: Final = {
    Effect.WILL_FAIL: _Wording(
        ProblemCode.ROOTS_WILL_FAIL,
        Severity.WARNING,
        "once this is merged, 1 root will fail",
        "once this is merged, {} roots will fail",
        _SEE_DETAILS,
    ),
    Effect.WILL_BE_INCOMPLETE: _Wording(
        ProblemCode.ROOTS_WILL_FAIL,
        Severity.WARNING,
        "once this is merged, the check of 1 root will be incomplete",
        "once this is merged, the check of {} roots will be incomplete",
        _SEE_DETAILS,
    ),
    Effect.UNKNOWN: _Wording(
        ProblemCode.NEW_RULES_UNCHECKED,
        Severity.WARNING,
        "could not check 1 root under the new rules",
        "could not check {} roots under the new rules",
        Hint(
            "before you merge, run the check with `--no-base` on your own machine",
            Action.USE_NEW_RULES,
        ),
    ),
    Effect.WILL_PASS: _Wording(
        ProblemCode.PROPOSED_STANDARDS,
        Severity.NOTE,
        "once this is merged, 1 root that fails today will pass",
        "once this is merged, {} roots that fail today will pass",
    ),
    Effect.STILL_FAILS: _Wording(
        ProblemCode.PROPOSED_STANDARDS,
        Severity.NOTE,
        "1 root fails under both the old and the new rules",
        "{} roots fail under both the old and the new rules",
    ),
    Effect.STILL_PASSES: _Wording(
        ProblemCode.PROPOSED_STANDARDS,
        Severity.NOTE,
        "1 root passes under both the old and the new rules",
        "{} roots pass under both the old and the new rules",
    ),
}
_AWAITS_MERGE: Final = _Wording(
    ProblemCode.PROPOSED_STANDARDS,
    Severity.NOTE,
    "1 lock file that this change edits passes only under the new rules",
    "{} lock files that this change edits pass only under the new rules",
    "merge the policy and the approvals first, as a change of their own",
)


def list_rule_problems(
    comparison: RuleComparison,
    edited: Mapping[str, ExitCode],
    *,
    is_behind: bool = False,
    max_roots: int = MAX_RULE_ROOTS,
    options: RepeatedOptions = NO_OPTIONS,
) -> list[Problem]:
    """Return the problems of a run, warnings first. `edited` has the run's result for each edited lock file."""
    problems: list[Problem] = []
    for edit in comparison.edits:
        problems += describe_edit(edit, comparison.base, is_merged=comparison.is_merged)
    problems += describe_outcomes(comparison, comparison.outcomes, edited, is_behind=is_behind, max_roots=max_roots)
    problems += dict.fromkeys(_report_missed_ban(ban, options) for ban in comparison.missed_bans)
    return sorted(problems, key=lambda problem: problem.severity is Severity.NOTE)


def _report_missed_ban(ban: MissedBan, options: RepeatedOptions) -> Problem:
    """Return one warning on the policy for all the roots that the ban misses."""
    # Without the run's policy, a command could lock the very version that the change bans.
    hint = complete_commands(ban.problem.hint, ban.lock_files, replace(options, spares_other_roots=True))
    return Problem(
        code=ban.problem.code,
        severity=ban.problem.severity,
        message=ban.problem.message,
        hint=hint,
        subject=ban.problem.subject,
        path=ban.policy_path,
        details=(f"in {ban.root_names}",),
    )


def describe_edit(edit: RuleEdit, base: str, *, is_merged: bool = False) -> Iterator[Problem]:
    """Yield a warning if the file is weaker, pins a key or approves a new hash, and a note with its other changes."""
    if edit.old_error:
        yield Problem(
            code=ProblemCode.POLICY_WEAKENED,
            severity=Severity.WARNING,
            message=f"cannot tell whether {edit.path} is weaker, because its version at {base} is unreadable",
            details=(edit.old_error,),
            hint="review the whole file",
            path=edit.path,
        )
    for warning in edit.warnings:
        yield replace(warning, path=edit.path)
    if weaker := [change for change in edit.changes if change.is_weaker]:
        message = _describe_weakening(edit, base)
        yield _report_changes(ProblemCode.POLICY_WEAKENED, Severity.WARNING, message, edit, weaker)
    # A merge only brings a pin. The change that added it gets the warning.
    pins = [change for change in edit.changes if change.is_new_pin and not is_merged]
    if pins:
        message = f"this change adds a pin to {edit.path}"
        yield _report_changes(ProblemCode.KEY_PINNED, Severity.WARNING, message, edit, pins)
    # Once an approval is merged, its package passes without a warning. So this is the one moment to review it.
    approvals = [change for change in edit.changes if change.is_new_approval and not is_merged]
    if approvals:
        message = f"this change adds an approval to {edit.path}"
        yield _report_changes(ProblemCode.APPROVAL_ADDED, Severity.WARNING, message, edit, approvals)

    code = ProblemCode.APPROVALS_PROPOSED
    if edit.is_policy:
        code = ProblemCode.POLICY_PROPOSED
    reported = {*weaker, *pins, *approvals}
    others = [change for change in edit.changes if change not in reported]
    yield _report_changes(code, Severity.NOTE, _name_edit(edit), edit, others)


def _describe_weakening(edit: RuleEdit, base: str) -> str:
    if edit.is_left:
        return f"this change moves a root out from under {edit.path}, so its rules are weaker than at {base}"
    if edit.is_removed:
        return f"this change removes {edit.path}, so the rules are weaker than at {base}"
    if not edit.old_path:
        return f"{edit.path} is weaker than {base}, which has no policy"
    if edit.old_path != edit.path:
        return f"{edit.path} replaces {edit.old_path} for some roots, and is weaker than that policy at {base}"
    return f"{edit.path} is weaker than at {base}"


def _name_edit(edit: RuleEdit) -> str:
    name = f"the approvals file {edit.path}"
    if edit.is_policy:
        name = f"the policy {edit.path}"
    if edit.is_left:
        return f"this change moves a root away from {name}"
    if edit.is_removed:
        return f"this change removes {name}"
    if not edit.old_path:
        return f"this change adds {name}"
    if edit.old_path != edit.path:
        return f"this change applies {name} to roots that had {edit.old_path}"
    if not edit.has_effect:
        return f"this change modifies {name}, but none of its rules"
    return f"this change modifies {name}"


def _report_changes(
    code: ProblemCode, severity: Severity, message: str, edit: RuleEdit, changes: Sequence[RuleChange]
) -> Problem:
    return Problem(
        code=code,
        severity=severity,
        message=message,
        details=tuple(map(str, changes)),
        hint=join_hints(change.hint for change in changes),
        path=edit.path,
        line=min((change.new_rule.line for change in changes if change.new_rule is not None), default=None),
    )


def describe_outcomes(
    comparison: RuleComparison,
    outcomes: Iterable[RootOutcome],
    edited: Mapping[str, ExitCode],
    *,
    is_behind: bool = False,
    max_roots: int = MAX_RULE_ROOTS,
) -> Iterator[Problem]:
    """Yield one problem for each effect that the new rules have on these roots."""
    groups: dict[_Wording, list[RootOutcome]] = {wording: [] for wording in _WORDINGS.values()}
    for outcome in outcomes:
        groups.setdefault(_choose_wording(outcome, edited), []).append(outcome)

    path = next((edit.path for edit in comparison.edits if edit.has_effect), "")
    unaffected = _WORDINGS[Effect.STILL_PASSES]
    reported = {wording: members for wording, members in groups.items() if members}
    for wording, members in reported.items():
        # The roots that keep passing are news only if there are no others.
        if wording is unaffected and len(reported) > 1:
            continue
        message = wording.one
        if len(members) > 1:
            message = wording.many.format(f"{len(members):,}")
        details = tuple(_iter_reasons(members, max_roots))
        if not details and wording is not unaffected:
            message += f": {_name_roots(members, max_roots)}"
        # The base may have merged these rules since the branch left it, or the change's own approvals already apply.
        hint = wording.hint
        if wording is _AWAITS_MERGE and (is_behind or all(edited[item.path] is ExitCode.OK for item in members)):
            hint = ""
        yield Problem(
            code=wording.code, severity=wording.severity, message=message, details=details, hint=hint, path=path
        )


def _choose_wording(outcome: RootOutcome, edited: Mapping[str, ExitCode]) -> _Wording:
    # The author of a ban or a pin needs a warning about every root that it hits, also if that root fails already.
    if outcome.is_newly_rejected:
        return _WORDINGS[Effect.WILL_FAIL]
    # The old rules were tried on the edited lock file, so that result does not say whether the base fails today.
    if outcome.effect is not Effect.WILL_PASS or outcome.path not in edited:
        return _WORDINGS[outcome.effect]
    return _AWAITS_MERGE


def _iter_reasons(outcomes: Iterable[RootOutcome], max_roots: int) -> Iterator[str]:
    by_reason: dict[str, list[RootOutcome]] = {}
    for outcome in outcomes:
        for reason in outcome.reasons:
            by_reason.setdefault(reason, []).append(outcome)
    for reason, members in by_reason.items():
        yield f"{reason} (in {_name_roots(members, max_roots)})"


def _name_roots(outcomes: Iterable[RootOutcome], max_roots: int) -> str:
    return summarize_names((PurePath(outcome.path).parent for outcome in outcomes), max_roots)
