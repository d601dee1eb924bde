"""A single-line input that handles keys strictly in order."""

from typing import Final

from textual import events
from textual.message import Message
from textual.widgets import Input

TYPING_PAUSE_SECONDS: Final = 0.25
"""How long a field waits for more text before it reads the files that it names."""


class LineInput(Input):
    """An input that keeps only the first line of pasted text."""

    class LinesLeftOut(Message):
        """A multi-line paste was truncated to its first line."""

        def __init__(self, lines: int) -> None:
            super().__init__()
            self.lines = lines

        @property
        def notice(self) -> str:
            return f"only the first of {self.lines} pasted lines was used"

    _typed_count = 0
    """The number of characters typed at the cursor since the input gained focus."""

    async def on_key(self, event: events.Key) -> None:
        """Count typed characters and run the input's bindings immediately.

        Textual runs bindings only after the key has bubbled to the app, by which time later characters may have been
        inserted.
        """
        self._typed_count = self._typed_count + 1 if event.is_printable else 0
        for binding in self._bindings.key_to_bindings.get(event.key, ()):
            if await self.app.run_action(binding.action, self):
                event.stop()
                event.prevent_default()
                return

    def on_blur(self) -> None:
        self._typed_count = 0

    def insert_early_text(self, text: str) -> None:
        """Insert text that was typed before the input gained focus, ahead of anything typed since."""
        self.call_later(self._insert_early_text, text)  # Deferred, to replace the text selected on focus.

    def _insert_early_text(self, text: str) -> None:
        if self.selection.is_empty:
            cursor = self.cursor_position
            self.insert(text, max(0, cursor - self._typed_count))
            self.cursor_position = cursor + len(text)
        else:
            self.replace(text, *self.selection)

    def on_paste(self, event: events.Paste) -> None:
        """Paste the first non-blank line."""
        event.stop()
        event.prevent_default()
        lines = split_nonblank_lines(event.text)
        if lines:
            self.insert_text_at_cursor(lines[0])
        if len(lines) > 1:
            self.post_message(self.LinesLeftOut(len(lines)))


def split_nonblank_lines(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if line.strip()]
