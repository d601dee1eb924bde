"""Run a backfill in batches on a Dask cluster.

Workers only return results; the coordinator writes the journal. Per-host limits are split equally between worker slots.
A slot is reassigned only after its worker leaves, so the cluster never exceeds the limits of a single process.
"""

import asyncio
import hashlib
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Final

import msgspec
from msgspec import Struct

from lockwarden.core.extras.backfill.cluster.cancellation import cancel_tasks
from lockwarden.core.extras.backfill.cluster.worker_pipelines import decode_batch_response, encode_batch
from lockwarden.core.extras.backfill.cluster.worker_slots import (
    WORKER_POLL_SECONDS,
    WorkerSlots,
    build_crash_error,
    build_task_error,
    is_worker_crash,
)
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage
from lockwarden.core.extras.backfill.pipeline import MayBegin, OnLine
from lockwarden.core.extras.backfill.settings import WorkSettings
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.json_depth import check_json_depth
from lockwarden.core.values.text.amounts import format_count

HOST_PAUSE_TOPIC: Final = "lockwarden-host-pauses"
"""The topic on which workers announce that a host is throttling requests."""
_MAX_BATCH_PACKAGES: Final = 32
"""Balances scheduling overhead against the work lost when a worker dies."""
_MAX_BATCH_BYTES: Final = 1_000_000_000
BATCHES_PER_SLOT: Final = 2
"""Keeps workers busy between batches."""
MAX_CRASH_RETRIES: Final = 3


class ClusterTasks(Struct, frozen=True):
    """Worker entry points. Each must be importable on the workers under the same name."""

    work: Callable[[bytes, bytes], bytes]
    package: Callable[[bytes, bytes], bytes]
    hold: Callable[[str, float], None]
    versions: Callable[[], tuple[str, str]]
    end: Callable[[bytes], None]


class _Batch(Struct):
    packages: tuple[PlannedPackage, ...]
    workers: tuple[str, ...] = ()
    """Addresses of the eligible workers."""
    tries: int = 0
    future: Any = None
    result: Any = None

    @property
    def key(self) -> str:
        """The Dask task key, derived from the packages and the attempt number."""
        keys = "\n".join(package.key for package in self.packages)
        return f"lockwarden-{hashlib.sha256(keys.encode()).hexdigest()[:32]}-{self.tries}"


class ClusterEngine:
    """Schedules backfill batches on a cluster."""

    def __init__(self, client: Any, settings: WorkSettings, tasks: ClusterTasks, slots: WorkerSlots) -> None:
        self._client = client
        self._tasks = tasks
        self._slots = slots
        self.encoded_settings = msgspec.json.encode(settings.share(slots.count))
        self._waiting: deque[_Batch] = deque()
        self._running: list[_Batch] = []

    async def run(
        self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin = lambda _: True
    ) -> None:
        """Process packages, emitting one journal line for each package started, even if workers are replaced.

        Raises ToolError if the scheduler or all workers are lost, or if a response is invalid.
        """
        new_batches = self._iter_batches(list(packages), may_begin)
        try:
            while True:
                while len(self._running) < BATCHES_PER_SLOT * self._slots.count:
                    batch = self._waiting.popleft() if self._waiting else next(new_batches, None)
                    if batch is None:
                        break
                    self._submit(batch)
                if not self._running:
                    return
                results = [running.result for running in self._running]
                done, _ = await asyncio.wait(results, timeout=WORKER_POLL_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                for batch in [running for running in self._running if running.result in done]:
                    self._running.remove(batch)
                    self._finish_batch(batch, on_line)
                await self._resubmit_orphaned_batches()
        finally:
            await cancel_tasks(self._client, [(running.future, running.result) for running in self._running])

    def _iter_batches(self, packages: list[PlannedPackage], may_begin: MayBegin) -> Iterator[_Batch]:
        """Yield batches in plan order, shrinking towards the end so that workers finish together."""
        index = 0
        while index < len(packages):
            limit = min(_MAX_BATCH_PACKAGES, max(1, (len(packages) - index) // (4 * self._slots.count)))
            batch: list[PlannedPackage] = []
            size = 0
            while index < len(packages) and len(batch) < limit:
                if batch and size + packages[index].estimate > _MAX_BATCH_BYTES:
                    break
                if not may_begin(packages[index]):
                    index = len(packages)
                    break
                batch.append(packages[index])
                size += packages[index].estimate
                index += 1
            if batch:
                yield _Batch(packages=tuple(batch))

    def _submit(self, batch: _Batch) -> None:
        batch.workers = self._slots.assigned_workers
        batch.future = self._client.submit(
            self._tasks.work,
            self.encoded_settings,
            encode_batch(batch.packages),
            key=batch.key,
            workers=list(batch.workers),
            allow_other_workers=False,
            pure=False,
        )
        batch.result = asyncio.ensure_future(batch.future.result())
        self._running.append(batch)

    def _finish_batch(self, batch: _Batch, on_line: OnLine) -> None:
        try:
            response = batch.result.result()
        except (asyncio.CancelledError, Exception) as error:  # lost tasks appear as cancelled; nothing is awaited here
            self._handle_failure(batch, error)
            return
        for line in _validate_response(batch, response):
            on_line(line)
        batch.future.release()

    def _handle_failure(self, batch: _Batch, error: BaseException) -> None:
        """Retry packages individually after a worker crash. Any other failure ends the run."""
        if not is_worker_crash(error):
            raise build_task_error(error) from error
        if len(batch.packages) > 1:
            self._waiting.extend(_Batch(packages=(package,), tries=batch.tries + 1) for package in batch.packages)
        elif batch.tries < MAX_CRASH_RETRIES:
            self._waiting.append(_Batch(packages=batch.packages, tries=batch.tries + 1))
        else:
            raise build_crash_error(batch.packages[0].url) from error

    async def _resubmit_orphaned_batches(self) -> None:
        alive = await self._slots.refresh()
        if not self._slots.assigned_workers:
            return
        for batch in [running for running in self._running if not alive & set(running.workers)]:
            self._running.remove(batch)
            await cancel_tasks(self._client, [(batch.future, batch.result)])
            self._submit(_Batch(packages=batch.packages, tries=batch.tries + 1))


def _validate_response(batch: _Batch, response: bytes) -> tuple[JournalLine, ...]:
    """Decode a batch's journal lines. Raises ToolError unless they match the batch exactly."""
    try:
        check_json_depth(response)
        lines = decode_batch_response(response)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError, TypeError) as error:
        raise ToolError(f"cannot parse the results from a Dask worker: {error}") from error
    pending = {planned_package.key: planned_package for planned_package in batch.packages}
    for line in lines:
        package = pending.pop(line.key, None)
        reason = (
            "the result is for a package that the worker was not asked to hash"
            if package is None or package.shasum != line.zh_expected
            else line.validation_error
        )
        if reason:
            raise ToolError(
                f"worker {line.worker} returned an invalid result for {line.url}: {reason}",
                hint="check that worker's logs and reinstall Lockwarden on it. All results in this batch were "
                "discarded",
            )
    if pending:
        raise ToolError(
            f"a Dask worker returned only {format_count(len(lines), 'result')} for a batch of "
            f"{format_count(len(batch.packages), 'package')}"
        )
    return lines
