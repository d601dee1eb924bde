"""Turn `--workers` and `--scheduler` into a Dask cluster connection."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING

from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from lockwarden.core.backfill.cluster.connection import ClusterPlace
    from lockwarden.core.http.remote_workers import PackagesElsewhere
    from lockwarden.core.http.transport.settings import HttpSettings


def cluster_place(workers: int | None, scheduler: str | None) -> ClusterPlace | None:
    """Return the selected cluster, if any. Raises InputError if both options are set."""
    if workers is not None and scheduler is not None:
        raise InputError(
            "`--workers` cannot be combined with `--scheduler`", hint="omit `--workers` to use the scheduler's workers"
        )
    if workers is None and scheduler is None:
        return None
    from lockwarden.core.backfill.cluster.connection import ClusterPlace

    return ClusterPlace(workers=workers, address=scheduler or "")


def audit_workers(
    cluster: ClusterPlace | None, jobs: int
) -> Callable[[HttpSettings], AbstractAsyncContextManager[PackagesElsewhere]] | None:
    """Return a function that connects to the cluster and processes `jobs` packages at a time."""
    if cluster is None:
        return None
    from lockwarden.cli.shared.cluster_tasks import TASKS
    from lockwarden.core.backfill.cluster.connection import opened_packages

    return lambda settings: opened_packages(settings, TASKS, cluster, jobs=jobs)
