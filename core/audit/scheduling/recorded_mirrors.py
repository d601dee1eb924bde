"""Select the packages of an evidence bundle's mirror that are compared with the origin's.

A bundle can have more packages than a live check downloads, because recording searches in full and in a fixed order.
It has fewer if its mirror was compared only on the requested platforms. Neither may fail the audit.
"""

from lockwarden.core.audit.release_scope.release_plans import ReleasePlan
from lockwarden.core.audit.scheduling.platform_search import find_matching_platforms
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.outages.unrecorded_guesses import is_recorded
from lockwarden.core.sources.interface import Source
from lockwarden.core.values import Platform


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

    # A failed download is an unrecorded copy too. The offline side cannot repeat it.
    recorded = filter(is_recorded, recording.build_result().packages)
    packages = [package for package in recorded if package.outcome is not Outcome.NO_ANSWER]

    # While the platform of a locked hash is unknown, any platform may be the one that is in use.
    searched = release.h1_hashes
    if release.approved.platforms:
        # This mirror may patch unused platforms too, and an unapproved hash without a package fails by itself.
        # So only a hash whose approval names no platform widens the comparison.
        searched = release.approved.unplaced
    unplaced = searched.difference(*(package.hashes for package in packages))
    if not all(find_matching_platforms(audit, frozenset({h1})) for h1 in unplaced):
        return [package.platform for package in packages]

    used_platforms = release.approved.platforms | find_matching_platforms(audit, release.h1_hashes)
    selected = []
    for package in packages:
        # A lock file may have only the `h1` of the mirror's own build, which matches no package of the origin.
        mirror_hashes = package.hashes.union(recording.claimed.get(package.platform, ()))
        if package.platform in used_platforms or mirror_hashes & release.h1_hashes:
            selected.append(package.platform)
    return selected
