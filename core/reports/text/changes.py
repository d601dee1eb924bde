"""Describe the base revision and the changes from it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.review.changes.kinds import Change
from lockwarden.core.review.changes.model import BaseSide

_DIGITS_OF_A_COMMIT: Final = 12


def base_name(sides: Sequence[BaseSide]) -> str:
    """Name the base revision, or both sides of a merge, with the full ref and short commit ID."""
    return " and ".join(f"{side.name} ({_in_full(side)}{side.commit[:_DIGITS_OF_A_COMMIT]})" for side in sides)


def _in_full(side: BaseSide) -> str:
    return f"{side.ref}, " if side.ref not in {"", side.name} else ""


def unreadable_line(side: BaseSide) -> str:
    return f"the lock file at {side.name} is unreadable, so it was not compared"


def lines_of_changes(changes: Sequence[Change]) -> Iterator[str]:
    """Yield each change with its severity, kind and hint."""
    for change in changes:
        yield f"{change.severity}: {change.kind.label}: {change.message}"
        if change.hint:
            yield f"  → {change.hint}"
