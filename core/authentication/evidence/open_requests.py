"""List the requests of an audit that failed or were not sent.

A guard that needs a response asks here whether it is missing. Otherwise it would fall silent, or blame a hash.
"""

from collections.abc import Hashable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    SourceResult,
    format_source,
)
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress
from lockwarden.core.values.causes import Cause

_INCOMPLETE_OUTCOMES: Final = frozenset({Outcome.NO_ANSWER, Outcome.NOT_ASKED})
_UNFINISHED_CODES: Final = frozenset(
    {ProblemCode.AUDIT_OUT_OF_TIME, ProblemCode.PROXY_REFUSED, ProblemCode.SIGNATURE_NOT_CHECKED}
)
"""These say nothing about the release. Behind a proxy, a host that is down shows as the proxy's refusal."""


class OpenRequest(Struct, frozen=True):
    """A request that failed or was not sent."""

    key: Hashable
    """Equal for requests to the same source and platform that have the same outcome and cause."""
    text: str
    hint: str = ""
    cause: Cause | None = None
    platform: Platform | None = None
    """None if the whole release is unavailable at the source."""

    @property
    def is_temporary(self) -> bool:
        """Whether a later run may get a response. HTTP 403 and 404 are responses, so waiting does not help."""
        return self.cause is not None and (self.cause.is_temporary or self.cause.code in _UNFINISHED_CODES)


def iter_source_requests(source_result: SourceResult, address: ProviderAddress) -> Iterator[OpenRequest]:
    source = format_source(source_result.source.id, address)
    results: tuple[SourceResult | PackageFacts, ...] = (source_result, *source_result.packages)
    for result in results:
        if result.outcome not in _INCOMPLETE_OUTCOMES:
            continue
        name, platform = source, None
        if isinstance(result, PackageFacts):
            name, platform = f"{source}, {result.platform} package", result.platform
        text = f"{name}: {result.outcome.label}"
        if result.detail:
            text += f": {result.detail}"
        yield OpenRequest((source, platform, result.outcome, result.cause), text, result.hint, result.cause, platform)


def find_temporary_failure(audit: Audit | None) -> OpenRequest | None:
    """Return a request for the release that a later run may complete."""
    if audit is None:
        return None
    requests = (request for result in audit.source_answers for request in iter_source_requests(result, audit.address))
    return next((request for request in requests if request.is_temporary), None) or find_timeout(audit)


def find_timeout(audit: Audit) -> OpenRequest | None:
    """An audit that times out during the search for an `h1` has no result for the package that it was downloading."""
    for problem in audit.problems:
        if problem.code is ProblemCode.AUDIT_OUT_OF_TIME:
            return OpenRequest(problem.code, problem.message, problem.hint, Cause(code=problem.code))
    return None


def find_signature_failure(audit: Audit) -> OpenRequest | None:
    """Return the temporary failure that hides who signed the release. A failed package does not."""
    if audit.origin is None or audit.origin.outcome not in _INCOMPLETE_OUTCOMES:
        return None
    return next((item for item in iter_source_requests(audit.origin, audit.address) if item.is_temporary), None)
