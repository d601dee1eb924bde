"""Connection pools, with TLS and proxy configuration."""

import asyncio
import ssl
import time
from collections.abc import AsyncIterator, Callable, Mapping
from functools import partial
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Final, NamedTuple

import httpx

from lockwarden.core.http.transport.client_certificates import load_client_certificate
from lockwarden.core.http.transport.http1 import Connection, Connector, Timeouts
from lockwarden.core.http.transport.proxies import bypasses_proxy, get_port, select_proxy
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.http.transport.tls import create_tls_context

_IDLE_SECONDS: Final = 5.0

_Origin = tuple[str, bytes, int]
"""A scheme, host and port."""


class _IdleConnection(NamedTuple):
    connection: Connection
    origin: _Origin
    expires_at: float


class PooledTransport(httpx.AsyncBaseTransport):
    """A pool of HTTP/1.1 keep-alive connections to any number of hosts.

    httpx's own transport, httpcore, polls all of its sockets twice per request and is slow to import.
    """

    def __init__(
        self, context: ssl.SSLContext, *, connections: int, idle: int, proxy: httpx.Proxy | None = None
    ) -> None:
        """Allow `connections` in use at once. Up to `idle` others may stay open for reuse."""
        self._connector = Connector(context, proxy)
        self._slots = asyncio.Semaphore(connections)
        self._max_idle = idle
        self._idle: list[_IdleConnection] = []
        """Oldest first."""

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request without a body. The response occupies a connection until it is closed."""
        url, timeouts = request.url, request.extensions.get("timeout", {})
        origin = url.scheme, url.raw_host, get_port(url)
        await self._slots.acquire()
        connection = None
        try:
            connection = self._take_idle(origin) or await self._connector.connect(url, timeouts)
            head = await connection.send(request, timeouts)
        except BaseException:
            self._release(connection, origin)
            raise
        body = _Body(connection, timeouts, on_close=partial(self._release, connection, origin))
        return httpx.Response(head.status_code, headers=head.headers.raw_items(), stream=body)

    def _take_idle(self, origin: _Origin) -> Connection | None:
        """Return the origin's most recently used connection that is still open."""
        for idle in reversed([idle for idle in self._idle if idle.origin == origin]):
            self._idle.remove(idle)
            if time.monotonic() < idle.expires_at and idle.connection.is_reusable():
                return idle.connection
            idle.connection.close()
        return None

    def _release(self, connection: Connection | None, origin: _Origin) -> None:
        self._slots.release()
        if connection is None:
            return
        if not connection.is_reusable():
            connection.close()
            return
        self._idle.append(_IdleConnection(connection, origin, time.monotonic() + _IDLE_SECONDS))
        self._close_surplus()

    def _close_surplus(self) -> None:
        while len(self._idle) > self._max_idle:
            self._idle.pop(0).connection.close()

    async def aclose(self) -> None:
        """Close the idle connections now, and the others when their responses are closed."""
        self._max_idle = 0
        self._close_surplus()


class ProxyRouter(httpx.AsyncBaseTransport):
    """Sends each request through the proxy for its scheme, unless its host bypasses the proxy."""

    def __init__(
        self, direct: PooledTransport, proxied: Mapping[str, PooledTransport], proxies: Mapping[str, str]
    ) -> None:
        self._direct = direct
        self._proxied = proxied
        self._proxies = proxies

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request. Raises httpx's exceptions."""
        transport = self._proxied.get(request.url.scheme)
        if transport is None or bypasses_proxy(self._proxies, request.url):
            transport = self._direct
        return await transport.handle_async_request(request)

    async def aclose(self) -> None:
        for transport in (self._direct, *self._proxied.values()):
            await transport.aclose()


class _Body(httpx.AsyncByteStream):
    def __init__(self, connection: Connection, timeouts: Timeouts, *, on_close: Callable[[], None]) -> None:
        self._connection = connection
        self._timeouts = timeouts
        self._on_close = on_close

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self._connection.iter_body(self._timeouts)

    async def aclose(self) -> None:
        """httpx calls this exactly once."""
        self._on_close()


_MAX_CONNECTIONS: Final = 100
"""Across all hosts."""
_MAX_IDLE_CONNECTIONS: Final = 50


def open_client(settings: HttpSettings, transport: httpx.AsyncBaseTransport | None) -> httpx.AsyncClient:
    """Create an httpx client, which the caller must close. `transport` replaces the network.

    As in Terraform, proxies are not used for loopback. Raises InputError for an invalid proxy variable, CA certificate
    or client certificate.
    """
    headers = {"User-Agent": settings.user_agent, "Accept-Encoding": "gzip"}
    cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))  # rejects all cookies
    if transport is not None:
        return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
    verify = create_tls_context(ca_file=settings.ca_file, ca_directories=settings.ca_folders)
    load_client_certificate(verify, certificate=settings.client_certificate, key=settings.client_key)
    verify.set_alpn_protocols(["http/1.1"])
    # HTTP_PROXY is irrelevant, even if invalid, unless plain HTTP is allowed for some host.
    schemes = ("https", "http") if settings.insecure_http_hosts else ("https",)
    proxied = {
        scheme: PooledTransport(verify, connections=_MAX_CONNECTIONS, idle=_MAX_IDLE_CONNECTIONS, proxy=proxy)
        for scheme in schemes
        if (proxy := select_proxy(settings.proxies, scheme)) is not None
    }
    direct = PooledTransport(verify, connections=_MAX_CONNECTIONS, idle=_MAX_IDLE_CONNECTIONS)
    transport = ProxyRouter(direct, proxied, settings.proxies) if proxied else direct
    return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
