"""Start or connect to a Dask cluster, and check that its versions match this process."""

import asyncio
import logging
import tempfile
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path
from typing import Any, Final

from msgspec import Struct

from lockwarden.core import __version__
from lockwarden.core.extras.backfill.cluster.remote_packages import ClusterPackages
from lockwarden.core.extras.backfill.cluster.runner import (
    BATCHES_PER_SLOT,
    HOST_PAUSE_TOPIC,
    ClusterEngine,
    ClusterTasks,
)
from lockwarden.core.extras.backfill.cluster.tls_sockets import isolate_tls_errors
from lockwarden.core.extras.backfill.cluster.worker_slots import WorkerSlots, list_workers
from lockwarden.core.extras.backfill.settings import WorkSettings
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import ToolError

_STARTUP_TIMEOUT: Final = 30.0
"""Seconds to wait for the first worker."""
_CLEANUP_TIMEOUT: Final = 1.0
"""Seconds to wait for workers to release their resources."""


class ClusterConfig(Struct, frozen=True, kw_only=True):
    """A number of local workers, or the address of a scheduler."""

    workers: int | None = None
    address: str = ""
    scratch: Path | None = None
    """Download directory for local workers. None uses a temporary directory."""


@asynccontextmanager
async def open_backfill_cluster(
    settings: WorkSettings, tasks: ClusterTasks, cluster: ClusterConfig
) -> AsyncIterator[ClusterEngine]:
    """Yield a backfill engine, and stop any local workers on exit.

    Raises ToolError if `distributed` is not installed, the scheduler or workers are missing, or versions differ.
    """
    async with _open_cluster(tasks, cluster, max_slots=settings.hosts.running, threads=BATCHES_PER_SLOT) as (
        client,
        slots,
    ):
        client.subscribe_topic(HOST_PAUSE_TOPIC, _create_pause_broadcaster(client, tasks))
        engine = ClusterEngine(client, settings, tasks, slots)
        try:
            yield engine
        finally:
            await _release_worker_resources(client, tasks, engine.encoded_settings)


