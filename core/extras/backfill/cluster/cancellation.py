"""Cancel Dask tasks whose results are no longer needed."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Final

_CANCEL_TIMEOUT: Final = 1.0
"""Seconds to wait for a cancelled task to end. It takes longer only while the scheduler does not respond."""


async def cancel_tasks(client: Any, tasks: Sequence[tuple[Any, asyncio.Future[bytes]]]) -> None:
    """Cancel tasks. Each is a pair of Dask's future and the asyncio task that waits for its result."""
    if not tasks:
        return
    futures, results = zip(*tasks, strict=True)
    try:
        # Dask must end the waits. If one is cancelled first while a lost result is being recomputed, it leaves
        # an inner task behind, whose traceback asyncio prints later.
        with suppress(Exception):  # best effort: the scheduler may be gone
            await client.cancel(list(futures))
        await asyncio.wait(results, timeout=_CANCEL_TIMEOUT)
    finally:
        for result in results:
            result.cancel()
        # gather() discards the outcomes without swallowing our own cancellation.
        await asyncio.gather(*results, return_exceptions=True)
