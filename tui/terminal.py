"""A terminal driver that tolerates invalid input and exits when the terminal disconnects.

Textual decodes input strictly and its threads stop at the first error. Invalid UTF-8 or key codes would crash the app,
and a disconnected terminal would hang it.
"""

from __future__ import annotations

import codecs
import os
import re
import select
import sys
import threading
from collections.abc import Callable
from queue import Queue
from typing import Any, Final

from textual import events
from textual.app import App
from textual.drivers.linux_driver import LinuxDriver
from textual.message import Message

_PIECE: Final = 4096
_AT_ONCE: Final = 30
"""Writers block once this many chunks are queued."""
_LOOK: Final = 0.1
"""How often the input thread checks whether it should stop."""
_REST_OF_REPORT: Final = 0.05
"""How long to wait for the rest of a mouse report. Short enough not to delay Escape noticeably."""
_OLD_REPORT: Final = re.compile(rb"\x1b\[M[\x00-\xff]{3}")
"""Contains three arbitrary bytes. Read as keys, the first would be Space, which changes a decision."""
_CODES: Final = re.compile(rb"\x1b\[([\d:;]+)[A-Za-z~]")
"""Textual converts the numbers to characters, and drops the whole input chunk if one is invalid."""
_BACKGROUND: Final = re.compile(rb"\x1b\]11;[^\x07\x1b]{0,64}(?:\x07|\x1b\\)")
"""A late response to the background colour query sent before the app started."""
_BEGUN: Final = re.compile(
    rb"\x1b(?:\[(?:M[\x00-\xff]{0,2}|[\d:;]{0,32})?|\](?:1(?:1(?:;[^\x07\x1b]{0,64}\x1b?)?)?)?)?\Z"
)
_PASTE_BEGINS: Final = b"\x1b[200~"
_PASTE_ENDS: Final = b"\x1b[201~"
_WIDEST: Final = 4_000
"""Resize events with more columns or rows are ignored."""


class TerminalLost(Message):
    """The terminal was disconnected."""


class InputFilter:
    """Replaces invalid UTF-8 and removes X10 mouse reports and invalid key codes.

    Also removes escapes from pasted text, since Textual would treat the text after them as key presses.
    """

    def __init__(self) -> None:
        self._decode: Callable[..., str] = codecs.getincrementaldecoder("utf-8")("replace").decode
        self._held = b""
        self._pasted = False

    @property
    def holds(self) -> bool:
        """Whether a possibly incomplete escape sequence is buffered."""
        return bool(self._held)

    def feed(self, data: bytes, *, final: bool = False) -> bytes:
        """Return the filtered input. `final` flushes the buffer, except for a partial end-of-paste marker."""
        rest, self._held = self._held + data, b""
        output = b""
        while True:
            marker = _PASTE_ENDS if self._pasted else _PASTE_BEGINS
            text, separator, rest = rest.partition(marker)
            output += (
                self._pasted_part(text, whole=bool(separator))
                if self._pasted
                else self._typed_part(text, whole=final or bool(separator))
            )
            if not separator:
                return self._decode(output, final and not self._pasted).encode()
            output += marker
            self._pasted = not self._pasted

    def _typed_part(self, text: bytes, *, whole: bool) -> bytes:
        """Remove sequences that are not keys. Unless `complete`, buffer a trailing partial sequence."""
        text = _CODES.sub(_possible, _OLD_REPORT.sub(b"", _BACKGROUND.sub(b"", text)))
        partial_match = None if whole else _BEGUN.search(text)
        if partial_match is None:
            return text
        self._held = partial_match.group()
        return text[: partial_match.start()]

    def _pasted_part(self, text: bytes, *, whole: bool) -> bytes:
        """Remove escapes from pasted text. Unless `complete`, buffer a trailing partial end marker."""
        partial_length = next(
            (size for size in range(len(_PASTE_ENDS) - 1, 0, -1) if text.endswith(_PASTE_ENDS[:size])), 0
        )
        if partial_length and not whole:
            text, self._held = text[:-partial_length], text[-partial_length:]
        return text.replace(b"\x1b", b"")


def _possible(found: re.Match[bytes]) -> bytes:
    """Return the sequence, or empty bytes if it contains an invalid code point."""
    numbers = [int(digits) for digits in re.split(rb"[:;]", found[1]) if digits]
    is_invalid = any(number > sys.maxunicode or 0xD800 <= number <= 0xDFFF for number in numbers)
    return b"" if is_invalid else found[0]


