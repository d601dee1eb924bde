"""Summarise a review in one line: status, top finding and counts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.findings import LocatedFinding, findings_of_file, findings_of_run
from lockwarden.core.reports.model.incomplete_sources import collect_causes
from lockwarden.core.reports.model.pending import shared_problems
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode, worst
from lockwarden.core.review.review import Review
from lockwarden.core.review.status import Answer, answer_for
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.severity import Severity

if TYPE_CHECKING:
    from lockwarden.core.reports.model.module_findings import LocatedModuleFinding


def loudest_of(file: FileResult) -> LocatedFinding | None:
    """Return the file's most severe error, or else a change with a warning, or None."""
    return _loudest(findings_of_file(file))


def loudest_of_run(result: RunResult) -> LocatedFinding | None:
    return _loudest(findings_of_run(result))


def loudest_of_all(result: RunResult) -> LocatedFinding | LocatedModuleFinding | None:
    """Return the most severe lock file or module finding. Lock files win ties."""
    lock_finding = loudest_of_run(result)
    if result.modules is None:
        return lock_finding
    from lockwarden.core.reports.model.module_findings import findings_of_modules

    module_findings = findings_of_modules(result.modules)
    if not module_findings or module_findings[0].finding.severity is not Severity.ERROR:
        return lock_finding
    if lock_finding is not None and lock_finding.finding.severity is Severity.ERROR:
        return lock_finding
    return module_findings[0]


def _loudest(sorted_told: Sequence[LocatedFinding]) -> LocatedFinding | None:
    for located in sorted_told:
        finding = located.finding
        if finding.severity is Severity.ERROR or (finding.severity is Severity.WARNING and finding.is_change):
            return located
    return None


def answer_of(file: FileResult) -> Answer:
    if file.checked:
        return answer_for(file.exit_code)
    if file.review is None:
        return Answer.UNREADABLE
    return Answer.UNWRITTEN if file.exit_code is ExitCode.UNUSABLE_INPUT else file.review.answer


def answer_of_run(result: RunResult) -> Answer:
    """Return the worst status among the files and modules. An empty run passes."""
    code = worst(file.exit_code for file in result.files)
    if result.modules is not None and result.exit_code is not code:
        return answer_for(result.exit_code)
    statuses = [answer_of(file) for file in result.files if file.exit_code is code]
    return statuses[0] if statuses else Answer.GOOD


def headline(file: FileResult) -> str:
    """Format the status, the top finding and the counts."""
    return ": ".join((answer_of(file).label, *headline_details(file)))


def headline_details(file: FileResult) -> Iterator[str]:
    """Yield the top finding and the counts, or the reason why the file is unreadable."""
    if file.review is None and file.checked:
        yield ", ".join((*_problem_counts(file.problems), file.checked))
        return
    if file.review is None:
        yield from _why_not(file.problems)
        return
    if (phrase := loudest_phrase(file)) != "":
        yield phrase
    if counts := counts_in_words(file.review):
        yield counts


def loudest_phrase(file: FileResult) -> str:
    """Return a phrase such as "hashes swapped in acme/widget 1.2.3". Verdicts are left to the counts."""
    located = loudest_of(file)
    if located is None or located.finding.code.value in set(Verdict):
        return ""
    return f"{located.finding.name} in {located.release}" if located.release else located.finding.name


def _problem_counts(problems: Sequence[Problem | FileProblem]) -> Iterator[str]:
    for severity in (Severity.ERROR, Severity.WARNING):
        if number := sum(problem.severity is severity for problem in problems):
            yield f"{number} {severity}{'s' if number > 1 else ''}"


def _why_not(problems: Sequence[FileProblem]) -> Iterator[str]:
    """Yield the only error, or the number of errors. The caller prints the details."""
    if len(problems) == 1:
        yield problems[0].message
    elif problems:
        yield f"{len(problems)} errors"


def verdict_counts(counts: Mapping[Verdict, int], approved: int) -> Iterator[str]:
    """Yield a count per verdict, listing `approved` unexplained hashes separately."""
    for verdict in Verdict:
        accepted = approved if verdict is Verdict.UNEXPLAINED else 0
        if number := counts.get(verdict, 0) - accepted:
            yield f"{number} {verdict}"
        if accepted:
            yield f"{accepted} approved"


def counts_in_words(review: Review) -> str:
    """Count the verdicts and problems. A failure shared by several providers is one problem."""
    approved = sum(provider.approved for provider in review.providers if not provider.waiting)
    counts = list(verdict_counts(review.counts, approved))
    shared = shared_problems(review.providers)
    causes = collect_causes(shared)
    problems = [
        problem for provider in review.providers for problem in provider.problems if problem.cause not in causes
    ]
    problems += [*shared, *review.problems]
    counts += _problem_counts(problems)
    if not review.providers:
        counts.append("no providers locked")
    return ", ".join(counts)
