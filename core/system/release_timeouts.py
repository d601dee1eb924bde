"""Per-release timeouts that exclude the time lost to other releases' downloads.

While a release fetches packages, its clock runs at its share of all active downloads: a quarter speed with 2 of 8, and
not at all while it is only queued. That approximates the time it would take alone. The shares add up to one, so a
stalled audit still ends.

A limit can also count per package. Each download then adds its own time, and gives back what it has not used.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, contextmanager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Final

_MAX_EXTRA_PACKAGES: Final = 15
"""A server can list hundreds of slow packages. Their total extension is at most this many times one package's time."""


class ReleaseTimeouts:
    def __init__(self) -> None:
        self._clocks: set[_Clock] = set()
        self._is_update_pending = False

    @asynccontextmanager
    async def limit(self, seconds: float, package_seconds: float = 0.0) -> AsyncIterator[None]:
        """Run one release's audit in this block. Raises TimeoutError when it has used up its time.

        That time is `seconds`, extended so that each package has `package_seconds`.
        """
        async with asyncio.timeout(seconds) as timeout:
            now = asyncio.get_running_loop().time()
            reserve = _MAX_EXTRA_PACKAGES * package_seconds
            clock = _Clock(
                self, timeout, remaining=seconds, updated_at=now, package_seconds=package_seconds, reserve=reserve
            )
            self._clocks.add(clock)
            token = _CLOCK.set(clock)
            try:
                yield
            finally:
                _CLOCK.reset(token)
                self._clocks.remove(clock)

    def request_update(self) -> None:
        """Recompute all speeds soon. Many downloads start or end in the same iteration of the event loop."""
        if not self._is_update_pending:
            self._is_update_pending = True
            asyncio.get_running_loop().call_soon(self._update_speeds)

    def _update_speeds(self) -> None:
        self._is_update_pending = False
        total_active = sum(clock.active for clock in self._clocks)
        for clock in self._clocks:
            clock.set_speed(clock.active / total_active if clock.downloads and total_active else 1.0)


@dataclass(eq=False)
class _Clock:
    owner: ReleaseTimeouts
    timeout: asyncio.Timeout
    remaining: float
    updated_at: float
    package_seconds: float
    reserve: float
    """The time that further downloads can still add."""
    speed: float = 1.0
    downloads: int = 0
    queued: int = 0

    @property
    def active(self) -> int:
        return max(self.downloads - self.queued, 0)

    @contextmanager
    def track(self, *, downloads: int = 0, queued: int = 0) -> Iterator[None]:
        self._add(downloads, queued)
        try:
            yield
        finally:
            self._add(-downloads, -queued)

    def _add(self, downloads: int, queued: int) -> None:
        self.downloads += downloads
        self.queued += queued
        if downloads and self.package_seconds:
            self._adjust_to_downloads(has_new_download=downloads > 0)
        self.owner.request_update()

    def _adjust_to_downloads(self, *, has_new_download: bool) -> None:
        self._advance()
        extension = 0.0
        if has_new_download:
            extension = min(self.package_seconds, self.reserve)
        # A fast or cached package must not leave its time to a trickling one.
        allowance = self.package_seconds * max(self.downloads, 1)
        extension = min(extension, allowance - self.remaining)
        self.remaining += extension
        self.reserve -= extension
        self._reschedule()

    def set_speed(self, speed: float) -> None:
        if speed != self.speed:
            self._advance()
            self.speed = speed
            self._reschedule()

    def _advance(self) -> None:
        now = asyncio.get_running_loop().time()
        self.remaining -= (now - self.updated_at) * self.speed
        self.updated_at = now

    def _reschedule(self) -> None:
        if self.timeout.expired():
            return
        deadline = None
        if self.speed:
            deadline = self.updated_at + self.remaining / self.speed
        self.timeout.reschedule(deadline)


_CLOCK: Final[ContextVar[_Clock]] = ContextVar("release_clock")


@asynccontextmanager
async def track_download(slot: AbstractAsyncContextManager[object]) -> AsyncIterator[None]:
    """Hold `slot` for one download of the current release. Use it inside `ReleaseTimeouts.limit`."""
    with _CLOCK.get().track(downloads=1):
        async with queue_for(slot):
            yield


@asynccontextmanager
async def queue_for(slot: AbstractAsyncContextManager[object]) -> AsyncIterator[None]:
    """Hold `slot`. The current download, if any, is not active while it waits for the slot."""
    clock = _CLOCK.get(None)
    async with AsyncExitStack() as stack:
        with nullcontext() if clock is None else clock.track(queued=1):
            await stack.enter_async_context(slot)
        yield
