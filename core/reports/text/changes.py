"""Describe the base revision and the changes from it."""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.review.changes.kinds import Change
from lockwarden.core.review.changes.model import BaseSide

_COMMIT_DIGITS: Final = 12


def describe_base(sides: Sequence[BaseSide]) -> str:
    """Name the base revision, or both sides of a merge, with the full ref and short commit ID."""
    return " and ".join(map(_describe_side, sides))


def _describe_side(side: BaseSide) -> str:
    commit = side.commit[:_COMMIT_DIGITS]
    if side.name == side.commit:
        return commit
    # A tag can have the name of a branch, so show which ref was meant.
    if side.ref not in {"", side.name}:
        return f"{side.name} ({side.ref}, {commit})"
    return f"{side.name} ({commit})"


def describe_unreadable_base(side: BaseSide) -> str:
    return f"the lock file at {side.name} is unreadable, so it was not compared"


def format_changes(changes: Sequence[Change]) -> Iterator[str]:
    """Yield each change with its severity, kind and hint."""
    for change in changes:
        yield f"{change.severity}: {change.kind.label}: {change.message}"
        if change.hint:
            yield f"  → {change.hint}"
