"""Ignore an answer that was given before its dialog was drawn, was part of a word, or came from a held key."""

from time import monotonic
from typing import Any, Final

from textual import events
from textual.screen import Screen
from textual.widgets import Input, OptionList, Static

from lockwarden.tui.input.held_keys import REPEAT_SECONDS, HeldKeys, Press
from lockwarden.tui.input.key_order import KeyOrder
from lockwarden.tui.screens.lifecycle import GuardedScreen

_OPEN_TEXT_FIELD: Final = frozenset({"base", "deny", "deny_key", "export", "filter", "record"})
"""The actions of the main screen after which the user types a word."""
_END_OF_WORD: Final = frozenset(
    {"enter", "escape", "up", "down", "pageup", "pagedown", "f1", "ctrl+c", "ctrl+q", "ctrl+z"}
)
"""Any other key may belong to the text, or correct a typo in it."""
_AFTER_STRAY_SLASH: Final = frozenset({"backspace", "left", "right", "tab", "shift+tab", "question_mark"})
"""No search starts with one of these."""
TEXT_IGNORED: Final = "This dialog has no text field. Press the down arrow to use its keys."


class AnswerGuard:
    """An ignored key is not replayed.

    The rules need a dialog's keys in order, which `KeyOrder` ensures.
    """

    def __init__(self, key_order: KeyOrder) -> None:
        self.drawn_screen: Screen[Any] | None = None
        self.drawn_at = 0.0
        self._words: dict[GuardedScreen[Any], _IgnoredWord] = {}
        self._key_order = key_order
        self._held_keys = HeldKeys()

    def note_key(self, key: events.Key) -> None:
        self._held_keys.note_key(key)

    def note_frame(self, screen: Screen[Any]) -> None:
        # A dialog that another one has covered must be drawn again, or one repeated key would answer both.
        if screen is not self.drawn_screen:
            self.drawn_screen = screen
            self.drawn_at = monotonic()

    def note_focus(self) -> None:
        """End a word once the user has clicked into a text field. The `enter` in that field would not end it."""
        for screen in list(self._words):
            if isinstance(screen.focused, Input):
                self._words.pop(screen).remove_notice()

    def forget_frame(self) -> None:
        """A frame that was drawn while an editor had the terminal was never shown."""
        self.drawn_screen = None

    def ignores(self, screen: Screen[Any], event: events.InputEvent, reaction_seconds: float) -> bool:
        """Return True if the event must not be handled now. Without a reaction time, no key counts as held."""
        if not isinstance(screen, GuardedScreen):
            return False
        if isinstance(event, events.Key) and self._takes_as_text(screen, event, reaction_seconds):
            return True
        if not screen.ANSWERS:
            return False

        is_early = not self._was_visible(screen, event.time)
        if not isinstance(event, events.Key):
            return is_early and isinstance(event, events.MouseDown | events.MouseUp)
        if is_early:
            return screen.is_answer(event.key)
        # A forwarded key was judged on its way to the focused widget.
        if event.is_forwarded or not reaction_seconds:
            return False
        return screen.is_answer(event.key) and self._may_be_held(event)

    def _was_visible(self, screen: Screen[Any], time: float) -> bool:
        """An event has the time at which it was read, even if the app was too busy to handle it then."""
        return screen is self.drawn_screen and time >= self.drawn_at

    def _may_be_held(self, key: events.Key) -> bool:
        press = self._held_keys.judge(key, self.drawn_at, self._key_order.next_key)
        if press is Press.UNCLEAR:
            self._key_order.postpone(key, REPEAT_SECONDS)
        return press is not Press.DELIBERATE

    def _takes_as_text(self, screen: GuardedScreen[Any], key: events.Key, reaction_seconds: float) -> bool:
        if not screen.takes_only_keys:
            return False
        self._words = {dialog: word for dialog, word in self._words.items() if dialog.is_on_stack}
        if (word := self._words.get(screen)) is not None:
            if not word.ends_with(key.key):
                return word.take(key.key)
            del self._words[screen]
            return word.end(key.key)

        # In a pager, a word follows `/`, however long the text has been on screen.
        is_search = key.key == "slash" and key.key not in screen.active_bindings
        # The dialog opened as the user reached for a text field. The user cannot know that the field did not open.
        # After the reaction time, only `/` starts a word. After `X`, a word's `y` then confirms the dialog.
        is_too_quick_to_react = not self._was_visible(screen, key.time - reaction_seconds)
        is_for_field = is_too_quick_to_react and _is_meant_to_open_field(screen, key.key)
        if is_search or is_for_field:
            self._words[screen] = _IgnoredWord(screen, is_search=is_search, is_for_field=is_for_field)
            return True
        return False


class _IgnoredWord:
    """The text that the user types into a dialog without a text field. A notice is shown until it ends."""

    def __init__(self, dialog: GuardedScreen[Any], *, is_search: bool, is_for_field: bool) -> None:
        self._dialog = dialog
        self._is_search = is_search
        self._is_for_field = is_for_field
        self._previous_key = ""
        self._notice = Static(TEXT_IGNORED, classes="text-ignored", markup=False)
        dialog.mount(self._notice)

    def ends_with(self, key: str) -> bool:
        if key in _END_OF_WORD:
            return True
        # A user who means to edit the filter's old text does start with backspace or an arrow.
        may_be_stray_slash = not self._is_for_field and not self._previous_key
        if may_be_stray_slash:
            return key in _AFTER_STRAY_SLASH
        # Other answers are often doubled in a search, such as the `r` of "mirror".
        if self._is_search and key != "y":
            return False
        # A user who has noticed the dialog presses the ignored answer again.
        return key == self._previous_key and self._dialog.is_answer(key)

    def take(self, key: str) -> bool:
        """Add a key to the word. Return whether to ignore that key."""
        self._previous_key = key
        # A user whose keys do nothing asks for help. The word goes on afterwards, in case the `?` was part of it.
        asks_for_help = self._is_search and key == "question_mark"
        return not asks_for_help

    def remove_notice(self) -> None:
        self._notice.remove()

    def end(self, key: str) -> bool:
        """End the word with a key. Return whether to ignore that key."""
        self.remove_notice()
        if key == "escape":
            # The user means to cancel the search. Closing a list would also drop its selection.
            return not self._dialog.is_dialog
        if key == "down":
            # The notice asks for this key, so it must not select another row.
            return isinstance(self._dialog.focused, OptionList)
        if key != "enter":
            return False
        # The user may not have noticed the dialog, and mean the next `y` for something else.
        self._dialog.cancel_if_risky()
        return True


def _is_meant_to_open_field(dialog: GuardedScreen[Any], key: str) -> bool:
    if not dialog.ANSWERS or key in dialog.active_bindings:
        return False
    below = dialog.app.screen_stack[-2].active_bindings.get(key)
    return below is not None and below.binding.action in _OPEN_TEXT_FIELD
