"""Collect problems, changes and hash verdicts as findings, most severe first."""

from __future__ import annotations

import re
import sys
from collections.abc import Hashable, Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.approvals.model import Approval
from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.incomplete_sources import unanswered
from lockwarden.core.reports.model.reason_lines import reason_lines
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow, Moved
from lockwarden.core.review.verdicts.incomplete_codes import OPEN_CODES, OPEN_METADATA, OPEN_MODULES, OPEN_STANDARDS
from lockwarden.core.review.verdicts.reasons import Reason, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_CHANGE_CODES: Final = frozenset(kind.code for kind in ChangeKind)
_ALARMS: Final = frozenset(
    {
        ProblemCode.KEY_CHANGED,
        ProblemCode.PINNED_KEY_MISSING,
        ProblemCode.ACCEPTS_ANY_PACKAGE,
        ProblemCode.ENTRY_REMOVED,
        ProblemCode.LOCK_FILE_DISPLACED,
    }
)
_UNREADABLE: Final = (-1, 0)
_SEVERITIES: Final = {severity: index for index, severity in enumerate(Severity)}
_RANKS: Final = {ProblemCode.DISOWNED: 2, ProblemCode.UNEXPLAINED: 3}
_VERDICTS: Final = {
    Verdict.DISOWNED: ProblemCode.DISOWNED,
    Verdict.UNEXPLAINED: ProblemCode.UNEXPLAINED,
    Verdict.UNCHECKED: ProblemCode.UNCHECKED,
    Verdict.CONFIRMED: ProblemCode.APPROVED,
}
"""The problem code for each verdict. A confirmed hash is reported only if it has an approval."""


class Finding(Struct, frozen=True, kw_only=True):
    """A reportable fact about a provider, a module or a file."""

    code: ProblemCode
    severity: Severity
    message: str
    """One sentence without a full stop."""
    lines: tuple[str, ...] = ()
    """Reasons and hints, formatted as plain text."""
    line: int | None = None
    """The 1-based line number, if there is one."""
    subject: str = ""
    """The full hash or other identifier that the finding is about, if any."""
    approval: Approval | None = None
    """The approval that accepts the hash."""
    cause: Cause | None = None
    """Set if the finding reports a source failure."""
    reasons: tuple[Reason, ...] = ()
    """For a hash, the reasons that decide its verdict. `message` consists of the hash and the first one."""
    all_reasons: tuple[Reason, ...] = ()
    """For a hash, every reason and hint."""
    hint: str = ""
    path: str = ""
    """The file that `line` refers to, if it is not the lock file."""
    source_line: str = ""
    """The text of that line. Lock file lines are looked up automatically."""

    @property
    def key(self) -> Hashable:
        """Equal for duplicates: failures with the same cause, or other findings that would print identically."""
        return self.code, self.severity, self.subject, self.cause or self.message

    @property
    def is_change(self) -> bool:
        return self.code in _CHANGE_CODES

    @property
    def is_open(self) -> bool:
        """Whether the finding reports something that could not be checked."""
        return self.code in {
            ProblemCode.UNCHECKED,
            ProblemCode.INCOMPLETE,
            ProblemCode.PLATFORM_UNCHECKED,
            *OPEN_CODES,
            *OPEN_STANDARDS,
            *OPEN_METADATA,
            *OPEN_MODULES,
        }

    @property
    def name(self) -> str:
        """The short title of the problem code."""
        from lockwarden.core.reports.catalog.lookup import meaning_of  # slow to import

        return meaning_of(self.code).name


class LocatedFinding(Struct, frozen=True, kw_only=True):
    """A finding with its lock file and provider."""

    file: FileResult
    provider: ProviderReview | None
    """None for file-level findings."""
    finding: Finding
    weight: tuple[int, int] = sys.maxsize, 0
    """The provider's sort key. The default puts file-level findings last among those of equal rank."""

    @property
    def release(self) -> str:
        """The provider's short name and version, or an empty string."""
        return "" if self.provider is None else release_of(self.provider)

    @property
    def path(self) -> str:
        return self.finding.path or self.file.path

    @property
    def about(self) -> str:
        """An identifier that does not depend on the location."""
        return "" if self.provider is None else str(self.provider.address)


def release_of(provider: ProviderReview) -> str:
    """Return `namespace/type version`."""
    return f"{provider.address.namespace}/{provider.address.type} {provider.entry.version}"


def loudest_first(review: Review) -> tuple[ProviderReview, ...]:
    """Sort the providers by severity, then by address."""
    return tuple(sorted(review.providers, key=lambda provider: (provider.weight, provider.address.sort_key)))


def findings_of_run(result: RunResult) -> tuple[LocatedFinding, ...]:
    """Return the findings of all lock files, most severe first."""
    return _sorted(located for file in result.files for located in _of_file(file))


def findings_of_file(file: FileResult) -> tuple[LocatedFinding, ...]:
    return _sorted(_of_file(file))


def provider_findings(provider: ProviderReview) -> tuple[Finding, ...]:
    return tuple(sorted(_of_provider(provider), key=rank_of))


