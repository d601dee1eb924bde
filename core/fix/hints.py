"""The hints of `fix`. Its report must not recommend `fix` for what it has just declined to repair."""

from collections.abc import Collection, Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.model import Policy
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values import Action, Hint, ProblemCode, ProviderAddress
from lockwarden.core.values.hints import suggest_pin, suggests

REVIEW_HINT: Final = Hint("run `lockwarden` to review this provider", Action.REVIEW_ENTRY)
_UNMET_REQUIREMENT_CODES: Final = frozenset({ProblemCode.VERSION_NOT_ALLOWED, ProblemCode.PROVIDER_NOT_LOCKED})


def suggest_key_review(entry: LockedProvider, signers: Collection[str], policy: Policy) -> str:
    """Return the hint for a release that is signed by a new key. `signers` made its accepted signatures."""
    if not signers:
        return "ask the publisher why the release has no accepted signature"
    release = f"{entry.address}={entry.version}"
    inspect = Hint(
        f"run `lockwarden keys --release {release}` to see the new key", Action.INSPECT_RELEASE, release=release
    )
    pin = suggest_pin(min(signers), entry.address, policy.file_name)
    hint = inspect + ". If the publisher confirms it, " + pin + ". Then update this branch, and run `fix` again"
    if policy.keys_for(entry.address):
        return hint
    return hint + ". A provider that has a pin accepts only pinned keys, so check the other roots that use it"


def remove_fix_hints(
    review: Review, upgraded: Collection[ProviderAddress], outgoing: Collection[ProviderAddress]
) -> Review:
    """Remove the hints that would repeat the command, or a refusal's own hint.

    `upgraded` had an `--upgrade`. For the `outgoing` providers, another version was selected.
    """
    refused = {problem.subject for problem in review.context.problems if problem.code is ProblemCode.FIX_REFUSED}
    providers = []
    for provider in review.providers:
        actions = [Action.FIX]
        if provider.address in upgraded and str(provider.address) in refused:
            actions.append(Action.UPGRADE)
        # The user wants to leave this release, perhaps because its key has leaked.
        is_being_left = provider.address in upgraded or provider.address in outgoing
        if is_being_left and str(provider.address) in refused:
            actions.append(Action.PIN_KEY)
        rows = tuple(_clean_row(row, actions) for row in provider.rows)
        providers.append(replace(provider, rows=rows, problems=_clean_problems(provider.problems, actions)))

    problems = []
    for problem in _clean_problems(review.context.problems, [Action.FIX]):
        is_explained_by_refusal = problem.code in _UNMET_REQUIREMENT_CODES and problem.subject in refused
        problems.append(replace(problem, hint="") if is_explained_by_refusal else problem)
    return replace(review, providers=tuple(providers), context=replace(review.context, problems=tuple(problems)))


def _clean_row(row: HashRow, actions: Collection[Action]) -> HashRow:
    return replace(row, reasons=tuple(reason for reason in row.reasons if not suggests(reason.text, *actions)))


def _clean_problems(problems: Iterable[Problem], actions: Collection[Action]) -> tuple[Problem, ...]:
    return tuple(replace(problem, hint="") if suggests(problem.hint, *actions) else problem for problem in problems)


def suggests_fix(text: str) -> bool:
    return suggests(text, Action.FIX)
