"""Select the failed and skipped requests that a provider's report has yet to mention."""

from collections.abc import Collection, Iterable, Iterator

from lockwarden.core.authentication.evidence.open_requests import OpenRequest, iter_source_requests
from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.reasons import Reason
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


def collect_causes(items: Iterable[Problem | Reason | PackageFacts]) -> frozenset[Cause]:
    return frozenset(item.cause for item in items if item.cause is not None)


def iter_open_requests(provider: ProviderReview, *, reported: Collection[Cause] | None = None) -> Iterator[OpenRequest]:
    """Yield the open requests whose cause is not in `reported` (default: the causes of the provider's problems)."""
    reported = collect_causes(provider.problems) if reported is None else reported
    for result in () if provider.audit is None else provider.audit.source_answers:
        yield from (item for item in iter_source_requests(result, provider.address) if item.cause not in reported)
