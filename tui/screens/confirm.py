"""A dialog with a focused safe button and an optional risky one."""

from typing import ClassVar

from msgspec import Struct
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Button

from lockwarden.core.values.errors import LockwardenError, PartlyWrittenError
from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import render_hint, wrap_hanging
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.paging import scroll_page
from lockwarden.tui.widgets.prose_view import ProseView


class Confirmation(Struct, frozen=True, kw_only=True):
    """A dialog's title, (message, hint) rows and button labels."""

    title: str
    rows: tuple[tuple[str, str], ...]
    safe: str
    risky: str = ""
    """Empty for a dialog with a single button."""
    must_be_read: bool = False
    """Whether a dialog with two buttons reports an error, and must stay open like a dialog with one."""


class ConfirmScreen(GuardedDialog[bool]):
    """Returns True for the risky button, and False for the safe button or Escape."""

    CSS_PATH = "confirm.tcss"
    AUTO_FOCUS = "#safe"
    ANSWERS = frozenset({"confirm", "press"})
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("confirm", show=False),
        Binding("escape", "answer(False)", "Back", id="confirm.back", tooltip="Close this dialog"),
        Binding("y", "confirm", "Confirm", show=False, id="confirm.confirm"),
        Binding("left,h", "app.focus_previous", "Previous", show=False, id="confirm.previous"),
        Binding("right,l", "app.focus_next", "Next", show=False, id="confirm.next"),
        Binding("pagedown", "page(1)", "Page down", show=False),
        Binding("pageup", "page(-1)", "Page up", show=False),
    ]

    def __init__(self, dialog: Confirmation) -> None:
        super().__init__()
        self._dialog = dialog

    def cancel_if_risky(self) -> None:
        if self._dialog.risky and not self._dialog.must_be_read:
            self.dismiss(False)

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            with VerticalScroll(can_focus=False):
                yield ProseView(id="text")
            with Horizontal(id="answers"):
                yield Button(render_plain(f"{self._dialog.safe} (esc)"), id="safe")
                if self._dialog.risky:
                    yield Button(render_plain(f"{self._dialog.risky} (y)"), id="risky")

    def on_mount(self) -> None:
        self.query_one(ProseView).show(self._render_body)

    def _render_body(self, width: int) -> Content:
        rows: list[Content] = [*wrap_hanging(Content(""), render_plain(self._dialog.title, "bold"), width)]
        for text, hint in self._dialog.rows:
            rows += [Content(""), *wrap_hanging(Content(""), render_plain(render_hint_text(text)), width)]
            rows += render_hint(hint, width, prefix="→ ")
        return join_lines(*rows)

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        self.dismiss(event.button.id == "risky")

    def action_page(self, direction: int) -> None:
        scroll_page(self.query_one(VerticalScroll), direction)

    def action_confirm(self) -> None:
        if self._dialog.risky:
            self.dismiss(True)

    def action_answer(self, confirmed: bool) -> None:
        self.dismiss(confirmed)


def build_error_dialog(title: str, error: LockwardenError) -> ConfirmScreen:
    return ConfirmScreen(Confirmation(title=title, rows=((error.message, error.hint),), safe="Back"))


def build_write_error_dialog(error: LockwardenError) -> ConfirmScreen:
    if isinstance(error, PartlyWrittenError):
        return build_error_dialog("Not every file was written", error)
    return build_error_dialog("Nothing was written", error)
