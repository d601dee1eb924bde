"""The base class for screens with status messages and actions that can be disabled."""

from collections.abc import Callable, Sequence

from textual import events
from textual.reactive import Reactive
from textual.screen import Screen
from textual.widget import Widget

from lockwarden.tui.render.hints import expand_keys, render_hint_text, use_keys_of
from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.screens.review_app import ReviewApp, get_review_app
from lockwarden.tui.state.write_status import WriteStatus, describe_write
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.notice import Notice


def apply_width_class(screen: Screen[None]) -> None:
    """Set the breakpoint class before the first paint. Textual sets it afterwards, which costs a repaint."""
    width = screen.app.size.width
    names = [name for min_width, name in sorted(screen.app.HORIZONTAL_BREAKPOINTS or ()) if width >= min_width]
    screen.add_class(*names[-1:], update=False)


class BaseScreen(GuardedScreen[None]):
    """Subclasses compose a `KeyFooter` and a `Notice` last, and override `explain_disabled`."""

    focused: Reactive[Widget | None] = Reactive(None, repaint=False)
    """Redeclared to avoid a full repaint on focus changes. The affected widgets repaint themselves."""

    def __init__(self) -> None:
        super().__init__()
        self._disabled_notice = ("", "")
        """The disabled action and reason currently displayed, or empty strings."""
        self._close_on_resume: Callable[[], None] | None = None
        apply_width_class(self)

    @property
    def lockwarden(self) -> ReviewApp:
        return get_review_app(self)

    def on_mount(self) -> None:
        self.follow("write_status", self._show_write_status, init=self.lockwarden.write_status is not None)
        self.follow("has_waiting_dialog", self._show_waiting_dialog, init=False)

    def _show_write_status(self, previous: WriteStatus | None, status: WriteStatus | None) -> None:
        # An older message would cover the progress. The reason for a key that has just been refused must stay.
        has_started = previous is None and status is not None
        refused_action, _ = self._disabled_notice
        if has_started and not refused_action:
            self.hide_message()
        for line in self.query_children(Notice):
            line.show_progress(describe_write(status))
        if previous is None or status is None or previous.is_reloading != status.is_reloading:
            self.refresh_bindings()

    def _show_waiting_dialog(self, _: bool, is_waiting: bool) -> None:
        for line in self.query_children(ActivityLine):
            line.show_waiting_dialog(is_waiting=is_waiting)

    def close_when_on_top(self, on_closed: Callable[[], object] | None = None) -> None:
        """Close the screen once its write has ended. By then, the user may have opened the help above it."""

        def close() -> None:
            self._close_on_resume = None
            self.dismiss(None)
            if on_closed is not None:
                on_closed()

        if self.is_on_top:
            close()
        else:
            self._close_on_resume = close

    def on_screen_resume(self) -> None:
        if self._close_on_resume is not None and self.is_on_top:
            self._close_on_resume()

    def explain_disabled(self, action: str) -> str:  # noqa: ARG002 - used by subclasses
        """Return why an action is disabled, or an empty string. May contain key placeholders such as ⟨undo⟩."""
        return ""

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        """Return the actions for the footer, most useful first. `shown` are those whose bindings ask for it."""
        return list(shown)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:  # noqa: ARG002
        """Dim disabled actions instead of hiding them."""
        if not self.is_on_stack:  # The footer or a timer may still ask, after the widgets are gone.
            return False
        return None if self.explain_disabled(action) else True

    def intercept_key(self, event: events.Key) -> bool:
        """Consume the key of a disabled action and show the reason. Return True if the key was consumed.

        Called for each key after the previous key's action has finished.
        """
        bindings = self._bindings.key_to_bindings.get(event.key, ())
        if not self.lockwarden.setup.appearance.keymap and not any(
            self.explain_disabled(binding.action) for binding in bindings
        ):
            return False  # Computing `active_bindings` is slower than most actions.
        active = self.active_bindings.get(event.key)
        if active is None or active.enabled or not (reason := self.explain_disabled(active.binding.action)):
            return False
        self._show_disabled_reason(active.binding.action, reason)
        return True

    async def perform(self, action: str) -> None:
        """Run an action, or show why it is disabled."""
        if reason := self.explain_disabled(action):
            self._show_disabled_reason(action, reason)
        else:
            await self.run_action(action)

    def _show_disabled_reason(self, action: str, reason: str) -> None:
        self.show_message(expand_keys(render_hint_text(reason)))
        self._disabled_notice = (action, reason)

    def refresh_bindings(self) -> None:
        """Update the footer and dismiss a reason that no longer applies."""
        super().refresh_bindings()
        action, reason = self._disabled_notice
        if action and self.explain_disabled(action) != reason:
            self.hide_message()

    def show_message(self, message: str, *, waits_for_key: bool = False) -> None:
        """Show a message above the footer for a few seconds. Ignored while the screen is opening or closing."""
        self._disabled_notice = ("", "")
        with use_keys_of(self):
            text = render_hint_text(message)
        seconds: float | None = self.lockwarden.message_seconds
        if waits_for_key:
            seconds = None
        for line in self.query_children(Notice):
            line.show_message(text, seconds)

    def note_user_input(self) -> None:
        """Dismiss the last message on a key press or click."""
        self.hide_message()

    def hide_message(self) -> None:
        self._disabled_notice = ("", "")
        for line in self.query_children(Notice):
            line.hide()
