"""Submit an audit's package downloads to cluster workers on demand."""

import asyncio
import hashlib
import secrets
from typing import Any

import msgspec
from msgspec.structs import replace

from lockwarden.core.extras.backfill.cluster.audit_tasks import AuditWorkerSettings, decode_worker_response
from lockwarden.core.extras.backfill.cluster.cancellation import cancel_tasks
from lockwarden.core.extras.backfill.cluster.runner import MAX_CRASH_RETRIES, ClusterTasks
from lockwarden.core.extras.backfill.cluster.worker_slots import (
    WORKER_POLL_SECONDS,
    WorkerSlots,
    build_crash_error,
    build_task_error,
    is_worker_crash,
)
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.http.remote_workers import RemotePackageRequest
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.urls.parsing import redact_url


class _WorkersReplacedError(Exception):
    """All workers assigned to a task have left, but others are available."""


class ClusterPackages:
    """Downloads packages on a cluster. The per-host concurrency limit applies across all workers."""

    def __init__(
        self, client: Any, settings: HttpSettings, tasks: ClusterTasks, slots: WorkerSlots, *, is_local: bool
    ) -> None:
        self._client = client
        self._tasks = tasks
        self._slots = slots
        self.lasting = is_local
        """Only locally computed hashes are cached. Results from remote workers are trusted for one run."""
        http = replace(settings, packages_per_host=max(1, settings.packages_per_host // slots.count))
        if not is_local:
            # Do not send local paths or secrets to remote workers.
            http = replace(http, ca_file="", ca_folders="", client_certificate="", client_key="", proxies={})
        self.encoded_settings = msgspec.json.encode(
            AuditWorkerSettings(http=http, here=is_local, run=secrets.token_hex(16))
        )

    async def fetch_package(self, request: RemotePackageRequest) -> InspectedPackage:
        """Download and hash a package, retrying if workers leave or crash.

        Re-raises the worker's SourceError. Raises ToolError if the scheduler or all workers are lost, or if the
        response is invalid.
        """
        attempt = crashes = 0
        while True:
            try:
                return decode_worker_response(await self._submit(request, attempt), request)
            except _WorkersReplacedError:
                pass
            except Exception as error:  # KilledWorker is recognised by name
                if not is_worker_crash(error):
                    raise
                crashes += 1
                if crashes > MAX_CRASH_RETRIES:
                    raise build_crash_error(redact_url(request.url)) from error
            attempt += 1

    async def _submit(self, request: RemotePackageRequest, attempt: int) -> bytes:
        """Make one attempt. Raises _WorkersReplacedError or Dask's KilledWorker."""
        workers, data = self._slots.assigned_workers, msgspec.json.encode(request)
        key = hashlib.sha256(self.encoded_settings + data).hexdigest()[:32]
        future = self._client.submit(
            self._tasks.package,
            self.encoded_settings,
            data,
            key=f"lockwarden-package-{key}-{attempt}",
            workers=list(workers) or None,
            allow_other_workers=False,
            pure=False,
        )
        result = asyncio.ensure_future(future.result())
        try:
            while not result.done():
                await asyncio.wait([result], timeout=WORKER_POLL_SECONDS)
                if (
                    not result.done()
                    and not await self._slots.refresh() & set(workers)
                    and self._slots.assigned_workers
                ):
                    raise _WorkersReplacedError
            try:
                response: bytes = result.result()
            except (asyncio.CancelledError, Exception) as error:  # lost tasks appear as cancelled
                if is_worker_crash(error):
                    raise
                raise build_task_error(error) from error
            return response
        finally:
            if result.done():
                future.release()
            else:
                await cancel_tasks(self._client, [(future, result)])
