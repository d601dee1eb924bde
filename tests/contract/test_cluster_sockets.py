"""A cluster's TLS sockets raise each error unchanged, and leave none behind for another connection."""

import socket
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest

from lockwarden.core.extras.backfill.cluster.tls_sockets import isolate_tls_errors

SHORT_TIMEOUT = 0.05


class Connections:
    """Opens clients that check the host name, each with the other end of its socket."""

    def __init__(self, authority, stack):
        self._authority, self._stack = authority, stack

    def open_before_handshake(self):
        ours, theirs = map(self._stack.enter_context, socket.socketpair())
        client = self._authority.client_context().wrap_socket(
            ours, server_hostname="localhost", do_handshake_on_connect=False
        )
        return self._stack.enter_context(client), theirs

    def open(self):
        client, theirs = self.open_before_handshake()
        with ThreadPoolExecutor() as pool:
            accepted = pool.submit(self._authority.server_context.wrap_socket, theirs, server_side=True)
            client.do_handshake()
        return client, self._stack.enter_context(accepted.result())


@pytest.fixture
def connections(authority):
    with isolate_tls_errors(), ExitStack() as stack:
        yield Connections(authority, stack)


def time_out_in_handshake(connections):
    client, _ = connections.open_before_handshake()
    client.settimeout(SHORT_TIMEOUT)
    client.do_handshake()


def lose_peer_in_handshake(connections):
    client, peer = connections.open_before_handshake()
    peer.close()
    client.do_handshake()


def time_out_in_read(connections):
    client, _ = connections.open()
    client.settimeout(SHORT_TIMEOUT)
    client.recv(1)


def lose_peer_in_read(connections):
    """A read completes an unfinished handshake, and so writes too."""
    client, peer = connections.open_before_handshake()
    peer.close()
    client.recv(1)


def lose_peer_in_write(connections):
    client, peer = connections.open()
    peer.close()
    client.send(b"x")


@pytest.mark.parametrize(
    ("fail", "expected"),
    [
        (time_out_in_handshake, TimeoutError),
        (time_out_in_read, TimeoutError),
        (lose_peer_in_handshake, (ConnectionError, ssl.SSLEOFError)),
        (lose_peer_in_read, (ConnectionError, ssl.SSLEOFError)),
        (lose_peer_in_write, (ConnectionError, ssl.SSLEOFError)),
    ],
)
def test_error_reaches_only_its_own_connection(connections, fail, expected):
    healthy, _ = connections.open()
    healthy.setblocking(False)
    with pytest.raises(expected):
        fail(connections)
    with pytest.raises(ssl.SSLWantReadError):
        healthy.recv(1)
