"""Rules for following redirects and forwarding credentials.

These are stricter than Terraform and OpenTofu, which follow HTTPS to HTTP with credentials. A redirect may not
downgrade to HTTP or lead from a remote host to a local address. Credentials go only to their own hosts, and are dropped
for good after a redirect to any other.

A host allowlist (`rate_limits`) and Git, which follows a redirect only on its first request, can restrict this further.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from lockwarden.core.http.server_messages import holds
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import (
    LONGEST_URL,
    host_of,
    is_inside,
    is_loopback,
    joined,
    objection,
    readable,
    redacted,
)

if TYPE_CHECKING:
    import httpx

REDIRECTS: Final = frozenset({301, 302, 303, 307, 308})
"""Any other response is final, even with a `Location` header."""
MOST_REDIRECTS: Final = 9
"""Terraform and OpenTofu send at most ten requests per URL."""
MOST_OF_A_NETWORK_MIRROR: Final = 5
"""OpenTofu's limit for network mirror documents."""
MOST_OF_A_TOKEN: Final = 5
"""For OCI token requests, which may carry the user's password."""
_SECRET_HEADERS: Final = frozenset({"authorization", "cookie", "proxy-authorization"})


def takes_secrets(url: httpx.URL, *, hosts: frozenset[str], plain: bool, so_far: bool) -> bool:
    """Check that the URL is on one of `hosts` and safe from eavesdropping.

    `chain_trusted` is whether every earlier URL passed this check. An untrusted host could otherwise redirect back in
    an attempt to capture the credentials.
    """
    is_secure = url.scheme == "https" or (plain and is_loopback(url.host))
    return so_far and is_secure and host_of(url) in hosts


def headers_to_send(headers: Mapping[str, str], *, secrets: bool) -> dict[str, str]:
    """Drop credential headers unless `secrets` is true."""
    return {name: value for name, value in headers.items() if secrets or name.lower() not in _SECRET_HEADERS}


def check_count(seen: Sequence[str], most: int, *, stage: Stage) -> None:
    """Raise NoAnswerError if there are too many `redirects`. The URLs must already be redacted."""
    if len(seen) > most:
        raise NoAnswerError(
            f"too many redirects (more than {most}), most recently from {seen[-1]}",
            stage=stage,
            code=ProblemCode.TOO_MANY_REDIRECTS,
            hint="ask the server's administrator to check for a redirect loop",
        )


def redirect_target(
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
            f"{redacted(url)} returned a redirect ({response.status_code}) without a Location header",
            stage=stage,
            code=ProblemCode.REDIRECT_BROKEN,
        )
    if holds(location.partition("?")[0], secrets) and not holds(str(url), secrets):
        raise _refused(url, "another URL", "the URL contains the request's credentials", stage)
    return redirect_url(url, location, stage=stage, insecure_hosts=insecure_hosts)


def redirect_url(url: httpx.URL, location: str, *, stage: Stage, insecure_hosts: frozenset[str]) -> httpx.URL:
    """Resolve `location`, which httpx has already parsed. Raises NoAnswerError if the target is forbidden."""
    if len(location) > LONGEST_URL:
        raise _refused(
            url, "another URL", f"the URL is too long ({len(location)} characters, limit {LONGEST_URL})", stage
        )
    import httpx

    try:
        target = readable(joined(url, location)).copy_with(fragment=None)
    except (httpx.InvalidURL, ValueError):
        raise _refused(url, "another URL", "the URL is invalid", stage) from None
    reason = objection(target, insecure_hosts)
    if url.scheme == "https" and target.scheme == "http":
        reason = "it downgrades HTTPS to HTTP"
    elif not reason and is_inside(target.host) and not is_inside(url.host):
        reason = "the target is a loopback or link-local address"
    if reason:
        raise _refused(url, redacted(target), reason, stage)
    return target


def unreadable_target(url: httpx.URL, stage: Stage) -> SourceError:
    """Build the error for a Location header that httpx cannot parse."""
    return NoAnswerError(
        f"refusing to follow the redirect from {redacted(url)}: the target URL is invalid",
        stage=stage,
        code=ProblemCode.REDIRECT_REFUSED,
        hint="report this to the server's administrator",
    )


def _refused(url: httpx.URL, target: str, reason: str, stage: Stage) -> SourceError:
    return NoAnswerError(
        f"refusing to follow the redirect from {redacted(url)} to {target}: {reason}",
        stage=stage,
        code=ProblemCode.REDIRECT_REFUSED,
        hint="correct the URL in your configuration, or contact the server's administrator",
    )
