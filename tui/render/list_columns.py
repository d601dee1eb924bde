"""The columns of the review's list. They are chosen once for a section, and all its rows follow them."""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from enum import Enum, auto
from functools import lru_cache
from operator import itemgetter
from typing import Final, NamedTuple

from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.styles import MAJOR_STYLE
from lockwarden.tui.render.text import escape_and_limit, measure_width, shorten, shorten_start, wrap_whole

Line = tuple[tuple[str, str], ...]
"""Pieces of escaped text with their styles."""

GAP: Final = 2
_MAX_VERSIONS_END: Final = 50
_MAX_PROVIDER_WIDTH: Final = 30
_MAX_VERSION_WIDTH: Final = 10
"""A row that exceeds one of these three limits does not widen the column of every row."""
_MIN_SCOPE_WIDTH: Final = 22
"""A root's name is not shortened further than this to fit beside the versions."""
_MAX_LISTED_PROBLEMS: Final = 2


class Cells(NamedTuple):
    """The texts of a row that have a column, from left to right."""

    name: str
    indent: int = 0
    style: str = ""
    change: str = ""
    """Precedes the locked version, such as "5.80.0 → " or "new "."""
    version: str = ""
    scope: str = ""
    """The roots or providers of the row, such as "envs/prod" or "20 roots"."""
    short_scope: str = ""
    """A count, such as "1 root". A release without one always shows its scope."""


class Details(NamedTuple):
    """The texts after a row's cells."""

    tag: str = ""
    """Marks a major step."""
    problems: Sequence[str] = ()
    notes: Sequence[str] = ()
    members: str = ""
    """The names of the providers that a folded row stands for."""


class ScopeFormat(Enum):
    BESIDE = auto()
    BELOW = auto()
    COUNT = auto()
    NUMBER = auto()


class Columns(NamedTuple):
    width: int
    version_start: int
    scope_start: int
    count_width: int
    scope_format: ScopeFormat


def choose_columns(rows: Sequence[Cells], width: int) -> Columns:
    version_width = max((len(row.version) for row in rows if len(row.version) <= _MAX_VERSION_WIDTH), default=0)
    # A long name must not take the room for the other rows' problems, so it sets the column only if all are long.
    short_rows = [row for row in rows if not row.version or len(row.name) <= _MAX_PROVIDER_WIDTH]
    ends = {_measure_before_version(row) + version_width for row in short_rows or rows}
    limit = min(width, _MAX_VERSIONS_END)
    scope_format, gap, scope_width = _choose_scope_format(rows, room=width - GAP - _find_widest(ends, limit))

    limit = min(limit, width - gap - scope_width)
    # The versions move below a long name, where the old version still needs its room.
    ends_below = (row.indent + len(row.change) + version_width for row in rows)
    end = max([_find_widest(ends, limit), *ends_below])
    end = min(end + bool(version_width), limit)  # The versions get a second space before them if there is room.
    count_width = min(scope_width, max((len(row.short_scope) for row in rows), default=0))
    return Columns(width, end - version_width, end + gap, count_width, scope_format)


def _measure_before_version(cells: Cells) -> int:
    name_end = cells.indent + measure_width(cells.name)
    if not cells.version:
        return name_end
    return name_end + 1 + len(cells.change)


def _find_widest(widths: Iterable[int], limit: int) -> int:
    return max((width for width in widths if width <= limit), default=limit)


def _choose_scope_format(rows: Sequence[Cells], room: int) -> tuple[ScopeFormat, int, int]:
    """Return the most detailed format that fits beside every name, with the gap and the width that it needs."""
    scope_width = min(max((measure_width(row.scope or row.short_scope) for row in rows), default=0), _MIN_SCOPE_WIDTH)
    if 0 < scope_width <= room:
        return ScopeFormat.BESIDE, GAP, scope_width
    # A change has few releases, so each can take two lines. Any other section can be long.
    if not scope_width or any(row.change for row in rows):
        return ScopeFormat.BELOW, 0, 0
    count = max((row.short_scope for row in rows), key=len)
    if len(count) <= room:
        return ScopeFormat.COUNT, GAP, len(count)
    return ScopeFormat.NUMBER, 1, len(_abbreviate_count(count))


def _abbreviate_count(count: str) -> str:
    return count and f"({count.partition(' ')[0]})"


