"""Preview a file's diff and optionally confirm the write."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.screen import Screen
from textual.widgets import Button

from lockwarden.core.reports.model.diffs import DiffLine, Sign
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.prose import QUIET, hanging
from lockwarden.tui.render.text import lines, plain
from lockwarden.tui.screens.bindings import help_key
from lockwarden.tui.widgets.footer import KeyLine
from lockwarden.tui.widgets.prose_view import ProseView

_STYLES: Final = {
    Sign.FILE: "bold",
    Sign.PLACE: "$text-primary",
    Sign.SAME: QUIET,
    Sign.ADDED: "$text-success",
    Sign.REMOVED: "$text-error",
}
CHANGED_MEANWHILE: Final = "the results changed, so nothing was written; review the diff again"
MAX_LINES: Final = 5000
"""The maximum number of diff lines to draw. The rest are counted."""


class FileDiffScreen(Screen[bool]):
    """Returns True if the user confirms the write."""

    CSS_PATH = "file_diff.tcss"
    AGREED: ClassVar[str] = "Write"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll(1)", "Down", show=False, id="diff.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="diff.up"),
        Binding("down", "scroll(1)", "Down", show=False, id="diff.down"),
        Binding("up", "scroll(-1)", "Up", show=False, id="diff.up"),
        Binding("pagedown", "scroll(10)", "Down", show=False, id="diff.page_down"),
        Binding("pageup", "scroll(-10)", "Up", show=False, id="diff.page_up"),
        Binding("left,h", "app.focus_previous", "Previous", show=False, id="diff.previous"),
        Binding("right,l", "app.focus_next", "Next", show=False, id="diff.next"),
        help_key("diff"),
        Binding("escape,q", "close", "Back", id="diff.close", tooltip="Go back without writing"),
    ]

    def __init__(
        self,
        difference: tuple[DiffLine, ...],
        *,
        title: str,
        notes: tuple[str, ...] = (),
        writing: bool = True,
    ) -> None:
        """`notes` are shown above the diff."""
        super().__init__()
        self._title = title
        self._notes = notes
        self._writing = writing
        self._difference = difference

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="summary", can_focus=False):
            yield ProseView()
        with VerticalScroll(id="diff", can_focus=False):
            yield ProseView()
        if self._writing:
            with Horizontal(id="answers"):
                yield Button("Cancel", id="cancel")
                yield Button(self.AGREED, id="write")
        yield KeyLine()

    def on_mount(self) -> None:
        """Show the diff and focus Cancel. Lines are wrapped because truncation could hide a change."""
        self.query_one("#summary ProseView", ProseView).show(lambda width: lines(*self.summary(width)))
        self.query_one("#diff ProseView", ProseView).show(lambda width: lines(*self._rows(width)))
        self.query_one("#diff").border_title = plain(self._title)
        if self._writing:
            self.query_one("#cancel", Button).focus()

    def summary(self, width: int) -> Iterator[Content]:
        """Render the lines above the diff."""
        for number, note in enumerate(self._notes):
            yield from hanging(Content(""), plain(on_screen(note), "bold" if number == 0 else ""), width)

    def below(self, width: int) -> Iterator[Content]:  # noqa: ARG002 - used by subclasses
        """Render the lines below the diff."""
        return iter(())

    def _rows(self, width: int) -> Iterator[Content]:
        for line in self._difference[:MAX_LINES]:
            style = _STYLES[line.sign]
            if line.sign is Sign.FILE:
                yield from hanging(Content(""), plain(line.text, style), width)
            elif line.sign is Sign.PLACE:
                yield plain(line.text, style)
            else:
                yield from hanging(Content.styled(f"{line.sign} ", style), plain(line.text, style), width)
        if len(self._difference) > MAX_LINES:
            yield Content(f"… and {counted(len(self._difference) - MAX_LINES, 'more line')}")
        yield from self.below(width)

    @on(Button.Pressed)
    def _pressed(self, event: Button.Pressed) -> None:
        self.dismiss(event.button.id == "write")

    def action_scroll(self, step: int) -> None:
        """Scroll the diff regardless of which widget has the focus."""
        self.query_one("#diff", VerticalScroll).scroll_relative(y=step, animate=False)

    def action_close(self) -> None:
        self.dismiss(False)
