"""The list of sources, and the pane with the selected source's releases."""

from collections.abc import Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.message import Message
from textual.widgets.option_list import Option

from lockwarden.tui.sources.render import render_releases, render_source
from lockwarden.tui.sources.repository_view import RepositoryView
from lockwarden.tui.sources.summary import SourceKey, SourceRow
from lockwarden.tui.widgets.picker import VimList
from lockwarden.tui.widgets.prose_view import ProseView


class SourceList(VimList):
    """One line per source. The cursor stays on its source when an audit adds rows."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "open", "Select", show=False)]

    class Opened(Message):
        """The user pressed enter. `OptionSelected` is also sent for a click."""

    def __init__(self) -> None:
        super().__init__(id="sources", markup=False, compact=True)
        self.rows: Sequence[SourceRow] = ()
        self._name_width = 0

    @property
    def selected(self) -> SourceRow | None:
        if self.highlighted is None:
            return None
        return self.rows[self.highlighted]

    def show(self, rows: Sequence[SourceRow], name_width: int) -> None:
        index, before = self.highlighted or 0, self.selected
        self.rows, self._name_width = rows, name_width
        if len(rows) != self.option_count:
            self.set_options(Option("") for _ in rows)
            if rows:
                self.highlighted = min(index, len(rows) - 1)
        if before is not None:
            self.select(before.key)
        self.draw_rows()

    def select(self, key: SourceKey) -> None:
        for index, row in enumerate(self.rows):
            if row.key == key:
                self.highlighted = index

    def draw_rows(self) -> None:
        for index, row in enumerate(self.rows):
            has_cursor = self.has_focus and index == self.highlighted
            self.replace_option_prompt_at_index(index, render_source(row, self._name_width, is_selected=has_cursor))

    def watch_has_focus(self, _has_focus: bool) -> None:
        super().watch_has_focus(_has_focus)
        self.draw_rows()

    def action_open(self) -> None:
        self.post_message(self.Opened())


class ReleasePane(VerticalScroll):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll_down", "Down", show=False),
        Binding("k", "scroll_up", "Up", show=False),
    ]

    def __init__(self, repositories: RepositoryView) -> None:
        self._view = ProseView()
        super().__init__(self._view, repositories, id="releases")
        self._source: SourceKey | None = None

    def allow_focus(self) -> bool:
        """The tab key stops here only if there is something to scroll."""
        return self.max_scroll_y > 0

    def show(self, row: SourceRow | None) -> None:
        if row is None:
            self._view.show(lambda _: ())
            return
        self._view.show(lambda width: tuple(render_releases(row, width)))
        if row.key != self._source:
            self._source = row.key
            self.scroll_home(animate=False)
