"""Route requests from in-process commands straight to the test servers, bypassing sockets."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass

import httpx
import pytest

from lockwarden.core.http.transport.connections import open_client
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.demo.world import Response
from servers.https import Broken, HttpsServer
from servers.journal import Request
from servers.proxy import Proxy, is_one_of

_PIECE = 64 * 1024


@dataclass(frozen=True, kw_only=True)
class Way:
    """A test proxy, the server behind it and the CA that clients must trust."""

    proxy: Proxy
    server: HttpsServer
    ca_file: str

    def is_used(self, settings: HttpSettings) -> bool:
        """Return whether these settings use this proxy and CA for every host."""
        plain = not (settings.ca_folders or settings.client_certificate or settings.proxies.get("no"))
        return plain and settings.ca_file == self.ca_file and settings.proxies.get("https") == self.proxy.url


_WAYS: list[Way] = []


@contextlib.contextmanager
def known(way: Way) -> Iterator[None]:
    """Let in-process commands bypass sockets on this route."""
    _WAYS.append(way)
    try:
        yield
    finally:
        _WAYS.remove(way)


@contextlib.contextmanager
def without_connections() -> Iterator[None]:
    """Call the test server directly for clients whose settings match a registered route.

    TLS, proxying and HTTP parsing dominate a command's run time, and are covered by their own tests and by subprocess
    runs. Non-default settings, unproxied hosts and truncated or malformed responses still use real connections.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("lockwarden.core.http.client.open_client", _open)
        yield


@contextlib.contextmanager
def over_connections() -> Iterator[None]:
    """Disable the socket bypass for the duration of the block."""
    saved = _WAYS[:]
    _WAYS.clear()
    try:
        yield
    finally:
        _WAYS[:] = saved


def _open(settings: HttpSettings, transport: httpx.AsyncBaseTransport | None) -> httpx.AsyncClient:
    route = next((route for route in _WAYS if route.is_used(settings)), None)
    if transport is not None or route is None:
        return open_client(settings, transport)
    return open_client(settings, _OnTheWay(route, settings))


class _OnTheWay(httpx.AsyncBaseTransport):
    def __init__(self, way: Way, settings: HttpSettings) -> None:
        self._way = way
        self._settings = settings
        self._connected: httpx.AsyncClient | None = None

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        url, server = request.url, self._way.server
        if url.scheme != "https" or url.port is not None or not is_one_of(url.host, self._way.proxy.hosts):
            return await self._over_a_connection(request)
        await asyncio.sleep(0)
        received = Request(
            scheme="https",
            method=request.method,
            host=url.host.lower(),
            path=url.raw_path.decode("ascii"),
            headers={name.lower(): value for name, value in request.headers.items()},
        )
        response = server.answer(received)
        if isinstance(response, Broken) or not _is_plain(response):
            server.prepare(received, response)
            return await self._over_a_connection(request)
        body = b"" if request.method == "HEAD" else response.body
        return httpx.Response(response.status, headers=list(response.headers_with_length), stream=_Pieces(body))

    async def _over_a_connection(self, request: httpx.Request) -> httpx.Response:
        if self._connected is None:
            self._connected = open_client(self._settings, None)
        return await self._connected.send(request, stream=True)

    async def aclose(self) -> None:
        if self._connected is not None:
            await self._connected.aclose()


def _is_plain(answer: Response) -> bool:
    """Return whether a real connection would deliver the response unchanged."""
    headers = {name.lower(): value for name, value in answer.headers_with_length}
    return (
        headers.get("content-length") == str(len(answer.body))
        and "transfer-encoding" not in headers
        and answer.status >= 200
        and (answer.status not in {204, 304} or not answer.body)
        and all(f"{name}{value}".isascii() and f"{name}{value}".isprintable() for name, value in answer.headers)
        and all(name == name.strip() and value == value.strip() for name, value in answer.headers)
    )


class _Pieces(httpx.AsyncByteStream):
    def __init__(self, body: bytes) -> None:
        self._body = body

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for start in range(0, len(self._body), _PIECE):
            yield self._body[start : start + _PIECE]