class TerminalDriver(LinuxDriver):
    """Textual's driver with input filtering and disconnect detection.

    Uses only the driver's public API: `fileno`, `run_input_thread`, `process_message`, `write` and `close`.
    """

    def __init__(self, app: App[Any], **said: Any) -> None:
        self._reading: dict[int, int] = {}
        """The filtered pipe for each input thread, by thread ID."""
        self._gone = threading.Event()
        self._pieces: Queue[str | None] = Queue(_AT_ONCE)
        self._drawing: threading.Thread | None = None
        self._typed_ahead = typed_ahead(app)
        super().__init__(app, **said)

    @property
    def fileno(self) -> int:
        """The terminal's file descriptor, or the filtered pipe when called from the input thread."""
        return self._reading.get(threading.get_ident(), self._terminal)

    @fileno.setter
    def fileno(self, number: int) -> None:
        self._terminal = number

    # Input

    def run_input_thread(self) -> None:
        """Read filtered input until the app stops, skipping keys that cannot be parsed."""
        read_fd, write_fd = os.pipe()
        stop = threading.Event()
        filter_thread = threading.Thread(
            target=self._filter, args=(write_fd, stop), name="lockwarden-input", daemon=True
        )
        thread_id = threading.get_ident()
        self._reading[thread_id] = read_fd
        filter_thread.start()
        try:
            while not self._read_keys():
                pass
        finally:
            stop.set()
            del self._reading[thread_id]
            os.close(read_fd)
            filter_thread.join()

    def _read_keys(self) -> bool:
        """Run Textual's input loop. Return False if it failed on a key and should be restarted."""
        try:
            super().run_input_thread()
        except (ValueError, ArithmeticError, LookupError):  # For example, an invalid code point.
            return False
        return True

    def _filter(self, there: int, ending: threading.Event) -> None:
        """Copy filtered terminal input to the pipe until stopped or disconnected."""
        input_filter = InputFilter()
        try:
            early_input, self._typed_ahead = self._typed_ahead, b""
            _write_all(there, input_filter.feed(early_input))
            while not ending.is_set():
                ready, _, _ = select.select([self._terminal], [], [], _REST_OF_REPORT if input_filter.holds else _LOOK)
                data = os.read(self._terminal, _PIECE) if ready else b""
                if ready and not data:
                    self._lose()
                    return
                _write_all(there, input_filter.feed(data, final=not ready))
        except BrokenPipeError:
            return  # The reader has stopped.
        except OSError:
            self._lose()
        finally:
            ending.wait()  # Closing earlier would make the reader spin on EOF.
            os.close(there)

    def process_message(self, message: Message) -> None:
        """Forward a message, dropping implausible resizes and replacing surrogates in keys."""
        if isinstance(message, events.Resize) and not all(0 < dimension <= _WIDEST for dimension in message.size):
            return
        if isinstance(message, events.Key) and message.character is not None:
            message.character = _without_halves(message.character)
        super().process_message(message)

    # Output

    def start_application_mode(self) -> None:
        """Start or resume application mode, unless it is already active.

        A disconnect also sends SIGCONT, and starting twice would leak threads.
        """
        if self._drawing is not None:
            return
        self._drawing = threading.Thread(target=self._draw, name="lockwarden-output", daemon=True)
        self._drawing.start()
        super().start_application_mode()  # type: ignore[no-untyped-call]

    def write(self, data: str) -> None:
        """Queue output, unless the terminal is disconnected or the app is suspended."""
        if self._drawing is not None and not self._gone.is_set():
            self._pieces.put(data)

    def _draw(self) -> None:
        """Write queued output. Keep draining after an error so that writers do not block forever."""
        while (chunk := self._pieces.get()) is not None:
            if self._gone.is_set() or sys.__stderr__ is None:
                continue
            try:
                sys.__stderr__.write(chunk)
                if self._pieces.empty():
                    sys.__stderr__.flush()
            except (OSError, ValueError):
                self._lose()

    def close(self) -> None:
        """Flush pending output and close the driver."""
        if self._drawing is not None:
            self._pieces.put(None)
            self._drawing.join()
            self._drawing = None
        super().close()

    def _lose(self) -> None:
        """Notify the app once that the terminal was disconnected."""
        if not self._gone.is_set():
            self._gone.set()
            super().process_message(TerminalLost())


def typed_ahead(app: App[Any]) -> bytes:
    """Return the input received before the app started."""
    setup = getattr(app, "setup", None)
    return b"" if setup is None else bytes(setup.look.typed_ahead)


def _write_all(there: int, data: bytes) -> None:
    while data:
        data = data[os.write(there, data) :]


def _without_halves(text: str) -> str:
    """Replace lone surrogates, which cannot be encoded."""
    return text.encode("utf-8", "replace").decode()
