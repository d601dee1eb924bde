"""Find the hashes that an open package mismatch is about. They are only shown, and no verdict reads them."""

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.reports.model.hash_results import HashResult
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.own_builds.builds_to_approve import iter_mismatched_builds
from lockwarden.core.review.signers.archive_signers import find_archive_signers
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.package_approvals import find_package_approval
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform


def find_mismatched_hashes(provider: ProviderReview, context: ReviewContext) -> dict[Hash, HashResult]:
    """Return the hashes in which the packages of the errors differ from the origin's, with the result to show."""
    if provider.audit is None:
        return {}
    evidence = Evidence(provider.audit)
    results = {}
    for package in iter_mismatched_builds(provider):
        # A mirror can have an approved build beside the one that fails.
        if find_package_approval(package, context.approvals, context.today) is not None:
            continue
        for hash_ in package.facts.hashes:
            if result := compare_with_origin(hash_, package.platform, evidence):
                results[hash_] = result
    return results


def compare_with_origin(hash_: Hash, platform: Platform, evidence: Evidence) -> HashResult | None:
    """Return how a hash of a mirror's package differs from the origin's, or None if no difference is known."""
    published_for = _find_published_platforms(hash_, evidence)
    # A package that was only zipped again has the publisher's `h1`.
    if platform in published_for:
        return None
    # The hash is the publisher's, so it must not look like one to drop.
    if published_for:
        return HashResult.OTHER_PLATFORM
    if evidence.is_absent_from_origin(hash_, platform) or evidence.audit.is_unpublished(platform):
        return HashResult.MISMATCH
    return None


def _find_published_platforms(hash_: Hash, evidence: Evidence) -> set[Platform]:
    platforms = {platform for platform, hashes in evidence.origin_h1s.items() if hash_ in hashes}
    for observation in evidence.get_observations(hash_):
        is_from_origin = evidence.origin is not None and observation.source == evidence.origin.source.id
        if is_from_origin and observation.platform is not None:
            platforms.add(observation.platform)
    return platforms


def find_unapproved_source(provider: ProviderReview, row: HashRow, context: ReviewContext) -> str:
    """Name the mirror if a hash is "verified" only because it was computed from that mirror's unconfirmed package."""
    audit, disposition = provider.audit, row.disposition
    is_confirmed = row.is_published or row.verdict is Verdict.NEW
    if audit is None or is_confirmed or not disposition.verified_locally:
        return ""
    is_signed = disposition.signed_by_gpg_key_ids or disposition.signed_otherwise_by
    if is_signed or find_archive_signers(row, provider.rows):
        return ""
    # An expired or unmerged approval has its own explanation.
    lookups = (context.find_approval, context.find_proposed_approval, context.find_expired_approval)
    if any(find(provider.entry, row.hash, row.platforms) for find in lookups):
        return ""
    sources = [observation.source for observation in row.observations if isinstance(observation, ComputedLocally)]
    if not sources or (audit.origin is not None and audit.origin.source.id in sources):
        return ""
    return audit.name_source(sources[0])
