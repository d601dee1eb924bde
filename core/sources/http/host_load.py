"""Limit the concurrent requests to one host, and adapt the limit to what the host accepts."""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Final

from lockwarden.core.system.release_timeouts import track_queueing, track_sending

_SUCCESSES_PER_INCREASE: Final = 2
"""A host with a fixed limit refuses one request after each increase.

But if the limit rose more slowly, stray 503 responses would lower it until the downloads ran one at a time.
"""


class SlotQueue:
    """A first-in, first-out semaphore whose size can change. Waiting does not count against a release's timeout."""

    def __init__(self, get_size: Callable[[], int]) -> None:
        self._get_size = get_size
        self._held = 0
        self._waiting: deque[asyncio.Future[None]] = deque()

    async def acquire(self) -> None:
        granted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting.append(granted)
        self.grant_free_slots()
        if granted.done():
            return
        try:
            with track_queueing():
                await granted
        except asyncio.CancelledError:
            # A task can be cancelled after it was granted a slot and before it has resumed.
            if not granted.cancelled():
                self.release()
            raise

    def release(self) -> None:
        self._held -= 1
        self.grant_free_slots()

    def grant_free_slots(self) -> None:
        while self._waiting and self._held < self._get_size():
            granted = self._waiting.popleft()
            if not granted.cancelled():
                self._held += 1
                granted.set_result(None)


@dataclass(eq=False)
class OpenRequest:
    """A request that occupies a connection."""

    started_at: int
    is_served: bool = False


class HostLoad:
    """The requests to one host and port.

    A request first takes a document slot or a download slot, which it may keep between attempts. It then takes a
    connection. A request that has a connection never waits for another slot, so the queues cannot deadlock.
    """

    def __init__(self, *, documents: int, downloads: int, tick: Callable[[], int]) -> None:
        """`tick` returns increasing numbers, which put the events of all hosts in order."""
        # A server counts documents and downloads together.
        self._limit = self._max_limit = documents + downloads
        self._connections = SlotQueue(lambda: self._limit)
        self.document_slots = SlotQueue(lambda: documents)
        self.download_slots = SlotQueue(lambda: min(downloads, self._limit))
        self._tick = tick
        self._open: set[OpenRequest] = set()
        self._changed = asyncio.Event()
        self._served_at = 0
        self._failing_at = 0
        self._successes = 0
        self._newest_success = 0
        self._newest_download = 0
        self._has_shown_limit = False
        self.has_broken_urls = False
        """Whether the host's 503 responses seem to depend on the URL, and not on our load."""

    @property
    def is_throttled(self) -> bool:
        return self._limit < self._max_limit

    @asynccontextmanager
    async def connect(self) -> AsyncIterator[OpenRequest]:
        """Hold one of the host's connections."""
        await self._connections.acquire()
        request = OpenRequest(started_at=self._tick())
        self._open.add(request)
        try:
            with track_sending():
                yield request
        finally:
            if request.is_served:
                self._served_at = self._tick()
            self._open.remove(request)
            self._changed.set()
            self._connections.release()

    def record_served(self, request: OpenRequest) -> None:
        request.is_served = True
        self._changed.set()

    def record_success(self, request: OpenRequest, *, is_download: bool, was_refused: bool) -> None:
        self._newest_success = max(self._newest_success, request.started_at)
        if is_download:
            self._newest_download = max(self._newest_download, request.started_at)
        # Behind a limit, refused requests succeed later. A broken URL never does.
        if was_refused:
            self._has_shown_limit = True
            self.has_broken_urls = False
        if self.is_throttled:
            self._successes += 1
            if self._successes >= _SUCCESSES_PER_INCREASE:
                self._set_limit(self._limit + 1)

    def has_accepted_newer_request(self, since: int, *, is_download: bool) -> bool:
        # A host may limit only its downloads, so a document does not show that it has room for one.
        if is_download:
            return self._newest_download > since
        return self._newest_success > since

    def suspect_broken_url(self) -> None:
        """Stop slowing down for a URL that always fails, as when one upstream of a caching mirror is down."""
        if not self._has_shown_limit:
            self.has_broken_urls = True
            self._set_limit(self._max_limit)

    async def yield_to_other_requests(self, since: int) -> bool:
        """After a 429 or 503, return whether the host has served us since a tick. If so, lower its limit."""
        # A refusal is quicker than a package, so the requests that the host has accepted may have no response yet.
        others = frozenset(self._open)
        with track_queueing():
            while not self._has_served(since) and not others.isdisjoint(self._open):
                self._changed.clear()
                await self._changed.wait()
        if not self._has_served(since):
            return False
        # The other requests show how many the host accepts. One stray refusal at a quiet moment only halves the limit.
        accepted = max(len(others), self._limit // 2, 1)
        self._set_limit(min(self._limit, accepted))
        return True

    def record_outage(self) -> None:
        """Forget the earlier successes and the lowered limit, which would only delay the remaining failures."""
        self._failing_at = self._tick()
        self._set_limit(self._max_limit)

    def _has_served(self, since: int) -> bool:
        is_serving = any(request.is_served for request in self._open)
        return is_serving or self._served_at > max(since, self._failing_at)

    def _set_limit(self, limit: int) -> None:
        self._limit = limit
        self._successes = 0
        self._connections.grant_free_slots()
        self.download_slots.grant_free_slots()
