"""Resources that a worker reuses between tasks, each with its own event loop."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable, Coroutine
from contextlib import AbstractAsyncContextManager, AsyncExitStack
from typing import Any, Final, Generic, TypeVar

_IDLE: Final = 900.0
"""Seconds before an unused resource counts as abandoned by its coordinator."""
_Open = TypeVar("_Open")
_Result = TypeVar("_Result")


class _Held(Generic[_Open]):
    """An open resource whose event loop runs in a daemon thread."""

    def __init__(self, opening: AbstractAsyncContextManager[_Open]) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="lockwarden-held", daemon=True)
        self._thread.start()
        self._stack = AsyncExitStack()
        self._working = 0
        self._ended = time.monotonic()
        self._open = self._wait(self._stack.enter_async_context(opening))

    def _wait(self, work: Coroutine[Any, Any, _Result]) -> _Result:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    def idle(self, seconds: float) -> bool:
        return not self._working and time.monotonic() - self._ended >= seconds

    def begin(self) -> None:
        self._working += 1

    def run(self, work: Callable[[_Open], Coroutine[Any, Any, _Result]]) -> _Result:
        return self._wait(work(self._open))

    def end(self) -> None:
        self._working -= 1
        self._ended = time.monotonic()

    def soon(self, call: Callable[[_Open], object]) -> None:
        self._loop.call_soon_threadsafe(call, self._open)

    def close(self) -> None:
        self._wait(self._stack.aclose())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()


class HeldOpen(Generic[_Open]):
    """Open resources, keyed by their encoded settings. Methods are blocking and thread-safe."""

    def __init__(self) -> None:
        self._one_at_a_time = threading.Lock()
        self._held: dict[bytes, _Held[_Open]] = {}

    def run(
        self,
        settings: bytes,
        opening: Callable[[], AbstractAsyncContextManager[_Open]],
        work: Callable[[_Open], Coroutine[Any, Any, _Result]],
    ) -> _Result:
        """Run `work` with the resource for `settings`, opening it on first use."""
        with self._one_at_a_time:
            resource = self._held.get(settings)
            if resource is None:
                self._close_idle(_IDLE)
                resource = self._held[settings] = _Held(opening())
            resource.begin()
        try:
            return resource.run(work)
        finally:
            with self._one_at_a_time:
                resource.end()

    def _close_idle(self, seconds: float) -> None:
        for settings in [key for key, resource in self._held.items() if resource.idle(seconds)]:
            self._held.pop(settings).close()

    def everywhere(self, call: Callable[[_Open], object]) -> None:
        """Schedule `callback` on every open resource without waiting for it."""
        for resource in tuple(self._held.values()):
            resource.soon(call)

    def close(self, settings: bytes) -> None:
        """Close the resource for `settings`, if there is one."""
        with self._one_at_a_time:
            resource = self._held.pop(settings, None)
        if resource is not None:
            resource.close()
