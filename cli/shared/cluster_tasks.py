"""Tasks that run on Dask workers, using each worker's own environment."""

from __future__ import annotations

import platform
from pathlib import Path
from typing import Any, Final

from lockwarden.cli.shared.process_tuning import do_without_absent_modules
from lockwarden.core import __version__
from lockwarden.core.backfill.cluster.audit_tasks import close_audit, look_at
from lockwarden.core.backfill.cluster.runner import PAUSES, ClusterTasks
from lockwarden.core.backfill.cluster.worker_pipelines import close_pipeline, hold_everywhere, run_batch
from lockwarden.core.backfill.settings import WorkRuntime
from lockwarden.core.system.environment import clock, environment, proxies


def work_on(settings: bytes, batch: bytes) -> bytes:
    """Hash a batch of packages and return journal lines. Nothing is stored on the worker."""
    from distributed import get_worker

    worker = get_worker()

    def on_pause(host: str, seconds: float) -> None:
        worker.log_event(PAUSES, {"host": host, "seconds": seconds})

    return run_batch(settings, batch, _place(worker), on_pause)


def look_at_package(settings: bytes, asked: bytes) -> bytes:
    """Inspect one package for an audit and return the result or error. Nothing is stored on the worker."""
    from distributed import get_worker

    return look_at(settings, asked, _place(get_worker()))


def _place(worker: Any) -> WorkRuntime:
    do_without_absent_modules()
    return WorkRuntime(
        environ=environment(),
        now=lambda: clock().timestamp(),
        worker=str(worker.address),
        scratch=Path(worker.local_directory, "lockwarden"),
        proxies=proxies,
    )


def hold_host(host: str, seconds: float) -> None:
    """Pause requests to a host that has rate-limited another worker."""
    hold_everywhere(host, seconds)


def end_run(settings: bytes) -> None:
    """Close the resources of a run."""
    close_pipeline(settings)
    close_audit(settings)


def versions() -> tuple[str, str]:
    """Return the worker's Lockwarden and Python versions."""
    return __version__, platform.python_version()


TASKS: Final = ClusterTasks(work=work_on, package=look_at_package, hold=hold_host, versions=versions, end=end_run)
