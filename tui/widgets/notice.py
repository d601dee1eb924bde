"""A short status message, shown for a few seconds or until the next key press."""

from textual.geometry import Region
from textual.strip import Strip
from textual.timer import Timer
from textual.widgets import Static

from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.text import render_plain


class Notice(Static):
    """Covers the line above the footer, so the keys stay visible and nothing moves."""

    DEFAULT_CSS = """
    Notice {
        layer: above;
        dock: bottom;
        margin-bottom: 1;
        height: auto;
        min-height: 1;
        max-height: 4;
        padding: 0 1;
        background: $primary;
        color: $background;
    }
    """

    def __init__(self, *, covers_border: bool = False) -> None:
        """Over a border, which takes no clicks, the notice keeps its place. A short message then costs no layout."""
        super().__init__(id="notice", markup=False)
        self._covers_border = covers_border
        self._timer: Timer | None = None
        self.message = ""
        self.progress = ""
        """Shown whenever there is no message. Neither a key nor the timer hides it."""
        self.display = covers_border

    def show_message(self, message: str, seconds: float | None) -> None:
        """Without `seconds`, only a key or a click hides the message."""
        self._stop_timer()
        self._set_message(render_hint_text(message))
        if seconds is not None:
            self._timer = self.set_timer(seconds, self.hide)

    def _stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.stop()
            self._timer = None

    def hide(self) -> None:
        self._stop_timer()
        if self.message:
            self._set_message("")

    def show_progress(self, progress: str) -> None:
        if progress != self.progress:
            self.progress = progress
            self._draw()

    def _set_message(self, message: str) -> None:
        self.message = message
        self._draw()

    def _draw(self) -> None:
        text = render_plain(self.message or self.progress)
        keeps_height = self.size.height == 1 and text.cell_length <= self.size.width
        self.update(text, layout=not keeps_height)
        self.display = self._covers_border or bool(self.message or self.progress)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Without any lines, Textual paints the widgets underneath."""
        if not self.message and not self.progress:
            return []
        return super().render_lines(crop)
