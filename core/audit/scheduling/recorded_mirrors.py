"""Select the packages of an evidence bundle's mirror that are compared with the origin's.

A bundle can have more packages than a live check downloads, because recording searches in full and in a fixed order.
It has fewer if its mirror was compared only on the requested platforms. Neither may fail the audit.
"""

from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.platform_search import find_matching_platforms
from lockwarden.core.evidence.events import ignore_event
from lockwarden.core.evidence.observations import ComputedLocally
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.outages.incomplete_sources import collect_causes
from lockwarden.core.review.outages.unrecorded_guesses import is_recorded
from lockwarden.core.sources.interface import Source
from lockwarden.core.values import Hash, Platform


async def select_recorded_platforms(
    mirror: Source, candidates: frozenset[Platform], release: ReleasePlan, audit: Audit
) -> list[Platform]:
    """Return the locked or approved `candidates` for which the bundle has the mirror's package."""
    if not candidates:
        return []

    # Open the release again, so that the packages that are not selected stay out of the audit. This sends no request.
    recording = await mirror.open(release.address, release.version, platforms=sorted(candidates), report=ignore_event)
    for platform in sorted(candidates):
        await recording.check(platform)

    packages = list(filter(is_recorded, recording.build_result().packages))
    # While the platform of a locked hash is unknown, any platform may be the one that is in use.
    placed_by_approval = release.approved_hashes.h1s - release.approved.unplaced
    others = release.h1_hashes.difference(placed_by_approval, *(package.hashes for package in packages))
    if not all(find_matching_platforms(audit, frozenset({h1})) for h1 in others):
        return [package.platform for package in packages]

    used_platforms = release.approved.platforms | find_matching_platforms(audit, release.h1_hashes)
    selected = []
    for package in packages:
        # A lock file may have only the `h1` of the mirror's own build, which matches no package of the origin.
        mirror_hashes = package.hashes.union(recording.claimed.get(package.platform, ()))
        if package.platform in used_platforms or mirror_hashes & release.h1_hashes:
            selected.append(package.platform)
    return selected


def drop_unused_copies(audit: Audit, release: ReleasePlan, choice: PlatformChoice) -> Audit:
    """Return the audit of a recording without the mirrors' packages that were only wrong guesses."""
    if choice.all_platforms or audit.origin is None or audit.origin.outcome is not Outcome.ANSWERED:
        return audit
    # Only a mirror's own build makes a recording search further than a live check. Any other mismatch is reported.
    published = frozenset[Hash]().union(*(package.hashes for package in audit.origin.packages))
    if release.h1_hashes <= published:
        return audit
    # While a locked hash has no package, any platform may be the one that is in use.
    if not all(find_matching_platforms(audit, frozenset({h1})) for h1 in release.h1_hashes):
        return audit
    used = choice.requested | find_matching_platforms(audit, release.h1_hashes)
    results = (_keep_used_copies(result, used, release.locked) for result in audit.source_answers)
    return replace(audit, source_answers=tuple(results))


def _keep_used_copies(result: SourceResult, used: frozenset[Platform], locked: frozenset[Hash]) -> SourceResult:
    if not result.source.kind.traits.is_mirror:
        return result
    packages = tuple(package for package in result.packages if package.platform in used or package.hashes & locked)
    kept_platforms = {package.platform for package in packages}
    observations = tuple(
        (hash_, observation)
        for hash_, observation in result.observations
        if not isinstance(observation, ComputedLocally) or observation.platform in kept_platforms
    )
    dropped_causes = collect_causes(result.packages) - collect_causes(packages)
    problems = tuple(problem for problem in result.problems if problem.cause not in dropped_causes)
    return replace(result, packages=packages, observations=observations, problems=problems)
