"""Assign cluster workers to a fixed number of slots that share the per-host limits."""

import asyncio
from collections.abc import Iterable
from typing import Any, Final

from lockwarden.core.values.errors import ToolError

WORKER_POLL_SECONDS: Final = 1.0
_NO_WORKER_TIMEOUT_SECONDS: Final = 60.0
RESUME_HINT: Final = "progress was saved. When the Dask cluster is running again, rerun the command to resume"


class WorkerSlots:
    """The worker slots of one run. A slot is reassigned only after its worker leaves."""

    def __init__(self, client: Any, workers: Iterable[str]) -> None:
        self._client = client
        self.assigned_workers = tuple(sorted(workers))
        self.count = len(self.assigned_workers)
        self._alive = frozenset(self.assigned_workers)
        self._last_poll = self._last_seen = asyncio.get_running_loop().time()

    async def refresh(self) -> frozenset[str]:
        """Return the live workers and reassign vacant slots, polling at most once a second.

        Raises ToolError if the scheduler is unreachable or has had no workers for a minute.
        """
        now = asyncio.get_running_loop().time()
        if now - self._last_poll < WORKER_POLL_SECONDS:
            return self._alive
        self._last_poll = now
        self._alive = await list_workers(self._client)
        if self._alive:
            self._last_seen = now
        elif now - self._last_seen >= _NO_WORKER_TIMEOUT_SECONDS:
            raise ToolError(
                f"stopped because the Dask cluster has had no workers for {now - self._last_seen:.0f} seconds",
                hint=RESUME_HINT,
            )
        remaining = [worker for worker in self.assigned_workers if worker in self._alive]
        spare = sorted(self._alive - set(remaining))[: self.count - len(remaining)]
        self.assigned_workers = tuple(sorted((*remaining, *spare)))
        return self._alive


async def list_workers(client: Any) -> frozenset[str]:
    """Return the worker addresses. Raises ToolError if the scheduler is unreachable."""
    try:
        identity: Any = await client.scheduler.identity()
    except Exception as error:  # distributed propagates transport errors
        raise ToolError(
            f"lost the connection to the Dask scheduler: {str(error) or type(error).__name__}", hint=RESUME_HINT
        ) from error
    return frozenset(identity["workers"])


def is_worker_crash(error: BaseException) -> bool:
    return type(error).__name__ == "KilledWorker"


def build_task_error(error: BaseException) -> ToolError:
    """Build the error for a failure caused by the cluster or a bug, not by a package."""
    return ToolError(f"a task failed on the Dask cluster: {type(error).__name__}: {error}", hint=RESUME_HINT)


def build_crash_error(url: str) -> ToolError:
    """Build the error for a package that repeatedly crashes workers."""
    return ToolError(
        f"workers keep crashing while processing {url}",
        hint="check the worker logs for out-of-memory errors, then run the same command to resume",
    )
