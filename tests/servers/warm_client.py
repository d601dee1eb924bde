"""Run the command through the fork server. Usage: `python -IS warm_client.py SOCKET ARGS...`."""

import json
import os
import socket
import sys
from collections.abc import Mapping, Sequence
from typing import Final

INT_SIZE: Final = 8
"""The size in bytes of each integer in the protocol."""


def connect_unix(path: str) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.connect(path)
    except OSError:
        connection.close()
        raise
    return connection


def request_fork(
    connection: socket.socket,
    argv: Sequence[str],
    cwd: str,
    environment: Mapping[str, str],
    streams: Sequence[int],
    before: str = "",
) -> int:
    """Start the command with these streams and return its PID. The server sends the wait status next.

    `before` is Python code to run first in the new process.
    """
    payload = json.dumps([argv, cwd, dict(environment), before]).encode()
    socket.send_fds(connection, [len(payload).to_bytes(INT_SIZE, "big")], list(streams))
    connection.sendall(payload)
    return int.from_bytes(connection.recv(INT_SIZE), "big")


if __name__ == "__main__":
    with connect_unix(sys.argv[1]) as _connection:
        request_fork(_connection, ["lockwarden", *sys.argv[2:]], os.getcwd(), os.environ, (0, 1, 2))  # noqa: PTH109
        _status = int.from_bytes(_connection.recv(INT_SIZE), "big")
    sys.exit(os.waitstatus_to_exitcode(_status))
