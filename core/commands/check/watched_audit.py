"""Run the audit of a check, and use the time in which it waits for the sources.

A slow audit shows its final errors early, and the search for another version needs the roots' constraints. Both compare
the lock files with their configurations before the audit ends. The result is the same either way.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduling import release_queue
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import AuditEvent, RequestSent
from lockwarden.core.commands.check.partial_check import PartialCheck, ProblemGroup
from lockwarden.core.commands.loading.state import LoadedState, add_configurations
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.model.constraint_conflicts import RootConstraints
from lockwarden.core.system.blocking import run_in_thread, run_stoppable
from lockwarden.core.values.errors import LockwardenError

if TYPE_CHECKING:
    from lockwarden.core.workspace.context_finder import ContextFinder


class CheckObserver(Protocol):
    """Shows findings before the check has finished."""

    def start(self, check: PartialCheck) -> None:
        """Called before the audit. `check` can list the findings so far at any later time."""

    def show_errors(self, errors: Sequence[ProblemGroup]) -> None:
        """Called during a slow audit, with the new errors that no download can change."""


class WatchedAudit:
    """Audits the files. While the sources respond, it parses the configurations and passes on the final errors."""

    def __init__(
        self,
        state: LoadedState,
        finder: ContextFinder,
        options: AuditOptions,
        runtime: Runtime,
        observer: CheckObserver | None,
        *,
        holds_errors: bool = False,
    ) -> None:
        """`holds_errors` leaves them to the report, because the result of another evaluation may count instead."""
        self._holds_errors = holds_errors
        self._files = state.files
        self._model = finder.model
        self._options = options
        self._runtime = runtime
        self._compare_configurations = cache(partial(add_configurations, state, finder))
        self._observer = observer
        self._partial = PartialCheck(state, options, runtime)
        self._may_parse = asyncio.Event()
        self._is_slow = asyncio.Event()

    def compare_configurations(self) -> LoadedState:
        """Return the result of `add_configurations`, which the audit may have computed already."""
        return self._compare_configurations()

    async def run(self, watched: Runtime) -> RunResult:
        def record_and_report(event: AuditEvent) -> None:
            if isinstance(event, RequestSent):
                self._may_parse.set()
            self._partial.record(event)
            watched.report(event)

        reading = asyncio.create_task(self._read_configurations())
        read_constraints = partial(self._wait_for_constraints, reading)
        tasks = [reading]
        if self._observer is not None:
            self._observer.start(self._partial)
            tasks.append(asyncio.create_task(self._show_errors(self._observer)))
        try:
            result = await audit_files(
                self._files, self._options, self._runtime, record_and_report, read_constraints=read_constraints
            )
        finally:
            for task in tasks:
                task.cancel()  # What is left is parsed on demand, and the report has every error.
            await asyncio.wait(tasks)
        for task in tasks:
            if not task.cancelled():
                task.result()  # Raises if the task has failed.
        return result

    async def _read_configurations(self) -> None:
        if self._model is not None:
            # Before the first request, parsing would delay it.
            await self._may_parse.wait()
            directories = [Path(file.path).parent for file in self._files if file.lock_file is not None]
            await run_stoppable(partial(self._model.preload, directories))
        await self._is_slow.wait()
        with suppress(LockwardenError):  # `compare_configurations` raises it again.
            self._partial.add_configurations(await run_in_thread(self._compare_configurations))

    async def _wait_for_constraints(self, reading: asyncio.Task[None]) -> dict[str, RootConstraints]:
        self._may_parse.set()
        self._is_slow.set()
        await asyncio.wait([reading])  # Cancelling this wait leaves the task running.
        reading.result()  # Raises if the task has failed.
        with suppress(LockwardenError):  # `compare_configurations` raises it again.
            return {file.path: file.context.hints.constraints for file in self._compare_configurations().files}
        return {}

    async def _show_errors(self, observer: CheckObserver) -> None:
        await asyncio.sleep(release_queue.SLOW_RUN_SECONDS)
        self._may_parse.set()  # Directory sources send no request.
        self._is_slow.set()
        if not self._holds_errors:
            await self._partial.report_errors(observer.show_errors)
