"""Download and hash packages in this process with bounded concurrency.

Packages start in plan order, skipping busy or paused hosts so that one host cannot block the others. Downloads go to
disk, so memory use does not depend on package size.
"""

from __future__ import annotations

import asyncio
from collections import Counter, deque
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager

from lockwarden.core.backfill.package_task import looked_at
from lockwarden.core.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.http.client import HttpClient
from lockwarden.core.http.rate_limits import PoliteSlots
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.registry_metadata.plan import PlannedPackage

OnLine = Callable[[JournalLine], None]
MayBegin = Callable[[PlannedPackage], bool]
"""Decides whether to start a package. After the first False, no more packages start."""


class Pipeline:
    def __init__(
        self, http: HttpClient, store: PackageStore, slots: PoliteSlots, settings: WorkSettings, place: WorkRuntime
    ) -> None:
        self._http = http
        self._store = store
        self.slots = slots
        self._settings = settings
        self._place = place

    async def run(
        self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin = lambda _: True
    ) -> None:
        """Process packages, calling `on_line` as each one finishes.

        Stops starting packages once `may_begin` returns False. Cancellation waits for temporary files to be removed.
        Server errors are recorded in the journal lines, not raised.
        """
        waiting = _Waiting(packages, self.slots, self._settings.hosts.running)
        running: dict[asyncio.Task[JournalLine], str] = {}
        try:
            while True:
                while len(running) < self._settings.jobs and (package := waiting.next(alone=not running)) is not None:
                    if not may_begin(package):
                        waiting.stop()
                        break
                    task = asyncio.ensure_future(self._look(package))
                    running[task] = package.host
                    waiting.began(package.host)
                if not running:
                    return
                done, _ = await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)
                for task in done:
                    waiting.ended(running.pop(task))
                    on_line(task.result())
        finally:
            for task in running:
                task.cancel()
            await asyncio.gather(*running, return_exceptions=True)

    async def _look(self, package: PlannedPackage) -> JournalLine:
        return await looked_at(
            self._http,
            self._store,
            package,
            now=self._place.now,
            run_id=self._settings.run_id,
            worker=self._place.worker,
        )


class _Waiting:
    """Pending packages, grouped by host."""

    def __init__(self, packages: Iterable[PlannedPackage], slots: PoliteSlots, running: int) -> None:
        self._queues: dict[str, deque[tuple[int, PlannedPackage]]] = {}
        for index, package in enumerate(packages):
            self._queues.setdefault(package.host, deque()).append((index, package))
        self._slots = slots
        self._most = running
        self._running: Counter[str] = Counter()

    def next(self, *, alone: bool) -> PlannedPackage | None:
        """Return the next package whose host has capacity. If the pipeline is idle, fall back to paused hosts."""
        ready = [host for host, queue in self._queues.items() if queue and self._running[host] < self._most]
        available = [host for host in ready if self._slots.is_open(host)] or (ready if alone else [])
        if not available:
            return None
        return min(self._queues[host][0] for host in available)[1]

    def began(self, host: str) -> None:
        self._queues[host].popleft()
        self._running[host] += 1

    def ended(self, host: str) -> None:
        self._running[host] -= 1

    def stop(self) -> None:
        self._queues.clear()


@asynccontextmanager
async def opened_pipeline(
    settings: WorkSettings, place: WorkRuntime, *, paused: Callable[[str, float], None] = lambda _host, _seconds: None
) -> AsyncIterator[Pipeline]:
    """Yield a pipeline, and release its connections and files on exit.

    `on_pause` receives the normalised name of each throttling host and the delay in seconds.
    """
    slots = PoliteSlots(limits=settings.hosts, now=place.now, allowed=settings.allowed_hosts, paused=paused)
    client = HttpClient(place.http(settings), now=place.now, transport=place.transport, package_slots=slots)
    async with client as http, PackageStore(place.scratch, now=place.now, limits=settings.store_limits) as store:
        yield Pipeline(http, store, slots, settings, place)
