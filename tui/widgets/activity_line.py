"""The activity line, shown once an audit has been running for a second, or while a dialog waits."""

from collections.abc import Callable
from typing import Final

from textual.content import Content
from textual.widgets import Static

from lockwarden.core.audit.progress import (
    STALL_SECONDS,
    ProgressSnapshot,
    describe_retry,
    describe_stall,
    describe_work,
    format_duration,
)
from lockwarden.tui.render.styles import STYLES, ColorRole
from lockwarden.tui.render.text import measure_width, render_plain, shorten

_POLL_SECONDS: Final = 0.5
"""Frequent enough to show a stalled server within a second."""
_GAP = 2
DIALOG_WAITS: Final = "A dialog is waiting. It opens when you leave this field or dialog."


class ActivityLine(Static):
    """Polls for progress, since a stalled audit produces no events."""

    def __init__(self, get_progress: Callable[[], ProgressSnapshot | None]) -> None:
        """`get_progress` returns the audit's progress, or None if no audit is running."""
        super().__init__(id="pulse", markup=False)
        self._get_progress = get_progress
        self._has_waiting_dialog = False

    def on_mount(self) -> None:
        self.set_interval(_POLL_SECONDS, self._poll_if_active)

    def _poll_if_active(self) -> None:
        """Skip polling behind another screen, where each update would repaint both screens."""
        if self.app.screen is self.screen:
            self.poll()

    def show_waiting_dialog(self, *, is_waiting: bool) -> None:
        self._has_waiting_dialog = is_waiting
        self.poll()

    def poll(self) -> None:
        content = Content("")
        if self._has_waiting_dialog:
            content = render_plain(DIALOG_WAITS, STYLES[ColorRole.WARNING])
        elif (snapshot := self._get_progress()) is not None:
            content = render_activity(snapshot, self.app.size.width - 2)
        current = self.content
        if not (isinstance(current, Content) and content.is_same(current)):
            self.update(content, layout=False)  # always one line
        self.set_class(bool(content), "-shown")


def render_activity(snapshot: ProgressSnapshot, width: int) -> Content:
    """Render as many details as fit, most urgent first. The line is empty for the first second."""
    if snapshot.elapsed < STALL_SECONDS:
        return Content("")
    parts = [(f"? {describe_stall(stalled)}", ColorRole.WARNING) for stalled in snapshot.silent]
    parts += [(f"? {describe_retry(retry)}", ColorRole.WARNING) for retry in snapshot.retries]
    parts += [(text, ColorRole.PLAIN) for text in describe_work(snapshot)]
    rendered = [render_plain(format_duration(snapshot.elapsed), STYLES[ColorRole.MUTED])]
    remaining = width - rendered[0].cell_length
    for index, (message, color) in enumerate(parts):
        remaining -= _GAP
        if index and measure_width(message) > remaining:
            break
        text = shorten(message, remaining)
        remaining -= measure_width(text)
        rendered.append(render_plain(text, STYLES[color]))
    return Content(" " * _GAP).join(rendered)
