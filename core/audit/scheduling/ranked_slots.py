"""A semaphore that serves the lowest rank first, instead of the first caller."""

import asyncio
import heapq
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from itertools import count


class RankedSlots[Rank: tuple[int, ...]]:
    def __init__(self, has_room: Callable[[Rank, Sequence[Rank]], bool]) -> None:
        """`has_room` receives the rank that is next in line, and the ranks that hold a slot."""
        self._has_room = has_room
        self._holders: list[Rank] = []
        self._waiting: list[tuple[Rank, int, asyncio.Future[None]]] = []
        self._arrivals = count()

    @asynccontextmanager
    async def hold(self, rank: Rank) -> AsyncIterator[None]:
        granted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        heapq.heappush(self._waiting, (rank, next(self._arrivals), granted))
        self.grant_free_slots()
        try:
            await granted
            yield
        finally:
            # A task can be cancelled after it was granted a slot and before it has resumed.
            if not granted.cancelled():
                self._holders.remove(rank)
            self.grant_free_slots()

    def grant_free_slots(self) -> None:
        """Serve the waiting tasks in order. Call this if `has_room` may have changed for another reason."""
        while self._waiting:
            rank, _, granted = self._waiting[0]
            if not granted.cancelled():
                if not self._has_room(rank, self._holders):
                    return
                self._holders.append(rank)
                granted.set_result(None)
            heapq.heappop(self._waiting)
