"""A loopback HTTP(S) server with scripted responses and connection faults."""

import asyncio
import socket
import ssl
import struct
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from enum import StrEnum
from http import HTTPStatus

_NO_LINGER = struct.pack("ii", 1, 0)


class End(StrEnum):
    """What happens to the connection after a response is sent."""

    KEEP = "the connection stays open for the next request"
    CLOSE = "the connection is closed"
    RESET = "the connection is reset"
    STALL = "nothing more comes"
    DRIP = "a byte comes now and then, for ever"


@dataclass(frozen=True, kw_only=True)
class Reply:
    """A scripted response. If set, `raw` replaces the status line, headers and body."""

    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes = b""
    length: int | None = None
    """Overrides Content-Length. A negative value omits the header."""
    chunked: bool = False
    raw: bytes | None = None
    end: End = End.KEEP

    def to_bytes(self) -> bytes:
        if self.raw is not None:
            return self.raw
        headers = dict(self.headers)
        length = len(self.body) if self.length is None else self.length
        body = self.body
        if self.chunked:
            headers["Transfer-Encoding"] = "chunked"
            body = b"%x\r\n%b\r\n" % (len(body), body) if body else b""
            if self.end is End.KEEP:
                body += b"0\r\n\r\n"
        elif length >= 0:
            headers["Content-Length"] = str(length)
        lines = [f"HTTP/1.1 {self.status} {HTTPStatus(self.status).phrase}", *(f"{n}: {v}" for n, v in headers.items())]
        return "\r\n".join([*lines, "", ""]).encode("latin-1") + body


@dataclass(frozen=True, kw_only=True)
class Request:
    """A received request, with lowercase header names."""

    path: str
    headers: Mapping[str, str]

    @property
    def authorization(self) -> str | None:
        return self.headers.get("authorization")


class FaultyServer:
    """Serves each path's replies in order and repeats the last one. Unknown paths return 404."""

    def __init__(self, scheme: str, port: int) -> None:
        self.scheme = scheme
        self.port = port
        self.requests: list[Request] = []
        self.max_concurrent = 0
        self.connections = 0
        """The total number of connections opened."""
        self.closed = 0
        self._changed = asyncio.Condition()
        self.release = asyncio.Event()
        """Clear this event to delay responses."""
        self.release.set()
        self._replies: dict[str, list[Reply]] = {}
        self._open = 0

    def on(self, path: str, *replies: Reply) -> str:
        """Set the replies for a path and return its URL."""
        self._replies[path] = list(replies)
        return self.url(path)

    def url(self, path: str, host: str = "localhost") -> str:
        return f"{self.scheme}://{host}:{self.port}{path}"

    def requested_paths(self) -> list[str]:
        return [request.path for request in self.requests]

    def next_reply(self, path: str) -> Reply:
        replies = self._replies.get(path, [Reply(status=404)])
        return replies.pop(0) if len(replies) > 1 else replies[0]

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await self._count(opened=1)
        try:
            while await self._serve_one(reader, writer):
                pass
        except ConnectionError, asyncio.IncompleteReadError, ssl.SSLError:
            pass
        finally:
            writer.close()
            await self._count(closed=1)

    async def _count(self, *, opened: int = 0, closed: int = 0) -> None:
        async with self._changed:
            self.connections += opened
            self.closed += closed
            self._changed.notify_all()

    async def wait_until(self, predicate: Callable[[], bool]) -> None:
        """Wait for a condition on the requests or connection counts."""
        async with self._changed:
            await self._changed.wait_for(predicate)

    async def _serve_one(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
        first = await reader.readexactly(1)
        if first == b"\x16":  # a TLS handshake on a plain HTTP port
            writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
            return False
        head = (first + await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")
        path = head[0].split(" ")[1]
        pairs = (line.partition(":") for line in head[1:] if line)
        self.requests.append(Request(path=path, headers={name.lower(): value.strip() for name, _, value in pairs}))
        await self._count()
        self._open += 1
        self.max_concurrent = max(self.max_concurrent, self._open)
        try:
            await self.release.wait()
            reply = self.next_reply(path.partition("?")[0])
            writer.write(reply.to_bytes())
            await writer.drain()
        finally:
            self._open -= 1
        return await self._end(reply.end, reader, writer)

    async def _end(self, end: End, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
        match end:
            case End.KEEP:
                return True
            case End.RESET:
                sock: socket.socket = writer.get_extra_info("socket")
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
                writer.transport.abort()
            case End.STALL:
                await reader.read()  # until the client disconnects
            case End.DRIP:
                while not reader.at_eof():
                    writer.write(b"x")
                    await writer.drain()
                    await asyncio.sleep(0.01)
            case End.CLOSE:
                pass
        return False


@asynccontextmanager
async def faulty_server(context: ssl.SSLContext | None) -> AsyncIterator[FaultyServer]:
    """Run a server in the current event loop, using TLS if `context` is set."""
    connections: set[asyncio.Task[None]] = set()
    listener = socket.create_server(("127.0.0.1", 0))
    # A reset would discard a reply that Nagle's algorithm still holds back. Accepted sockets inherit this option.
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    server = FaultyServer("https" if context else "http", listener.getsockname()[1])

    async def on_connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        connections.add(task)
        try:
            await server.serve(reader, writer)
        except asyncio.CancelledError:
            writer.transport.abort()
        finally:
            connections.discard(task)

    running = await asyncio.start_server(on_connect, sock=listener, ssl=context)
    try:
        yield server
    finally:
        running.close()
        for task in tuple(connections):
            task.cancel()
        await asyncio.gather(*connections, return_exceptions=True)
