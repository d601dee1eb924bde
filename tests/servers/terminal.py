"""Run a program in a pseudo-terminal."""

import contextlib
import fcntl
import os
import pty
import struct
import subprocess
import termios
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from servers.warm import ForkedProcess, start_forked

_LINES, _COLUMNS = 40, 120


@dataclass(slots=True, kw_only=True)
class Terminal:
    """The output and keyboard of a running program."""

    process: subprocess.Popen[bytes] | ForkedProcess
    _master: int
    _shown: bytearray = field(default_factory=bytearray)
    _changed: threading.Condition = field(default_factory=threading.Condition)
    _ended: bool = False

    def press(self, keys: bytes) -> None:
        os.write(self._master, keys)

    @property
    def shown(self) -> bytes:
        """Everything that was sent to the terminal so far, control sequences included."""
        with self._changed:
            return bytes(self._shown)

    def wait_for(self, text: bytes, *, seconds: float) -> None:
        """Wait for the text to appear, and fail on timeout."""
        self.wait_until(lambda shown: text in shown, seconds=seconds)

    def wait_until(self, condition: Callable[[bytearray], bool], *, seconds: float) -> None:
        """Wait for the output to satisfy a condition. Fail on timeout or if the terminal closes first."""
        with self._changed:
            self._changed.wait_for(lambda: condition(self._shown) or self._ended, timeout=seconds)
            arrived = condition(self._shown)
        assert arrived, self.shown[-2000:]

    def follow(self) -> None:
        """Collect output until the terminal closes."""
        chunk = b"-"
        while chunk:
            try:
                chunk = os.read(self._master, 65536)
            except OSError:  # the last process closed the terminal
                chunk = b""
            with self._changed:
                self._shown += chunk
                self._ended = not chunk
                self._changed.notify_all()


def _spawn(
    command: Sequence[str | Path], directory: Path, environment: Mapping[str, str], streams: tuple[int, int, int]
) -> subprocess.Popen[bytes]:
    stdin, out, err = streams
    return subprocess.Popen(
        list(command), cwd=directory, env=environment, stdin=stdin, stdout=out, stderr=err, start_new_session=True
    )


@contextlib.contextmanager
def run_in_terminal(
    command: Sequence[str | Path],
    *,
    folder: Path,
    environment: Mapping[str, str],
    results: int | None = None,
    columns: int = _COLUMNS,
    forked: bool = False,
    before: str = "",
    typed: bytes = b"",
) -> Iterator[Terminal]:
    """Run a program in a pseudo-terminal for the duration of the block.

    `results` redirects stdout to a file descriptor. `typed` is input queued before the program starts. With `forked`,
    `command` contains the arguments to `lockwarden`, and `before` is Python code to run first in that process.
    """
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", _LINES, columns, 0, 0))
    os.write(master, typed)
    streams = (slave, slave if results is None else results, slave)
    environment = {"TERM": "xterm-256color", **environment}
    process: subprocess.Popen[bytes] | ForkedProcess
    if forked:
        process = start_forked(command, folder=folder, environment=environment, streams=streams, before=before)
    else:
        process = _spawn(command, folder, environment, streams)
    os.close(slave)
    terminal = Terminal(process=process, _master=master)
    follower = threading.Thread(target=terminal.follow, daemon=True)
    follower.start()
    try:
        yield terminal
    finally:
        process.kill()
        process.wait()
        follower.join()
        os.close(master)
