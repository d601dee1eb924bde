"""Let users start typing a source while the source list, which has letter shortcuts, is focused."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

from textual import events
from textual.timer import Timer

from lockwarden.tui.screens.base_screen import SpeakingScreen

_BEGINNINGS: Final = frozenset("hod/.~")
"""The first characters of `https:`, `oci:`, `direct` and paths."""
_KEYS: Final = frozenset("ixtr")
_TYPED_ON: Final = 0.3
"""Two letters within this interval are treated as text."""


class TypingAhead:
    """Distinguishes typed text from shortcuts by briefly waiting for a second letter."""

    def __init__(self, screen: SpeakingScreen, begin: Callable[[str], None]) -> None:
        """`start_input` moves the typed text to the input field."""
        self._screen = screen
        self._begin = begin
        self._letter = ""
        self._waiting: Timer | None = None
        """Fires when the pending letter should run as a shortcut."""

    def takes(self, event: events.Key, wait: float | None) -> bool:
        """Consume the key and return True if it is, or may become, part of typed text.

        `wait` is the number of seconds to wait for the next letter, or None if the list is not focused.
        """
        letter, pending = event.character or "", self._letter
        if self._waiting is not None:
            self._waiting.stop()
            self._waiting, self._letter = None, ""
        if wait is None or not letter or not letter.isprintable():
            return False
        if pending or letter in _BEGINNINGS:
            self._begin(pending + letter)
        elif wait and letter in _KEYS:
            self._letter = letter
            self._waiting = self._screen.set_timer(min(wait, _TYPED_ON), partial(self._meant, event.key))
        else:
            return False
        return True

    async def _meant(self, key: str) -> None:
        self._waiting, self._letter = None, ""
        active = self._screen.active_bindings.get(key)
        if active is not None:
            await self._screen.perform(active.binding.action)
