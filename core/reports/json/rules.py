"""The comparison of the old and the new rules in the JSON report."""

from typing import Self

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import replace

from lockwarden.core.reports.model.json_values import ProblemJson
from lockwarden.core.reports.model.limits import SizeBudget
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.rule_problems import describe_edit, describe_outcomes
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import Effect, RootOutcome
from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.values.problem import Problem


class RuleChangeJson(Struct, frozen=True, kw_only=True):
    """One difference between the old and the new version of a policy or approvals file."""

    path: str
    weaker: bool
    """Whether the new version accepts or hides more. New GPG pins and approvals are listed with false."""
    message: str
    line: int | None
    """The line of the block in the new version, or null."""
    old_line: int | None
    """The line of the block in the old version, or null."""

    @classmethod
    def from_model(cls, path: str, change: RuleChange) -> Self:
        return cls(
            path=path,
            weaker=change.is_weaker,
            message=change.text,
            line=None if change.new_rule is None else change.new_rule.line,
            old_line=None if change.old_rule is None else change.old_rule.line,
        )


class RootOutcomeJson(Struct, frozen=True, kw_only=True):
    """The results of checking one root without --base, under the old and the new rules."""

    path: str
    """The root's lock file, which may be missing."""
    effect: Effect
    before: ExitCode
    """The exit code under the old rules."""
    after: ExitCode | None
    """The exit code under the new rules. Null if they add a source, which is queried only after the merge."""
    reasons: list[str]
    """Why the root does not pass under the new rules."""

    @classmethod
    def from_model(cls, outcome: RootOutcome) -> Self:
        return cls(
            path=outcome.path,
            effect=outcome.effect,
            before=outcome.before,
            after=outcome.after,
            reasons=list(outcome.reasons),
        )


class RuleComparisonJson(Struct, frozen=True, kw_only=True):
    """The effect of a change to the policy or the approvals. It does not affect the exit code."""

    base: str
    problems: list[ProblemJson]
    """The warnings and notes of the other formats. Each governed lock file repeats those that concern it."""
    changes: list[RuleChangeJson]
    roots: list[RootOutcomeJson]
    """Every root that the edited files govern. Empty if the edit changes no rule."""

    @classmethod
    def from_run(cls, result: RunResult, budget: SizeBudget) -> Self | UnsetType:
        rules = result.rules
        if rules is None:
            return UNSET
        problems = (problem for file in result.rule_files for problem in file.problems)
        changes = (RuleChangeJson.from_model(edit.path, change) for edit in rules.edits for change in edit.changes)
        return cls(
            base=rules.base,
            problems=budget.take("rule problems", map(ProblemJson.from_problem, problems)),
            changes=budget.take("rule changes", changes),
            roots=budget.take("rule roots", map(RootOutcomeJson.from_model, rules.outcomes)),
        )


def index_rule_problems(result: RunResult) -> dict[str, list[Problem]]:
    """Return the comparison's problems for each governed lock file. Their details appear once, in `rules`."""
    rules = result.rules
    by_path: dict[str, list[Problem]] = {}
    if rules is None:
        return by_path
    for edit in rules.edits:
        problems = [replace(problem, details=()) for problem in describe_edit(edit, rules.base)]
        for path in edit.lock_files:
            by_path.setdefault(path, []).extend(problems)
    for outcome in rules.outcomes:
        by_path.setdefault(outcome.path, []).extend(describe_outcomes(rules, [outcome], result.edited_results))
    return by_path
