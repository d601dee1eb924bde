"""The hints of `fix`. Its report must not recommend `fix` for what it has just declined to repair."""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.hints import suggests

REVIEW_HINT: Final = Hint("run `lockwarden` to review this provider", Action.REVIEW_ENTRY)


def suggest_key_review(entry: LockedProvider) -> str:
    """Return the hint for a release that is signed by a new key."""
    release = f"{entry.address}={entry.version}"
    inspect = Hint(
        f"run `lockwarden keys --release {release}` to see the new key", Action.INSPECT_RELEASE, release=release
    )
    return inspect + (
        ". Ask the publisher to confirm it, then pin both the old and the new key in the policy's `signing_key` blocks"
    )


def remove_fix_hints(review: Review) -> Review:
    providers = tuple(
        replace(provider, rows=tuple(map(_clean_row, provider.rows)), problems=_clean_problems(provider.problems))
        for provider in review.providers
    )
    context = replace(review.context, problems=_clean_problems(review.context.problems))
    return replace(review, providers=providers, context=context)


def _clean_row(row: HashRow) -> HashRow:
    return replace(row, reasons=tuple(reason for reason in row.reasons if not suggests_fix(reason.text)))


def _clean_problems(problems: Iterable[Problem]) -> tuple[Problem, ...]:
    return tuple(replace(problem, hint="") if suggests_fix(problem.hint) else problem for problem in problems)


def suggests_fix(text: str) -> bool:
    return suggests(text, Action.FIX)
