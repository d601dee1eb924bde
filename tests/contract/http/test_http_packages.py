"""Tests for downloading packages from a faulty server into the package store."""

import asyncio
import gzip
import hashlib
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import TypeGuard

import httpx
import pytest
from builders.zips import Entry, Zip, plain
from contract.faulty_server import End, Reply
from contract.http_world import Run, World

from lockwarden.core.authentication.evidence.events import BytesArrived, RequestEnded, RequestSent
from lockwarden.core.sources.cache.local_packages import StoredPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.hashes import Hash, zh_of_digest

NOISE = Entry(name="noise", content=hashlib.shake_256(b"seed").digest(300_000))
PACKAGE = Zip(entries=plain(NOISE)).bytes()
ZIP = Reply(headers={"Content-Type": "application/zip"}, body=PACKAGE)
HALF = len(PACKAGE) // 2


@asynccontextmanager
async def open_store(directory: Path) -> AsyncIterator[PackageStore]:
    async with PackageStore(directory, now=time.time) as store:
        yield store


async def fetch(world: World, directory: Path, url: str, received: list[int] | None = None) -> StoredPackage:
    async with PackageStore(directory, now=time.time) as store:
        return await download(
            world.client,
            url,
            store,
            on_bytes=(received if received is not None else []).append,
            promised=frozenset({zh_of_digest(hashlib.sha256(PACKAGE).digest())}).__contains__,
        )


async def expect_fetch_error(world: World, directory: Path, url: str) -> SourceError:
    with pytest.raises((NoAnswerError, BadAnswerError)) as caught:
        await fetch(world, directory, url)
    assert caught.value.stage is Stage.PACKAGE
    assert [path for path in directory.rglob("*") if not path.is_dir()] == []
    return caught.value


def test_package_is_downloaded_hashed_and_stored(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        received: list[int] = []
        package = await fetch(world, tmp_path, world.server.on("/a.zip", ZIP), received)
        assert (package.zh.value, package.size) == (hashlib.sha256(PACKAGE).hexdigest(), len(PACKAGE))
        assert package.facts is not None
        assert package.facts.members == 3
        assert received == sorted(received)
        assert received[-1] == len(PACKAGE)
        (request,) = world.server.requests
        assert request.authorization is None
        assert request.headers["accept-encoding"] == "identity"

    run(scenario, credentials=lambda host: "s3cret")


@pytest.mark.parametrize(
    "reply",
    [
        replace(ZIP, chunked=True),
        replace(ZIP, length=-1, end=End.CLOSE),
        Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(PACKAGE)),
        Reply(headers={"Content-Encoding": "identity"}, body=PACKAGE),
        Reply(headers={"Content-Encoding": "aws-chunked"}, body=PACKAGE),
        Reply(headers={"Content-Encoding": "gzip\r\nContent-Encoding: identity"}, body=gzip.compress(PACKAGE)),
        replace(ZIP, headers={"Content-Length": "7"}, chunked=True),
        replace(ZIP, body=PACKAGE + b"more", length=len(PACKAGE), end=End.CLOSE),
    ],
    ids=[
        "chunked",
        "until the end",
        "gzip",
        "identity",
        "an encoding that nobody undoes",
        "gzip and another header",
        "chunked with a length",
        "more than announced",
    ],
)
def test_hash_is_independent_of_transfer_encoding(reply: Reply, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, world.server.on("/a.zip", reply))
        assert package.zh.value == hashlib.sha256(PACKAGE).hexdigest()

    run(scenario)


@pytest.mark.parametrize("first", [Reply(status=503), Reply(status=429), Reply(raw=b"", end=End.RESET)])
def test_failure_before_body_is_retried(first: Reply, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, world.server.on("/a.zip", first, first, ZIP))
        assert package.size == len(PACKAGE)
        assert world.waits == [1.0, 2.0]
        assert all(event.stage is Stage.PACKAGE for event in world.retries)

    run(scenario)


