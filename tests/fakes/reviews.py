"""Reviews of the `every_verdict` lock file, before and after its audit."""

from fakes.lock_files import EDGE, PLANTED, every_verdict
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


def not_audited() -> Review:
    return Review.start(every_verdict().lock_file(), settings=ClientSettings(), platforms=EDGE.platforms[:1])


def audited() -> Review:
    review = not_audited()
    for audit in every_verdict().audits:
        review = review.with_audit(audit)
    return review


def edge(review: Review) -> ProviderReview:
    """Return the provider with the planted hash."""
    return review.get_provider(EDGE.address)


def apply_choices(review: Review, *choices: tuple[HashKey, Decision]) -> Review:
    """Apply the decisions as a single step."""
    return review.with_decisions(review.decisions.decide(choices))
