"""Escape and truncate untrusted text for display.

Addresses, hashes, constraints, user IDs, server messages and file names may contain control sequences, markup,
bidirectional overrides or invisible characters. `escape_controls` makes these visible, and `render_plain` stops widgets
from parsing markup. Escaped values are for display only and are never compared or written.
"""

from itertools import accumulate
from pathlib import Path
from typing import Final

from rich.cells import cell_len
from textual.content import Content

from lockwarden.core.values.text.printable import escape_controls

MAX_DISPLAY_LENGTH: Final = 4000
"""The maximum number of characters shown per value. Reports contain the full value."""


def escape_and_limit(value: str) -> str:
    """Escape the value and replace anything beyond the length limit with a count."""
    if len(value) <= MAX_DISPLAY_LENGTH:
        return escape_controls(value)
    return f"{escape_controls(value[:MAX_DISPLAY_LENGTH])}… ({len(value) - MAX_DISPLAY_LENGTH} more characters)"


def render_plain(value: str, style: str = "") -> Content:
    """Return the escaped value as styled content, without parsing markup."""
    return Content.styled(escape_and_limit(value), style)


def shorten(value: str, width: int) -> str:
    """Escape the value and truncate its end to fit `width` cells, adding an ellipsis."""
    escaped = escape_and_limit(value)
    if cell_len(escaped) <= width:
        return escaped
    return f"{escaped[: _count_fitting(escaped, width - 1)]}…" if width > 0 else ""


def shorten_start(value: str, width: int) -> str:
    """Escape the value and truncate its start, for paths whose end matters most."""
    escaped = escape_and_limit(value)
    if cell_len(escaped) <= width:
        return escaped
    cut = len(escaped) - _count_fitting(escaped[::-1], width - 1)
    return f"…{escaped[cut:]}" if width > 0 else ""


def shorten_middle(value: str, width: int) -> str:
    """Escape the value and truncate its middle, keeping both ends."""
    escaped = escape_and_limit(value)
    if cell_len(escaped) <= width:
        return escaped
    available = max(0, width - 1)
    end = len(escaped) - _count_fitting(escaped[::-1], available - available // 3)
    return f"{escaped[: _count_fitting(escaped, available // 3)]}…{escaped[end:]}" if width > 0 else ""


def wrap_whole(value: str, width: int) -> list[str]:
    """Escape the value and split it into lines, without losing any of it. A name is split only if it is too long."""
    rest, lines = escape_and_limit(value), []
    while measure_width(rest) > max(1, width):
        end = max(1, _count_fitting(rest, width))
        # A space may be just past the end of the line, because it is dropped.
        breaks = (rest.rfind(": ", 0, end + 1), rest.rfind(" ", 0, end + 1), rest.rfind("/", 0, end))
        end = next((index + 1 for index in breaks if index > 0), end)
        lines.append(rest[:end].rstrip())
        rest = rest[end:].lstrip()
    return [*lines, rest] if rest else lines


def _count_fitting(text: str, width: int) -> int:
    """Return how many characters fit in `width` cells."""
    has_one_cell_each = text.isascii() and text.isprintable()
    if has_one_cell_each:
        return max(0, min(len(text), width))
    return sum(1 for used in accumulate(cell_len(char) for char in text) if used <= width)


def shorten_hash(text: str, width: int) -> str:
    """Truncate a hash in the middle so that both ends can be compared, or at the end if space is tight."""
    escaped = escape_and_limit(text)
    if cell_len(escaped) <= width:
        return escaped
    tail = min(6, (width - 10) // 3)
    if tail < 2 or not escaped.isascii():
        return shorten(text, width)
    return f"{escaped[: width - tail - 1]}…{escaped[-tail:]}"


def measure_width(value: str) -> int:
    """Return the width of the escaped value in cells."""
    text = value.replace("…", ".")  # A long list has thousands of shortened names, and `cell_len` is slow.
    is_plain = text.isascii() and text.isprintable() and len(text) <= MAX_DISPLAY_LENGTH
    if is_plain:
        return len(value)
    return cell_len(escape_and_limit(value))


def join_lines(*rows: Content) -> Content:
    return Content("\n").join(rows)


def join_spaced(*parts: Content, gap: int = 2) -> Content:
    """Join the non-empty parts with `gap` spaces."""
    return Content(" " * gap).join([part for part in parts if part])


def format_relative_path(path: Path) -> str:
    """Return the path relative to the working directory if it is inside it."""
    try:
        directory = Path.cwd()
    except FileNotFoundError:  # A branch switch has removed it.
        return str(path)
    return str(path.relative_to(directory) if directory in path.parents else path)
