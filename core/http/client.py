"""The shared HTTP client, with limits, timeouts, retries, redirects, credentials and typed errors.

It does not verify the content of responses.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AsyncExitStack, aclosing
from copy import copy
from typing import TYPE_CHECKING, Final, Self, TypeVar

import httpx
from msgspec.structs import replace

from lockwarden.core.evidence.events import Report, RetryScheduled, ignore
from lockwarden.core.http.documents import HttpDocument, read_document
from lockwarden.core.http.exchanges import (
    HostSlots,
    HttpRequest,
    HttpResponse,
    SendError,
    Slots,
    Stopwatch,
    exchange,
)
from lockwarden.core.http.host_tokens import CredentialsLookup, HostTokens, no_credentials
from lockwarden.core.http.interceptor import LIVE, DocumentQuestion, Tape
from lockwarden.core.http.redirect_policy import MOST_REDIRECTS
from lockwarden.core.http.request_reporting import RequestReporting
from lockwarden.core.http.retries import Retry, RetryBudget, limits_requests, may_pass
from lockwarden.core.http.server_messages import secrets_of, unmistakable
from lockwarden.core.http.transport.connections import open_client
from lockwarden.core.http.transport.proxies import uses_proxy
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.http.transport.tls import issuer_shown_by
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import first_url, host_of, readable, redacted

if TYPE_CHECKING:
    from lockwarden.core.http.package_streams import AnswerHead, PackageStream
    from lockwarden.core.http.remote_workers import PackagesElsewhere
    from lockwarden.core.http.transport.errors import TransportFailure
    from lockwarden.core.values.secret import Secret

_ISSUER_SECONDS: Final = 5.0
"""Seconds allowed for looking up a rejected certificate's issuer for the error message."""
_T = TypeVar("_T")


