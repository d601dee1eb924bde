"""Resources that a worker reuses between tasks, each with its own event loop."""

import asyncio
import threading
import time
from collections.abc import Callable, Coroutine
from contextlib import AbstractAsyncContextManager, AsyncExitStack
from typing import Any, Final

_IDLE_TIMEOUT: Final = 900.0
"""Seconds before an unused resource counts as abandoned by its coordinator."""


class _PooledResource[Open]:
    """An open resource whose event loop runs in a daemon thread."""

    def __init__(self, manager: AbstractAsyncContextManager[Open]) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="lockwarden-held", daemon=True)
        self._thread.start()
        self._stack = AsyncExitStack()
        self._active_tasks = 0
        self._last_used = time.monotonic()
        self._resource = self._wait(self._stack.enter_async_context(manager))

    def _wait[Result](self, work: Coroutine[Any, Any, Result]) -> Result:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    def is_idle(self, seconds: float) -> bool:
        return not self._active_tasks and time.monotonic() - self._last_used >= seconds

    def begin(self) -> None:
        self._active_tasks += 1

    def run[Result](self, work: Callable[[Open], Coroutine[Any, Any, Result]]) -> Result:
        return self._wait(work(self._resource))

    def end(self) -> None:
        self._active_tasks -= 1
        self._last_used = time.monotonic()

    def call_soon(self, callback: Callable[[Open], object]) -> None:
        self._loop.call_soon_threadsafe(callback, self._resource)

    def close(self) -> None:
        self._wait(self._stack.aclose())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()


class ResourcePool[Open]:
    """Open resources, keyed by their encoded settings. Methods are blocking and thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._resources: dict[bytes, _PooledResource[Open]] = {}

    def run[Result](
        self,
        settings: bytes,
        open_resource: Callable[[], AbstractAsyncContextManager[Open]],
        work: Callable[[Open], Coroutine[Any, Any, Result]],
    ) -> Result:
        """Run `work` with the resource for `settings`, opening it on first use."""
        with self._lock:
            resource = self._resources.get(settings)
            if resource is None:
                self._close_idle(_IDLE_TIMEOUT)
                resource = self._resources[settings] = _PooledResource(open_resource())
            resource.begin()
        try:
            return resource.run(work)
        finally:
            with self._lock:
                resource.end()

    def _close_idle(self, seconds: float) -> None:
        for settings in [key for key, resource in self._resources.items() if resource.is_idle(seconds)]:
            self._resources.pop(settings).close()

    def broadcast(self, callback: Callable[[Open], object]) -> None:
        """Schedule `callback` on every open resource without waiting for it."""
        for resource in tuple(self._resources.values()):
            resource.call_soon(callback)

    def close(self, settings: bytes) -> None:
        with self._lock:
            resource = self._resources.pop(settings, None)
        if resource is not None:
            resource.close()
