"""The list of a mirror's packages."""

from collections.abc import Sequence
from typing import Final

from textual import events
from textual.content import Content

from lockwarden.tui.widgets.picker import VimList

_CHECK_BOX_WIDTH: Final = len("[x]")
_BORDER_LINES: Final = 2
_MIN_HEIGHT: Final = 4


class PackageList(VimList):
    def show(self, rows: Sequence[Content]) -> None:
        if len(rows) != self.option_count:
            self._limit_height(len(rows) + _BORDER_LINES)
            self.set_options(rows).highlighted = 0
            return
        for index, row in enumerate(rows):
            shown = self.get_option_at_index(index).prompt
            if not (isinstance(shown, Content) and shown.is_same(row)):
                self.replace_option_prompt_at_index(index, row)

    def _limit_height(self, height: int) -> None:
        """A short list takes no spare lines, so that the details follow its last row."""
        self.styles.min_height, self.styles.max_height = min(height, _MIN_HEIGHT), height

    def on_resize(self) -> None:
        """A selection can add a line below the list, which must not hide the cursor's row."""
        self.scroll_to_highlight()

    def on_click(self, event: events.Click) -> None:
        """A click shows a package's details. Only a click on its check box selects it."""
        event.prevent_default()
        index, offset = event.style.meta.get("option"), event.get_content_offset(self)
        if index is None or offset is None:
            return
        self.highlighted = index
        if offset.x < _CHECK_BOX_WIDTH:
            self.action_select()
