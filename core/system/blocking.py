"""Call blocking functions from coroutines, and coroutines from blocking code."""

import asyncio
import contextlib
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

_T = TypeVar("_T")


def run_coroutine(coroutine: Coroutine[Any, Any, _T]) -> _T:
    """Run a coroutine in a new event loop, and return its result.

    Early releases of Python 3.11 and 3.12 build the `repr` of the main task's result when `asyncio.run` restores the
    SIGINT handler. For 200 roots that takes ten seconds, so the task must not return the result.
    """
    results: list[_T] = []

    async def keep_result() -> None:
        results.append(await coroutine)

    asyncio.run(keep_result())
    return results[0]


async def run_in_thread(
    function: Callable[..., _T], *arguments: object, stop: Callable[[], object] | None = None
) -> _T:
    """Run a function in a thread. On cancellation, call `stop` and wait for the function to return.

    Repeated cancellation, as during event loop shutdown, does not interrupt the wait.
    """
    future = asyncio.get_running_loop().run_in_executor(None, function, *arguments)
    try:
        # From Python 3.14 on, `asyncio.shield` would log the exception of a stopped function, with a traceback.
        await asyncio.wait([future])
    except asyncio.CancelledError:
        if stop is not None:
            stop()
        while not future.done():
            with contextlib.suppress(asyncio.CancelledError):  # The original cancellation is re-raised below.
                await asyncio.wait([future])
        if not future.cancelled():
            future.exception()  # Avoids the "exception was never retrieved" warning.
        raise
    return future.result()


async def run_stoppable(function: Callable[[Callable[[], bool]], _T]) -> _T:
    """Run a function in a thread, passing it a callback that returns True once this task is cancelled."""
    stop = threading.Event()
    return await run_in_thread(function, stop.is_set, stop=stop.set)
