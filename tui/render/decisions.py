"""Describe the effect of a decision in one line."""

from __future__ import annotations

from collections import Counter
from typing import Final

from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.text import shorten_hash

_HASH: Final = 18
"""Leaves room for the provider name on a narrow terminal."""


def step_in_words(before: Decisions, after: Decisions, review: Review) -> str:
    """Describe the difference between two sets of decisions."""
    changed = {key: decision for key, decision in after.made.items() if before.of(key) is not decision}
    if len(changed) == 1:
        ((key, decision),) = changed.items()
        subject = f"{shorten_hash(key.hash, _HASH)} of {_owner(key, review)}"
        return f"leave {subject} undecided" if decision is Decision.UNDECIDED else f"{decision} {subject}"
    counts = Counter(changed.values())
    parts = [f"{decision} {counted(counts[decision], 'hash', 'hashes')}" for decision in Decision if counts[decision]]
    owners = dict.fromkeys(_owner(key, review) for key in changed)
    scope = next(iter(owners)) if len(owners) == 1 else counted(len(owners), "provider")
    return f"{', '.join(parts)} of {scope}"


def _owner(key: HashKey, review: Review) -> str:
    """Return the provider's name, even if it is no longer in the lock file."""
    addresses = (provider.address for provider in review.providers if str(provider.address) == key.address)
    return next((provider_name(address) for address in addresses), key.address)
