"""Compute the problem and verdict counts for the status line."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.catalog.lookup import meaning_of
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render.provider_lines import ALARMS, CHANGE_CODES
from lockwarden.tui.render.styles import APPROVED, REMOVED, SEVERITIES, UNWRITTEN, VERDICTS, WAITING, Look


class CountKind(Enum):
    """The category of a count, which determines what is dropped first on a narrow screen."""

    UNWRITTEN = auto()
    """Unsaved decisions. Always shown."""
    LOUD = auto()
    """A provider with a signing key alarm or a blocking change."""
    FINDING = auto()
    ERROR = auto()
    WARNING = auto()
    OPEN = auto()
    APPROVED = auto()
    NEW = auto()
    REMOVED = auto()
    GOOD = auto()
    ASIDE = auto()
    WAITING = auto()


class Count(Struct, frozen=True, kw_only=True):
    """One count in the status line."""

    kind: CountKind
    number: int
    word: str
    look: Look
    filter: str = ""
    """The filter query to apply when the count is clicked, if any."""
    opens: str = ""
    """The action to run on click if the count has no filter."""

    @property
    def text(self) -> str:
        return f"{self.look.glyph} {self.number} {self.word}"


Form = tuple[Count, ...]
ON_ONE_LINE: Final = 3
"""How many variants may share a line with the status. Shorter variants get their own line."""


def counts_of(review: Review) -> Form:
    """Return the non-zero counts in display order."""
    verdicts, approved = review.counts, sum(provider.approved for provider in review.providers if not provider.waiting)
    waiting, removed = sum(provider.waiting for provider in review.providers), len(review.removed)
    unexplained = verdicts.get(Verdict.UNEXPLAINED, 0) - approved
    counts = (
        *_errors(review, loud=True),
        _verdict(CountKind.FINDING, Verdict.DISOWNED, verdicts.get(Verdict.DISOWNED, 0)),
        _verdict(CountKind.FINDING, Verdict.UNEXPLAINED, unexplained),
        *_errors(review, loud=False),
        *_warnings(review),
        _verdict(CountKind.OPEN, Verdict.UNCHECKED, verdicts.get(Verdict.UNCHECKED, 0)),
        Count(kind=CountKind.APPROVED, number=approved, word="approved", look=APPROVED, filter="verdict:approved"),
        _verdict(CountKind.NEW, Verdict.NEW, verdicts.get(Verdict.NEW, 0)),
        Count(
            kind=CountKind.REMOVED,
            number=removed,
            word=_plural("provider", removed) + " removed",
            look=REMOVED,
            opens="about",
        ),
        _verdict(CountKind.GOOD, Verdict.CONFIRMED, verdicts.get(Verdict.CONFIRMED, 0)),
        _verdict(CountKind.ASIDE, Verdict.OFFERED, verdicts.get(Verdict.OFFERED, 0)),
        Count(kind=CountKind.WAITING, number=waiting, word="waiting", look=WAITING, filter="is:waiting"),
    )
    return tuple(count for count in counts if count.number)


def _plural(noun: str, number: int) -> str:
    return noun if number == 1 else f"{noun}s"


def _verdict(kind: CountKind, verdict: Verdict, number: int) -> Count:
    return Count(kind=kind, number=number, word=str(verdict), look=VERDICTS[verdict], filter=f"verdict:{verdict}")


def _errors(review: Review, *, loud: bool) -> Iterator[Count]:
    """Count providers per error code: alarms and changes if `severe`, otherwise the rest and file-level errors."""
    per_code = _providers_by_code(review, Severity.ERROR)
    order = sorted(per_code, key=lambda code: code not in ALARMS)
    for code in order:
        if (code in ALARMS or code in CHANGE_CODES) is loud:
            kind = CountKind.LOUD if loud else CountKind.ERROR
            yield _problem(kind, code, per_code[code], SEVERITIES[Severity.ERROR], query=f"problem:{code}")
    if not loud:
        for code, number in _by_code(review.problems, Severity.ERROR).items():
            yield _problem(CountKind.ERROR, code, number, SEVERITIES[Severity.ERROR], opens="about")


def _warnings(review: Review) -> Iterator[Count]:
    """Count providers per change warning, followed by file-level warnings."""
    for code, number in _providers_by_code(review, Severity.WARNING).items():
        if code in CHANGE_CODES:
            yield _problem(CountKind.WARNING, code, number, SEVERITIES[Severity.WARNING], query=f"problem:{code}")
    for code, number in _by_code(review.problems, Severity.WARNING).items():
        yield _problem(CountKind.WARNING, code, number, SEVERITIES[Severity.WARNING], opens="about")


def _problem(kind: CountKind, code: ProblemCode, number: int, look: Look, *, query: str = "", opens: str = "") -> Count:
    return Count(kind=kind, number=number, word=meaning_of(code).name, look=look, filter=query, opens=opens)


def _providers_by_code(review: Review, severity: Severity) -> Counter[ProblemCode]:
    by_weight = sorted(
        (provider for provider in review.providers if provider.problems), key=lambda provider: provider.weight
    )
    return Counter(code for provider in by_weight for code in _by_code(provider.problems, severity))


def _by_code(problems: Iterable[Problem], severity: Severity) -> Counter[ProblemCode]:
    return Counter(problem.code for problem in problems if problem.severity is severity)


def forms(counts: Form) -> tuple[Form, ...]:
    """Return variants of the counts, from longest to shortest."""
    merged = _without(_merged(counts), CountKind.ASIDE)
    without_waiting = _without(merged, CountKind.WAITING)
    without_changes = _without(without_waiting, CountKind.NEW, CountKind.REMOVED)
    problems_only = _without(without_changes, CountKind.APPROVED, CountKind.GOOD)
    without_warnings = _without(problems_only, CountKind.WARNING)
    minimal = _firsts(without_warnings, CountKind.LOUD, CountKind.ERROR)
    return (
        counts,
        _without(counts, CountKind.ASIDE),
        merged,
        without_waiting,
        without_changes,
        problems_only,
        _firsts(without_changes, CountKind.WARNING),
        _firsts(problems_only, CountKind.WARNING),
        without_warnings,
        minimal,
        _without(minimal, CountKind.ERROR, CountKind.OPEN),
        minimal[: 1 + any(count.kind is CountKind.UNWRITTEN for count in minimal)] or without_changes[:1],
    )


def unwritten_count(number: int) -> Form:
    """Return the count of unsaved decisions, or an empty tuple if there are none."""
    label = f"{_plural('decision', number)} unsaved"
    return (Count(kind=CountKind.UNWRITTEN, number=number, word=label, look=UNWRITTEN, opens="diff"),) if number else ()


def _without(counts: Form, *kinds: CountKind) -> Form:
    return tuple(count for count in counts if count.kind not in kinds)


def _firsts(counts: Form, *kinds: CountKind) -> Form:
    seen: set[CountKind] = set()
    retained = []
    for count in counts:
        if count.kind not in kinds or count.kind not in seen:
            retained.append(count)
        seen.add(count.kind)
    return tuple(retained)


def _merged(counts: Form) -> Form:
    """Combine the finding verdicts into one count, at the position of the first."""
    findings = [count for count in counts if count.kind is CountKind.FINDING]
    if len(findings) < 2:
        return counts
    number = sum(finding.number for finding in findings)
    combined = Count(
        kind=CountKind.FINDING,
        number=number,
        word="findings",
        look=findings[0].look,
        filter="verdict:finding",
    )
    first = counts.index(findings[0])
    rest = [count for count in counts if count.kind is not CountKind.FINDING]
    return (*rest[:first], combined, *rest[first:])
