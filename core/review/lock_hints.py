"""Replace hints that recommend `lock` where `lock` would refuse to add the hashes."""

from collections.abc import Iterable, Sequence
from typing import TypeVar

from msgspec.structs import replace

from lockwarden.core.coverage.chain import ChainVerdict
from lockwarden.core.coverage.outcomes import Coverage
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.values import Hint
from lockwarden.core.values.hints import LOCK_ACTIONS

_Cell = TypeVar("_Cell", Coverage, ChainVerdict)


def correct_hint(hint: str, rows: Sequence[HashRow]) -> str:
    """Return the hint, or the restriction's hint if this one recommends locking a restricted package."""
    if not isinstance(hint, Hint) or hint.action not in LOCK_ACTIONS:
        return hint
    platform = hint.arguments.get("platform")
    hints = (explain_withheld(row) for row in rows if platform in {None, *map(str, row.platforms)})
    return next(filter(None, hints), hint)


def explain_withheld(row: HashRow) -> str:
    """Return the hint for a package that plain `lock` does not add, or an empty string for any other row."""
    for reason in row.reasons:
        if reason.kind is ReasonKind.OWN_BUILD:
            return reason.text
    if row.withheld and row.computed and row.restriction:
        return row.restriction.hint
    return ""


def correct_cell_hints(cells: Iterable[_Cell], rows: Sequence[HashRow]) -> tuple[_Cell, ...]:
    """Apply `correct_hint` to each coverage result."""
    return tuple(replace(cell, hint=correct_hint(cell.hint, rows)) for cell in cells)
