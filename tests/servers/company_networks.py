"""Put a registry or mirror behind the limits of a company network."""

import re
import threading
import time
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from lockwarden.demo.world import Response, World

SIGNATURE = "link-signature-"
_LINK = re.compile(rb'(url": "[^"]+)')


@dataclass(frozen=True, kw_only=True)
class Conditions:
    """What a network does to requests. Times are in seconds."""

    lists_signed_links: bool = False
    redirects_to_signed_links: bool = False
    link_lifetime: float = 2.0
    wake_up_time: float = 0.0
    """Nothing is served until this long after the first request."""
    package_delay: float = 0.0
    delayed_packages: int = 100
    """Only the first requests are slow, which is enough to fill a queue."""
    connections: int = 100
    """Per host."""
    requests_per_second: int = 1000
    first_failure: tuple[str, int] | None = None
    """The end of a path, and the status of the first response to each such path."""


@dataclass
class CompanyNetwork:
    """A handler for the HTTPS server."""

    world: World
    conditions: Conditions
    _lock: threading.Lock = field(default_factory=threading.Lock)
    _open: Counter[str] = field(default_factory=Counter)
    _per_second: Counter[int] = field(default_factory=Counter)
    _seen: set[str] = field(default_factory=set)
    _packages: int = 0
    _awake_at: float | None = None

    def __call__(self, host: str, target: str, headers: Mapping[str, str]) -> Response:
        with self._lock:
            if status := self._find_refusal(host, target):
                return Response.from_status(status, text=f"cannot serve {target}")
            self._open[host] += 1
            if self._awake_at is None:
                self._awake_at = time.monotonic() + self.conditions.wake_up_time
        try:
            time.sleep(max(self._awake_at - time.monotonic(), 0))
            return self._serve(host, target)
        finally:
            with self._lock:
                self._open[host] -= 1

    def _find_refusal(self, host: str, target: str) -> int | None:
        path, _, expiry = target.partition(f"?sig={SIGNATURE}")
        now = time.monotonic()
        self._per_second[int(now)] += 1
        if self._per_second[int(now)] > self.conditions.requests_per_second:
            return 429
        if self._open[host] >= self.conditions.connections:
            return 503
        if expiry and float(expiry) < now:
            return 403
        if self.conditions.first_failure is not None and path not in self._seen:
            self._seen.add(path)
            suffix, status = self.conditions.first_failure
            if path.endswith(suffix):
                return status
        return None

    def _serve(self, host: str, target: str) -> Response:
        query = f"?sig={SIGNATURE}{time.monotonic() + self.conditions.link_lifetime}"
        if self.conditions.redirects_to_signed_links and target.endswith(".zip"):
            location = f"https://bucket.example.test/{host}{target}{query}"
            return Response.from_status(302, headers=(("Location", location),))
        path = target.partition("?")[0]
        if host == "bucket.example.test":
            host = path.split("/")[1]
            path = path.removeprefix(f"/{host}")
        response = self.world.respond(host, path)
        if path.endswith(".zip"):
            self._packages += 1
            if self._packages <= self.conditions.delayed_packages:
                time.sleep(self.conditions.package_delay)
        elif self.conditions.lists_signed_links:
            return replace(response, body=_LINK.sub(rb"\1" + query.encode(), response.body))
        return response
