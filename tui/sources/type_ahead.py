"""Let users start typing a source while the source list, which has letter shortcuts, is focused."""

from collections.abc import Callable
from functools import partial
from typing import Final

from textual import events
from textual.timer import Timer

from lockwarden.tui.screens.base_screen import BaseScreen

_SOURCE_INITIALS: Final = frozenset("hod/.~")
"""The first characters of `https:`, `oci:`, `direct` and paths."""
_SHORTCUT_LETTERS: Final = frozenset("ixtr")
_MAX_KEY_GAP_SECONDS: Final = 0.3
"""Two letters within this interval are treated as text."""


class TypeAhead:
    """Distinguishes typed text from shortcuts by briefly waiting for a second letter."""

    def __init__(self, screen: BaseScreen, start_input: Callable[[str], None]) -> None:
        """`start_input` moves the typed text to the input field."""
        self._screen = screen
        self._start_input = start_input
        self._letter = ""
        self._timer: Timer | None = None
        """Fires when the pending letter should run as a shortcut."""

    def intercept_key(self, event: events.Key, wait: float | None) -> bool:
        """Consume the key and return True if it is, or may become, part of typed text.

        `wait` is the number of seconds to wait for the next letter, or None if the list is not focused.
        """
        letter, pending = event.character or "", self._letter
        if self._timer is not None:
            self._timer.stop()
            self._timer, self._letter = None, ""
        if wait is None or not letter or not letter.isprintable():
            return False
        if pending or letter in _SOURCE_INITIALS:
            self._start_input(pending + letter)
        elif wait and letter in _SHORTCUT_LETTERS:
            self._letter = letter
            self._timer = self._screen.set_timer(
                min(wait, _MAX_KEY_GAP_SECONDS), partial(self._run_shortcut, event.key)
            )
        else:
            return False
        return True

    async def _run_shortcut(self, key: str) -> None:
        self._timer, self._letter = None, ""
        if not self._screen.is_on_stack:
            return
        active = self._screen.active_bindings.get(key)
        if active is not None:
            await self._screen.perform(active.binding.action)
