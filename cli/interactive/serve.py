"""`lockwarden serve`: serve the TUI to a local browser through a single-use link."""

import importlib.util
import shlex
import socket
import sys
from collections.abc import Sequence
from typing import Final

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.values.errors import InputError, ToolError

HOST: Final = "127.0.0.1"
DEMO: Final = ("demo",)
"""Arguments that start the demo, which only writes to its own temporary directory."""


def run_serve(arguments: Sequence[str], *, port: int, write: bool) -> int:
    """Serve the TUI until interrupted.

    Raises ToolError if the `run_serve` extra is missing, and InputError if the port is unavailable.
    """
    if importlib.util.find_spec("textual_serve") is None:
        raise ToolError(
            "`lockwarden serve` needs optional dependencies that are not installed (the `serve` extra)",
            hint="run `pip install '.[serve]'` in your Lockwarden checkout",
        )
    with open_listener(port) as listener:
        from lockwarden.cli.interactive.web_server import Gate, run_server

        gate = Gate(listener.getsockname()[1])
        print_diagnostic("open the link below. Each link works once, then a new one is printed", prefix="lockwarden: ")
        return run_server(gate, listener, command=build_review_command(arguments, write=write))


def build_review_command(arguments: Sequence[str], *, write: bool) -> str:
    """Build the shell command for the TUI process. It imports nothing from the current directory."""
    flags = ["--in-browser", *(() if write else ("--read-only",))]
    command = (*DEMO, "--in-browser") if arguments is DEMO else (*flags, *arguments)
    return shlex.join([sys.executable, "-I", "-m", "lockwarden.cli", *command])


def open_listener(port: int) -> socket.socket:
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
