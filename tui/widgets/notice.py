"""A short status message, shown until the next key press."""

from __future__ import annotations

from typing import Final

from textual.content import Content
from textual.widgets import Static

from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.text import plain
from lockwarden.tui.widgets.footer import KeyLine

NOTHING: Final = Content("")


class Notice(Static):
    """Shows a message in the footer if it fits, and in an overlay otherwise.

    Toggling the overlay triggers a full layout, which is too slow to do for every decision.
    """

    DEFAULT_CSS = """
    Notice {
        layer: above;
        dock: bottom;
        height: auto;
        max-height: 4;
        padding: 0 1;
        display: none;
        background: $primary;
        color: $background;

        &.-shown {
            display: block;
        }
    }
    """

    def __init__(self) -> None:
        super().__init__(id="notice", markup=False)
        self._told = NOTHING

    def say(self, sentence: str) -> None:
        self._tell(plain(on_screen(sentence)))

    def hide(self) -> None:
        self._tell(NOTHING)

    def fit(self) -> None:
        """Redisplay the message after a resize."""
        self._tell(self._told)

    def _tell(self, told: Content) -> None:
        self._told = told
        footer = self.screen.query_one(KeyLine)
        fits = footer.has_room_for(told)
        footer.tell(told if fits else NOTHING)
        if not fits:
            self.update(told)
        self.set_class(not fits, "-shown")
