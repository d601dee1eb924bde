"""Run the command through the fork server. Usage: `python -IS warm_client.py SOCKET ARGS...`."""

from __future__ import annotations

import json
import os
import socket
import sys
from collections.abc import Mapping, Sequence
from typing import Final

NUMBER: Final = 8
"""The size in bytes of each integer in the protocol."""


def connected(path: str) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.connect(path)
    except OSError:
        connection.close()
        raise
    return connection


def ask(
    line: socket.socket,
    words: Sequence[str],
    folder: str,
    environment: Mapping[str, str],
    streams: Sequence[int],
    before: str = "",
) -> int:
    """Start the command with these streams and return its PID. The server sends the wait status next.

    `before` is Python code to run first in the new process.
    """
    payload = json.dumps([words, folder, dict(environment), before]).encode()
    socket.send_fds(line, [len(payload).to_bytes(NUMBER, "big")], list(streams))
    line.sendall(payload)
    return int.from_bytes(line.recv(NUMBER), "big")


if __name__ == "__main__":
    with connected(sys.argv[1]) as _line:
        ask(_line, ["lockwarden", *sys.argv[2:]], os.getcwd(), os.environ, (0, 1, 2))  # noqa: PTH109
        _ended = int.from_bytes(_line.recv(NUMBER), "big")
    sys.exit(os.waitstatus_to_exitcode(_ended))
