"""Decide whether a mirror's own package may have replaced a build that the repository locks or has approved."""

from collections.abc import Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.review.gate.additions import find_possible_replacements
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.served import select_h1
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import Hash


def find_doubt(package: PackageFacts, provider: ProviderReview, review: Review, mirrored: frozenset[Hash]) -> str:
    """Return why the package may be a replacement, or an empty string.

    `mirrored` has the hashes that were computed from the mirror's packages of the release.
    """
    confirmed = frozenset(_iter_confirmed_hashes(provider, review))
    served = mirrored | confirmed

    # 1. An approved hash is no finding, so the gate does not notice that its package is gone.
    for locked, rules in _iter_roots(provider, review):
        approved = {hash_ for approval in _list_approvals(package, provider, rules) for hash_ in approval.hashes}
        if locked.isdisjoint(package.hashes) and (locked & approved) - served:
            return "another build was approved and locked, and this mirror does not serve it"

    # 2. Approvals are merged before the lock files, so an approval may be the only trace of the first build.
    #    Only an `h1` is such a trace, because the `zh` changes whenever the mirror zips the same files again.
    approvals = _list_approvals(package, provider, review.context)
    approved_files = {hash_ for approval in approvals if approval.platform for hash_ in select_h1(approval.hashes)}
    has_known_files = bool(package.hashes & (approved_files | confirmed))
    if approved_files - served and not has_known_files:
        return "another build was approved, and this mirror does not serve it"

    # 3. A package that the root locks lets `init` install nothing new.
    if package.hashes & provider.entry.hash_set:
        return ""
    return _find_gate_refusal(package, provider, review, mirrored)


def _iter_confirmed_hashes(provider: ProviderReview, review: Review) -> Iterator[Hash]:
    yield from (row.hash for row in provider.rows if row.locked and row.verdict is Verdict.CONFIRMED)

    # Another root may lock more of the origin's packages than this one.
    audits = (provider.audit, *review.evidence[provider.address].further_audits)
    origins = [audit.origin for audit in audits if audit is not None and audit.origin is not None]
    for origin in origins:
        yield from (hash_ for hash_, _ in origin.observations)


def _iter_roots(provider: ProviderReview, review: Review) -> Iterator[tuple[frozenset[Hash], ReviewContext]]:
    """Yield the hashes and the rules of every root that locks the release, including roots that are not open."""
    yield provider.entry.hash_set, review.context
    for record in review.evidence[provider.address].records:
        yield record.hashes, record.rules or review.context


def _list_approvals(package: PackageFacts, provider: ProviderReview, rules: ReviewContext) -> list[Approval]:
    """Return the approvals for the package's release and platform. An expired one still names the earlier build."""
    approvals = (rules.proposed or rules).approvals.list_for(provider.address, provider.entry.version)
    return [approval for approval in approvals if approval.matches_platforms(frozenset({package.platform}))]


def _find_gate_refusal(
    package: PackageFacts, provider: ProviderReview, review: Review, mirrored: frozenset[Hash]
) -> str:
    # A locked build that the mirror still serves has not been replaced, although the origin does not know it.
    rows = tuple(row for row in provider.rows if not (row.locked and row.hash in mirrored))
    evidence = review.evidence[provider.address]
    evidence = replace(evidence, other_releases=evidence.other_releases | {mirrored})
    replacements = find_possible_replacements(replace(provider, rows=rows), review.context, evidence)
    return next((replacements[hash_].message for hash_ in sorted(package.hashes) if hash_ in replacements), "")
