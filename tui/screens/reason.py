"""The dialog that collects the reason for a `deny` rule."""

from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.widgets import Button, Input, Label, Static

from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.line_input import LineInput


class ReasonScreen(GuardedDialog[str]):
    """Returns the reason, or None if cancelled."""

    CSS_PATH = "approval.tcss"
    AUTO_FOCUS = "#reason"
    IS_FORM = True
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("reason", show=False),
        Binding("escape", "cancel", "Back", id="reason.back", tooltip="Go back without changing the policy"),
    ]

    def __init__(self, title: str, text: str) -> None:
        super().__init__()
        self._title, self._text = title, text

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(render_plain(self._title, "bold"), markup=False)
            yield Static(render_plain(self._text), id="hashes", markup=False)
            with Horizontal(classes="line"):
                yield Label("Reason")
                yield LineInput(id="reason", placeholder="an advisory's URL, or a few words", compact=True)
            yield Static(
                render_plain("enter a reason. Every error will quote it", "$text-warning"), id="problem", markup=False
            )
            with Horizontal(id="answers"):
                yield Button("Cancel (esc)", id="cancel")
                yield Button("Preview (enter)", id="look")

    def on_mount(self) -> None:
        self.query_one(Input).cursor_blink = False
        self.query_one("#problem").display = False

    @on(Input.Submitted)
    def _finish(self) -> None:
        field = self.query_one(Input)
        if reason := field.value.strip():
            self.dismiss(reason)
        else:
            self.query_one("#problem").display = True
            field.focus()

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        if event.button.id == "look":
            self._finish()
        else:
            self.action_cancel()

    def action_cancel(self) -> None:
        self.dismiss(None)
