"""Tests that a dead worker disturbs nothing else on a real local cluster."""

import asyncio
import contextlib
import gc
import os
import time

import psutil
import pytest
from servers.installed import COMMAND_TIMEOUT

from lockwarden.cli.shared.cluster_tasks import TASKS
from lockwarden.core.extras.backfill.cluster.cancellation import cancel_tasks
from lockwarden.core.extras.backfill.cluster.connection import ClusterConfig, _open_cluster


def open_cluster(scratch):
    return _open_cluster(TASKS, ClusterConfig(workers=2, scratch=scratch), max_slots=2, threads=1)


def kill_worker(pid):
    """Block the event loop until the worker is dead, so that the scheduler has not noticed yet."""
    worker = psutil.Process(pid)
    worker.kill()
    with contextlib.suppress(psutil.NoSuchProcess):
        while worker.status() != psutil.STATUS_ZOMBIE:
            time.sleep(0.01)


def write_until_failure(tls_socket):
    while True:
        tls_socket.send(b"x")
        time.sleep(0.01)


async def wait_until(condition):
    deadline = time.monotonic() + COMMAND_TIMEOUT
    while not condition():
        assert time.monotonic() < deadline
        await asyncio.sleep(0.01)


def waits_for_recomputation(result):
    """Dask waits in its helper `All` once it has failed to fetch a result."""
    return any(entry.frame.f_code.co_name == "All" for entry in asyncio.capture_call_graph(result).call_stack)


def test_failed_write_to_a_dead_worker_keeps_the_other_connections(tmp_path):
    async def run():
        async with open_cluster(tmp_path) as (client, slots):
            doomed, survivor = slots.assigned_workers
            pids = await client.run(os.getpid)
            scheduler = client.cluster.scheduler
            to_doomed = scheduler.stream_comms[doomed].comm.stream.socket
            from_scheduler = client.scheduler_comm.comm.stream

            kill_worker(pids[doomed])
            with pytest.raises(ConnectionError):
                write_until_failure(to_doomed)

            # The event loop reads like this whenever it looks for a message.
            from_scheduler._read_to_buffer_loop()
            assert await client.submit(os.getpid, workers=[survivor]).result() == pids[survivor]

    asyncio.run(run())


def test_cancelling_a_lost_result_leaves_no_unhandled_error(tmp_path):
    unhandled = []

    async def run():
        asyncio.get_running_loop().set_exception_handler(lambda _, context: unhandled.append(context))
        async with open_cluster(tmp_path) as (client, slots):
            doomed, _ = slots.assigned_workers
            pids = await client.run(os.getpid)
            future = client.submit(os.getpid, workers=[doomed])
            await wait_until(future.done)

            # The result dies with its worker, and no other worker may compute it again.
            kill_worker(pids[doomed])
            result = asyncio.ensure_future(future.result())
            await wait_until(lambda: not future.done() and waits_for_recomputation(result))

            await cancel_tasks(client, [(future, result)])
            assert result.done()

    asyncio.run(run())
    gc.collect()  # asyncio reports an unhandled error when it frees the task
    assert unhandled == []
