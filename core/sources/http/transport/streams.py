"""An httpcore backend that reads several TLS records at once, for faster downloads.

The default backend passes each 16 KiB record through every layer separately. This one uses httpcore for TCP and the
`ssl` module for TLS. The SSL context still decides which certificates are trusted.
"""

import asyncio
import ssl
from collections.abc import Iterable
from typing import Any, Final

import httpcore

from lockwarden.core.sources.http.transport.dns import DnsResolver, connect_to_any

_SOCKET_READ_SIZE: Final = 256 * 1024
_RECORD_SIZE: Final = 16 * 1024
_LARGE_RESPONSE_SIZE: Final = 1024 * 1024


class BufferedTlsBackend(httpcore.AsyncNetworkBackend):
    """Opens TCP connections whose TLS reads several records at once."""

    def __init__(self, network: httpcore.AsyncNetworkBackend | None = None) -> None:
        """`network` replaces httpcore's default TCP backend."""
        self._network = network or httpcore.AnyIOBackend()
        self._resolver = DnsResolver()

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        """Open a TCP connection that can be upgraded to TLS."""
        try:
            async with asyncio.timeout(timeout):
                addresses = await self._resolver.resolve(host)
        except TimeoutError as error:
            raise httpcore.ConnectTimeout(str(error)) from error
        except OSError as error:
            raise httpcore.ConnectError(str(error)) from error
        stream = await connect_to_any(
            addresses,
            lambda address: self._network.connect_tcp(address, port, timeout, local_address, socket_options),
            lambda unused: unused.aclose(),
        )
        return _PlainStream(stream)

    async def connect_unix_socket(
        self, path: str, timeout: float | None = None, socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None
    ) -> httpcore.AsyncNetworkStream:
        return await self._network.connect_unix_socket(path, timeout, socket_options)

    async def sleep(self, seconds: float) -> None:
        await self._network.sleep(seconds)


class _PlainStream(httpcore.AsyncNetworkStream):
    """Wraps an httpcore stream to replace its `start_tls`."""

    def __init__(self, stream: httpcore.AsyncNetworkStream) -> None:
        self._stream = stream

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return await self._stream.read(max_bytes, timeout)

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        await self._stream.write(buffer, timeout)

    async def aclose(self) -> None:
        await self._stream.aclose()

    async def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> httpcore.AsyncNetworkStream:
        stream = _TlsStream(self, ssl_context, server_hostname)
        try:
            await stream.do_handshake(timeout)
        except BaseException:  # includes cancellation, since the pool does not own the connection yet
            await self.aclose()
            raise
        return stream

    def get_extra_info(self, info: str) -> Any:
        return self._stream.get_extra_info(info)


class _TlsStream(_PlainStream):
    """TLS over another connection."""

    def __init__(self, stream: httpcore.AsyncNetworkStream, context: ssl.SSLContext, name: str | None) -> None:
        super().__init__(stream)
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._ssl = context.wrap_bio(self._incoming, self._outgoing, server_hostname=name)
        self._response_size = 0

    async def do_handshake(self, timeout: float | None) -> None:
        """Perform the TLS handshake. `timeout` applies to each step."""
        while True:
            try:
                self._ssl.do_handshake()
            except ssl.SSLWantReadError:
                await self._flush(timeout)
                await self._feed(timeout)
            except ssl.SSLError as error:
                raise httpcore.ConnectError(str(error)) from error
            else:
                await self._flush(timeout)
                return

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        """Read decrypted data. In a large response, return all that has arrived, even if it exceeds `max_bytes`.

        httpcore always asks for 64 KiB but accepts more, and its cost per chunk dominates a fast download.
        """
        if self._incoming.pending or self._ssl.pending():
            await asyncio.sleep(0)  # a buffered read never blocks, so let other tasks run first
        chunks: list[bytes] = []
        remaining = max_bytes if self._response_size < _LARGE_RESPONSE_SIZE else _LARGE_RESPONSE_SIZE
        while remaining:
            try:
                chunk = self._ssl.read(min(remaining, _RECORD_SIZE))
            except ssl.SSLWantReadError:
                if chunks:
                    break
                await self._flush(timeout)
                await self._feed(timeout)
                continue
            except ssl.SSLEOFError, ssl.SSLZeroReturnError:
                break  # the HTTP layer detects truncation
            except ssl.SSLError as error:
                raise httpcore.ReadError(str(error)) from error
            if not chunk:
                break
            chunks.append(chunk)
            remaining -= len(chunk)
        data = b"".join(chunks)
        self._response_size += len(data)
        return data

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        self._response_size = 0
        try:
            self._ssl.write(buffer)
        except ssl.SSLError as error:
            raise httpcore.WriteError(str(error)) from error
        await self._flush(timeout)

    def get_extra_info(self, info: str) -> Any:
        return self._ssl if info == "ssl_object" else super().get_extra_info(info)

    async def _flush(self, timeout: float | None) -> None:
        if self._outgoing.pending:
            await self._stream.write(self._outgoing.read(), timeout)

    async def _feed(self, timeout: float | None) -> None:
        data = await self._stream.read(_SOCKET_READ_SIZE, timeout)
        if data:
            self._incoming.write(data)
        else:
            self._incoming.write_eof()
