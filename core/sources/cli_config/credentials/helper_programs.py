"""Run credentials helpers without a shell and with time and output limits.

Helper output may contain secrets and never appears in messages.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system import processes as programs
from lockwarden.core.system.processes import NotStartedError, ProcessLimitError, StopReason
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.text.amounts import format_seconds

_RUN_MANUALLY_HINT: Final = "run the credentials helper manually to see its output"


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
    stdout: bytes
    has_stderr: bool


def run_helper(
    program: Path,
    arguments: Sequence[str],
    *,
    environ: Mapping[str, str],
    directory: Path,
    stdin: bytes = b"",
    limits: HelperLimits | None = None,
) -> HelperOutput:
    """Run a helper to completion and return its output, whatever the exit code.

    Raises NoAnswerError if it cannot start or exceeds a limit. In the latter case, its process group is killed.
    """
    limits = limits or HelperLimits()
    process_limits = programs.ProcessLimits(
        seconds=limits.seconds, output_bytes=limits.output_bytes, stderr_bytes=limits.output_bytes
    )
    cwd = directory if directory.is_dir() else None
    command = (str(program), *arguments)
    try:
        result = programs.run(command, environ=environ, directory=cwd, stdin=stdin, limits=process_limits)
    except NotStartedError as error:
        raise build_helper_error(program, f"failed to start: {error}", code=ProblemCode.HELPER_NOT_STARTED) from error
    except ProcessLimitError as error:
        raise _build_limit_error(error.stop, program, limits) from error
    return HelperOutput(exit_code=result.exit_code, stdout=result.stdout, has_stderr=bool(result.stderr))


def build_helper_error(
    program: Path | str, reason: str, *, code: ProblemCode, hint: str = _RUN_MANUALLY_HINT
) -> NoAnswerError:
    """Build a helper error. `reason` completes a sentence that starts with the helper's name."""
    return NoAnswerError(f"the credentials helper {program} {reason}", stage=Stage.CREDENTIALS, code=code, hint=hint)


def _build_limit_error(stop: StopReason, program: Path, limits: HelperLimits) -> NoAnswerError:
    if stop is StopReason.SIZE:
        reason = f"was killed after printing more than {limits.output_bytes} bytes"
        return build_helper_error(program, reason, code=ProblemCode.HELPER_OUTPUT)
    reason = f"timed out after {format_seconds(limits.seconds)}"
    return build_helper_error(program, reason, code=ProblemCode.HELPER_TIMEOUT)
