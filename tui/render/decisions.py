"""Describe the effect of a decision in one line."""

from collections import Counter
from typing import Final

from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import shorten_hash

_HASH_WIDTH: Final = 18
"""Leaves room for the provider name on a narrow terminal."""


def describe_decision_step(before: Decisions, after: Decisions, review: Review) -> str:
    """Describe the difference between two sets of decisions."""
    changed = {key: decision for key, decision in after.current.items() if before.get(key) is not decision}
    if len(changed) == 1:
        ((key, decision),) = changed.items()
        subject = f"{shorten_hash(key.hash, _HASH_WIDTH)} of {_get_provider_name(key, review)}"
        return f"leave {subject} undecided" if decision is Decision.UNDECIDED else f"{decision} {subject}"
    counts = Counter(changed.values())
    parts = [
        f"{decision} {format_count(counts[decision], 'hash', 'hashes')}" for decision in Decision if counts[decision]
    ]
    owners = dict.fromkeys(_get_provider_name(key, review) for key in changed)
    scope = next(iter(owners)) if len(owners) == 1 else format_count(len(owners), "provider")
    return f"{', '.join(parts)} of {scope}"


def _get_provider_name(key: HashKey, review: Review) -> str:
    """Return the provider's name, even if it is no longer in the lock file."""
    addresses = (provider.address for provider in review.providers if str(provider.address) == key.address)
    return next((format_provider_name(address) for address in addresses), key.address)
