"""Query the terminal's background colour without blocking startup.

`tui/terminal.py` filters a late response out of the keyboard input.
"""

from __future__ import annotations

import contextlib
import os
import re
import select
import sys
from types import TracebackType
from typing import Any, Final, Self

from lockwarden.core.system.environment import environment
from lockwarden.core.values.terminals import light_background

_QUESTION: Final = b"\x1b]11;?\x1b\\"
"""The xterm OSC 11 sequence."""
_ANSWER: Final = re.compile(rb"\x1b\]11;([^\x07\x1b]*)(?:\x07|\x1b\\)")
_SILENT: Final = frozenset({"", "dumb", "unknown", "linux"})
"""These ignore the query or print it."""
_PIECE: Final = 4096
_PATIENCE: Final = 0.2
"""How long to wait for the response on early exit, so that the shell does not read it as input."""


class BackgroundQuestion:
    """Context manager that sends the query on entry and restores the terminal mode on exit."""

    def __init__(self, *, wanted: bool) -> None:
        self._attributes: list[Any] | None = None
        self._wanted = wanted and environment().get("TERM", "") not in _SILENT
        self.typed = b""
        """Keyboard input received while the query was pending."""

    def __enter__(self) -> Self:
        if self._wanted and sys.stdin is not None and sys.__stderr__ is not None:
            with contextlib.suppress(OSError, ValueError):
                self._ask(sys.__stderr__.fileno())
        return self

    def _ask(self, terminal: int) -> None:
        import termios

        if not os.isatty(terminal):
            return
        descriptor = sys.stdin.fileno()
        with contextlib.suppress(termios.error):
            attributes = termios.tcgetattr(descriptor)
            quiet = [*attributes[:3], attributes[3] & ~(termios.ECHO | termios.ICANON), *attributes[4:]]
            termios.tcsetattr(descriptor, termios.TCSANOW, quiet)
            self._attributes = attributes
            os.write(terminal, _QUESTION)

    def is_light(self) -> bool | None:
        """Return whether the background is light, or None if unknown. Does not wait."""
        return light_background(self._taken(0).decode("ascii", "replace"), environment())

    def _taken(self, seconds: float) -> bytes:
        """Read the response with a timeout and restore the terminal mode."""
        if self._attributes is None:
            return b""
        import termios

        descriptor, received = sys.stdin.fileno(), b""
        with contextlib.suppress(OSError, ValueError):
            while not _ANSWER.search(received) and select.select([descriptor], [], [], seconds)[0]:
                chunk = os.read(descriptor, _PIECE)
                if not chunk:
                    break
                received += chunk
        with contextlib.suppress(termios.error):
            termios.tcsetattr(descriptor, termios.TCSANOW, self._attributes)
        self._attributes = None
        match = _ANSWER.search(received)
        self.typed = _ANSWER.sub(b"", received)
        return match[1] if match else b""

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._taken(_PATIENCE)
