"""The activity line, shown once an audit has been running for a second."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from textual.content import Content
from textual.widgets import Static

from lockwarden.core.evidence.pulse import Pulse
from lockwarden.tui.render.activity import pulse_line

_LOOK: Final = 0.5
"""Frequent enough to show a stalled server within a second."""


class PulseLine(Static):
    """Polls for progress, since a stalled audit produces no events."""

    def __init__(self, moment: Callable[[], Pulse | None]) -> None:
        """`get_progress` returns the audit's progress, or None if no audit is running."""
        super().__init__(id="pulse", markup=False)
        self._moment = moment

    def on_mount(self) -> None:
        self.set_interval(_LOOK, self._look_on_top)

    def _look_on_top(self) -> None:
        """Skip polling behind another screen, where each update would repaint both screens."""
        if self.app.screen is self.screen:
            self.look()

    def look(self) -> None:
        snapshot = self._moment()
        content = Content("") if snapshot is None else pulse_line(snapshot, self.app.size.width - 2)
        current = self.content
        if not (isinstance(current, Content) and content.is_same(current)):
            self.update(content, layout=False)  # always one line
        self.set_class(bool(content), "-shown")
