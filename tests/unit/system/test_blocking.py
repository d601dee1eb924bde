"""Cancellation stops a worker thread, waits for it and discards its exception."""

import asyncio
import contextlib
import gc
import threading
from typing import Any

import pytest

from lockwarden.core.system.blocking import run_in_thread, run_stoppable


class _StoppedError(Exception):
    """Raised by the worker after it is stopped."""


def test_result_and_exception_propagate() -> None:
    def fail() -> None:
        raise KeyError("why")

    assert asyncio.run(run_in_thread(lambda text: f"{text}!", "done")) == "done!"
    with pytest.raises(KeyError, match="why"):
        asyncio.run(run_in_thread(fail))


@pytest.mark.parametrize("times", [1, 2, 5])
def test_repeated_cancellation_waits_for_worker(times: int) -> None:
    started, may_end, finished = threading.Event(), threading.Event(), threading.Event()
    loop_errors: list[dict[str, Any]] = []

    def work(stopped: threading.Event) -> None:
        started.set()
        stopped.wait()
        may_end.wait()
        finished.set()
        raise _StoppedError

    async def run() -> None:
        asyncio.get_running_loop().set_exception_handler(lambda _, context: loop_errors.append(context))
        stopped = threading.Event()
        task = asyncio.ensure_future(run_in_thread(work, stopped, stop=stopped.set))
        await asyncio.to_thread(started.wait)
        for _ in range(times):
            task.cancel()
            await asyncio.sleep(0.01)
            assert not task.done()
        may_end.set()
        with contextlib.suppress(asyncio.CancelledError):
            await task
        assert finished.is_set()
        assert task.cancelled()
        del task
        gc.collect(1)  # these objects are in the young generations

    asyncio.run(run())
    assert loop_errors == []


def test_stoppable_worker_sees_cancellation() -> None:
    started, finished = threading.Event(), threading.Event()

    def work(stopped: Any) -> None:
        started.set()
        while not stopped():
            pass
        finished.set()

    async def run() -> None:
        task = asyncio.ensure_future(run_stoppable(work))
        await asyncio.to_thread(started.wait)
        task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await task

    asyncio.run(run())
    assert finished.is_set()
