"""An event loop whose clock skips every wait."""

import asyncio
import selectors
from collections.abc import Callable
from typing import Any


class SkippingSelector(selectors.SelectSelector):
    now = 0.0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        assert timeout is not None, "deadlock: no timer is pending"
        self.now += timeout
        return []


class SimulatedLoop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self.clock = SkippingSelector()
        super().__init__(self.clock)

    def time(self) -> float:
        return self.clock.now

    def run_in_executor(self, executor: object, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        """Run `func` in the loop, because the clock would not wait for a thread."""

        async def call() -> Any:
            return func(*args)

        return self.create_task(call())
