"""The findings that the steps after the audit add to a review's context. A load does not have them."""

from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.problem import Problem

LATE_CONTEXT_CODES: Final = frozenset(
    {ProblemCode.BASE_RULES_DIFFER, ProblemCode.SOURCE_ADDED, ProblemCode.SOURCE_EDITED}
)


def remove_late_findings(context: ReviewContext) -> ReviewContext:
    """Return the context as a load has it. Without such findings, that is the same object."""
    kept = tuple(problem for problem in context.problems if problem.code not in LATE_CONTEXT_CODES)
    return context if len(kept) == len(context.problems) else replace(context, problems=kept)


def add_late_findings(review: Review, *findings: Problem) -> Review:
    return replace(review, context=replace(review.context, problems=(*review.context.problems, *findings)))