@lru_cache(maxsize=10_000)
def lay_out_cells(cells: Cells, columns: Columns) -> tuple[Line, ...]:
    """Return the lines without their indentation."""
    available, scope_start = columns.width - cells.indent, columns.scope_start - cells.indent
    # A shortened name could hide a look-alike.
    lines: list[Line] = [((part, cells.style),) for part in wrap_whole(cells.name, available)]
    scope: Line = ((shorten(cells.scope, available), QUIET),)
    beside = _format_scope(cells, columns.scope_format)

    if cells.version:
        start, versions = _lay_out_versions(cells, columns)
        if measure_line(lines[-1]) >= start:
            unaligned = _join_unaligned(lines[-1], versions, beside)
            shows_scope = bool(beside) or not cells.scope
            if shows_scope and measure_line(unaligned) <= available:
                return *lines[:-1], unaligned
            # Below a long name, its column is free for the roots.
            if not beside and measure_line(scope) + GAP <= start:
                return *lines, append_at(scope, start, versions)
            lines.append(())
        lines[-1] = append_at(lines[-1], start, versions)
    if beside and measure_line(lines[-1]) < scope_start <= available - measure_width(beside):
        lines[-1] = append_at(lines[-1], scope_start, ((escape_and_limit(beside).ljust(columns.count_width), QUIET),))
    elif cells.version and cells.scope:
        lines.append(scope)
    return tuple(lines)


def _join_unaligned(name: Line, versions: Line, scope: str) -> Line:
    """A long name pushes its own versions and scope to the right."""
    line = *name, (" ", ""), *versions
    if not scope:
        return line
    return *line, (" " * GAP, ""), (escape_and_limit(scope), QUIET)


def _format_scope(cells: Cells, scope_format: ScopeFormat) -> str:
    """Return the text for the scope's column."""
    if scope_format is ScopeFormat.BESIDE:
        return cells.scope or cells.short_scope
    if scope_format is ScopeFormat.COUNT:
        return cells.short_scope
    if scope_format is ScopeFormat.NUMBER:
        return _abbreviate_count(cells.short_scope)
    return ""


def _lay_out_versions(cells: Cells, columns: Columns) -> tuple[int, Line]:
    """Return where the change starts, and the change with the locked version."""
    available = columns.width - cells.indent
    version = shorten(cells.version, available)
    version_start = max(0, min(columns.version_start - cells.indent, available - len(version)))
    change = shorten_start(cells.change, version_start)
    return version_start - len(change), ((change, "" if "→" in change else QUIET), (version, ""))


class Extent(NamedTuple):
    has_problem: bool
    cells_end: int
    details_width: int


def align_details(extents: Mapping[Hashable, Extent], width: int) -> dict[Hashable, int]:
    """Return where each row's details start, if they fit. A column is added only for those that fit in no other."""
    columns: set[int] = set()
    starts = {}
    # Problems choose first, so that a note cannot split their column.
    for key, (_, end, needed) in sorted(extents.items(), key=itemgetter(1), reverse=True):
        if end + GAP + needed <= width:
            starts[key] = min((start for start in columns if end + GAP <= start <= width - needed), default=end + GAP)
            columns.add(starts[key])
    return starts


def join_details(details: Details, problem_style: str) -> Line:
    segments: list[tuple[str, str]] = []
    if details.tag:
        segments += ((" " * GAP, ""), (details.tag, MAJOR_STYLE))
    if details.problems:
        segments += ((" " * GAP, ""), (escape_and_limit(", ".join(details.problems)), problem_style))
    if details.notes:
        separator = ", " if details.problems else " " * GAP
        segments += ((separator, QUIET), (", ".join(details.notes), QUIET))
    if details.members:
        segments += ((" " * GAP, ""), (escape_and_limit(details.members), QUIET))
    return tuple(segments[1:])


def stack_details(details: Details, problem_style: str, width: int) -> list[Line]:
    """Start a line for the tag, for each problem and for the notes."""
    problems = list(details.problems)
    if len(problems) > _MAX_LISTED_PROBLEMS:
        problems[1:] = [f"and {len(problems) - 1} more findings"]
    texts = [(details.tag, MAJOR_STYLE)]
    texts += ((problem, problem_style) for problem in problems)
    texts += ((", ".join(details.notes), QUIET), (details.members, QUIET))
    return [((part, style),) for text, style in texts if text for part in wrap_whole(text, width)]


def append_at(line: Line, start: int, rest: Line) -> Line:
    return *line, (" " * (start - measure_line(line)), ""), *rest


@lru_cache(maxsize=10_000)
def measure_line(line: Line) -> int:
    return sum(measure_width(text) for text, _ in line)
