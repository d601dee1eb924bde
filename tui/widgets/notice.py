"""A short status message, shown for a few seconds or until the next key press."""

from typing import Final

from textual.content import Content
from textual.timer import Timer
from textual.widgets import Static

from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.widgets.footer import KeyFooter

EMPTY: Final = Content("")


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
        self._message = EMPTY
        self._timer: Timer | None = None

    def show_message(self, message: str, seconds: float) -> None:
        self._stop_timer()
        self._set_message(render_plain(render_hint_text(message)))
        self._timer = self.set_timer(seconds, self.hide)

    def _stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.stop()
            self._timer = None

    def hide(self) -> None:
        self._stop_timer()
        if self._message:
            self._set_message(EMPTY)

    def fit(self) -> None:
        """Redisplay the message after a resize."""
        self._set_message(self._message)

    def _set_message(self, message: Content) -> None:
        self._message = message
        footer = self.screen.query_one(KeyFooter)
        fits = footer.has_room_for(message)
        footer.show_message(message if fits else EMPTY)
        if not fits:
            self.update(message)
        self.set_class(not fits, "-shown")
