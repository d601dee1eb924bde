"""Stream a package download, converting mid-transfer failures to typed errors."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing
from types import MappingProxyType
from typing import Final, Self

import httpx
from msgspec import Struct

from lockwarden.core.http.exchanges import HttpResponse, get_content_encoding, get_content_length, iter_body
from lockwarden.core.http.request_reporting import NULL_REQUEST_REPORTER, RequestReporter
from lockwarden.core.http.retries import is_rate_limited
from lockwarden.core.http.transport.content_encoding import EncodingError, TruncatedEncodingError, is_encoded
from lockwarden.core.http.transport.errors import explain_transport_error
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.amounts import format_seconds
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.urls import get_url_host, redact_url

_MAX_HEADER_LENGTH: Final = 200

RETRYABLE_CODES: Final = frozenset(
    {ProblemCode.TIMEOUT, ProblemCode.CONNECTION_RESET, ProblemCode.SHORT_BODY, ProblemCode.NO_CONNECTION}
)


class ResponseSummary(Struct, frozen=True, kw_only=True):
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
    def from_response(cls, reply: HttpResponse) -> Self:
        headers = reply.response.headers
        return cls(
            url=redact_url(reply.url),
            status=reply.response.status_code,
            redirects=reply.redirects,
            content_type=headers.get("content-type", "")[:_MAX_HEADER_LENGTH],
            etag=headers.get("etag", "")[:_MAX_HEADER_LENGTH],
            last_modified=headers.get("last-modified", "")[:_MAX_HEADER_LENGTH],
            limited=is_rate_limited(reply.response.status_code, headers),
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
    server_message: str = ""
    """The server's untrusted, redacted error message, if it was read."""


def open_package_stream(
    reply: HttpResponse, *, stage: Stage, settings: HttpSettings, reporting: RequestReporter = NULL_REQUEST_REPORTER
) -> PackageStream:
    """Wrap a download response, enforcing the timeout and the minimum transfer rate."""
    headers = reply.response.headers
    encoded = is_encoded(get_content_encoding(reply.response))
    length = get_content_length(reply)
    size = length if not encoded and length >= 0 else None
    return PackageStream(
        url=redact_url(reply.url),
        status=reply.response.status_code,
        declared_size=size,
        encoded=encoded,
        content_type=headers.get("content-type", ""),
        headers=MappingProxyType(dict(headers.items())),
        redirects=reply.redirects,
        chunks=_iter_chunks(
            reply, stage, settings, lambda received: reporting.report_bytes(reply.number, received, size)
        ),
    )


async def _iter_chunks(
    reply: HttpResponse, stage: Stage, settings: HttpSettings, on_bytes: Callable[[int], None]
) -> AsyncGenerator[bytes, None]:
    loop = asyncio.get_running_loop()
    received = 0
    deadline = loop.time() + settings.package_timeout
    rate_monitor = TransferRateMonitor(
        min_bytes=settings.package_least, seconds=settings.package_window, now=loop.time()
    )
    try:
        async with aclosing(iter_body(reply)) as chunks:
            while True:
                # Only decoded content counts as progress.
                try:
                    async with asyncio.timeout_at(rate_monitor.deadline) as timeout:
                        chunk = await anext(chunks, None)
                except TimeoutError:
                    if timeout.expired():
                        raise _make_slow_download_error(reply, stage, _describe_slow_download(settings)) from None
                    raise
                if chunk is None:
                    return
                if not rate_monitor.count(len(chunk), loop.time()):
                    raise _make_slow_download_error(reply, stage, _describe_slow_download(settings))
                received += len(chunk)
                on_bytes(received)
                yield chunk
                if loop.time() > deadline:
                    raise _make_slow_download_error(
                        reply, stage, f"did not finish downloading within {format_seconds(settings.package_timeout)}"
                    )
    except TruncatedEncodingError as error:
        raise BadAnswerError(
            f"{redact_url(reply.url)} returned {error}", stage=stage, code=ProblemCode.SHORT_BODY
        ) from error
    except EncodingError as error:
        raise BadAnswerError(
            f"{redact_url(reply.url)} returned {error}", stage=stage, code=ProblemCode.CONTENT_ENCODING
        ) from error
    except (httpx.TransportError, OSError) as error:
        raise explain_transport_error(error, host=get_url_host(reply.url), in_body=True).to_error(
            stage, error
        ) from error


def _describe_slow_download(settings: HttpSettings) -> str:
    min_bytes, seconds = settings.package_least, settings.package_window
    return f"is downloading too slowly (less than {min_bytes} bytes in {format_seconds(seconds)})"


def _make_slow_download_error(reply: HttpResponse, stage: Stage, reason: str) -> NoAnswerError:
    """Build an error that is not retried, because another attempt would be just as slow."""
    return NoAnswerError(
        f"{redact_url(reply.url)} {reason}",
        stage=stage,
        code=ProblemCode.TOO_SLOW,
        hint="try again later. The server or network may be overloaded, or the download may be throttled",
    )


class TransferRateMonitor:
    """Requires a minimum number of bytes in each consecutive time window."""

    def __init__(self, *, min_bytes: int, seconds: float, now: float) -> None:
        self._min_bytes = min_bytes
        self._seconds = seconds
        self._end = now + seconds
        self._received = 0

    @property
    def deadline(self) -> float:
        """When the transfer fails if no more bytes arrive."""
        return self._end if self._received < self._min_bytes else self._end + self._seconds

    def count(self, size: int, now: float) -> bool:
        """Record received bytes. Return False if the previous window was below the minimum."""
        if now >= self._end:
            if self._received < self._min_bytes:
                return False
            self._end = now + self._seconds
            self._received = 0
        self._received += size
        return True
