"""`SingleFlight` shares one call among concurrent callers."""

from __future__ import annotations

import asyncio

import pytest

from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values.errors import NoAnswerError, Stage


class Maker:
    """An async callable that counts its calls and blocks until the test releases it."""

    def __init__(self) -> None:
        self.calls = 0
        self.may_end = asyncio.Event()
        self.error: Exception | None = None

    async def __call__(self) -> int:
        self.calls += 1
        call = self.calls
        await self.may_end.wait()
        if self.error is not None:
            raise self.error
        return call


async def settle() -> None:
    """Let all ready tasks run."""
    for _ in range(10):
        await asyncio.sleep(0)


def test_many_who_ask_at_once_share_one_answer() -> None:
    async def scenario() -> tuple[list[int], int]:
        flight, call = SingleFlight[str, int](), Maker()
        tasks = [asyncio.ensure_future(flight.get("a", call)) for _ in range(5)]
        await settle()
        call.may_end.set()
        results = [await task for task in tasks]
        return [*results, await flight.get("a", call)], call.calls

    assert asyncio.run(scenario()) == ([1] * 6, 1)


def test_each_key_has_its_own_answer() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), Maker()
        call.may_end.set()
        return await flight.get("a", call), await flight.get("b", call)

    assert asyncio.run(scenario()) == (1, 2)


def test_a_failure_is_shared_by_those_who_waited_and_then_forgotten() -> None:
    async def scenario() -> tuple[list[str], int, int]:
        flight, call = SingleFlight[str, int](), Maker()
        call.error = NoAnswerError("down", stage=Stage.DISCOVERY)
        tasks = [asyncio.ensure_future(flight.get("a", call)) for _ in range(3)]
        await settle()
        call.may_end.set()
        errors = await asyncio.gather(*tasks, return_exceptions=True)
        failed_calls = call.calls
        call.error = None
        return [str(error) for error in errors], failed_calls, await flight.get("a", call)

    assert asyncio.run(scenario()) == (["down"] * 3, 1, 2)


def test_another_takes_over_when_the_one_that_asks_is_cancelled() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), Maker()
        first = asyncio.ensure_future(flight.get("a", call))
        second = asyncio.ensure_future(flight.get("a", call))
        await settle()
        first.cancel()
        await settle()
        call.may_end.set()
        with pytest.raises(asyncio.CancelledError):
            await first
        return await second, call.calls

    assert asyncio.run(scenario()) == (2, 2)


def test_one_who_waits_can_be_cancelled_alone() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), Maker()
        first = asyncio.ensure_future(flight.get("a", call))
        second = asyncio.ensure_future(flight.get("a", call))
        await settle()
        second.cancel()
        await settle()
        call.may_end.set()
        assert second.cancelled()
        return await first, call.calls

    assert asyncio.run(scenario()) == (1, 1)
