"""A loopback SOCKS 5 proxy (RFC 1928 and RFC 1929) that routes every host name to one local server."""

import contextlib
import socket
import socketserver
from collections.abc import Iterator

from servers.listener import Listener
from servers.proxy import relay

CONNECTED = b"\x05\x00\x00\x01" + bytes(6)


@contextlib.contextmanager
def run_socks_proxy(destination: tuple[str, int], *, login: bytes = b"", reply: bytes = CONNECTED) -> Iterator[str]:
    """Yield the proxy's host and port. `login` is the required `USER:PASSWORD`."""

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def read_field(self, *, skip: int) -> bytes:
            return self.rfile.read(self.rfile.read(skip + 1)[-1])

        def authenticate(self) -> bool:
            method = 2 if login else 0
            if method not in self.read_field(skip=1):
                self.wfile.write(b"\x05\xff")
                return False
            self.wfile.write(bytes([5, method]))
            if not login:
                return True
            is_valid = self.read_field(skip=1) + b":" + self.read_field(skip=0) == login
            self.wfile.write(bytes([1, not is_valid]))
            return is_valid

        def handle(self) -> None:
            if not self.authenticate():
                return
            self.read_field(skip=4)  # the host name
            self.rfile.read(2)  # the port
            for byte in reply:  # TCP may deliver a reply in pieces.
                self.wfile.write(bytes([byte]))
            if reply.startswith(b"\x05\x00"):
                with socket.create_connection(destination) as upstream:
                    relay(self.request, upstream)

    proxy = Listener(Handler)
    with proxy.running():
        yield f"127.0.0.1:{proxy.address[1]}"
