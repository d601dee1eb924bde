"""Verify a package that `fill-mirror` finds in its directory, but would not copy for any lock file."""

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def verify_unselected_package(
    provider: ProviderReview, existing: PackageFacts, locked: frozenset[Hash], rules: ReviewContext
) -> Problem | None:
    """Return a problem unless a lock file or a source vouches for the package.

    `locked` has the release's hashes from all lock files.
    """
    audit = provider.audit
    assert audit is not None  # noqa: S101 - packages are verified after the audit
    # Another platform's archive matches a locked hash, so `init` would install it.
    archive = Evidence(audit).describe_misplaced_archive(existing.zh, existing.platform)
    platforms = frozenset({existing.platform})
    if archive and not any(rules.find_approval(provider.entry, hash_, platforms) for hash_ in existing.hashes):
        return _report_mismatch(existing, f"is {archive}")
    # The audit has given every locked hash a verdict of its own.
    if existing.hashes & locked:
        return None
    if existing.outcome is not Outcome.ANSWERED:
        return _report_unchecked(existing, existing.detail, "make the package readable, or delete it")

    packages = (result.package(existing.platform) for result in audit.source_answers)
    served = [package for package in packages if package is not None and package.outcome is Outcome.ANSWERED]
    # An unpacked copy has no `zh`, so compare the files.
    if any(existing.hashes & package.hashes for package in served):
        return None
    if served:
        return _report_mismatch(existing, "differs from the published one")

    # A failed query has already made the result incomplete.
    if provider.incomplete:
        return None
    # Only the origin knows every platform of a release.
    if any(result.source.is_origin for result in audit.source_answers):
        return _report_mismatch(existing, "is not published by the origin registry")
    return _report_unchecked(existing, "no source has that platform", "add the origin registry as a source")


def _report_mismatch(existing: PackageFacts, reason: str) -> Problem:
    return Problem(
        code=ProblemCode.OTHER_BYTES,
        severity=Severity.ERROR,
        subject=str(existing.platform),
        message=f"package mismatch: the mirror's {existing.platform} package {reason} ({existing.location})",
        hint="find out where the mirror's package came from. Then delete it, or lock and approve it",
    )


def _report_unchecked(existing: PackageFacts, reason: str, hint: str) -> Problem:
    return Problem(
        code=ProblemCode.PLATFORM_UNCHECKED,
        severity=Severity.WARNING,
        subject=str(existing.platform),
        message=f"the mirror's {existing.platform} package was not verified: {reason} ({existing.location})",
        hint=hint,
    )
