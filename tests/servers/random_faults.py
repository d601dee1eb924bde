"""Seeded random fault injection for test servers."""

import random
import threading
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from enum import StrEnum

from lockwarden.demo.world import JSON_TYPE, Response
from servers.https import ConnectionFault, FaultMode, Respond

_OTHER_JSON = (b"[]", b"{}", b"null", b'"a"', b"[" * 2_000, b'{"versions":[{"version":"1.0.0"')


class RandomFault(StrEnum):
    """A way in which a response can fail."""

    CLOSED = "the connection is closed before a status"
    RESET = "the connection is reset before a status"
    RESET_HALFWAY = "the connection is reset in the middle of the body"
    CUT = "the body ends before its announced length"
    LONGER = "the body is longer than announced"
    TRAILING = "bytes follow what the body should be"
    BROKEN = "500"
    BURST = "503, and for the next two requests for the same thing as well"
    BUSY = "429 with Retry-After: 0"
    EMPTY = "200 with an empty body"
    HTML = "200 with a log-in page"
    OTHER_JSON = "200 with JSON of another shape"
    FLIPPED = "one bit of the body is another"


@dataclass(slots=True, kw_only=True)
class FaultInjector:
    """Fails each response with a fixed probability.

    The nth response for a path depends only on the seed, the path and n, so request order does not matter.
    """

    seed: int
    probability: float
    happened: Counter[RandomFault] = field(default_factory=Counter)
    _request_counts: Counter[str] = field(default_factory=Counter)
    _still_down: defaultdict[str, int] = field(default_factory=lambda: defaultdict(int))
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def wrap(self, respond: Respond) -> Respond:
        """Return a handler that injects faults into the responses of `respond`."""
        return lambda host, path, headers: self._maybe_fail(path, respond(host, path, headers))

    def _maybe_fail(self, path: str, response: Response) -> Response:
        with self._lock:
            rng = random.Random(f"{self.seed} {path} {self._request_counts[path]}")
            self._request_counts[path] += 1
            fault = self._choose_fault(path, rng)
            if fault is None:
                return response
            self.happened[fault] += 1
        return _apply_fault(response, fault, rng)

    def _choose_fault(self, path: str, rng: random.Random) -> RandomFault | None:
        if self._still_down[path]:
            self._still_down[path] -= 1
            return RandomFault.BURST
        if rng.random() >= self.probability:
            return None
        fault = rng.choice(tuple(RandomFault))
        if fault is RandomFault.BURST:
            self._still_down[path] = 2
        return fault


def _apply_fault(response: Response, fault: RandomFault, rng: random.Random) -> Response:
    body = response.body
    match fault:
        case RandomFault.CLOSED:
            raise ConnectionFault(FaultMode.CLOSE)
        case RandomFault.RESET:
            raise ConnectionFault(FaultMode.RESET)
        case RandomFault.RESET_HALFWAY:
            raise ConnectionFault(
                FaultMode.RESET, response=_with_content_length(response, len(body)), after=len(body) // 2
            )
        case RandomFault.CUT:
            raise ConnectionFault(
                FaultMode.CLOSE, response=_with_content_length(response, len(body)), after=rng.randrange(len(body))
            )
        case RandomFault.LONGER:
            return _with_content_length(response, max(len(body) - 3, 0))
        case RandomFault.TRAILING:
            return Response(status=response.status, headers=response.headers, body=body + b"x" * 10)
        case RandomFault.BROKEN:
            return Response.from_status(500)
        case RandomFault.BURST:
            return Response.from_status(503)
        case RandomFault.BUSY:
            return Response.from_status(429, headers=(("Retry-After", "0"),))
        case RandomFault.EMPTY:
            return Response(headers=response.headers)
        case RandomFault.HTML:
            return Response(headers=(("Content-Type", "text/html"),), body=b"<html>Log in</html>")
        case RandomFault.OTHER_JSON:
            return Response(headers=(("Content-Type", JSON_TYPE),), body=rng.choice(_OTHER_JSON))
        case RandomFault.FLIPPED:
            return Response(status=response.status, headers=response.headers, body=_flip_bit(response, rng))


def _with_content_length(response: Response, length: int) -> Response:
    return Response(
        status=response.status, headers=(*response.headers, ("Content-Length", str(length))), body=response.body
    )


def _flip_bit(response: Response, rng: random.Random) -> bytes:
    body = bytearray(response.body)
    offset = rng.randrange(len(body))
    body[offset] ^= 1 << rng.randrange(8)
    return bytes(body)
