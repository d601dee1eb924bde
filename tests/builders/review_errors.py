"""Find the error that a review ranks first."""

from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.severity import Severity


def find_top_error(review: Review) -> tuple[ProviderReview, Problem] | None:
    for provider in sorted(review.providers, key=lambda provider: (provider.sort_key, provider.address.sort_key)):
        for problem in provider.problems:
            if problem.severity is Severity.ERROR:
                return provider, problem
    return None
