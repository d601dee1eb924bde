"""Per-release timeouts that exclude the time lost to other releases' downloads.

While a release fetches packages, its clock runs at its share of all active downloads: a quarter speed with 2 of 8, and
not at all while it is only queued. That approximates the time it would take alone. The shares add up to one, so a
stalled audit still ends. The clock also stops while all of a release's metadata requests wait for a slot.

A limit can also count per package. Each download then adds its own time, and gives back what it has not used.
"""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import (
    AbstractAsyncContextManager,
    AbstractContextManager,
    AsyncExitStack,
    asynccontextmanager,
    contextmanager,
    nullcontext,
)
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Final

_MAX_EXTRA_PACKAGES: Final = 15
"""A server can list hundreds of slow packages. Their total extension is at most this many times one package's time."""


class ReleaseTimeouts:
    def __init__(self) -> None:
        self._clocks: set[ReleaseClock] = set()
        self._is_update_pending = False

    @asynccontextmanager
    async def limit(self, seconds: float, package_seconds: float = 0.0) -> AsyncIterator[ReleaseClock]:
        """Run one release's audit in this block. Raises TimeoutError when it has used up its time.

        That time is `seconds`, extended so that each package has `package_seconds`.
        """
        async with asyncio.timeout(seconds) as timeout:
            now = asyncio.get_running_loop().time()
            reserve = _MAX_EXTRA_PACKAGES * package_seconds
            clock = ReleaseClock(
                self, timeout, remaining=seconds, updated_at=now, package_seconds=package_seconds, reserve=reserve
            )
            self._clocks.add(clock)
            token = _CLOCK.set(clock)
            try:
                yield clock
            finally:
                clock.advance()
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
            if clock.is_only_queued:
                clock.set_speed(0.0)
            elif clock.downloads:
                clock.set_speed(clock.active / total_active)
            else:
                clock.set_speed(1.0)


@dataclass(eq=False)
class ReleaseClock:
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
    sending: int = 0
    """The requests that have a connection."""
    leaders: list[ReleaseClock] = field(default_factory=list)
    """The releases whose shared requests this one is waiting for."""
    used: float = 0.0

    @property
    def active(self) -> int:
        # One download can have several documents in a queue. They must not hide another download that is running.
        running = max(self.downloads - self.queued, self.sending)
        return min(running, self.downloads)

    @property
    def is_only_queued(self) -> bool:
        if self.downloads:
            return not self.active
        clocks = (self, *self.leaders)
        return any(clock.queued for clock in clocks) and not any(clock.sending for clock in clocks)

    @contextmanager
    def track(self, *, downloads: int = 0, queued: int = 0, sending: int = 0) -> Iterator[None]:
        self._add(downloads, queued, sending)
        try:
            yield
        finally:
            self._add(-downloads, -queued, -sending)

    def _add(self, downloads: int, queued: int, sending: int) -> None:
        self.downloads += downloads
        self.queued += queued
        self.sending += sending
        if downloads and self.package_seconds:
            self._adjust_to_downloads(has_new_download=downloads > 0)
        self.owner.request_update()

    def _adjust_to_downloads(self, *, has_new_download: bool) -> None:
        self.advance()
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
            self.advance()
            self.speed = speed
            self._reschedule()

    def advance(self) -> None:
        now = asyncio.get_running_loop().time()
        seconds = (now - self.updated_at) * self.speed
        self.remaining -= seconds
        self.used += seconds
        self.updated_at = now

    def _reschedule(self) -> None:
        if self.timeout.expired():
            return
        deadline = None
        if self.speed:
            deadline = self.updated_at + self.remaining / self.speed
        self.timeout.reschedule(deadline)


_CLOCK: Final[ContextVar[ReleaseClock]] = ContextVar("release_clock")


@asynccontextmanager
async def track_download(slot: AbstractAsyncContextManager[object]) -> AsyncIterator[None]:
    """Hold `slot` for one download of the current release. Use it inside `ReleaseTimeouts.limit`."""
    with _CLOCK.get().track(downloads=1):
        async with AsyncExitStack() as stack:
            with track_queueing():
                await stack.enter_async_context(slot)
            yield


def get_current_clock() -> ReleaseClock | None:
    return _CLOCK.get(None)


def track_queueing() -> AbstractContextManager[None]:
    """Mark a wait for a slot. The current release's clock stops if it has nothing else to do."""
    clock = get_current_clock()
    if clock is None:
        return nullcontext()
    return clock.track(queued=1)


def track_sending() -> AbstractContextManager[None]:
    """Mark a request that has a connection. It keeps the current release's clock running."""
    clock = get_current_clock()
    if clock is None:
        return nullcontext()
    return clock.track(sending=1)


@contextmanager
def follow_clock(leader: ReleaseClock | None) -> Iterator[None]:
    """Mark a wait for a request that another release sends, such as a provider's version list."""
    clock = get_current_clock()
    if clock is None or leader is None:
        yield
        return
    clock.leaders.append(leader)
    clock.owner.request_update()
    try:
        yield
    finally:
        clock.leaders.remove(leader)
        clock.owner.request_update()
