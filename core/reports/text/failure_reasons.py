"""Say briefly why a run failed, for programs such as Renovate that quote only stderr."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.reports.model.report import ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_PROBLEMS: Final = 3
_MAX_LOCATIONS: Final = 3
_MAX_NOTES: Final = 2


def render_failure_reasons(result: RunResult) -> str:
    report = build_report(result, quiet=True)
    problems = [diagnostic for diagnostic in report.diagnostics if diagnostic.severity is Severity.ERROR]
    if not problems:
        # An incomplete run may have only warnings. Those without a code are remarks about a successful edit.
        problems = [diagnostic for diagnostic in report.diagnostics if diagnostic.code is not None]

    lines = [line for problem in problems[:_MAX_PROBLEMS] for line in _describe(problem)]
    if omitted := problems[_MAX_PROBLEMS:]:
        lines.append(f"The report on stdout has {format_count(len(omitted), 'more finding')}.")
    lines.append(f"{report.conclusion.label}: {report.conclusion.text}")
    return join_escaped(lines)


def _describe(problem: ReportDiagnostic) -> Iterator[str]:
    yield f"lockwarden: {problem.label}: {problem.message}"
    if problem.locations:
        yield f"  --> {summarize_names(map(str, problem.locations), _MAX_LOCATIONS)}"
    yield from (f"  note: {note}" for note in problem.notes[:_MAX_NOTES])
    yield from (f"  help: {hint}" for hint in problem.hints[:1])
