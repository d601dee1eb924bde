"""Replace hints that recommend `lock` where `lock` would refuse to add the hashes."""

from collections.abc import Iterable, Sequence
from typing import Final, TypeVar

from msgspec.structs import replace

from lockwarden.core.coverage.chain import ChainVerdict
from lockwarden.core.coverage.outcomes import Coverage
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values import Action, Hint

_Cell = TypeVar("_Cell", Coverage, ChainVerdict)
_LOCK_ACTIONS: Final = frozenset(
    {
        Action.LOCK_HASHES,
        Action.LOCK_PLATFORM,
        Action.LOCK_PLATFORMS,
        Action.REPLACE_HASHES,
        Action.RESTORE_PLATFORMS,
        Action.REVIEW_AND_LOCK,
    }
)


def correct_hint(hint: str, rows: Sequence[HashRow]) -> str:
    """Return the hint, or the restriction's hint if this one recommends locking a restricted package."""
    if not isinstance(hint, Hint) or hint.action not in _LOCK_ACTIONS:
        return hint
    platform = hint.arguments.get("platform")
    for row in rows:
        if row.withheld and row.computed and row.restriction and platform in {None, *map(str, row.platforms)}:
            return row.restriction.hint
    return hint


def correct_cell_hints(cells: Iterable[_Cell], rows: Sequence[HashRow]) -> tuple[_Cell, ...]:
    """Apply `correct_hint` to each coverage result."""
    return tuple(replace(cell, hint=correct_hint(cell.hint, rows)) for cell in cells)
