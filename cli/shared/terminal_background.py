"""Query the terminal's background colour without blocking startup.

`tui/terminal/driver.py` filters a late response out of the keyboard input.
"""

import contextlib
import os
import re
import select
import sys
from types import TracebackType
from typing import Any, Final, Self

from lockwarden.core.system.environment import get_environ
from lockwarden.core.values.text.terminals import is_light_background

_QUERY: Final = b"\x1b]11;?\x1b\\"
"""The xterm OSC 11 sequence."""
_RESPONSE: Final = re.compile(rb"\x1b\]11;([^\x07\x1b]*)(?:\x07|\x1b\\)")
_UNSUPPORTED_TERMINALS: Final = frozenset({"", "dumb", "unknown", "linux"})
"""These ignore the query or print it."""
_READ_SIZE: Final = 4096
_DRAIN_SECONDS: Final = 0.2
"""How long to wait for the response on early exit, so that the shell does not read it as input."""


class BackgroundQuery:
    """Context manager that sends the query on entry and restores the terminal mode on exit."""

    def __init__(self, *, enabled: bool) -> None:
        self._attributes: list[Any] | None = None
        self._enabled = enabled and get_environ().get("TERM", "") not in _UNSUPPORTED_TERMINALS
        self.typed = b""
        """Keyboard input received while the query was pending."""

    def __enter__(self) -> Self:
        if self._enabled and sys.stdin is not None and sys.__stderr__ is not None:
            with contextlib.suppress(OSError, ValueError):
                self._send(sys.__stderr__.fileno())
        return self

    def _send(self, terminal: int) -> None:
        import termios

        if not os.isatty(terminal):
            return
        descriptor = sys.stdin.fileno()
        with contextlib.suppress(termios.error):
            attributes = termios.tcgetattr(descriptor)
            quiet = [*attributes[:3], attributes[3] & ~(termios.ECHO | termios.ICANON), *attributes[4:]]
            termios.tcsetattr(descriptor, termios.TCSANOW, quiet)
            self._attributes = attributes
            os.write(terminal, _QUERY)

    def is_light(self) -> bool | None:
        """Return whether the background is light, or None if unknown. Does not wait."""
        return is_light_background(self._read_response(0).decode("ascii", "replace"), get_environ())

    def _read_response(self, seconds: float) -> bytes:
        """Read the response with a timeout and restore the terminal mode."""
        if self._attributes is None:
            return b""
        import termios

        descriptor, received = sys.stdin.fileno(), b""
        with contextlib.suppress(OSError, ValueError):
            while not _RESPONSE.search(received) and select.select([descriptor], [], [], seconds)[0]:
                chunk = os.read(descriptor, _READ_SIZE)
                if not chunk:
                    break
                received += chunk
        with contextlib.suppress(termios.error):
            termios.tcsetattr(descriptor, termios.TCSANOW, self._attributes)
        self._attributes = None
        match = _RESPONSE.search(received)
        self.typed = _RESPONSE.sub(b"", received)
        return match[1] if match else b""

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._read_response(_DRAIN_SECONDS)
