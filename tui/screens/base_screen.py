"""The base class for screens with status messages and actions that can be disabled."""

from __future__ import annotations

from textual import events
from textual.reactive import Reactive
from textual.screen import Screen
from textual.widget import Widget

from lockwarden.tui.render.hints import on_screen, with_keys
from lockwarden.tui.screens.review_app import ReviewApp, app_of
from lockwarden.tui.widgets.notice import Notice


def fit_at_once(screen: Screen[None]) -> None:
    """Set the breakpoint class before the first paint. Textual sets it afterwards, which costs a repaint."""
    width = screen.app.size.width
    names = [name for min_width, name in sorted(screen.app.HORIZONTAL_BREAKPOINTS or ()) if width >= min_width]
    screen.add_class(*names[-1:], update=False)


class SpeakingScreen(Screen[None]):
    """Subclasses compose a `KeyFooter` and a `Notice` last, and override `explain_disabled`."""

    focused: Reactive[Widget | None] = Reactive(None, repaint=False)
    """Redeclared to avoid a full repaint on focus changes. The affected widgets repaint themselves."""

    def __init__(self) -> None:
        super().__init__()
        self._refused = ("", "")
        """The disabled action and reason currently displayed, or empty strings."""
        fit_at_once(self)

    @property
    def lockwarden(self) -> ReviewApp:
        return app_of(self)

    def why_not(self, action: str) -> str:  # noqa: ARG002 - used by subclasses
        """Return why an action is disabled, or an empty string. May contain key placeholders such as ⟨undo⟩."""
        return ""

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:  # noqa: ARG002
        """Dim disabled actions instead of hiding them."""
        return None if self.why_not(action) else True

    def takes(self, event: events.Key) -> bool:
        """Consume the key of a disabled action and show the reason. Return True if the key was consumed.

        Called for each key after the previous key's action has finished.
        """
        bindings = self._bindings.key_to_bindings.get(event.key, ())
        if not self.lockwarden.setup.look.keymap and not any(self.why_not(binding.action) for binding in bindings):
            return False  # Computing `active_bindings` is slower than most actions.
        active = self.active_bindings.get(event.key)
        if active is None or active.enabled or not (reason := self.why_not(active.binding.action)):
            return False
        self._refuse(active.binding.action, reason)
        return True

    async def perform(self, action: str) -> None:
        """Run an action, or show why it is disabled."""
        if reason := self.why_not(action):
            self._refuse(action, reason)
        else:
            await self.run_action(action)

    def _refuse(self, action: str, reason: str) -> None:
        self.say(with_keys(on_screen(reason)))
        self._refused = (action, reason)

    def refresh_bindings(self) -> None:
        """Update the footer and dismiss a reason that no longer applies."""
        super().refresh_bindings()
        action, reason = self._refused
        if action and self.why_not(action) != reason:
            self.hide_message()

    def say(self, sentence: str) -> None:
        """Show a message in the footer until the next key. Ignored while the screen is opening or closing."""
        self._refused = ("", "")
        for line in self.query(Notice):
            line.say(sentence)

    def notice_a_person(self) -> None:
        """Dismiss the last message on a key press or click."""
        self.hide_message()

    def hide_message(self) -> None:
        self._refused = ("", "")
        self.query_one(Notice).hide()

    def on_resize(self) -> None:
        """Fit the current message to the new width."""
        for line in self.query(Notice):
            line.fit()
