"""The real HTTP client with its real limits, against scripted hosts on a simulated clock."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import nullcontext
from typing import Any, Self, cast

import httpx

from fakes.simulated_loop import SimulatedLoop
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.sources.http.signed_links import Relist
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import SourceError, Stage

Serve = Callable[[httpx.Request], Awaitable[httpx.Response]]
MIB = 1024 * 1024
FOREVER = 10**6
LATENCY = 0.05


def now() -> float:
    return asyncio.get_running_loop().time()


def send_slowly(*parts: tuple[float, int], status: int = 200, headers: dict[str, str] | None = None) -> httpx.Response:
    """Each part of the body is a pause in seconds, followed by a number of bytes."""

    async def body() -> AsyncIterator[bytes]:
        for seconds, size in parts:
            await asyncio.sleep(seconds)
            yield bytes(size)

    return httpx.Response(status, headers=headers, content=body())


class _CountingStore:
    """Counts a package's bytes. It skips the writing and hashing that these tests do not need."""

    size = 0
    zh = "zh"
    facts = None

    def receive(self, **_: Any) -> nullcontext[Self]:
        return nullcontext(self)

    def restart(self) -> None:
        self.size = 0

    async def add(self, chunks: AsyncIterator[bytes], **_: Any) -> None:
        async for chunk in chunks:
            self.size += len(chunk)

    async def finish(self) -> Self:
        return self


class SimulatedNetwork:
    def __init__(self, serve: Serve) -> None:
        self.requests: list[httpx.Request] = []
        self.seconds = 0.0
        self._serve = serve
        self._jobs = asyncio.Semaphore(8)
        self.client = HttpClient(HttpSettings(), now=now, transport=httpx.MockTransport(self._respond))
        asyncio.run(self.client.__aenter__())

    async def _respond(self, request: httpx.Request) -> httpx.Response:
        self.requests.append(request)
        await asyncio.sleep(LATENCY)
        return await self._serve(request)

    async def download(self, url: str, relist: Relist | None = None) -> int:
        """Return the package's size."""
        store = cast("PackageStore", _CountingStore())
        async with self._jobs:
            return (await download(self.client, url, store, relist=relist, promised=lambda _: True)).size

    async def get(self, url: str, relist: Relist | None = None) -> int:
        """Return the document's status."""
        return (await self.client.get_document(url, stage=Stage.INDEX, limit=MIB, relist=relist)).status

    def run(self, requests: Iterable[Awaitable[object]]) -> list[Any]:
        """Run the requests concurrently, and return their results or errors."""

        async def catch(request: Awaitable[object]) -> object:
            try:
                return await request
            except (SourceError, TimeoutError) as error:
                return error

        async def run_all() -> list[object]:
            results = await asyncio.gather(*map(catch, requests))
            self.seconds = now()
            await self.client.__aexit__()
            return results

        with asyncio.Runner(loop_factory=SimulatedLoop) as runner:
            return runner.run(run_all())


class ConnectionLimit:
    """Refuses requests like nginx's `limit_conn`. A package takes 100 seconds."""

    def __init__(self, limit: int, *, has_scanner: bool = False) -> None:
        self.limit = limit
        self.peak = 0
        self._has_scanner = has_scanner
        self._ends: list[float] = []

    @property
    def is_full(self) -> bool:
        self._ends = [end for end in self._ends if end > now()]
        return len(self._ends) >= self.limit

    async def __call__(self, request: httpx.Request) -> httpx.Response:
        if self.is_full:
            return httpx.Response(503)
        if not request.url.path.endswith(".zip"):
            return httpx.Response(200)
        self._ends.append(now() + 100)
        self.peak = max(self.peak, len(self._ends))
        if self._has_scanner:
            await asyncio.sleep(100)
            return send_slowly((0, 7))
        return send_slowly((100, 7))
