"""Tests for resuming interrupted downloads without mixing bytes from different packages."""

import hashlib
import time
from dataclasses import replace
from pathlib import Path

import pytest
from builders.registry_metadata import reference_h1
from builders.zips import Zip, plain
from contract.faulty_server import End, Reply
from contract.http_world import Run, World

from lockwarden.core.sources.cache.local_packages import StoredPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError
from lockwarden.core.values.hashes import Hash

PACKAGE = Zip(entries=plain()).bytes()
HALF = len(PACKAGE) // 2
OTHER = bytes(len(PACKAGE))
TAG = '"a1"'
WHOLE = Reply(headers={"ETag": TAG, "Content-Type": "application/zip"}, body=PACKAGE)
BROKEN = replace(WHOLE, body=PACKAGE[:HALF], length=len(PACKAGE), end=End.CLOSE)


def zh(data: bytes) -> Hash:
    return Hash(f"zh:{hashlib.sha256(data).hexdigest()}")


def partial_reply(data: bytes = PACKAGE, *, tag: str = TAG, content_range: str = "", start: int = HALF) -> Reply:
    header = content_range or f"bytes {start}-{len(data) - 1}/{len(data)}"
    return Reply(status=206, headers={"ETag": tag, "Content-Range": header}, body=data[start:])


async def fetch(world: World, directory: Path, *replies: Reply, expected: Hash | None = None) -> StoredPackage:
    async with PackageStore(directory, now=time.time) as store:
        return await download(world.client, world.server.on("/a.zip", *replies), store, expected=expected)


def ranges(world: World) -> list[tuple[str | None, str | None]]:
    return [(request.headers.get("range"), request.headers.get("if-range")) for request in world.server.requests]


@pytest.mark.parametrize("end", [End.CLOSE, End.RESET, End.STALL])
def test_interrupted_download_resumes(end: End, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, replace(BROKEN, end=end), partial_reply(), expected=zh(PACKAGE))
        assert package.zh == zh(PACKAGE)
        assert package.facts is not None
        (_, second) = ranges(world)
        assert second[1] == TAG
        assert second[0] == f"bytes={HALF}-"

    run(scenario, package_start=2.0, package_stall=2.0)


