"""The shared HTTP client, with limits, timeouts, retries, redirects, credentials and typed errors.

It does not verify the content of responses.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable, Hashable, Mapping
from contextlib import AbstractContextManager, AsyncExitStack, aclosing, nullcontext
from copy import copy
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING, Final, Self

import httpx
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import EventCallback, RetryScheduled, ignore_event
from lockwarden.core.sources.http.documents import HttpDocument, read_document
from lockwarden.core.sources.http.exchanges import HttpRequest, HttpResponse, SendError, Stopwatch, exchange
from lockwarden.core.sources.http.host_tokens import CredentialsLookup, HostTokens, find_no_credentials
from lockwarden.core.sources.http.interceptor import LIVE, DocumentRequest, RequestInterceptor
from lockwarden.core.sources.http.package_waits import PackageHosts, StartWait
from lockwarden.core.sources.http.redirect_policy import MAX_REDIRECTS
from lockwarden.core.sources.http.request_reporting import RequestReporter
from lockwarden.core.sources.http.request_slots import HostLoads, RequestSlot
from lockwarden.core.sources.http.retries import Retry, RetryBudget, is_rate_limited, is_retryable_status
from lockwarden.core.sources.http.server_messages import extract_secrets, select_distinctive_secrets
from lockwarden.core.sources.http.shared_responses import SharedDocument, SharedResponses
from lockwarden.core.sources.http.signed_links import ListedLink, Relist
from lockwarden.core.sources.http.silent_hosts import SilentHosts
from lockwarden.core.sources.http.transport.connections import TlsContexts, open_client
from lockwarden.core.sources.http.transport.proxies import bypasses_proxy, select_proxy, uses_proxy
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.http.transport.tls import fetch_certificate_issuer
from lockwarden.core.system.budget import get_current_budget
from lockwarden.core.system.log import LOG, ONCE, describe_error
from lockwarden.core.system.release_timeouts import track_queueing
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.urls.parsing import get_url_host, parse_http_url, redact_url, validate_request_url
from lockwarden.core.values.urls.path_secrets import list_path_secrets
from lockwarden.core.values.urls.source_redaction import redact_source

if TYPE_CHECKING:
    from lockwarden.core.sources.cache.package_metadata import InspectedPackage
    from lockwarden.core.sources.http.package_streams import PackageStream, ResponseSummary
    from lockwarden.core.sources.http.rate_limits import RateLimiter
    from lockwarden.core.sources.http.remote_workers import RemotePackageFetcher
    from lockwarden.core.sources.http.transport.errors import TransportFailure
    from lockwarden.core.values.secret import Secret

_ISSUER_LOOKUP_TIMEOUT: Final = 5.0
"""Seconds allowed for looking up a rejected certificate's issuer for the error message."""
_OPTIONAL_PACKAGE_START: Final = 60.0


