"""Require an approval for a mirror's package of a platform that the publisher lacks.

A hash names no platform. Once such a package is locked, the mirror can serve it for Linux too, and `init` installs it.
An audit goes on without an implied origin for such a build, which excuses only one that the base has accepted.
"""

from collections.abc import Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.verdicts.package_approvals import (
    DownloadedPackage,
    find_package_approval,
    list_downloaded_packages,
)
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.approval_remedies import ApproveVersion, Route
from lockwarden.core.values.problem import Problem


def list_unaccepted_builds(entry: LockedProvider, audit: Audit, context: ReviewContext) -> list[DownloadedPackage]:
    """Return the builds for unpublished platforms that have no approval, and that the base has never locked."""
    builds = _list_added_builds(audit)
    if not builds:
        return []
    accepted = context.change.find_accepted_hashes(entry)
    new = (build for build in builds if build.facts.hashes.isdisjoint(accepted))
    unapproved = [build for build in new if find_package_approval(build, context.approvals, context.today) is None]
    if not unapproved or context.change.base_locks is None:
        return unapproved
    # A write may go back to an earlier build, which the check then finds in the history.
    earlier = context.change.base_locks.find_earlier_hashes(entry.address, entry.version)
    return [build for build in unapproved if build.facts.hashes.isdisjoint(earlier)]


def _list_added_builds(audit: Audit) -> list[DownloadedPackage]:
    """An origin that stays in the audit rejects such a hash by itself."""
    origin = audit.left_out_response
    if origin is None or origin.platforms is None or not origin.lists:
        return []
    served = (package.platform for package in origin.packages if package.outcome is Outcome.ANSWERED)
    published = origin.platforms.union(served)

    # A mirror may serve the publisher's Intel package for ARM Macs too. That admits no other files.
    packages = list_downloaded_packages(audit)
    known = {hash_ for listed in origin.lists for hash_ in listed.hashes}
    known.update(*(package.facts.hashes for package in packages if package.platform in published))
    return [package for package in packages if package.facts.hashes.isdisjoint(known)]


def describe_added_build(build: DownloadedPackage) -> str:
    return f"the publisher has no {build.platform} package of version {build.version}, and the mirror's has no approval"


def check_added_builds(entry: LockedProvider, audit: Audit, context: ReviewContext) -> Iterator[Problem]:
    """Fail the change that locks such a build. The gate's rule in `additions.py` keeps a write from adding one."""
    for build in list_unaccepted_builds(entry, audit, context):
        if not build.facts.hashes.isdisjoint(context.change.find_added_hashes(entry)):
            yield Problem(
                code=ProblemCode.UNPUBLISHED_PLATFORM,
                severity=Severity.WARNING if context.change.view_only else Severity.ERROR,
                message=f"{describe_added_build(build)}. With its hash locked, `init` accepts it on every platform",
                hint=ApproveVersion(entry.address, entry.version, Route.LOCKED).offer(),
                subject=str(build.platform),
                is_relaxed=context.change.view_only,
            )
