"""A terminal driver that tolerates invalid input and exits when the terminal disconnects.

Textual decodes input strictly and its threads stop at the first error. Invalid UTF-8 or key codes would crash the app,
and a disconnected terminal would hang it.
"""

import codecs
import os
import re
import select
import sys
import termios
import threading
from collections.abc import Callable
from contextlib import suppress
from queue import Queue
from typing import Any, Final

from textual import events
from textual.app import App
from textual.drivers.linux_driver import LinuxDriver
from textual.message import Message

_READ_SIZE: Final = 4096
_OUTPUT_QUEUE_SIZE: Final = 30
"""Writers block once this many chunks are queued."""
_POLL_SECONDS: Final = 0.1
"""How often the input thread checks whether it should stop."""
_SEQUENCE_TIMEOUT_SECONDS: Final = 0.05
"""How long to wait for the rest of a mouse report or an Alt key. Short enough not to delay Escape noticeably."""
_X10_MOUSE_REPORT: Final = re.compile(rb"\x1b\[M[\x00-\xff]{3}")
"""Contains three arbitrary bytes. Read as keys, the first would be Space, which changes a decision."""
_NUMERIC_SEQUENCE: Final = re.compile(rb"\x1b\[([\d:;]+)[A-Za-z~]")
"""Textual converts the numbers to characters, and drops the whole input chunk if one is invalid."""
_BACKGROUND: Final = re.compile(rb"\x1b\]11;[^\x07\x1b]{0,64}(?:\x07|\x1b\\)")
"""A late response to the background colour query sent before the app started."""
_PARTIAL_SEQUENCE: Final = re.compile(
    rb"\x1b(?:\[(?:M[\x00-\xff]{0,2}|[\d:;]{0,32})?|\](?:1(?:1(?:;[^\x07\x1b]{0,64}\x1b?)?)?)?)?\Z"
)
_ESCAPE: Final = b"\x1b"
_SEQUENCE_INTRODUCERS: Final = (b"[", b"]", b"O")
_IGNORED_SEQUENCE: Final = b"\x1b[?0;0$y"
"""A report about a terminal mode that does not exist. Like any sequence, it ends the escape that precedes it."""
_PASTE_START: Final = b"\x1b[200~"
_PASTE_END: Final = b"\x1b[201~"
_MAX_TERMINAL_SIZE: Final = 4_000
"""Resize events with more columns or rows are ignored."""


class TerminalLost(Message):
    """The terminal was disconnected."""


class InputFilter:
    """Replaces invalid UTF-8 and removes X10 mouse reports and invalid key codes.

    Also removes escapes from pasted text, since Textual would treat the text after them as key presses.
    """

    def __init__(self) -> None:
        self._decode: Callable[..., str] = codecs.getincrementaldecoder("utf-8")("replace").decode
        self._pending = b""
        self._in_paste = False
        self._has_flushed_escape = False

    @property
    def has_pending(self) -> bool:
        """Whether a possibly incomplete escape sequence is buffered."""
        return bool(self._pending)

    def feed(self, data: bytes, *, final: bool = False) -> bytes:
        """Return the filtered input. `final` flushes the buffer, except for a partial end-of-paste marker."""
        output = self._separate_from_escape_key(data)
        rest, self._pending = self._pending + data, b""
        if final and rest == _ESCAPE and not self._in_paste:
            self._has_flushed_escape = True
        while True:
            marker = _PASTE_END if self._in_paste else _PASTE_START
            text, separator, rest = rest.partition(marker)
            output += (
                self._filter_pasted(text, complete=bool(separator))
                if self._in_paste
                else self._filter_typed(text, complete=final or bool(separator))
            )
            if not separator:
                return self._decode(output, final and not self._in_paste).encode()
            output += marker
            self._in_paste = not self._in_paste

    def _separate_from_escape_key(self, data: bytes) -> bytes:
        """Return what must precede `data`, so that Textual does not join it to an earlier escape as an Alt key.

        After the flush, Textual waits another 100 ms. Only a sequence that a slow link has split needs that time.
        """
        if not data or not self._has_flushed_escape:
            return b""
        self._has_flushed_escape = False
        if data.startswith(_SEQUENCE_INTRODUCERS):
            return b""
        return _IGNORED_SEQUENCE

    def _filter_typed(self, text: bytes, *, complete: bool) -> bytes:
        """Remove sequences that are not keys. Unless `complete`, buffer a trailing partial sequence."""
        text = _NUMERIC_SEQUENCE.sub(_drop_invalid_sequence, _X10_MOUSE_REPORT.sub(b"", _BACKGROUND.sub(b"", text)))
        partial_match = None if complete else _PARTIAL_SEQUENCE.search(text)
        if partial_match is None:
            return text
        self._pending = partial_match.group()
        return text[: partial_match.start()]

    def _filter_pasted(self, text: bytes, *, complete: bool) -> bytes:
        """Remove escapes from pasted text. Unless `complete`, buffer a trailing partial end marker."""
        partial_length = next(
            (size for size in range(len(_PASTE_END) - 1, 0, -1) if text.endswith(_PASTE_END[:size])), 0
        )
        if partial_length and not complete:
            text, self._pending = text[:-partial_length], text[-partial_length:]
        return text.replace(b"\x1b", b"")


