"""The table of one provider's hashes, with as many columns as fit without horizontal scrolling."""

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
from lockwarden.core.review.signers.archive_signers import find_archive_signers
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.columns import PADDING, Column, ColumnName, choose_hash_columns
from lockwarden.tui.render.styles import DASH, STYLES, ColorRole, describe_decision, describe_row_verdict
from lockwarden.tui.render.text import escape_and_limit, shorten, shorten_hash
from lockwarden.tui.widgets.line_list import LineList

_CHANGE_SIGNS: Final = {Moved.ADDED: "+", Moved.REMOVED: "-"}
_Cell = tuple[str, str]
"""A cell's unescaped text and its style."""
_NO_VALUE: Final[_Cell] = (DASH, STYLES[ColorRole.MUTED])
_EMPTY: Final[_Cell] = ("", "")


class HashLine(Struct, frozen=True, kw_only=True):
    """The display data for one row."""

    key: HashKey
    row: HashRow
    decision: Decision
    explicit: bool
    """Whether the user made the decision."""
    marked: bool
    same_package: bool
    """Whether the previous row is for the same package, so the platform can be omitted."""
    waiting: bool
    archive_signers: tuple[str, ...] = ()
    """For an h1, the signers of the archive that it was computed from."""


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
        self._enabled_columns = columns
        self._lines: dict[HashKey, HashLine] = {}
        self._compared = False
        self._columns_cache: tuple[int, bool, tuple[Column, ...]] = (-1, False, ())
        self._row_cache: dict[HashKey, tuple[HashLine, int, bool, Content]] = {}
        """Each hash's last rendered row, with its inputs."""

    def show(self, lines: Sequence[HashLine], selected: HashKey | None, *, compared: bool = False) -> None:
        """Show the rows, keeping the scroll position and redrawing only changes.

        `compared` adds a column that shows which hashes were added or removed.
        """
        if compared != self._compared:
            self.refresh()
        self._lines, self._compared = {line.key: line for line in lines}, compared
        self._row_cache = {key: drawn for key, drawn in self._row_cache.items() if key in self._lines}
        self.show_entries(tuple(self._lines), selected)

    @property
    def entry_height(self) -> int:
        return 1

    def render_header(self, width: int) -> Content:
        columns = self._get_columns(width)
        return _render_row([(column.header, "") for column in columns], columns)

    def _get_columns(self, width: int) -> tuple[Column, ...]:
        """Return the cached column layout for a width."""
        if self._columns_cache[:2] != (width, self._compared):
            columns = choose_hash_columns(width, compared=self._compared, enabled=self._enabled_columns)
            self._columns_cache = (width, self._compared, columns)
        return self._columns_cache[2]

    def render_entry(self, key: HashKey, width: int) -> Content:
        line, cached = self._lines[key], self._row_cache.get(key)
        if cached is None or cached[1:3] != (width, self._compared) or cached[0] != line:
            columns = self._get_columns(width)
            content = _render_row([_build_cell(line, column) for column in columns], columns)
            self._row_cache[key] = cached = (line, width, self._compared, content)
        return cached[3]

    def post_selection(self, key: HashKey, *, opened: bool) -> None:
        self.post_message(self.HashOpened(key) if opened else self.HashMoved(key))


def _render_row(cells: Sequence[_Cell], columns: Sequence[Column]) -> Content:
    """Join the cells, padding each to its column's width."""
    text, spans = "", []
    for (value, style), column in zip(cells, columns, strict=True):
        escaped = escape_and_limit(value)
        start = len(text) + PADDING // 2
        if style:
            spans.append(Span(start, start + len(escaped), style))
        padding = PADDING + max(0, column.width - cell_len(escaped))
        text = f"{text}{' ' * (PADDING // 2)}{escaped}{' ' * (padding - PADDING // 2)}"
    return Content(text, spans)


def _build_cell(line: HashLine, column: Column) -> _Cell:
    row = line.row
    match column.name:
        case ColumnName.VERDICT:
            indicator, label = describe_row_verdict(row, waiting=line.waiting)
            return f"{indicator.glyph} {label}", indicator.style
        case ColumnName.CHANGE:
            return _build_change_cell(row.moved)
        case ColumnName.PLATFORM:
            return _build_platform_cell(line, column.width)
        case ColumnName.HASH:
            mark = "▸ " if line.marked else ""
            short_hash = shorten_hash(row.hash.text, column.width - len(mark))
            return mark + short_hash, "bold" if row.is_blocking or line.marked else ""
        case _ if line.waiting:
            return _EMPTY
        case ColumnName.SIGNED_BY if line.archive_signers:
            return f"via {line.archive_signers[0][-(8 if column.width >= 12 else 4) :]}", STYLES[ColorRole.MUTED]
        case ColumnName.SIGNED_BY:
            return _build_signers_cell(row, column.width)
        case ColumnName.REGISTRY:
            return _build_flag_cell(row.disposition.reported_by_registry)
        case ColumnName.LOCAL:
            return _build_flag_cell(row.disposition.verified_locally)
        case ColumnName.DECISION:
            label, color, bold = describe_decision(line.decision, row, explicit=line.explicit)
            return label, f"{STYLES[color]} {'bold' if bold else ''}".strip()


def _build_change_cell(moved: Moved | None) -> _Cell:
    if moved is None:
        return "", ""  # The usual dash would look like a removal.
    return _CHANGE_SIGNS[moved], STYLES[ColorRole.ACCENT if moved is Moved.ADDED else ColorRole.WARNING]


def _build_platform_cell(line: HashLine, width: int) -> _Cell:
    if line.same_package:
        return _EMPTY
    label = line.row.label
    platforms = line.row.platforms
    if len(label) > width and len(platforms) > 1:
        label = f"{shorten(str(min(platforms, key=by_popularity)), width - 3)} +{len(platforms) - 1}"
    return shorten(label, width), STYLES[ColorRole.MUTED if label and not platforms else ColorRole.PLAIN]


def _build_signers_cell(row: HashRow, width: int) -> _Cell:
    disposition = row.disposition
    ids = [key_id[-(16 if width >= 16 else 8) :] for key_id in sorted(disposition.signed_by_gpg_key_ids)]
    signers = [*ids, *(signer.short for signer in sorted(disposition.signed_otherwise_by))]
    if not signers:
        return _NO_VALUE
    suffix = f"+{len(signers) - 1}" if len(signers) > 1 else ""
    return signers[0][: width - len(suffix)] + suffix, ""


def _build_flag_cell(value: bool) -> _Cell:
    return ("✓", STYLES[ColorRole.SUCCESS]) if value else _NO_VALUE


def is_same_package(previous: HashRow | None, row: HashRow) -> bool:
    return (
        previous is not None and bool(row.package) and previous.package == row.package and previous.label == row.label
    )


def build_hash_lines(
    keys: Sequence[HashKey],
    rows: Sequence[HashRow],
    decisions: Sequence[tuple[Decision, bool]],
    marked: frozenset[HashKey],
    *,
    waiting: bool,
    all_rows: Sequence[HashRow] = (),
) -> tuple[HashLine, ...]:
    previous_rows: Sequence[HashRow | None] = (None, *rows)
    return tuple(
        HashLine(
            key=key,
            row=row,
            decision=decision,
            explicit=explicit,
            marked=key in marked,
            same_package=is_same_package(previous, row),
            waiting=waiting,
            archive_signers=find_archive_signers(row, all_rows),
        )
        for key, row, previous, (decision, explicit) in zip(keys, rows, previous_rows, decisions, strict=False)
    )
