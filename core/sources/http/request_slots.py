"""Schedule one request, with its redirects and retries, on the hosts that it visits."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from http import HTTPStatus
from itertools import count
from typing import TYPE_CHECKING, Final, Self

from lockwarden.core.sources.http.host_load import HostLoad, OpenRequest, SlotQueue
from lockwarden.core.sources.http.retries import BUSY_STATUSES, is_rate_limited, is_retryable_status
from lockwarden.core.values.urls.parsing import get_url_host

if TYPE_CHECKING:
    import httpx

    from lockwarden.core.sources.http.rate_limits import RateLimiter
    from lockwarden.core.sources.http.transport.settings import HttpSettings

_HARMLESS_WAIT: Final = 0.25
"""Seconds within which no signed link expires."""
_MAX_OVERTAKES: Final = 2
"""A URL may be broken if it gets 503 again this often, each time after a newer request has succeeded."""


class HostLoads:
    """The load on every host that one client contacts."""

    def __init__(self, settings: HttpSettings) -> None:
        self._settings = settings
        self._hosts: dict[str, HostLoad] = {}
        self._ticks = count(1)

    def tick(self) -> int:
        return next(self._ticks)

    def get(self, url: httpx.URL) -> HostLoad:
        name = get_url_host(url)
        if name not in self._hosts:
            self._hosts[name] = HostLoad(
                documents=self._settings.documents_per_host, downloads=self._settings.packages_per_host, tick=self.tick
            )
        return self._hosts[name]


class RequestSlot:
    """The slot of one request, on one host at a time. Leaving the `with` block releases it."""

    def __init__(self, hosts: HostLoads, *, is_download: bool, rate_limiter: RateLimiter | None = None) -> None:
        """With `rate_limiter`, its fixed limits apply instead of those of `hosts`."""
        self.waits = 0
        """How often the request has waited so long that a signed link could have expired."""
        self._hosts = hosts
        self._is_download = is_download
        self._rate_limiter = rate_limiter
        self._queue: SlotQueue | None = None
        self._hop = 0
        """The number of redirects that led to the slot's host."""
        self._latest: tuple[HostLoad, OpenRequest] | None = None
        self._since = hosts.tick()
        self._refused_by: HostLoad | None = None
        """The host that responded to the previous attempt with 429 or 503."""
        self._overtakes = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.release()

    def release(self) -> None:
        if self._queue is not None:
            self._queue.release()
        self._queue = None
        self._hop = 0

    @asynccontextmanager
    async def connect(self, url: httpx.URL, hop: int) -> AsyncIterator[bool]:
        """Wait until `url` may be requested, after `hop` redirects. Yield whether a link could have expired."""
        if self._rate_limiter is not None:
            async with self._rate_limiter.acquire(url):
                yield False
            return
        loop = asyncio.get_running_loop()
        start = loop.time()
        host = self._hosts.get(url)
        # A download that starts again keeps the slot that it has waited for.
        is_returning = self._is_download and hop < self._hop
        if not is_returning:
            await self._move_to(host, hop)
        async with host.connect() as request:
            self._latest = host, request
            # Documents wait behind downloads only on a host whose limit was lowered.
            can_wait_long = self._is_download or host.is_throttled
            has_waited = can_wait_long and loop.time() - start > _HARMLESS_WAIT
            if has_waited:
                self.waits += 1
            yield has_waited

    async def reserve(self) -> None:
        """Keep room on the latest host while a new link is fetched, so that the new link does not wait too."""
        # Only a download slot stops further downloads from taking the host's connections.
        if not self._is_download and self._latest is not None:
            self._is_download = True
            host, _ = self._latest
            await self._move_to(host, self._hop)

    async def _move_to(self, host: HostLoad, hop: int) -> None:
        queue = host.document_slots
        if self._is_download:
            queue = host.download_slots
        if queue is not self._queue:
            self.release()
            await queue.acquire()
            self._queue = queue
        self._hop = hop

    def record_response(self, url: httpx.URL, response: httpx.Response) -> None:
        if self._rate_limiter is not None:
            self._rate_limiter.record_response(url, response)
        if self._latest is None:
            return
        status = response.status_code
        has_failed = is_retryable_status(status) or is_rate_limited(status, response.headers)
        # A host that redirects everything to its own maintenance page serves nothing.
        target = response.next_request
        redirects_to_itself = target is not None and target.url.netloc == url.netloc
        if not has_failed and not redirects_to_itself:
            host, request = self._latest
            host.record_served(request)
            if not response.is_error:
                host.record_success(request, is_download=self._is_download, was_refused=host is self._refused_by)

    async def prepare_retry(self, status: int | None) -> bool:
        """End a failed attempt. Return whether the host refused it while serving our other requests."""
        is_own_load = False
        refused_by = None
        if status in BUSY_STATUSES and self._latest is not None:
            refused_by, _ = self._latest
            is_own_load = await self._judge_refusal(refused_by, status)
        self._refused_by = refused_by
        self._since = self._hosts.tick()
        self.waits += 1
        # If a refused document gave up its slot, the whole queue would run into the same rate limit.
        keeps_slot = is_own_load and not self._is_download
        if not keeps_slot:
            self.release()
        return is_own_load

    async def _judge_refusal(self, host: HostLoad, status: int | None) -> bool:
        """Adjust the host's limit, and return whether our own load explains the refusal."""
        is_repeated = host is self._refused_by
        # Unlike 429, a 503 does not say that there is a limit.
        if status == HTTPStatus.SERVICE_UNAVAILABLE:
            if is_repeated and host.has_accepted_newer_request(self._since, is_download=self._is_download):
                self._overtakes += 1
            if self._overtakes >= _MAX_OVERTAKES:
                host.suspect_broken_url()
            if host.has_broken_urls:
                return False
        is_own_load = await host.yield_to_other_requests(self._since)
        # The host has served nothing during a whole retry delay.
        if is_repeated and not is_own_load:
            host.record_outage()
        return is_own_load
