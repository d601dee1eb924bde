"""Decide which differences between a lock file and its roots keep `init` from using a filled mirror."""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

_UNLOCKED_REQUIREMENTS: Final = frozenset({ProblemCode.PROVIDER_NOT_LOCKED, ProblemCode.VERSION_NOT_ALLOWED})


def select_configuration_problems(problems: Iterable[Problem]) -> Iterator[Problem]:
    """Yield the findings of `check` that show a requirement for which nothing was copied."""
    for problem in problems:
        if problem.code is ProblemCode.PROVIDER_NOT_LOCKED:
            yield problem
        elif problem.code is ProblemCode.VERSION_NOT_ALLOWED and problem.severity is Severity.ERROR:
            # The mirror is right for the lock file. It is the lock file that `init` rejects, with any source.
            yield replace(problem, severity=Severity.WARNING)


def lacks_requirement(review: Review) -> bool:
    """Return whether a root needs a provider or a version that the lock file does not have."""
    return any(problem.code in _UNLOCKED_REQUIREMENTS for problem in review.context.problems)
