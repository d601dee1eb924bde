"""Find the requested platforms on which `init` would fail, accept any package or have to add an h1 hash."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import format_source
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.reason_lines import format_hint_line
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.chain import ChainVerdict, evaluate_install_chain
from lockwarden.core.review.coverage.outcomes import Coverage, Installability
from lockwarden.core.review.hints.planner import plan_cells
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, ProblemCode, Severity

_CODES: Final = {
    Installability.FAILS: ProblemCode.INSTALL_FAILS,
    Installability.ANYTHING: ProblemCode.ACCEPTS_ANY_PACKAGE,
    Installability.NEEDS_WRITING: ProblemCode.H1_MISSING,
}


def list_coverage_warnings(review: Review, provider: ProviderReview) -> list[Finding]:
    """Return the coverage findings that none of the provider's problems already reports."""
    reported = {problem.code for problem in provider.problems} - {ProblemCode.INSTALL_FAILS}
    return [finding for finding in iter_coverage_findings(review, provider) if finding.code not in reported]


def iter_coverage_findings(review: Review, provider: ProviderReview) -> Iterator[Finding]:
    """Yield a warning per platform and reason. These do not affect the exit code.

    Installation methods from the CLI configuration are evaluated together, as `init` uses them. Other sources are
    evaluated separately.
    """
    entry, audit, settings = provider.entry, provider.audit, review.settings
    if audit is None:
        return
    chain = plan_cells(
        evaluate_install_chain(entry, audit, settings=settings, platforms=review.platforms), provider, review.context
    )
    cells: Sequence[ChainVerdict | Coverage] = chain
    if not chain:
        cells = plan_cells(
            compute_coverage(entry, audit, settings=settings, platforms=review.platforms), provider, review.context
        )
    groups: defaultdict[tuple[ProblemCode, Platform, str, str], list[str]] = defaultdict(list)
    failed = {problem.subject for problem in provider.problems if problem.code is ProblemCode.INSTALL_FAILS}
    for cell in cells:
        if cell.installability in _CODES and str(cell.platform) not in failed:
            source = "the configured installation methods" if chain else format_source(cell.source, provider.address)
            groups[_CODES[cell.installability], cell.platform, cell.reason, cell.hint].append(source)
    for (code, platform, reason, hint), sources in groups.items():
        target = f"{platform} from {', '.join(sources)}" if len(audit.source_answers) > 1 else platform
        message = f"{'unusable ' if code is ProblemCode.INSTALL_FAILS else ''}on {target}: {reason}"
        yield Finding(
            code=code,
            severity=Severity.WARNING,
            message=message + provider.ignores.describe_expiry(code, Severity.WARNING, (provider.address,)),
            lines=(format_hint_line(hint),) if hint else (),
            hint=hint,
            line=entry.line,
            subject=str(platform),
            topic=str(platform),
            ignored_by=provider.find_suppression(code, Severity.WARNING),
        )
