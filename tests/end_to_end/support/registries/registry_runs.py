"""Helpers for running `lockwarden registry` on a metadata directory whose packages are served over HTTPS."""

import contextlib
import threading
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from builders.registry_metadata import Registry
from servers.authority import NAMES, Authority
from servers.environment import environment
from servers.https import HttpsServer, Respond, run_server
from servers.installed import CommandResult, Lockwarden
from servers.proxy import run_proxy
from servers.socket_bypass import ServerRoute, register_route
from servers.warm import ForkedProcess

from lockwarden.demo.world import Response

JOURNAL = "lockwarden-backfill.jsonl"
NO_RATE_LIMIT = ("--host-starts", "1000")


@dataclass(kw_only=True)
class RegistryRun:
    """A registry metadata directory, its package server and a command runner."""

    folder: Path
    server: HttpsServer
    lockwarden: Lockwarden

    @property
    def journal(self) -> Path:
        return self.folder / JOURNAL

    @property
    def files(self) -> dict[str, bytes]:
        return {
            str(path.relative_to(self.folder)): path.read_bytes() for path in self.folder.glob("providers/**/*.json")
        }

    def serve(self, registry: Registry, respond: Respond | None = None) -> None:
        """Write the metadata and serve its packages."""
        registry.write(self.folder)
        self.server.serve(respond or registry.respond)

    def backfill(self, *arguments: str, expected: int | None = None) -> CommandResult:
        return self.lockwarden.run(
            "registry", "backfill", ".", *NO_RATE_LIMIT, *arguments, folder=self.folder, expected=expected
        )

    def start(self, *arguments: str) -> ForkedProcess:
        """Start a backfill in a separate process."""
        return self.lockwarden.start("registry", "backfill", ".", *NO_RATE_LIMIT, *arguments, folder=self.folder)

    @property
    def request_count(self) -> int:
        return len(self.server.journal.requests)


@contextlib.contextmanager
def registry_run(folder: Path, authority: Authority) -> Iterator[RegistryRun]:
    """Create an empty registry whose server returns 404 for every request."""
    for name in ("home", "temporary", "registry"):
        (folder / name).mkdir(parents=True)

    def not_found(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return Response(status=404)

    with (
        run_server(not_found, context=authority.server_context) as server,
        run_proxy(server.address, hosts=NAMES) as proxy,
        register_route(ServerRoute(proxy=proxy, server=server, ca_file=str(authority.ca_file))),
    ):
        variables = environment(folder / "home", proxy_url=proxy.url, ca_file=authority.ca_file)
        command = Lockwarden(
            environment=variables | {"TMPDIR": str(folder / "temporary")}, temporary=folder / "temporary"
        )
        yield RegistryRun(folder=folder / "registry", server=server, lockwarden=command)


@dataclass
class Gate:
    """A request handler that sends `limit` responses and then blocks until `opened` is set."""

    respond: Respond
    limit: int
    reached: threading.Event = field(default_factory=threading.Event)
    opened: threading.Event = field(default_factory=threading.Event)
    _count: int = 0
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def __call__(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        with self._lock:
            self._count += 1
            over_limit = self._count > self.limit
        if over_limit:
            self.reached.set()
            self.opened.wait()
        return self.respond(host, path, headers)
