"""Run audits with progress output and signal handling. A hook that audits nothing imports none of that."""

from collections.abc import Callable, Coroutine, Sequence
from typing import Any

from msgspec.structs import replace

from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile


def run_audits(loaded: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime) -> RunResult:
    """Audit the readable files and wait for the result. Raises ToolError if a required program is missing."""
    from lockwarden.cli.shared.progress import show_progress
    from lockwarden.core.audit.batch import audit_files

    with show_progress() as report:
        return run_interruptible(audit_files(loaded, options, runtime, report))


def run_with_progress[Result](
    work: Callable[[Runtime], Coroutine[Any, Any, Result]], runtime: Runtime, *, offers_deferral: bool = False
) -> Result:
    """Run asynchronous work to completion, with progress on stderr."""
    from lockwarden.cli.shared.progress import show_progress

    with show_progress(offers_deferral=offers_deferral) as report:
        return run_interruptible(work(replace(runtime, report=report)))
