"""Inspection of packages that are already on disk, including concurrent modification and errors."""

import asyncio
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from builders.stored_packages import EXAMPLE_H1, PACKAGE, files, receive, run, store_packages, stream_chunks, zh
from builders.zips import Entry, Zip, plain

from lockwarden.core.sources.cache.local_packages import LocalPackageReader, StoredPackage, StoreLimits
from lockwarden.core.sources.cache.maintenance import clear_packages
from lockwarden.core.sources.cache.package_files import OpenFile
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, InputError, NoAnswerError, Stage

TAMPERED = Zip(entries=plain(Entry(name="planted", content=b"A" * 4096))).bytes()
ORIGINAL = Zip(entries=plain(Entry(name="planted", content=b"B" * 4096))).bytes()
"""Both archives have the same length, so one can overwrite the other in place."""


@contextmanager
def overwrite_after_hashing(path: Path, content: bytes) -> Iterator[None]:
    """Simulate another process overwriting the file between hashing and inspection."""
    inspect_copy = LocalPackageReader.inspect_copy

    def overwrite_and_inspect(self: LocalPackageReader, *args: Any) -> StoredPackage:
        status = path.stat()
        with path.open("r+b") as file:
            file.write(content)
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
        return inspect_copy(self, *args)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(LocalPackageReader, "inspect_copy", overwrite_and_inspect)
        yield


def test_local_package_is_inspected_from_hashed_bytes(tmp_path: Path) -> None:
    mirror = tmp_path / "mirror.zip"
    mirror.write_bytes(ORIGINAL)

    async def inspect() -> StoredPackage:
        async with PackageStore(tmp_path / "cache", now=time.time) as store:
            with overwrite_after_hashing(mirror, TAMPERED):
                return await store.inspect_path(mirror)

    async def inspect_unmodified(path: Path) -> StoredPackage:
        async with PackageStore(None, now=time.time) as store:
            return await store.inspect_path(path)

    (tmp_path / "friendly.zip").write_bytes(ORIGINAL)
    package, expected = run(inspect()), run(inspect_unmodified(tmp_path / "friendly.zip"))
    assert mirror.read_bytes() == TAMPERED
    assert (package.zh, package.facts) == (zh(ORIGINAL), expected.facts)


def test_cached_package_is_inspected_from_hashed_bytes(tmp_path: Path) -> None:
    (cached,) = run(store_packages(tmp_path, ORIGINAL))

    async def find() -> InspectedPackage | None:
        async with PackageStore(tmp_path, now=time.time) as store:
            with overwrite_after_hashing(cached.path, TAMPERED):
                return await store.find(zh(ORIGINAL))

    package = run(find())
    assert package is not None
    assert package.facts == cached.facts
    assert cached.path.read_bytes() == TAMPERED


def test_change_during_read_is_detected_despite_restored_mtime(tmp_path: Path) -> None:
    path = tmp_path / "a.zip"
    path.write_bytes(ORIGINAL)
    before = path.stat()
    calls: list[int] = []

    def modify_file() -> bool:
        calls.append(1)
        while path.stat().st_ctime_ns == before.st_ctime_ns:  # ctime has coarse resolution
            path.write_bytes(TAMPERED)
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
        return False

    with OpenFile(path, follow=True) as file, pytest.raises(ArchiveError, match="changed") as caught:
        file.copy(tmp_path, 10**6, modify_file)
    assert caught.value.code == "changed"
    assert calls == [1]


@pytest.mark.parametrize("kind", ["a link", "another user's"])
def test_symlinked_or_foreign_cache_directory_is_rejected(kind: str, tmp_path: Path) -> None:
    packages = tmp_path / "packages"
    if kind == "a link":
        (tmp_path / "elsewhere").mkdir()
        packages.symlink_to("elsewhere")
    elif os.getuid() == 0:
        packages.mkdir()
        os.chown(packages, 65534, 65534)
    else:
        pytest.skip("only the superuser can give a folder away")
    with pytest.raises(InputError, match="another user"):
        run(store_packages(tmp_path, PACKAGE))


