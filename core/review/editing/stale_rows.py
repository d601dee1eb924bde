"""Look up rows and detect those that changed since they were displayed, so that the user never decides blind."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow


def keys_of(provider: ProviderReview, rows: Sequence[HashRow]) -> tuple[HashKey, ...]:
    return tuple(HashKey.of(provider.address, row.hash) for row in rows)


def row_of(provider: ProviderReview, key: HashKey) -> HashRow | None:
    """Return the provider's row for `key`, or None."""
    if key.address != str(provider.address):
        return None
    return next((row for row in provider.rows if row.hash.text == key.hash), None)


def as_seen(seen: Review | None, now: Review, keys: Iterable[HashKey]) -> bool:
    """Return whether the hashes still have the status they had in the `displayed` review."""
    if seen is None:
        return False
    before, after = ({str(provider.address): provider for provider in review.providers} for review in (seen, now))
    return all(_alike(before.get(key.address), after.get(key.address), key) for key in keys)


def _alike(before: ProviderReview | None, after: ProviderReview | None, key: HashKey) -> bool:
    return before is after or _decided_by(before, key) == _decided_by(after, key)


def _decided_by(provider: ProviderReview | None, key: HashKey) -> tuple[object, ...] | None:
    """Return the fields that a decision depends on, or None if the row does not exist."""
    row = None if provider is None else row_of(provider, key)
    if provider is None or row is None:
        return None
    return (provider.entry.version, provider.waiting, provider.alarmed, row.locked, row.verdict, row.objects)
