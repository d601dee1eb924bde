"""One HTTP/1.1 connection, direct or through a proxy. h11 parses and validates every message.

Requests have no body. All failures are httpx exceptions, with the system's or h11's exception as their cause.
"""

import asyncio
import base64
import contextlib
import ssl
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Final

import h11
import httpx

from lockwarden.core.http.transport.dns import DnsResolver, connect_to_any
from lockwarden.core.http.transport.proxies import get_port
from lockwarden.core.http.transport.streams import Stream, TcpStream, TlsStream

_MAX_HEADER_SIZE: Final = 100 * 1024
_HEADER_READ_SIZE: Final = 64 * 1024
_BODY_READ_SIZE: Final = 1024 * 1024
"""Large, because the cost per chunk dominates a fast download."""

Headers = Sequence[tuple[bytes, bytes]]
Timeouts = Mapping[str, float | None]
"""Seconds for each `connect` step, `write` and `read`, as in httpx."""


class Connection:
    """Sends one request at a time."""

    def __init__(self, stream: Stream, *, forwarding_proxy: httpx.Proxy | None = None) -> None:
        """`forwarding_proxy` is set if `stream` ends at a proxy that forwards plain HTTP requests."""
        self._stream = stream
        self._forwarding_proxy = forwarding_proxy
        self._protocol = h11.Connection(h11.CLIENT, max_incomplete_event_size=_MAX_HEADER_SIZE)

    async def send(self, request: httpx.Request, timeouts: Timeouts) -> h11.Response:
        """Send a request and return the response's status and headers."""
        url, headers, target = request.url, request.headers.raw, request.url.raw_path
        if self._forwarding_proxy is not None:
            target = b"%b://%b%b" % (url.raw_scheme, url.netloc, url.raw_path)
            headers = [*_build_proxy_headers(self._forwarding_proxy), *headers]
        return await self._exchange(request.method, target, headers, timeouts)

    async def open_tunnel(self, url: httpx.URL, proxy: httpx.Proxy, timeouts: Timeouts) -> None:
        """Ask the proxy at the other end to relay this connection's stream to the URL's host."""
        host = b"[%b]" % url.raw_host if b":" in url.raw_host else url.raw_host
        target = b"%b:%d" % (host, get_port(url))
        headers = [(b"Host", target), (b"Accept", b"*/*"), *_build_proxy_headers(proxy)]
        response = await self._exchange("CONNECT", target, headers, timeouts)
        if not httpx.codes.is_success(response.status_code):
            raise httpx.ProxyError(f"{response.status_code} {response.reason.decode('ascii', 'ignore')}")

    async def iter_body(self, timeouts: Timeouts) -> AsyncIterator[bytes]:
        while isinstance(event := await self._receive(_BODY_READ_SIZE, timeouts), h11.Data):
            yield bytes(event.data)

    def is_reusable(self) -> bool:
        """Return whether the last response was read in full, and the server has neither closed nor sent more since."""
        is_complete = self._protocol.our_state is h11.DONE and self._protocol.their_state is h11.DONE
        # Surplus bytes would be mistaken for the response to the next request.
        surplus, _ = self._protocol.trailing_data
        return is_complete and not surplus and not self._stream.is_readable()

    def close(self) -> None:
        self._stream.close()

    async def _exchange(self, method: str, target: bytes, headers: Headers, timeouts: Timeouts) -> h11.Response:
        if self._protocol.our_state is h11.DONE:
            self._protocol.start_next_cycle()
        try:
            data = self._protocol.send(h11.Request(method=method, target=target, headers=list(headers)))
            data += self._protocol.send(h11.EndOfMessage())
        except h11.LocalProtocolError as error:
            raise httpx.LocalProtocolError(str(error)) from error
        # A server that has closed the connection may have sent the reason first, so read in any case.
        with contextlib.suppress(httpx.WriteError):
            async with _limit(timeouts.get("write"), httpx.WriteTimeout, httpx.WriteError):
                await self._stream.write(data)
        while True:
            event = await self._receive(_HEADER_READ_SIZE, timeouts)
            if isinstance(event, h11.Response):  # anything else is an informational response
                return event

    async def _receive(self, read_size: int, timeouts: Timeouts) -> object:
        """Return h11's next event, reading from the stream as needed."""
        while True:
            try:
                event = self._protocol.next_event()
            except h11.RemoteProtocolError as error:
                raise httpx.RemoteProtocolError(str(error)) from error
            if event is not h11.NEED_DATA:
                return event
            async with _limit(timeouts.get("read"), httpx.ReadTimeout, httpx.ReadError):
                data = await self._stream.read(read_size)
            if not data and self._protocol.their_state is h11.SEND_RESPONSE:
                raise httpx.RemoteProtocolError("the server closed the connection without a response")
            self._protocol.receive_data(data)


class Connector:
    """Opens connections, all through one proxy or all directly."""

    def __init__(self, context: ssl.SSLContext, proxy: httpx.Proxy | None) -> None:
        self._context = context
        self._proxy = proxy
        self._resolver = DnsResolver()

    async def connect(self, url: httpx.URL, timeouts: Timeouts) -> Connection:
        """Open a connection for requests to the URL's scheme, host and port."""
        proxy = self._proxy
        first_hop = url if proxy is None else proxy.url
        stream: Stream = await self._connect_tcp(first_hop, timeouts)
        try:
            if first_hop.scheme == "https":
                stream = await self._start_tls(stream, first_hop, timeouts)
            if proxy is None:
                return Connection(stream)
            if url.scheme == "http":
                return Connection(stream, forwarding_proxy=proxy)
            await Connection(stream).open_tunnel(url, proxy, timeouts)
            return Connection(await self._start_tls(stream, url, timeouts))
        except BaseException:
            stream.close()
            raise

    async def _connect_tcp(self, url: httpx.URL, timeouts: Timeouts) -> TcpStream:
        async with _limit(timeouts.get("connect"), httpx.ConnectTimeout, httpx.ConnectError):
            addresses = await self._resolver.resolve(url.raw_host.decode("ascii"))
        async with _limit(timeouts.get("connect"), httpx.ConnectTimeout, httpx.ConnectError):
            return await connect_to_any(addresses, lambda address: TcpStream.connect(address, get_port(url)), _discard)

    async def _start_tls(self, stream: Stream, url: httpx.URL, timeouts: Timeouts) -> TlsStream:
        async with _limit(timeouts.get("connect"), httpx.ConnectTimeout, httpx.ConnectError):
            encrypted = TlsStream(stream, self._context, url.raw_host.decode("ascii"))
            await encrypted.handshake()
        return encrypted


async def _discard(stream: TcpStream) -> None:
    stream.close()


def _build_proxy_headers(proxy: httpx.Proxy) -> Headers:
    if proxy.raw_auth is None:
        return []
    return [(b"Proxy-Authorization", b"Basic " + base64.b64encode(b":".join(proxy.raw_auth)))]


@contextlib.asynccontextmanager
async def _limit(
    seconds: float | None, on_timeout: type[httpx.TransportError], on_error: type[httpx.TransportError]
) -> AsyncIterator[None]:
    """Limit the duration of a stream operation, and convert its failure to an httpx exception."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError as error:
        raise on_timeout(str(error)) from error
    except OSError as error:
        raise on_error(str(error)) from error
