"""Run Git with resource limits and translate process errors."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system import processes as programs
from lockwarden.core.system.persistent_process import KeptProgram
from lockwarden.core.system.processes import Bounds, NotStartedError, ProgramStoppedError, Stop
from lockwarden.core.values.errors import GitError, ToolError

INSTALL_HINT: Final = "install Git 2.30 or newer and add it to PATH"
_COMPLAINT: Final = 16 * 1024
"""Further error output is read and discarded."""


class GitOutput(Struct, frozen=True, kw_only=True):
    """The result of a Git command."""

    exit_code: int
    """Negative for a signal."""
    printed: bytes
    complaint: str
    """Untranslated error output. May contain untrusted text."""


def git_bounds(*, seconds: float, output_bytes: int) -> Bounds:
    """Return limits under which excess stderr is truncated rather than fatal."""
    return Bounds(seconds=seconds, output_bytes=output_bytes, complaint_bytes=_COMPLAINT, cuts_complaint=True)


def run(
    command: Sequence[str], *, environ: Mapping[str, str], folder: Path, given: bytes, bounds: Bounds, doing: str
) -> GitOutput:
    """Run Git to completion and return its result, whatever the exit code.

    `stdin` must fit in the pipe buffer. `operation` completes the phrase "git could not ...". Raises ToolError if Git
    cannot start. If it exceeds a limit, kills its process group and raises GitError.
    """
    try:
        result = programs.run(command, environ=environ, folder=folder, given=given, bounds=bounds)
    except NotStartedError as error:
        raise _not_started(error, doing) from error
    except ProgramStoppedError as error:
        raise stopped(error.stop, bounds, doing) from error
    stderr = complaint_of(result.complaint)
    return GitOutput(exit_code=result.exit_code, printed=result.printed, complaint=stderr)


def keep(command: Sequence[str], *, environ: Mapping[str, str], folder: Path, doing: str) -> KeptProgram:
    """Start a persistent batch command. Raises ToolError if Git cannot start."""
    try:
        return KeptProgram(command, environ=environ, folder=folder, complaint_bytes=_COMPLAINT)
    except NotStartedError as error:
        raise _not_started(error, doing) from error


def complaint_of(said: bytes) -> str:
    return said.decode("utf-8", "backslashreplace")


def _not_started(error: NotStartedError, doing: str) -> ToolError:
    return ToolError(f"cannot start git to {doing}: {error}", hint=INSTALL_HINT)


def stopped(stop: Stop, bounds: Bounds, doing: str) -> GitError:
    if stop is Stop.SIZE:
        return GitError(
            f"git could not {doing}: the output exceeds the limit of {bounds.output_bytes} bytes",
            code="too-large",
            hint="check the repository for unusually large files or directories",
        )
    return GitError(
        f"git could not {doing}: timed out after {bounds.seconds:g} seconds",
        code="timeout",
        hint="check for a slow disk, or run `git fsck` to check for corruption",
    )
