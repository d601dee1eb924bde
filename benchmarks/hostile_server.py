"""An HTTPS registry on loopback that serves arbitrary responses."""

import contextlib
import json
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Final

import trustme

Send = Callable[[bytes], object]
Body = bytes | Callable[[Send], None]
"""A response body, or a function that writes one to the connection."""
SERVICE: Final = "/v1/providers/"


@dataclass(kw_only=True)
class HostileRegistry:
    """The responses by path. More can be added while the server runs."""

    host: str
    ca_file: Path
    responses: dict[str, tuple[Mapping[str, str], Body]] = field(default_factory=dict)

    def add_response(self, path: str, body: Body | object, **headers: str) -> str:
        """Serve `body` at `path` and return the path. Values other than bytes and functions are sent as JSON."""
        response = body if isinstance(body, bytes) or callable(body) else json.dumps(body).encode("utf-8")
        self.responses[path] = ({"Content-Type": "application/json", **headers}, response)
        return path

    def add_release(self, name: str, version: str, platforms: int, metadata: Callable[[int], dict[str, Any]]) -> None:
        """Add a release with generated platforms. `metadata` overrides fields of each download response."""
        targets = [{"os": f"os{number}", "arch": "arch"} for number in range(platforms)]
        base = f"{SERVICE}acme/{name}/"
        entry = {"version": version, "protocols": ["5.0"], "platforms": targets}
        self.add_response(f"{base}versions", {"versions": [entry]})
        for number, platform in enumerate(targets):
            response = {"protocols": ["5.0"], **platform, "filename": f"{name}{number}.zip", "shasum": "0" * 64}
            self.add_response(
                f"{base}{version}/download/{platform['os']}/{platform['arch']}", {**response, **metadata(number)}
            )


@contextlib.contextmanager
def serve_hostile_registry(directory: Path) -> Iterator[HostileRegistry]:
    """Run the registry, and write its CA certificate to `directory`."""
    authority = trustme.CA()
    ca_file = directory / "ca.pem"
    authority.cert_pem.write_to_path(str(ca_file))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("localhost").configure_cert(context)
    registry = HostileRegistry(host="", ca_file=ca_file)
    registry.add_response("/.well-known/terraform.json", {"providers.v1": SERVICE})

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            headers, response = registry.responses.get(self.path, ({}, b""))
            with contextlib.suppress(OSError):
                self.send_response(200 if self.path in registry.responses else 404)
                for name, value in headers.items():
                    self.send_header(name, value)
                if isinstance(response, bytes):
                    self.send_header("Content-Length", str(len(response)))
                    self.end_headers()
                    self.wfile.write(response)
                else:
                    self.end_headers()
                    response(self.wfile.write)

        def log_message(self, *_: object) -> None:
            return

    class Server(ThreadingHTTPServer):
        daemon_threads = True
        request_queue_size = 128

        def handle_error(self, *_: object) -> None:
            return

    server = Server(("127.0.0.1", 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    registry.host = f"localhost:{server.server_address[1]}"
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield registry
    finally:
        server.shutdown()


def build_slow_body(seconds: float, length: int) -> Body:
    """Return a body that is sent one byte at a time. The caller must set Content-Length."""

    def drip(send: Send) -> None:
        for _ in range(length):
            send(b"P")
            time.sleep(seconds)

    return drip
