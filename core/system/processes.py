"""Find and start programs, without a shell and with time and output limits.

Pass the run's environment to every function here. A run that reviews a change has removed the working tree's
directories from its PATH. See `remove_untrusted_programs`.
"""

import contextlib
import os
import selectors
import signal
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from enum import Enum, auto
from pathlib import Path
from typing import IO, Any, Final

from msgspec import Struct

from lockwarden.core.system.log import LOG

type Process = subprocess.Popen[bytes]

_CHUNK: Final = 1 << 16
_GRACE: Final = 0.1
"""Minimum seconds to wait for a process to exit after it closes its output."""


class ProcessLimits(Struct, frozen=True, kw_only=True):
    """Resource limits for one subprocess."""

    seconds: float
    output_bytes: int
    stderr_bytes: int
    truncate_stderr: bool = False
    """Discard excess error output instead of killing the process."""


class ProcessResult(Struct, frozen=True, kw_only=True):
    """A process's exit status and output. The output may contain secrets, so `repr` omits it."""

    exit_code: int
    """Negative for a signal."""
    stdout: bytes
    stderr: bytes

    def __repr__(self) -> str:
        return f"ProcessResult({self.exit_code})"


def get_search_path(environ: Mapping[str, str], *, separator: str = os.pathsep) -> list[str]:
    """Return the absolute PATH entries. Relative ones could run a program from the checkout."""
    return [entry for entry in environ.get("PATH", "").split(separator) if Path(entry).is_absolute()]


def find_program(
    name: str, environ: Mapping[str, str], *, separator: str = os.pathsep, extensions: Sequence[str] = ("",)
) -> Path | None:
    """Return the first matching executable on the search path, or None."""
    directories = get_search_path(environ, separator=separator)
    programs = (Path(directory, f"{name}{extension}") for directory in directories for extension in extensions)
    return next((program for program in programs if os.access(program, os.X_OK) and program.is_file()), None)


def start_program(command: Sequence[str], *, env: Mapping[str, str], **options: Any) -> Process:
    """Start a program with only the variables in `env`. Takes the options of `Popen`, and raises like it."""
    variables = dict(env)
    # The program may start others by name, as `#!/usr/bin/env bash` does.
    if "PATH" in variables:
        # An empty PATH would mean the current directory.
        variables["PATH"] = os.pathsep.join(get_search_path(env)) or os.devnull
    return subprocess.Popen(command, env=variables, **options)


def get_temp_dir() -> str:
    """Return the temporary directory as an absolute path, so that it is valid in any subprocess."""
    return os.path.abspath(tempfile.gettempdir())  # noqa: PTH100 - keep symlinks


class StopReason(Enum):
    """The limit that a process exceeded."""

    TIME = auto()
    SIZE = auto()


class NotStartedError(Exception):
    """A process could not be started. The message is the OS error, if any."""


class ProcessLimitError(Exception):
    """A process exceeded a limit and its process group was killed."""

    def __init__(self, stop: StopReason) -> None:
        super().__init__(stop)
        self.stop = stop


class Stream(Struct, frozen=True):
    """An output pipe and its size limit in bytes."""

    pipe: IO[bytes]
    limit: int
    truncate: bool = False
    """Discard excess output instead of stopping."""


def run(
    command: Sequence[str], *, environ: Mapping[str, str], directory: Path | None, stdin: bytes, limits: ProcessLimits
) -> ProcessResult:
    """Run a process to completion and return its result, whatever the exit code.

    `stdin` must fit in the pipe buffer. Raises NotStartedError or ProcessLimitError.
    """
    try:
        process = start_program(
            command,
            stdin=subprocess.PIPE if stdin else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=environ,
            cwd=directory,
            start_new_session=True,
        )
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else None
        raise NotStartedError(
            reason or "the command line or environment contains an invalid character, such as a NUL byte"
        ) from error
    start = time.monotonic()
    with process:
        try:
            return _communicate(process, stdin, limits)
        except BaseException:  # Leave no child processes behind, even on KeyboardInterrupt.
            _kill(process)
            raise
        finally:
            milliseconds = (time.monotonic() - start) * 1000
            LOG.debug("%s ended with status %s after %d ms", command[0], process.returncode, milliseconds)


def _communicate(process: Process, stdin: bytes, limits: ProcessLimits) -> ProcessResult:
    assert process.stdout is not None  # noqa: S101
    assert process.stderr is not None  # noqa: S101
    deadline = time.monotonic() + limits.seconds
    if process.stdin is not None:
        with contextlib.suppress(BrokenPipeError), process.stdin as stream:
            stream.write(stdin)
    output = Stream(process.stdout, limits.output_bytes)
    errors = Stream(process.stderr, limits.stderr_bytes, limits.truncate_stderr)
    (stdout, stderr), stop = drain_streams((output, errors), deadline=deadline)
    if stop is not None:
        raise ProcessLimitError(stop)
    try:
        code = process.wait(max(deadline - time.monotonic(), _GRACE))
    except subprocess.TimeoutExpired as error:
        raise ProcessLimitError(StopReason.TIME) from error
    return ProcessResult(exit_code=code, stdout=stdout, stderr=stderr)


def drain_streams(streams: Sequence[Stream], *, deadline: float) -> tuple[list[bytes], StopReason | None]:
    """Read the streams until EOF or a limit. Return their contents and the exceeded limit, if any."""
    buffers = [bytearray() for _ in streams]
    with selectors.DefaultSelector() as selector:
        for index, stream in enumerate(streams):
            selector.register(stream.pipe.fileno(), selectors.EVENT_READ, index)
        while selector.get_map():
            remaining = deadline - time.monotonic()
            ready = selector.select(remaining) if remaining > 0 else []
            if not ready:
                return [bytes(data) for data in buffers], StopReason.TIME
            for key, _ in ready:
                stream, buffer = streams[key.data], buffers[key.data]
                chunk = os.read(key.fd, _CHUNK)
                if not chunk:
                    selector.unregister(key.fd)
                buffer += chunk
                if len(buffer) > stream.limit:
                    if not stream.truncate:
                        return [bytes(data) for data in buffers], StopReason.SIZE
                    del buffer[stream.limit :]
    return [bytes(data) for data in buffers], None


def _kill(process: Process) -> None:
    """Kill the process group, unless the process was already reaped and its PID may have been reused."""
    if process.returncode is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
