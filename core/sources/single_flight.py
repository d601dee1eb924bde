"""Deduplicate concurrent async calls and cache their results."""

import asyncio
from collections.abc import Awaitable, Callable

from lockwarden.core.system.release_timeouts import ReleaseClock, follow_clock, get_current_clock
from lockwarden.core.values.errors import SourceError


class SingleFlight[K, V]:
    """Computes one value per key. Concurrent callers share the same attempt.

    A SourceError is passed to the waiting callers but is not cached. If the computing task is cancelled, a waiting
    caller takes over.
    """

    def __init__(self) -> None:
        self._values: dict[K, asyncio.Future[V]] = {}
        self._clocks: dict[K, ReleaseClock | None] = {}
        """The release that computes each pending value."""

    async def get(self, key: K, make: Callable[[], Awaitable[V]]) -> V:
        """Return the value for `key`, calling `make` unless it is cached or pending. Errors propagate."""
        while (attempt := self._values.get(key)) is not None:
            with follow_clock(self._clocks.get(key)):
                await asyncio.wait([attempt])
            if not attempt.cancelled():
                return attempt.result()
        return await self._make(key, make)

    def forget(self, key: K) -> None:
        """Drop a cached value, so that the next caller computes it again. A pending attempt goes on."""
        if key in self._values and self._values[key].done():
            del self._values[key]

    async def _make(self, key: K, make: Callable[[], Awaitable[V]]) -> V:
        attempt: asyncio.Future[V] = asyncio.get_running_loop().create_future()
        self._values[key] = attempt
        self._clocks[key] = get_current_clock()
        try:
            value = await make()
        except SourceError as error:
            del self._values[key]
            attempt.set_exception(error)
            attempt.exception()  # mark as retrieved in case there are no waiters
            raise
        except BaseException:  # on cancellation or a bug, the next caller starts again
            del self._values[key]
            attempt.cancel()
            raise
        finally:
            del self._clocks[key]
        attempt.set_result(value)
        return value
