"""Stream a package download, converting mid-transfer failures to typed errors."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing
from types import MappingProxyType
from typing import Final, Self

import httpx
from msgspec import Struct

from lockwarden.core.http.exchanges import HttpResponse, announced_length, body_of, encoding_of
from lockwarden.core.http.request_reporting import UNREPORTED, RequestReporting
from lockwarden.core.http.retries import limits_requests
from lockwarden.core.http.transport.content_encoding import EncodedEndError, EncodingError, is_encoded
from lockwarden.core.http.transport.errors import explain_transport_error
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import host_of, redacted

_LONGEST_VALUE: Final = 200

PASSING_CODES: Final = frozenset(
    {ProblemCode.TIMEOUT, ProblemCode.CONNECTION_RESET, ProblemCode.SHORT_BODY, ProblemCode.NO_CONNECTION}
)


class AnswerHead(Struct, frozen=True, kw_only=True):
    """The redacted status and headers of a final response, recorded as a download's provenance."""

    url: str
    status: int
    redirects: tuple[str, ...] = ()
    """The redacted URLs that redirected here."""
    content_type: str = ""
    etag: str = ""
    last_modified: str = ""
    limited: bool = False
    """Whether the response indicates rate limiting."""

    @classmethod
    def of(cls, reply: HttpResponse) -> Self:
        headers = reply.response.headers
        return cls(
            url=redacted(reply.url),
            status=reply.response.status_code,
            redirects=reply.redirects,
            content_type=headers.get("content-type", "")[:_LONGEST_VALUE],
            etag=headers.get("etag", "")[:_LONGEST_VALUE],
            last_modified=headers.get("last-modified", "")[:_LONGEST_VALUE],
            limited=limits_requests(reply.response.status_code, headers),
        )


class PackageStream(Struct, frozen=True, kw_only=True):
    """The unverified response to a download request."""

    url: str
    """The final URL, redacted."""
    status: int
    declared_size: int | None
    """The Content-Length, or None if it is missing or describes an encoded body."""
    encoded: bool
    """Whether the server compressed the body despite `Accept-Encoding: identity`."""
    content_type: str
    headers: Mapping[str, str]
    """All headers, with lower-case names."""
    redirects: tuple[str, ...]
    """The redacted URLs that redirected here."""
    chunks: AsyncGenerator[bytes, None]
    """The decoded body, readable once. Raises NoAnswerError or BadAnswerError."""
    said: str = ""
    """The server's untrusted, redacted error message, if it was read."""


def package_stream(
    reply: HttpResponse, *, stage: Stage, settings: HttpSettings, reporting: RequestReporting = UNREPORTED
) -> PackageStream:
    """Wrap a download response, enforcing the timeout and the minimum transfer rate."""
    headers = reply.response.headers
    encoded = is_encoded(encoding_of(reply.response))
    length = announced_length(reply)
    size = length if not encoded and length >= 0 else None
    return PackageStream(
        url=redacted(reply.url),
        status=reply.response.status_code,
        declared_size=size,
        encoded=encoded,
        content_type=headers.get("content-type", ""),
        headers=MappingProxyType(dict(headers.items())),
        redirects=reply.redirects,
        chunks=_chunks(reply, stage, settings, lambda received: reporting.arrived(reply.number, received, size)),
    )


async def _chunks(
    reply: HttpResponse, stage: Stage, settings: HttpSettings, arrived: Callable[[int], None]
) -> AsyncGenerator[bytes, None]:
    loop = asyncio.get_running_loop()
    received = 0
    deadline = loop.time() + settings.package_timeout
    rate_monitor = Pace(least=settings.package_least, seconds=settings.package_window, now=loop.time())
    try:
        async with aclosing(body_of(reply)) as chunks:
            while True:
                # Only decoded content counts as progress.
                try:
                    async with asyncio.timeout_at(rate_monitor.deadline) as timeout:
                        chunk = await anext(chunks, None)
                except TimeoutError:
                    if timeout.expired():
                        raise _given_up(reply, stage, _too_slow(settings)) from None
                    raise
                if chunk is None:
                    return
                if not rate_monitor.count(len(chunk), loop.time()):
                    raise _given_up(reply, stage, _too_slow(settings))
                received += len(chunk)
                arrived(received)
                yield chunk
                if loop.time() > deadline:
                    raise _given_up(
                        reply, stage, f"did not finish downloading within {settings.package_timeout:g} seconds"
                    )
    except EncodedEndError as error:
        raise BadAnswerError(
            f"{redacted(reply.url)} returned {error}", stage=stage, code=ProblemCode.SHORT_BODY
        ) from error
    except EncodingError as error:
        raise BadAnswerError(
            f"{redacted(reply.url)} returned {error}", stage=stage, code=ProblemCode.CONTENT_ENCODING
        ) from error
    except (httpx.TransportError, OSError) as error:
        raise explain_transport_error(error, host=host_of(reply.url), in_body=True).error(stage, error) from error


def _too_slow(settings: HttpSettings) -> str:
    min_bytes, seconds = settings.package_least, settings.package_window
    return f"is downloading too slowly (less than {min_bytes} bytes in {seconds:g} seconds)"


def _given_up(reply: HttpResponse, stage: Stage, what: str) -> NoAnswerError:
    """Build an error that is not retried, because another attempt would be just as slow."""
    return NoAnswerError(
        f"{redacted(reply.url)} {what}",
        stage=stage,
        code=ProblemCode.TOO_SLOW,
        hint="try again later. The server or network may be overloaded, or the download may be throttled",
    )


class Pace:
    """Requires a minimum number of bytes in each consecutive time window."""

    def __init__(self, *, least: int, seconds: float, now: float) -> None:
        self._least = least
        self._seconds = seconds
        self._end = now + seconds
        self._got = 0

    @property
    def deadline(self) -> float:
        """When the transfer fails if no more bytes arrive."""
        return self._end if self._got < self._least else self._end + self._seconds

    def count(self, size: int, now: float) -> bool:
        """Record received bytes. Return False if the previous window was below the minimum."""
        if now >= self._end:
            if self._got < self._least:
                return False
            self._end = now + self._seconds
            self._got = 0
        self._got += size
        return True
