"""Per-host concurrency limits, request rates and pauses."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

import httpx
import pytest

from lockwarden.core.http.rate_limits import HostLimits, RateLimiter
from lockwarden.core.http.retries import get_requested_delay, is_rate_limited
from lockwarden.core.values.errors import NoAnswerError
from lockwarden.core.values.problem_codes import ProblemCode

URL = httpx.URL("https://dl.example.test/a.zip")
OTHER = httpx.URL("https://storage.example.test/a.zip")
NOW = 1_800_000_000.0


class Clock:
    """A rate limiter with a simulated clock that advances on each sleep."""

    def __init__(self, **limits: Any) -> None:
        self.time = 1000.0
        self.told: list[tuple[str, float]] = []
        self.slots = RateLimiter(
            limits=HostLimits(**limits),
            now=lambda: NOW,
            sleep=self.sleep,
            on_pause=lambda host, seconds: self.told.append((host, seconds)),
        )

    async def sleep(self, seconds: float) -> None:
        self.time += seconds

    async def starts(self, count: int, url: httpx.URL = URL) -> list[float]:
        times = []
        for _ in range(count):
            async with self.slots.acquire(url):
                times.append(self.time - 1000)
        return times

    def answers(self, status: int, url: httpx.URL = URL, **headers: str) -> None:
        self.slots.record_response(
            url, httpx.Response(status, headers={k.replace("_", "-"): v for k, v in headers.items()})
        )


def run(clock: Clock, scene: Callable[[], Coroutine[None, None, None]]) -> None:
    async def timed() -> None:
        asyncio.get_running_loop().time = lambda: clock.time  # type: ignore[method-assign]
        await scene()

    asyncio.run(timed())


def test_starts_are_spread_and_each_host_counts_on_its_own() -> None:
    clock = Clock(starts=4.0)

    async def scenario() -> None:
        assert await clock.starts(5) == [0, 0.25, 0.5, 0.75, 1.0]
        assert await clock.starts(2, OTHER) == [1.0, 1.25]

    run(clock, scenario)


def test_no_more_than_so_many_are_under_way_at_once() -> None:
    clock = Clock(running=2, starts=1000.0)

    async def scenario() -> None:
        active = peak = 0

        async def request() -> None:
            nonlocal active, peak
            async with clock.slots.acquire(URL):
                active += 1
                peak = max(peak, active)
                await asyncio.sleep(0)
                active -= 1

        tasks = [asyncio.ensure_future(request()) for _ in range(9)]
        await asyncio.gather(*tasks)
        assert peak == 2

    run(clock, scenario)


def test_a_host_is_paused_for_as_long_as_it_asks_and_others_are_not() -> None:
    clock = Clock(starts=1000.0)

    async def scenario() -> None:
        clock.answers(429, Retry_After="30")
        assert not clock.slots.is_open("dl.example.test")
        assert clock.slots.is_open("storage.example.test")
        assert await clock.starts(1, OTHER) == [0]
        assert await clock.starts(1) == [30]
        clock.answers(403, X_RateLimit_Remaining="0", X_RateLimit_Reset=str(int(NOW) + 7))
        assert await clock.starts(1) == [37]
        clock.answers(429)  # no Retry-After header
        assert await clock.starts(1) == [97]
        clock.answers(503, Retry_After="5")
        assert await clock.starts(1) == [102]
        assert clock.told == [("dl.example.test", seconds) for seconds in (30, 7, 60, 5)]

    run(clock, scenario)


def test_a_host_that_fails_again_and_again_is_left_alone_for_longer_and_longer() -> None:
    clock = Clock(starts=1000.0, failures=3, pause=10.0)

    async def scenario() -> None:
        for status in (500, 403):
            clock.answers(status)
        assert clock.slots.is_open("dl.example.test")
        clock.answers(502)
        assert await clock.starts(1) == [10]
        for _ in range(3):
            clock.answers(500)
        assert await clock.starts(1) == [30]
        clock.answers(404)  # a normal response resets the backoff
        for _ in range(3):
            clock.answers(500)
        assert await clock.starts(1) == [40]

    run(clock, scenario)


def test_long_pause_stops_requests() -> None:
    clock = Clock(patience=100.0)

    async def scenario() -> None:
        clock.slots.pause("dl.example.test", 101.0)
        with pytest.raises(NoAnswerError, match="101 seconds") as caught:
            await clock.starts(1)
        assert caught.value.code == ProblemCode.HOST_PAUSED

    run(clock, scenario)


def test_only_hosts_that_may_be_asked_are() -> None:
    clock = Clock()
    clock.slots.allowed_hosts = frozenset({"dl.example.test"})

    async def scenario() -> None:
        assert await clock.starts(1) == [0]
        with pytest.raises(NoAnswerError, match=r"storage\.example\.test") as caught:
            await clock.starts(1, OTHER)
        assert caught.value.code == ProblemCode.REDIRECT_REFUSED

    run(clock, scenario)


def test_a_pause_that_comes_while_a_start_is_waited_for_holds() -> None:
    clock = Clock(starts=1.0)

    async def sleep(seconds: float) -> None:
        clock.time += seconds
        if clock.time < 1002:
            clock.slots.pause("dl.example.test", 50.0)

    clock.slots.sleep = sleep

    async def scenario() -> None:
        assert await clock.starts(2) == [0, 51]

    run(clock, scenario)


def test_shares_of_all_workers_together_are_no_more_than_the_whole() -> None:
    total = HostLimits(running=8, starts=5.0)
    for parts in range(1, 9):
        share = total.share(parts)
        assert share.running * parts <= total.running
        assert share.starts * parts == pytest.approx(total.starts)


def test_limits_are_told_by_status_and_headers() -> None:
    assert is_rate_limited(429, {})
    assert is_rate_limited(403, {"retry-after": "1"})
    assert is_rate_limited(403, {"x-ratelimit-remaining": "0"})
    assert not is_rate_limited(403, {})
    assert not is_rate_limited(500, {"retry-after": "1"})
    assert get_requested_delay({"retry-after": "7", "x-ratelimit-remaining": "0", "x-ratelimit-reset": "1"}, NOW) == 7
    assert get_requested_delay({"x-ratelimit-remaining": "0", "x-ratelimit-reset": "1"}, NOW) == 0
    assert get_requested_delay({"x-ratelimit-remaining": "5", "x-ratelimit-reset": "9999999999"}, NOW) is None
    assert get_requested_delay({"x-ratelimit-remaining": "0", "x-ratelimit-reset": "soon"}, NOW) is None
