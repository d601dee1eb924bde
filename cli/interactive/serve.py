"""`lockwarden serve`: serve the TUI to a local browser through a single-use link."""

from __future__ import annotations

import importlib.util
import shlex
import socket
import sys
from collections.abc import Sequence
from typing import Final

from lockwarden.cli.shared.output import complain
from lockwarden.core.values.errors import InputError, ToolError

HOST: Final = "127.0.0.1"
DEMO: Final = ("demo",)
"""Arguments that start the demo, which only writes to its own temporary directory."""


def serve(words: Sequence[str], *, port: int, write: bool) -> int:
    """Serve the TUI until interrupted.

    Raises ToolError if the `serve` extra is missing, and InputError if the port is unavailable.
    """
    if importlib.util.find_spec("textual_serve") is None:
        raise ToolError(
            "`lockwarden serve` requires the `serve` extra",
            hint="run `pip install '.[serve]'` in your Lockwarden checkout",
        )
    with listening(port) as listener:
        from lockwarden.cli.interactive.web_server import Gate, run

        gate = Gate(listener.getsockname()[1])
        complain("open the link below. Each link works once, then a new one is printed", prefix="lockwarden: ")
        return run(gate, listener, command=review_command(words, write=write))


def review_command(words: Sequence[str], *, write: bool) -> str:
    """Build the shell command for the TUI process. It imports nothing from the current directory."""
    flags = ["--in-browser", *(() if write else ("--read-only",))]
    command = (*DEMO, "--in-browser") if words is DEMO else (*flags, *words)
    return shlex.join([sys.executable, "-I", "-m", "lockwarden.cli", *command])


def listening(port: int) -> socket.socket:
    """Listen on the loopback interface. Port 0 picks a free port. Raises InputError."""
    listener = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind((HOST, port))
        listener.listen()
    except (OSError, OverflowError) as error:
        listener.close()
        raise InputError(
            f"cannot listen on port {port}: {error}", hint="choose another `--port`, or omit it to use any free port"
        ) from None
    return listener
