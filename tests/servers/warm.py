"""Start the command quickly by forking a preloaded server shared by all pytest workers.

Signals, terminals, streams and exit codes behave as in the installed command. Tests of imports, or of environment
variables read at import time, must use the installed command.
"""

import atexit
import contextlib
import fcntl
import os
import shlex
import signal
import socket as sockets
import subprocess
import sys
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Final

from servers.packed import begin_session
from servers.warm_client import INT_SIZE, connect_unix, request_fork

CLIENT: Final = str(Path(__file__).with_name("warm_client.py"))
"""A script that replaces the command. Its first argument is the fork server's socket."""


@dataclass(kw_only=True)
class ForkedProcess:
    """A forked command with a subset of the `subprocess.Popen` interface."""

    pid: int
    args: Sequence[str]
    returncode: int | None = None
    _connection: sockets.socket
    _readers: tuple[_PipeReader, ...] = ()

    def poll(self) -> int | None:
        with contextlib.suppress(TimeoutError):
            self._receive_status(0.0)
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        """Wait for the exit code, or raise TimeoutExpired."""
        try:
            self._receive_status(timeout)
        except TimeoutError as error:
            raise subprocess.TimeoutExpired(list(self.args), timeout or 0) from error
        assert self.returncode is not None
        return self.returncode

    def communicate(self, timeout: float | None = None) -> tuple[str, str]:
        """Wait for the process and return its stdout and stderr."""
        self.wait(timeout)
        out, err = (reader.text() for reader in self._readers)
        return out, err

    def send_signal(self, number: int) -> None:
        """Send a signal unless the process has exited."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)

    def _receive_status(self, timeout: float | None) -> None:
        if self.returncode is None:
            self._connection.settimeout(timeout)
            try:
                status = self._connection.recv(INT_SIZE)
            except BlockingIOError as error:
                raise TimeoutError from error
            assert status, "the process that forks is gone"
            self.returncode = os.waitstatus_to_exitcode(int.from_bytes(status, "big"))
            self._connection.close()


class _PipeReader:
    """Drain a pipe in a background thread."""

    def __init__(self) -> None:
        self._read_fd, self.write_fd = os.pipe()
        self._data = b""
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def _read(self) -> None:
        with open(self._read_fd, "rb") as file:  # noqa: PTH123
            self._data = file.read()

    def text(self) -> str:
        """Wait for EOF and return the output."""
        self._thread.join()
        return self._data.decode()


def start_forked(
    arguments: Sequence[str | Path],
    *,
    folder: Path,
    environment: Mapping[str, str],
    streams: tuple[int, int, int] | None = None,
    before: str = "",
) -> ForkedProcess:
    """Start the command in a new session.

    Without `streams`, stdin is empty and output is captured. `before` is Python code to run first in the new process.
    """
    argv = ["lockwarden", *map(str, arguments)]
    readers = () if streams else (_PipeReader(), _PipeReader())
    connection = connect_unix(str(ensure_fork_server()))
    with Path(os.devnull).open("rb") as devnull:
        fds = streams or (devnull.fileno(), *(reader.write_fd for reader in readers))
        pid = request_fork(connection, argv, str(folder), environment, fds, before)
    for reader in readers:
        os.close(reader.write_fd)
    return ForkedProcess(pid=pid, args=argv, _connection=connection, _readers=readers)


def install_forked_command(directory: Path) -> Path:
    """Write a `lockwarden` for shell scripts that uses the fork server. Return its directory, to be put on PATH."""
    client = shlex.join([sys.executable, "-IS", CLIENT, str(ensure_fork_server())])
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "lockwarden").write_text(f'#!/bin/sh\nexec {client} "$@"\n')
    (directory / "lockwarden").chmod(0o755)
    return directory


@cache
def ensure_fork_server() -> Path:
    """Return the fork server's socket, starting the server if necessary."""
    path = begin_session() / "warm"
    with path.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            _keep_alive(path)
        except OSError:
            path.unlink(missing_ok=True)
            _start(path)
            _keep_alive(path)
    return path


def _keep_alive(path: Path) -> None:
    """Keep the fork server running by staying connected until this process exits."""
    atexit.register(connect_unix(str(path)).close)


def _start(path: Path) -> None:
    subprocess.run(
        [sys.executable, "-m", "servers.warm_server", path],
        cwd=Path(__file__).parents[1],
        stdin=subprocess.DEVNULL,
        start_new_session=True,
        check=True,
    )
