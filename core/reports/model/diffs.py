"""Compute unified diffs with visible line endings."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from enum import StrEnum
from typing import Final

from msgspec import Struct

_MANY: Final = 4_000
"""Above this combined line count difflib takes seconds, because its cost is lines times changes."""
_LINE_END = re.compile(rb"\r\n|\n|\r")


class Sign(StrEnum):
    """The kind of a diff line."""

    FILE = "="
    """A file header."""
    PLACE = "@"
    SAME = " "
    ADDED = "+"
    REMOVED = "-"


class DiffLine(Struct, frozen=True):
    """A diff line. The text is verbatim, except that unusual line endings are made visible."""

    sign: Sign
    text: str


def difference(before: bytes, after: bytes, *, around: int = 3) -> tuple[DiffLine, ...]:
    """Return the unified diff, which is empty for equal inputs.

    Invalid UTF-8 becomes lone surrogates, which the TUI escapes. CR, CRLF and a missing final newline are shown,
    because they are part of what gets written.
    """
    return tuple(_difference(before, after, around))


def difference_of_files(files: Iterable[tuple[str, bytes, bytes]]) -> tuple[DiffLine, ...]:
    """Return the diff of each changed file under a file header."""
    lines: list[DiffLine] = []
    for name, before, after in files:
        if diff := difference(before, after):
            lines += (DiffLine(Sign.FILE, name), *diff)
    return tuple(lines)


def _difference(before: bytes, after: bytes, around: int) -> Iterator[DiffLine]:
    import difflib  # few commands need it

    old, new = _lines(before), _lines(after)
    if len(old) + len(new) > _MANY:
        from lockwarden.core.reports.model.large_diffs import unified

        yield from (DiffLine(Sign(sign), text) for sign, text in unified(old, new, around))
        return
    for line in list(difflib.unified_diff(old, new, n=around, lineterm=""))[2:]:
        sign, text = line[:1], line[1:]
        if sign == "@":
            yield DiffLine(Sign.PLACE, f"@{text}")
        else:
            yield DiffLine(Sign(sign), text)


def _lines(data: bytes) -> list[str]:
    """Split into lines, marking every line ending other than LF."""
    lines = []
    start = 0
    for match in _LINE_END.finditer(data):
        lines.append(_text(data[start : match.start()]) + {b"\n": "", b"\r\n": "␍␊", b"\r": "␍"}[match.group()])
        start = match.end()
    if start < len(data):
        lines.append(_text(data[start:]) + " (no newline at end of file)")
    return lines


def _text(line: bytes) -> str:
    return line.decode("utf-8", errors="surrogateescape")
