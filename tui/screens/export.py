"""The dialog that prompts for an export file name. Its extension selects the format."""

from pathlib import Path
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.widgets import Button, Input, Label, Static

from lockwarden.core.reports.export import EXPORT_SUFFIXES
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.line_input import LineInput

_DEFAULT_STEM: Final = "lockwarden-review"
_INSTRUCTIONS: Final = (
    "The report lists the hashes you chose to keep, add or remove. The file extension selects the format: .md, "
    ".json or .html."
)


class ExportScreen(GuardedDialog[str]):
    """Returns a file name, or an empty string if cancelled."""

    CSS_PATH = "export.tcss"
    AUTO_FOCUS = "#file"
    ANSWERS = frozenset({"submit", "press"})
    IS_FORM = True
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("export", show=False),
        Binding("escape", "cancel", "Back", id="export.back", tooltip="Cancel the export"),
    ]

    def __init__(self, subject: str) -> None:
        """`subject` completes the dialog title."""
        super().__init__()
        self._subject = subject

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            yield Static(render_plain(f"Export {self._subject}", "bold"), markup=False)
            yield Static(render_plain(_INSTRUCTIONS, QUIET), markup=False)
            with Horizontal(classes="line"):
                yield Label("File")
                yield LineInput(f"{_DEFAULT_STEM}.md", id="file", placeholder=f"{_DEFAULT_STEM}.html", compact=True)
            yield Static(id="problem", markup=False)
            with Horizontal(id="answers"):
                yield Button("Cancel", id="cancel")
                yield Button("Export", id="export")

    def on_mount(self) -> None:
        self.query_one("#file", Input).cursor_blink = False
        self.query_one("#problem").display = False

    @on(Input.Submitted)
    def _handle_submit(self) -> None:
        self._finish()

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        if event.button.id == "export":
            self._finish()
        else:
            self.dismiss("")

    def _finish(self) -> None:
        name = self.query_one("#file", Input).value.strip()
        if Path(name).suffix.lower() in EXPORT_SUFFIXES:
            self.dismiss(name)
            return
        problem = self.query_one("#problem", Static)
        problem.update(render_plain(f"the file name must end in one of {', '.join(EXPORT_SUFFIXES)}"))
        problem.display = True
        self.query_one("#file", Input).focus()

    def action_cancel(self) -> None:
        self.dismiss("")
