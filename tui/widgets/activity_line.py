"""The activity line, shown once an audit has been running for a second."""

from collections.abc import Callable
from typing import Final

from textual.content import Content
from textual.widgets import Static

from lockwarden.core.evidence.pulse import ProgressSnapshot
from lockwarden.tui.render.activity import render_activity

_POLL_SECONDS: Final = 0.5
"""Frequent enough to show a stalled server within a second."""


class ActivityLine(Static):
    """Polls for progress, since a stalled audit produces no events."""

    def __init__(self, get_progress: Callable[[], ProgressSnapshot | None]) -> None:
        """`get_progress` returns the audit's progress, or None if no audit is running."""
        super().__init__(id="pulse", markup=False)
        self._get_progress = get_progress

    def on_mount(self) -> None:
        self.set_interval(_POLL_SECONDS, self._poll_if_active)

    def _poll_if_active(self) -> None:
        """Skip polling behind another screen, where each update would repaint both screens."""
        if self.app.screen is self.screen:
            self.poll()

    def poll(self) -> None:
        snapshot = self._get_progress()
        content = Content("") if snapshot is None else render_activity(snapshot, self.app.size.width - 2)
        current = self.content
        if not (isinstance(current, Content) and content.is_same(current)):
            self.update(content, layout=False)  # always one line
        self.set_class(bool(content), "-shown")
