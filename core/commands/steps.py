"""How the steps of a command run an audit, warn, and stop without writing."""

from collections.abc import Sequence
from typing import Protocol

from msgspec import Struct

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import StepRunner
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile


class Warn(Protocol):
    def __call__(self, message: str, hint: str = "", /) -> None:
        """Show the warning at once, because a later step may fail or prompt."""


class Stopped(Struct, frozen=True):
    """The command has written nothing."""

    exit_code: ExitCode
    message: str = ""
    """Empty if the reason has already been reported."""
    hint: str = ""


def run_audit(
    files: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> RunResult:
    """Audit the readable files and wait for the result. Raises ToolError if a required program is missing."""
    return run_step(lambda running: audit_files(files, options, running, running.report), runtime)
