"""A real Dask scheduler and workers, running in threads of the test process."""

import asyncio
import contextlib
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lockwarden.core.extras.backfill.cluster import audit_tasks as audited_packages
from lockwarden.core.extras.backfill.cluster import worker_pipelines as held_pipelines

_DASK_CONFIG = {
    "distributed.scheduler.http.routes": [],
    "distributed.worker.http.routes": [],
    "distributed.worker.profile.enabled": False,
    "distributed.comm.timeouts.connect": "2s",
}


@dataclass(frozen=True, kw_only=True)
class Cluster:
    address: str
    loop: asyncio.AbstractEventLoop
    scheduler: Any

    def end(self) -> None:
        """Stop the scheduler to simulate an outage."""
        asyncio.run_coroutine_threadsafe(self.scheduler.close(reason="a test ends it"), self.loop).result()


@contextlib.contextmanager
def running_cluster(directory: Path, *, workers: int = 2) -> Iterator[Cluster]:
    """Run an unauthenticated scheduler on loopback, with two threads per worker."""
    # Import lazily: Dask takes half a second to load, and every pytest worker imports this module.
    import dask
    import distributed as installed

    distributed: Any = installed  # mostly untyped
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="tests-cluster", daemon=True)
    thread.start()
    stack = contextlib.AsyncExitStack()

    async def begin() -> Any:
        scheduler = await stack.enter_async_context(
            distributed.Scheduler(host="127.0.0.1", dashboard_address="127.0.0.1:0")
        )
        for number in range(workers):
            worker = distributed.Worker(
                scheduler.address,
                nthreads=2,
                name=f"worker-{number}",
                local_directory=str(directory),
                memory_limit=0,
                dashboard_address="127.0.0.1:0",
                host="127.0.0.1",
            )
            await stack.enter_async_context(worker)
        return scheduler

    with dask.config.set(_DASK_CONFIG):
        scheduler = asyncio.run_coroutine_threadsafe(begin(), loop).result()
        try:
            yield Cluster(address=scheduler.address, loop=loop, scheduler=scheduler)
        finally:
            asyncio.run_coroutine_threadsafe(stack.aclose(), loop).result()
            loop.call_soon_threadsafe(loop.stop)
            thread.join()
            loop.close()
            # Close resources left by runs whose scheduler died. A real worker frees them when it exits.
            for pool in (audited_packages.AUDIT_RESOURCES, held_pipelines.PIPELINES):
                pool._close_idle(0)
