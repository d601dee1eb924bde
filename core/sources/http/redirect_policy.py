"""Rules for following redirects and forwarding credentials.

These are stricter than Terraform and OpenTofu, which follow HTTPS to HTTP with credentials. A redirect may not
downgrade to HTTP or lead from a remote host to a local address. Credentials go only to their own hosts, and are dropped
for good after a redirect to any other.

A host allowlist (`rate_limits`) and Git, which follows a redirect only on its first request, can restrict this further.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from lockwarden.core.sources.http.server_messages import contains_secret
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.urls.parsing import (
    LONGEST_URL,
    find_url_violation,
    get_url_host,
    is_local_address,
    is_loopback,
    join_url,
    parse_http_url,
    redact_url,
)

if TYPE_CHECKING:
    import httpx

REDIRECT_STATUSES: Final = frozenset({301, 302, 303, 307, 308})
"""Any other response is final, even with a `Location` header."""
MAX_REDIRECTS: Final = 9
"""Terraform and OpenTofu send at most ten requests per URL."""
MAX_MIRROR_REDIRECTS: Final = 5
"""OpenTofu's limit for network mirror documents."""
MAX_TOKEN_REDIRECTS: Final = 5
"""For OCI token requests, which may carry the user's password."""
_SECRET_HEADERS: Final = frozenset({"authorization", "cookie", "proxy-authorization"})


def can_send_secrets(url: httpx.URL, *, hosts: frozenset[str], allow_loopback_http: bool, chain_trusted: bool) -> bool:
    """Check that the URL is on one of `hosts` and safe from eavesdropping.

    `chain_trusted` is whether every earlier URL passed this check. An untrusted host could otherwise redirect back in
    an attempt to capture the credentials.
    """
    is_secure = url.scheme == "https" or (allow_loopback_http and is_loopback(url.host))
    return chain_trusted and is_secure and get_url_host(url) in hosts


def filter_headers(headers: Mapping[str, str], *, secrets: bool) -> dict[str, str]:
    """Drop credential headers unless `secrets` is true."""
    return {name: value for name, value in headers.items() if secrets or name.lower() not in _SECRET_HEADERS}


def check_redirect_count(redirects: Sequence[str], limit: int, *, stage: Stage) -> None:
    """Raise NoAnswerError if there are too many `redirects`. The URLs must already be redacted."""
    if len(redirects) > limit:
        raise NoAnswerError(
            f"too many redirects (more than {limit}), most recently from {redirects[-1]}",
            stage=stage,
            code=ProblemCode.TOO_MANY_REDIRECTS,
            hint="ask the server's administrator to check for a redirect loop",
        )


def check_redirect_host(
    url: httpx.URL, target: httpx.URL, allows: Callable[[str], bool] | None, *, stage: Stage
) -> None:
    """Raise NoAnswerError if the redirect leaves its host for one that the run may not contact."""
    if allows is None or get_url_host(target) == get_url_host(url) or allows(str(target)):
        return
    raise NoAnswerError(
        f"{get_url_host(url)} redirects to {get_url_host(target)}, which this run may not contact",
        stage=stage,
        code=ProblemCode.REDIRECT_REFUSED,
        hint=Hint("if you trust that host, check this change with `--fetch-modules`", Action.FETCH_MODULES),
    )


def get_redirect_target(
    url: httpx.URL,
    response: httpx.Response,
    *,
    stage: Stage,
    insecure_hosts: frozenset[str],
    secrets: frozenset[str] = frozenset(),
) -> httpx.URL:
    """Return the redirect's target. Raises BadAnswerError if it is missing and NoAnswerError if it is forbidden.

    The displayed part of the target may not contain any of `secrets`, unless the requested URL does too.
    """
    location = response.headers.get("location", "")
    if not location:
        raise BadAnswerError(
            f"{redact_url(url)} returned a redirect ({response.status_code}) without a Location header",
            stage=stage,
            code=ProblemCode.REDIRECT_BROKEN,
        )
    if contains_secret(location.partition("?")[0], secrets) and not contains_secret(str(url), secrets):
        raise _make_redirect_error(url, "another URL", "the target URL would expose the request's credentials", stage)
    return resolve_redirect(url, location, stage=stage, insecure_hosts=insecure_hosts)


def resolve_redirect(url: httpx.URL, location: str, *, stage: Stage, insecure_hosts: frozenset[str]) -> httpx.URL:
    """Resolve `location`, which httpx has already parsed. Raises NoAnswerError if the target is forbidden."""
    if len(location) > LONGEST_URL:
        raise _make_redirect_error(
            url, "another URL", f"the target URL is too long ({len(location)} characters, limit {LONGEST_URL})", stage
        )
    import httpx

    try:
        target = parse_http_url(join_url(url, location)).copy_with(fragment=None)
    except httpx.InvalidURL, ValueError:
        raise _make_redirect_error(url, "another URL", "the target URL is invalid", stage) from None
    reason = find_url_violation(target, insecure_hosts)
    if url.scheme == "https" and target.scheme == "http":
        reason = "the redirect downgrades HTTPS to HTTP"
    elif not reason and is_local_address(target.host) and not is_local_address(url.host):
        reason = "a remote server must not redirect to a loopback or link-local address"
    if reason:
        raise _make_redirect_error(url, redact_url(target), reason, stage)
    return target


def make_invalid_redirect_error(url: httpx.URL, stage: Stage) -> SourceError:
    """Build the error for a Location header that httpx cannot parse."""
    return NoAnswerError(
        f"refusing to follow the redirect from {redact_url(url)}: the target URL is invalid",
        stage=stage,
        code=ProblemCode.REDIRECT_REFUSED,
        hint="ask the server's administrator to fix the redirect's Location header",
    )


def _make_redirect_error(url: httpx.URL, target: str, reason: str, stage: Stage) -> SourceError:
    return NoAnswerError(
        f"refusing to follow the redirect from {redact_url(url)} to {target}: {reason}",
        stage=stage,
        code=ProblemCode.REDIRECT_REFUSED,
        hint="check the server URL that you configured, or ask the server's administrator to fix the redirect",
    )
