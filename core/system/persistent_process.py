"""A long-running subprocess that handles many requests, avoiding repeated startup costs."""

import contextlib
import os
import selectors
import signal
import subprocess
import time
import weakref
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO, Final

from lockwarden.core.system.processes import NotStartedError, Process, ProcessLimitError, StopReason, start_program

_CHUNK: Final = 1 << 16
_GRACE: Final = 1.0
"""Seconds to wait for the process to exit after it closes stdout."""


class ProcessExitedError(Exception):
    """The process exited without responding."""

    def __init__(self, exit_code: int, stderr: bytes) -> None:
        super().__init__(exit_code)
        self.exit_code = exit_code
        self.stderr = stderr


class PersistentProcess:
    """A subprocess that handles one request at a time and does not outlive this object or its parent.

    If a method raises, the process group has been killed and the object cannot be reused.
    """

    def __init__(
        self, command: Sequence[str], *, environ: Mapping[str, str], directory: Path | None, stderr_bytes: int
    ) -> None:
        """Start the process, retaining at most `stderr_bytes` of error output. Raises NotStartedError."""
        try:
            process = start_program(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=dict(environ),
                cwd=directory,
                start_new_session=True,
                bufsize=0,
            )
        except (OSError, ValueError) as error:
            reason = error.strerror if isinstance(error, OSError) else None
            raise NotStartedError(
                reason or "the command line or environment contains an invalid character, such as a NUL byte"
            ) from error
        assert process.stdin is not None  # noqa: S101
        assert process.stdout is not None  # noqa: S101
        assert process.stderr is not None  # noqa: S101
        self._process = process
        self._input: IO[bytes] = process.stdin
        self._selector = selectors.DefaultSelector()
        self._selector.register(process.stdout, selectors.EVENT_READ, True)
        self._selector.register(process.stderr, selectors.EVENT_READ, False)
        self._stdout = bytearray()
        self._stderr = bytearray()
        self._stderr_bytes = stderr_bytes
        self._deadline = 0.0
        self._finalizer = weakref.finalize(self, _terminate, process, self._selector)

    def send(self, request: bytes, *, seconds: float) -> None:
        """Send a request, which must fit in the pipe buffer, and set the response deadline."""
        self._deadline = time.monotonic() + seconds
        self._stderr.clear()
        with contextlib.suppress(BrokenPipeError):  # The next read reports the failure.
            self._input.write(request)

    def read_line(self, *, max_bytes: int) -> bytes:
        """Return the next line without its newline. Raises ProcessExitedError or ProcessLimitError."""
        searched = 0
        while (end := self._stdout.find(b"\n", searched)) < 0:
            searched = len(self._stdout)
            if searched > max_bytes:
                self._finalizer()
                raise ProcessLimitError(StopReason.SIZE)
            self._read_chunk()
        line = bytes(self._stdout[:end])
        del self._stdout[: end + 1]
        return line

    def read_until(self, terminator: bytes, *, max_bytes: int) -> bytes:
        """Read until the output ends with `terminator` and return what precedes it. Raises like `read_line`."""
        while not self._stdout.endswith(terminator):
            if len(self._stdout) > max_bytes + len(terminator):
                self._finalizer()
                raise ProcessLimitError(StopReason.SIZE)
            self._read_chunk()
        data = bytes(self._stdout[: -len(terminator)])
        self._stdout.clear()
        return data

    @property
    def stderr(self) -> bytes:
        """Error output since the last request."""
        while any(not key.data for key, _ in self._selector.select(0)) and self._read_stderr():
            pass
        return bytes(self._stderr)

    @property
    def closed(self) -> bool:
        return not self._finalizer.alive

    def close(self) -> None:
        self._finalizer()

    def _read_chunk(self) -> None:
        remaining = self._deadline - time.monotonic()
        ready = self._selector.select(remaining) if remaining > 0 else []
        if not ready:
            self._finalizer()
            raise ProcessLimitError(StopReason.TIME)
        for key, _ in ready:
            if not key.data:
                self._read_stderr()
                continue
            chunk = os.read(key.fd, _CHUNK)
            if not chunk:
                raise self._handle_exit()
            self._stdout += chunk

    def _read_stderr(self) -> bool:
        """Read one chunk of error output. Return False at EOF."""
        assert self._process.stderr is not None  # noqa: S101
        chunk = os.read(self._process.stderr.fileno(), _CHUNK)
        if not chunk:
            self._selector.unregister(self._process.stderr)
            return False
        self._stderr += chunk[: max(0, self._stderr_bytes - len(self._stderr))]
        return True

    def _handle_exit(self) -> ProcessExitedError:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(_GRACE)
        stderr, code = self.stderr, self._process.returncode
        self._finalizer()
        return ProcessExitedError(-signal.SIGKILL if code is None else code, stderr)


def _terminate(process: Process, selector: selectors.BaseSelector) -> None:
    """Kill the process group and close its pipes."""
    selector.close()
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    for pipe in (process.stdin, process.stdout, process.stderr):
        if pipe is not None:
            pipe.close()
