"""The list of what needs attention."""

from collections.abc import Callable, Hashable, Mapping
from itertools import islice
from typing import ClassVar, NamedTuple

from textual.binding import Binding, BindingType
from textual.content import Content
from textual.message import Message
from textual.timer import Timer

from lockwarden.tui.render.list_columns import Line, measure_line
from lockwarden.tui.render.listing import RowLayout
from lockwarden.tui.state.listing import Listing, Row
from lockwarden.tui.state.overview import Overview
from lockwarden.tui.state.sections import Section
from lockwarden.tui.widgets.line_list import LineList

_CURSOR = "▸"
_HEADING_STYLE = "bold $text-muted"
_FRAME_WIDTH = 3
"""The border and the scroll bar."""
_BATCH_INTERVAL = 0.01
"""The seconds between two batches of rows that are out of view, in which keys are handled."""


class LineKey(NamedTuple):
    """Identifies one of the screen lines of a row."""

    row: Hashable
    number: int = 0


class ReviewList(LineList[LineKey]):
    """Shows rows that take one or more lines. The cursor stops at the first line of each row except headings."""

    is_always_confirmed = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "screen.pane_left", "List", show=False, id="review.pane_left"),
        Binding("right", "screen.pane_right", "Details", show=False, id="review.pane_right"),
        Binding("enter", "open", "Unfold", show=False),
    ]

    class RowChosen(Message):
        """The user moved to a row. `opened` is true if they pressed enter on it or clicked it again."""

        def __init__(self, key: Hashable, *, opened: bool, clicked: bool = False) -> None:
            super().__init__()
            self.key = key
            self.opened = opened
            self.clicked = clicked

    class Scrolled(Message):
        """Other rows have become visible."""

    def __init__(self) -> None:
        super().__init__(id="list")
        self._inputs: tuple[Listing, Overview, Mapping[str, int]] | None = None
        self._selected: Hashable = None
        self._width_range: tuple[int, int] | None = None
        self._laid_out: tuple[Listing | None, int] = (None, 0)
        self._layout: RowLayout | None = None
        self._postponed: frozenset[Hashable] = frozenset()
        """The rows whose lines are only stand-ins."""
        self._batch_timer: Timer | None = None
        self._lines: dict[LineKey, Line] = {}
        self._contents: dict[tuple[Line, bool], Content] = {}

    def show(self, listing: Listing, overview: Overview, drifting: Mapping[str, int], selected: Hashable) -> None:
        self._inputs, self._selected = (listing, overview, drifting), selected
        self._update_lines()

    def _update_lines(self) -> None:
        if self._inputs is None:
            return
        listing, overview, drifting = self._inputs
        width = self.line_width if self.size.width else self.app.size.width
        if self._width_range is not None:
            width = self._width_range[1] - _FRAME_WIDTH
        if self._laid_out[0] is not listing or self._laid_out[1] != width or self._selected in self._postponed:
            self._laid_out = (listing, width)
            previous, is_beside = self._layout, self._width_range is not None
            self._layout = RowLayout(overview, width - len(_CURSOR), drifting, is_beside=is_beside)
            rows = self._layout.lay_out(listing.rows, previous, visible=self._list_near_rows(listing))
            self._lines = {}
            for row, lines in rows:
                if row.section is not None and listing.has_headings:
                    self._lines.setdefault(LineKey(row.section), ((row.section.value, _HEADING_STYLE),))
                self._lines.update((LineKey(row.key, number), line) for number, line in enumerate(lines))
            self._fit_to_content()
            self._postponed = frozenset(self._layout.postponed)
            self._schedule_batch()
        self.show_entries(tuple(self._lines), None if self._selected is None else LineKey(self._selected))

    def _list_near_rows(self, listing: Listing) -> set[Hashable]:
        """Return the rows that are in view, and those that scrolling to the selected one can bring into view."""
        height, top = self.app.size.height, self.scroll_offset.y
        selected = next((index for index, row in enumerate(listing.rows) if row.key == self._selected), 0)
        around_selected = listing.rows[max(0, selected - height) : selected + height]
        in_view = islice(self._lines, top, top + height)
        return {*(row.key for row in around_selected), *(key.row for key in in_view)}

    def _schedule_batch(self) -> None:
        if self._postponed and self._batch_timer is None:
            self._batch_timer = self.set_timer(_BATCH_INTERVAL, self._describe_batch)

    def _describe_batch(self) -> None:
        """The columns and the scroll bar depend on every row, so the rest is laid out without blocking the keys."""
        self._batch_timer = None
        if self._layout is None or not self._postponed:
            return
        self._layout.describe_batch()
        if self._layout.postponed:
            self._schedule_batch()
        else:
            self._laid_out = (None, 0)
            self._update_lines()
            self.post_message(self.Scrolled())

    def limit_width(self, width_range: tuple[int, int] | None) -> None:
        """Be as wide as the longest row, within the range. With None, the stylesheet decides."""
        if width_range != self._width_range:
            self._width_range, self._laid_out = width_range, (None, 0)
            self._update_lines()

    def _fit_to_content(self) -> None:
        if self._width_range is None:
            self.styles.width = None
            return
        narrowest, widest = self._width_range
        longest = max(map(measure_line, self._lines.values()), default=0)
        self.styles.width = min(widest, max(narrowest, longest + len(_CURSOR) + _FRAME_WIDTH))

    def on_resize(self) -> None:
        self._update_lines()
        self.post_message(self.Scrolled())

    def watch_scroll_y(self, old_value: float, new_value: float) -> None:
        super().watch_scroll_y(old_value, new_value)
        self.post_message(self.Scrolled())

    def count_hidden_rows(self, is_counted: Callable[[Row], bool]) -> tuple[int, int]:
        """Return the numbers of such rows that are scrolled out of view, above and below."""
        if self._inputs is None or not self.size.height:
            return 0, 0
        listing, top = self._inputs[0], self.scroll_offset.y
        visible = {key.row for key in islice(self._lines, top, top + self.scrollable_content_region.height)}
        earlier = {key.row for key in islice(self._lines, top)}
        hidden = [row.key for row in listing.selectable if is_counted(row) and row.key not in visible]
        above = sum(key in earlier for key in hidden)
        return above, len(hidden) - above

    @property
    def entry_height(self) -> int:
        return 1

    def can_select(self, key: LineKey) -> bool:
        if key.number or self._inputs is None or isinstance(key.row, Section):
            return False
        return not self._inputs[0].by_key[key.row].is_heading

    def get_owner(self, key: LineKey) -> LineKey:
        return LineKey(key.row)

    def render_entry(self, key: LineKey, width: int) -> Content:
        line, has_cursor = self._lines[key], key == self.cursor
        if (line, has_cursor) not in self._contents:
            if len(self._contents) > len(self._lines) + self.size.height:
                self._contents.clear()
            self._contents[line, has_cursor] = Content.assemble(_CURSOR if has_cursor else " ", *line)
        content = self._contents[line, has_cursor]
        return content if content.cell_length <= width else content.truncate(width, ellipsis=True)

    def handle_entry_click(self, key: LineKey) -> None:
        self.post_message(self.RowChosen(key.row, opened=key == self.cursor, clicked=True))

    def post_selection(self, key: LineKey, *, opened: bool) -> None:
        self.post_message(self.RowChosen(key.row, opened=opened))
