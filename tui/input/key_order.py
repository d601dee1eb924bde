"""Finish a key that changes what the following keys mean, before those are handled.

Textual sends a key to the focused widget, and runs its binding only once it has bubbled back to the app. A later key
can overtake it on that way. Most keys need no wait, and a list is faster if it takes several of them at once.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, Final

from textual import events
from textual.app import App
from textual.binding import Binding
from textual.dom import DOMNode

from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.widgets.filter_line import FilterInput

_FOCUS_KEYS: Final = frozenset({"tab", "shift+tab"})


class KeyOrder:
    def __init__(
        self, host: App[Any], handle: Callable[[events.Event], Awaitable[None]], keymap: Mapping[str, str]
    ) -> None:
        self._host, self._handle = host, handle
        self._waiting: deque[events.Event] = deque()
        self.is_holding = False
        filter_bindings = Binding.make_bindings([Binding(keymap.get("review.filter", "slash"), "filter")])
        self._search_keys = {"slash", *(binding.key for binding in filter_bindings)}

    @property
    def next_key(self) -> events.Key | None:
        return next((event for event in self._waiting if isinstance(event, events.Key)), None)

    def holds_back(self, event: events.Event) -> bool:
        """Keep new input for later, if an earlier key is not finished."""
        is_new_input = isinstance(event, events.InputEvent | events.Paste) and not event.is_forwarded
        if not (self.is_holding and is_new_input):
            return False
        self._waiting.append(event)
        return True

    def must_finish_first(self, event: events.Event) -> bool:
        """Return whether this is a new key for which later input has to wait."""
        if not isinstance(event, events.Key) or event.is_forwarded or not self._host.screen_stack:
            return False
        screen = self._host.screen
        # Any key can close a dialog, open the mirror's form, or start or end a word that the screen ignores.
        if isinstance(screen, GuardedScreen) and screen.takes_only_keys:
            return True
        # Otherwise, a pasted path or fingerprint could land in the previous field, and nothing would be compared.
        if screen.is_modal and event.key in _FOCUS_KEYS:
            return True
        # Enter, escape, tab and the down arrow end a filter.
        if isinstance(screen.focused, FilterInput):
            return not event.is_printable
        # Otherwise, the filter's enter could overtake its text.
        return event.key in self._search_keys

    def hold_until_finished(self) -> None:
        """Call this right after a key was sent to the focused widget."""
        self.is_holding = True
        target = self._host.focused or self._host.screen
        # The second round follows the messages that the key's binding has posted, such as a button's press.
        self._follow(target.ancestors_with_self * 2)

    def postpone(self, key: events.Key, seconds: float) -> None:
        """Handle the key again after a delay, and still before any later input."""
        self.is_holding = True
        self._waiting.appendleft(key)
        # Textual skips a timer if the process stalls as that timer starts. All input would then wait for ever.
        asyncio.get_running_loop().call_later(seconds, self._follow, [])

    def _follow(self, path: Sequence[DOMNode]) -> None:
        """Pass through the message queue of each node in turn, and then release the waiting input."""
        for index, node in enumerate(path):
            # A widget refuses the call if the key has closed its screen.
            if node.call_later(self._follow, path[index + 1 :]):
                return
        self._host.call_later(self._release)

    async def _release(self) -> None:
        self.is_holding = False
        while self._waiting and not self.is_holding:
            await self._handle(self._waiting.popleft())
