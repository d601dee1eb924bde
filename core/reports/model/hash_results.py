"""The status of one hash, and its verdict in a user's words."""

from enum import Enum

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow, Moved
from lockwarden.core.review.verdicts.rules import Verdict


class HashResult(Enum):
    """Each result has a status and a text. The status is None if the hash is not in the lock file."""

    NOT_SIGNED = Attention.FAILED, "not in the signed checksums"
    NO_PACKAGE = Attention.FAILED, "matches no package"
    MIRROR_ONLY = Attention.FAILED, "only on a mirror"
    MISMATCH = Attention.FAILED, "differs from origin"
    NOT_AT_ORIGIN = Attention.FAILED, "not at the origin"
    NOT_APPROVED = Attention.FAILED, "needs an approval"
    UNTRUSTED_PACKAGE = Attention.FAILED, "matches only an unverified package"
    UNCONFIRMED = Attention.FAILED, "not confirmed by a trusted source"
    MALFORMED = Attention.FAILED, "malformed"
    KEY_NOT_PINNED = Attention.FAILED, "signed by a key that is not pinned"
    OTHER_PLATFORM = Attention.WARNING, "served for the wrong platform"
    IN_HOUSE = Attention.WARNING, "in-house, not compared"
    UNCHECKED = Attention.INCOMPLETE, "not checked"
    PENDING = Attention.PENDING, "being checked"
    APPROVED = Attention.PASSED, "approved"
    REPORTED = Attention.PASSED, "only reported by the registry"
    CONFIRMED = Attention.PASSED, "confirmed"
    REMOVED = None, "removed"
    REMOVED_BAD = None, "removed; no source confirms it"
    NEW = None, "can be added"
    NOT_LOCKED = None, "not locked"

    def __init__(self, attention: Attention | None, text: str) -> None:
        self.attention = attention
        self.text = text


def get_hash_result(provider: ProviderReview, row: HashRow) -> HashResult:
    if provider.is_pending and not row.is_blocking:
        return HashResult.PENDING
    if not row.locked:
        return _classify_unlocked(row)
    if row.is_blocking:
        return _classify_blocking(provider, row)
    if row.verdict is Verdict.UNCHECKED:
        return HashResult.UNCHECKED
    if row.needs_in_house_approval:
        return HashResult.NOT_APPROVED
    if row.verdict.is_finding:
        return HashResult.APPROVED
    return HashResult.REPORTED if row.rests_on_report else HashResult.CONFIRMED


def _classify_unlocked(row: HashRow) -> HashResult:
    if row.moved is Moved.REMOVED:
        return HashResult.REMOVED if row.observations else HashResult.REMOVED_BAD
    return HashResult.NEW if row.verdict is Verdict.NEW else HashResult.NOT_LOCKED


def _classify_blocking(provider: ProviderReview, row: HashRow) -> HashResult:
    if row.awaits_pin:
        return HashResult.KEY_NOT_PINNED
    if row.hash.flaw:
        return HashResult.MALFORMED
    if row.verdict is Verdict.DISOWNED:
        return HashResult.NOT_SIGNED
    if not row.observations:
        return HashResult.NO_PACKAGE
    results = () if provider.audit is None else provider.audit.source_answers
    mirrors = {result.source.id for result in results if result.source.kind.traits.is_mirror}
    if all(observation.source in mirrors and not observation.refused for observation in row.observations):
        return HashResult.MIRROR_ONLY
    if any(isinstance(observation, ComputedLocally) for observation in row.observations):
        return HashResult.UNTRUSTED_PACKAGE
    return HashResult.UNCONFIRMED
