"""The release list and the list of the selected row's roots, above the hashes and the reasons."""

from collections.abc import Hashable, Sequence
from pathlib import Path
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.message import Message

from lockwarden.tui.releases.render import Columns, measure_columns, render_row, render_variant
from lockwarden.tui.review.panes import ReviewPanes
from lockwarden.tui.state.releases import Roots, Row
from lockwarden.tui.widgets.line_list import LineList


class ReleaseList(LineList[Hashable]):
    """One line per change or release."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "open", "Hashes", show=False)]

    class RowChosen(Message):
        """The user moved to a row. `opened` is true if they asked to see its hashes."""

        def __init__(self, key: Hashable, *, opened: bool) -> None:
            super().__init__()
            self.key = key
            self.opened = opened

    def __init__(self) -> None:
        super().__init__(id="providers")
        self._rows: Sequence[Row] = ()
        self._by_key: dict[Hashable, Row] = {}
        self._layout: tuple[int, Columns] | None = None
        self._lines: dict[Hashable, Content] = {}

    def show(self, rows: Sequence[Row], selected: Hashable | None) -> None:
        if len(rows) != len(self._rows) or any(new is not old for new, old in zip(rows, self._rows, strict=True)):
            self._rows, self._by_key, self._layout = rows, {row.key: row for row in rows}, None
        self.show_entries(tuple(self._by_key), selected)

    @property
    def entry_height(self) -> int:
        return 1

    def render_entry(self, key: Hashable, width: int) -> Content:
        if self._layout is None or self._layout[0] != width:
            self._layout, self._lines = (width, measure_columns(self._rows, width)), {}
        if key not in self._lines:
            self._lines[key] = render_row(self._by_key[key], self._layout[1], width)
        return self._lines[key]

    def post_selection(self, key: Hashable, *, opened: bool) -> None:
        self.post_message(self.RowChosen(key, opened=opened))


class RootList(LineList[Path]):
    """One line for each set of roots with the same hashes, policy and result, keyed by its first lock file."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "open", "Open", show=False)]

    class RootsChosen(Message):
        """The user moved to a line. `opened` is true if they asked to see its lock files."""

        def __init__(self, path: Path, *, opened: bool) -> None:
            super().__init__()
            self.path = path
            self.opened = opened

    def __init__(self) -> None:
        super().__init__(id="roots")
        self._row: Row | None = None
        self._lines: dict[tuple[Path, int], Content] = {}

    def show(self, row: Row | None, selected: Roots | None) -> None:
        if row is not self._row:
            self._row, self._lines = row, {}
        keys = [variant.paths[0] for variant in row.variants] if row else []
        self.show_entries(keys, selected.paths[0] if selected else None)

    @property
    def entry_height(self) -> int:
        return 1

    def render_entry(self, key: Path, width: int) -> Content:
        if (key, width) not in self._lines:
            variant = self._row.find_variant(key) if self._row else None
            self._lines[key, width] = (
                render_variant(variant, self._row, width) if self._row and variant else Content("")
            )
        return self._lines[key, width]

    def post_selection(self, key: Path, *, opened: bool) -> None:
        self.post_message(self.RootsChosen(key, opened=opened))


class ReleasePanes(ReviewPanes):
    def compose_lists(self) -> ComposeResult:
        yield ReleaseList()
        yield RootList()
