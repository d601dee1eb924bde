"""Stream a package download, converting mid-transfer failures to typed errors."""

import asyncio
import math
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Mapping
from contextlib import aclosing
from types import MappingProxyType
from typing import Final, Self

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.exchanges import HttpResponse, get_content_encoding, get_content_length, iter_body
from lockwarden.core.sources.http.package_waits import START_SIZE, StartWait
from lockwarden.core.sources.http.request_reporting import NULL_REQUEST_REPORTER, RequestReporter
from lockwarden.core.sources.http.retries import is_rate_limited
from lockwarden.core.sources.http.transport.content_encoding import EncodingError, TruncatedEncodingError, is_encoded
from lockwarden.core.sources.http.transport.errors import explain_transport_error
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.text.amounts import format_seconds
from lockwarden.core.values.urls.parsing import get_url_host, redact_url

_MAX_HEADER_LENGTH: Final = 200
_SLOW_HINT: Final = "try again later. The server or network may be overloaded, or the download may be throttled"

_RETRYABLE_CODES: Final = frozenset(
    {ProblemCode.TIMEOUT, ProblemCode.CONNECTION_RESET, ProblemCode.SHORT_BODY, ProblemCode.NO_CONNECTION}
)


class _SlowTransferError(NoAnswerError):
    """A download fell below the minimum rate, for example while a laptop was asleep."""


def is_interruption(error: SourceError) -> bool:
    """Check whether another attempt could finish a download that failed in its body."""
    return error.code in _RETRYABLE_CODES or isinstance(error, _SlowTransferError)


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
    full_url: str
    """The final URL with its query, which may be a signature. Never display it."""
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
    chunks: AsyncGenerator[bytes]
    """The decoded body, readable once. Raises NoAnswerError or BadAnswerError."""
    server_message: str = ""
    """The server's untrusted, redacted error message, if it was read."""


def open_package_stream(
    reply: HttpResponse,
    *,
    stage: Stage,
    settings: HttpSettings,
    start_wait: StartWait,
    reporting: RequestReporter = NULL_REQUEST_REPORTER,
) -> PackageStream:
    """Wrap a download response, enforcing the timeout and the minimum transfer rate."""
    headers = reply.response.headers
    encoded = is_encoded(get_content_encoding(reply.response))
    length = get_content_length(reply)
    size = length if not encoded and length >= 0 else None
    return PackageStream(
        url=redact_url(reply.url),
        full_url=str(reply.url),
        status=reply.response.status_code,
        declared_size=size,
        encoded=encoded,
        content_type=headers.get("content-type", ""),
        headers=MappingProxyType(dict(headers.items())),
        redirects=reply.redirects,
        chunks=_iter_chunks(
            reply, stage, settings, start_wait, lambda received: reporting.report_bytes(reply.number, received, size)
        ),
    )


async def _iter_chunks(
    reply: HttpResponse, stage: Stage, settings: HttpSettings, start_wait: StartWait, on_bytes: Callable[[int], None]
) -> AsyncGenerator[bytes]:
    loop = asyncio.get_running_loop()
    received = 0
    deadline = loop.time() + settings.package_timeout
    limits = _TransferLimits(reply, stage, settings, start_wait)
    try:
        async with aclosing(iter_body(reply)) as chunks:
            # Only decoded content counts as progress.
            while (chunk := await limits.read(chunks)) is not None:
                if received < START_SIZE <= received + len(chunk):
                    limits.end_start_wait()
                received += len(chunk)
                on_bytes(received)
                yield chunk
                if loop.time() > deadline:
                    # This is not retried, because another attempt would be just as slow.
                    raise NoAnswerError(
                        f"{redact_url(reply.url)} did not finish downloading within "
                        f"{format_seconds(settings.package_timeout)}",
                        stage=stage,
                        code=ProblemCode.TOO_SLOW,
                        hint=_SLOW_HINT,
                    )
        limits.end_start_wait()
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


class _TransferLimits:
    """The stall limit and the minimum rate of one response. Neither ends a download during the wait for its start."""

    def __init__(self, reply: HttpResponse, stage: Stage, settings: HttpSettings, start_wait: StartWait) -> None:
        self._reply = reply
        self._stage = stage
        self._settings = settings
        self._start_wait = start_wait
        self._now = asyncio.get_running_loop().time
        self._rate = self._create_rate_monitor()

    def _create_rate_monitor(self) -> TransferRateMonitor:
        settings = self._settings
        return TransferRateMonitor(min_bytes=settings.package_least, seconds=settings.package_window, now=self._now())

    def end_start_wait(self) -> None:
        # The time that a scanner took says nothing about the rate from here on.
        if self._start_wait.deadline is not None:
            self._rate = self._create_rate_monitor()
        if self._reply.response.is_success:
            self._start_wait.record_package()

    async def read(self, chunks: AsyncIterator[bytes]) -> bytes | None:
        """Return the next chunk, or None at the end. Raises TimeoutError for a stall."""
        stall_deadline = self._now() + self._settings.package_stall
        wait_deadline = self._start_wait.deadline or -math.inf
        # A slow but steady link meets the usual limits, so it may take longer than the wait.
        deadline = max(min(stall_deadline, self._rate.deadline), wait_deadline)
        try:
            async with asyncio.timeout_at(deadline) as timeout:
                chunk = await anext(chunks, None)
        except TimeoutError:
            if not timeout.expired():
                raise
            self._start_wait.record_timeout()
            if stall_deadline <= deadline:
                raise
            raise self._make_slow_error() from None
        if chunk is None:
            return None
        is_fast_enough = self._rate.count(len(chunk), self._now())
        if not is_fast_enough and self._now() >= wait_deadline:
            self._start_wait.record_timeout()
            raise self._make_slow_error()
        return chunk

    def _make_slow_error(self) -> _SlowTransferError:
        minimum = f"{self._settings.package_least} bytes in {format_seconds(self._settings.package_window)}"
        return _SlowTransferError(
            f"{redact_url(self._reply.url)} is downloading too slowly (less than {minimum})",
            stage=self._stage,
            code=ProblemCode.TOO_SLOW,
            hint=_SLOW_HINT,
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
