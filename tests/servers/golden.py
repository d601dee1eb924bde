"""Serve the static conformance files under any host name."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from lockwarden.demo.world import JSON_TYPE, Response
from servers.packed import unpacked

RECORDINGS = Path(__file__).parent.parent / "conformance"
"""The directory of recorded Terraform and OpenTofu behaviour."""
WORLD = unpacked(RECORDINGS / "world.txt")
_JSON_PREFIXES = ("/.well-known/", "/v1/", "/mirror/")


@dataclass(frozen=True, slots=True)
class GoldenWorld:
    """Serve a directory as described in `tests/conformance/README.md`."""

    folder: Path = WORLD

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        """Respond to a GET request, ignoring the host and query string."""
        return _load_response(self.folder, path.partition("?")[0])


@cache
def _load_response(world: Path, path: str) -> Response:
    """Load a file as a response. Caching is safe because tests never modify served files."""
    root = world if path.startswith("/mirror/") else world / "registry"
    file = root / path.lstrip("/")
    if ".." in file.parts or not file.is_file():
        return Response.from_status(404, text="not found\n")
    body = file.read_bytes()
    if path.startswith(_JSON_PREFIXES):
        return Response(headers=(("Content-Type", JSON_TYPE),), body=body)
    return Response.from_bytes(body)
