"""Connection pools, with TLS and proxy configuration."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Any, Final

import httpcore
import httpx

from lockwarden.core.sources.http.transport.client_certificates import load_client_certificate
from lockwarden.core.sources.http.transport.proxies import SOCKS_SCHEMES, bypasses_proxy, select_proxy
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.http.transport.streams import BufferedTlsBackend
from lockwarden.core.sources.http.transport.tls import create_tls_context

SETUP_TIMEOUT: Final = "setup_timeout"
"""A request extension: the seconds allowed before the request is sent, including a proxy's tunnel and TLS."""
_IDLE_SECONDS: Final = 5.0


_Origin = tuple[bytes, bytes, int | None]
"""A scheme, host and port."""


class PooledTransport(httpx.AsyncBaseTransport):
    """A pool of HTTP/1.1 keep-alive connections to any number of hosts.

    An httpcore pool polls every one of its sockets whenever a request starts or ends. Requests therefore queue here,
    and each borrows an httpcore pool with a single connection, which still handles proxies and reconnects.
    """

    def __init__(
        self, context: ssl.SSLContext, *, connections: int, idle: int, proxy: httpx.Proxy | None = None
    ) -> None:
        """Allow `connections` in use at once. Up to `idle` others may stay open for reuse."""
        backend = BufferedTlsBackend()
        http_proxy = None
        if proxy is not None and proxy.url.scheme in SOCKS_SCHEMES:
            from lockwarden.core.sources.http.transport.socks import SocksBackend

            backend = SocksBackend(proxy)
        elif proxy is not None:
            http_proxy = _convert_proxy(proxy, context)
        self._create_pool = partial(
            httpcore.AsyncConnectionPool,
            ssl_context=context,
            proxy=http_proxy,
            max_connections=1,
            keepalive_expiry=_IDLE_SECONDS,
            network_backend=backend,
        )
        self._slots = asyncio.Semaphore(connections)
        self._max_idle = idle
        self._idle: dict[httpcore.AsyncConnectionPool, _Origin] = {}
        """From the least to the most recently used."""
        self._busy: dict[httpcore.AsyncConnectionPool, _Origin] = {}

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request. Raises httpx's exceptions, each with httpcore's as its cause."""
        url = request.url
        core_request = httpcore.Request(
            method=request.method,
            url=httpcore.URL(scheme=url.raw_scheme, host=url.raw_host, port=url.port, target=url.raw_path),
            headers=request.headers.raw,
            content=request.stream,
            extensions=request.extensions,
        )
        pool = await self._borrow((url.raw_scheme, url.raw_host, url.port))
        try:
            with _map_exceptions():
                response = await _send(pool, core_request)
        except BaseException:
            await self._discard(pool)
            raise
        body = _Body(response, on_close=partial(self._release, pool))
        return httpx.Response(response.status, headers=response.headers, stream=body, extensions=response.extensions)

    async def _borrow(self, origin: _Origin) -> httpcore.AsyncConnectionPool:
        """Wait for a free slot. Return the origin's most recently used connection, or a new one."""
        while len(self._idle) > self._max_idle:
            oldest = next(iter(self._idle))
            del self._idle[oldest]
            await oldest.aclose()
        await self._slots.acquire()
        reusable = (pool for pool, pool_origin in reversed(self._idle.items()) if pool_origin == origin)
        pool = next(reusable, None) or self._create_pool()
        self._idle.pop(pool, None)
        self._busy[pool] = origin
        return pool

    def _release(self, pool: httpcore.AsyncConnectionPool) -> None:
        self._idle[pool] = self._busy.pop(pool)
        self._slots.release()

    async def _discard(self, pool: httpcore.AsyncConnectionPool) -> None:
        """Close a connection whose request failed. httpcore never frees a proxy's tunnel after a failed handshake."""
        del self._busy[pool]
        self._slots.release()
        await pool.aclose()

    async def aclose(self) -> None:
        for pool in (*self._idle, *self._busy):
            await pool.aclose()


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


async def _send(pool: httpcore.AsyncConnectionPool, request: httpcore.Request) -> httpcore.Response:
    """Send a request. Raises TimeoutError if it exceeds its `SETUP_TIMEOUT`."""
    if SETUP_TIMEOUT not in request.extensions:
        return await pool.handle_async_request(request)
    async with asyncio.timeout(request.extensions[SETUP_TIMEOUT]) as timeout:

        async def end_setup(event: str, details: Mapping[str, Any]) -> None:
            is_sent = event == "http11.send_request_headers.started" and details["request"].method != b"CONNECT"
            if is_sent and not timeout.expired():
                timeout.reschedule(None)

        request.extensions = {**request.extensions, "trace": end_setup}
        return await pool.handle_async_request(request)


def _convert_proxy(proxy: httpx.Proxy, context: ssl.SSLContext) -> httpcore.Proxy:
    url = proxy.url
    return httpcore.Proxy(
        httpcore.URL(scheme=url.raw_scheme, host=url.raw_host, port=url.port, target=url.raw_path),
        auth=proxy.raw_auth,
        ssl_context=context if url.scheme == "https" else None,
    )


class _Body(httpx.AsyncByteStream):
    def __init__(self, response: httpcore.Response, *, on_close: Callable[[], None]) -> None:
        self._response = response
        self._on_close = on_close

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with _map_exceptions():
            async for chunk in self._response.aiter_stream():
                yield chunk

    async def aclose(self) -> None:
        """Close the response. httpx calls this only once."""
        try:
            with _map_exceptions():
                await self._response.aclose()
        finally:
            self._on_close()


@contextmanager
def _map_exceptions() -> Iterator[None]:
    """Convert httpcore exceptions to the httpx exceptions of the same name."""
    try:
        yield
    except Exception as error:  # httpcore's errors have no common base class
        for error_type in type(error).__mro__:
            if error_type.__module__.startswith("httpcore") and (
                mapped_type := getattr(httpx, error_type.__name__, None)
            ):
                raise mapped_type(str(error)) from error
        raise


_MAX_CONNECTIONS: Final = 100
"""Across all hosts."""
_MAX_IDLE_CONNECTIONS: Final = 50


class TlsContexts:
    """Lets the audits of one command load the trusted certificates once, which takes 50 ms for a system's store."""

    def __init__(self) -> None:
        self._by_files: dict[tuple[str, ...], ssl.SSLContext] = {}

    def get(self, settings: HttpSettings) -> ssl.SSLContext:
        files = settings.ca_file, settings.ca_folders, settings.client_certificate, settings.client_key
        if files not in self._by_files:
            context = create_tls_context(ca_file=settings.ca_file, ca_directories=settings.ca_folders)
            load_client_certificate(context, certificate=settings.client_certificate, key=settings.client_key)
            self._by_files[files] = context
        return self._by_files[files]


def open_client(
    settings: HttpSettings, transport: httpx.AsyncBaseTransport | None, contexts: TlsContexts | None = None
) -> httpx.AsyncClient:
    """Create an httpx client, which the caller must close. `transport` replaces the network.

    As in Terraform, proxies are not used for loopback. Raises InputError for an invalid proxy variable, CA certificate
    or client certificate.
    """
    headers = {"User-Agent": settings.user_agent, "Accept-Encoding": "gzip"}
    cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))  # rejects all cookies
    if transport is not None:
        return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
    verify = (contexts or TlsContexts()).get(settings)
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