def test_download_resumes_repeatedly(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        remainder = partial_reply()
        broken = replace(remainder, body=remainder.body[:10], length=len(remainder.body), end=End.CLOSE)
        package = await fetch(world, tmp_path, BROKEN, broken, partial_reply(start=HALF + 10), expected=zh(PACKAGE))
        assert package.zh == zh(PACKAGE)
        assert [headers[0] for headers in ranges(world)] == [None, f"bytes={HALF}-", f"bytes={HALF + 10}-"]

    run(scenario)


@pytest.mark.parametrize("tag", ["", 'W/"a1"', "a1", '"a\tb"'])
def test_download_restarts_without_strong_etag(tag: str, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, replace(BROKEN, headers={"ETag": tag} if tag else {}), WHOLE)
        assert package.zh == zh(PACKAGE)
        assert ranges(world) == [(None, None), (None, None)]

    run(scenario)


def test_download_restarts_without_content_length(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        broken = replace(WHOLE, body=PACKAGE[:HALF], chunked=True, end=End.CLOSE)
        assert (await fetch(world, tmp_path, broken, WHOLE)).zh == zh(PACKAGE)
        assert ranges(world) == [(None, None), (None, None)]

    run(scenario)


def test_changed_package_replaces_partial_download(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, BROKEN, replace(WHOLE, headers={"ETag": '"b2"'}, body=OTHER))
        assert package.zh == zh(OTHER)

    run(scenario)


@pytest.mark.parametrize(
    "reply",
    [
        partial_reply(tag='"b2"'),
        partial_reply(tag=""),
        partial_reply(content_range=f"bytes 0-{len(PACKAGE) - 1}/{len(PACKAGE)}"),
        partial_reply(content_range=f"bytes {HALF}-{len(PACKAGE)}/{len(PACKAGE) + 1}"),
        partial_reply(content_range=f"bytes {HALF}-{len(PACKAGE) - 1}/*"),
        partial_reply(content_range="none"),
        replace(partial_reply(), body=b"short"),
        Reply(status=416),
    ],
)
def test_invalid_range_response_restarts_download(reply: Reply, run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, BROKEN, reply, WHOLE)
        assert package.zh == zh(PACKAGE)
        assert [headers[0] for headers in ranges(world)] == [None, f"bytes={HALF}-", None]

    run(scenario)


def test_range_from_different_url_is_not_appended(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/first.zip", BROKEN)
        world.server.on("/second.zip", partial_reply(OTHER), replace(WHOLE, body=OTHER))
        to_first, to_second = (Reply(status=302, headers={"Location": f"/{name}.zip"}) for name in ("first", "second"))
        package = await fetch(world, tmp_path, to_first, to_second)
        assert package.zh == zh(OTHER)

    run(scenario)


def test_resumed_download_with_wrong_hash_restarts(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, BROKEN, partial_reply(OTHER), WHOLE, expected=zh(PACKAGE))
        assert package.zh == zh(PACKAGE)
        assert [headers[0] for headers in ranges(world)] == [None, f"bytes={HALF}-", None]

    run(scenario)


@pytest.mark.parametrize("listed", ["nothing", "zh", "h1"])
def test_resumed_download_restarts_unless_hash_is_listed(listed: str, run: Run, tmp_path: Path) -> None:
    h1 = Hash(reference_h1({entry.raw_name.decode(): entry.content for entry in plain()}))
    promised = {"nothing": frozenset[Hash](), "zh": frozenset({zh(PACKAGE)}), "h1": frozenset({h1})}[listed]

    async def scenario(world: World) -> None:
        url = world.server.on("/a.zip", BROKEN, partial_reply(OTHER), WHOLE)
        async with PackageStore(tmp_path, now=time.time) as store:
            mixed = await download(world.client, url, store, promised=promised.__contains__)
        assert mixed.zh == zh(PACKAGE)
        assert [headers[0] for headers in ranges(world)] == [None, f"bytes={HALF}-", None]
        world.server.requests.clear()
        url = world.server.on("/a.zip", BROKEN, partial_reply(), WHOLE)
        async with PackageStore(tmp_path, now=time.time) as store:
            assert (await download(world.client, url, store, promised=promised.__contains__)).zh == zh(PACKAGE)
        assert len(world.server.requests) == (3 if listed == "nothing" else 2)

    run(scenario)


def test_uninterrupted_mismatch_is_not_retried(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        package = await fetch(world, tmp_path, replace(WHOLE, body=OTHER), expected=zh(PACKAGE))
        assert package.zh == zh(OTHER)
        assert len(world.server.requests) == 1

    run(scenario)


def test_exhausted_retries_leave_no_files(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        with pytest.raises((NoAnswerError, BadAnswerError), match="2 attempts"):
            await fetch(world, tmp_path, BROKEN, Reply(status=416))
        assert [path for path in tmp_path.rglob("*") if not path.is_dir()] == []

    run(scenario, package_retries=1)


def test_unsolicited_partial_response_is_rejected(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        with pytest.raises(BadAnswerError, match="206"):
            await fetch(world, tmp_path, partial_reply(start=0))

    run(scenario)


def test_connection_is_released_before_package_inspection(run: Run, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a.zip", WHOLE)

        class ReentrantStore(PackageStore):
            async def keep(self, arriving: object, size: int, **kwargs: object) -> StoredPackage:
                async with world.stream_package(url) as other:  # deadlocks if the slot is still in use
                    assert other.status == 200
                return await super().keep(arriving, size, **kwargs)  # type: ignore[arg-type]  # forwards its arguments

        async with ReentrantStore(tmp_path, now=time.time) as store:
            assert (await download(world.client, url, store)).zh == zh(PACKAGE)

    run(scenario, packages_per_host=1)
