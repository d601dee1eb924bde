"""The table of one provider's hashes, with as many columns as fit without horizontal scrolling."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Final

from msgspec import Struct
from rich.cells import cell_len
from textual.binding import Binding, BindingType
from textual.content import Content, Span
from textual.message import Message

from lockwarden.core.audit.user_settings import COLUMNS
from lockwarden.core.review.decisions import Decision, HashKey
from lockwarden.core.review.rows import HashRow, Moved
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.columns import PADDING, Column, ColumnName, columns_for
from lockwarden.tui.render.styles import DASH, STYLES, Hue, of_decision, of_row
from lockwarden.tui.render.text import bounded, shorten, shorten_hash
from lockwarden.tui.state.filters import MOVES
from lockwarden.tui.widgets.line_list import LineList

_SHORT_HEADER: Final = "Signer"
"""Replaces "Signed by", the only header that can be wider than its column."""
_MOVES: Final = {moved: label for label, moved in MOVES.items()}
_Cell = tuple[str, str]
"""A cell's unescaped text and its style."""
_NOTHING: Final[_Cell] = (DASH, STYLES[Hue.QUIET])
_EMPTY: Final[_Cell] = ("", "")


class Line(Struct, frozen=True, kw_only=True):
    """The display data for one row."""

    key: HashKey
    row: HashRow
    decision: Decision
    made: bool
    """Whether the user made the decision."""
    marked: bool
    same_package: bool
    """Whether the previous row is for the same package, so the platform can be omitted."""
    waiting: bool


class HashTable(LineList[HashKey]):
    """A read-only view of hashes whose cursor tracks a hash rather than a row index."""

    has_header = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "screen.pane_left", "Providers", show=False, id="review.pane_left"),
        Binding("right", "screen.pane_right", "Hashes", show=False, id="review.pane_right"),
        Binding("enter", "open", "Open", show=False),
    ]

    class HashMoved(Message):
        """The user moved the cursor to a hash."""

        def __init__(self, key: HashKey) -> None:
            super().__init__()
            self.key = key

    class HashOpened(Message):
        """The user asked for a hash's details."""

        def __init__(self, key: HashKey) -> None:
            super().__init__()
            self.key = key

    def __init__(self, columns: tuple[str, ...] = COLUMNS) -> None:
        """`columns` lists the optional columns to show."""
        super().__init__(id="table")
        self._chosen = columns
        self._lines: dict[HashKey, Line] = {}
        self._compared = False
        self._fitting: tuple[int, bool, tuple[Column, ...]] = (-1, False, ())
        self._drawn: dict[HashKey, tuple[Line, int, bool, Content]] = {}
        """Each hash's last rendered row, with its inputs."""

    def show(self, lines: Sequence[Line], selected: HashKey | None, *, compared: bool = False) -> None:
        """Show the rows, keeping the scroll position and redrawing only changes.

        `compared` adds a column that shows which hashes were added or removed.
        """
        if compared != self._compared:
            self.refresh()
        self._lines, self._compared = {line.key: line for line in lines}, compared
        self._drawn = {key: drawn for key, drawn in self._drawn.items() if key in self._lines}
        self.show_entries(tuple(self._lines), selected)

    @property
    def entry_height(self) -> int:
        return 1

    def header(self, width: int) -> Content:
        columns = self._columns(width)
        return _row([(_named(column), "") for column in columns], columns)

    def _columns(self, width: int) -> tuple[Column, ...]:
        """Return the cached column layout for a width."""
        if self._fitting[:2] != (width, self._compared):
            columns = columns_for(width, compared=self._compared, chosen=self._chosen)
            self._fitting = (width, self._compared, columns)
        return self._fitting[2]

    def content_of(self, key: HashKey, width: int) -> Content:
        line, cached = self._lines[key], self._drawn.get(key)
        if cached is None or cached[1:3] != (width, self._compared) or cached[0] != line:
            columns = self._columns(width)
            content = _row([_cell(line, column) for column in columns], columns)
            self._drawn[key] = cached = (line, width, self._compared, content)
        return cached[3]

    def tell(self, key: HashKey, *, opened: bool) -> None:
        self.post_message(self.HashOpened(key) if opened else self.HashMoved(key))


