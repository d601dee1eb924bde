"""An in-process httpx transport for the simulated servers. It uses no sockets or DNS."""

import asyncio
from collections.abc import AsyncIterator
from typing import Final

import httpx

from lockwarden.demo.world import World

_CHUNK: Final = 16 * 1024


class WorldTransport(httpx.AsyncBaseTransport):
    """Serves httpx requests from `world`.

    Waits `latency` seconds before each response and chunk to make progress visible. Raises httpx.ConnectError for
    unknown hosts and plain HTTP.
    """

    def __init__(self, world: World, *, latency: float = 0.0) -> None:
        self._world = world
        self._latency = latency

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        host = request.url.host
        if request.url.scheme != "https" or request.url.port not in {None, 443}:
            raise httpx.ConnectError("the demo only supports HTTPS on port 443", request=request)
        if host not in self._world.hosts:
            raise httpx.ConnectError(f"host {host} does not exist in the demo", request=request)
        await asyncio.sleep(self._latency)
        response = self._world.respond(host, request.url.raw_path.decode("ascii"))
        if request.method not in {"GET", "HEAD"}:
            return httpx.Response(405, headers={"Allow": "GET, HEAD"}, stream=_Chunks(b"", 0.0))
        body = b"" if request.method == "HEAD" else response.body
        stream = _Chunks(body, self._latency)
        return httpx.Response(response.status, headers=list(response.headers_with_length), stream=stream)


class _Chunks(httpx.AsyncByteStream):
    """Streams a body with a pause between chunks."""

    def __init__(self, body: bytes, pause: float) -> None:
        self._body = body
        self._pause = pause

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for start in range(0, len(self._body), _CHUNK):
            await asyncio.sleep(self._pause if start else 0.0)
            yield self._body[start : start + _CHUNK]
