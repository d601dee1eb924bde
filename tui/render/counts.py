"""Compute the problem and verdict counts for the status line."""

from collections import Counter
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.tui.render.provider_lines import ALARMS, CHANGE_CODES
from lockwarden.tui.render.styles import APPROVED, REMOVED, SEVERITIES, UNWRITTEN, VERDICTS, WAITING, Indicator


class CountKind(Enum):
    """The category of a count, which determines what is dropped first on a narrow screen."""

    UNWRITTEN = auto()
    """Unsaved decisions. Always shown."""
    SEVERE = auto()
    """A provider with a signing key alarm or a blocking change."""
    FINDING = auto()
    ERROR = auto()
    WARNING = auto()
    UNCHECKED = auto()
    APPROVED = auto()
    NEW = auto()
    REMOVED = auto()
    CONFIRMED = auto()
    OFFERED = auto()
    WAITING = auto()


class Count(Struct, frozen=True, kw_only=True):
    """One count in the status line."""

    kind: CountKind
    number: int
    label: str
    indicator: Indicator
    filter: str = ""
    """The filter query to apply when the count is clicked, if any."""
    action: str = ""
    """The action to run on click if the count has no filter."""

    @property
    def text(self) -> str:
        if self.kind in {CountKind.SEVERE, CountKind.ERROR, CountKind.WARNING}:
            # Problem titles, such as "hashes swapped", are not countable nouns.
            suffix = f" ({self.number})" if self.number > 1 else ""
            return f"{self.indicator.glyph} {self.label}{suffix}"
        return f"{self.indicator.glyph} {self.number} {self.label}"


Counts = tuple[Count, ...]
INLINE_VARIANTS: Final = 3
"""How many variants may share a line with the status. Shorter variants get their own line."""


def build_counts(review: Review) -> Counts:
    """Return the non-zero counts in display order."""
    verdicts, approved = (
        review.counts,
        sum(provider.approved_count for provider in review.providers if not provider.is_pending),
    )
    waiting, removed = sum(provider.is_pending for provider in review.providers), len(review.removed)
    unexplained = verdicts.get(Verdict.UNEXPLAINED, 0) - approved
    counts = (
        *_count_errors(review, severe=True),
        _build_verdict_count(CountKind.FINDING, Verdict.DISOWNED, verdicts.get(Verdict.DISOWNED, 0)),
        _build_verdict_count(CountKind.FINDING, Verdict.UNEXPLAINED, unexplained),
        *_count_errors(review, severe=False),
        *_count_warnings(review),
        _build_verdict_count(CountKind.UNCHECKED, Verdict.UNCHECKED, verdicts.get(Verdict.UNCHECKED, 0)),
        Count(
            kind=CountKind.APPROVED, number=approved, label="approved", indicator=APPROVED, filter="verdict:approved"
        ),
        _build_verdict_count(CountKind.NEW, Verdict.NEW, verdicts.get(Verdict.NEW, 0)),
        Count(
            kind=CountKind.REMOVED,
            number=removed,
            label=_pluralize("provider", removed) + " removed",
            indicator=REMOVED,
            action="about",
        ),
        _build_verdict_count(CountKind.CONFIRMED, Verdict.CONFIRMED, verdicts.get(Verdict.CONFIRMED, 0)),
        Count(
            kind=CountKind.APPROVED,  # Like an approval, it qualifies a pass.
            number=sum(provider.reported_count for provider in review.providers),
            label="registry-reported",
            indicator=VERDICTS[Verdict.CONFIRMED],
            filter=f"verdict:{Verdict.CONFIRMED}",
        ),
        _build_verdict_count(CountKind.OFFERED, Verdict.OFFERED, verdicts.get(Verdict.OFFERED, 0)),
        Count(kind=CountKind.WAITING, number=waiting, label="waiting", indicator=WAITING, filter="is:waiting"),
    )
    return tuple(count for count in counts if count.number)


def _pluralize(noun: str, number: int) -> str:
    return noun if number == 1 else f"{noun}s"


def _build_verdict_count(kind: CountKind, verdict: Verdict, number: int) -> Count:
    return Count(kind=kind, number=number, label=str(verdict), indicator=VERDICTS[verdict], filter=f"verdict:{verdict}")


