"""Look up rows and detect those that changed since they were displayed, so that the user never decides blind."""

from collections.abc import Iterable, Sequence

from lockwarden.core.review.model.decisions import HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review


def build_hash_keys(provider: ProviderReview, rows: Sequence[HashRow]) -> tuple[HashKey, ...]:
    return tuple(HashKey.from_hash(provider.address, row.hash) for row in rows)


def find_hash_row(provider: ProviderReview, key: HashKey) -> HashRow | None:
    """Return the provider's row for `key`, or None."""
    if key.address != str(provider.address):
        return None
    return next((row for row in provider.rows if row.hash.text == key.hash), None)


def are_rows_unchanged(displayed: Review | None, current: Review, keys: Iterable[HashKey]) -> bool:
    """Return whether the hashes still have the status they had in the `displayed` review."""
    if displayed is None:
        return False
    before, after = (
        {str(provider.address): provider for provider in review.providers} for review in (displayed, current)
    )
    return all(_is_row_unchanged(before.get(key.address), after.get(key.address), key) for key in keys)


def _is_row_unchanged(before: ProviderReview | None, after: ProviderReview | None, key: HashKey) -> bool:
    return before is after or _get_row_state(before, key) == _get_row_state(after, key)


def _get_row_state(provider: ProviderReview | None, key: HashKey) -> tuple[object, ...] | None:
    """Return the fields that a decision depends on, or None if the row does not exist."""
    row = None if provider is None else find_hash_row(provider, key)
    if provider is None or row is None:
        return None
    return (provider.entry.version, provider.is_pending, provider.key_changed, row.locked, row.verdict, row.is_blocking)
