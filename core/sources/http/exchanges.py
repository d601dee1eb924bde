"""Send one HTTP request and follow the permitted redirects."""

import asyncio
import contextlib
import time
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Mapping
from contextlib import aclosing, asynccontextmanager
from functools import partial
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.package_waits import StartWait
from lockwarden.core.sources.http.redirect_policy import (
    REDIRECT_STATUSES,
    can_send_secrets,
    check_redirect_count,
    check_redirect_host,
    filter_headers,
    get_redirect_target,
    make_invalid_redirect_error,
)
from lockwarden.core.sources.http.request_reporting import NULL_REQUEST_REPORTER, RequestReporter
from lockwarden.core.sources.http.request_slots import RequestSlot
from lockwarden.core.sources.http.transport.connections import SETUP_TIMEOUT
from lockwarden.core.sources.http.transport.content_encoding import decode_content
from lockwarden.core.system.log import LOG, describe_error, is_logging
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.urls.parsing import get_url_host, redact_url

_MAX_RESTARTS: Final = 5
"""Each new redirect could lead to another host, and to another wait."""
_MAX_CONTENT_LENGTH_DIGITS: Final = 18
_CHUNKS_PER_YIELD: Final = 64
"""Chunks to read before yielding to the event loop."""
_MAX_LOGGED_HEADER_LENGTH: Final = 100
_MAX_DRAIN_SIZE: Final = 16 * 1024
"""Unneeded bodies up to this size are read so that the connection can be reused."""


class HttpRequest(Struct, frozen=True, kw_only=True):
    """A request with its redirect and credential rules."""

    url: httpx.URL
    stage: Stage
    headers: Mapping[str, str]
    secret_hosts: frozenset[str]
    """Normalised hosts that may receive credentials."""
    max_redirects: int
    insecure_hosts: frozenset[str]
    timeout: httpx.Timeout
    allows_redirect: Callable[[str], bool] | None = None
    method: str = "GET"
    """`GET` or `HEAD`. Redirects preserve it."""
    sent_to: set[str] | None = None
    """If set, collects the hosts that receive credentials."""
    secrets: frozenset[str] = frozenset()
    """Values that must not appear in a redirect URL."""
    plain_secrets: bool = False
    """Whether credentials may be sent over plain HTTP to loopback."""
    reporting: RequestReporter = NULL_REQUEST_REPORTER


class HttpResponse(Struct, frozen=True, kw_only=True):
    """The final response, with its body still unread."""

    response: httpx.Response
    url: httpx.URL
    redirects: tuple[str, ...]
    """The redacted URLs that redirected here."""
    secrets_sent: bool
    """Whether any credential headers were forwarded to this URL."""
    number: int = 0
    """The request's number in progress events."""


class SendError(Exception):
    """A transport error that occurred before the final response began."""

    def __init__(self, url: httpx.URL, cause: Exception) -> None:
        super().__init__(str(cause))
        self.url = url
        self.cause = cause


class Stopwatch:
    """A time limit for one exchange, consumed only inside `run` blocks."""

    def __init__(self, seconds: float) -> None:
        self.remaining = self._seconds = seconds

    def reset(self) -> None:
        self.remaining = self._seconds

    @asynccontextmanager
    async def run(self) -> AsyncIterator[None]:
        """Charge this block's duration to the limit. Raises TimeoutError when it runs out."""
        loop = asyncio.get_running_loop()
        start = loop.time()
        try:
            async with asyncio.timeout(self.remaining):
                yield
        finally:
            self.remaining -= loop.time() - start


@asynccontextmanager
async def exchange(
    client: httpx.AsyncClient,
    spec: HttpRequest,
    stopwatch: Stopwatch,
    slot: RequestSlot,
    start_wait: StartWait | None = None,
) -> AsyncIterator[HttpResponse]:
    """Send a request, follow redirects and yield the final response with its connection open.

    Raises NoAnswerError for a forbidden redirect or too many, BadAnswerError for one without a target, and SendError
    for transport errors. The caller handles errors while reading the body.
    """
    url = spec.url
    redirects: tuple[str, ...] = ()
    send_secrets = True
    restarts = 0
    while True:
        send_secrets = can_send_secrets(
            url, hosts=spec.secret_hosts, allow_loopback_http=spec.plain_secrets, chain_trusted=send_secrets
        )
        async with slot.connect(url, len(redirects)) as has_waited:
            needs_new_link = has_waited and bool(redirects) and restarts < _MAX_RESTARTS
            if not needs_new_link:
                with spec.reporting.track_request(get_url_host(url), spec.stage) as number:
                    request = _build_request(client, spec, url, send_secrets=send_secrets)
                    response = await _send(client, request, spec.stage, stopwatch, start_wait)
                    async with aclosing(response):
                        slot.record_response(url, response)
                        if response.status_code not in REDIRECT_STATUSES:
                            yield HttpResponse(
                                response=response,
                                url=url,
                                redirects=redirects,
                                secrets_sent=send_secrets,
                                number=number,
                            )
                            return
                        redirects = (*redirects, redact_url(url))
                        url = await _read_redirect(spec, url, response, stopwatch)
        check_redirect_count(redirects, spec.max_redirects, stage=spec.stage)
        # A redirect often leads to a signed link, which may have expired during the wait.
        if needs_new_link:
            await slot.reserve()
            restarts += 1
            url, redirects, send_secrets = spec.url, (), True
            stopwatch.reset()


