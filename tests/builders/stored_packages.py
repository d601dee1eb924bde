"""A sample package and helpers for adding packages to a store."""

import asyncio
import hashlib
import time
from collections.abc import AsyncIterator, Callable, Coroutine
from pathlib import Path

from builders.zips import Zip, plain
from lockwarden.core.sources.cache.local_packages import StoredPackage, StoreLimits
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.values.hashes import Hash

PACKAGE = Zip(entries=plain()).bytes()
EXAMPLE_H1 = Hash("h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE=")


def zh(data: bytes) -> Hash:
    return Hash(f"zh:{hashlib.sha256(data).hexdigest()}")


async def stream_chunks(data: bytes, size: int = 100) -> AsyncIterator[bytes]:
    for start in range(0, len(data), size):
        yield data[start : start + size]


def run[T](work: Coroutine[None, None, T]) -> T:
    return asyncio.run(work)


async def receive(
    store: PackageStore,
    chunks: AsyncIterator[bytes],
    *,
    declared_size: int | None,
    on_bytes: Callable[[int], None] = lambda _: None,
) -> StoredPackage:
    """Add a package to the store in a single download attempt."""
    with store.receive() as download:
        await download.add(chunks, declared_size=declared_size, on_bytes=on_bytes)
        return await download.finish()


async def store_packages(
    directory: Path | None, *packages: bytes, limits: StoreLimits | None = None
) -> list[StoredPackage]:
    async with PackageStore(directory, limits=limits, now=time.time) as store:
        return [await receive(store, stream_chunks(data), declared_size=len(data)) for data in packages]


def files(directory: Path) -> set[str]:
    return {path.name for path in directory.rglob("*") if not path.is_dir()}
