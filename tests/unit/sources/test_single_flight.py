"""`SingleFlight` shares one call among concurrent callers."""

import asyncio

import pytest

from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values.errors import NoAnswerError, Stage


class FakeCall:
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


def test_concurrent_callers_share_one_call() -> None:
    async def scenario() -> tuple[list[int], int]:
        flight, call = SingleFlight[str, int](), FakeCall()
        tasks = [asyncio.ensure_future(flight.get("a", call)) for _ in range(5)]
        await settle()
        call.may_end.set()
        results = [await task for task in tasks]
        return [*results, await flight.get("a", call)], call.calls

    assert asyncio.run(scenario()) == ([1] * 6, 1)


def test_keys_are_independent() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), FakeCall()
        call.may_end.set()
        return await flight.get("a", call), await flight.get("b", call)

    assert asyncio.run(scenario()) == (1, 2)


def test_failure_is_shared_but_not_cached() -> None:
    async def scenario() -> tuple[list[str], int, int]:
        flight, call = SingleFlight[str, int](), FakeCall()
        call.error = NoAnswerError("down", stage=Stage.DISCOVERY)
        tasks = [asyncio.ensure_future(flight.get("a", call)) for _ in range(3)]
        await settle()
        call.may_end.set()
        errors = await asyncio.gather(*tasks, return_exceptions=True)
        failed_calls = call.calls
        call.error = None
        return [str(error) for error in errors], failed_calls, await flight.get("a", call)

    assert asyncio.run(scenario()) == (["down"] * 3, 1, 2)


def test_waiter_takes_over_from_cancelled_caller() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), FakeCall()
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


def test_cancelling_waiter_does_not_cancel_call() -> None:
    async def scenario() -> tuple[int, int]:
        flight, call = SingleFlight[str, int](), FakeCall()
        first = asyncio.ensure_future(flight.get("a", call))
        second = asyncio.ensure_future(flight.get("a", call))
        await settle()
        second.cancel()
        await settle()
        call.may_end.set()
        assert second.cancelled()
        return await first, call.calls

    assert asyncio.run(scenario()) == (1, 1)
