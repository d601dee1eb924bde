"""Evaluate many lock files, reusing the review of identical entries."""

from collections.abc import Hashable

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.evaluation.entry import adapt_to_root, evaluate_entry
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow, index_hash_lines
from lockwarden.core.review.outages.unrecorded_guesses import drop_unrecorded_guesses
from lockwarden.core.values import ClientSettings, Platform
from lockwarden.core.values.hashes import H1


class BatchEvaluator:
    """Caches provider reviews for lock files that share the same client settings."""

    def __init__(self, settings: ClientSettings) -> None:
        self._settings = settings
        self._cache: dict[Hashable, ProviderReview] = {}
        self._rows: dict[Hashable, tuple[HashRow, ...]] = {}
        self._audits: list[Audit | None] = []

    def review(
        self, entry: LockedProvider, audit: Audit | None, *, platforms: frozenset[Platform], context: ReviewContext
    ) -> ProviderReview:
        """Return the result of `evaluate_entry`, cached where possible, and adapted to the context's root."""
        return adapt_to_root(self._review_once(entry, audit, platforms, context), context)

    def _review_once(
        self, entry: LockedProvider, audit: Audit | None, platforms: frozenset[Platform], context: ReviewContext
    ) -> ProviderReview:
        """Verdicts do not depend on line numbers or constraints, so the key omits them for an unchanged entry."""
        change: Hashable = None
        if context.has_base and not context.is_unchanged(entry):
            change = self._identify_change(entry, context)
            if change is None:
                return self._evaluate(entry, audit, platforms, context)
        hashes = tuple(hash_.hash for hash_ in entry.hashes)
        sides = tuple((side.name, side.commit, side.ref) for side in context.sides)
        other_versions = (context.in_run.get(entry.address), context.cached_releases.get(entry.address))
        context_key = (
            context.change.view_only,
            context.policy,
            context.approvals,
            context.side_rules and context.side_rules.identify(entry),
            context.today,
            sides,
            other_versions,
        )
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
            change,
        )
        review = self._cache.get(key)
        if review is None:
            self._audits.append(audit)  # keep it alive so that its id() is not reused
            review = self._cache[key] = self._evaluate(entry, audit, platforms, context)
        return self._rebind_entry(review, entry)

    def _identify_change(self, entry: LockedProvider, context: ReviewContext) -> Hashable:
        """Return all that the review of an edited entry depends on, or None if that includes the rest of the file."""
        before = []
        for side in context.sides:
            old = side.get_entry(entry.address)
            if old is None or entry.address in side.moved or context.proposed is not None:
                return None
            if (old_audit := side.find_audit(old)) is not None:
                self._audits.append(old_audit)
            before.append((old.version, old.constraints, old.hash_set, id(old_audit)))
        return tuple(before), entry.constraints, context.change.history.get(entry.address)

    def _evaluate(
        self, entry: LockedProvider, audit: Audit | None, platforms: frozenset[Platform], context: ReviewContext
    ) -> ProviderReview:
        # The roots share one audit, which has also searched for the hashes of the others.
        if audit is not None and audit.recorded is not None:
            locked_h1s = frozenset(hash_ for hash_ in entry.hash_set if hash_.scheme == H1)
            audit = drop_unrecorded_guesses(audit, locked_h1s, platforms)
        return evaluate_entry(entry, audit, settings=self._settings, platforms=platforms, context=context)

    def _rebind_entry(self, review: ProviderReview, entry: LockedProvider) -> ProviderReview:
        """Give a cached review the line numbers of `entry`. Files that have it on the same lines share the rows."""
        if review.entry is entry:
            return review
        key = id(review), tuple(hash_.line for hash_ in entry.hashes)
        if key not in self._rows:
            self._rows[key] = _renumber_rows(review, entry)
        return replace(review, entry=entry, rows=self._rows[key])


def _renumber_rows(review: ProviderReview, entry: LockedProvider) -> tuple[HashRow, ...]:
    has_same_lines = review.entry.hashes == entry.hashes
    if has_same_lines:
        return review.rows
    lines = index_hash_lines(entry)
    return tuple(replace(row, line=lines.get(row.hash)) for row in review.rows)