def _build_request(
    client: httpx.AsyncClient, spec: HttpRequest, url: httpx.URL, *, send_secrets: bool
) -> httpx.Request:
    if send_secrets and spec.sent_to is not None:
        spec.sent_to.add(get_url_host(url))
    headers = filter_headers(spec.headers, secrets=send_secrets)
    return client.build_request(spec.method, url, headers=headers, timeout=spec.timeout)


async def _read_redirect(
    spec: HttpRequest, url: httpx.URL, response: httpx.Response, stopwatch: Stopwatch
) -> httpx.URL:
    target = get_redirect_target(
        url, response, stage=spec.stage, insecure_hosts=spec.insecure_hosts, secrets=spec.secrets
    )
    check_redirect_host(url, target, spec.allows_redirect, stage=spec.stage)
    await drain(response, stopwatch)
    return target


async def _wait_for_response(
    client: httpx.AsyncClient, request: httpx.Request, stopwatch: Stopwatch, start_wait: StartWait | None
) -> httpx.Response:
    send = partial(client.send, request, stream=True, auth=None, follow_redirects=False)
    if start_wait is not None:
        start_wait.begin(get_url_host(request.url))
    if start_wait is None or start_wait.deadline is None:
        async with stopwatch.run():
            return await send()
    # Only a host that has received the request can be preparing the package. Connecting keeps the usual limit.
    request.extensions[SETUP_TIMEOUT] = stopwatch.remaining
    try:
        async with asyncio.timeout_at(start_wait.deadline) as timeout:
            response = await send()
    except TimeoutError:
        if timeout.expired():
            start_wait.record_timeout()
        raise
    if not response.is_success:
        start_wait.stop()
    return response


async def _send(
    client: httpx.AsyncClient, request: httpx.Request, stage: Stage, stopwatch: Stopwatch, start_wait: StartWait | None
) -> httpx.Response:
    start = time.monotonic()
    outcome = "failed"
    details = "cancelled or invalid"
    try:
        response = await _wait_for_response(client, request, stopwatch, start_wait)
        outcome, details = str(response.status_code), _describe_body(response)
    except (httpx.TransportError, OSError) as error:
        details = describe_error(error)
        raise SendError(request.url, error) from error
    except (httpx.InvalidURL, UnicodeError) as error:  # httpx parses the Location header before we can
        raise make_invalid_redirect_error(request.url, stage) from error
    finally:
        if is_logging():
            milliseconds = (time.monotonic() - start) * 1000
            url = redact_url(request.url)
            LOG.debug("%s %s %s after %d ms (%s)", request.method, url, outcome, milliseconds, details)
    return response


def _describe_body(response: httpx.Response) -> str:
    media_type: str = response.headers.get("content-type", "no content type")[:_MAX_LOGGED_HEADER_LENGTH]
    length = _parse_content_length(response)
    if length < 0:
        return media_type
    return f"{media_type}, {length} bytes announced"


def iter_body(reply: HttpResponse) -> AsyncGenerator[bytes]:
    """Iterate over the decoded body. Raises EncodingError, httpx.TransportError or OSError."""
    response = reply.response
    if response.is_stream_consumed:  # httpx has already read and decoded an injected transport's body
        return _iter_once(response.content)
    return decode_content(_iter_cooperatively(response.aiter_raw()), get_content_encoding(response))


async def _iter_cooperatively(chunks: AsyncIterator[bytes]) -> AsyncGenerator[bytes]:
    """Yield to the event loop regularly, so that a flood of tiny chunks cannot starve other tasks."""
    chunk_count = 0
    async for chunk in chunks:
        yield chunk
        chunk_count += 1
        if chunk_count % _CHUNKS_PER_YIELD == 0:
            await asyncio.sleep(0)


async def _iter_once(content: bytes) -> AsyncGenerator[bytes]:
    yield content


def get_content_encoding(response: httpx.Response) -> str:
    """Return the first Content-Encoding header, as Terraform does, or an empty string."""
    return next(iter(response.headers.get_list("content-encoding")), "")


def get_content_length(reply: HttpResponse) -> int:
    """Return the declared length of the encoded body, or -1 if unknown."""
    return _parse_content_length(reply.response)


def _parse_content_length(response: httpx.Response) -> int:
    if "transfer-encoding" in response.headers:  # overrides Content-Length (RFC 9112, 6.3)
        return -1
    text = response.headers.get("content-length", "")
    return int(text) if text.isascii() and text.isdigit() and len(text) <= _MAX_CONTENT_LENGTH_DIGITS else -1


async def drain(response: httpx.Response, stopwatch: Stopwatch) -> None:
    """Discard a short body so that the connection can be reused. A long one is left unread."""
    if response.is_stream_consumed or not 0 <= _parse_content_length(response) <= _MAX_DRAIN_SIZE:
        return
    with contextlib.suppress(httpx.TransportError, TimeoutError):
        async with stopwatch.run():
            async for _ in response.aiter_raw():
                pass
