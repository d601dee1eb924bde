"""Reading buffered response data must not starve other tasks."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import asynccontextmanager

import httpcore
import httpx
from servers.authority import Authority

from lockwarden.core.sources.http.exchanges import HttpResponse, iter_body
from lockwarden.core.sources.http.transport.streams import BufferedTlsBackend

CHUNKS = 6_400
RECORD = 16 * 1024


class TurnCounter:
    """Counts how often the event loop runs a background task."""

    def __init__(self) -> None:
        self.count = 0

    async def take(self) -> None:
        while True:
            self.count += 1
            await asyncio.sleep(0)


@asynccontextmanager
async def background_counter() -> AsyncIterator[TurnCounter]:
    turns = TurnCounter()
    task = asyncio.create_task(turns.take())
    try:
        yield turns
    finally:
        task.cancel()


class OneByteStream(httpx.AsyncByteStream):
    """A response body that never blocks."""

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for _ in range(CHUNKS):
            yield b"x"


class Peer(httpcore.AsyncNetworkStream):
    """An in-memory TLS server that never blocks."""

    def __init__(self, context: ssl.SSLContext) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._ssl = context.wrap_bio(self._incoming, self._outgoing, server_side=True)
        self._handshake_done = False

    def send(self, data: bytes) -> None:
        self._ssl.write(data)

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return self._outgoing.read(max_bytes)

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        self._incoming.write(buffer)
        if not self._handshake_done:
            try:
                self._ssl.do_handshake()
            except ssl.SSLWantReadError:
                return
            self._handshake_done = True

    async def aclose(self) -> None:
        """Do nothing, as there is no socket to close."""


class FakeNetwork(httpcore.AsyncNetworkBackend):
    """Routes every connection to one peer."""

    def __init__(self, peer: Peer) -> None:
        self._peer = peer

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        return self._peer


def count_turns(read: Callable[[], Awaitable[int]], expected: int) -> int:
    """Count the background task's turns while `read` returns `expected` bytes."""

    async def count() -> int:
        async with background_counter() as turns:
            assert await read() == expected
            return turns.count

    return asyncio.run(count())


def test_reading_tiny_chunks_yields_to_event_loop() -> None:
    async def read() -> int:
        response = httpx.Response(200, stream=OneByteStream())
        reply = HttpResponse(response=response, url=httpx.URL("https://a.test/"), redirects=(), secrets_sent=False)
        return sum([len(chunk) async for chunk in iter_body(reply)])

    assert count_turns(read, CHUNKS) >= CHUNKS // 100


def test_buffered_tls_read_yields_to_event_loop(authority: Authority) -> None:
    async def read() -> int:
        peer = Peer(authority.server_context)
        plain = await BufferedTlsBackend(FakeNetwork(peer)).connect_tcp("localhost", 443)
        stream = await plain.start_tls(authority.client_context(), "localhost")
        peer.send(bytes(10 * RECORD))
        return sum([len(await stream.read(RECORD)) for _ in range(10)])

    assert count_turns(read, 10 * RECORD) >= 9
