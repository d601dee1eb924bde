"""TCP and TLS byte streams on asyncio sockets. They raise OSError, and leave timeouts to the caller.

TLS uses the `ssl` module directly, so that one read can return many records. The SSL context decides which certificates
are trusted.
"""

import asyncio
import select
import socket
import ssl
from typing import Final, Protocol, Self

_SOCKET_READ_SIZE: Final = 256 * 1024
_RECORD_SIZE: Final = 16 * 1024


class Stream(Protocol):
    async def read(self, max_bytes: int) -> bytes:
        """Return up to `max_bytes`, or nothing at the end of the stream. Always lets other tasks run."""

    async def write(self, data: bytes) -> None:
        """Send all of `data`."""

    def is_readable(self) -> bool:
        """Return whether data or the end of the stream is waiting."""

    def close(self) -> None:
        """Close the stream. No read or write may be in progress."""


class TcpStream:
    def __init__(self, connection: socket.socket) -> None:
        self._socket = connection

    @classmethod
    async def connect(cls, address: str, port: int) -> Self:
        """Connect to an IP address."""
        connection = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
        try:
            connection.setblocking(False)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            await asyncio.get_running_loop().sock_connect(connection, (address, port))
        except BaseException:
            connection.close()
            raise
        return cls(connection)

    async def read(self, max_bytes: int) -> bytes:
        data = await asyncio.get_running_loop().sock_recv(self._socket, max_bytes)
        # `sock_recv` does not suspend while data is waiting, so a fast server could starve other tasks and timeouts.
        await asyncio.sleep(0)
        return data

    async def write(self, data: bytes) -> None:
        await asyncio.get_running_loop().sock_sendall(self._socket, data)

    def is_readable(self) -> bool:
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return bool(poll.poll(0))

    def close(self) -> None:
        self._socket.close()


class TlsStream:
    """TLS over another stream. Call `handshake` first."""

    def __init__(self, stream: Stream, context: ssl.SSLContext, hostname: str) -> None:
        """The server's certificate must be valid for `hostname`."""
        self._stream = stream
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._ssl = context.wrap_bio(self._incoming, self._outgoing, server_hostname=hostname)

    async def handshake(self) -> None:
        while True:
            try:
                self._ssl.do_handshake()
            except ssl.SSLWantReadError:
                await self._flush()
                await self._feed()
            else:
                await self._flush()
                return

    async def read(self, max_bytes: int) -> bytes:
        if self._has_buffered_data():
            await asyncio.sleep(0)  # a buffered read never blocks, so let other tasks run first
        chunks: list[bytes] = []
        remaining = max_bytes
        while remaining:
            try:
                chunk = self._ssl.read(min(remaining, _RECORD_SIZE))
            except ssl.SSLWantReadError:
                if chunks:
                    break
                await self._flush()
                await self._feed()
                continue
            except (ssl.SSLEOFError, ssl.SSLZeroReturnError):
                break  # the HTTP layer detects truncation
            if not chunk:
                break
            chunks.append(chunk)
            remaining -= len(chunk)
        return b"".join(chunks)

    async def write(self, data: bytes) -> None:
        self._ssl.write(data)
        await self._flush()

    def is_readable(self) -> bool:
        return self._has_buffered_data() or self._stream.is_readable()

    def close(self) -> None:
        self._stream.close()

    def _has_buffered_data(self) -> bool:
        return bool(self._incoming.pending or self._ssl.pending())

    async def _flush(self) -> None:
        if self._outgoing.pending:
            await self._stream.write(self._outgoing.read())

    async def _feed(self) -> None:
        data = await self._stream.read(_SOCKET_READ_SIZE)
        if data:
            self._incoming.write(data)
        else:
            self._incoming.write_eof()
