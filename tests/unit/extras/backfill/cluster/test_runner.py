"""Cluster runs recover from lost workers or fail with a clear error."""

import asyncio
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, Literal

import msgspec
import pytest
from builders.registry_metadata import target
from fakes.dask import Client, HangError, KilledWorker

from lockwarden.core import __version__
from lockwarden.core.audit.bundles.model import ErrorRecord
from lockwarden.core.extras.backfill.cluster import worker_slots as seats_module
from lockwarden.core.extras.backfill.cluster.audit_tasks import AuditWorkerSettings, _WorkerResponse
from lockwarden.core.extras.backfill.cluster.connection import _check_versions
from lockwarden.core.extras.backfill.cluster.remote_packages import ClusterPackages
from lockwarden.core.extras.backfill.cluster.runner import ClusterEngine, ClusterTasks
from lockwarden.core.extras.backfill.cluster.worker_slots import WorkerSlots
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.extras.backfill.metadata.model import compute_package_key
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage
from lockwarden.core.extras.backfill.settings import WorkSettings
from lockwarden.core.sources.cache.fresh_packages import FreshPackageStore
from lockwarden.core.sources.cache.package_metadata import ArchiveErrorRecord, PackageRecord
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.sources.http.remote_workers import RemotePackageRequest
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage, ToolError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem_codes import ProblemCode


def unused(*_: object) -> Any:
    raise AssertionError("a worker runs it, and not this process")


TASKS = ClusterTasks(work=unused, package=unused, hold=unused, versions=unused, end=unused)
TARGETS = [target(name) for name in ("one", "two", "three", "four")]
PACKAGES = tuple(
    PlannedPackage(
        key=compute_package_key(entry.download_url, entry.digest),
        url=entry.download_url,
        shasum=entry.digest,
        subjects=(),
    )
    for entry in TARGETS
)
REQUEST = RemotePackageRequest(
    url="https://user:secret@dl.example.test/a.zip", zh=Hash("zh:" + "a" * 64), size=7, retries=2
)


@pytest.fixture(autouse=True)
def _poll_without_delay(monkeypatch: pytest.MonkeyPatch) -> None:
    """Poll the workers without delay."""
    for module in ("worker_slots", "runner", "remote_packages"):
        monkeypatch.setattr(f"lockwarden.core.extras.backfill.cluster.{module}.WORKER_POLL_SECONDS", 0.0)


def hash_batch(_: bytes, batch: bytes) -> bytes:
    """Return a correct worker response for the batch."""
    packages = msgspec.json.decode(batch, type=tuple[PlannedPackage, ...])
    by_digest = {entry.digest: entry for entry in TARGETS}
    return msgspec.json.encode(
        [
            JournalLine(
                key=package.key,
                url=package.url,
                zh_expected=package.shasum,
                state=State.DONE,
                zh=package.shasum,
                size=len(by_digest[package.shasum].body),
                h1_archive=by_digest[package.shasum].expected_h1,
            )
            for package in packages
        ]
    )


def backfill(client: Client) -> list[str]:
    """Process all packages and return the keys of the results."""
    keys: list[str] = []

    async def run() -> None:
        engine = ClusterEngine(client, WorkSettings(run_id="r"), TASKS, WorkerSlots(client, client.workers))
        await engine.run(PACKAGES, lambda line: keys.append(line.key))

    asyncio.run(run())
    return keys


def test_lost_workers_batch_is_reassigned_once() -> None:
    client = Client(work=hash_batch, workers={"tcp://a", "tcp://b"})

    def dies_first(settings: bytes, batch: bytes) -> bytes:
        if len(client.submitted) == 1:
            client.workers = {"tcp://c", "tcp://d", "tcp://e"}
            raise HangError
        return hash_batch(settings, batch)

    client.work = dies_first
    assert sorted(backfill(client)) == sorted(package.key for package in PACKAGES)
    # The slot count is unchanged, and lost workers are excluded.
    assert client.submitted[0][1] == ("tcp://a", "tcp://b")
    assert client.submitted[-1][1] == ("tcp://c", "tcp://d")
    assert len(client.cancelled) == 1


def test_crashing_batch_is_split_to_identify_package() -> None:
    client = Client(work=hash_batch, workers={"tcp://a"})
    sizes: list[int] = []

    def crash(settings: bytes, batch: bytes) -> bytes:
        sizes.append(batch.count(b'"shasum"'))
        if sizes == [1] or TARGETS[3].digest.encode() in batch:
            raise KilledWorker
        return hash_batch(settings, batch)

    client.work = crash
    with pytest.raises(ToolError, match=f"crashing .* {PACKAGES[3].url}"):
        backfill(client)
    keys = [key for key, _ in client.submitted]
    assert len(keys) == len(set(keys))
    assert [key.rpartition("-")[2] for key in keys].count("3") == 1


