"""Find the packages of a new release that only a mirror vouches for, and that the team has yet to approve."""

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.own_builds.locked_builds import find_locked_builds, find_patched_builds
from lockwarden.core.review.verdicts.package_approvals import (
    DownloadedPackage,
    find_package_approval,
    list_downloaded_packages,
)
from lockwarden.core.values import Hash, Platform


def list_unapproved_builds(audit: Audit, rules: ReviewContext) -> list[DownloadedPackage]:
    """If the origin registry was not queried, any of a mirror's packages may be the team's own."""
    published = collect_published_hashes(audit)
    builds = []
    for package in list_downloaded_packages(audit):
        is_published = (package.facts.zh or package.facts.h1_directory) in published
        is_approved = find_package_approval(package, rules.approvals, rules.today) is not None
        if package.source.kind.traits.is_mirror and not is_published and not is_approved:
            builds.append(package)
    return builds


def list_unapproved_successors(
    old: LockedProvider, new: LockedProvider, audit: Audit, rules: ReviewContext
) -> list[DownloadedPackage]:
    """Return the packages that a new version locks without an approval, where the old one locked an approved build."""
    if old.version == new.version:
        return []
    before = find_locked_builds(old, rules.approvals)
    locked = (build for build in list_unapproved_builds(audit, rules) if build.facts.hashes & new.hash_set)
    return [build for build in locked if build.platform in before.platforms or before.unplaced]


def find_lost_patches(
    old: LockedProvider, new: LockedProvider, audit: Audit, rules: ReviewContext
) -> frozenset[Platform]:
    """Return the platforms on which a new version locks no approved successor of a patched build."""
    if old.version == new.version or audit.origin is None:
        return frozenset()
    published = collect_published_hashes(audit)
    # Other rules report a mirror's own build that is not approved or not locked.
    rebuilt = {build.platform for build in list_downloaded_packages(audit) if build.facts.hashes.isdisjoint(published)}
    before = frozenset(find_patched_builds(old, rules.approvals)).intersection(audit.origin.platforms or ())
    return before - rebuilt - find_patched_builds(new, rules.approvals).keys()


def collect_published_hashes(audit: Audit) -> frozenset[Hash]:
    if audit.origin is None:
        return frozenset()
    return frozenset(hash_ for hash_, _ in audit.origin.observations)
