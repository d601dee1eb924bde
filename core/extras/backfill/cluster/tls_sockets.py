"""Keep the failure of one of Dask's TLS connections away from the others.

A failed write leaves its error in OpenSSL's queue, which the whole thread shares, and Python does not remove it
(python/cpython#148594). The next read on any TLS connection then fails with that error. A local scheduler runs in the
command's thread, so one killed worker could disconnect the command from its own scheduler.
"""

import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any


@contextmanager
def isolate_tls_errors() -> Iterator[None]:
    """Apply to every TLS socket that is opened meanwhile, because Dask creates its own contexts."""
    original = ssl.SSLContext.sslsocket_class
    ssl.SSLContext.sslsocket_class = _IsolatedSocket
    try:
        yield
    finally:
        ssl.SSLContext.sslsocket_class = original


class _IsolatedSocket(ssl.SSLSocket):
    """A TLS socket that leaves no error behind. A handshake or a read may also write."""

    def do_handshake(self, *arguments: Any, **options: Any) -> None:
        with self._clear_queue_on_failure():
            super().do_handshake(*arguments, **options)

    def read(self, *arguments: Any, **options: Any) -> bytes:
        with self._clear_queue_on_failure():
            return super().read(*arguments, **options)

    def send(self, *arguments: Any, **options: Any) -> int:
        with self._clear_queue_on_failure():
            return super().send(*arguments, **options)

    @contextmanager
    def _clear_queue_on_failure(self) -> Iterator[None]:
        try:
            yield
        except ssl.SSLError:
            raise  # Python clears the queue for these
        except OSError:
            # Python has no call that only clears the queue, but creating a TLS object does it.
            # The socket's own context could reject that object, for example because it has no host name.
            ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO(), server_side=True)
            raise
