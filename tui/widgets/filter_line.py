"""The filter input with its match count, visible while it is focused or active.

Errors get a separate line so that suggestions remain readable on narrow screens.
"""

from typing import ClassVar, Final

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.getters import query_one
from textual.widgets import Input, Label, Static

from lockwarden.tui.widgets.drawing import update_if_changed
from lockwarden.tui.widgets.line_input import LineInput

EMPTY: Final = Content("")


class FilterInput(LineInput):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "submit", "Keep filter", show=False),
        Binding("down", "leave", show=False),
    ]

    async def action_leave(self) -> None:
        """Do what enter does. A second key for `submit` would replace enter in the footer."""
        await self.action_submit()


class FilterLine(Vertical):
    """Displays a filter. The screen interprets it by handling the `Input` messages."""

    DEFAULT_CSS = """
    FilterLine {
        height: auto;
        padding: 0 1;
        display: none;

        Horizontal {
            height: 1;
        }

        Label {
            width: auto;
            color: $text-accent;
        }

        Input {
            width: 1fr;
        }

        #filter-summary {
            width: auto;
            color: $text-muted;
        }

        #filter-problem {
            color: $text-warning;
            display: none;
        }
    }
    """

    _input = query_one("#filter", Input)
    _summary = query_one("#filter-summary", Static)
    _problem = query_one("#filter-problem", Static)

    def __init__(self, placeholder: str) -> None:
        super().__init__(id="filter-line")
        self._placeholder = placeholder

    def compose(self) -> ComposeResult:
        with Horizontal():
            yield Label("/ ")
            yield FilterInput(id="filter", placeholder=self._placeholder, compact=True)
            yield Static(id="filter-summary", markup=False)
        yield Static(id="filter-problem", markup=False)

    def on_mount(self) -> None:
        self._input.cursor_blink = False

    def open(self) -> None:
        """Show and focus the input immediately, so that it receives the next key."""
        self.display = True
        self.screen.set_focus(self._input)

    def clear(self) -> None:
        """Clear the input without posting `Input.Changed`."""
        with self.prevent(Input.Changed):
            self._input.value = ""

    def set_shown(self, *, shown: bool) -> None:
        self.display = shown

    def show(self, text: str, summary: Content, problem: Content = EMPTY) -> None:
        """Show a filter with its summary and error, without overwriting text that is being typed."""
        typing = self._input.has_focus
        self.set_shown(shown=typing or bool(text))
        if not typing and self._input.value.strip() != text:
            with self.prevent(Input.Changed):
                self._input.value = text
        update_if_changed(self._summary, summary)
        update_if_changed(self._problem, problem)
        self._problem.display = bool(problem)
