"""Run credentials helpers without a shell and with time and output limits.

Helper output may contain secrets and never appears in messages.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system import processes as programs
from lockwarden.core.system.processes import NotStartedError, ProgramStoppedError, Stop
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

_TRY_YOURSELF: Final = "run the helper manually to see its output"


class HelperLimits(Struct, frozen=True, kw_only=True):
    """Resource limits for one helper invocation."""

    seconds: float = 30.0
    """Long enough for the user to unlock a keyring."""
    output_bytes: int = 64 * 1024
    """Applies separately to stdout and stderr."""


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class HelperOutput:
    """A helper's exit status and output, which may contain secrets."""

    exit_code: int
    """Negative for a signal."""
    printed: bytes
    complained: bool


def run_helper(
    program: Path,
    arguments: Sequence[str],
    *,
    environ: Mapping[str, str],
    folder: Path,
    given: bytes = b"",
    limits: HelperLimits | None = None,
) -> HelperOutput:
    """Run a helper to completion and return its output, whatever the exit code.

    Raises NoAnswerError if it cannot start or exceeds a limit. In the latter case, its process group is killed.
    """
    limits = limits or HelperLimits()
    process_limits = programs.Bounds(
        seconds=limits.seconds, output_bytes=limits.output_bytes, complaint_bytes=limits.output_bytes
    )
    cwd = folder if folder.is_dir() else None
    command = (str(program), *arguments)
    try:
        result = programs.run(command, environ=environ, folder=cwd, given=given, bounds=process_limits)
    except NotStartedError as error:
        raise failure(program, f"failed to start: {error}", code=ProblemCode.HELPER_NOT_STARTED) from error
    except ProgramStoppedError as error:
        raise _stopped(error.stop, program, limits) from error
    return HelperOutput(exit_code=result.exit_code, printed=result.printed, complained=bool(result.complaint))


def failure(program: Path | str, what: str, *, code: ProblemCode, hint: str = _TRY_YOURSELF) -> NoAnswerError:
    """Build a helper error. `reason` completes a sentence that starts with the helper's name."""
    return NoAnswerError(f"the credentials helper {program} {what}", stage=Stage.CREDENTIALS, code=code, hint=hint)


def _stopped(stop: Stop, program: Path, limits: HelperLimits) -> NoAnswerError:
    if stop is Stop.SIZE:
        reason = f"was killed after printing more than {limits.output_bytes} bytes"
        return failure(program, reason, code=ProblemCode.HELPER_OUTPUT)
    reason = f"timed out after {limits.seconds:g} seconds"
    return failure(program, reason, code=ProblemCode.HELPER_TIMEOUT)
