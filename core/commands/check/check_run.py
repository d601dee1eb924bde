"""What the evaluations of one check share."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any, Protocol

from msgspec import Struct, field

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.check.watched_audit import CheckObserver
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles


class StepRunner(Protocol):
    """Runs an asynchronous step. The CLI's runner adds progress output and signal handling."""

    def __call__[Result](self, step: Callable[[Runtime], Coroutine[Any, Any, Result]], runtime: Runtime, /) -> Result:
        """Block until the step has finished, and return its result."""


def run_silently[Result](step: Callable[[Runtime], Coroutine[Any, Any, Result]], runtime: Runtime) -> Result:
    return asyncio.run(step(runtime))


class CheckRun(Struct, frozen=True, kw_only=True):
    runtime: Runtime
    """It shares the responses of the sources. Each evaluation still sees only the sources that its own rules name."""
    run_step: StepRunner = run_silently
    on_loaded: Callable[[LoadedFiles], None] | None = None
    observer: CheckObserver | None = None
    reads: SharedReads | None = None
    _reported: set[object] = field(default_factory=set)

    def report_loaded(self, state: LoadedState) -> None:
        """Report each unreadable file and each notice once, however often it is loaded."""
        if self.on_loaded is None:
            return
        files = tuple(file for file in state.files if file.lock_file is not None or file.path not in self._reported)
        skipped = tuple(item for item in state.skipped if item not in self._reported)
        self._reported.update(skipped, (file.path for file in files if file.lock_file is None and file.problems))
        self.on_loaded(LoadedFiles(files=files, skipped=skipped))
