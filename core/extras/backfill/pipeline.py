"""Download and hash packages in this process with bounded concurrency.

Packages start in plan order, skipping busy or paused hosts so that one host cannot block the others. Downloads go to
disk, so memory use does not depend on package size.

A `Retry-After` response pauses all requests to its host. After five consecutive failures, a host is paused for one
minute, then two, then four.
"""

import asyncio
from collections import Counter, deque
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage
from lockwarden.core.extras.backfill.package_task import process_backfill_package
from lockwarden.core.extras.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.rate_limits import RateLimiter

OnLine = Callable[[JournalLine], None]
MayBegin = Callable[[PlannedPackage], bool]
"""Decides whether to start a package. After the first False, no more packages start."""


class Pipeline:
    def __init__(
        self, http: HttpClient, store: PackageStore, slots: RateLimiter, settings: WorkSettings, runtime: WorkRuntime
    ) -> None:
        self._http = http
        self._store = store
        self.slots = slots
        self._settings = settings
        self._runtime = runtime

    async def run(
        self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin = lambda _: True
    ) -> None:
        """Process packages, calling `on_line` as each one finishes.

        Stops starting packages once `may_begin` returns False. Cancellation waits for temporary files to be removed.
        Server errors are recorded in the journal lines, not raised.
        """
        waiting = _PackageQueue(packages, self.slots, self._settings.hosts.running)
        running: dict[asyncio.Task[JournalLine], str] = {}
        try:
            while True:
                while len(running) < self._settings.jobs and (package := waiting.peek(is_idle=not running)) is not None:
                    if not may_begin(package):
                        waiting.stop()
                        break
                    task = asyncio.ensure_future(self._process(package))
                    running[task] = package.host
                    waiting.mark_started(package.host)
                if not running:
                    return
                done, _ = await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)
                for task in done:
                    waiting.mark_finished(running.pop(task))
                    on_line(task.result())
        finally:
            for task in running:
                task.cancel()
            await asyncio.gather(*running, return_exceptions=True)

    async def _process(self, package: PlannedPackage) -> JournalLine:
        return await process_backfill_package(
            self._http,
            self._store,
            package,
            now=self._runtime.now,
            run_id=self._settings.run_id,
            worker=self._runtime.worker,
        )


class _PackageQueue:
    """Pending packages, grouped by host."""

    def __init__(self, packages: Iterable[PlannedPackage], slots: RateLimiter, max_per_host: int) -> None:
        self._queues: dict[str, deque[tuple[int, PlannedPackage]]] = {}
        for index, package in enumerate(packages):
            self._queues.setdefault(package.host, deque()).append((index, package))
        self._slots = slots
        self._max_per_host = max_per_host
        self._running: Counter[str] = Counter()

    def peek(self, *, is_idle: bool) -> PlannedPackage | None:
        """Return the next package whose host has capacity. If the pipeline is idle, fall back to paused hosts."""
        ready = [host for host, queue in self._queues.items() if queue and self._running[host] < self._max_per_host]
        available = [host for host in ready if self._slots.is_open(host)] or (ready if is_idle else [])
        if not available:
            return None
        return min(self._queues[host][0] for host in available)[1]

    def mark_started(self, host: str) -> None:
        self._queues[host].popleft()
        self._running[host] += 1

    def mark_finished(self, host: str) -> None:
        self._running[host] -= 1

    def stop(self) -> None:
        self._queues.clear()


@asynccontextmanager
async def open_pipeline(
    settings: WorkSettings,
    runtime: WorkRuntime,
    *,
    on_pause: Callable[[str, float], None] = lambda _host, _seconds: None,
) -> AsyncIterator[Pipeline]:
    """Yield a pipeline, and release its connections and files on exit.

    `on_pause` receives the normalised name of each throttling host and the delay in seconds.
    """
    slots = RateLimiter(limits=settings.hosts, now=runtime.now, allowed_hosts=settings.allowed_hosts, on_pause=on_pause)
    client = HttpClient(
        runtime.build_http_settings(settings), now=runtime.now, transport=runtime.transport, package_slots=slots
    )
    async with client as http, PackageStore(runtime.scratch, now=runtime.now, limits=settings.store_limits) as store:
        yield Pipeline(http, store, slots, settings, runtime)
