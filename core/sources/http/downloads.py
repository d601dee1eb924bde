"""Download a package into the store, resuming or restarting interrupted transfers."""

import asyncio
import contextlib
import re
from collections.abc import Callable, Mapping
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from typing import Final, Self

import msgspec
from msgspec import Struct

from lockwarden.core.sources.cache.incoming_packages import IncomingPackage
from lockwarden.core.sources.cache.local_packages import StoredPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.package_streams import PackageStream, ResponseSummary, is_interruption
from lockwarden.core.sources.http.request_slots import RequestSlot
from lockwarden.core.sources.http.retries import GITHUB_LINK_EXPIRED, TOO_MANY_REQUESTS, Retry, RetryBudget
from lockwarden.core.sources.http.server_messages import extract_secrets, extract_server_message, quote_server_message
from lockwarden.core.sources.http.signed_links import ListedLink, Relist
from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.urls.parsing import get_url_host, parse_http_url

_OK: Final = 200
_NO_ACCESS: Final = frozenset({401, 403})
_BAD_SIGNATURE: Final = frozenset({400, 403})
_FORBIDDEN: Final = 403
_PROXY: Final = 407
_MAX_ERROR_BODY_SIZE: Final = 64 * 1024
_LOGIN_HINT: Final = (
    "if the download needs a password, check the host's entry in `~/.netrc` (or `$NETRC`). OpenTofu "
    "ignores `.netrc` for providers and needs a URL that works without a login"
)
_SIGNED_LINK_HINT: Final = (
    "if the link is signed, ask the server's administrator to check its lifetime and permissions. Otherwise, check "
    "your access to the host, and whether a proxy is blocking it"
)

StatusErrorFactory = Callable[[PackageStream, Stage], SourceError]
"""Builds the error for a status other than 200."""


PARTIAL: Final = 206
NOT_SATISFIABLE: Final = 416
_STRONG_TAG: Final = re.compile(r'"[\x21\x23-\x7e]{1,200}"\Z')


def make_download_error(stream: PackageStream, stage: Stage) -> SourceError:
    """Build the default error for a download whose status is not 200."""
    message = (
        f"{stream.url} returned {stream.status} {get_status_phrase(stream.status)}".rstrip()
        + quote_server_message(stream.server_message)
    )
    # A server that wants a password responds with 401. Storage services refuse a signature with 400 or 403.
    is_refused_link = stream.status in _BAD_SIGNATURE and "?" in stream.full_url
    if stream.status in _NO_ACCESS:
        hint = _LOGIN_HINT
        if stream.status == _FORBIDDEN:
            hint += (
                f". Otherwise check whether a proxy or firewall blocks {get_url_host(parse_http_url(stream.full_url))}"
            )
        if is_refused_link:
            hint = _SIGNED_LINK_HINT
        return NoAnswerError(message, stage=stage, code=ProblemCode.HTTP_STATUS, hint=hint)
    if is_refused_link:
        return BadAnswerError(message, stage=stage, code=ProblemCode.HTTP_STATUS, hint=_SIGNED_LINK_HINT)
    if stream.status == _PROXY:
        hint = "add the proxy's username and password to `HTTPS_PROXY` or `HTTP_PROXY`"
        return NoAnswerError(message, stage=stage, code=ProblemCode.HTTP_STATUS, hint=hint)
    if stream.status >= 500:
        return NoAnswerError(
            message,
            stage=stage,
            code=ProblemCode.HTTP_STATUS,
            hint="the download server has an internal error or is unavailable. Try again later",
        )
    return BadAnswerError(
        message,
        stage=stage,
        code=ProblemCode.HTTP_STATUS,
        hint="ask the registry or mirror administrator to fix the package's download URL",
    )