@pytest.mark.parametrize("single_package", [False, True])
def test_lost_scheduler_or_workers_fail_run(monkeypatch: pytest.MonkeyPatch, single_package: bool) -> None:
    def run(client: Client) -> None:
        if single_package:
            fetch(client)
        else:
            backfill(client)

    def hang(*_: bytes) -> bytes:
        raise HangError

    client = Client(work=hang, workers={"tcp://a"}, gone=True)
    with pytest.raises(ToolError, match="scheduler: closed") as caught:
        run(client)
    assert "rerun the command" in caught.value.hint
    client = Client(work=hang, workers={"tcp://a"})
    monkeypatch.setattr(seats_module, "_NO_WORKER_TIMEOUT_SECONDS", 0.0)

    def leave(*_: bytes) -> bytes:
        client.workers = set()
        raise HangError

    client.work = leave
    with pytest.raises(ToolError, match="no workers"):
        run(client)
    assert client.cancelled == client.futures


def fetch(client: Client, *, is_local: bool = True) -> Any:
    async def run() -> Any:
        packages = ClusterPackages(client, HTTP, TASKS, WorkerSlots(client, client.workers), is_local=is_local)
        return await packages.fetch_package(REQUEST)

    return asyncio.run(run())


HTTP = HttpSettings(packages_per_host=6, ca_file="/ca.pem", proxies={"https": "http://user:pass@proxy.example.test"})
RECORD = PackageRecord(
    zh="a" * 64,
    size=7,
    computed_on=5,
    facts=None,
    error=ArchiveErrorRecord(ArchiveFault.HTML, "no archive", "look"),
    givers={"registry x": 5},
)


def respond(**fields: Any) -> Callable[[bytes, bytes], bytes]:
    return lambda settings, data: msgspec.json.encode(_WorkerResponse(**{"asked": REQUEST, **fields}))


def test_remote_workers_do_not_receive_local_secrets() -> None:
    received: list[AuditWorkerSettings] = []

    def work(settings: bytes, data: bytes) -> bytes:
        received.append(msgspec.json.decode(settings, type=AuditWorkerSettings))
        assert msgspec.json.decode(data, type=RemotePackageRequest) == REQUEST
        return respond(package=RECORD)(settings, data)

    for is_local in (True, False):
        client = Client(work=work, workers={"tcp://a", "tcp://b", "tcp://c", "tcp://d"})
        package = fetch(client, is_local=is_local)
        assert (package.zh, package.size, package.archive_error.message) == (REQUEST.zh, 7, "no archive")
        # Like a freshly hashed package, the result has no cache date or source history.
        assert (package.computed_on, dict(package.givers)) == (None, {})
        assert [future.released for future in client.futures] == [True]
    local, remote = received
    assert (local.http.ca_file, local.http.proxies) == (HTTP.ca_file, HTTP.proxies)
    assert (remote.http.ca_file, remote.http.proxies) == ("", {})
    assert local.http.packages_per_host == remote.http.packages_per_host == 1
    assert local.run != remote.run


@pytest.mark.parametrize(
    ("name", "kind"), [("not there", NotThereError), ("no answer", NoAnswerError), ("bad answer", BadAnswerError)]
)
def test_worker_error_is_reraised_unchanged(
    name: Literal["not there", "no answer", "bad answer"], kind: type[SourceError]
) -> None:
    failure = ErrorRecord(
        kind=name, message="it is so", hint="do that", stage=Stage.PACKAGE, code=ProblemCode.HTTP_STATUS
    )
    with pytest.raises(kind) as caught:
        fetch(Client(work=respond(failure=failure), workers={"tcp://a"}))
    error = caught.value
    assert type(error) is kind
    assert (error.message, error.hint, error.stage, error.code) == (
        "it is so",
        "do that",
        Stage.PACKAGE,
        ProblemCode.HTTP_STATUS,
    )


FAILURE = ErrorRecord(kind="no answer", message="m", hint="", stage=Stage.PACKAGE, code=None)


@pytest.mark.parametrize(
    ("work", "message"),
    [
        (lambda *_: b"{", "malformed"),
        (lambda *_: b"\xff", "malformed"),
        (lambda *_: b'{"x":' + b"[" * 100_000 + b"]" * 100_000 + b"}", "malformed"),
        (lambda *_: "text", "malformed"),
        (lambda *_: None, "malformed"),
        (
            respond(package=RECORD, asked=msgspec.structs.replace(REQUEST, url="https://other.example.test/")),
            "different package",
        ),
        (respond(), "hashes or an error"),
        (respond(package=RECORD, failure=FAILURE), "hashes or an error"),
        (respond(package=msgspec.structs.replace(RECORD, error=None)), "hashes or an error"),
        (respond(package=msgspec.structs.replace(RECORD, zh="A" * 64)), "hash or size is invalid"),
        (respond(package=msgspec.structs.replace(RECORD, size=-1)), "hash or size is invalid"),
        (respond(package=msgspec.structs.replace(RECORD, computed_on=10**30)), "malformed"),
    ],
)
def test_invalid_worker_response_is_rejected(work: Any, message: str) -> None:
    with pytest.raises(ToolError, match=message):
        fetch(Client(work=work, workers={"tcp://a"}))


