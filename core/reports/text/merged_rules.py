"""Sum up the rules that a merge brings in one short warning. Most such merges are honest."""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.policy.comparison.policies import compare_policies
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.report import Report, ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.rule_comparison import Effect, compare_approvals
from lockwarden.core.review.side_rules import RULES_DISAGREE, SideRules
from lockwarden.core.values import ProblemCode, Severity

_MAX_RULE_LENGTH: Final = 100
_MAX_ROOTS: Final = 2


def fold_merged_rules(report: Report, result: RunResult) -> Report:
    """Replace the warning of each entry, and the one about the roots that a merged rule fails."""
    codes = {ProblemCode.MERGED_RULES_USED}
    failing = list(_iter_failing_paths(result))
    if failing:
        codes.add(ProblemCode.ROOTS_WILL_FAIL)
    others = tuple(diagnostic for diagnostic in report.diagnostics if diagnostic.code not in codes)
    if len(others) == len(report.diagnostics):
        return report

    message = f"the merged branches' rules disagree on {summarize_roots(list(_iter_warned_paths(result)), _MAX_ROOTS)}"
    if failing:
        message = f"the merged rules reject {summarize_roots(failing, _MAX_ROOTS)}"
    summary = ReportDiagnostic(
        severity=Severity.WARNING,
        code=ProblemCode.MERGED_RULES_USED,
        message=f"{message}. CI decides",
        notes=_name_first_rule(result),
    )
    return replace(report, diagnostics=(*others, summary))


def _iter_failing_paths(result: RunResult) -> Iterator[str]:
    if result.rules is None or not result.rules.is_merged:
        return
    for outcome in result.rules.outcomes:
        if outcome.is_newly_denied or outcome.effect in (Effect.WILL_FAIL, Effect.WILL_BE_INCOMPLETE):
            yield outcome.path


def _iter_warned_paths(result: RunResult) -> Iterator[str]:
    for review in result.reviews:
        if any(RULES_DISAGREE in provider.problems for provider in review.providers):
            yield review.lock_file.path
    yield from (root.lock_path for root in result.unlocked_roots if RULES_DISAGREE in root.problems)


def _name_first_rule(result: RunResult) -> tuple[str, ...]:
    changes = []
    for review in result.reviews:
        warned = [provider for provider in review.providers if RULES_DISAGREE in provider.problems]
        if warned and review.context.side_rules is not None:
            changes = _list_differences(review.context.side_rules)
            # A rule that names the provider is the likely cause.
            changes.sort(key=lambda text: warned[0].address.type not in text)
            break
    if not changes and result.rules is not None:
        changes = [change.text for edit in result.rules.edits for change in edit.changes]
    if not changes:
        return ()

    text = changes[0]
    if len(text) > _MAX_RULE_LENGTH:
        text = text[:_MAX_RULE_LENGTH] + "…"
    if len(changes) > 1:
        text += f" (and {len(changes) - 1} more)"
    return (f"merged rule: {text}",)


def _list_differences(rules: SideRules) -> list[str]:
    texts = []
    for other in (*rules.sides, rules.after):
        texts += [change.text for change in compare_policies(rules.before.policy, other.policy)]
        texts += [change.text for change in compare_approvals(rules.before.approvals, other.approvals)]
    return list(dict.fromkeys(texts))
