"""Per-host rate limiting for registry-wide runs.

Limits concurrency and request rate, and pauses a host when it requests a delay or fails repeatedly. Each host,
including a redirect target, is limited independently.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from msgspec import Struct

from lockwarden.core.sources.http.retries import get_requested_delay, is_rate_limited
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.text.amounts import format_seconds
from lockwarden.core.values.urls.parsing import get_url_host

if TYPE_CHECKING:
    import httpx

_SERVER_ERROR: Final = 500
_FORBIDDEN: Final = 403


class HostLimits(Struct, frozen=True, kw_only=True):
    """Limits for one host, shared by all workers of a run."""

    running: int = 8
    """Maximum concurrent requests."""
    starts: float = 5.0
    """Maximum requests per second."""
    failures: int = 5
    """Consecutive failures that trigger a pause."""
    pause: float = 60.0
    """Length of the first pause in seconds. Each further pause doubles."""
    patience: float = 900.0
    """Maximum wait in seconds. Requests to a host with a longer pause fail."""

    def share(self, parts: int) -> HostLimits:
        """Divide the limits among `parts` workers. `parts` must not exceed `running`."""
        return HostLimits(
            running=max(1, self.running // parts),
            starts=self.starts / parts,
            failures=self.failures,
            pause=self.pause,
            patience=self.patience,
        )


@dataclass(kw_only=True)
class _Host:
    slots: asyncio.Semaphore
    next_start: float = -math.inf
    """Earliest start of the next request, in event loop time."""
    paused_until: float = -math.inf
    failures: int = 0
    pauses: int = 0


@dataclass
class RateLimiter:
    """Rate limits all hosts within one event loop."""

    limits: HostLimits
    now: Callable[[], float]
    """Returns the Unix time."""
    sleep: Callable[[float], Awaitable[object]] = asyncio.sleep
    on_pause: Callable[[str, float], None] = lambda _host, _seconds: None
    """Called with the host and the duration of each pause."""
    allowed_hosts: frozenset[str] = frozenset()
    """Normalised hosts. Empty allows every host."""
    _hosts: dict[str, _Host] = field(default_factory=dict)

    @asynccontextmanager
    async def acquire(self, url: httpx.URL) -> AsyncIterator[None]:
        """Wait for a slot. Raises NoAnswerError if the host is not allowed or is paused for too long."""
        name = get_url_host(url)
        if self.allowed_hosts and name not in self.allowed_hosts:
            raise NoAnswerError(
                f"{name} was not contacted because it is not one of the hosts allowed with `--host`",
                stage=Stage.PACKAGE,
                code=ProblemCode.REDIRECT_REFUSED,
                hint=f"to allow downloads from this host, add `--host {name}`",
            )
        host = self._get_host(name)
        async with host.slots:
            await self._wait_for_turn(name, host)
            yield

    async def _wait_for_turn(self, name: str, host: _Host) -> None:
        clock = asyncio.get_running_loop().time
        while True:
            while (wait := host.paused_until - clock()) > 0:
                if wait > self.limits.patience:
                    raise NoAnswerError(
                        f"requests to {name} are paused for another {format_seconds(round(wait))} after rate limiting "
                        "or repeated errors",
                        stage=Stage.PACKAGE,
                        code=ProblemCode.HOST_PAUSED,
                        hint="run the same command again after the pause to process the remaining packages",
                    )
                await self.sleep(wait)
            start = max(clock(), host.next_start)
            host.next_start = start + 1 / self.limits.starts
            if (wait := start - clock()) > 0:
                await self.sleep(wait)
            if host.paused_until <= clock():
                return

    def record_response(self, url: httpx.URL, response: httpx.Response) -> None:
        """Pause the host if it requests a delay or has failed too often."""
        name, status = get_url_host(url), response.status_code
        host = self._get_host(name)
        delay = get_requested_delay(response.headers, self.now()) if status >= _FORBIDDEN else None
        limited = is_rate_limited(status, response.headers)
        if not (limited or status == _FORBIDDEN or status >= _SERVER_ERROR):
            host.failures = host.pauses = 0
            return
        if limited and delay is None:
            delay = self.limits.pause
        host.failures += 1
        if host.failures >= self.limits.failures:
            host.failures = 0
            backoff = self.limits.pause * 2.0 ** min(host.pauses, 10)
            host.pauses += 1
            delay = max(backoff, delay or 0.0)
        if delay:
            self.pause(name, delay)
            self.on_pause(name, delay)

    def is_open(self, name: str) -> bool:
        """Check that a normalised host is not paused."""
        return self._get_host(name).paused_until <= asyncio.get_running_loop().time()

    def pause(self, name: str, seconds: float) -> None:
        """Suspend requests to a normalised host."""
        host = self._get_host(name)
        host.paused_until = max(host.paused_until, asyncio.get_running_loop().time() + seconds)

    def _get_host(self, name: str) -> _Host:
        return self._hosts.setdefault(name, _Host(slots=asyncio.Semaphore(self.limits.running)))
