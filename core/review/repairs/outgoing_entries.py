"""Identify the platforms of an entry whose version is being replaced, without downloading its packages."""

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Platform
from lockwarden.core.values.hashes import H1


def has_only_origin(audit: Audit | None) -> bool:
    """Return whether the origin registry is the release's only source."""
    results = audit.source_answers if audit else ()
    return [result.source.is_origin for result in results] == [True]


def infer_h1_platforms(provider: ProviderReview) -> frozenset[Platform] | None:
    """Return the platforms of the entry's `h1` hashes, or None if that takes a download.

    This confirms no hash. The hashes are about to be discarded, so it is enough that nothing suggests tampering.
    """
    # Only a download shows whether a mirror has swapped a package.
    if provider.audit is None or not has_only_origin(provider.audit) or provider.has_failed:
        return None
    locked = [row for row in provider.rows if row.locked]
    archives = [row for row in locked if row.hash.scheme != H1]
    if any(row.verdict is not Verdict.CONFIRMED for row in archives):
        return None

    evidence = Evidence(provider.audit)
    h1s = [row for row in locked if row.hash.scheme == H1]
    if all(row.verdict is Verdict.CONFIRMED or row.hash in evidence.reported_h1s for row in h1s):
        return frozenset(platform for row in h1s for platform in row.platforms)
    if evidence.reported_h1s:
        return None  # The registry reports other hashes, so the release may have been replaced.

    # If every signed archive is locked and there is one h1 for each, every platform has an h1.
    checksums = evidence.zh_list
    is_signed_in_full = checksums is not None and checksums.authenticated and checksums.complete
    published = frozenset(platform for row in provider.rows for platform in row.platforms)
    with_zh = frozenset(platform for row in archives for platform in row.platforms)
    has_every_platform = is_signed_in_full and with_zh == published and len(h1s) == len(published)
    return published if has_every_platform else None


def find_outgoing_h1_platforms(provider: ProviderReview) -> frozenset[Platform]:
    """Return the platforms that have an `h1` in an entry whose packages may not have been downloaded."""
    inferred = infer_h1_platforms(provider)
    if inferred is not None:
        return inferred
    # A rejected signature or signer leaves an `h1` unconfirmed, but its package still shows the platform.
    h1s = (row for row in provider.rows if row.locked and row.hash.scheme == H1)
    return frozenset(platform for row in h1s for platform in row.platforms)


def count_unknown_h1(provider: ProviderReview) -> int:
    """Count the locked `h1` hashes that match no known platform, for example those of a withdrawn version."""
    unmatched = sum(row.locked and not row.platforms and row.hash.scheme == H1 for row in provider.rows)
    if unmatched and infer_h1_platforms(provider) is None:
        return unmatched
    return 0
