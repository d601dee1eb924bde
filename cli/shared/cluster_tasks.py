"""Tasks that run on Dask workers, using each worker's own environment."""

import platform
from pathlib import Path
from typing import Any, Final

from lockwarden.cli.shared.process_tuning import block_unneeded_imports
from lockwarden.core import __version__
from lockwarden.core.extras.backfill.cluster.audit_tasks import close_audit, hash_package_on_worker
from lockwarden.core.extras.backfill.cluster.runner import HOST_PAUSE_TOPIC, ClusterTasks
from lockwarden.core.extras.backfill.cluster.worker_pipelines import close_pipeline, pause_host, run_batch
from lockwarden.core.extras.backfill.settings import WorkRuntime
from lockwarden.core.system.environment import get_environ, get_proxies, get_utc_now


def process_batch_task(settings: bytes, batch: bytes) -> bytes:
    """Hash a batch of packages and return journal lines. Nothing is stored on the worker."""
    from distributed import get_worker

    worker = get_worker()

    def on_pause(host: str, seconds: float) -> None:
        worker.log_event(HOST_PAUSE_TOPIC, {"host": host, "seconds": seconds})

    return run_batch(settings, batch, _build_runtime(worker), on_pause)


def inspect_package_task(settings: bytes, request: bytes) -> bytes:
    """Inspect one package for an audit and return the result or error. Nothing is stored on the worker."""
    from distributed import get_worker

    return hash_package_on_worker(settings, request, _build_runtime(get_worker()))


def _build_runtime(worker: Any) -> WorkRuntime:
    block_unneeded_imports()
    return WorkRuntime(
        environ=get_environ(),
        now=lambda: get_utc_now().timestamp(),
        worker=str(worker.address),
        scratch=Path(worker.local_directory, "lockwarden"),
        proxies=get_proxies,
    )


def pause_host_task(host: str, seconds: float) -> None:
    """Pause requests to a host that has rate-limited another worker."""
    pause_host(host, seconds)


def end_run(settings: bytes) -> None:
    close_pipeline(settings)
    close_audit(settings)


def get_versions() -> tuple[str, str]:
    """Return the worker's Lockwarden and Python versions."""
    return __version__, platform.python_version()


TASKS: Final = ClusterTasks(
    work=process_batch_task, package=inspect_package_task, hold=pause_host_task, versions=get_versions, end=end_run
)
