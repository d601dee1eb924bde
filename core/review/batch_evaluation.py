"""Evaluate many lock files, reusing the review of identical entries."""

from collections.abc import Hashable

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.evaluation import review_provider
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import index_hash_lines
from lockwarden.core.values import ClientSettings, Platform


class BatchEvaluator:
    """Caches provider reviews for lock files that share the same client settings."""

    def __init__(self, settings: ClientSettings) -> None:
        self._settings = settings
        self._cache: dict[Hashable, ProviderReview] = {}
        self._audits: list[Audit] = []

    def review(
        self, entry: LockedProvider, audit: Audit, *, platforms: frozenset[Platform], context: ReviewContext
    ) -> ProviderReview:
        """Return the result of `review_provider`, cached where possible.

        Verdicts do not depend on line numbers or constraints, so the cache key omits them. An entry that changed since
        the base has its own history and is never cached.
        """
        if context.has_base and not context.is_unchanged(entry):
            return self._evaluate(entry, audit, platforms, context)
        hashes = tuple(hash_.hash for hash_ in entry.hashes)
        sides = tuple((side.name, side.commit, side.ref) for side in context.sides)
        other_versions = (context.in_run.get(entry.address), context.cached_releases.get(entry.address))
        context_key = (context.policy, context.approvals, context.today, sides, other_versions)
        key = (
            entry.address,
            entry.version,
            entry.read_as,
            entry.moved_from,
            entry.beside_old,
            hashes,
            id(audit),
            platforms,
            context_key,
        )
        if key not in self._cache:
            self._audits.append(audit)  # keep it alive so that its id() is not reused
            self._cache[key] = self._evaluate(entry, audit, platforms, context)
        return _rebind_entry(self._cache[key], entry)

    def _evaluate(
        self, entry: LockedProvider, audit: Audit, platforms: frozenset[Platform], context: ReviewContext
    ) -> ProviderReview:
        return review_provider(entry, audit, settings=self._settings, platforms=platforms, context=context)


def _rebind_entry(review: ProviderReview, entry: LockedProvider) -> ProviderReview:
    if review.entry is entry:
        return review
    lines = index_hash_lines(entry)
    rows = tuple(replace(row, line=lines.get(row.hash)) for row in review.rows)
    return replace(review, entry=entry, rows=rows)
