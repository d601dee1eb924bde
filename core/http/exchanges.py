"""Send one HTTP request and follow the permitted redirects."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncGenerator, AsyncIterator, Mapping
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Final, Protocol

import httpx
import msgspec
from msgspec import Struct

from lockwarden.core.http.redirect_policy import (
    REDIRECTS,
    check_count,
    headers_to_send,
    redirect_target,
    takes_secrets,
    unreadable_target,
)
from lockwarden.core.http.request_reporting import UNREPORTED, RequestReporting
from lockwarden.core.http.transport.content_encoding import decoded
from lockwarden.core.system.release_timeouts import queue_for
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.urls import host_of, redacted

_MOST_DIGITS: Final = 18
_AT_A_STRETCH: Final = 64
"""Chunks to read before yielding to the event loop."""
_DRAINED: Final = 16 * 1024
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
    method: str = "GET"
    """`GET` or `HEAD`. Redirects preserve it."""
    sent_to: set[str] | None = None
    """If set, collects the hosts that receive credentials."""
    secrets: frozenset[str] = frozenset()
    """Values that must not appear in a redirect URL."""
    plain_secrets: bool = False
    """Whether credentials may be sent over plain HTTP to loopback."""
    reporting: RequestReporting = UNREPORTED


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
        self._left = seconds

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Charge this block's duration to the limit. Raises TimeoutError when it runs out."""
        loop = asyncio.get_running_loop()
        start = loop.time()
        try:
            async with asyncio.timeout(self._left):
                yield
        finally:
            self._left -= loop.time() - start


class HostSlots(Protocol):
    """Schedules requests per host."""

    def of(self, url: httpx.URL) -> AbstractAsyncContextManager[object]:
        """Return a context manager that waits for a slot on the URL's host. May raise NoAnswerError."""
        ...

    def answered(self, url: httpx.URL, response: httpx.Response) -> None:
        """Update the host's state from a response's status and headers."""
        ...


class Slots(Struct, frozen=True):
    """Limits concurrent requests per host and port."""

    per_host: int
    _taken: dict[str, asyncio.Semaphore] = msgspec.field(default_factory=dict)

    def of(self, url: httpx.URL) -> asyncio.Semaphore:
        return self._taken.setdefault(host_of(url), asyncio.Semaphore(self.per_host))

    def answered(self, url: httpx.URL, response: httpx.Response) -> None:
        """Do nothing, because the limit is fixed."""


@asynccontextmanager
async def exchange(
    client: httpx.AsyncClient, ask: HttpRequest, watch: Stopwatch, slots: HostSlots
) -> AsyncIterator[HttpResponse]:
    """Send a request, follow redirects and yield the final response with its connection open.

    Raises NoAnswerError for a forbidden redirect or too many, BadAnswerError for one without a target, and SendError
    for transport errors. The caller handles errors while reading the body.
    """
    url = ask.url
    redirects: tuple[str, ...] = ()
    send_secrets = True
    while True:
        send_secrets = takes_secrets(url, hosts=ask.secret_hosts, plain=ask.plain_secrets, so_far=send_secrets)
        if send_secrets and ask.sent_to is not None:
            ask.sent_to.add(host_of(url))
        async with queue_for(slots.of(url)):
            with ask.reporting.request(host_of(url), ask.stage) as number:
                headers = headers_to_send(ask.headers, secrets=send_secrets)
                request = client.build_request(ask.method, url, headers=headers, timeout=ask.timeout)
                response = await _send(client, request, ask.stage, watch)
                slots.answered(url, response)
                try:
                    if response.status_code not in REDIRECTS:
                        yield HttpResponse(
                            response=response, url=url, redirects=redirects, secrets_sent=send_secrets, number=number
                        )
                        return
                    target = redirect_target(
                        url, response, stage=ask.stage, insecure_hosts=ask.insecure_hosts, secrets=ask.secrets
                    )
                    await drain(response, watch)
                finally:
                    await response.aclose()
        redirects = (*redirects, redacted(url))
        check_count(redirects, ask.max_redirects, stage=ask.stage)
        url = target


async def _send(client: httpx.AsyncClient, request: httpx.Request, stage: Stage, watch: Stopwatch) -> httpx.Response:
    try:
        async with watch.running():
            return await client.send(request, stream=True, auth=None, follow_redirects=False)
    except (httpx.TransportError, OSError) as error:
        raise SendError(request.url, error) from error
    except (httpx.InvalidURL, UnicodeError) as error:  # httpx parses the Location header before we can
        raise unreadable_target(request.url, stage) from error


def body_of(reply: HttpResponse) -> AsyncGenerator[bytes, None]:
    """Iterate over the decoded body. Raises EncodingError, httpx.TransportError or OSError."""
    response = reply.response
    if response.is_stream_consumed:  # httpx has already read and decoded an injected transport's body
        return _whole(response.content)
    return decoded(_in_turns(response.aiter_raw()), encoding_of(response))


async def _in_turns(pieces: AsyncIterator[bytes]) -> AsyncGenerator[bytes, None]:
    """Yield to the event loop regularly, so that a flood of tiny chunks cannot starve other tasks."""
    chunk_count = 0
    async for chunk in pieces:
        yield chunk
        chunk_count += 1
        if chunk_count % _AT_A_STRETCH == 0:
            await asyncio.sleep(0)


async def _whole(content: bytes) -> AsyncGenerator[bytes, None]:
    yield content


def encoding_of(response: httpx.Response) -> str:
    """Return the first Content-Encoding header, as Terraform does, or an empty string."""
    return next(iter(response.headers.get_list("content-encoding")), "")


def announced_length(reply: HttpResponse) -> int:
    """Return the declared length of the encoded body, or -1 if unknown."""
    return _length(reply.response)


def _length(response: httpx.Response) -> int:
    if "transfer-encoding" in response.headers:  # overrides Content-Length (RFC 9112, 6.3)
        return -1
    text = response.headers.get("content-length", "")
    return int(text) if text.isascii() and text.isdigit() and len(text) <= _MOST_DIGITS else -1


async def drain(response: httpx.Response, watch: Stopwatch) -> None:
    """Discard a short body so that the connection can be reused. A long one is left unread."""
    if response.is_stream_consumed or not 0 <= _length(response) <= _DRAINED:
        return
    with contextlib.suppress(httpx.TransportError, TimeoutError):
        async with watch.running():
            async for _ in response.aiter_raw():
                pass
