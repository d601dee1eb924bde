"""A loopback HTTPS server for any number of host names.

It speaks HTTP/1.1 with keep-alive and uses one thread per connection. Content-Length is accurate unless the response
overrides it. A handler raises `ConnectionFault` to simulate a transport failure.
"""

import contextlib
import socket
import ssl
import struct
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum
from http.server import BaseHTTPRequestHandler
from typing import Any

from lockwarden.demo.world import Response, World
from servers.journal import Journal, Request
from servers.listener import Listener

Respond = Callable[[str, str, Mapping[str, str]], Response]
"""A handler that takes the host, the request target and the headers (with lowercase names)."""

_NO_LINGER = struct.pack("ii", 1, 0)


class FaultMode(StrEnum):
    """How a connection fails."""

    CLOSE = "the connection is closed"
    RESET = "the connection is reset"
    STALL = "nothing more comes until the server is stopped"


class ConnectionFault(Exception):  # noqa: N818 - a simulated response, not an error
    """Raised by a handler to fail the connection after `after` body bytes. Without `response`, nothing is sent."""

    def __init__(self, how: FaultMode, *, response: Response | None = None, after: int = 0) -> None:
        super().__init__(how)
        self.how = how
        self.response = response
        self.after = after


def make_world_handler(world: World) -> Respond:
    """Serve a demo world."""
    return lambda host, path, headers: world.respond(host, path)


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: _Server

    def setup(self) -> None:
        super().setup()
        # Send responses immediately, so that clients do not wait for a delayed ACK.
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def answer(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        host = headers.get("host", "").rpartition(":")[0] or headers.get("host", "")
        scheme = "http" if self.server.context is None else "https"
        request = Request(scheme=scheme, method=self.command, host=host.lower(), path=self.path, headers=headers)
        if length := int(headers.get("content-length", "0")):
            self.rfile.read(length)
        response = self.server.prepared.pop((request.host, request.path), None) or self.server.answer(request)
        if isinstance(response, ConnectionFault):
            self.abort(response)
        else:
            self.send(response, body=response.body if self.command != "HEAD" else b"")

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = answer  # noqa: N815 - names of the base class

    def send(self, response: Response, *, body: bytes) -> None:
        headers = response.headers_with_length
        lines = [f"HTTP/1.1 {response.status} {self.responses.get(response.status, ('Status',))[0]}"]
        lines += [f"{name}: {value}" for name, value in headers]
        lowered = {name.lower(): value for name, value in headers}
        if self.command == "HEAD":
            body = b""  # A client would read even a final chunk as the start of the next response.
        elif lowered.get("transfer-encoding") == "chunked":
            body = f"{len(body):x}\r\n".encode() + body + b"\r\n0\r\n\r\n" if body else b"0\r\n\r\n"
        elif int(lowered.get("content-length", "0")) != len(body):
            self.close_connection = True
            lines.append("Connection: close")
        self.wfile.write("\r\n".join([*lines, "", ""]).encode("latin-1") + body)

    def abort(self, fault: ConnectionFault) -> None:
        self.close_connection = True
        if fault.response is not None:
            self.send(fault.response, body=fault.response.body[: fault.after])
        match fault.how:
            case FaultMode.STALL:
                self.server.stopping.wait()
            case FaultMode.RESET:
                self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
                with contextlib.suppress(OSError):
                    # Close the raw descriptor to skip the TLS shutdown.
                    socket.socket(fileno=self.connection.detach()).close()
            case FaultMode.CLOSE:
                pass

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - name of the base class
        """Disable logging. The journal already records requests."""


class _Server(Listener):
    def __init__(self, respond: Respond, context: ssl.SSLContext | None) -> None:
        self.respond = respond
        self.context = context
        self.journal = Journal()
        self.stopping = threading.Event()
        self.connections: set[socket.socket] = set()
        self.prepared: dict[tuple[str, str], Response | ConnectionFault] = {}
        super().__init__(_Handler)

    def answer(self, request: Request) -> Response | ConnectionFault:
        self.journal.add(request)
        try:
            return self.respond(request.host, request.path, request.headers)
        except ConnectionFault as fault:
            return fault

    def finish_request(self, request: Any, client_address: Any) -> None:
        # Handshake in the connection's thread, so that a stalled client does not block others.
        try:
            connection = request if self.context is None else self.context.wrap_socket(request, server_side=True)
        except OSError:
            return  # the client rejected the certificate
        with connection:
            self.connections.add(connection)
            try:
                super().finish_request(connection, client_address)
            finally:
                self.connections.discard(connection)

    def shutdown(self) -> None:
        """Also close keep-alive connections, so that no thread outlives the server."""
        self.stopping.set()
        super().shutdown()
        for connection in tuple(self.connections):
            with contextlib.suppress(OSError):
                socket.socket.shutdown(connection, socket.SHUT_RDWR)


@dataclass(slots=True, kw_only=True)
class HttpsServer:
    """A running server."""

    port: int
    journal: Journal
    _server: _Server

    @property
    def address(self) -> tuple[str, int]:
        return ("127.0.0.1", self.port)

    @property
    def url(self) -> str:
        """The localhost URL, for clients that connect directly."""
        scheme = "http" if self._server.context is None else "https"
        return f"{scheme}://localhost:{self.port}/"

    def answer(self, request: Request) -> Response | ConnectionFault:
        """Record and handle a request without a connection."""
        return self._server.answer(request)

    def prepare(self, request: Request, response: Response | ConnectionFault) -> None:
        """Queue a response for the next matching request, which is not recorded."""
        self._server.prepared[request.host, request.path] = response

    def settle(self) -> None:
        """Wait for all connections to close. A killed client's last request may still be in flight."""
        while self._server.connections:
            time.sleep(0.01)

    def serve(self, respond: Respond) -> None:
        """Replace the handler and clear the journal."""
        self._server.respond = respond
        self.journal.clear()


@contextlib.contextmanager
def run_server(respond: Respond, *, context: ssl.SSLContext | None) -> Iterator[HttpsServer]:
    """Run a server for the duration of the block. Without a TLS context, serve plain HTTP."""
    server = _Server(respond, context)
    with server.running():
        yield HttpsServer(port=server.address[1], journal=server.journal, _server=server)
