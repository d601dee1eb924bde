"""The values of a hash's "Listed" and "Verified" facts. The TUI and every report take them from here."""

from collections.abc import Iterable
from enum import StrEnum

from lockwarden.core.authentication.evidence.observations import ReportedByRegistry
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import NOT_A_PACKAGE, HashRow
from lockwarden.core.review.verdicts.pending_checks import rejects_key
from lockwarden.core.review.verdicts.rules import Verdict


class FactValue(StrEnum):
    YES = "yes"
    NO = "no"
    NOT_APPLICABLE = "n/a"
    NOT_DOWNLOADED = "not downloaded"
    UNKNOWN = "unknown"


def collect_listed_schemes(rows: Iterable[HashRow]) -> frozenset[str]:
    """Return the schemes of which the registry reports a hash. Terraform's registry reports no `h1`."""
    return frozenset(row.hash.scheme for row in rows if row.disposition.reported_by_registry)


def get_listed(provider: ProviderReview, row: HashRow, listed_schemes: frozenset[str]) -> FactValue:
    """Return whether the origin registry reports the hash."""
    if row.disposition.reported_by_registry:
        return FactValue.YES
    # A registry whose signing key is expired or revoked has still responded.
    is_reported = any(isinstance(observation, ReportedByRegistry) for observation in row.observations)
    is_known_to_be_unlisted = not is_reported and any(map(rejects_key, provider.problems))
    if row.verdict is Verdict.UNCHECKED and not is_known_to_be_unlisted:
        return FactValue.UNKNOWN
    return FactValue.NO if row.hash.scheme in listed_schemes else FactValue.NOT_APPLICABLE


def get_verified(provider: ProviderReview, row: HashRow) -> FactValue:
    """Return whether the hash was computed from a package that passed its source's checks."""
    if row.disposition.verified_locally:
        return FactValue.YES
    if row.verdict is Verdict.UNCHECKED:
        return FactValue.UNKNOWN
    if row.label == NOT_A_PACKAGE or (row.is_published and not row.platforms):
        return FactValue.NOT_APPLICABLE
    if row.computed or not row.observations:
        return FactValue.NO
    # "No" would read as a failure, although no download has contradicted the hash.
    if row.is_published or not _was_download_tried(provider, row):
        return FactValue.NOT_DOWNLOADED
    return FactValue.NO


def _was_download_tried(provider: ProviderReview, row: HashRow) -> bool:
    """Return whether the run requested the package from a source that lists the hash for it."""
    for result in () if provider.audit is None else provider.audit.source_answers:
        listed_for = {seen.platform for seen in row.observations if seen.source == result.source.id}
        if any(package.platform in listed_for for package in result.packages):
            return True
    return False
