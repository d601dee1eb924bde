"""Retry handling for server errors and rate limits."""

from __future__ import annotations

import contextlib
from http import HTTPStatus
from typing import Final

from lockwarden.core.http.documents import some_body
from lockwarden.core.http.exchanges import HttpResponse, Stopwatch
from lockwarden.core.http.retries import LONGEST_WAIT, Retry, limits_requests, pause_asked
from lockwarden.core.http.server_messages import quoted, words_in
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import host_of

_LIMITED: Final = Hint(
    "the server is rate limiting requests. Try again later, or lower `--jobs`",
    Action.REDUCE_JOBS,
)


async def busy_server(
    reply: HttpResponse, watch: Stopwatch, stage: Stage, secrets: frozenset[str], *, now: float
) -> Retry:
    """Build a retry that honours the server's requested delay. `now` is the Unix time.

    `secrets` are redacted. The message names the host but not the document, so that it is reported only once.
    """
    server_message, status = "", reply.response.status_code
    with contextlib.suppress(TimeoutError):
        async with watch.running():
            server_message = words_in(await some_body(reply, stage), secrets=secrets, status=status)
    delay = pause_asked(reply.response.headers, now)
    delay_note = f" (retry after {delay:.0f} seconds)" if delay else ""
    error = NoAnswerError(
        f"{host_of(reply.url)} returned {status} {phrase(status)}".rstrip() + delay_note + quoted(server_message),
        stage=stage,
        code=ProblemCode.HTTP_STATUS,
        hint=_LIMITED
        if limits_requests(status, reply.response.headers)
        else "the server is overloaded or failing. Try again later",
    ).with_response(status=status, host=host_of(reply.url), server_message=server_message)
    return Retry(error=error, after=None if delay is None else min(delay, LONGEST_WAIT))


def phrase(status: int) -> str:
    """Return the standard reason phrase, rather than the one the server sent."""
    try:
        return HTTPStatus(status).phrase
    except ValueError:
        return ""
