"""The gate before every write of `fix`: a proposed entry must be no worse than the one that it replaces.

The proposal is reviewed with the old entry as its base, so every rule of `check --base` applies.
"""

from collections.abc import Iterable, Iterator
from collections.abc import Set as AbstractSet
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Outcome, Problem
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import FIXED_BY_HASHES, FIXED_BY_WAITING, find_h1_platforms
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Platform, ProblemCode, Severity
from lockwarden.core.values.code_meanings import Fix
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.problem_codes import select_codes

_BLOCKING_WARNINGS: Final = select_codes(Fix.DECISION)
"""Warnings that ask a reviewer for a decision, which an unattended `fix` cannot make."""


class Loss(Enum):
    """Why a platform would no longer be locked."""

    DISCONTINUED = auto()
    """The publisher does not build the new version for it."""
    NOT_SERVED = auto()
    """The package may exist, but the sources in use did not supply it."""


class LostPlatform(Struct, frozen=True):
    platform: Platform
    loss: Loss


def find_new_problems(current: ProviderReview | None, proposed: ProviderReview) -> Iterator[Problem]:
    """Yield the problems that forbid the write. Only a gap that the current entry has too may remain."""
    known = () if current is None else current.problems
    may_remain = FIXED_BY_HASHES
    if current is not None and current.entry.version == proposed.entry.version:
        may_remain |= FIXED_BY_WAITING
    existing = {(problem.code, problem.subject) for problem in known if problem.code in may_remain}
    blocking_warnings = _BLOCKING_WARNINGS
    if current is None:
        # Only a move to the other default registry swaps the hashes of a new entry, by dropping an own build.
        blocking_warnings |= {ProblemCode.CHANGE_HASHES_SWAPPED}
    for problem in proposed.problems:
        needs_decision = problem.code in blocking_warnings and problem.severity is Severity.WARNING
        is_new_error = problem.severity is Severity.ERROR and (problem.code, problem.subject) not in existing
        if needs_decision or is_new_error:
            yield problem


def find_locked_platforms(provider: ProviderReview) -> frozenset[Platform]:
    """Return the platforms on which the entry lets `init` install a package, through an `h1` or a `zh`."""
    accepted = (row for row in provider.rows if row.verdict is Verdict.CONFIRMED or row.approval is not None)
    platforms = {platform for row in accepted for platform in row.platforms}
    # A mirror lists no zh hashes. They come from one checksum file, so they cover whatever the mirror serves.
    if any(row.verdict is Verdict.UNCHECKED and row.hash.scheme == ZH for row in provider.rows):
        platforms |= find_served_platforms(provider)
    return frozenset(platforms)


def find_served_platforms(provider: ProviderReview) -> frozenset[Platform]:
    """Return the platforms that any source lists for the release."""
    results = provider.audit.source_answers if provider.audit else ()
    return frozenset[Platform]().union(*((result.platforms or frozenset()) - result.absent for result in results))


def find_lost_platforms(
    proposed: ProviderReview, had_h1: AbstractSet[Platform], was_locked: AbstractSet[Platform]
) -> list[LostPlatform]:
    """Return the platforms that would lose their `h1`, or every hash."""
    lost = (had_h1 - find_h1_platforms(proposed)) | (was_locked - find_locked_platforms(proposed))
    published = _find_published_platforms(proposed)
    return [
        LostPlatform(platform, Loss.NOT_SERVED if published is None or platform in published else Loss.DISCONTINUED)
        for platform in sorted(lost)
    ]


def _find_published_platforms(provider: ProviderReview) -> frozenset[Platform] | None:
    """Return the release's platforms, or None if they are unknown. Only the origin registry can say."""
    origin = provider.audit.origin if provider.audit else None
    if origin is None or origin.outcome is not Outcome.ANSWERED:
        return None
    return None if origin.platforms is None else origin.platforms - origin.absent


def format_platforms(platforms: Iterable[Platform]) -> str:
    return ", ".join(sorted(map(str, platforms)))
