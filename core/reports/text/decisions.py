"""List the decisions made in the TUI that are not saved yet."""

from __future__ import annotations

from collections.abc import Iterator

from lockwarden.core.review.editing.writing import unwritten
from lockwarden.core.review.review import Review


def decided(review: Review) -> Iterator[tuple[str, str, str]]:
    """Yield `(decision, hash, provider and version)` for each unsaved decision."""
    for provider, row, decision in unwritten(review):
        yield str(decision), row.hash.text, f"{provider.address} {provider.entry.version}"
