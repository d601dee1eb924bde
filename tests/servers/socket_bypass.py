"""Route requests from in-process commands straight to the test servers, bypassing sockets."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass

import httpx
import pytest

from lockwarden.core.sources.http.transport.connections import TlsContexts, open_client
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.demo.world import Response
from servers.https import ConnectionFault, HttpsServer
from servers.journal import Request
from servers.proxy import Proxy, matches_host

_CHUNK_SIZE = 64 * 1024


@dataclass(frozen=True, kw_only=True)
class ServerRoute:
    """A test proxy, the server behind it and the CA that clients must trust."""

    proxy: Proxy
    server: HttpsServer
    ca_file: str

    def matches(self, settings: HttpSettings) -> bool:
        """Return whether these settings use this proxy and CA for every host."""
        plain = not (settings.ca_folders or settings.client_certificate or settings.proxies.get("no"))
        return plain and settings.ca_file == self.ca_file and settings.proxies.get("https") == self.proxy.url


_ROUTES: list[ServerRoute] = []


@contextlib.contextmanager
def register_route(route: ServerRoute) -> Iterator[None]:
    """Let in-process commands bypass sockets on this route."""
    _ROUTES.append(route)
    try:
        yield
    finally:
        _ROUTES.remove(route)


@contextlib.contextmanager
def bypass_sockets() -> Iterator[None]:
    """Call the test server directly for clients whose settings match a registered route.

    TLS, proxying and HTTP parsing dominate a command's run time, and are covered by their own tests and by subprocess
    runs. Non-default settings, unproxied hosts and truncated or malformed responses still use real connections.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("lockwarden.core.sources.http.client.open_client", _open)
        yield


@contextlib.contextmanager
def use_real_connections() -> Iterator[None]:
    """Disable the socket bypass for the duration of the block."""
    saved = _ROUTES[:]
    _ROUTES.clear()
    try:
        yield
    finally:
        _ROUTES[:] = saved


def _open(
    settings: HttpSettings, transport: httpx.AsyncBaseTransport | None, contexts: TlsContexts | None
) -> httpx.AsyncClient:
    route = next((route for route in _ROUTES if route.matches(settings)), None)
    if transport is not None or route is None:
        return open_client(settings, transport, contexts)
    return open_client(settings, _DirectTransport(route, settings))


class _DirectTransport(httpx.AsyncBaseTransport):
    def __init__(self, route: ServerRoute, settings: HttpSettings) -> None:
        self._route = route
        self._settings = settings
        self._client: httpx.AsyncClient | None = None

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        url, server = request.url, self._route.server
        if url.scheme != "https" or url.port is not None or not matches_host(url.host, self._route.proxy.hosts):
            return await self._send_over_socket(request)
        await asyncio.sleep(0)
        received = Request(
            scheme="https",
            method=request.method,
            host=url.host.lower(),
            path=url.raw_path.decode("ascii"),
            headers={name.lower(): value for name, value in request.headers.items()},
        )
        response = server.answer(received)
        if isinstance(response, ConnectionFault) or not _is_well_formed(response):
            server.prepare(received, response)
            return await self._send_over_socket(request)
        body = b"" if request.method == "HEAD" else response.body
        return httpx.Response(response.status, headers=list(response.headers_with_length), stream=_ChunkedStream(body))

    async def _send_over_socket(self, request: httpx.Request) -> httpx.Response:
        if self._client is None:
            self._client = open_client(self._settings, None)
        return await self._client.send(request, stream=True)

    async def aclose(self) -> None:
        if self._client is not None:
            await self._client.aclose()


def _is_well_formed(response: Response) -> bool:
    """Return whether a real connection would deliver the response unchanged."""
    headers = {name.lower(): value for name, value in response.headers_with_length}
    return (
        headers.get("content-length") == str(len(response.body))
        and "transfer-encoding" not in headers
        and response.status >= 200
        and (response.status not in {204, 304} or not response.body)
        and all(f"{name}{value}".isascii() and f"{name}{value}".isprintable() for name, value in response.headers)
        and all(name == name.strip() and value == value.strip() for name, value in response.headers)
    )


class _ChunkedStream(httpx.AsyncByteStream):
    def __init__(self, body: bytes) -> None:
        self._body = body

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for start in range(0, len(self._body), _CHUNK_SIZE):
            yield self._body[start : start + _CHUNK_SIZE]