async def download(
    client: HttpClient,
    url: str,
    store: PackageStore,
    *,
    stage: Stage = Stage.PACKAGE,
    on_bytes: Callable[[int], None] = lambda _: None,
    on_response: Callable[[ResponseSummary], None] = lambda _: None,
    declared_size: int | None = None,
    headers: Mapping[str, str] | None = None,
    plain_secrets: bool = False,
    make_error: StatusErrorFactory = make_download_error,
    expected: Hash | None = None,
    promised: Callable[[Hash], bool] | None = None,
    promised_size: int | None = None,
    relist: Relist | None = None,
) -> StoredPackage:
    """Download and hash the package at `url`. This does not authenticate it.

    An interrupted transfer resumes if the ETag is unchanged. The ETag alone is not trusted: a resumed package that does
    not match `expected` (or, without it, `promised`) is downloaded again in full. The package is cached only if
    `promised` accepts its hash or, without `promised`, it matches `expected`.

    `declared_size` overrides the server's Content-Length, and `promised_size` limits an unexpectedly compressed
    response. `on_bytes` receives the running byte count. Credentials go only to the URL's host over HTTPS, or over
    loopback HTTP with `plain_secrets`. `relist` renews a listed link that is refused.

    Raises NoAnswerError if the download fails, BadAnswerError for an invalid response or a missing package, and the
    result of `make_error` for a status other than 200.
    """
    transfer = _Transfer(
        client=client,
        link=ListedLink(url, relist),
        stage=stage,
        headers=headers or {},
        plain_secrets=plain_secrets,
        make_error=make_error,
        declared_size=declared_size,
        promised_size=promised_size,
        on_bytes=on_bytes,
        on_response=on_response,
    )
    is_expected = promised or (lambda zh: zh == expected)
    with store.receive(promised=is_expected) as incoming:
        await transfer.run(incoming)
        stored = await incoming.finish()
    if not transfer.resumed or (stored.zh == expected if expected is not None else _is_promised(stored, is_expected)):
        return stored
    # The resumed download has an unexpected hash. The server may have reused an ETag.
    with store.receive(promised=is_expected) as incoming:
        await replace(transfer, link=ListedLink(transfer.link.url, relist), may_resume=False, _point=None).run(incoming)
        return await incoming.finish()


def _is_promised(stored: StoredPackage, promised: Callable[[Hash], bool]) -> bool:
    """Check whether the source lists any of the package's hashes."""
    metadata = stored.facts
    h1s = () if metadata is None else (metadata.h1_archive, metadata.h1_directory)
    return any(package_hash is not None and promised(package_hash) for package_hash in (stored.zh, *h1s))


