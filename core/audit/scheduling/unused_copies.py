"""Keep a mirror's builds for unused platforms from failing a release that has an approved build.

A team may patch every platform, and approve only those that it locks. A full search still downloads the others. That
happens while a bundle is recorded, and when a locked `h1` matches no package, as after a rebuild.
"""

from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.platform_search import find_matching_platforms
from lockwarden.core.evidence.observations import ComputedLocally
from lockwarden.core.evidence.source_answers import Audit, Outcome, PackageFacts, SourceResult
from lockwarden.core.review.outages.incomplete_sources import collect_causes
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import Hash, Platform


def drop_after_full_search(
    audit: Audit, release: ReleasePlan, choice: PlatformChoice, mirrors: frozenset[str]
) -> Audit:
    """In a live audit, drop the unused copies only if an `h1` without a package has caused a full search."""
    if not mirrors or all(find_matching_platforms(audit, frozenset({h1})) for h1 in release.h1_hashes):
        return audit
    # Writes add every `h1` that the registry reports, so those platforms may be in use by the next check.
    if Evidence(audit).reported_h1s:
        return audit
    return drop_unused_copies(audit, release, choice, mirrors)


def drop_unused_copies(audit: Audit, release: ReleasePlan, choice: PlatformChoice, mirrors: frozenset[str]) -> Audit:
    """Return the audit without the packages of `mirrors` that were only wrong guesses."""
    approved, origin = release.approved, audit.origin
    has_approved_build = bool(approved.platforms or approved.unplaced)
    if not has_approved_build or origin is None or origin.outcome is not Outcome.ANSWERED:
        return audit
    # Only the full search confirms a trusted mirror's hashes.
    if choice.all_platforms or release.approved_hashes.has_trusted_mirror:
        return audit
    # An approved hash passes even if its package was swapped. If its platform is unknown, any may be the one in use.
    if not all(find_matching_platforms(audit, frozenset({h1})) for h1 in approved.unplaced):
        return audit

    approved_platforms = approved.platforms | release.approved_hashes.platforms
    used = choice.requested | approved_platforms | find_matching_platforms(audit, release.h1_hashes)
    results = []
    for result in audit.source_answers:
        if result.source.id in mirrors:
            unused = [package for package in result.packages if _is_unused(package, used, release.locked)]
            results.append(_drop_packages(result, unused, origin))
        else:
            results.append(result)
    return replace(audit, source_answers=tuple(results))


def _is_unused(package: PackageFacts, used: frozenset[Platform], locked: frozenset[Hash]) -> bool:
    # A failed download must still keep `bundle` from replacing a complete file.
    if package.outcome is Outcome.NO_ANSWER:
        return False
    return package.platform not in used and package.hashes.isdisjoint(locked)


def _drop_packages(result: SourceResult, unused: list[PackageFacts], origin: SourceResult) -> SourceResult:
    dropped = {package.platform: package.hashes for package in unused}
    packages = tuple(package for package in result.packages if package.platform not in dropped)
    observations = tuple(
        (hash_, observation)
        for hash_, observation in result.observations
        if not isinstance(observation, ComputedLocally) or observation.platform not in dropped
    )
    dropped_causes = collect_causes(result.packages) - collect_causes(packages)
    problems = tuple(problem for problem in result.problems if problem.cause not in dropped_causes)

    mismatches = set()
    for published in origin.packages:
        served = dropped.get(published.platform)
        if served and published.hashes and served.isdisjoint(published.hashes):
            mismatches.add(published.platform)
    return replace(
        result, packages=packages, observations=observations, problems=problems, unused_mismatches=frozenset(mismatches)
    )