def _drop_invalid_sequence(match: re.Match[bytes]) -> bytes:
    """Return the sequence, or empty bytes if it contains an invalid code point."""
    numbers = [int(digits) for digits in re.split(rb"[:;]", match[1]) if digits]
    is_invalid = any(number > sys.maxunicode or 0xD800 <= number <= 0xDFFF for number in numbers)
    return b"" if is_invalid else match[0]


class TerminalDriver(LinuxDriver):
    """Textual's driver with input filtering and disconnect detection.

    Uses only the driver's public API: `fileno`, `run_input_thread`, `process_message`, `write` and `close`.
    """

    def __init__(self, app: App[Any], **kwargs: Any) -> None:
        self._input_fds: dict[int, int] = {}
        """The filtered pipe for each input thread, by thread ID."""
        self._disconnected = threading.Event()
        self._output_queue: Queue[str | None] = Queue(_OUTPUT_QUEUE_SIZE)
        self._output_thread: threading.Thread | None = None
        self._typed_ahead = get_early_input(app)
        super().__init__(app, **kwargs)

    @property
    def fileno(self) -> int:
        """The terminal's file descriptor, or the filtered pipe when called from the input thread."""
        return self._input_fds.get(threading.get_ident(), self._terminal)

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
        self._input_fds[thread_id] = read_fd
        filter_thread.start()
        try:
            while not self._read_keys():
                pass
        finally:
            stop.set()
            del self._input_fds[thread_id]
            os.close(read_fd)
            filter_thread.join()

    def _read_keys(self) -> bool:
        """Run Textual's input loop. Return False if it failed on a key and should be restarted."""
        try:
            super().run_input_thread()
        except ValueError, ArithmeticError, LookupError:  # For example, an invalid code point.
            return False
        return True

    def _filter(self, write_fd: int, stop: threading.Event) -> None:
        """Copy filtered terminal input to the pipe until stopped or disconnected."""
        input_filter = InputFilter()
        try:
            early_input, self._typed_ahead = self._typed_ahead, b""
            _write_all(write_fd, input_filter.feed(early_input))
            while not stop.is_set():
                ready, _, _ = select.select(
                    [self._terminal], [], [], _SEQUENCE_TIMEOUT_SECONDS if input_filter.has_pending else _POLL_SECONDS
                )
                data = os.read(self._terminal, _READ_SIZE) if ready else b""
                if ready and not data:
                    self._report_disconnect()
                    return
                _write_all(write_fd, input_filter.feed(data, final=not ready))
        except BrokenPipeError:
            return  # The reader has stopped.
        except OSError:
            self._report_disconnect()
        finally:
            stop.wait()  # Closing earlier would make the reader spin on EOF.
            os.close(write_fd)

    def process_message(self, message: Message) -> None:
        """Forward a message, dropping implausible resizes and replacing surrogates in keys."""
        if isinstance(message, events.Resize) and not all(
            0 < dimension <= _MAX_TERMINAL_SIZE for dimension in message.size
        ):
            return
        if isinstance(message, events.Key) and message.character is not None:
            message.character = _replace_surrogates(message.character)
        super().process_message(message)

    # Output

    def start_application_mode(self) -> None:
        """Start or resume application mode, unless it is already active.

        A disconnect also sends SIGCONT, and starting twice would leak threads.
        """
        if self._output_thread is not None:
            return
        self._output_thread = threading.Thread(target=self._write_output, name="lockwarden-output", daemon=True)
        self._output_thread.start()
        super().start_application_mode()  # type: ignore[no-untyped-call]

    def write(self, data: str) -> None:
        """Queue output, unless the terminal is disconnected or the app is suspended."""
        if self._output_thread is not None and not self._disconnected.is_set():
            self._output_queue.put(data)

    def _write_output(self) -> None:
        """Write queued output. Keep draining after an error so that writers do not block forever."""
        while (chunk := self._output_queue.get()) is not None:
            if self._disconnected.is_set() or sys.__stderr__ is None:
                continue
            try:
                sys.__stderr__.write(chunk)
                if self._output_queue.empty():
                    sys.__stderr__.flush()
            except OSError, ValueError:
                self._report_disconnect()

    def close(self) -> None:
        """Flush pending output and close the driver."""
        if self._output_thread is not None:
            self._output_queue.put(None)
            self._output_thread.join()
            self._output_thread = None
        super().close()

    def _report_disconnect(self) -> None:
        """Notify the app once that the terminal was disconnected."""
        if not self._disconnected.is_set():
            self._disconnected.set()
            super().process_message(TerminalLost())


def discard_unread_input() -> None:
    """Call this only while the app is suspended."""
    if sys.__stdin__ is not None:
        with suppress(termios.error):  # The terminal may have been disconnected.
            termios.tcflush(sys.__stdin__, termios.TCIFLUSH)


def get_early_input(app: App[Any]) -> bytes:
    """Return the input received before the app started."""
    setup = getattr(app, "setup", None)
    return b"" if setup is None else bytes(setup.appearance.typed_ahead)


def _write_all(fd: int, data: bytes) -> None:
    while data:
        data = data[os.write(fd, data) :]


def _replace_surrogates(text: str) -> str:
    """Replace lone surrogates, which cannot be encoded."""
    return text.encode("utf-8", "replace").decode()
