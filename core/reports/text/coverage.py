"""Report the requested platforms on which `init` would fail, accept any package or have to add an h1 hash."""

from collections.abc import Iterator

from lockwarden.core.reports.model.coverage_findings import iter_coverage_findings, list_coverage_warnings
from lockwarden.core.reports.model.findings import LocatedFinding, collect_run_findings
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity


def collect_findings_with_coverage(result: RunResult) -> list[LocatedFinding]:
    """Return the findings of a run and its coverage warnings, most severe first."""
    findings = (*collect_run_findings(result), *_iter_coverage_warnings(result))
    return sorted(findings, key=lambda located: located.finding.severity is Severity.NOTE)


def _iter_coverage_warnings(result: RunResult) -> Iterator[LocatedFinding]:
    for file in result.files:
        if file.review is None:
            continue
        for provider in file.review.providers:
            for finding in list_coverage_warnings(file.review, provider):
                yield LocatedFinding(file=file, provider=provider, finding=finding)


def format_coverage(review: Review, provider: ProviderReview) -> Iterator[str]:
    """Yield the coverage warnings as unescaped lines."""
    for finding in iter_coverage_findings(review, provider):
        yield f"{'✗' if finding.code is ProblemCode.INSTALL_FAILS else '▲'} {finding.message}"
        yield f"  → {finding.hint}"
