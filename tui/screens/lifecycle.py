"""Base classes that keep late callbacks away from a screen that has been closed or covered.

Each widget has its own message queue. A message or a state change can therefore arrive after a quicker key has closed
the screen, when its widgets no longer exist. `LockwardenApp` handles the opposite case: it holds input back until a new
screen is mounted.
"""

from collections.abc import Callable
from typing import Any, ClassVar

from textual import events
from textual._compositor import CompositorMap
from textual.await_complete import AwaitComplete
from textual.geometry import Size
from textual.message import Message
from textual.screen import ModalScreen
from textual.widgets import Input

from lockwarden.tui.screens.hint_keys import HintKeysScreen


class GuardedScreen[Result](HintKeysScreen[Result]):
    ANSWERS: ClassVar[frozenset[str]] = frozenset()
    """The actions that are ignored until the screen is drawn. "press" is enter on a button."""
    IS_FORM: ClassVar[bool] = False
    """Whether the dialogs of workers wait until this screen is closed."""

    _last_layout: CompositorMap | None = None

    def _refresh_layout(self, size: Size | None = None, scroll: bool = False) -> None:
        """Make Textual compare a new layout with the one that it last painted.

        After scrolling, Textual rebuilds its record of that layout on demand, from the styles as they are by then.
        A pane that has changed its size in between seems unchanged, and is not repainted.
        """
        is_only_scrolling = scroll and not self._layout_widgets
        if not is_only_scrolling and self._last_layout is not None:
            self._compositor._full_map = self._last_layout
        super()._refresh_layout(size, scroll)
        if not is_only_scrolling:
            self._last_layout = self._compositor._full_map

    @property
    def is_on_stack(self) -> bool:
        """Whether the screen is still on the stack, on top or not."""
        return self.is_attached and self in self.app.screen_stack

    @property
    def is_on_top(self) -> bool:
        return self.is_on_stack and self.app.screen is self

    @property
    def is_dialog(self) -> bool:
        return self.is_modal or bool(self.ANSWERS)

    @property
    def takes_only_keys(self) -> bool:
        """Whether the user cannot be typing into a text field, and a search is ignored. By default, in a dialog."""
        return self.is_dialog and not self.IS_FORM and not isinstance(self.focused, Input)

    def cancel_if_risky(self) -> None:
        """Cancel the screen if a `y` would write a file or discard work. By default, a screen stays open."""

    def is_answer(self, key: str) -> bool:
        active = self.active_bindings.get(key)
        return active is not None and active.binding.action in self.ANSWERS

    async def _on_message(self, message: Message) -> None:
        """Drop messages whose handlers would query the widgets of a closed screen."""
        needs_widgets = message.control is not None or isinstance(message, events.Resize)
        if self.is_on_stack or not needs_widgets:
            await super()._on_message(message)

    def follow(self, state: str, redraw: Callable[[Any, Any], None], *, init: bool = True) -> None:
        """Pass the old and new value of an attribute of the app to `redraw`, for as long as the screen is open."""

        def redraw_if_open(previous: object, current: object) -> None:
            if self.is_on_stack:
                redraw(previous, current)

        self.watch(self.app, state, redraw_if_open, init=init)

    def dismiss(self, result: Result | None = None) -> AwaitComplete:
        """Close the screen if it is on top. Textual would close whichever screen is."""
        return super().dismiss(result) if self.is_on_top else AwaitComplete()


class GuardedDialog[Result](GuardedScreen[Result], ModalScreen[Result]):
    """A modal screen with the same guards."""
