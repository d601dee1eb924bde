"""Run Git with resource limits and translate process errors."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system import processes as programs
from lockwarden.core.system.install_hints import suggest_install
from lockwarden.core.system.persistent_process import PersistentProcess
from lockwarden.core.system.processes import NotStartedError, ProcessLimitError, ProcessLimits, StopReason
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.text.amounts import format_seconds

INSTALL_HINT: Final = suggest_install("Git 2.30 or newer", "git")
_MAX_STDERR_BYTES: Final = 16 * 1024
"""Further error output is read and discarded."""


class GitOutput(Struct, frozen=True, kw_only=True):
    """The result of a Git command."""

    exit_code: int
    """Negative for a signal."""
    stdout: bytes
    stderr: str
    """Untranslated error output. May contain untrusted text."""


def build_process_limits(*, seconds: float, output_bytes: int) -> ProcessLimits:
    """Return limits under which excess stderr is truncated rather than fatal."""
    return ProcessLimits(
        seconds=seconds, output_bytes=output_bytes, stderr_bytes=_MAX_STDERR_BYTES, truncate_stderr=True
    )


def run_git_process(
    command: Sequence[str],
    *,
    environ: Mapping[str, str],
    directory: Path,
    stdin: bytes,
    limits: ProcessLimits,
    operation: str,
) -> GitOutput:
    """Run Git to completion and return its result, whatever the exit code.

    `stdin` must fit in the pipe buffer. `operation` completes the phrase "git could not ...". Raises ToolError if Git
    cannot start. If it exceeds a limit, kills its process group and raises GitError.
    """
    try:
        result = programs.run(command, environ=environ, directory=directory, stdin=stdin, limits=limits)
    except NotStartedError as error:
        raise _build_start_error(error, operation) from error
    except ProcessLimitError as error:
        raise build_limit_error(error.stop, limits, operation) from error
    stderr = decode_stderr(result.stderr)
    return GitOutput(exit_code=result.exit_code, stdout=result.stdout, stderr=stderr)


def start_git_process(
    command: Sequence[str], *, environ: Mapping[str, str], directory: Path, operation: str
) -> PersistentProcess:
    """Start a persistent batch command. Raises ToolError if Git cannot start."""
    try:
        return PersistentProcess(command, environ=environ, directory=directory, stderr_bytes=_MAX_STDERR_BYTES)
    except NotStartedError as error:
        raise _build_start_error(error, operation) from error


def decode_stderr(stderr: bytes) -> str:
    return stderr.decode("utf-8", "backslashreplace")


def _build_start_error(error: NotStartedError, operation: str) -> ToolError:
    return ToolError(f"cannot start git to {operation}: {error}", hint=INSTALL_HINT)


def build_limit_error(stop: StopReason, limits: ProcessLimits, operation: str) -> GitError:
    if stop is StopReason.SIZE:
        return GitError(
            f"git could not {operation}: the output exceeds the limit of {limits.output_bytes} bytes",
            code="too-large",
            hint="check the repository for unusually large files or directories",
        )
    return GitError(
        f"git could not {operation}: timed out after {format_seconds(limits.seconds)}",
        code="timeout",
        hint="check for a slow disk, or run `git fsck` to check for corruption",
    )
