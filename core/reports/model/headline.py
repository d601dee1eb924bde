"""Summarise a review in one line: status, top finding and counts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from lockwarden.core.reports.model.findings import LocatedFinding, collect_file_findings, collect_run_findings
from lockwarden.core.reports.model.pending import shared_problems
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes
from lockwarden.core.review.model.status import ReviewStatus, get_status_for_exit_code
from lockwarden.core.review.outages.incomplete_sources import collect_causes
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

if TYPE_CHECKING:
    from lockwarden.core.reports.model.module_findings import LocatedModuleFinding


def find_top_finding(file: FileResult) -> LocatedFinding | None:
    """Return the file's most severe error, or else a change with a warning, or None."""
    return _pick_top_finding(collect_file_findings(file))


def find_top_lock_finding(result: RunResult) -> LocatedFinding | None:
    return _pick_top_finding(collect_run_findings(result))


def find_top_run_finding(result: RunResult) -> LocatedFinding | LocatedModuleFinding | None:
    """Return the most severe lock file or module finding. Lock files win ties."""
    lock_finding = find_top_lock_finding(result)
    if result.modules is None:
        return lock_finding
    from lockwarden.core.reports.model.module_findings import collect_module_findings

    module_findings = collect_module_findings(result.modules)
    if not module_findings or module_findings[0].finding.severity is not Severity.ERROR:
        return lock_finding
    if lock_finding is not None and lock_finding.finding.severity is Severity.ERROR:
        return lock_finding
    return module_findings[0]


def _pick_top_finding(sorted_findings: Sequence[LocatedFinding]) -> LocatedFinding | None:
    for located in sorted_findings:
        finding = located.finding
        if finding.ignored_by is not None:
            continue
        if finding.severity is Severity.ERROR or (finding.severity is Severity.WARNING and finding.is_change):
            return located
    return None


def get_file_status(file: FileResult) -> ReviewStatus:
    if file.checked:
        return get_status_for_exit_code(file.exit_code)
    if file.review is None:
        return ReviewStatus.UNREADABLE
    return ReviewStatus.UNWRITTEN if file.exit_code is ExitCode.UNUSABLE_INPUT else file.review.status


def get_run_status(result: RunResult) -> ReviewStatus:
    """Return the worst status among the files and modules. An empty run passes."""
    code = combine_exit_codes(file.exit_code for file in result.files)
    if result.exit_code is not code:
        return get_status_for_exit_code(result.exit_code)
    statuses = [get_file_status(file) for file in result.files if file.exit_code is code]
    return statuses[0] if statuses else ReviewStatus.GOOD


def format_headline(file: FileResult) -> str:
    """Format the status, the top finding and the counts."""
    return ": ".join((get_file_status(file).label, *_iter_headline_details(file)))


def _iter_headline_details(file: FileResult) -> Iterator[str]:
    """Yield the top finding and the counts, or the reason why the file is unreadable."""
    if file.review is None and file.checked:
        yield ", ".join((*_format_problem_counts(file.problems), file.checked))
        return
    if file.review is None:
        yield from _summarize_read_errors(file.problems)
        return
    if (phrase := _describe_top_finding(file)) != "":
        yield phrase
    if counts := _format_counts(file.review):
        yield counts


def _describe_top_finding(file: FileResult) -> str:
    """Return a phrase such as "hashes swapped in acme/widget 1.2.3". Verdicts are left to the counts."""
    located = find_top_finding(file)
    if located is None or located.finding.code.value in set(Verdict):
        return ""
    return f"{located.finding.name} in {located.release}" if located.release else located.finding.name


def _format_problem_counts(problems: Sequence[Problem]) -> Iterator[str]:
    for severity in (Severity.ERROR, Severity.WARNING):
        if number := sum(problem.severity is severity and problem.ignored_by is None for problem in problems):
            yield f"{number} {severity}{'s' if number > 1 else ''}"


def _summarize_read_errors(problems: Sequence[Problem]) -> Iterator[str]:
    """Yield the only error, or the number of errors. The caller prints the details."""
    if len(problems) == 1:
        yield problems[0].message
    elif problems:
        yield f"{len(problems)} errors"


def format_verdict_counts(counts: Mapping[Verdict, int], approved: int) -> Iterator[str]:
    """Yield a count per verdict, listing `approved` unexplained hashes separately."""
    for verdict in Verdict:
        accepted = approved if verdict is Verdict.UNEXPLAINED else 0
        if number := counts.get(verdict, 0) - accepted:
            yield f"{number} {verdict}"
        if accepted:
            yield f"{accepted} approved"


def describe_skipped_entries(count: int) -> str:
    return f"{format_count(count, 'unchanged provider')} skipped, not verified"


def _format_counts(review: Review) -> str:
    """Count the verdicts and problems. A failure shared by several providers is one problem."""
    approved = sum(provider.approved_count for provider in review.providers if not provider.is_pending)
    counts = list(format_verdict_counts(review.counts, approved))
    if reported := sum(provider.reported_count for provider in review.providers):
        counts.append(f"{reported} only registry-reported")
    shared = shared_problems(review.providers)
    causes = collect_causes(shared)
    problems = [
        problem for provider in review.providers for problem in provider.problems if problem.cause not in causes
    ]
    problems += [*shared, *review.problems]
    counts += _format_problem_counts(problems)
    if review.skipped:
        counts.append(describe_skipped_entries(len(review.skipped)))
    elif not review.providers:
        counts.append("no providers locked")
    return ", ".join(counts)
