"""Retry rules, with the same backoff as Terraform and OpenTofu."""

from collections.abc import Mapping
from email.utils import parsedate_to_datetime
from typing import Final

from msgspec import Struct

from lockwarden.core.values.errors import SourceError

MAX_RETRY_DELAY: Final = 30.0
"""In seconds."""
MAX_REQUESTED_DELAY: Final = 60.0
"""The longest `Retry-After` that is followed in full, in seconds. Many rate limits last one minute."""
TOO_MANY_REQUESTS: Final = 429
BUSY_STATUSES: Final = frozenset({TOO_MANY_REQUESTS, 503})
"""The responses to too many connections or requests. nginx sends 503 by default."""
GITHUB_LINK_EXPIRED: Final = 618
"""GitHub's status for an expired link to a release asset. A retry is redirected to a new link."""
MAX_FREE_RETRIES: Final = 50
_FREE_RETRY_DELAY: Final = 1.0
_NOT_IMPLEMENTED: Final = 501
"""The only 5xx status that Terraform and OpenTofu do not retry."""
_FORBIDDEN: Final = 403


def limit_delay(requested: float) -> float:
    """Return the seconds to wait. A longer rate limit would outlast a full minute too, so the wait is shorter."""
    return requested if requested <= MAX_REQUESTED_DELAY else MAX_RETRY_DELAY


class Retry(Struct, frozen=True, kw_only=True):
    """A transient failure."""

    error: SourceError
    """Raised if no retries remain."""
    after: float | None = None
    """The delay that the server requested, in seconds."""


class RetryBudget:
    """The remaining retries for one request, with exponential backoff from one second."""

    def __init__(self, retries: int) -> None:
        self._remaining = retries
        self.attempts = 1
        """Includes the current attempt, but no free retries."""
        self._free_retries = MAX_FREE_RETRIES

    def take_free_delay(self, after: float | None) -> float | None:
        """Like `take_delay`, for a refusal that our own requests caused. Such retries have a separate limit."""
        if self._free_retries <= 0:
            return self.take_delay(after)
        self._free_retries -= 1
        # `Retry-After: 0` would use up these retries before another request has finished.
        return max(limit_delay(after or 0.0), _FREE_RETRY_DELAY)

    def take_delay(self, after: float | None) -> float | None:
        """Consume a retry and return its delay in seconds, or None if none remain."""
        if self._remaining <= 0:
            return None
        self._remaining -= 1
        self.attempts += 1
        if after is not None:
            return limit_delay(after)
        backoff: float = 2.0 ** min(self.attempts - 2, 10)
        return min(backoff, MAX_RETRY_DELAY)

    def make_final_error(self, error: SourceError) -> SourceError:
        """Add the number of attempts to the last error."""
        if self.attempts == 1:
            return error
        final = type(error)(
            f"{error.message} ({self.attempts} attempts)", stage=error.stage, hint=error.hint, code=error.code
        )
        final.__cause__ = error.__cause__
        final.is_rate_limit = error.is_rate_limit
        final.is_resolver_failure = error.is_resolver_failure
        return final.with_response(status=error.status, host=error.host, server_message=error.server_message)


def is_retryable_status(status: int) -> bool:
    return status in {TOO_MANY_REQUESTS, GITHUB_LINK_EXPIRED} or (500 <= status < 600 and status != _NOT_IMPLEMENTED)


def is_rate_limited(status: int, headers: Mapping[str, str]) -> bool:
    """Check for a 429, or a 403 with rate limit headers.

    GitHub sends 403 with `retry-after` or `x-ratelimit-remaining: 0` ("Rate limits for the REST API").
    """
    has_limit_header = "retry-after" in headers or headers.get("x-ratelimit-remaining", "").strip() == "0"
    return status == TOO_MANY_REQUESTS or (status == _FORBIDDEN and has_limit_header)


def get_requested_delay(headers: Mapping[str, str], now: float) -> float | None:
    """Return the delay that the headers request, if any, in seconds from Unix time `now`."""
    delay = parse_retry_after(headers.get("retry-after", ""), now)
    reset = headers.get("x-ratelimit-reset", "").strip()
    is_exhausted = headers.get("x-ratelimit-remaining", "").strip() == "0"
    if delay is None and is_exhausted and reset.isascii() and reset.isdigit():
        return max(float(reset[:12]) - now, 0.0)
    return delay


def parse_retry_after(retry_after: str, now: float) -> float | None:
    """Parse `Retry-After` into seconds from Unix time `now`, or None if invalid. The caller caps the delay."""
    text = retry_after.strip()
    if text.isascii() and text.isdigit():
        return float(text[:9])
    try:
        timestamp = parsedate_to_datetime(text).timestamp()
    except ValueError, OverflowError:
        return None
    return max(timestamp - now, 0.0)
