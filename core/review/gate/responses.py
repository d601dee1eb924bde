"""Tell whether the sources have said enough about a release for the gate to decide."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.evidence.open_requests import OpenRequest, find_temporary_failure
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.gate.hints import join_alternatives
from lockwarden.core.review.gate.model import Refusal, RefusalKind
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.outages.incomplete_sources import iter_open_requests
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, ProblemCode

_WAIT_HINT: Final = "try again when the registry or mirror is available"


def is_at_origin(provider: ProviderReview) -> bool:
    audit = provider.audit
    return audit is not None and audit.origin is not None and audit.origin.outcome is Outcome.ANSWERED


def find_unchecked_hashes(provider: ProviderReview) -> set[Hash]:
    """Return the locked hashes that could match a package, and are neither accepted nor known to be bad."""
    unchecked = (row for row in provider.rows if row.verdict is Verdict.UNCHECKED and not row.is_accepted)
    return {row.hash for row in unchecked if row.hash.usable}


def has_missing_response(provider: ProviderReview) -> bool:
    return bool(describe_missing_response(provider))


def describe_missing_response(provider: ProviderReview) -> str:
    return next((request.text for request in iter_open_requests(provider, reported=())), "")


def check_responses(provider: ProviderReview) -> Iterator[Refusal]:
    """Refuse if any request for the release failed or was skipped."""
    if reason := describe_missing_response(provider):
        hints = (request.hint for request in iter_open_requests(provider, reported=()))
        hint = next(filter(None, hints), _WAIT_HINT)
        yield Refusal(
            f"version {provider.entry.version} could not be verified ({reason})", hint, RefusalKind.INCOMPLETE
        )


def refuse_as_incomplete(provider: ProviderReview, failure: OpenRequest, *ways_out: str) -> Refusal:
    """Refuse because a guard lacks a response. `ways_out` are the steps that work without it."""
    message = f"version {provider.entry.version} could not be verified ({failure.text})"
    hint = (failure.hint or _WAIT_HINT) + ". Otherwise, " + join_alternatives(*ways_out)
    return Refusal(message, hint, RefusalKind.INCOMPLETE)


def check_unchecked_hashes(provider: ProviderReview, *ways_out: str) -> Iterator[Refusal]:
    """Refuse if a locked hash is unchecked, and waiting may help. A release that is gone must not trap its users."""
    if find_unchecked_hashes(provider) and (failure := find_temporary_failure(provider.audit)):
        yield refuse_as_incomplete(provider, failure, *ways_out)


def check_signer_is_known(provider: ProviderReview) -> Iterator[Refusal]:
    """Refuse if the policy denies a key that may have signed the release."""
    for problem in provider.problems:
        if problem.code is ProblemCode.DENIED_KEY_UNCHECKED:
            message = f"version {provider.entry.version} cannot be locked ({problem.message})"
            yield Refusal(message, problem.hint, RefusalKind.INCOMPLETE)