def test_each_attempt_emits_progress_events(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        cut = replace(ZIP, body=PACKAGE[:HALF], length=len(PACKAGE), end=End.CLOSE)
        await fetch(world, tmp_path, world.server.on("/a.zip", Reply(status=503), cut, ZIP) + "?token=s3cret")
        sent = [event for event in world.events if isinstance(event, RequestSent)]
        ended = [event.number for event in world.events if isinstance(event, RequestEnded)]
        assert [event.number for event in sent] == ended == [1, 2, 3]
        assert {(event.host, event.stage) for event in sent} == {(world.retries[0].host, Stage.PACKAGE)}
        assert "s3cret" not in str(world.events)
        progress = {
            number: [(event.received, event.total) for event in world.events if _is_progress_for(event, number)]
            for number in ended
        }
        assert progress[1] == []
        assert progress[2][-1] == (HALF, len(PACKAGE))
        assert progress[3][-1] == (len(PACKAGE), len(PACKAGE))
        assert progress[3] == sorted(progress[3])

    run(scenario)


def _is_progress_for(event: object, number: int) -> TypeGuard[BytesArrived]:
    return isinstance(event, BytesArrived) and event.number == number


@pytest.mark.parametrize("end", [End.RESET, End.CLOSE])
def test_interrupted_download_restarts(end: End, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        cut = replace(ZIP, body=PACKAGE[:HALF], length=len(PACKAGE), end=end)
        package = await fetch(world, tmp_path, world.server.on("/a.zip", cut, ZIP))
        assert package.zh.value == hashlib.sha256(PACKAGE).hexdigest()
        assert world.waits == [1.0]
        assert [path.name for path in (tmp_path / "packages").iterdir()] == [f"{package.zh.value}.zip"]

    run(scenario)


FAILING: dict[str, tuple[Reply, type[SourceError], str, int]] = {
    "always busy": (Reply(status=503), NoAnswerError, "http-status", 3),
    "always reset": (Reply(raw=b"", end=End.RESET), NoAnswerError, "connection-reset", 3),
    "always reset half-way": (replace(ZIP, length=10**6, end=End.RESET), NoAnswerError, "connection-reset", 3),
    "always cut": (replace(ZIP, length=10**6, end=End.CLOSE), BadAnswerError, "short-body", 3),
    "cut gzip": (
        Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(PACKAGE)[:-20]),
        BadAnswerError,
        "short-body",
        3,
    ),
    "not there": (Reply(status=404), BadAnswerError, "http-status", 1),
    "gone": (Reply(status=410), BadAnswerError, "http-status", 1),
    "a part": (replace(ZIP, status=206), BadAnswerError, "http-status", 1),
    "created": (replace(ZIP, status=201), BadAnswerError, "http-status", 1),
    "unauthorised": (Reply(status=401), NoAnswerError, "http-status", 1),
    "forbidden": (Reply(status=403), NoAnswerError, "http-status", 1),
    "not implemented": (Reply(status=501), NoAnswerError, "http-status", 1),
    "to plain http": (
        Reply(status=302, headers={"Location": "http://localhost/a.zip"}),
        NoAnswerError,
        "redirect-refused",
        1,
    ),
    "in a circle": (Reply(status=302, headers={"Location": "/a.zip"}), NoAnswerError, "too-many-redirects", 10),
}


@pytest.mark.parametrize("name", FAILING)
def test_failed_download_raises_and_leaves_no_files(name: str, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        reply, kind, code, requests = FAILING[name]
        error = await expect_fetch_error(world, tmp_path, world.server.on("/a.zip", reply) + "?signature=s3cret")
        assert (type(error), error.code, len(world.server.requests)) == (kind, code, requests)
        assert "s3cret" not in error.message
        assert ("(3 attempts)" in error.message) == (requests == 3)
        if code == "http-status":
            location = f"localhost:{world.server.port}" if requests == 3 else world.server.url("/a.zip")
            assert f"{location} " in error.message
            assert f" {reply.status} " in error.message

    run(scenario)


def test_html_page_is_hashed_and_flagged(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        page = Reply(headers={"Content-Type": "text/html"}, body=b"<!doctype html>Sign in")
        package = await fetch(world, tmp_path, world.server.on("/a.zip", page))
        assert package.zh.value == hashlib.sha256(b"<!doctype html>Sign in").hexdigest()
        assert package.archive_error is not None
        assert package.archive_error.code == "html"

    run(scenario)


@pytest.mark.parametrize(
    "reply", [Reply(raw=b"", end=End.STALL), replace(ZIP, body=PACKAGE[:HALF], length=len(PACKAGE), end=End.STALL)]
)
def test_stalled_download_times_out(reply: Reply, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        error = await expect_fetch_error(world, tmp_path, world.server.on("/a.zip", reply))
        assert (type(error), error.code, world.waits) == (NoAnswerError, "timeout", [1.0])

    run(scenario, package_start=0.4, package_stall=0.4, package_retries=1)


def test_total_timeout_is_not_retried(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        error = await expect_fetch_error(world, tmp_path, world.server.on("/a.zip", Reply(length=10**6, end=End.DRIP)))
        assert (type(error), error.code, world.waits) == (NoAnswerError, "too-slow", [])
        assert "within 0.3 seconds" in error.message

    run(scenario, package_timeout=0.3)


@pytest.mark.parametrize(
    "reply",
    [
        Reply(length=10**6, end=End.DRIP),
        Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(PACKAGE)[:4], length=10**6, end=End.STALL),
    ],
)
def test_download_below_minimum_rate_fails_after_its_retries(reply: Reply, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        error = await expect_fetch_error(world, tmp_path, world.server.on("/a.zip", reply))
        assert isinstance(error, NoAnswerError)
        assert (error.code, world.waits) == ("too-slow", [1.0, 2.0])
        assert "100000 bytes in 0.3 seconds" in error.message

    run(scenario, package_start=0.3, package_window=0.3, package_least=100_000)


def test_package_with_unexpected_hash_is_not_cached(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a.zip", ZIP)
        other = Hash(f"zh:{'0' * 64}")
        async with PackageStore(tmp_path, now=time.time) as store:
            assert (await download(world.client, url, store)).zh == (
                await download(world.client, url, store, expected=other)
            ).zh
            assert [*(tmp_path / "packages").iterdir()] == []
            cached = await download(world.client, url, store, expected=zh_of_digest(hashlib.sha256(PACKAGE).digest()))
            assert [*(tmp_path / "packages").iterdir()] == [cached.path]

    run(scenario)


def test_decompressed_size_is_limited_to_listed_size(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        packed = Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(PACKAGE))
        url = world.server.on("/a.zip", packed)
        async with PackageStore(tmp_path, now=time.time) as store:
            assert (await download(world.client, url, store, promised_size=len(PACKAGE))).size == len(PACKAGE)
            with pytest.raises(BadAnswerError, match=f"more than {len(PACKAGE) - 1} bytes") as caught:
                await download(world.client, url, store, promised_size=len(PACKAGE) - 1)
        assert caught.value.code == "long-body"

    run(scenario)


def test_trickling_headers_time_out(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        error = await expect_fetch_error(world, tmp_path, world.server.on("/a.zip", Reply(raw=b"HTTP", end=End.DRIP)))
        assert (type(error), error.code) == (NoAnswerError, "timeout")

    run(scenario, package_start=0.5, package_retries=0)


def test_cancellation_cleans_up_and_frees_slot(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        started = asyncio.Event()
        slow = world.server.on("/slow.zip", replace(ZIP, length=10**6, end=End.STALL))
        async with PackageStore(tmp_path, now=time.time) as store:
            task = asyncio.ensure_future(download(world.client, slow, store, on_bytes=lambda _: started.set()))
            await started.wait()
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
            assert list((tmp_path / "packages").iterdir()) == []
            assert (await download(world.client, world.server.on("/a.zip", ZIP), store)).size == len(PACKAGE)

    run(scenario, packages_per_host=1)


def test_stream_exposes_status_size_and_redirects(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b.zip", ZIP)
        url = world.server.on("/a.zip", Reply(status=503), Reply(status=302, headers={"Location": "/b.zip?s=1"}))
        async with world.stream_package(url) as stream:
            assert (stream.status, stream.declared_size, stream.content_type) == (200, len(PACKAGE), "application/zip")
            assert (stream.url, stream.redirects) == (world.server.url("/b.zip"), (url,))
            assert b"".join([chunk async for chunk in stream.chunks]) == PACKAGE

    run(scenario)


def test_abandoned_stream_releases_connection(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a.zip", ZIP)
        for _ in range(3):
            async with world.stream_package(url) as stream:
                assert await anext(stream.chunks)
        assert len(world.server.requests) == 3

    run(scenario, packages_per_host=1)


def test_package_downloads_do_not_block_documents(run: Run) -> None:
    async def scenario(world: World) -> None:
        slow = world.server.on("/slow.zip", replace(ZIP, length=10**6, end=End.STALL))
        async with world.stream_package(slow):
            assert (await world.get(world.server.on("/a", ZIP), limit=10**6)).status == 200

    run(scenario, packages_per_host=1, documents_per_host=1)


def test_headers_are_not_looked_up_individually(run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each lookup scans all headers, so thousands of headers would take quadratic time."""
    looked_up: list[str] = []
    original = httpx.Headers.__getitem__

    def record_lookup(headers: httpx.Headers, name: str) -> str:
        looked_up.append(name)
        return original(headers, name)

    async def scenario(world: World) -> None:
        monkeypatch.setattr(httpx.Headers, "__getitem__", record_lookup)
        many = {f"Many-{number}": "" for number in range(2_000)}
        url = world.server.on("/many.zip", replace(ZIP, headers={**ZIP.headers, **many}))
        assert (await fetch(world, tmp_path, url)).size == len(PACKAGE)
        assert (await world.get(world.server.on("/many", Reply(headers=many)))).headers["many-1999"] == ""

    run(scenario)
    assert not [name for name in looked_up if name.lower().startswith("many-")]
