"""Opens the connections that HTTP goes over: trusted certificates, proxies, no cookies, a limit on their number."""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import contextmanager
from http.cookiejar import CookieJar, DefaultCookiePolicy
from types import TracebackType
from typing import Final, Self

import httpcore
import httpx

from lockwarden.core.http.transport.client_certificates import load_client_certificate
from lockwarden.core.http.transport.proxies import bypasses_proxy, select_proxy
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.http.transport.streams import WideReads
from lockwarden.core.http.transport.tls import tls_context

_IDLE_SECONDS: Final = 5.0
"""How long a connection that nobody uses is kept."""


class PooledTransport(httpx.AsyncBaseTransport):
    """HTTP/1.1 over TLS with keep-alive; a pool of connections to any number of hosts."""

    def __init__(
        self, context: ssl.SSLContext, *, connections: int, idle: int, proxy: httpx.Proxy | None = None
    ) -> None:
        """`connections` in all at the same time, of which `idle` are kept for later requests."""
        self._pool = httpcore.AsyncConnectionPool(
            ssl_context=context,
            proxy=None if proxy is None else _convert_proxy(proxy, context),
            max_connections=connections,
            max_keepalive_connections=idle,
            keepalive_expiry=_IDLE_SECONDS,
            network_backend=WideReads(),
        )

    async def __aenter__(self) -> Self:
        await self._pool.__aenter__()
        return self

    async def __aexit__(
        self,
        exc_type: type[BaseException] | None = None,
        exc_value: BaseException | None = None,
        traceback: TracebackType | None = None,
    ) -> None:
        with _as_httpx():
            await self._pool.__aexit__(exc_type, exc_value, traceback)

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request. Raises httpx's exceptions, each with httpcore's as its cause."""
        url = request.url
        asked = httpcore.Request(
            method=request.method,
            url=httpcore.URL(scheme=url.raw_scheme, host=url.raw_host, port=url.port, target=url.raw_path),
            headers=request.headers.raw,
            content=request.stream,
            extensions=request.extensions,
        )
        with _as_httpx():
            answer = await self._pool.handle_async_request(asked)
        return httpx.Response(answer.status, headers=answer.headers, stream=_Body(answer), extensions=answer.extensions)

    async def aclose(self) -> None:
        """Close all connections."""
        await self._pool.aclose()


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
        """Close all connections."""
        for transport in (self._direct, *self._proxied.values()):
            await transport.aclose()


def _convert_proxy(proxy: httpx.Proxy, context: ssl.SSLContext) -> httpcore.Proxy:
    url = proxy.url
    return httpcore.Proxy(
        httpcore.URL(scheme=url.raw_scheme, host=url.raw_host, port=url.port, target=url.raw_path),
        auth=proxy.raw_auth,
        ssl_context=context if url.scheme == "https" else None,
    )


class _Body(httpx.AsyncByteStream):
    def __init__(self, answer: httpcore.Response) -> None:
        self._answer = answer

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with _as_httpx():
            async for piece in self._answer.aiter_stream():
                yield piece

    async def aclose(self) -> None:
        with _as_httpx():
            await self._answer.aclose()


@contextmanager
def _as_httpx() -> Iterator[None]:
    """httpcore's exceptions as those of the same name that httpx has."""
    try:
        yield
    except Exception as error:  # httpcore gives its errors no class of their own; all others go on as they are
        for kind in type(error).__mro__:
            if kind.__module__.startswith("httpcore") and (known := getattr(httpx, kind.__name__, None)):
                raise known(str(error)) from error
        raise


_CONNECTIONS: Final = 100
"""Open at the same time, to all hosts together."""
_IDLE: Final = 50


def open_client(settings: HttpSettings, transport: httpx.AsyncBaseTransport | None) -> httpx.AsyncClient:
    """A client for one audit; whoever opens it closes it. With `transport` nothing leaves the process.

    Without one, the settings' proxies count, but never for this machine itself, as for the clients. Raises
    InputError when a proxy variable, the trusted certificates or the client certificate cannot be used.
    """
    headers = {"User-Agent": settings.user_agent, "Accept-Encoding": "gzip"}
    cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))  # keeps none
    if transport is not None:
        return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
    verify = tls_context(ca_file=settings.ca_file, ca_folders=settings.ca_folders)
    load_client_certificate(verify, certificate=settings.client_certificate, key=settings.client_key)
    # HTTP_PROXY is irrelevant, even if invalid, unless plain HTTP is allowed for some host.
    schemes = ("https", "http") if settings.insecure_http_hosts else ("https",)
    proxied = {
        scheme: PooledTransport(verify, connections=_CONNECTIONS, idle=_IDLE, proxy=proxy)
        for scheme in schemes
        if (proxy := select_proxy(settings.proxies, scheme)) is not None
    }
    direct = PooledTransport(verify, connections=_CONNECTIONS, idle=_IDLE)
    transport = ProxyRouter(direct, proxied, settings.proxies) if proxied else direct
    return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
