"""Say which sources a review rests on."""

from collections.abc import Iterable, Sequence

from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.evidence.source_answers import SourceRef
from lockwarden.core.review.review import Review
from lockwarden.core.review.status import ReviewStatus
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


def is_mirror_only(review: Review | None) -> bool:
    """Return whether any provider's hashes were confirmed only by an untrusted mirror or a registry proxy."""
    return _has_problem(review, ProblemCode.MIRROR_ONLY) or is_proxy_only(review)


def is_proxy_only(review: Review | None) -> bool:
    return _has_problem(review, ProblemCode.REGISTRY_PROXIED)


def _has_problem(review: Review | None, code: ProblemCode) -> bool:
    return review is not None and any(
        problem.code is code for provider in review.providers for problem in provider.problems
    )


def format_status_label(status: ReviewStatus, *, mirror_only: bool, short: bool = False) -> str:
    """Return the status label, qualified if a pass rests on an untrusted mirror."""
    if status is not ReviewStatus.GOOD or not mirror_only:
        return status.label
    return "Mirror only" if short else f"{status.label} (mirror only; origin and signatures unchecked)"
