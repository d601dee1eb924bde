"""Call blocking functions from coroutines."""

import asyncio
import contextlib
import threading
from collections.abc import Callable


async def run_in_thread[T](
    function: Callable[..., T], *arguments: object, stop: Callable[[], object] | None = None
) -> T:
    """Run a function in a thread. On cancellation, call `stop` and wait for the function to return.

    Repeated cancellation, as during event loop shutdown, does not interrupt the wait.
    """
    future = asyncio.get_running_loop().run_in_executor(None, function, *arguments)
    try:
        # `asyncio.shield` would log the exception of a stopped function, with a traceback.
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


async def run_stoppable[T](function: Callable[[Callable[[], bool]], T]) -> T:
    """Run a function in a thread, passing it a callback that returns True once this task is cancelled."""
    stop = threading.Event()
    return await run_in_thread(function, stop.is_set, stop=stop.set)
