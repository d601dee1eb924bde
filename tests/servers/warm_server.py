"""The fork server: `python -m servers.warm_server PATH` preloads the command and listens on a socket.

It exits when the last client disconnects.
"""

import contextlib
import gc
import importlib
import json
import os
import pkgutil
import random
import selectors
import signal
import socket as sockets
import sys
import tempfile
from dataclasses import dataclass, field
from io import TextIOWrapper
from typing import Final

from servers.warm_client import INT_SIZE

_RECV_SIZE: Final = 1 << 20


@dataclass(frozen=True, kw_only=True)
class _ForkRequest:
    argv: list[str]
    cwd: str
    environment: dict[str, str]
    before: str
    streams: list[int]

    def apply(self) -> None:
        """Adopt the requested arguments, streams, environment and working directory."""
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.setsid()
        for target, fd in enumerate(self.streams):
            os.dup2(fd, target)
        os.closerange(3, 256)
        os.chdir(self.cwd)
        os.environ.clear()
        os.environ.update(self.environment)
        tempfile.tempdir = None
        random.seed()
        sys.argv = self.argv
        sys.stdin = sys.__stdin__ = open(0, encoding="utf-8", closefd=False)  # type: ignore[misc]  # noqa: SIM115
        sys.stdout = sys.__stdout__ = _open_writer(1, errors="strict")  # type: ignore[misc]
        sys.stderr = sys.__stderr__ = _open_writer(2, errors="backslashreplace")  # type: ignore[misc]


def _open_writer(fd: int, *, errors: str) -> TextIOWrapper:
    return open(fd, "w", encoding="utf-8", errors=errors, closefd=False)


@dataclass(kw_only=True)
class _Listener:
    listener: sockets.socket
    waiters: dict[int, sockets.socket] = field(default_factory=dict)
    """The connection waiting for each child to exit, by PID."""
    idle: set[sockets.socket] = field(default_factory=set)

    def serve(self) -> _ForkRequest | None:
        """Serve until all clients disconnect, then return None. In a forked child, return its request."""
        wakeup_read, wakeup_write = os.pipe()
        os.set_blocking(wakeup_write, False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(wakeup_write)
        with selectors.DefaultSelector() as selector:
            selector.register(self.listener, selectors.EVENT_READ)
            selector.register(wakeup_read, selectors.EVENT_READ)
            while True:
                for key, _ in selector.select():
                    if key.fileobj is self.listener:
                        connection, _ = self.listener.accept()
                        self.idle.add(connection)
                        selector.register(connection, selectors.EVENT_READ)
                    elif key.fileobj == wakeup_read:
                        os.read(wakeup_read, 4096)
                        self._reap()
                    else:
                        connection = key.fileobj  # type: ignore[assignment]
                        selector.unregister(connection)
                        self.idle.discard(connection)
                        if request := self._read_request(connection):
                            if not (pid := os.fork()):
                                for fd in (wakeup_read, wakeup_write):
                                    os.close(fd)
                                return request
                            self.waiters[pid] = connection
                            connection.sendall(pid.to_bytes(INT_SIZE, "big"))
                            for fd in request.streams:
                                os.close(fd)
                        else:
                            connection.close()
                if not self.idle and not self.waiters:
                    return None

    def _read_request(self, connection: sockets.socket) -> _ForkRequest | None:
        head, fds, _, _ = sockets.recv_fds(connection, INT_SIZE, 3)
        if len(head) < INT_SIZE:
            return None
        payload = b""
        while len(payload) < int.from_bytes(head, "big"):
            if not (chunk := connection.recv(_RECV_SIZE)):
                return None  # the client disconnected
            payload += chunk
        argv, cwd, environment, before = json.loads(payload)
        return _ForkRequest(argv=argv, cwd=cwd, environment=environment, before=before, streams=fds)

    def _reap(self) -> None:
        while self.waiters:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if not pid:
                return
            with self.waiters.pop(pid) as connection, contextlib.suppress(OSError):
                connection.sendall(status.to_bytes(INT_SIZE, "big"))


def _load() -> None:
    """Preload the modules that the commands and the TUI need."""
    import concurrent.futures.thread  # noqa: F401

    import anyio._backends._asyncio  # noqa: F401
    import textual.drivers.headless_driver
    import textual.layouts.horizontal
    import textual.layouts.stream
    import textual.scrollbar  # noqa: F401

    import lockwarden.cli
    import lockwarden.core
    import lockwarden.tui.app
    import lockwarden.tui.input.keymap
    import lockwarden.tui.terminal.driver
    from lockwarden.cli.main import lockwarden as command

    # Commands import lazily, so each child would otherwise repeat these imports.
    for package in (lockwarden.cli, lockwarden.core):
        for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
            if not module.name.endswith((".__main__", "cli.serving")):  # the latter needs a web server
                importlib.import_module(module.name)
    list(command.commands.values())

    gc.collect()
    gc.freeze()


if __name__ == "__main__":
    with sockets.socket(sockets.AF_UNIX) as _listening:
        _listening.bind(sys.argv[1])
        _listening.listen(64)
        _load()
        if os.fork():
            os._exit(0)  # tells the caller that the socket is ready
        _request = _Listener(listener=_listening).serve()
    if _request is not None:
        _request.apply()
        exec(_request.before)
        from lockwarden.cli.start import main

        sys.exit(main())
