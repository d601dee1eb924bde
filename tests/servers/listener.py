"""The threaded loopback server that all test servers build on."""

import contextlib
import socket
import socketserver
import threading
from collections.abc import Iterator
from typing import Any


class Listener(socketserver.ThreadingMixIn, socketserver.TCPServer):
    """A server that blocks instead of polling for shutdown, which is costly with hundreds of servers."""

    allow_reuse_address = True
    daemon_threads = True
    block_on_close = False
    request_queue_size = 64

    def __init__(self, handler: type[socketserver.BaseRequestHandler]) -> None:
        self._ending = False
        super().__init__(("127.0.0.1", 0), handler)

    @property
    def address(self) -> tuple[str, int]:
        host, port = self.server_address[:2]
        return str(host), int(port)

    def serve_forever(self, poll_interval: float = 0) -> None:
        """Accept connections until `shutdown` is called."""
        while True:
            try:
                request, client = self.get_request()
            except OSError:
                continue  # the client already disconnected
            if self._ending:
                self.shutdown_request(request)
                return
            self.process_request(request, client)

    def shutdown(self) -> None:
        """Stop `serve_forever` by waking it with a connection."""
        self._ending = True
        with contextlib.suppress(OSError):
            socket.create_connection(self.address).close()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore errors. Many tests disconnect mid-request and assert on the client side."""

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Serve in a thread until the block ends."""
        with self:
            thread = threading.Thread(target=self.serve_forever, daemon=True)
            thread.start()
            try:
                yield
            finally:
                self.shutdown()
                thread.join()
