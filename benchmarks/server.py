"""A provider registry that is reached as an HTTPS proxy on loopback.

The server accepts CONNECT and then serves the tunnel itself, so no relay competes with the measured program for CPU.
"""

import contextlib
import json
import socketserver
import ssl
import threading
import time
from collections import defaultdict
from collections.abc import Iterator
from io import BufferedIOBase
from pathlib import Path
from typing import Final

import trustme

from benchmarks.releases import HOST, NAMESPACE, OPENTOFU_HOST, read_releases

_SERVICE: Final = "/v1/providers/"
_BLOCK_SIZE: Final = 1024 * 1024
_MIN_PACKET_SIZE: Final = 16 * 1024
_PACKET_SECONDS: Final = 0.006
"""With shorter packets, a fast link would be idle whenever a server thread wakes up late."""


class Link:
    """A bandwidth limit that all connections share, as on one user's internet connection."""

    def __init__(self) -> None:
        self.bytes_per_second: float | None = None
        self._lock = threading.Lock()
        self._free_at = 0.0

    def send(self, connection: ssl.SSLSocket, data: bytes) -> None:
        if self.bytes_per_second is None:
            connection.sendall(data)
            return
        packet_size = max(_MIN_PACKET_SIZE, int(self.bytes_per_second * _PACKET_SECONDS))
        for start in range(0, len(data), packet_size):
            packet = data[start : start + packet_size]
            with self._lock:
                arrives_at = self._free_at = max(self._free_at, time.monotonic()) + len(packet) / self.bytes_per_second
            time.sleep(max(arrives_at - time.monotonic(), 0))
            connection.sendall(packet)


class Registry(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, directory: Path, ca_file: Path, host: str) -> None:
        """Serve the releases in `directory` as `host`, and write the CA certificate to `ca_file`."""
        super().__init__(("127.0.0.1", 0), _Handler)
        self.documents = _build_documents(directory, host)
        self.files = {path.name: path for path in directory.iterdir()}
        self.downloads: list[str] = []
        """The URL paths of the packages served."""
        self.latency = 0.0
        """Seconds to wait before each response."""
        self.link = Link()
        authority = trustme.CA()
        authority.cert_pem.write_to_path(str(ca_file))
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        authority.issue_cert(host).configure_cert(self.context)
        self.environ = {
            "HTTPS_PROXY": f"http://127.0.0.1:{self.server_address[1]}",
            "SSL_CERT_FILE": str(ca_file),
            "TFREGISTRY_BASE_URL": f"https://{host}/",  # For tfupdate.
        }


@contextlib.contextmanager
def serve_registry(directory: Path, ca_file: Path, host: str = HOST) -> Iterator[Registry]:
    with Registry(directory, ca_file, host) as registry:
        threading.Thread(target=registry.serve_forever, daemon=True).start()
        try:
            yield registry
        finally:
            registry.shutdown()


class _Handler(socketserver.StreamRequestHandler):
    server: Registry
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            _read_request(self.rfile)
            self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            with self.server.context.wrap_socket(self.request, server_side=True) as tls, tls.makefile("rb") as reader:
                while request := _read_request(reader):
                    time.sleep(self.server.latency)
                    for block in self._respond(request[1]):
                        self.server.link.send(tls, block)
                        if request[0] == "HEAD":
                            break

    def _respond(self, path: str) -> Iterator[bytes]:
        """Yield the response headers, then the body."""
        if document := self.server.documents.get(path):
            yield _format_headers(len(document), "application/json")
            yield document
        elif file := self.server.files.get(path.rpartition("/")[2]):
            yield _format_headers(file.stat().st_size, "application/octet-stream")
            if file.suffix == ".zip":
                self.server.downloads.append(path)
            with file.open("rb") as stream:
                while block := stream.read(_BLOCK_SIZE):
                    yield block
        else:
            yield b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"


def _read_request(reader: BufferedIOBase) -> list[str]:
    """Return the method and target, or an empty list if the connection is closed."""
    request = reader.readline().decode("latin-1").split()[:2]
    while reader.readline().strip():
        pass
    return request


def _format_headers(size: int, content_type: str) -> bytes:
    return f"HTTP/1.1 200 OK\r\nContent-Type: {content_type}\r\nContent-Length: {size}\r\n\r\n".encode()


def _build_documents(directory: Path, host: str) -> dict[str, bytes]:
    documents: dict[str, object] = {"/.well-known/terraform.json": {"providers.v1": _SERVICE}}
    versions: defaultdict[str, list[object]] = defaultdict(list)
    for release in read_releases(directory):
        base = f"{_SERVICE}{NAMESPACE}/{release.name}"
        targets = {name: dict(zip(("os", "arch"), name.split("_"), strict=True)) for name in release.hashes}
        versions[base].append({"version": release.version, "protocols": ["5.0"], "platforms": [*targets.values()]})
        documents[f"{base}/versions"] = {"versions": versions[base]}
        packages = {
            platform: {
                "hashes": [f"{scheme}:{value}" for scheme, value in hashes.items()],
                "package_size": (directory / release.get_file_name(f"{platform}.zip")).stat().st_size,
            }
            for platform, hashes in release.hashes.items()
        }
        for platform, target in targets.items():
            file_name = release.get_file_name(f"{platform}.zip")
            documents[f"{base}/{release.version}/download/{target['os']}/{target['arch']}"] = {
                **target,
                **({"packages": packages} if host == OPENTOFU_HOST else {}),
                "protocols": ["5.0"],
                "filename": file_name,
                "download_url": f"https://{host}/files/{file_name}",
                "shasum": release.hashes[platform]["zh"],
                "shasums_url": f"https://{host}/files/{release.get_file_name('SHA256SUMS')}",
                "shasums_signature_url": f"https://{host}/files/{release.get_file_name('SHA256SUMS.sig')}",
                "signing_keys": {"gpg_public_keys": [{"key_id": release.key_id, "ascii_armor": release.public_key}]},
            }
    return {path: json.dumps(document).encode() for path, document in documents.items()}