def test_local_package_is_not_added_to_cache(tmp_path: Path) -> None:
    mirror = tmp_path / "mirror"
    mirror.mkdir()
    (mirror / "real.zip").write_bytes(PACKAGE)
    (mirror / "link.zip").symlink_to("real.zip")

    async def inspect() -> StoredPackage:
        async with PackageStore(tmp_path / "cache", now=time.time) as store:
            return await store.inspect_path(mirror / "link.zip")

    package = run(inspect())
    assert (package.zh, package.size, package.path) == (zh(PACKAGE), len(PACKAGE), mirror / "link.zip")
    assert package.facts is not None
    assert package.facts.h1_archive == EXAMPLE_H1
    assert files(tmp_path / "cache") == set()


def test_inspection_of_large_file_can_be_cancelled(tmp_path: Path) -> None:
    with (tmp_path / "large.zip").open("wb") as file:
        file.truncate(3 * 1024**3)

    async def inspect() -> None:
        async with PackageStore(None, now=time.time) as store:
            task = asyncio.ensure_future(store.inspect_path(tmp_path / "large.zip"))
            await asyncio.sleep(0)
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task

    run(inspect())


def test_unusable_local_package_raises_specific_error(tmp_path: Path) -> None:
    (tmp_path / "a.zip").write_bytes(PACKAGE)

    async def inspect(path: Path) -> None:
        async with PackageStore(None, limits=StoreLimits(package=100), now=time.time) as store:
            await store.inspect_path(path)

    with pytest.raises(BadAnswerError) as large:
        run(inspect(tmp_path / "a.zip"))
    assert (large.value.code, large.value.stage) == ("package-too-large", Stage.FOLDER)
    with pytest.raises(BadAnswerError) as directory:
        run(inspect(tmp_path))
    assert (directory.value.code, directory.value.stage) == ("package-not-a-file", Stage.FOLDER)
    with pytest.raises(NoAnswerError) as missing:
        run(inspect(tmp_path / "b.zip"))
    assert (missing.value.code, missing.value.stage) == ("package-unreadable", Stage.FOLDER)


def test_file_in_place_of_cache_directory_raises_input_error(tmp_path: Path) -> None:
    (tmp_path / "cache").touch()
    with pytest.raises(InputError, match="package cache"):
        run(store_packages(tmp_path / "cache"))


def test_unwritable_cache_raises_store_failed(tmp_path: Path) -> None:
    async def download() -> None:
        async with PackageStore(tmp_path, now=time.time) as store:
            (tmp_path / "packages").rmdir()
            (tmp_path / "packages").touch()
            await receive(store, stream_chunks(PACKAGE), declared_size=None)

    with pytest.raises(NoAnswerError) as caught:
        run(download())
    assert caught.value.code == "store-failed"


@pytest.mark.parametrize("clear", [clear_packages, shutil.rmtree])
def test_packages_are_hashed_while_another_job_clears_the_cache(tmp_path: Path, clear) -> None:
    cache, local = tmp_path / "cache", tmp_path / "local.zip"
    local.write_bytes(PACKAGE)

    async def hash_packages() -> list[StoredPackage]:
        async with PackageStore(cache, now=time.time) as store:
            chunks = stream_chunks(PACKAGE, len(PACKAGE))
            running = await receive(store, chunks, declared_size=None, on_bytes=lambda _: clear(cache))
            assert await store.read(running.zh, lambda *_: True) is None
            clear(cache)
            later = await receive(store, stream_chunks(PACKAGE), declared_size=None)
            clear(cache)
            return [running, later, await store.inspect_path(local)]

    for package in run(hash_packages()):
        assert package.facts is not None
        assert (package.zh, package.facts.h1_archive) == (zh(PACKAGE), EXAMPLE_H1)


def test_unusable_temporary_directory_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "gone"))
    with pytest.raises(InputError) as caught:
        run(store_packages(None))
    assert str(tmp_path / "gone") in caught.value.message