def file_findings(file: FileResult) -> Iterator[Finding]:
    """Yield the findings that belong to no locked provider, unsorted."""
    yield from map(_of_problem, file.problems)
    if file.review is None:
        return
    yield from map(_of_problem, file.review.problems)
    for entry in file.review.removed:
        message = f"{entry.address} {entry.version} was removed from the lock file"
        yield Finding(
            code=ProblemCode.PROVIDER_REMOVED, severity=Severity.NOTE, message=message, subject=str(entry.address)
        )


def _of_file(file: FileResult) -> Iterator[LocatedFinding]:
    for finding in file_findings(file):
        yield LocatedFinding(file=file, provider=None, finding=finding)
    if file.review is None:
        return
    for provider in file.review.providers:
        weight = provider.weight
        for finding in provider_findings(provider):
            yield LocatedFinding(file=file, provider=provider, finding=finding, weight=weight)


def _sorted(all_told: Iterable[LocatedFinding]) -> tuple[LocatedFinding, ...]:
    return tuple(sorted(all_told, key=_order))


def _order(told: LocatedFinding) -> tuple[tuple[int, int], tuple[int, int], tuple[str, ...]]:
    rank = _UNREADABLE if told.file.unreadable else rank_of(told.finding)
    return (rank, told.weight, () if told.provider is None else told.provider.address.sort_key)


def rank_of(finding: Finding) -> tuple[int, int]:
    """Rank by severity, then alarms and changes, disowned hashes, unexplained hashes and the rest."""
    is_urgent = finding.is_change or finding.code in _ALARMS
    return (_SEVERITIES[finding.severity], 1 if is_urgent else _RANKS.get(finding.code, 4))


def finding_message(problem: Problem | FileProblem) -> str:
    """Return the message, appending the source unless it is already named."""
    source = problem.source if isinstance(problem, Problem) else ""
    names_source = not source or re.search(rf"(?<![\w./-]){re.escape(source)}(?!\.?[\w/-])", problem.message)
    return problem.message if names_source else f"{problem.message} ({source})"


def _of_problem(problem: Problem | FileProblem, line: int | None = None) -> Finding:
    return Finding(
        code=problem.code,
        severity=problem.severity,
        message=finding_message(problem),
        lines=(f"→ {problem.hint}",) if problem.hint else (),
        hint=problem.hint,
        line=problem.line if isinstance(problem, FileProblem) else line,
        cause=problem.cause if isinstance(problem, Problem) else None,
    )


def _of_provider(provider: ProviderReview) -> Iterator[Finding]:
    line, added_line = provider.entry.line, _first_that_came(provider)
    for problem in provider.problems:
        # Code review tools annotate only changed lines, and the block header rarely changes.
        yield _of_problem(problem, added_line if problem.code in _CHANGE_CODES else line)
    for row in provider.rows:
        if row.objects:
            yield _of_row(row, Severity.ERROR)
        elif row.verdict is Verdict.UNCHECKED:
            yield _of_row(row, Severity.WARNING)
        elif row.approval is not None:
            yield _of_row(row, Severity.NOTE)
    yield from _incomplete(provider)


def _first_that_came(provider: ProviderReview) -> int:
    added_lines = (row.line for row in provider.rows if row.moved is Moved.ADDED and row.line is not None)
    return min(added_lines, default=provider.entry.line)


def _of_row(row: HashRow, severity: Severity) -> Finding:
    """Build a hash's finding. The main reason is repeated in `lines` only if it has evidence."""
    accepted = severity is Severity.NOTE
    deciding = {Tone.FOR} if accepted else {Tone.AGAINST, Tone.OPEN}
    reasons = tuple(reason for reason in row.reasons if reason.tone in deciding)
    main_reason = reasons[0] if reasons else None
    return Finding(
        code=_VERDICTS[row.verdict],
        severity=severity,
        message=row.hash.text if main_reason is None else f"{row.hash}: {main_reason.text}",
        lines=tuple(reason_lines(reason for reason in row.reasons if reason is not main_reason or reason.evidence)),
        line=row.line,
        subject=row.hash.text,
        reasons=reasons,
        all_reasons=row.reasons,
        approval=row.approval if accepted else None,
    )


def _incomplete(provider: ProviderReview) -> Iterator[Finding]:
    """Report failed or skipped requests, and an incomplete audit that no other finding mentions."""
    requests = tuple(request.text for request in unanswered(provider))
    already_reported = provider.counts.get(Verdict.UNCHECKED) or any(
        problem.code == ProblemCode.PLATFORM_UNCHECKED for problem in provider.problems
    )
    if not provider.incomplete or (already_reported and not requests):
        return
    first = requests[0] if requests else "the audit has not finished" if provider.waiting else "a source failed"
    yield Finding(
        code=ProblemCode.INCOMPLETE,
        severity=Severity.WARNING,
        message=f"verification is incomplete: {first}",
        lines=tuple(f"? {request}" for request in requests),
        line=provider.entry.line,
    )
