"""Summarize a provider's findings for the provider list, most severe first."""

from collections.abc import Iterable, Iterator, Sequence

from lockwarden.core.evidence.source_answers import Outcome, Problem
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.styles import SEVERITIES, VERDICTS, WAITING, Indicator
from lockwarden.tui.render.text import measure_width

CHANGE_CODES = frozenset(kind.code for kind in ChangeKind)
ALARMS = frozenset({ProblemCode.KEY_CHANGED, ProblemCode.PINNED_KEY_MISSING})
"""Codes of problems that outrank any verdict."""
_VERSION_CHANGES = frozenset({ChangeKind.UPGRADE, ChangeKind.VERSION_DOWN})
_NO_RESPONSE = frozenset({Outcome.NO_ANSWER, Outcome.NOT_ASKED})


def get_provider_indicator(provider: ProviderReview, problems: Sequence[Problem] = ()) -> Indicator:
    """Return the indicator of the provider's most severe result. `problems` are those with its configuration."""
    severities = {problem.severity for problem in problems}
    if provider.has_failed or Severity.ERROR in severities:
        return VERDICTS[Verdict.DISOWNED]
    if provider.is_pending:
        return WAITING
    if Severity.WARNING in severities or any(change.severity is Severity.WARNING for change in provider.changes):
        return SEVERITIES[Severity.WARNING]
    if provider.incomplete:
        return VERDICTS[Verdict.UNCHECKED]
    return VERDICTS[Verdict.NEW if provider.counts.get(Verdict.NEW) else Verdict.CONFIRMED]


def describe_findings(
    provider: ProviderReview, sides: Sequence[BaseSide] = (), *, problems: Sequence[Problem] = (), width: int = 0
) -> str:
    """Summarize findings and changes since the base revision, within `width` cells if given.

    Parts that do not fit are replaced with an ellipsis. The first part is always included.
    """
    codes = (problem.code for problem in problems if problem.severity is not Severity.NOTE)
    parts = [*_get_problem_names(codes), *_iter_summary_parts(provider, sides)] or ["no hashes"]
    if not width:
        return ", ".join(parts)
    text = parts[0]
    for index, part in enumerate(parts[1:], 1):
        ellipsis = "" if index + 1 == len(parts) else ", …"
        if measure_width(f"{text}, {part}{ellipsis}") > width:
            return f"{text}, …" if measure_width(f"{text}, …") <= width else text
        text = f"{text}, {part}"
    return text


def _iter_summary_parts(provider: ProviderReview, sides: Sequence[BaseSide]) -> Iterator[str]:
    """Yield alarms, findings, unchecked results and changes, in that order."""
    counts, approved = provider.counts, provider.approved_count
    errors = [problem.code for problem in provider.problems if problem.severity is Severity.ERROR]
    severe = [code for code in errors if code in ALARMS or code in CHANGE_CODES]
    findings = [*_get_problem_names(severe)]
    if disowned := counts.get(Verdict.DISOWNED, 0):
        findings.append(f"{disowned} {Verdict.DISOWNED}")
    if unexplained := provider.count_blocking(Verdict.UNEXPLAINED):
        findings.append(f"{unexplained} {Verdict.UNEXPLAINED}")
    findings += _get_problem_names(code for code in errors if code not in severe)
    yield from findings
    if earlier := _format_previous_versions(provider, sides):
        yield f"was {earlier}"
    yield from _describe_changes(provider, Severity.WARNING)
    other_parts = [f"{approved} approved"] if approved else []
    other_parts += [f"{counts[verdict]} {verdict}" for verdict in (Verdict.UNCHECKED,) if counts.get(verdict)]
    if provider.audit is not None:
        other_parts += [
            f"{format_source_label(result.source.id)}: {result.outcome.label}"
            for result in provider.audit.source_answers
            if result.outcome in _NO_RESPONSE
        ]
    other_parts += [f"{counts[verdict]} {verdict}" for verdict in (Verdict.NEW,) if counts.get(verdict)]
    yield from other_parts
    yield from _describe_changes(provider, Severity.NOTE)
    if not findings and not other_parts and counts.get(Verdict.CONFIRMED):
        yield f"{counts[Verdict.CONFIRMED]} {Verdict.CONFIRMED}"


def _get_problem_names(codes: Iterable[ProblemCode]) -> list[str]:
    return [describe_problem_code(code).title for code in dict.fromkeys(codes)]


def _describe_changes(provider: ProviderReview, severity: Severity) -> list[str]:
    """Name the changes of one severity. Upgrades are omitted because the previous version is already shown."""
    kinds = [change.kind for change in provider.changes if change.severity is severity]
    return _get_problem_names(kind.code for kind in kinds if kind is not ChangeKind.UPGRADE)


def _format_previous_versions(provider: ProviderReview, sides: Sequence[BaseSide]) -> str:
    """Return the base revision's versions, or an empty string if the version did not change."""
    if not any(change.kind in _VERSION_CHANGES for change in provider.changes):
        return ""
    entries = (side.get_previous_entry(provider.address) for side in sides)
    versions = dict.fromkeys(str(entry.version) for entry in entries if entry is not None)
    return " and ".join(version for version in versions if version != str(provider.entry.version))