def _count_errors(review: Review, *, severe: bool) -> Iterator[Count]:
    """Count providers per error code: alarms and changes if `severe`, otherwise the rest and file-level errors."""
    per_code = _count_providers_by_code(review, Severity.ERROR)
    order = sorted(per_code, key=lambda code: code not in ALARMS)
    for code in order:
        if (code in ALARMS or code in CHANGE_CODES) is severe:
            kind = CountKind.SEVERE if severe else CountKind.ERROR
            yield _build_problem_count(kind, code, per_code[code], SEVERITIES[Severity.ERROR], query=f"problem:{code}")
    if not severe:
        for code, number in _count_by_code(review.problems, Severity.ERROR).items():
            yield _build_problem_count(CountKind.ERROR, code, number, SEVERITIES[Severity.ERROR], action="about")


def _count_warnings(review: Review) -> Iterator[Count]:
    """Count providers per change warning, followed by file-level warnings."""
    for code, number in _count_providers_by_code(review, Severity.WARNING).items():
        if code in CHANGE_CODES:
            yield _build_problem_count(
                CountKind.WARNING, code, number, SEVERITIES[Severity.WARNING], query=f"problem:{code}"
            )
    for code, number in _count_by_code(review.problems, Severity.WARNING).items():
        yield _build_problem_count(CountKind.WARNING, code, number, SEVERITIES[Severity.WARNING], action="about")


def _build_problem_count(
    kind: CountKind, code: ProblemCode, number: int, indicator: Indicator, *, query: str = "", action: str = ""
) -> Count:
    return Count(
        kind=kind,
        number=number,
        label=describe_problem_code(code).title,
        indicator=indicator,
        filter=query,
        action=action,
    )


def _count_providers_by_code(review: Review, severity: Severity) -> Counter[ProblemCode]:
    by_weight = sorted(
        (provider for provider in review.providers if provider.problems), key=lambda provider: provider.sort_key
    )
    return Counter(code for provider in by_weight for code in _count_by_code(provider.problems, severity))


def _count_by_code(problems: Iterable[Problem], severity: Severity) -> Counter[ProblemCode]:
    return Counter(problem.code for problem in problems if problem.severity is severity)


def build_count_variants(counts: Counts) -> tuple[Counts, ...]:
    """Return variants of the counts, from longest to shortest."""
    merged = _drop_kinds(_merge_findings(counts), CountKind.OFFERED)
    without_waiting = _drop_kinds(merged, CountKind.WAITING)
    without_changes = _drop_kinds(without_waiting, CountKind.NEW, CountKind.REMOVED)
    problems_only = _drop_kinds(without_changes, CountKind.APPROVED, CountKind.CONFIRMED)
    without_warnings = _drop_kinds(problems_only, CountKind.WARNING)
    minimal = _keep_first_per_kind(without_warnings, CountKind.SEVERE, CountKind.ERROR)
    return (
        counts,
        _drop_kinds(counts, CountKind.OFFERED),
        merged,
        without_waiting,
        without_changes,
        problems_only,
        _keep_first_per_kind(without_changes, CountKind.WARNING),
        _keep_first_per_kind(problems_only, CountKind.WARNING),
        without_warnings,
        minimal,
        _drop_kinds(minimal, CountKind.ERROR, CountKind.UNCHECKED),
        minimal[: 1 + any(count.kind is CountKind.UNWRITTEN for count in minimal)] or without_changes[:1],
    )


def build_unsaved_count(number: int) -> Counts:
    """Return the count of unsaved decisions, or an empty tuple if there are none."""
    label = f"unsaved {_pluralize('decision', number)}"
    return (
        (Count(kind=CountKind.UNWRITTEN, number=number, label=label, indicator=UNWRITTEN, action="diff"),)
        if number
        else ()
    )


def _drop_kinds(counts: Counts, *kinds: CountKind) -> Counts:
    return tuple(count for count in counts if count.kind not in kinds)


def _keep_first_per_kind(counts: Counts, *kinds: CountKind) -> Counts:
    seen: set[CountKind] = set()
    retained = []
    for count in counts:
        if count.kind not in kinds or count.kind not in seen:
            retained.append(count)
        seen.add(count.kind)
    return tuple(retained)


def _merge_findings(counts: Counts) -> Counts:
    """Combine the finding verdicts into one count, at the position of the first."""
    findings = [count for count in counts if count.kind is CountKind.FINDING]
    if len(findings) < 2:
        return counts
    number = sum(finding.number for finding in findings)
    combined = Count(
        kind=CountKind.FINDING,
        number=number,
        label="findings",
        indicator=findings[0].indicator,
        filter="verdict:finding",
    )
    first = counts.index(findings[0])
    rest = [count for count in counts if count.kind is not CountKind.FINDING]
    return (*rest[:first], combined, *rest[first:])
