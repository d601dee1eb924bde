"""Sum up the rules that a merge brings in one short warning. Most such merges are honest."""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.report import Report, ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.rule_comparison import Effect, RootOutcome, compare_approvals
from lockwarden.core.review.model.side_rules import RULES_DISAGREE, SideRules
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.comparison.policies import compare_policies
from lockwarden.core.values import ProblemCode, Severity

_MAX_RULE_LENGTH: Final = 100
_MAX_ROOTS: Final = 2


def fold_merged_rules(report: Report, result: RunResult) -> Report:
    """Replace the warning of each entry, and the one about the roots that a merged rule fails."""
    codes = {ProblemCode.MERGED_RULES_USED}
    failing = list(_iter_failing_roots(result))
    if failing:
        codes.add(ProblemCode.ROOTS_WILL_FAIL)
    others = tuple(diagnostic for diagnostic in report.diagnostics if diagnostic.code not in codes)
    if len(others) == len(report.diagnostics):
        return report

    if failing:
        roots = _name_roots(root.path for root in failing)
        message = f"the merged rules reject {roots}"
        texts = _list_edits(result)
        # Of several rules, only the failure shows which one matters.
        if len(texts) != 1:
            texts = [reason for root in failing for reason in root.reasons]
    else:
        roots = _name_roots(_iter_warned_paths(result))
        message = f"the merged branches' rules disagree on {roots}"
        texts = _list_merged_rules(result)
    summary = ReportDiagnostic(
        severity=Severity.WARNING,
        code=ProblemCode.MERGED_RULES_USED,
        message=f"{message}. CI decides",
        notes=_summarize(list(dict.fromkeys(texts))),
    )
    return replace(report, diagnostics=(*others, summary))


def _name_roots(lock_files: Iterable[str]) -> str:
    names = summarize_roots(lock_files, _MAX_ROOTS)
    if names == ".":
        return "this root"
    return names


def _iter_failing_roots(result: RunResult) -> Iterator[RootOutcome]:
    if result.rules is None or not result.rules.is_merged:
        return
    for outcome in result.rules.outcomes:
        if outcome.is_newly_rejected or outcome.effect in (Effect.WILL_FAIL, Effect.WILL_BE_INCOMPLETE):
            yield outcome


def _iter_warned_paths(result: RunResult) -> Iterator[str]:
    for review in result.reviews:
        if any(RULES_DISAGREE in provider.problems for provider in review.providers):
            yield review.lock_file.path
    yield from (root.lock_path for root in result.unlocked_roots if RULES_DISAGREE in root.problems)


def _list_merged_rules(result: RunResult) -> list[str]:
    """Return what differs from the rules before, with the likely cause first."""
    for review in result.reviews:
        for provider in review.providers:
            if RULES_DISAGREE in provider.problems and review.context.side_rules is not None:
                return _sort_by_relevance(_list_differences(review.context.side_rules), provider.entry)
    return _list_edits(result)


def _list_edits(result: RunResult) -> list[str]:
    if result.rules is None:
        return []
    # One block can change several scopes.
    texts: dict[object, str] = {}
    for edit in result.rules.edits:
        for change in edit.changes:
            texts.setdefault(change.new_rule or change.old_rule, change.text)
    return list(texts.values())


def _sort_by_relevance(texts: list[str], entry: LockedProvider) -> list[str]:
    return sorted(texts, key=lambda text: (entry.address.type not in text, str(entry.version) not in text))


def _summarize(texts: list[str]) -> tuple[str, ...]:
    """Return at most one line."""
    if not texts:
        return ()
    text = texts[0]
    if len(text) > _MAX_RULE_LENGTH:
        text = text[:_MAX_RULE_LENGTH] + "…"
    if len(texts) > 1:
        text += f" (and {len(texts) - 1} more)"
    return (text,)


def _list_differences(rules: SideRules) -> list[str]:
    texts = []
    for other in (*rules.sides, rules.after):
        texts += [change.text for change in compare_policies(rules.before.policy, other.policy)]
        texts += [change.text for change in compare_approvals(rules.before.approvals, other.approvals)]
    return texts
