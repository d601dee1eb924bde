"""Keep an entry that accepts only a patched build from accepting the publisher's package too.

Without the publisher's hashes, `init` fails if the mirror loses the patch. With them, nobody notices.
"""

from collections.abc import Iterator

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import PatchOnly
from lockwarden.core.review.own_builds.publisher_or_stranger import collect_origin_hashes
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.package_approvals import list_downloaded_packages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform, ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def find_patch_only(entry: LockedProvider, evidence: Evidence, context: ReviewContext) -> PatchOnly:
    """The result does not depend on whether this run queries the mirror that has the patch."""
    platforms = find_patch_only_platforms(entry, evidence, context)
    if not platforms:
        return PatchOnly()
    platforms -= _find_abandoned_platforms(evidence, context)
    unpatched = (hash_ for hash_ in collect_origin_hashes(evidence) if evidence.get_platforms(hash_) & platforms)
    return PatchOnly(platforms, frozenset(unpatched))


def find_patch_only_platforms(entry: LockedProvider, evidence: Evidence, context: ReviewContext) -> frozenset[Platform]:
    patched = _find_patched_platforms(entry, evidence, context)
    if not patched:
        return patched
    published = collect_origin_hashes(evidence) & entry.hash_set
    return patched.difference(*map(evidence.get_platforms, published))


def _find_patched_platforms(entry: LockedProvider, evidence: Evidence, context: ReviewContext) -> frozenset[Platform]:
    """An expired approval counts too, because it still says that the hash is a patch."""
    platforms: set[Platform] = set()
    for approval in context.approvals.list_for(entry.address, entry.version):
        locked = approval.hashes & entry.hash_set
        if not locked or not approval.verdict.is_patched_build:
            continue
        if approval.platform is None:
            platforms.update(*map(evidence.get_platforms, locked))
        else:
            platforms.add(approval.platform)
    return frozenset(platforms)


def _find_abandoned_platforms(evidence: Evidence, context: ReviewContext) -> frozenset[Platform]:
    """To give up a patch, a team restores the publisher's package on the mirror, and names that platform."""
    if context.required_platforms is None:
        return frozenset()
    published = collect_origin_hashes(evidence)
    reverted = {
        package.platform
        for package in list_downloaded_packages(evidence.before_policy)
        if package.source.kind.traits.is_mirror and package.facts.h1s & published
    }
    return context.required_platforms.named & reverted


def warn_about_admitted_packages(
    entry: LockedProvider, evidence: Evidence, context: ReviewContext
) -> Iterator[Problem]:
    """Any `init` from the registry adds every platform's `zh`, so this is only a warning."""
    still_patched = _find_patched_platforms(entry, evidence, context)
    accepts_both = still_patched - find_patch_only_platforms(entry, evidence, context)
    admitted: set[Platform] = set()
    for side in context.sides:
        old = side.get_entry(entry.address)
        if old is not None and old.version == entry.version:
            admitted |= accepts_both & find_patch_only_platforms(old, evidence, context)
    if admitted:
        yield Problem(
            code=ProblemCode.CHANGE_PROTECTION_REMOVED,
            severity=Severity.WARNING,
            message=f"the entry accepted only your patched build for {format_platforms(admitted)}, and now accepts "
            "the publisher's package too",
            hint="`init` adds that hash on a machine without your mirror. Unless you want that, restore the lock file",
        )
