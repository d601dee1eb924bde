"""A loopback CONNECT proxy that routes selected host names to a local server.

With HTTPS_PROXY set, a real client reaches `https://registry.example.test/` without any system configuration. All other
requests are rejected, so test traffic stays on the machine.
"""

import contextlib
import fnmatch
import select
import socket
import socketserver
from collections.abc import Iterator
from dataclasses import dataclass

from servers.journal import Journal, Request
from servers.listener import Listener

_HEAD_LIMIT = 65536
LOST_HANDSHAKE = 200
"""The failure in which the proxy accepts a tunnel, then closes it during the TLS handshake."""


class _Handler(socketserver.BaseRequestHandler):
    server: _Proxy
    request: socket.socket

    def handle(self) -> None:
        head = self._read_head()
        method, _, rest = head.partition(" ")
        target = rest.partition(" ")[0]
        host, _, port = target.rpartition(":")
        allowed = method == "CONNECT" and port == "443" and self.server.allows(host)
        request = Request(scheme="connect" if method == "CONNECT" else "http", method=method, host=host, path=target)
        (self.server.connects if allowed else self.server.refused).add(request)
        if not allowed:
            self.request.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            return
        if (status := next(self.server.failures, None)) is not None:
            self._fail(status)
            return
        with socket.create_connection(self.server.destination) as upstream:
            self.request.sendall(b"HTTP/1.1 200 Connection established\r\n\r\n")
            relay(self.request, upstream)

    def _fail(self, status: int) -> None:
        self.request.sendall(b"HTTP/1.1 %d Status\r\n\r\n" % status)
        if status == LOST_HANDSHAKE:
            self.request.recv(_HEAD_LIMIT)  # An unread ClientHello would turn the close into a reset.

    def _read_head(self) -> str:
        head = b""
        while b"\r\n\r\n" not in head and len(head) < _HEAD_LIMIT:
            chunk = self.request.recv(4096)
            if not chunk:
                break
            head += chunk
        return head.decode("latin-1")


def matches_host(host: str, patterns: tuple[str, ...]) -> bool:
    """Return whether a host matches any of the names or `*.` patterns."""
    return any(fnmatch.fnmatchcase(host.lower(), pattern) for pattern in patterns)


def relay(client: socket.socket, upstream: socket.socket) -> None:
    """Relay bytes in both directions until either side closes."""
    peers = {client: upstream, upstream: client}
    while True:
        ready, _, _ = select.select([client, upstream], [], [])
        for side in ready:
            chunk = side.recv(65536)
            if not chunk:
                return
            peers[side].sendall(chunk)


class _Proxy(Listener):
    def __init__(self, destination: tuple[str, int], hosts: tuple[str, ...], failures: tuple[int, ...]) -> None:
        self.failures = iter(failures)
        self.destination = destination
        self.hosts = hosts
        self.connects = Journal()
        self.refused = Journal()
        super().__init__(_Handler)

    def allows(self, host: str) -> bool:
        return matches_host(host, self.hosts)


@dataclass(frozen=True, slots=True, kw_only=True)
class Proxy:
    """A running proxy."""

    url: str
    """The value for HTTPS_PROXY."""
    hosts: tuple[str, ...]
    """The names and `*.` patterns routed to the server."""
    connects: Journal
    """The tunnels that were opened."""
    refused: Journal
    """Rejected requests: other hosts, other ports and plain HTTP."""


@contextlib.contextmanager
def run_proxy(
    destination: tuple[str, int], *, hosts: tuple[str, ...], failures: tuple[int, ...] = ()
) -> Iterator[Proxy]:
    """Run a proxy that routes port 443 of `hosts` (names or `*.` patterns) to `destination`.

    The first tunnels fail with the statuses in `failures`.
    """
    proxy = _Proxy(destination, hosts, failures)
    with proxy.running():
        url = f"http://127.0.0.1:{proxy.address[1]}"
        yield Proxy(url=url, hosts=hosts, connects=proxy.connects, refused=proxy.refused)
