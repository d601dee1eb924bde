"""A release's timeout excludes queueing and link sharing. These tests run on a simulated clock."""

import asyncio
from collections.abc import Sequence
from itertools import count

import pytest
from fakes.simulated_loop import SimulatedLoop

from lockwarden.core.sources.http.host_load import HostLoad
from lockwarden.core.system.release_timeouts import ReleaseTimeouts, track_download

TIMEOUT = 60


def simulate(releases: Sequence[Sequence[int]], jobs: int, per_host: int, package_seconds: int = 0) -> list[bool]:
    """Return which releases finish. Each package is given as the seconds it needs with the link to itself."""
    timeouts, link = ReleaseTimeouts(), asyncio.Lock()
    job_slots = asyncio.Semaphore(jobs)
    host = HostLoad(documents=0, downloads=per_host, tick=count().__next__)

    async def download(seconds: int) -> None:
        async with track_download(job_slots), host.connect():
            for _ in range(seconds):
                async with link:
                    await asyncio.sleep(1)

    async def audit(packages: Sequence[int]) -> bool:
        try:
            async with timeouts.limit(TIMEOUT, package_seconds), asyncio.TaskGroup() as group:
                for seconds in packages:
                    group.create_task(download(seconds))
        except TimeoutError:
            return False
        return True

    async def audit_all() -> list[bool]:
        return await asyncio.gather(*map(audit, releases))

    with asyncio.Runner(loop_factory=SimulatedLoop) as runner:
        return runner.run(audit_all())


@pytest.mark.parametrize(("jobs", "per_host"), [(1, 6), (8, 6), (64, 1), (64, 64)])
def test_only_a_release_that_is_too_slow_alone_times_out(jobs: int, per_host: int) -> None:
    releases = [[35, 35], [10**6], *[[25, 25]] * 8, [50]]
    assert simulate(releases, jobs, per_host) == [False, False, *[True] * 9]


@pytest.mark.parametrize(("jobs", "per_host"), [(1, 6), (8, 6), (64, 64)])
def test_limit_per_package(jobs: int, per_host: int) -> None:
    slow_link, trickling, cached_and_trickling, endless = [55] * 14, [10**6] * 3, [0] * 13 + [70], [55] * 18
    releases = [slow_link, trickling, cached_and_trickling, endless]
    assert simulate(releases, jobs, per_host, package_seconds=TIMEOUT) == [True, False, False, False]


def test_packages_that_are_requested_one_after_another_each_get_their_time() -> None:
    finished = []

    async def audit() -> None:
        async with ReleaseTimeouts().limit(TIMEOUT, package_seconds=TIMEOUT):
            for seconds in (*[0] * 30, 59, 58, 1, 61):
                async with track_download(asyncio.Lock()):
                    await asyncio.sleep(seconds)
                finished.append(seconds)

    with asyncio.Runner(loop_factory=SimulatedLoop) as runner, pytest.raises(TimeoutError):
        runner.run(audit())
    assert finished[-3:] == [59, 58, 1]


def test_download_that_is_processing_its_package_keeps_the_clock_running() -> None:
    async def download(slot: asyncio.Lock, seconds: int) -> None:
        async with track_download(slot):
            await asyncio.sleep(seconds)

    async def audit() -> None:
        slot = asyncio.Lock()
        async with ReleaseTimeouts().limit(TIMEOUT):
            await asyncio.gather(download(slot, TIMEOUT + 1), download(slot, 0))

    with asyncio.Runner(loop_factory=SimulatedLoop) as runner, pytest.raises(TimeoutError):
        runner.run(audit())
