"""Tell a team's own version of a provider from one that the registry has withdrawn. Only an approval can."""

from collections.abc import Iterable, Iterator
from datetime import date

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.replacements.model import select_package_hashes
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.package_approvals import find_approved_packages, list_downloaded_packages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def is_approved_own_version(entry: LockedProvider, audit: Audit, context: ReviewContext) -> bool:
    """Return whether the registry lacks the version, and whoever approved each locked package knew that."""
    if audit.origin is None or audit.origin.outcome is not Outcome.NOT_THERE:
        return False
    records = context.approvals.list_for(entry.address, entry.version)
    approvals = replace(context.approvals, records=tuple(record for record in records if record.verdict.is_mirror_only))
    return are_packages_approved(entry, audit, approvals, context.today)


def are_packages_approved(entry: LockedProvider, audit: Audit, approvals: Approvals, today: date) -> bool:
    """Return whether each package that the entry locks has a valid approval."""
    packages = find_approved_packages(audit, approvals, today)

    # An entry that a write is about to fill will lock the packages that were downloaded.
    locked = select_package_hashes(entry)
    if not locked:
        return bool(packages) and all(package in packages for package in list_downloaded_packages(audit))

    # A check does not download the package of every locked hash.
    remaining = locked.difference(*(package.facts.hashes for package in packages))
    get_platforms = Evidence(audit).get_platforms
    return all(
        approvals.find_valid(entry.address, entry.version, hash_, today=today, platforms=get_platforms(hash_))
        for hash_ in remaining
    )


def excuse_own_version(
    problems: Iterable[Problem], entry: LockedProvider, audit: Audit, context: ReviewContext
) -> Iterator[Problem]:
    """Report an approved own version like an in-house provider, which the registry lacks too."""
    for problem in problems:
        if problem.code is ProblemCode.VERSION_WITHDRAWN and is_approved_own_version(entry, audit, context):
            yield Problem(
                code=ProblemCode.NOT_AT_ORIGIN,
                severity=Severity.WARNING,
                message=problem.message,
                is_approved=True,
                source=problem.source,
            )
        else:
            yield problem
