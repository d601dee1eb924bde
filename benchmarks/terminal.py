"""Measure the time until a text is shown, and the TUI's key latency, in a pseudo-terminal."""

import os
import pty
import select
import signal
import struct
import sys
import termios
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from fcntl import ioctl
from pathlib import Path
from typing import Final, NamedTuple

from benchmarks.processes import RunError


class KeyScript(NamedTuple):
    ready: bytes
    """The text to wait for before the first key."""
    keys: Sequence[bytes]
    """Every key must cause a repaint, which ends its measurement."""


class Latencies(NamedTuple):
    """In seconds."""

    keys: list[float]
    """The keys within a view."""
    view_keys: list[float]
    freezes: list[float]


class UnattendedRun(NamedTuple):
    """In seconds."""

    duration: float
    """From the program's start until the last result is drawn."""
    freezes: list[float]


FREEZE: Final = "freeze"
FINISHED: Final = "finished"
_FIRST_PROVIDER: Final = b"p0000"
_ESCAPE: Final = b"\x1b"
FILE_KEYS: Final = KeyScript(
    ready=_FIRST_PROVIDER,
    keys=(b"j", b"j", b"n", b"N", b"l", b" ", b"z", b"h", b"k", b"/", _ESCAPE, b"K", _ESCAPE, b"?", _ESCAPE),
)
REPOSITORY_KEYS: Final = KeyScript(
    ready=b" of 41 releases",  # The audit starts once every file has been read.
    keys=(b"v", b"j", b"j", b"l", b"j", b"h", b"k", b"k", b"v", b"L", b"L", b"K", _ESCAPE, b"?", _ESCAPE),
)
_KEY_INTERVAL: Final = 0.2
"""Seconds between keys. A key right after Escape would be read as an Alt key."""
_VIEW_KEYS: Final = frozenset({"slash", "escape", "K", "L", "v", "question_mark"})
"""Keys that open or close a view, which requires a full layout."""
_ROUNDS: Final = 4
_TIMEOUT: Final = 60.0


def measure_startup(command: Sequence[str], *, directory: Path, environ: Mapping[str, str]) -> float:
    """Return the seconds until the first provider is displayed."""
    return measure_time_to_text(command, _FIRST_PROVIDER, directory=directory, environ=environ)


def measure_time_to_text(command: Sequence[str], text: bytes, *, directory: Path, environ: Mapping[str, str]) -> float:
    """Return the seconds until the program displays `text`, and then kill it."""
    start = time.perf_counter()
    with open_terminal(command, directory, environ) as terminal:
        wait_for(terminal, text)
        return time.perf_counter() - start


def measure_key_presses(python: Path, file: Path, script: KeyScript, *, environ: Mapping[str, str]) -> Latencies:
    """Return the latencies during an audit."""
    log = file.parent / "keys.txt"
    with _open_large_review(python, file, log, environ) as terminal:
        wait_for(terminal, script.ready)
        for key in [*script.keys] * _ROUNDS:
            _press(terminal, key, log=log)
    return _read_latencies(log)


def measure_unattended_run(python: Path, file: Path, *, environ: Mapping[str, str]) -> UnattendedRun:
    """Wait for the end of the audit without pressing a key, because input delays the results."""
    log = file.parent / "keys.txt"
    start = time.monotonic()
    with _open_large_review(python, file, log, environ) as terminal:
        while (finished_at := dict(_read_log(log)).get(FINISHED)) is None:
            if time.monotonic() > start + _TIMEOUT:
                raise RunError(f"the audit did not finish within {_TIMEOUT:.0f} s")
            read_for(terminal, _KEY_INTERVAL)
        read_for(terminal, _KEY_INTERVAL)  # The freeze of the last redraw is logged after it.
    return UnattendedRun(finished_at - start, _read_latencies(log).freezes)


def _open_large_review(python: Path, file: Path, log: Path, environ: Mapping[str, str]) -> AbstractContextManager[int]:
    log.write_bytes(b"")  # It may have the lines of an earlier run.
    command = [str(python), "-m", "benchmarks.large_review", str(file), str(log)]
    return open_terminal(command, find_checkout(python), environ)


def find_checkout(python: Path) -> Path:
    """The simulated audit imports internal modules, so a baseline has to run the copy of its own release."""
    is_this_release = python.parent == Path(sys.executable).parent
    start = Path(__file__).resolve() if is_this_release else python
    for directory in start.parents:
        if (directory / "benchmarks" / "large_review.py").is_file():
            return directory
    raise RunError("the scenario `tui` needs a baseline that is installed inside a checkout of its release")


def _read_log(log: Path) -> Iterator[tuple[str, float]]:
    for line in log.read_text(encoding="ascii").splitlines():
        name, seconds = line.split()
        yield name, float(seconds)


def _read_latencies(log: Path) -> Latencies:
    latencies = Latencies([], [], [])
    for name, seconds in _read_log(log):
        if name == FREEZE:
            latencies.freezes.append(seconds)
        elif name in _VIEW_KEYS:
            latencies.view_keys.append(seconds)
        elif name != FINISHED:
            latencies.keys.append(seconds)
    return latencies


def _count_keys(log: Path) -> int:
    latencies = _read_latencies(log)
    return len(latencies.keys) + len(latencies.view_keys)


def _press(terminal: int, key: bytes, *, log: Path) -> None:
    """Wait for the key's repaint. A busy TUI could otherwise lose an Escape, and take the next keys for a filter."""
    logged, deadline = _count_keys(log), time.monotonic() + _TIMEOUT
    os.write(terminal, key)
    read_for(terminal, _KEY_INTERVAL)
    while _count_keys(log) == logged:
        if time.monotonic() > deadline:
            raise RunError(f"the key {key!r} caused no repaint within {_TIMEOUT:.0f} s")
        read_for(terminal, _KEY_INTERVAL)


@contextmanager
def open_terminal(command: Sequence[str], directory: Path, environ: Mapping[str, str]) -> Iterator[int]:
    child, terminal = pty.fork()
    if child == 0:
        os.chdir(directory)
        os.execve(command[0], list(command), {**environ, "TERM": "xterm-256color"})  # noqa: S606
    ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 120, 0, 0))
    try:
        yield terminal
    finally:
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
        os.close(terminal)


def wait_for(terminal: int, text: bytes) -> None:
    output, deadline = b"", time.monotonic() + _TIMEOUT
    while text not in output:
        if time.monotonic() > deadline:
            raise RunError(f"the program did not show {text.decode()!r} within {_TIMEOUT:.0f} s")
        output = (output + read_for(terminal, 0.005))[-200_000:]


def read_for(terminal: int, seconds: float) -> bytes:
    chunks, deadline = [], time.monotonic() + seconds
    while (remaining := deadline - time.monotonic()) > 0:
        if select.select([terminal], [], [], remaining)[0]:
            try:
                chunks.append(os.read(terminal, 65_536))
            except OSError as error:
                raise RunError("the program exited unexpectedly") from error
    return b"".join(chunks)
