"""Retry handling for server errors and rate limits."""

import contextlib
from http import HTTPStatus
from typing import Final

from lockwarden.core.sources.http.documents import read_partial_body
from lockwarden.core.sources.http.exchanges import HttpResponse, Stopwatch
from lockwarden.core.sources.http.retries import Retry, get_requested_delay, is_rate_limited, limit_delay
from lockwarden.core.sources.http.server_messages import extract_server_message, quote_server_message
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.text.amounts import format_seconds
from lockwarden.core.values.urls.parsing import get_url_host

_RATE_LIMIT_HINT: Final = Hint(
    "the server is rate limiting requests. Try again later, or lower `--jobs`", Action.REDUCE_JOBS
)


async def build_server_retry(
    reply: HttpResponse, stopwatch: Stopwatch, stage: Stage, secrets: frozenset[str], *, now: float
) -> Retry:
    """Build a retry that honours the server's requested delay. `now` is the Unix time.

    `secrets` are redacted. The message names the host but not the document, so that it is reported only once.
    """
    server_message, status = "", reply.response.status_code
    with contextlib.suppress(TimeoutError):
        async with stopwatch.run():
            server_message = extract_server_message(
                await read_partial_body(reply, stage), secrets=secrets, status=status, url=str(reply.url)
            )
    delay = get_requested_delay(reply.response.headers, now)
    delay_note = f" (retry after {format_seconds(round(delay))})" if delay else ""
    error = NoAnswerError(
        f"{get_url_host(reply.url)} returned {status} {get_status_phrase(status)}".rstrip()
        + delay_note
        + quote_server_message(server_message),
        stage=stage,
        code=ProblemCode.HTTP_STATUS,
        hint=_RATE_LIMIT_HINT
        if is_rate_limited(status, reply.response.headers)
        else "the server is overloaded or failing. Try again later",
    ).with_response(status=status, host=get_url_host(reply.url), server_message=server_message)
    error.is_rate_limit = is_rate_limited(status, reply.response.headers)
    return Retry(error=error, after=None if delay is None else limit_delay(delay))


def get_status_phrase(status: int) -> str:
    """Return the standard reason phrase, rather than the one the server sent."""
    try:
        return HTTPStatus(status).phrase
    except ValueError:
        return ""