class HttpClient:
    """An HTTPS client. Open one per audit with `async with`."""

    def __init__(
        self,
        settings: HttpSettings,
        *,
        now: Callable[[], float],
        report: EventCallback = ignore_event,
        credentials: CredentialsLookup = find_no_credentials,
        transport: httpx.AsyncBaseTransport | None = None,
        sleep: Callable[[float], Awaitable[object]] = asyncio.sleep,
        package_slots: RateLimiter | None = None,
        interceptor: RequestInterceptor = LIVE,
        remote_fetcher: RemotePackageFetcher | None = None,
        responses: SharedResponses | None = None,
    ) -> None:
        """`transport` replaces the network, and `now` returns the Unix time.

        `package_slots` overrides the per-host download limit in `settings`. `interceptor` can record or replay
        requests. `remote_fetcher` downloads the packages that need no credentials. `responses` has what the
        command's earlier audits have received.
        """
        self.settings = settings
        self.interceptor = interceptor
        self._silent_hosts: SilentHosts | None = None
        self.remote_fetcher = remote_fetcher
        self.responses = responses
        self._report = report
        self._reporting = RequestReporter(report)
        self._transport = transport
        self._sleep = sleep
        self._now = now
        self._client: httpx.AsyncClient | None = None
        self._tokens = HostTokens(credentials)
        self._find_login: Callable[[str], Secret | None] = lambda _: None
        self._secrets = set(list_path_secrets())
        self._host_loads = HostLoads(settings)
        self._package_slots = package_slots
        self._package_hosts = PackageHosts()

    async def __aenter__(self) -> Self:
        """Load the trusted certificates. Raises InputError if they or a proxy variable are invalid."""
        _log_settings(self.settings)
        contexts = None if self.responses is None else self.responses.get_store(TlsContexts)
        self._client = await asyncio.to_thread(open_client, self.settings, self._transport, contexts)
        return self

    async def __aexit__(self, *_: object) -> None:
        client, self._client = self._client, None
        if client is not None:
            await client.aclose()

    def list_token_recipients(self, host: str) -> tuple[str, ...]:
        """List the normalised hosts that have received the token for `host`, with `host` first."""
        return self._tokens.list_recipients(host)

    @property
    def secrets_sent(self) -> frozenset[str]:
        """Credentials sent to any host so far, which must be redacted from every response.

        Short secrets are excluded. They are redacted only from the response to their own request.
        """
        return frozenset(self._secrets)

    def with_package_retries(self, retries: int) -> Self:
        """Return a copy with a different download retry count. It shares this client's connections."""
        client = copy(self)
        client.settings = replace(self.settings, package_retries=retries)
        return client

    def with_single_attempts(self, seconds: float, silent_hosts: SilentHosts) -> Self:
        """Return the same open client, which repeats no request and waits at most `seconds` for a document.

        A package gets one minute to start, because a virus scanner holds it first.
        """
        client = copy(self)
        client.interceptor = client._silent_hosts = silent_hosts
        client.settings = replace(
            self.settings,
            metadata_retries=0,
            package_retries=0,
            metadata_timeout=min(seconds, self.settings.metadata_timeout),
            package_start=min(_OPTIONAL_PACKAGE_START, self.settings.package_start),
        )
        return client

    def guard_download(self, url: str) -> AbstractContextManager[None]:
        """Hold this around a download. With single attempts, it skips a host whose packages time out."""
        return nullcontext() if self._silent_hosts is None else self._silent_hosts.guard_download(url)

    def with_any_redirect_host(self) -> Self:
        """Return the same open client without `allows_redirect`. The other redirect rules still apply."""
        client = copy(self)
        client.settings = replace(self.settings, allows_redirect=None)
        return client

    def with_tokens(self, credentials: CredentialsLookup) -> Self:
        """Return the same open client with a different token lookup."""
        client = copy(self)
        client._tokens = HostTokens(credentials)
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
        self.interceptor.register_secret(login.expose())
        return {"Authorization": f"Basic {login.expose()}"}

    async def get_document(
        self,
        url: str,
        *,
        stage: Stage,
        limit: int,
        credentials_for: str | None = None,
        extra_credential_hosts: frozenset[str] = frozenset(),
        max_redirects: int = MAX_REDIRECTS,
        content_types: frozenset[str] | None = None,
        retries: int | None = None,
        is_final: Callable[[SourceError], bool] = lambda _: False,
        headers: Mapping[str, str] | None = None,
        method: str = "GET",
        plain_secrets: bool = False,
        intercept: bool = True,
        reuse: bool | None = None,
        relist: Relist | None = None,
    ) -> HttpDocument:
        """GET or HEAD a document of at most `limit` bytes. Final error statuses are returned, not raised.

        The token of `credentials_for` is sent over HTTPS to that host and to `extra_credential_hosts`, which only that
        host or the user may choose. Otherwise an Authorization header goes only to the URL's host over HTTPS, or over
        loopback HTTP with `plain_secrets`. A 200 response must have one of `content_types`. Turn `intercept` off for
        requests that are secret or part of another request. `relist` renews a listed link that is refused.
        `is_final` selects transient errors that are not worth a retry. `reuse` says whether an earlier audit's
        response may answer the request, and defaults to `intercept`.

        Raises NoAnswerError if there is no response or a 429 or 5xx persists, and BadAnswerError for an invalid
        response.
        """

        async def send_to(current_url: str, slot: RequestSlot) -> HttpDocument:
            return await self._get_document(
                current_url,
                slot,
                stage=stage,
                limit=limit,
                credentials_for=credentials_for,
                extra_credential_hosts=extra_credential_hosts,
                max_redirects=max_redirects,
                content_types=content_types,
                retries=retries,
                is_final=is_final,
                headers=headers or {},
                method=method,
                plain_secrets=plain_secrets,
                reuse=intercept if reuse is None else reuse,
            )

        async def send() -> HttpDocument:
            link = ListedLink(url, relist)
            with RequestSlot(self._host_loads, is_download=False) as slot:
                first = latest = await send_to(url, slot)
                while await link.renew(latest.status, slot):
                    latest = await send_to(link.url, slot)
            # An error page may quote the new signature, which a recording would not know to hide.
            if latest.status != HTTPStatus.OK:
                return first
            return latest

        if not intercept:
            return await send()
        request = DocumentRequest.from_headers(
            url, headers or {}, method=method, stage=stage, limit=limit, content_types=content_types
        )
        return await self.interceptor.get_document(request, send)

    async def _get_document(
        self,
        url: str,
        slot: RequestSlot,
        *,
        stage: Stage,
        limit: int,
        credentials_for: str | None,
        extra_credential_hosts: frozenset[str],
        max_redirects: int,
        content_types: frozenset[str] | None,
        retries: int | None,
        is_final: Callable[[SourceError], bool],
        headers: Mapping[str, str],
        method: str,
        plain_secrets: bool,
        reuse: bool,
    ) -> HttpDocument:
        request_headers = dict(headers)
        token = await self._tokens.get_token(credentials_for, stage)
        if token is not None:
            request_headers["Authorization"] = f"Bearer {token}".rstrip(" \t")  # like Go, even for an empty token
            self.interceptor.register_secret(token)
        hosts = None if credentials_for is None else extra_credential_hosts | {credentials_for}
        timeout = httpx.Timeout(self.settings.metadata_timeout, pool=None)
        request = self._build_request(
            url, stage, request_headers, hosts, max_redirects, timeout, method=method, plain_secrets=plain_secrets
        )
        if credentials_for is not None and token is not None:
            request = replace(request, sent_to=self._tokens.track_recipients(credentials_for))
        secrets = self.secrets_sent | extract_secrets(request_headers)
        has_credentials = any(name.lower() == "authorization" for name in request_headers)

        redirect_rules = max_redirects, request.secret_hosts, request.allows_redirect
        key = method, url, frozenset(request_headers.items()), limit, content_types, redirect_rules
        if reuse and self.responses is not None and (earlier := self.responses.find_document(key)) is not None:
            get_current_budget().charge_document(len(earlier.document.body), stage=stage)
            if request.sent_to is not None:
                request.sent_to.update(earlier.token_recipients)
            return earlier.document

        async def attempt() -> HttpDocument | Retry:
            stopwatch = Stopwatch(self.settings.metadata_timeout)
            try:
                async with exchange(self._active_client, request, stopwatch, slot) as reply:
                    if is_retryable_status(reply.response.status_code):
                        from lockwarden.core.sources.http.busy_servers import build_server_retry

                        return await build_server_retry(reply, stopwatch, stage, secrets, now=self._now())
                    return await self._read_document(
                        reply, stopwatch, stage, limit, content_types, secrets, credentials_sent=has_credentials
                    )
            except SendError as error:
                return await self._retry_or_raise(error.cause, error.url, stage)

        document = await self.run_with_retries(
            url, stage, RetryBudget(self._resolve_retries(retries)), slot, attempt, is_final=is_final
        )
        if self.responses is not None:
            shared = SharedDocument(document, frozenset(request.sent_to or ()))
            self.responses.add_document(key, shared, has_credentials=has_credentials)
        return document

    async def get_package(
        self, url: str, details: Hashable, fetch: Callable[[], Awaitable[InspectedPackage]]
    ) -> InspectedPackage:
        """Call `fetch`, unless a bundle or an earlier audit has the package's hashes.

        `details` has everything else that decides the result, such as the credentials and the expected size.
        """
        if self.responses is not None:
            fetch = partial(self.responses.get_package, (url, details), fetch)
        return await self.interceptor.get_package(url, Stage.PACKAGE, fetch)

    def create_download_slot(self) -> RequestSlot:
        """Return the slot for all attempts of one download. Use it in a `with` block."""
        return RequestSlot(self._host_loads, is_download=True, rate_limiter=self._package_slots)

    async def start_download(
        self,
        url: str,
        stack: AsyncExitStack,
        slot: RequestSlot,
        *,
        waits_for_start: bool = False,
        stage: Stage = Stage.PACKAGE,
        headers: Mapping[str, str] | None = None,
        plain_secrets: bool = False,
        on_response: Callable[[ResponseSummary], None] = lambda _: None,
    ) -> PackageStream | Retry:
        """Make one download attempt. `stack` closes the connection. Credentials are handled as in `get_document`.

        With `waits_for_start`, the host has `package_start` seconds to prepare the package.
        """
        from lockwarden.core.sources.http.busy_servers import build_server_retry
        from lockwarden.core.sources.http.package_streams import ResponseSummary, open_package_stream

        # The limit for reading changes during a download, so `exchange` and the stream enforce it.
        timeout = httpx.Timeout(None, connect=self.settings.metadata_timeout)
        start_seconds = 0.0
        if waits_for_start:
            start_seconds = self.settings.package_start
        start_wait = StartWait(self._package_hosts, start_seconds)
        request_headers = {"Accept-Encoding": "identity", **(headers or {})}
        request = self._build_request(
            url, stage, request_headers, None, MAX_REDIRECTS, timeout, plain_secrets=plain_secrets
        )
        stopwatch = Stopwatch(self.settings.package_stall)
        attempt = AsyncExitStack()
        try:
            reply = await attempt.enter_async_context(
                exchange(self._active_client, request, stopwatch, slot, start_wait)
            )
            on_response(ResponseSummary.from_response(reply))
            response = reply.response
            if is_retryable_status(response.status_code) or is_rate_limited(response.status_code, response.headers):
                return await build_server_retry(
                    reply, stopwatch, stage, self.secrets_sent | extract_secrets(request_headers), now=self._now()
                )
            stream = open_package_stream(
                reply, stage=stage, settings=self.settings, start_wait=start_wait, reporting=self._reporting
            )
            await attempt.enter_async_context(aclosing(stream.chunks))
            stack.push_async_exit(attempt.pop_all())
            return stream
        except SendError as error:
            return await self._retry_or_raise(error.cause, error.url, stage, is_download=True)
        finally:
            await attempt.aclose()

    async def run_with_retries[T](
        self,
        url: str,
        stage: Stage,
        budget: RetryBudget,
        slot: RequestSlot,
        attempt: Callable[[], Awaitable[T | Retry]],
        *,
        is_final: Callable[[SourceError], bool] = lambda _: False,
    ) -> T:
        """Repeat `attempt` while it returns Retry. Raise its last error once the budget is exhausted."""
        while isinstance(outcome := await attempt(), Retry):
            _log_attempt(url, budget.attempts, outcome.error)
            if is_final(outcome.error):
                raise budget.make_final_error(outcome.error)
            is_own_load = await slot.prepare_retry(outcome.error.status)
            take_delay = budget.take_delay
            if is_own_load:
                take_delay = budget.take_free_delay
            delay = take_delay(outcome.after)
            if delay is None:
                raise budget.make_final_error(outcome.error)
            self._report(
                RetryScheduled(
                    url=redact_url(url),
                    stage=stage,
                    attempt=budget.attempts,
                    delay=delay,
                    reason=outcome.error.message,
                    host=get_url_host(parse_http_url(url)),
                )
            )
            delay *= 1 + self.settings.jitter * random.random()  # noqa: S311
            if is_own_load:
                with track_queueing():
                    await self._sleep(delay)
            else:
                await self._sleep(delay)
        return outcome

    @property
    def _active_client(self) -> httpx.AsyncClient:
        if self._client is None:
            raise RuntimeError("HttpClient must be used inside `async with`")
        return self._client

    def _resolve_retries(self, retries: int | None) -> int:
        return self.settings.metadata_retries if retries is None else retries

    def _build_request(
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
        initial_url = validate_request_url(url, stage=stage, insecure_hosts=self.settings.insecure_http_hosts)
        if self.interceptor.replays:
            raise NoAnswerError(
                f"the evidence bundle has no recorded response for {redact_url(initial_url)}",
                stage=stage,
                code=ProblemCode.NOT_IN_EVIDENCE,
                hint="record a new evidence bundle with the same options as this run",
            )
        if self.settings.offline:
            raise NoAnswerError(
                f"skipped {redact_url(initial_url)} because of `--offline`",
                stage=stage,
                code=ProblemCode.OFFLINE,
                hint=Hint("run again without `--offline`", Action.QUERY_ONLINE),
            )
        if stage is Stage.PACKAGE and self.settings.refuse_package is not None:
            self.settings.refuse_package(get_url_host(initial_url))
        self._secrets |= select_distinctive_secrets(extract_secrets(headers))
        return HttpRequest(
            url=initial_url,
            stage=stage,
            headers=headers,
            secrets=self.secrets_sent,
            secret_hosts=frozenset({get_url_host(initial_url)}) if secret_hosts is None else secret_hosts,
            max_redirects=max_redirects,
            insecure_hosts=self.settings.insecure_http_hosts,
            allows_redirect=self.settings.allows_redirect,
            timeout=timeout,
            method=method,
            plain_secrets=plain_secrets,
            reporting=self._reporting,
        )

    async def _read_document(
        self,
        reply: HttpResponse,
        stopwatch: Stopwatch,
        stage: Stage,
        limit: int,
        content_types: frozenset[str] | None,
        secrets: frozenset[str],
        *,
        credentials_sent: bool,
    ) -> HttpDocument | Retry:
        try:
            async with stopwatch.run():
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
            from lockwarden.core.sources.http.transport.errors import explain_transport_error

            return Retry(
                error=explain_transport_error(error, host=get_url_host(reply.url), in_body=True).to_error(stage, error)
            )

    async def _retry_or_raise(
        self, cause: Exception, url: httpx.URL, stage: Stage, *, is_download: bool = False
    ) -> Retry:
        """Return a Retry for a transient transport error, and raise any other."""
        from lockwarden.core.sources.http.transport.errors import blame_proxy, explain_transport_error

        failure = explain_transport_error(cause, host=get_url_host(url), in_body=False, is_download=is_download)
        if not bypasses_proxy(self.settings.proxies, url) and (
            proxy := select_proxy(self.settings.proxies, url.scheme)
        ):
            failure = blame_proxy(failure, cause, proxy.url)
        if failure.code == ProblemCode.TLS_CERTIFICATE:
            failure = await self._add_issuer(failure, url)
        error = failure.to_error(stage, cause)
        if failure.retryable:
            return Retry(error=error)
        raise error

    async def _add_issuer(self, failure: TransportFailure, url: httpx.URL) -> TransportFailure:
        if self._transport is not None or uses_proxy(self.settings.proxies, url):
            return failure
        from lockwarden.core.sources.http.transport.errors import add_certificate_issuer

        issuer = await fetch_certificate_issuer(url.host, url.port or 443, seconds=_ISSUER_LOOKUP_TIMEOUT)
        return add_certificate_issuer(failure, issuer)


def _log_settings(settings: HttpSettings) -> None:
    proxies = (f"{scheme} {redact_source(url)}" for scheme, url in sorted(settings.proxies.items()))
    LOG.info("proxies: %s", ", ".join(proxies) or "none", extra=ONCE)
    certificates = ", ".join(filter(None, (settings.ca_file, settings.ca_folders)))
    LOG.info("trusted certificates: %s", certificates or "the system's", extra=ONCE)


def _log_attempt(url: str, number: int, error: SourceError) -> None:
    LOG.debug("attempt %d of %s failed [%s]: %s", number, redact_url(url), error.code, describe_error(error))
