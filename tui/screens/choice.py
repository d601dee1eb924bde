"""A multiple-choice dialog with shortcut keys. The safe choice comes first and has the focus."""

from typing import ClassVar, Final

from msgspec import Struct
from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Button

from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.prose_view import ProseView


class Alternative(Struct, frozen=True):
    """A choice other than the safe default."""

    key: str
    label: str


WRITE: Final = Alternative("w", "Write")
RELOAD: Final = Alternative("r", "Reload")
QUIT: Final = Alternative("y", "Quit")


class ChoiceScreen(GuardedDialog[str]):
    """Returns the chosen key, or an empty string for the safe choice or Escape."""

    CSS_PATH = "choice.tcss"
    AUTO_FOCUS = "#stay"
    ANSWERS = frozenset({"press"})
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("choice", show=False),
        Binding("escape", "stay", "Cancel", id="choice.stay", tooltip="Close this dialog"),
        Binding("left,h", "app.focus_previous", "Previous", show=False, id="choice.previous"),
        Binding("right,l", "app.focus_next", "Next", show=False, id="choice.next"),
    ]

    def __init__(
        self, title: str, text: str, alternatives: tuple[Alternative, ...], *, cancel_label: str = "Cancel"
    ) -> None:
        super().__init__()
        self._title, self._text = title, text
        self._alternatives, self._cancel_label = alternatives, cancel_label

    def compose(self) -> ComposeResult:
        with Vertical(id="question"):
            with VerticalScroll(can_focus=False):
                yield ProseView(id="text")
            with Horizontal(id="answers"):
                yield Button(render_plain(f"{self._cancel_label} (esc)"), id="stay")
                for alternative in self._alternatives:
                    yield Button(
                        render_plain(f"{alternative.label} ({alternative.key})"), id=f"answer-{alternative.key}"
                    )

    def on_mount(self) -> None:
        self.query_one(ProseView).show(self._render_body)

    def _render_body(self, width: int) -> Content:
        head = wrap_hanging(Content(""), render_plain(self._title, "bold"), width)
        return join_lines(
            *head, Content(""), *wrap_hanging(Content(""), render_plain(render_hint_text(self._text)), width)
        )

    def cancel_if_risky(self) -> None:
        if self._is_shortcut("y"):
            self.dismiss("")

    def is_answer(self, key: str) -> bool:
        return self._is_shortcut(key) or super().is_answer(key)

    def _is_shortcut(self, key: str) -> bool:
        return any(key == alternative.key for alternative in self._alternatives)

    def on_key(self, event: events.Key) -> None:
        """Select an alternative by its shortcut key."""
        if self._is_shortcut(event.key):
            event.stop()
            self.dismiss(event.key)

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        self.dismiss((event.button.id or "").removeprefix("answer-") if event.button.id != "stay" else "")

    def action_stay(self) -> None:
        self.dismiss("")


class QuitScreen(ChoiceScreen):
    """The prompt for quitting with unsaved decisions."""
