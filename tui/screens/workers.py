"""Start and await the controllers' background workers."""

import asyncio
import contextlib
from collections.abc import Callable, Coroutine
from typing import Any

from textual.app import App
from textual.worker import Worker, WorkerCancelled, WorkerFailed, active_worker

from lockwarden.core.values.errors import LockwardenError


def run_in_worker(
    host: App[int], task: Callable[[], Coroutine[Any, Any, None]], *, group: str, exclusive: bool = True
) -> Worker[None]:
    """Start a worker whose failure is reported to the app. An `exclusive` worker cancels the others in its group."""
    # The default description is the task's `repr`, which can contain every review.
    return host.run_worker(task, description=group, group=group, exclusive=exclusive, exit_on_error=False)


def is_in_worker() -> bool:
    """A screen that a worker has opened inherits `active_worker`, so the tasks must be compared too."""
    worker = active_worker.get(None)
    if worker is None:
        return False
    # A worker runs up to its first wait before Textual has stored its task.
    return worker._task is None or worker._task is asyncio.current_task()


async def wait_for_worker(worker: Worker[None] | None) -> None:
    """Wait for a worker to finish, ignoring cancellation and failure."""
    if worker is not None and not worker.is_finished:
        with contextlib.suppress(WorkerCancelled, WorkerFailed):
            await worker.wait()


def find_expected_error(error: BaseException) -> LockwardenError | None:
    """Return the first `LockwardenError` in an exception tree, or None if the tree contains any other error."""
    if isinstance(error, LockwardenError):
        return error
    if isinstance(error, BaseExceptionGroup):
        errors = [find_expected_error(exception) for exception in error.exceptions]
        return errors[0] if all(errors) else None
    return None
