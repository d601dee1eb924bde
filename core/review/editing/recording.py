"""Select the hashes that can be approved, and build the approval record."""

from collections.abc import Sequence
from datetime import date, datetime

from lockwarden.core.authentication.evidence.dispositions import HashDisposition
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.schemes import DOCUMENT_SCHEMES
from lockwarden.core.review.checks.requirements import (
    find_hashes_without_signature,
    find_unsigned_hashes,
    get_no_approval,
)
from lockwarden.core.review.editing.stale_rows import find_hash_row
from lockwarden.core.review.model.context import build_evidence
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.trust.policy.in_house import list_requirements
from lockwarden.core.values import Hash, Platform


def filter_approvable_rows(review: Review, provider: ProviderReview, keys: Sequence[HashKey]) -> tuple[HashRow, ...]:
    """Return the rows that are unexplained, lack a required signature, or are being added.

    Disowned and unchecked hashes cannot be approved. If the signing key changed, only a single hash can be.
    """
    if provider.audit is None or (len(keys) > 1 and provider.key_changed):
        return ()
    rows = [row for key in keys if (row := find_hash_row(provider, key)) is not None]
    unsigned = (
        _find_missing_signatures(review, provider, provider.audit)
        if any(_is_confirmed(row) for row in rows)
        else frozenset()
    )
    return tuple(row for row in rows if _is_approvable(review, provider, row, unsigned))


def _is_approvable(review: Review, provider: ProviderReview, row: HashRow, unsigned: frozenset[Hash]) -> bool:
    if not row.locked:
        return review.get_decision(provider, row) is Decision.ADD
    return row.verdict is Verdict.UNEXPLAINED or row.hash in unsigned


def _is_confirmed(row: HashRow) -> bool:
    return row.locked and row.verdict is Verdict.CONFIRMED


def _find_missing_signatures(review: Review, provider: ProviderReview, audit: Audit) -> frozenset[Hash]:
    """Return the confirmed hashes that lack a signature required by the policy."""
    context = review.context
    unsigned: set[Hash] = set()
    requirements = list_requirements(context.policy, provider.address, is_in_house=audit.is_in_house)
    schemes = frozenset(scheme for requirement in requirements for scheme in requirement.signatures) & DOCUMENT_SCHEMES
    if not schemes and not any(requirement.signed for requirement in requirements):
        return frozenset()
    evidence = build_evidence(context.apply_policy_to(audit), review.platforms)
    if any(requirement.signed for requirement in requirements):
        unsigned.update(find_unsigned_hashes(provider.entry, evidence))
    for scheme in schemes:
        unsigned.update(find_hashes_without_signature(provider.entry, evidence, scheme, get_no_approval)[0])
    return frozenset(unsigned)


def build_approval(
    review: Review,
    provider: ProviderReview,
    rows: tuple[HashRow, ...],
    *,
    reason: str,
    by: str,
    at: datetime,
    until: date | None,
) -> Approval:
    """Build an approval with the signers and the platform that all its hashes share. `by` is not verified."""
    dispositions = {} if provider.audit is None else review.context.apply_policy_to(provider.audit).audit.dispositions
    # The key of the release has not signed a mirror's build or a planted hash.
    signers_of_rows = (dispositions.get(row.hash, HashDisposition()).signed_by_fingerprints for row in rows)
    signers = frozenset.intersection(*signers_of_rows)
    renewed = _find_renewed(review, provider, rows)
    return Approval(
        path="",
        line=0,
        address=provider.address,
        version=provider.entry.version,
        hashes=frozenset(row.hash for row in rows),
        verdict=choose_verdict(", ".join(dict.fromkeys(row.verdict for row in rows)), renewed),
        signers=tuple(sorted(signers)),
        by=by,
        at=at,
        reason=reason,
        until=until,
        platform=_choose_platform(rows, renewed),
    )


def choose_verdict(current: str, renewed: Approval | None) -> ApprovalVerdict:
    """A renewal keeps what the first approver found, even if the registry has since gained or lost the release."""
    if renewed is not None and renewed.verdict.is_known:
        return renewed.verdict
    return ApprovalVerdict.parse(str(current))


def _find_renewed(review: Review, provider: ProviderReview, rows: Sequence[HashRow]) -> Approval | None:
    """Return the latest record that has all of the hashes."""
    hashes = {row.hash for row in rows}
    records = review.context.rules.editable_approvals.list_for(provider.address, provider.entry.version)
    return max((record for record in records if hashes <= record.hashes), key=lambda record: record.at, default=None)


def _choose_platform(rows: Sequence[HashRow], renewed: Approval | None) -> Platform | None:
    platforms = {platform for row in rows for platform in row.platforms}
    if len(platforms) == 1 and all(row.platforms for row in rows):
        return platforms.pop()
    # No source serves the package, so only the earlier record knows its platform.
    if not platforms and renewed is not None:
        return renewed.platform
    return None
