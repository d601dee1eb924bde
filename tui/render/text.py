"""Escape and truncate untrusted text for display.

Addresses, hashes, constraints, user IDs, server messages and file names may contain control sequences, markup,
bidirectional overrides or invisible characters. `escape_controls` makes these visible, and `render_plain` stops widgets
from parsing markup. Escaped values are for display only and are never compared or written.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import accumulate
from typing import Final

from rich.cells import cell_len
from textual.content import Content

from lockwarden.core.values.printable import reveal

MAX_SHOWN: Final = 4000
"""The maximum number of characters shown per value. Reports contain the full value."""


def bounded(value: str) -> str:
    """Escape the value and replace anything beyond the length limit with a count."""
    if len(value) <= MAX_SHOWN:
        return reveal(value)
    return f"{reveal(value[:MAX_SHOWN])}… ({len(value) - MAX_SHOWN} more characters)"


def plain(value: str, style: str = "") -> Content:
    """Return the escaped value as styled content, without parsing markup."""
    return Content.styled(bounded(value), style)


def shorten(value: str, width: int) -> str:
    """Escape the value and truncate its end to fit `width` cells, adding an ellipsis."""
    escaped = bounded(value)
    if cell_len(escaped) <= width:
        return escaped
    return f"{escaped[: _fitting(escaped, width - 1)]}…" if width > 0 else ""


def shorten_start(value: str, width: int) -> str:
    """Escape the value and truncate its start, for paths whose end matters most."""
    escaped = bounded(value)
    if cell_len(escaped) <= width:
        return escaped
    cut = len(escaped) - _fitting(reversed(escaped), width - 1)
    return f"…{escaped[cut:]}" if width > 0 else ""


def shorten_middle(value: str, width: int) -> str:
    """Escape the value and truncate its middle, keeping both ends."""
    escaped = bounded(value)
    if cell_len(escaped) <= width:
        return escaped
    available = max(0, width - 1)
    end = len(escaped) - _fitting(reversed(escaped), available - available // 3)
    return f"{escaped[: _fitting(escaped, available // 3)]}…{escaped[end:]}" if width > 0 else ""


def _fitting(chars: Iterable[str], width: int) -> int:
    """Return how many characters fit in `width` cells."""
    return sum(1 for used in accumulate(cell_len(char) for char in chars) if used <= width)


def shorten_hash(text: str, width: int) -> str:
    """Truncate a hash in the middle so that both ends can be compared, or at the end if space is tight."""
    escaped = bounded(text)
    if cell_len(escaped) <= width:
        return escaped
    tail = min(6, (width - 10) // 3)
    if tail < 2 or not escaped.isascii():
        return shorten(text, width)
    return f"{escaped[: width - tail - 1]}…{escaped[-tail:]}"


def cells(value: str) -> int:
    """Return the width of the escaped value in cells."""
    return cell_len(bounded(value))


def lines(*rows: Content) -> Content:
    return Content("\n").join(rows)


def spaced(*parts: Content, gap: int = 2) -> Content:
    """Join the non-empty parts with `gap` spaces."""
    return Content(" " * gap).join([part for part in parts if part])
