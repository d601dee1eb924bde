"""Assign cluster workers to a fixed number of slots that share the per-host limits."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import Any, Final

from lockwarden.core.values.errors import ToolError

LOOK: Final = 1.0
_ALONE: Final = 60.0
GO_ON: Final = "progress was saved. Run the same command again when the cluster is healthy"


class Seats:
    """The worker slots of one run. A slot is reassigned only after its worker leaves."""

    def __init__(self, client: Any, workers: Iterable[str]) -> None:
        self._client = client
        self.taken = tuple(sorted(workers))
        self.count = len(self.taken)
        self._alive = frozenset(self.taken)
        self._looked = self._seen = asyncio.get_running_loop().time()

    async def alive(self) -> frozenset[str]:
        """Return the live workers and reassign vacant slots, polling at most once a second.

        Raises ToolError if the scheduler is unreachable or has had no workers for a minute.
        """
        now = asyncio.get_running_loop().time()
        if now - self._looked < LOOK:
            return self._alive
        self._looked = now
        self._alive = await alive_workers(self._client)
        if self._alive:
            self._seen = now
        elif now - self._seen >= _ALONE:
            raise ToolError(f"the cluster has had no workers for {now - self._seen:.0f} seconds", hint=GO_ON)
        remaining = [worker for worker in self.taken if worker in self._alive]
        spare = sorted(self._alive - set(remaining))[: self.count - len(remaining)]
        self.taken = tuple(sorted((*remaining, *spare)))
        return self._alive


async def alive_workers(client: Any) -> frozenset[str]:
    """Return the worker addresses. Raises ToolError if the scheduler is unreachable."""
    try:
        identity: Any = await client.scheduler.identity()
    except Exception as error:  # distributed propagates transport errors
        raise ToolError(
            f"lost the connection to the scheduler: {str(error) or type(error).__name__}", hint=GO_ON
        ) from error
    return frozenset(identity["workers"])


def killed_workers(error: BaseException) -> bool:
    return type(error).__name__ == "KilledWorker"


def not_done(error: BaseException) -> ToolError:
    """Build the error for a failure caused by the cluster or a bug, not by a package."""
    return ToolError(f"a cluster task failed: {type(error).__name__}: {error}", hint=GO_ON)


def deadly(url: str) -> ToolError:
    """Build the error for a package that repeatedly crashes workers."""
    return ToolError(
        f"workers keep crashing while processing {url}",
        hint="check the worker logs for out-of-memory errors, then run the same command to resume",
    )