def test_package_is_retried_after_worker_loss_or_crash() -> None:
    client = Client(work=respond(package=RECORD), workers={"tcp://a"})
    attempts: list[int] = []

    def dies(settings: bytes, data: bytes) -> bytes:
        attempts.append(1)
        if len(attempts) == 1:
            client.workers = {"tcp://b"}
            raise HangError
        if len(attempts) == 2:
            raise KilledWorker
        return respond(package=RECORD)(settings, data)

    client.work = dies
    assert fetch(client).size == 7
    assert [workers for _, workers in client.submitted] == [("tcp://a",), ("tcp://b",), ("tcp://b",)]
    assert len({key for key, _ in client.submitted}) == 3

    def always_crash(*_: bytes) -> bytes:
        raise KilledWorker

    client = Client(work=always_crash, workers={"tcp://a"})
    with pytest.raises(ToolError, match=r"crashing .* https://dl\.example\.test/a\.zip"):
        fetch(client)
    assert len(client.submitted) == 4

    def broken(*_: bytes) -> bytes:
        raise RuntimeError("no module")

    with pytest.raises(ToolError, match="RuntimeError: no module"):
        fetch(Client(work=broken, workers={"tcp://a"}))


def test_cancelled_audit_cancels_remote_task() -> None:
    def hang(*_: bytes) -> bytes:
        raise HangError

    client = Client(work=hang, workers={"tcp://a"})

    async def run_and_cancel() -> None:
        packages = ClusterPackages(client, HTTP, TASKS, WorkerSlots(client, client.workers), is_local=True)
        task = asyncio.ensure_future(packages.fetch_package(REQUEST))
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        assert len(client.submitted) == 1
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    asyncio.run(run_and_cancel())
    assert client.cancelled == client.futures


def test_version_mismatch_is_rejected() -> None:
    def get_error(client: Client) -> ToolError | None:
        check: Coroutine[Any, Any, None] = _check_versions(client, TASKS, "2026.7.1")
        try:
            asyncio.run(check)
        except ToolError as error:
            return error
        return None

    def cluster(scheduler: str, worker: str, installed: Any) -> Client:
        def packages(version: str) -> Any:
            return {"packages": {"distributed": version}}

        return Client(
            work=hash_batch,
            workers={"tcp://a"},
            versions={"scheduler": packages(scheduler), "workers": {"tcp://a": packages(worker)}},
            installed=installed,
        )

    matching = {"tcp://a": (__version__, "3.11")}
    assert get_error(cluster("2026.7.1", "2026.7.1", matching)) is None
    for client, message in (
        (
            cluster("2025.1.0", "2026.7.1", matching),
            "the scheduler has `distributed` 2025.1.0, but this machine has 2026.7.1",
        ),
        (
            cluster("2026.7.1", "2025.1.0", matching),
            "tcp://a has `distributed` 2025.1.0, but this machine has 2026.7.1",
        ),
        (cluster("2026.7.1", "2026.7.1", {"tcp://a": ("0.0.1", "3.11")}), "tcp://a has lockwarden 0.0.1"),
        (cluster("2026.7.1", "2026.7.1", ModuleNotFoundError("lockwarden")), "the workers cannot run lockwarden"),
    ):
        error = get_error(client)
        assert error is not None
        assert message in error.message
        assert error.hint


@pytest.mark.parametrize("persist", [True, False])
def test_only_local_results_are_persisted(tmp_path: Path, persist: bool) -> None:
    key = UserKey.load_or_create(tmp_path / "key")
    package = RECORD.to_package()
    assert package is not None
    zh = package.zh

    async def check_cache() -> list[bool]:
        hits = []
        async with PackageStore(tmp_path / "cache", key=key, now=lambda: 1e9) as store:
            scoped = store.scope_to_source("registry x")
            await scoped.add_remote_result(package, promised=True, persist=persist)
            other = store.scope_to_source("registry y")
            hits += [await package_store.find(zh) is not None for package_store in (scoped, other)]
        async with PackageStore(tmp_path / "cache", key=key, now=lambda: 1e9) as store:
            hits.append(await store.find(zh) is not None)
        async with FreshPackageStore(tmp_path / "cache", key=key, now=lambda: 1e9) as store:
            hits.append(await store.find(zh) is not None)
            await store.add_remote_result(package, promised=True, persist=persist)
            hits.append(await store.find(zh) is not None)
        async with PackageStore(None, now=lambda: 1e9) as store:
            await store.add_remote_result(package, promised=False, persist=persist)
            hits.append(await store.find(zh) is not None)
        return hits

    # Results are per source, a fresh store ignores earlier runs, and a result with no published checksum is not cached.
    assert asyncio.run(check_cache()) == [True, False, persist, False, True, False]
    for is_local in (True, False):
        client = Client(work=hash_batch, workers={"tcp://a"})

        async def build(client: Client = client, here: bool = is_local) -> ClusterPackages:
            return ClusterPackages(client, HTTP, TASKS, WorkerSlots(client, client.workers), is_local=here)

        assert asyncio.run(build()).lasting is is_local
