"""Describe failed and skipped source requests."""

from collections.abc import Collection, Hashable, Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem, SourceResult, format_source
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.reasons import Reason
from lockwarden.core.values import ProviderAddress

_INCOMPLETE_OUTCOMES: Final = frozenset({Outcome.NO_ANSWER, Outcome.NOT_ASKED})


class OpenRequest(Struct, frozen=True):
    """A request that failed or was not sent."""

    key: Hashable
    """Equal for requests to the same source and platform that have the same outcome and cause."""
    text: str
    hint: str = ""
    cause: Cause | None = None


def collect_causes(items: Iterable[Problem | Reason | PackageFacts]) -> frozenset[Cause]:
    return frozenset(item.cause for item in items if item.cause is not None)


def iter_open_requests(provider: ProviderReview, *, reported: Collection[Cause] | None = None) -> Iterator[OpenRequest]:
    """Yield the open requests whose cause is not in `reported` (default: the causes of the provider's problems)."""
    reported = collect_causes(provider.problems) if reported is None else reported
    for result in () if provider.audit is None else provider.audit.source_answers:
        yield from _iter_source_requests(result, provider.address, reported)


def _iter_source_requests(
    source_result: SourceResult, address: ProviderAddress, reported: Collection[Cause]
) -> Iterator[OpenRequest]:
    source = format_source(source_result.source.id, address)
    results: tuple[SourceResult | PackageFacts, ...] = (source_result, *source_result.packages)
    for result in results:
        if result.outcome in _INCOMPLETE_OUTCOMES and result.cause not in reported:
            platform = result.platform if isinstance(result, PackageFacts) else None
            name = source if platform is None else f"{source}, {platform} package"
            detail = f": {result.detail}" if result.detail else ""
            yield OpenRequest(
                (source, platform, result.outcome, result.cause),
                f"{name}: {result.outcome.label}{detail}",
                result.hint,
                result.cause,
            )