@dataclass(kw_only=True)
class _Transfer:
    """State shared by the attempts to download one package."""

    client: HttpClient
    link: ListedLink
    stage: Stage
    headers: Mapping[str, str]
    plain_secrets: bool
    make_error: StatusErrorFactory
    declared_size: int | None
    promised_size: int | None
    on_bytes: Callable[[int], None]
    on_response: Callable[[ResponseSummary], None]
    may_resume: bool = True
    resumed: bool = False
    """Whether the package was assembled from several responses."""
    _point: ResumePoint | None = None

    async def run(self, incoming: IncomingPackage[StoredPackage]) -> None:
        budget = RetryBudget(self.client.settings.package_retries)
        last_patient_attempt = 1

        async def attempt() -> Retry | None:
            nonlocal last_patient_attempt
            waits_for_start = budget.attempts <= last_patient_attempt
            retry = await self._attempt(incoming, slot, waits_for_start=waits_for_start)
            # The host has not begun to prepare the package, so the long wait is still to come.
            if waits_for_start and retry is not None and retry.error.status in {TOO_MANY_REQUESTS, GITHUB_LINK_EXPIRED}:
                last_patient_attempt = budget.attempts + 1
            else:
                last_patient_attempt = min(last_patient_attempt, budget.attempts)
            return retry

        with self.client.create_download_slot() as slot:
            await self.client.run_with_retries(self.link.url, self.stage, budget, slot, attempt)

    async def _attempt(
        self, incoming: IncomingPackage[StoredPackage], slot: RequestSlot, *, waits_for_start: bool
    ) -> Retry | None:
        """Request the package. Renewing an expired link costs no retry."""
        while True:
            try:
                retry = await self._request(incoming, slot, waits_for_start=waits_for_start)
            except SourceError as error:
                if await self.link.renew(error.status, slot):
                    continue
                raise
            if retry is None or retry.error.is_rate_limit:
                return retry
            if not await self.link.renew(retry.error.status, slot):
                return retry

    async def _request(
        self, incoming: IncomingPackage[StoredPackage], slot: RequestSlot, *, waits_for_start: bool
    ) -> Retry | None:
        point = self._point
        headers = self.headers if point is None else {**self.headers, **point.build_headers(incoming.size)}
        # Release the connection before the package is inspected.
        async with AsyncExitStack() as stack:
            stream = await self.client.start_download(
                self.link.url,
                stack,
                slot,
                waits_for_start=waits_for_start,
                stage=self.stage,
                headers=headers,
                plain_secrets=self.plain_secrets,
                on_response=self.on_response,
            )
            if isinstance(stream, Retry):
                return stream
            if point is not None and stream.status in {PARTIAL, NOT_SATISFIABLE}:
                if stream.status != PARTIAL or not point.is_continued_by(stream, incoming.size):
                    self._point = None
                    return Retry(error=_make_resume_error(stream, self.stage), after=0.0)
                self.resumed = True
                size: int | None = point.total_size
            elif stream.status == _OK:
                incoming.restart()
                self.resumed = False
                self._point = ResumePoint.from_stream(stream) if self.may_resume else None
                size = self.promised_size if stream.encoded else stream.declared_size
            else:
                stream = msgspec.structs.replace(stream, server_message=await self._read_error_message(stream))
                raise self.make_error(stream, self.stage).with_response(
                    status=stream.status,
                    host=get_url_host(parse_http_url(self.link.url)),
                    server_message=stream.server_message,
                )
            try:
                declared = size if self.declared_size is None else self.declared_size
                await incoming.add(stream.chunks, declared_size=declared, on_bytes=self.on_bytes)
            except SourceError as error:
                if not is_interruption(error):
                    raise
                return Retry(error=error)
        return None

    async def _read_error_message(self, stream: PackageStream) -> str:
        """Read as much of the server's error message as arrives before the timeout."""
        body = bytearray()
        with contextlib.suppress(SourceError, TimeoutError):
            async with asyncio.timeout(self.client.settings.metadata_timeout):
                async for chunk in stream.chunks:
                    body += chunk
                    if len(body) >= _MAX_ERROR_BODY_SIZE:
                        break
        secrets = self.client.secrets_sent | extract_secrets(self.headers)
        return extract_server_message(
            bytes(body[:_MAX_ERROR_BODY_SIZE]), secrets=secrets, status=stream.status, url=stream.full_url
        )


def _make_resume_error(stream: PackageStream, stage: Stage) -> SourceError:
    return BadAnswerError(
        f"cannot resume the interrupted download of {stream.url}",
        stage=stage,
        code=ProblemCode.NOT_CONTINUED,
        hint="retry the download. The package may have been replaced on the server while it was downloading",
    )


class ResumePoint(Struct, frozen=True, kw_only=True):
    """The values that must be unchanged for a download to resume."""

    url: str
    """The final URL, redacted."""
    tag: str
    """The server's strong entity tag."""
    total_size: int

    @classmethod
    def from_stream(cls, stream: PackageStream) -> Self | None:
        """Return None unless the response has a length and a strong ETag."""
        tag = stream.headers.get("etag", "")
        if stream.declared_size is None or not _STRONG_TAG.match(tag):
            return None
        return cls(url=stream.url, tag=tag, total_size=stream.declared_size)

    def build_headers(self, start: int) -> Mapping[str, str]:
        """Request the bytes from `start`, or the whole package if it has changed."""
        return {"Range": f"bytes={start}-", "If-Range": self.tag}

    def is_continued_by(self, stream: PackageStream, start: int) -> bool:
        """Check that a partial response is the rest of the same package."""
        return (
            stream.url == self.url
            and stream.headers.get("etag", "") == self.tag
            and stream.headers.get("content-range", "") == f"bytes {start}-{self.total_size - 1}/{self.total_size}"
            and stream.declared_size == self.total_size - start
        )
