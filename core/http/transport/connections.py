"""Connection pools, with TLS and proxy configuration."""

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
from lockwarden.core.http.transport.streams import BufferedTlsBackend
from lockwarden.core.http.transport.tls import create_tls_context

_IDLE_SECONDS: Final = 5.0


class PooledTransport(httpx.AsyncBaseTransport):
    """A pool of HTTP/1.1 keep-alive connections to any number of hosts."""

    def __init__(
        self, context: ssl.SSLContext, *, connections: int, idle: int, proxy: httpx.Proxy | None = None
    ) -> None:
        """Allow `connections` in total, of which `idle` may stay open for reuse."""
        self._pool = httpcore.AsyncConnectionPool(
            ssl_context=context,
            proxy=None if proxy is None else _convert_proxy(proxy, context),
            max_connections=connections,
            max_keepalive_connections=idle,
            keepalive_expiry=_IDLE_SECONDS,
            network_backend=BufferedTlsBackend(),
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
        with _map_exceptions():
            await self._pool.__aexit__(exc_type, exc_value, traceback)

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
        with _map_exceptions():
            response = await self._pool.handle_async_request(core_request)
        return httpx.Response(
            response.status, headers=response.headers, stream=_Body(response), extensions=response.extensions
        )

    async def aclose(self) -> None:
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
    def __init__(self, response: httpcore.Response) -> None:
        self._response = response

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with _map_exceptions():
            async for chunk in self._response.aiter_stream():
                yield chunk

    async def aclose(self) -> None:
        with _map_exceptions():
            await self._response.aclose()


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
