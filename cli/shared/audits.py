"""Run audits with progress output and signal handling."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Sequence
from typing import Any, TypeVar

from msgspec.structs import replace

from lockwarden.cli.shared.progress import progress
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.workspace.lock_files import Loaded

_Result = TypeVar("_Result")


def run_audits(loaded: Sequence[Loaded], options: AuditOptions, runtime: Runtime) -> RunResult:
    """Audit the readable files and wait for the result. Raises ToolError if a required program is missing."""
    with progress() as report:
        return run_to_end(audit_files(loaded, options, runtime, report))


def run_watched(work: Callable[[Runtime], Coroutine[Any, Any, _Result]], runtime: Runtime) -> _Result:
    """Run asynchronous work to completion, with progress on stderr."""
    with progress() as report:
        return run_to_end(work(replace(runtime, report=report)))
