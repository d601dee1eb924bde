"""Submit an audit's package downloads to cluster workers on demand."""

from __future__ import annotations

import asyncio
import hashlib
import secrets
from contextlib import suppress
from typing import Any

import msgspec
from msgspec.structs import replace

from lockwarden.core.backfill.cluster.audit_tasks import AuditWork, package_of
from lockwarden.core.backfill.cluster.runner import TRIES, ClusterTasks
from lockwarden.core.backfill.cluster.worker_slots import LOOK, Seats, deadly, killed_workers, not_done
from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.http.remote_workers import AskedPackage
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.values.urls import redacted


class _GoneError(Exception):
    """All workers assigned to a task have left, but others are available."""


class ClusterPackages:
    """Downloads packages on a cluster. The per-host concurrency limit applies across all workers."""

    def __init__(self, client: Any, settings: HttpSettings, tasks: ClusterTasks, seats: Seats, *, here: bool) -> None:
        self._client = client
        self._tasks = tasks
        self._seats = seats
        self.lasting = here
        """Only locally computed hashes are cached. Results from remote workers are trusted for one run."""
        http = replace(settings, packages_per_host=max(1, settings.packages_per_host // seats.count))
        if not here:
            # Do not send local paths or secrets to remote workers.
            http = replace(http, ca_file="", ca_folders="", client_certificate="", client_key="", proxies={})
        self.shared = msgspec.json.encode(AuditWork(http=http, here=here, run=secrets.token_hex(16)))

    async def package(self, asked: AskedPackage) -> KnownPackage:
        """Download and hash a package, retrying if workers leave or crash.

        Re-raises the worker's SourceError. Raises ToolError if the scheduler or all workers are lost, or if the
        response is invalid.
        """
        attempt = crashes = 0
        while True:
            try:
                return package_of(await self._answer(asked, attempt), asked)
            except _GoneError:
                pass
            except Exception as error:  # KilledWorker is recognised by name
                if not killed_workers(error):
                    raise
                crashes += 1
                if crashes > TRIES:
                    raise deadly(redacted(asked.url)) from error
            attempt += 1

    async def _answer(self, asked: AskedPackage, tries: int) -> bytes:
        """Make one attempt. Raises _WorkersReplacedError or Dask's KilledWorker."""
        workers, data = self._seats.taken, msgspec.json.encode(asked)
        key = hashlib.sha256(self.shared + data).hexdigest()[:32]
        future = self._client.submit(
            self._tasks.package,
            self.shared,
            data,
            key=f"lockwarden-package-{key}-{tries}",
            workers=list(workers) or None,
            allow_other_workers=False,
            pure=False,
        )
        result = asyncio.ensure_future(future.result())
        try:
            while not result.done():
                await asyncio.wait([result], timeout=LOOK)
                if not result.done() and not await self._seats.alive() & set(workers) and self._seats.taken:
                    raise _GoneError
            try:
                response: bytes = result.result()
            except (asyncio.CancelledError, Exception) as error:  # lost tasks appear as cancelled
                if killed_workers(error):
                    raise
                raise not_done(error) from error
            return response
        finally:
            await self._let_go(future, result)

    async def _let_go(self, future: Any, result: asyncio.Future[bytes]) -> None:
        if result.done():
            future.release()
            return
        result.cancel()
        # gather() discards the task's outcome without swallowing our own cancellation.
        await asyncio.gather(result, return_exceptions=True)
        with suppress(Exception):  # best effort: the scheduler may be gone
            await self._client.cancel([future])
