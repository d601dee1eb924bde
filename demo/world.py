"""Simulated servers, modelled as responses by host and path.

`lockwarden.demo.transport` serves them in process, and the tests also serve them over HTTPS.
"""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any, Final, Self

JSON_TYPE: Final = "application/json"
BYTES_TYPE: Final = "application/octet-stream"


@dataclass(frozen=True, slots=True, kw_only=True)
class Response:
    """An HTTP response. Content-Length is added when it is served, unless already set."""

    status: int = 200
    headers: tuple[tuple[str, str], ...] = ()
    body: bytes = b""

    @classmethod
    def from_json(cls, document: Any, *, status: int = 200) -> Self:
        body = json.dumps(document, indent=1).encode()
        return cls(status=status, headers=(("Content-Type", JSON_TYPE),), body=body)

    @classmethod
    def from_bytes(cls, body: bytes) -> Self:
        return cls(headers=(("Content-Type", BYTES_TYPE),), body=body)

    @classmethod
    def from_status(cls, status: int, *, text: str = "", headers: tuple[tuple[str, str], ...] = ()) -> Self:
        return cls(status=status, headers=(("Content-Type", "text/plain; charset=utf-8"), *headers), body=text.encode())

    @property
    def headers_with_length(self) -> tuple[tuple[str, str], ...]:
        """The headers, plus Content-Length unless it or Transfer-Encoding is already set."""
        if any(name.lower() in {"content-length", "transfer-encoding"} for name, _ in self.headers):
            return self.headers
        return (*self.headers, ("Content-Length", str(len(self.body))))


Site = Mapping[str, Response]
"""One host's responses, by path without the query string."""


@dataclass(frozen=True, slots=True, kw_only=True)
class World:
    """A set of simulated hosts. Unknown paths return 404."""

    sites: Mapping[str, Site]

    @classmethod
    def from_sites(cls, parts: Iterable[tuple[str, Site]]) -> Self:
        """Merge sites. The last response for a host and path wins."""
        sites: dict[str, dict[str, Response]] = {}
        for host, site in parts:
            sites.setdefault(host, {}).update(site)
        return cls(sites=MappingProxyType({host: MappingProxyType(site) for host, site in sites.items()}))

    def __reduce__(self) -> tuple[object, ...]:
        """The worker that checks the demo's branches gets a copy. `pickle` cannot copy a read-only mapping."""
        return type(self).from_sites, ([(host, dict(site)) for host, site in self.sites.items()],)

    @property
    def hosts(self) -> tuple[str, ...]:
        return tuple(sorted(self.sites))

    def respond(self, host: str, path: str) -> Response:
        """Return the response to a GET request, ignoring the query string.

        An unknown host returns 421. Transports should reject it earlier, as a DNS failure would.
        """
        site = self.sites.get(host.lower())
        if site is None:
            return Response.from_status(421, text=f"host {host} does not exist in the demo\n")
        response = site.get(path.partition("?")[0])
        return Response.from_status(404, text="not found\n") if response is None else response

    def with_responses(self, host: str, responses: Mapping[str, Response]) -> Self:
        return type(self).from_sites([*self.sites.items(), (host, responses)])
