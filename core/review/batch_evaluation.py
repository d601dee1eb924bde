"""Evaluate many lock files, reusing the review of identical entries."""

from __future__ import annotations

from collections.abc import Hashable

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.context import Standards
from lockwarden.core.review.evaluation import review_provider
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import first_lines
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.platforms import Platform


class Judging:
    """Caches provider reviews for lock files that share the same client settings."""

    def __init__(self, settings: ClientSettings) -> None:
        self._settings = settings
        self._judged: dict[Hashable, ProviderReview] = {}
        self._audits: list[Audit] = []

    def review(
        self, entry: LockedProvider, audit: Audit, *, platforms: frozenset[Platform], standards: Standards
    ) -> ProviderReview:
        """Return the result of `review_provider`, cached where possible.

        Verdicts do not depend on line numbers or constraints, so the cache key omits them. An entry that changed since
        the base has its own history and is never cached.
        """
        if standards.has_base and not standards.kept(entry):
            return self._made(entry, audit, platforms, standards)
        hashes = tuple(hash_.hash for hash_ in entry.hashes)
        sides = tuple((side.name, side.commit, side.ref) for side in standards.sides)
        other_versions = (standards.in_run.get(entry.address), standards.seen.get(entry.address))
        context_key = (standards.policy, standards.approvals, standards.today, sides, other_versions)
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
        if key not in self._judged:
            self._audits.append(audit)  # keep it alive so that its id() is not reused
            self._judged[key] = self._made(entry, audit, platforms, standards)
        return _of_entry(self._judged[key], entry)

    def _made(
        self, entry: LockedProvider, audit: Audit, platforms: frozenset[Platform], standards: Standards
    ) -> ProviderReview:
        return review_provider(entry, audit, settings=self._settings, platforms=platforms, standards=standards)


def _of_entry(judged: ProviderReview, entry: LockedProvider) -> ProviderReview:
    if judged.entry is entry:
        return judged
    lines = first_lines(entry)
    rows = tuple(replace(row, line=lines.get(row.hash)) for row in judged.rows)
    return replace(judged, entry=entry, rows=rows)