class HttpClient:
    """An HTTPS client. Open one per audit with `async with`."""

    def __init__(
        self,
        settings: HttpSettings,
        *,
        now: Callable[[], float],
        report: Report = ignore,
        credentials: CredentialsLookup = no_credentials,
        transport: httpx.AsyncBaseTransport | None = None,
        sleep: Callable[[float], Awaitable[object]] = asyncio.sleep,
        package_slots: HostSlots | None = None,
        tape: Tape = LIVE,
        elsewhere: PackagesElsewhere | None = None,
    ) -> None:
        """`transport` replaces the network, and `now` returns the Unix time.

        `package_slots` overrides the per-host download limit in `settings`. `interceptor` can record or replay
        requests. `remote_fetcher` downloads the packages that need no credentials.
        """
        self.settings = settings
        self.tape = tape
        self.elsewhere = elsewhere
        self._report = report
        self._reporting = RequestReporting(report)
        self._transport = transport
        self._sleep = sleep
        self._now = now
        self._opened: httpx.AsyncClient | None = None
        self._tokens = HostTokens(credentials)
        self._find_login: Callable[[str], Secret | None] = lambda _: None
        self._secrets: set[str] = set()
        self._document_slots = Slots(settings.documents_per_host)
        self._package_slots = package_slots or Slots(settings.packages_per_host)

    async def __aenter__(self) -> Self:
        """Load the trusted certificates. Raises InputError if they or a proxy variable are invalid."""
        self._opened = await asyncio.to_thread(open_client, self.settings, self._transport)
        return self

    async def __aexit__(self, *_: object) -> None:
        client, self._opened = self._opened, None
        if client is not None:
            await client.aclose()

    def token_hosts(self, host: str) -> tuple[str, ...]:
        """List the normalised hosts that have received the token for `host`, with `host` first."""
        return self._tokens.seen_by(host)

    @property
    def secrets_sent(self) -> frozenset[str]:
        """Credentials sent to any host so far, which must be redacted from every response.

        Short secrets are excluded. They are redacted only from the response to their own request.
        """
        return frozenset(self._secrets)

    def with_package_retries(self, times: int) -> Self:
        """Return a copy with a different download retry count. It shares this client's connections."""
        client = copy(self)
        client.settings = replace(self.settings, package_retries=times)
        return client

    def with_logins(self, find_login: Callable[[str], Secret | None]) -> Self:
        """Return the same open client with a lookup from download URLs to base64-encoded Basic credentials."""
        client = copy(self)
        client._find_login = find_login
        return client

    def build_login_headers(self, url: str) -> dict[str, str]:
        """Return the Authorization header for a download, or no headers if its host has no login."""
        login = self._find_login(url)
        if login is None:
            return {}
        self.tape.sent(login.expose())
        return {"Authorization": f"Basic {login.expose()}"}

    async def get_document(
        self,
        url: str,
        *,
        stage: Stage,
        limit: int,
        credentials_for: str | None = None,
        credentials_also_at: frozenset[str] = frozenset(),
        max_redirects: int = MOST_REDIRECTS,
        content_types: frozenset[str] | None = None,
        retries: int | None = None,
        headers: Mapping[str, str] | None = None,
        method: str = "GET",
        plain_secrets: bool = False,
        on_tape: bool = True,
    ) -> HttpDocument:
        """GET or HEAD a document of at most `limit` bytes. Final error statuses are returned, not raised.

        The token of `credentials_for` is sent over HTTPS to that host and to `extra_credential_hosts`, which only that
        host or the user may choose. Otherwise an Authorization header goes only to the URL's host over HTTPS, or over
        loopback HTTP with `plain_secrets`. A 200 response must have one of `content_types`. Turn `intercept` off for
        requests that are secret or part of another request.

        Raises NoAnswerError if there is no response or a 429 or 5xx persists, and BadAnswerError for an invalid
        response.
        """

        async def send() -> HttpDocument:
            return await self._get_document(
                url,
                stage=stage,
                limit=limit,
                credentials_for=credentials_for,
                credentials_also_at=credentials_also_at,
                max_redirects=max_redirects,
                content_types=content_types,
                retries=retries,
                headers=headers or {},
                method=method,
                plain_secrets=plain_secrets,
            )

        if not on_tape:
            return await send()
        request = DocumentQuestion.of(
            url, headers or {}, method=method, stage=stage, limit=limit, content_types=content_types
        )
        return await self.tape.document(request, send)

    async def _get_document(
        self,
        url: str,
        *,
        stage: Stage,
        limit: int,
        credentials_for: str | None,
        credentials_also_at: frozenset[str],
        max_redirects: int,
        content_types: frozenset[str] | None,
        retries: int | None,
        headers: Mapping[str, str],
        method: str,
        plain_secrets: bool,
    ) -> HttpDocument:
        request_headers = dict(headers)
        token = await self._tokens.of(credentials_for, stage)
        if token is not None:
            request_headers["Authorization"] = f"Bearer {token}".rstrip(" \t")  # like Go, even for an empty token
            self.tape.sent(token)
        hosts = None if credentials_for is None else credentials_also_at | {credentials_for}
        timeout = httpx.Timeout(self.settings.metadata_timeout, pool=None)
        request = self._ask(
            url, stage, request_headers, hosts, max_redirects, timeout, method=method, plain_secrets=plain_secrets
        )
        if credentials_for is not None and token is not None:
            request = replace(request, sent_to=self._tokens.sent_to(credentials_for))
        secrets = self.secrets_sent | secrets_of(request_headers)
        has_credentials = any(name.lower() == "authorization" for name in request_headers)

        async def attempt() -> HttpDocument | Retry:
            stopwatch = Stopwatch(self.settings.metadata_timeout)
            try:
                async with exchange(self._client_in_use, request, stopwatch, self._document_slots) as reply:
                    if may_pass(reply.response.status_code):
                        from lockwarden.core.http.busy_servers import busy_server

                        return await busy_server(reply, stopwatch, stage, secrets, now=self._now())
                    return await self._document(
                        reply, stopwatch, stage, limit, content_types, secrets, credentials_sent=has_credentials
                    )
            except SendError as error:
                return await self._again(error.cause, error.url, stage)

        return await self.persist(url, stage, RetryBudget(self._retries(retries)), attempt)

    async def begin_package(
        self,
        url: str,
        stack: AsyncExitStack,
        *,
        stage: Stage = Stage.PACKAGE,
        headers: Mapping[str, str] | None = None,
        plain_secrets: bool = False,
        on_answer: Callable[[AnswerHead], None] = lambda _: None,
    ) -> PackageStream | Retry:
        """Make one download attempt. `stack` closes the connection. Credentials are handled as in `get_document`."""
        from lockwarden.core.http.busy_servers import busy_server
        from lockwarden.core.http.package_streams import AnswerHead, package_stream

        timeout = httpx.Timeout(self.settings.package_stall, connect=self.settings.metadata_timeout, pool=None)
        request_headers = {"Accept-Encoding": "identity", **(headers or {})}
        request = self._ask(url, stage, request_headers, None, MOST_REDIRECTS, timeout, plain_secrets=plain_secrets)
        stopwatch = Stopwatch(self.settings.package_stall)
        attempt = AsyncExitStack()
        try:
            reply = await attempt.enter_async_context(
                exchange(self._client_in_use, request, stopwatch, self._package_slots)
            )
            on_answer(AnswerHead.of(reply))
            response = reply.response
            if may_pass(response.status_code) or limits_requests(response.status_code, response.headers):
                return await busy_server(
                    reply, stopwatch, stage, self.secrets_sent | secrets_of(request_headers), now=self._now()
                )
            stream = package_stream(reply, stage=stage, settings=self.settings, reporting=self._reporting)
            await attempt.enter_async_context(aclosing(stream.chunks))
            stack.push_async_exit(attempt.pop_all())
            return stream
        except SendError as error:
            return await self._again(error.cause, error.url, stage)
        finally:
            await attempt.aclose()

    async def persist(
        self, url: str, stage: Stage, budget: RetryBudget, attempt: Callable[[], Awaitable[_T | Retry]]
    ) -> _T:
        """Repeat `attempt` while it returns Retry. Raise its last error once the budget is exhausted."""
        while isinstance(outcome := await attempt(), Retry):
            delay = budget.next_delay(outcome.after)
            if delay is None:
                raise budget.exhausted(outcome.error)
            self._report(
                RetryScheduled(
                    url=redacted(url),
                    stage=stage,
                    attempt=budget.attempts,
                    delay=delay,
                    reason=outcome.error.message,
                    host=host_of(readable(url)),
                )
            )
            await self._sleep(delay * (1 + self.settings.jitter * random.random()))  # noqa: S311
        return outcome

    @property
    def _client_in_use(self) -> httpx.AsyncClient:
        if self._opened is None:
            raise RuntimeError("HttpClient must be used inside `async with`")
        return self._opened

    def _retries(self, retries: int | None) -> int:
        return self.settings.metadata_retries if retries is None else retries

    def _ask(
        self,
        url: str,
        stage: Stage,
        headers: Mapping[str, str],
        secret_hosts: frozenset[str] | None,
        max_redirects: int,
        timeout: httpx.Timeout,
        *,
        method: str = "GET",
        plain_secrets: bool = False,
    ) -> HttpRequest:
        initial_url = first_url(url, stage=stage, insecure_hosts=self.settings.insecure_http_hosts)
        if self.tape.replays:
            raise NoAnswerError(
                f"the evidence bundle has no response for {redacted(initial_url)}",
                stage=stage,
                code=ProblemCode.NOT_IN_EVIDENCE,
                hint="record the evidence bundle again with the same options",
            )
        if self.settings.offline:
            raise NoAnswerError(
                f"skipped {redacted(initial_url)} because of `--offline`",
                stage=stage,
                code=ProblemCode.OFFLINE,
                hint=Hint("run again without `--offline`", Action.QUERY_ONLINE),
            )
        self._secrets |= unmistakable(secrets_of(headers))
        return HttpRequest(
            url=initial_url,
            stage=stage,
            headers=headers,
            secrets=self.secrets_sent,
            secret_hosts=frozenset({host_of(initial_url)}) if secret_hosts is None else secret_hosts,
            max_redirects=max_redirects,
            insecure_hosts=self.settings.insecure_http_hosts,
            timeout=timeout,
            method=method,
            plain_secrets=plain_secrets,
            reporting=self._reporting,
        )

    async def _document(
        self,
        reply: HttpResponse,
        watch: Stopwatch,
        stage: Stage,
        limit: int,
        content_types: frozenset[str] | None,
        secrets: frozenset[str],
        *,
        credentials_sent: bool,
    ) -> HttpDocument | Retry:
        try:
            async with watch.running():
                return await read_document(
                    reply,
                    stage=stage,
                    limit=limit,
                    content_types=content_types,
                    credentials_sent=credentials_sent and reply.secrets_sent,
                    secrets=secrets,
                )
        except BadAnswerError as error:
            if error.code == ProblemCode.SHORT_BODY:
                return Retry(error=error)
            raise
        except (httpx.TransportError, OSError) as error:
            from lockwarden.core.http.transport.errors import explain_transport_error

            return Retry(
                error=explain_transport_error(error, host=host_of(reply.url), in_body=True).error(stage, error)
            )

    async def _again(self, cause: Exception, url: httpx.URL, stage: Stage) -> Retry:
        """Return a Retry for a transient transport error, and raise any other."""
        from lockwarden.core.http.transport.errors import explain_transport_error

        failure = explain_transport_error(cause, host=host_of(url), in_body=False)
        if failure.code == ProblemCode.TLS_CERTIFICATE:
            failure = await self._with_issuer(failure, url)
        error = failure.error(stage, cause)
        if failure.passing:
            return Retry(error=error)
        raise error

    async def _with_issuer(self, failure: TransportFailure, url: httpx.URL) -> TransportFailure:
        if self._transport is not None or uses_proxy(self.settings.proxies, url):
            return failure
        from lockwarden.core.http.transport.errors import with_issuer

        issuer = await issuer_shown_by(url.host, url.port or 443, seconds=_ISSUER_SECONDS)
        return with_issuer(failure, issuer)
