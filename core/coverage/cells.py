"""Compute one coverage cell per platform and source.

Each source is evaluated in isolation; `chain` combines them. The rules follow OpenTofu's `internal/providercache` (1.10
and later). Terraform behaves the same for the source kinds it supports.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from lockwarden.core.coverage import reasons
from lockwarden.core.coverage.case import CACHES, Case
from lockwarden.core.coverage.checks import NOTHING_KNOWN, Allowed, Check
from lockwarden.core.coverage.evidence import CoverageEvidence
from lockwarden.core.coverage.outcomes import Coverage, CoverageOutcome
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceKind
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.platforms import Platform, by_popularity

_OUTCOMES = {
    Check.PASSES: CoverageOutcome.ACCEPTED,
    Check.FAILS: CoverageOutcome.REFUSED,
    Check.COMPARES_NOTHING: CoverageOutcome.ACCEPTS_ANYTHING,
}


def coverage_of(
    entry: LockedProvider, audit: Audit, *, settings: ClientSettings, platforms: Iterable[Platform]
) -> tuple[Coverage, ...]:
    """Predict whether `entry` would install. Cells are ordered by platform popularity, then source.

    `audit` must be the raw audit, before any policy is applied. An accepted package matches a locked hash; that does
    not prove it is authentic.
    """
    evidence, allowed = CoverageEvidence(audit), Allowed.of(entry)
    return tuple(
        with_readonly(
            _cell(
                Case(
                    entry=entry,
                    allowed=allowed,
                    answer=result,
                    platform=platform,
                    client=settings.client,
                    evidence=evidence,
                )
            ),
            entry,
        )
        for platform in sorted(frozenset(platforms), key=by_popularity)
        for result in audit.source_answers
    )


def _cell(case: Case) -> Coverage:
    if case.kind is SourceKind.OCI_MIRROR and case.client is Client.TERRAFORM:
        return _made(case, CoverageOutcome.REFUSED, reasons.wrong_client(case))
    if case.kind in CACHES:
        return _in_cache(case)
    if case.absent:
        return _made(case, CoverageOutcome.NOT_THERE, reasons.absent(case))
    package, check = case.package, case.check(case.known)
    if package is not None and package.client_refusal:
        return _made(case, CoverageOutcome.REFUSED, reasons.refused_package(case, package.client_refusal))
    if check is Check.FAILS:
        return _made(case, CoverageOutcome.REFUSED, reasons.mismatch(case))
    # Without a directory hash the content was not inspected, so unpacking might still fail.
    if check is Check.OPEN or not case.folder_h1:
        return _open(case)
    return _installed(case, check)


def _installed(case: Case, check: Check) -> Coverage:
    run = case.allowed.at_run(case.folder_h1)
    explanation = (
        reasons.anything(case) if check is Check.COMPARES_NOTHING else reasons.matched(case, runs=run is Check.PASSES)
    )
    (h1,) = case.folder_h1
    return Coverage(
        platform=case.platform,
        source=case.answer.source.id,
        outcome=_OUTCOMES[check],
        runtime=_OUTCOMES[run],
        completing_h1=None if h1 in case.allowed.hashes else h1,
        reason=explanation.reason,
        remedy=explanation.remedy,
    )


def _open(case: Case) -> Coverage:
    """Build the cell for an uninspected package, including the expected outcome and any certain failure."""
    expected = _OUTCOMES.get(case.check(case.likely))
    runs_fail = expected is not CoverageOutcome.REFUSED and case.allowed.at_run(NOTHING_KNOWN) is Check.FAILS
    return _made(
        case,
        _how_open(case),
        reasons.opened(case, expected=expected, runs_fail=runs_fail),
        runtime=CoverageOutcome.REFUSED if runs_fail else None,
        expected=expected,
    )


def _how_open(case: Case) -> CoverageOutcome:
    package = case.package
    if case.answer.outcome is Outcome.NOT_ASKED:
        return CoverageOutcome.NOT_ASKED
    if case.answer.outcome is Outcome.NO_ANSWER or (package is not None and package.outcome is Outcome.NO_ANSWER):
        return CoverageOutcome.NO_ANSWER
    return CoverageOutcome.UNKNOWN


def _in_cache(case: Case) -> Coverage:
    """Evaluate a plugin cache or installed package: used if its `h1` is locked, otherwise skipped.

    Does not model `plugin_cache_may_break_dependency_lock_file`, which skips the comparison.
    """
    rejection = "" if case.package is None else case.package.client_refusal
    if case.folder_h1 & case.allowed.hashes:
        return _used_from_cache(case, rejection)
    if case.absent or case.folder_h1 or rejection or case.allowed.at_run(NOTHING_KNOWN) is not Check.OPEN:
        return _made(case, CoverageOutcome.PASSED_OVER, reasons.passed_over(case), runtime=_run_of_installed(case))
    return _made(case, _how_open(case), reasons.opened(case, expected=None, runs_fail=False))


def _used_from_cache(case: Case, refusal: str) -> Coverage:
    if not refusal:
        accepted = CoverageOutcome.ACCEPTED
        return _made(case, accepted, reasons.matched(case, runs=True), runtime=accepted)
    explanation = reasons.refused_cache(refusal)
    if case.kind is SourceKind.INSTALLED:  # `init` does not check installed packages for an executable
        return _made(case, CoverageOutcome.ACCEPTED, explanation, runtime=CoverageOutcome.REFUSED)
    return _made(case, CoverageOutcome.REFUSED, explanation)


def _run_of_installed(case: Case) -> CoverageOutcome | None:
    """Predict the run-time check of an installed package that `init` has not yet replaced. None for caches."""
    if case.kind is not SourceKind.INSTALLED or case.package is None or not case.folder_h1:
        return None
    return CoverageOutcome.REFUSED if case.package.client_refusal else _OUTCOMES[case.allowed.at_run(case.folder_h1)]


def _made(
    case: Case,
    outcome: CoverageOutcome,
    why: reasons.Why,
    *,
    runtime: CoverageOutcome | None = None,
    expected: CoverageOutcome | None = None,
) -> Coverage:
    return Coverage(
        platform=case.platform,
        source=case.answer.source.id,
        outcome=outcome,
        runtime=runtime,
        expected=expected,
        reason=why.reason,
        remedy=why.remedy,
    )


def with_readonly(cell: Coverage, entry: LockedProvider) -> Coverage:
    """Add a note if registry migration makes a first `init -lockfile=readonly` fail.

    OpenTofu changes the provider set on reading the file and compares it with the requirements after installing
    (`internal/command/init.go`, 1.10 and later).
    """
    if entry.read_as is not None:
        cause = f"OpenTofu also uses this entry for {entry.read_as}"
    elif entry.moved_from is not None and not entry.beside_old:
        cause = f"OpenTofu must migrate the entry from {entry.moved_from}"
    else:
        return cell
    return replace(cell, reason=f"{cell.reason}. `init -lockfile=readonly` will fail because {cause}")
