"""Say which sources a review rests on."""

from collections.abc import Iterable, Sequence

from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.evidence.source_answers import SourceRef
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode


def list_sources(specs: Sequence[SourceSpec], reviews: Iterable[Review | None]) -> tuple[SourceRef, ...]:
    """Return the selected sources, followed by those that a policy added to the audits."""
    sources = {ref.id: ref for ref in name_sources(specs)}
    for review in reviews:
        if review is not None and any(layer.sources for layer in review.context.policy.layers):
            for provider in review.providers:
                for result in () if provider.audit is None else provider.audit.source_answers:
                    sources.setdefault(result.source.id, result.source)
    return tuple(sources.values())


def is_proxy_only(review: Review) -> bool:
    """Return whether any provider's checksums and keys came from a proxy for its registry."""
    problems = (problem for provider in review.providers for problem in provider.problems)
    return any(problem.code is ProblemCode.REGISTRY_PROXIED for problem in problems)
