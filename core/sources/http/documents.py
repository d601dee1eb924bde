"""Read size-limited HTTP responses. Callers interpret the status, since its meaning depends on the endpoint."""

import contextlib
import hashlib
from collections.abc import Mapping
from contextlib import aclosing
from types import MappingProxyType
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.sources.http.exchanges import HttpResponse, get_content_encoding, get_content_length, iter_body
from lockwarden.core.sources.http.server_messages import (
    WITHHELD,
    contains_secret,
    extract_server_message,
    select_distinctive_secrets,
    select_unusual_secrets,
)
from lockwarden.core.sources.http.transport.content_encoding import EncodingError, TruncatedEncodingError, is_encoded
from lockwarden.core.system.budget import get_current_budget
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, Stage
from lockwarden.core.values.secret import Secret
from lockwarden.core.values.urls.parsing import redact_url

_OK: Final = 200
_MAX_ERROR_BODY_SIZE: Final = 64 * 1024
_MAX_HEADER_LENGTH: Final = 100


class HttpDocument(Struct, frozen=True, kw_only=True):
    """A final HTTP response. The body may be truncated unless the status is 200."""

    url: str
    """The final URL. It may contain a signed query, so redact it before display."""
    status: int
    content_type: str
    """The raw header, or empty if absent."""
    headers: Mapping[str, str]
    """All headers, with lower-case names."""
    body: bytes
    """The body after content decoding."""
    sha256: str
    """Lower-case hex digest of `body`."""
    redirects: tuple[str, ...]
    """The redacted URLs that redirected here."""
    credentials_sent: bool
    """Whether the final request carried a token or password."""
    server_message: str = ""
    """The server's untrusted error message, truncated and redacted. Empty for a 200."""
    secrets: tuple[Secret, ...] = ()
    """The credentials that the body may echo. Text from the body must not be shown if it contains one."""

    @property
    def media_type(self) -> str:
        """The content type without its parameters, in lower case."""
        return parse_media_type(self.content_type)


def parse_media_type(content_type: str) -> str:
    """Strip the parameters from a content type and lower-case it."""
    return content_type.partition(";")[0].strip().lower()


async def read_document(
    reply: HttpResponse,
    *,
    stage: Stage,
    limit: int,
    content_types: frozenset[str] | None,
    credentials_sent: bool,
    secrets: frozenset[str] = frozenset(),
) -> HttpDocument:
    """Read a response with at most `limit` decoded bytes, redacting `secrets` from its message and content type.

    Raises BadAnswerError for a 200 that is too large or has the wrong content type or corrupt gzip data, and
    NoAnswerError if the release's total budget is exceeded. Transport errors propagate only for a 200.
    """
    server_message = ""
    if reply.response.status_code == _OK:
        _check_content_type(reply, stage, content_types, secrets)
        body = b"" if reply.response.request.method == "HEAD" else await _read_body(reply, stage, limit)
    else:
        body = await read_partial_body(reply, stage, min(limit, _MAX_ERROR_BODY_SIZE))
        server_message = extract_server_message(
            body, secrets=secrets, status=reply.response.status_code, url=str(reply.url)
        )
    return HttpDocument(
        url=str(reply.url),
        status=reply.response.status_code,
        content_type=_get_content_type(reply, secrets),
        headers=MappingProxyType(dict(reply.response.headers.items())),
        body=body,
        sha256=hashlib.sha256(body).hexdigest(),
        redirects=reply.redirects,
        credentials_sent=credentials_sent,
        server_message=server_message,
        secrets=tuple(map(Secret, select_unusual_secrets(secrets))),
    )


def _get_content_type(reply: HttpResponse, secrets: frozenset[str]) -> str:
    header: str = reply.response.headers.get("content-type", "")
    return WITHHELD if contains_secret(header, select_distinctive_secrets(secrets)) else header


def _check_content_type(
    reply: HttpResponse, stage: Stage, content_types: frozenset[str] | None, secrets: frozenset[str]
) -> None:
    header = _get_content_type(reply, secrets)
    if content_types is None or parse_media_type(header) in content_types:
        return
    expected = " or ".join(sorted(content_types))
    raise BadAnswerError(
        f"{redact_url(reply.url)} returned content type “{header[:_MAX_HEADER_LENGTH]}”, expected {expected}"
        if header
        else f"{redact_url(reply.url)} returned no content type, expected {expected}",
        stage=stage,
        code=ProblemCode.CONTENT_TYPE,
        hint="check whether a proxy or login page is intercepting the request"
        if parse_media_type(header) == "text/html"
        else "check the URL, or ask the server's administrator to fix the Content-Type header",
    )


async def _read_body(reply: HttpResponse, stage: Stage, limit: int) -> bytes:
    url = redact_url(reply.url)
    size_error = BadAnswerError(
        f"the response from {url} exceeds the limit of {limit} bytes",
        stage=stage,
        code=ProblemCode.TOO_LARGE,
        hint="check that the URL points to a registry or mirror, whose responses are normally a few kilobytes",
    )
    body = bytearray()
    budget = get_current_budget()
    try:
        if not is_encoded(get_content_encoding(reply.response)) and get_content_length(reply) > limit:
            raise size_error
        async with aclosing(iter_body(reply)) as chunks:
            async for chunk in chunks:
                budget.charge_document(len(chunk), stage=stage)
                body += chunk
                if len(body) > limit:
                    raise size_error
    except TruncatedEncodingError as error:
        raise BadAnswerError(f"{url} returned {error}", stage=stage, code=ProblemCode.SHORT_BODY) from error
    except EncodingError as error:
        raise BadAnswerError(f"{url} returned {error}", stage=stage, code=ProblemCode.CONTENT_ENCODING) from error
    return bytes(body)


async def read_partial_body(reply: HttpResponse, stage: Stage, limit: int = _MAX_ERROR_BODY_SIZE) -> bytes:
    """Read up to `limit` bytes of the body, ignoring read errors."""
    body = bytearray()
    budget = get_current_budget()
    with contextlib.suppress(EncodingError, httpx.TransportError, OSError):
        async with aclosing(iter_body(reply)) as chunks:
            async for chunk in chunks:
                budget.charge_document(len(chunk), stage=stage)
                body += chunk
                if len(body) >= limit:
                    break
    return bytes(body[:limit])
