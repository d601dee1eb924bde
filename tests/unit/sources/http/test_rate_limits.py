"""Per-host concurrency limits, request rates and pauses."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

import httpx
import pytest

from lockwarden.core.sources.http.rate_limits import HostLimits, RateLimiter
from lockwarden.core.sources.http.retries import get_requested_delay, is_rate_limited
from lockwarden.core.values.errors import NoAnswerError
from lockwarden.core.values.problem_codes import ProblemCode

URL = httpx.URL("https://dl.example.test/a.zip")
OTHER = httpx.URL("https://storage.example.test/a.zip")
NOW = 1_800_000_000.0


class FakeClock:
    """A rate limiter with a simulated clock that advances on each sleep."""

    def __init__(self, **limits: Any) -> None:
        self.time = 1000.0
        self.pauses: list[tuple[str, float]] = []
        self.limiter = RateLimiter(
            limits=HostLimits(**limits),
            now=lambda: NOW,
            sleep=self.sleep,
            on_pause=lambda host, seconds: self.pauses.append((host, seconds)),
        )

    async def sleep(self, seconds: float) -> None:
        self.time += seconds

    async def start_requests(self, count: int, url: httpx.URL = URL) -> list[float]:
        times = []
        for _ in range(count):
            async with self.limiter.acquire(url):
                times.append(self.time - 1000)
        return times

    def respond(self, status: int, url: httpx.URL = URL, **headers: str) -> None:
        self.limiter.record_response(
            url, httpx.Response(status, headers={k.replace("_", "-"): v for k, v in headers.items()})
        )


def run(clock: FakeClock, scenario: Callable[[], Coroutine[None, None, None]]) -> None:
    async def timed() -> None:
        asyncio.get_running_loop().time = lambda: clock.time  # type: ignore[method-assign]
        await scenario()

    asyncio.run(timed())


def test_request_rate_is_limited_per_host() -> None:
    clock = FakeClock(starts=4.0)

    async def scenario() -> None:
        assert await clock.start_requests(5) == [0, 0.25, 0.5, 0.75, 1.0]
        assert await clock.start_requests(2, OTHER) == [1.0, 1.25]

    run(clock, scenario)


def test_concurrency_is_limited() -> None:
    clock = FakeClock(running=2, starts=1000.0)

    async def scenario() -> None:
        active = peak = 0

        async def request() -> None:
            nonlocal active, peak
            async with clock.limiter.acquire(URL):
                active += 1
                peak = max(peak, active)
                await asyncio.sleep(0)
                active -= 1

        tasks = [asyncio.ensure_future(request()) for _ in range(9)]
        await asyncio.gather(*tasks)
        assert peak == 2

    run(clock, scenario)


def test_requested_delay_pauses_only_that_host() -> None:
    clock = FakeClock(starts=1000.0)

    async def scenario() -> None:
        clock.respond(429, Retry_After="30")
        assert not clock.limiter.is_open("dl.example.test")
        assert clock.limiter.is_open("storage.example.test")
        assert await clock.start_requests(1, OTHER) == [0]
        assert await clock.start_requests(1) == [30]
        clock.respond(403, X_RateLimit_Remaining="0", X_RateLimit_Reset=str(int(NOW) + 7))
        assert await clock.start_requests(1) == [37]
        clock.respond(429)  # no Retry-After header
        assert await clock.start_requests(1) == [97]
        clock.respond(503, Retry_After="5")
        assert await clock.start_requests(1) == [102]
        assert clock.pauses == [("dl.example.test", seconds) for seconds in (30, 7, 60, 5)]

    run(clock, scenario)


def test_repeated_failures_increase_backoff() -> None:
    clock = FakeClock(starts=1000.0, failures=3, pause=10.0)

    async def scenario() -> None:
        for status in (500, 403):
            clock.respond(status)
        assert clock.limiter.is_open("dl.example.test")
        clock.respond(502)
        assert await clock.start_requests(1) == [10]
        for _ in range(3):
            clock.respond(500)
        assert await clock.start_requests(1) == [30]
        clock.respond(404)  # a normal response resets the backoff
        for _ in range(3):
            clock.respond(500)
        assert await clock.start_requests(1) == [40]

    run(clock, scenario)


def test_long_pause_stops_requests() -> None:
    clock = FakeClock(patience=100.0)

    async def scenario() -> None:
        clock.limiter.pause("dl.example.test", 101.0)
        with pytest.raises(NoAnswerError, match="101 seconds") as caught:
            await clock.start_requests(1)
        assert caught.value.code == ProblemCode.HOST_PAUSED

    run(clock, scenario)


def test_only_allowed_hosts_are_contacted() -> None:
    clock = FakeClock()
    clock.limiter.allowed_hosts = frozenset({"dl.example.test"})

    async def scenario() -> None:
        assert await clock.start_requests(1) == [0]
        with pytest.raises(NoAnswerError, match=r"storage\.example\.test") as caught:
            await clock.start_requests(1, OTHER)
        assert caught.value.code == ProblemCode.REDIRECT_REFUSED

    run(clock, scenario)


def test_pause_applies_to_waiting_request() -> None:
    clock = FakeClock(starts=1.0)

    async def sleep(seconds: float) -> None:
        clock.time += seconds
        if clock.time < 1002:
            clock.limiter.pause("dl.example.test", 50.0)

    clock.limiter.sleep = sleep

    async def scenario() -> None:
        assert await clock.start_requests(2) == [0, 51]

    run(clock, scenario)


def test_worker_shares_do_not_exceed_total_limit() -> None:
    total = HostLimits(running=8, starts=5.0)
    for parts in range(1, 9):
        share = total.share(parts)
        assert share.running * parts <= total.running
        assert share.starts * parts == pytest.approx(total.starts)


def test_rate_limit_is_detected_from_status_and_headers() -> None:
    assert is_rate_limited(429, {})
    assert is_rate_limited(403, {"retry-after": "1"})
    assert is_rate_limited(403, {"x-ratelimit-remaining": "0"})
    assert not is_rate_limited(403, {})
    assert not is_rate_limited(500, {"retry-after": "1"})
    assert get_requested_delay({"retry-after": "7", "x-ratelimit-remaining": "0", "x-ratelimit-reset": "1"}, NOW) == 7
    assert get_requested_delay({"x-ratelimit-remaining": "0", "x-ratelimit-reset": "1"}, NOW) == 0
    assert get_requested_delay({"x-ratelimit-remaining": "5", "x-ratelimit-reset": "9999999999"}, NOW) is None
    assert get_requested_delay({"x-ratelimit-remaining": "0", "x-ratelimit-reset": "soon"}, NOW) is None
