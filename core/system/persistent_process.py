"""A long-running subprocess that handles many requests, avoiding repeated startup costs."""

from __future__ import annotations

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

from lockwarden.core.system.processes import NotStartedError, ProgramStoppedError, Stop

_CHUNK: Final = 1 << 16
_GRACE: Final = 1.0
"""Seconds to wait for the process to exit after it closes stdout."""


class ProgramEndedError(Exception):
    """The process exited without responding."""

    def __init__(self, exit_code: int, complaint: bytes) -> None:
        super().__init__(exit_code)
        self.exit_code = exit_code
        self.complaint = complaint


class KeptProgram:
    """A subprocess that handles one request at a time and does not outlive this object or its parent.

    If a method raises, the process group has been killed and the object cannot be reused.
    """

    def __init__(
        self, command: Sequence[str], *, environ: Mapping[str, str], folder: Path | None, complaint_bytes: int
    ) -> None:
        """Start the process, retaining at most `stderr_bytes` of error output. Raises NotStartedError."""
        try:
            process = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=dict(environ),
                cwd=folder,
                start_new_session=True,
                bufsize=0,
            )
        except (OSError, ValueError) as error:
            reason = error.strerror if isinstance(error, OSError) else None
            raise NotStartedError(reason or "invalid program name or arguments") from error
        assert process.stdin is not None  # noqa: S101
        assert process.stdout is not None  # noqa: S101
        assert process.stderr is not None  # noqa: S101
        self._process = process
        self._input: IO[bytes] = process.stdin
        self._selector = selectors.DefaultSelector()
        self._selector.register(process.stdout, selectors.EVENT_READ, True)
        self._selector.register(process.stderr, selectors.EVENT_READ, False)
        self._answer = bytearray()
        self._complaint = bytearray()
        self._complaint_bytes = complaint_bytes
        self._deadline = 0.0
        self._end = weakref.finalize(self, _end, process, self._selector)

    def ask(self, question: bytes, *, seconds: float) -> None:
        """Send a request, which must fit in the pipe buffer, and set the response deadline."""
        self._deadline = time.monotonic() + seconds
        self._complaint.clear()
        with contextlib.suppress(BrokenPipeError):  # The next read reports the failure.
            self._input.write(question)

    def line(self, *, at_most: int) -> bytes:
        """Return the next line without its newline. Raises ProcessExitedError or ProcessLimitError."""
        searched = 0
        while (end := self._answer.find(b"\n", searched)) < 0:
            searched = len(self._answer)
            if searched > at_most:
                self._end()
                raise ProgramStoppedError(Stop.SIZE)
            self._more()
        line = bytes(self._answer[:end])
        del self._answer[: end + 1]
        return line

    def until(self, ending: bytes, *, at_most: int) -> bytes:
        """Read until the output ends with `terminator` and return what precedes it. Raises like `read_line`."""
        while not self._answer.endswith(ending):
            if len(self._answer) > at_most + len(ending):
                self._end()
                raise ProgramStoppedError(Stop.SIZE)
            self._more()
        data = bytes(self._answer[: -len(ending)])
        self._answer.clear()
        return data

    @property
    def complaint(self) -> bytes:
        """Error output since the last request."""
        while any(not key.data for key, _ in self._selector.select(0)) and self._hear():
            pass
        return bytes(self._complaint)

    @property
    def ended(self) -> bool:
        return not self._end.alive

    def end(self) -> None:
        self._end()

    def _more(self) -> None:
        remaining = self._deadline - time.monotonic()
        ready = self._selector.select(remaining) if remaining > 0 else []
        if not ready:
            self._end()
            raise ProgramStoppedError(Stop.TIME)
        for key, _ in ready:
            if not key.data:
                self._hear()
                continue
            chunk = os.read(key.fd, _CHUNK)
            if not chunk:
                raise self._ended()
            self._answer += chunk

    def _hear(self) -> bool:
        """Read one chunk of error output. Return False at EOF."""
        assert self._process.stderr is not None  # noqa: S101
        chunk = os.read(self._process.stderr.fileno(), _CHUNK)
        if not chunk:
            self._selector.unregister(self._process.stderr)
            return False
        self._complaint += chunk[: max(0, self._complaint_bytes - len(self._complaint))]
        return True

    def _ended(self) -> ProgramEndedError:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(_GRACE)
        stderr, code = self.complaint, self._process.returncode
        self._end()
        return ProgramEndedError(-signal.SIGKILL if code is None else code, stderr)


def _end(process: subprocess.Popen[bytes], selector: selectors.BaseSelector) -> None:
    """Kill the process group and close its pipes."""
    selector.close()
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    for pipe in (process.stdin, process.stdout, process.stderr):
        if pipe is not None:
            pipe.close()
