"""Option lists whose selection marks do not rely on colour: `(•)` for single and `[x]` for multiple choice."""

from collections.abc import Iterable
from typing import ClassVar, Literal

from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import OptionList
from textual.widgets.option_list import Option

from lockwarden.tui.widgets.line_list import ReverseVideoMixin

_MARKS = {(True, True): "(•)", (True, False): "( )", (False, True): "[x]", (False, False): "[ ]"}


class VimList(ReverseVideoMixin, OptionList):
    """An option list that also supports `j` and `k`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "cursor_down", "Down", show=False),
        Binding("k", "cursor_up", "Up", show=False),
    ]

    def _move_page(self, direction: Literal[-1, 1]) -> None:
        """Move by a page of options. Textual counts rendered lines, and crashes if the key precedes the first paint."""
        if self.option_count:
            page = max(1, self.scrollable_content_region.height)
            self.highlighted = max(0, min((self.highlighted or 0) + direction * page, self.option_count - 1))


class Picker(VimList):
    """Displays choices selected with Enter, Space or a click. The parent owns the selection."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("space", "select", "Choose", show=False)]

    def __init__(self, *, id: str, single: bool) -> None:  # noqa: A002
        super().__init__(id=id, markup=False, compact=True)
        self._single = single

    def show(self, choices: Iterable[tuple[str, Content, bool]]) -> None:
        """Show (ID, label, selected) choices, keeping the cursor position."""
        index = self.highlighted or 0
        self.set_options(
            Option(Content.assemble(_MARKS[self._single, selected], " ", label), id=name)
            for name, label, selected in choices
        )
        if self.option_count:
            self.highlighted = min(index, self.option_count - 1)
