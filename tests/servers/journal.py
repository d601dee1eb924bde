"""An ordered log of the requests received by a server or proxy."""

import threading
from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True, kw_only=True)
class Request:
    """A received request."""

    scheme: str
    method: str
    host: str
    """The name from the Host header, without a port."""
    path: str
    """The request target as sent, with its query."""
    headers: Mapping[str, str] = field(default_factory=dict)
    """Names in lower case."""

    @property
    def authorization(self) -> str | None:
        return self.headers.get("authorization")

    @property
    def user_agent(self) -> str:
        return self.headers.get("user-agent", "")

    @property
    def url(self) -> str:
        return f"{self.scheme}://{self.host}{self.path}"


@dataclass(slots=True)
class Journal:
    """A thread-safe request log."""

    _requests: list[Request] = field(default_factory=list)
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add(self, request: Request) -> None:
        with self._lock:
            self._requests.append(request)

    @property
    def requests(self) -> tuple[Request, ...]:
        with self._lock:
            return tuple(self._requests)

    def clear(self) -> None:
        with self._lock:
            self._requests.clear()

    def to(self, host: str, path: str = "/") -> tuple[Request, ...]:
        """The requests to `host` whose target starts with `path`."""
        return tuple(request for request in self.requests if request.host == host and request.path.startswith(path))