def _row(cells: Sequence[_Cell], columns: Sequence[Column]) -> Content:
    """Join the cells, padding each to its column's width."""
    text, spans = "", []
    for (value, style), column in zip(cells, columns, strict=True):
        escaped = bounded(value)
        start = len(text) + PADDING // 2
        if style:
            spans.append(Span(start, start + len(escaped), style))
        padding = PADDING + max(0, column.width - cell_len(escaped))
        text = f"{text}{' ' * (PADDING // 2)}{escaped}{' ' * (padding - PADDING // 2)}"
    return Content(text, spans)


def _named(column: Column) -> str:
    return column.name.value if column.width >= len(column.name) else _SHORT_HEADER


def _cell(line: Line, column: Column) -> _Cell:
    row = line.row
    match column.name:
        case ColumnName.VERDICT:
            indicator, label = of_row(row, waiting=line.waiting)
            return f"{indicator.glyph} {label}", indicator.style
        case ColumnName.CHANGE:
            return _moved(row.moved)
        case ColumnName.PLATFORM:
            return _platform(line, column.width)
        case ColumnName.HASH:
            mark = "▸ " if line.marked else ""
            short_hash = shorten_hash(row.hash.text, column.width - len(mark))
            return mark + short_hash, "bold" if row.objects or line.marked else ""
        case _ if line.waiting:
            return _EMPTY
        case ColumnName.SIGNED_BY:
            return _signers(row, column.width)
        case ColumnName.REGISTRY:
            return _flag(row.disposition.reported_by_registry)
        case ColumnName.LOCAL:
            return _flag(row.disposition.verified_locally)
        case ColumnName.DECISION:
            label, color, bold = of_decision(line.decision, row, made=line.made)
            return label, f"{STYLES[color]} {'bold' if bold else ''}".strip()


def _moved(moved: Moved | None) -> _Cell:
    if moved is None:
        return _NOTHING
    return _MOVES[moved], STYLES[Hue.NEW if moved is Moved.ADDED else Hue.OPEN]


def _platform(line: Line, width: int) -> _Cell:
    if line.same_package:
        return _EMPTY
    label = line.row.label
    platforms = line.row.platforms
    if len(label) > width and len(platforms) > 1:
        label = f"{shorten(str(min(platforms, key=by_popularity)), width - 3)} +{len(platforms) - 1}"
    return shorten(label, width), STYLES[Hue.QUIET if label and not platforms else Hue.PLAIN]


def _signers(row: HashRow, width: int) -> _Cell:
    disposition = row.disposition
    ids = [key_id[-(16 if width >= 16 else 8) :] for key_id in sorted(disposition.signed_by_gpg_key_ids)]
    signers = [*ids, *(signer.short for signer in sorted(disposition.signed_otherwise_by))]
    if not signers:
        return _NOTHING
    suffix = f"+{len(signers) - 1}" if len(signers) > 1 else ""
    return signers[0][: width - len(suffix)] + suffix, ""


def _flag(claim: bool) -> _Cell:
    return ("✓", STYLES[Hue.GOOD]) if claim else _NOTHING


def same_package(above: HashRow | None, row: HashRow) -> bool:
    """Return True if two adjacent rows are hashes of the same package."""
    return above is not None and bool(row.package) and above.package == row.package and above.label == row.label


def lines_of(
    keys: Sequence[HashKey],
    rows: Sequence[HashRow],
    decisions: Sequence[tuple[Decision, bool]],
    marked: frozenset[HashKey],
    *,
    waiting: bool,
) -> tuple[Line, ...]:
    previous_rows: Sequence[HashRow | None] = (None, *rows)
    return tuple(
        Line(
            key=key,
            row=row,
            decision=decision,
            made=explicit,
            marked=key in marked,
            same_package=same_package(previous, row),
            waiting=waiting,
        )
        for key, row, previous, (decision, explicit) in zip(keys, rows, previous_rows, decisions, strict=False)
    )