@asynccontextmanager
async def open_audit_cluster(
    settings: HttpSettings, tasks: ClusterTasks, cluster: ClusterConfig, *, jobs: int
) -> AsyncIterator[ClusterPackages]:
    """Yield a package fetcher sized for `jobs` concurrent downloads. Raises ToolError like `open_backfill_cluster`."""
    threads = -(-jobs // (cluster.workers or 1))
    async with _open_cluster(tasks, cluster, max_slots=settings.packages_per_host, threads=threads) as (client, slots):
        packages = ClusterPackages(client, settings, tasks, slots, is_local=cluster.workers is not None)
        try:
            yield packages
        finally:
            await _release_worker_resources(client, tasks, packages.encoded_settings)


async def _release_worker_resources(client: Any, tasks: ClusterTasks, settings: bytes) -> None:
    with suppress(Exception):  # workers that miss this call clean up after an idle timeout
        await asyncio.wait_for(client.run(tasks.end, settings, on_error="ignore"), _CLEANUP_TIMEOUT)


@asynccontextmanager
async def _open_cluster(
    tasks: ClusterTasks, cluster: ClusterConfig, *, max_slots: int, threads: int
) -> AsyncIterator[tuple[Any, WorkerSlots]]:
    """Yield a Dask client and up to `max_slots` worker slots. `threads` applies to each local worker."""
    try:
        import dask
        import distributed as installed
    except ImportError as error:
        raise ToolError(
            "multiple workers require Dask's `distributed` package, which is not installed",
            hint="install the `cluster` extra, for example `pip install './lockwarden[cluster]'` from a checkout",
        ) from error
    distributed: Any = installed  # mostly untyped
    logging.getLogger("distributed").setLevel(logging.CRITICAL)
    async with AsyncExitStack() as stack:
        stack.enter_context(isolate_tls_errors())
        target: Any = cluster.address
        if cluster.workers is not None:
            # Stop other local users from submitting tasks, and workers from importing from the current directory.
            scratch = stack.enter_context(
                tempfile.TemporaryDirectory(prefix="lockwarden-", dir=cluster.scratch, ignore_cleanup_errors=True)
            )
            dask_config = {
                "distributed.nanny.pre-spawn-environ.PYTHONSAFEPATH": "1",
                "distributed.logging.distributed": "critical",
                # Disable the HTTP endpoints and minimise monitoring.
                "distributed.scheduler.http.routes": [],
                "distributed.worker.http.routes": [],
                "distributed.worker.profile.enabled": False,
                "distributed.worker.memory.monitor-interval": "5s",
                "distributed.admin.system-monitor.interval": "10s",
                "distributed.admin.tick.interval": "1s",
                "temporary-directory": scratch,
            }
            stack.enter_context(dask.config.set(dask_config))
            local = _start_local_cluster(distributed, cluster.workers, scratch, threads=threads)
            target = await stack.enter_async_context(local)
        client = await stack.enter_async_context(_connect(distributed, target))
        await _check_versions(client, tasks, distributed.__version__)
        yield client, WorkerSlots(client, sorted(await list_workers(client))[:max_slots])


@asynccontextmanager
async def _start_local_cluster(distributed: Any, workers: int, scratch: str, *, threads: int) -> AsyncIterator[Any]:
    cluster = None
    try:
        cluster = await distributed.LocalCluster(
            n_workers=workers,
            threads_per_worker=threads,
            processes=True,
            host="127.0.0.1",
            security=True,
            dashboard_address="127.0.0.1:0",
            worker_dashboard_address="127.0.0.1:0",
            asynchronous=True,
            memory_limit=0,
            silence_logs=logging.CRITICAL,
            local_directory=scratch,
        )
    except Exception as error:  # distributed propagates process and transport errors
        raise ToolError(
            f"cannot start {workers} local workers: {str(error) or type(error).__name__}",
            hint="lower `--workers`, or omit it",
        ) from error
    try:
        yield cluster
    finally:
        with suppress(Exception):  # the journal is already complete
            await cluster.close()


@asynccontextmanager
async def _connect(distributed: Any, target: Any) -> AsyncIterator[Any]:
    try:
        client = await distributed.Client(target, asynchronous=True, set_as_default=False, timeout="5s")
    except Exception as error:  # distributed propagates transport errors
        raise ToolError(
            f"cannot connect to the Dask scheduler at {target}: {str(error) or type(error).__name__}",
            hint="use the address printed by `dask scheduler`, such as tcp://10.0.0.5:8786. The scheduler needs "
            f"version {distributed.__version__} of the `distributed` package",
        ) from error
    try:
        yield client
    finally:
        with suppress(Exception):  # all results have already arrived
            await client.close()


async def _check_versions(client: Any, tasks: ClusterTasks, local_version: str) -> None:
    deadline = asyncio.get_running_loop().time() + _STARTUP_TIMEOUT
    while not await list_workers(client):
        if asyncio.get_running_loop().time() > deadline:
            raise ToolError(
                "no workers are connected to the Dask scheduler",
                hint=f"start a worker with `dask worker {client.scheduler.address}`",
            )
        await asyncio.sleep(0.1)
    versions: Any = await client.get_versions()
    for name, node_info in {"the scheduler": versions["scheduler"], **versions["workers"]}.items():
        version = node_info["packages"]["distributed"] if node_info else local_version
        if version != local_version:
            raise ToolError(
                f"Dask version mismatch: {name} has `distributed` {version}, but this machine has {local_version}",
                hint=f"run `pip install distributed=={local_version}` on the scheduler and every worker",
            )
    try:
        installed: Any = await client.run(tasks.versions)
    except Exception as error:  # any worker exception is re-raised here
        raise ToolError(
            f"the workers cannot run lockwarden: {type(error).__name__}: {error}",
            hint=f"install lockwarden {__version__} on every worker",
        ) from error
    for name, (version, _) in installed.items():
        if version != __version__:
            raise ToolError(
                f"version mismatch: worker {name} has lockwarden {version}, but this machine has {__version__}",
                hint=f"install lockwarden {__version__} on every worker",
            )


def _create_pause_broadcaster(client: Any, tasks: ClusterTasks) -> Callable[[tuple[float, Any]], Any]:
    async def broadcast(event: tuple[float, Any]) -> None:
        _, message = event
        with suppress(Exception):  # a worker that misses this is throttled by the host itself
            await client.run(tasks.hold, str(message["host"]), float(message["seconds"]), on_error="ignore")

    return broadcast
