"""Turn `--workers` and `--scheduler` into a Dask cluster connection."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING

from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from lockwarden.core.extras.backfill.cluster.connection import ClusterConfig
    from lockwarden.core.sources.http.remote_workers import RemotePackageFetcher
    from lockwarden.core.sources.http.transport.settings import HttpSettings


def parse_cluster_options(workers: int | None, scheduler: str | None) -> ClusterConfig | None:
    """Return the selected cluster, if any. Raises InputError if both options are set."""
    if workers is not None and scheduler is not None:
        raise InputError(
            "`--workers` cannot be combined with `--scheduler`", hint="omit `--workers` to use the scheduler's workers"
        )
    if workers is None and scheduler is None:
        return None
    from lockwarden.core.extras.backfill.cluster.connection import ClusterConfig

    return ClusterConfig(workers=workers, address=scheduler or "")


def build_worker_factory(
    cluster: ClusterConfig | None, jobs: int
) -> Callable[[HttpSettings], AbstractAsyncContextManager[RemotePackageFetcher]] | None:
    """Return a function that connects to the cluster and processes `jobs` packages at a time."""
    if cluster is None:
        return None
    from lockwarden.cli.shared.cluster_tasks import TASKS
    from lockwarden.core.extras.backfill.cluster.connection import open_audit_cluster

    return lambda settings: open_audit_cluster(settings, TASKS, cluster, jobs=jobs)
