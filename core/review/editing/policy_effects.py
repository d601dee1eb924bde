"""Review audited entries under an edited policy, to preview what the edit does."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ClientSettings, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.provider_patterns import ProviderPattern


class AffectedEntry(NamedTuple):
    path: str
    provider: ProviderReview
    """The entry's review under the edited policy."""


def find_new_failures(reviews: Iterable[Review], edited: Policy) -> Iterator[AffectedEntry]:
    """Yield the entries that have an error under `edited` that the working tree's policy does not give them."""
    evaluators: dict[ClientSettings, BatchEvaluator] = {}
    for review in reviews:
        evaluator = evaluators.setdefault(review.settings, BatchEvaluator(review.settings))
        # An edit to the policy has no effect until it is merged, so no base takes part.
        context = replace(review.context.without_view().without_base(), proposed_rules=None)
        contexts = [context.with_policy(policy) for policy in (context.rules.editable_policy, edited)]
        for provider in review.providers:
            before, after = (
                evaluator.review(provider.entry, provider.audit, platforms=review.platforms, context=variant)
                for variant in contexts
            )
            starts_failing = after.has_failed and not before.has_failed
            if starts_failing or _list_errors(after) - _list_errors(before):
                yield AffectedEntry(review.lock_file.path, after)


def _list_errors(provider: ProviderReview) -> set[ProblemCode]:
    return {problem.code for problem in provider.problems if problem.severity is Severity.ERROR}


def list_unpinned(reviews: Iterable[Review], policy: Policy, fingerprint: str) -> list[str]:
    """Name the providers for which this key is the last pin, so that any key is accepted without it."""
    own_patterns = [pattern for key in policy.keys if key.fingerprint == fingerprint for pattern in key.providers]
    remaining = remove_pins(policy, fingerprint)
    locked = {provider.address for review in reviews for provider in review.providers}
    names = []
    for pattern in own_patterns:
        names += _list_without_pin(pattern, locked, remaining)
    return list(dict.fromkeys(names))


def remove_pins(policy: Policy, fingerprint: str) -> Policy:
    return replace(policy, keys=tuple(key for key in policy.keys if key.fingerprint != fingerprint))


def _list_without_pin(pattern: ProviderPattern, locked: Iterable[ProviderAddress], policy: Policy) -> list[str]:
    matching = [address for address in locked if pattern.matches(address)]
    if matching:
        return sorted(str(address) for address in matching if not policy.keys_for(address))

    # The policy may also govern lock files that are not open.
    if any(pattern in key.providers for key in policy.keys):
        return []
    return [pattern.text]
