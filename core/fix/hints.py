"""The hints of `fix`. Its report must not recommend `fix` for what it has just declined to repair."""

from collections.abc import Collection, Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.fix.releases import Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.model import Policy
from lockwarden.core.review.checks.denials import DENIAL_CODES
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.values import Action, Hint, ProblemCode, ProviderAddress
from lockwarden.core.values.hints import suggest_pin, suggests

REVIEW_HINT: Final = Hint("run `lockwarden` to review this provider", Action.REVIEW_ENTRY)
_UNMET_REQUIREMENT_CODES: Final = frozenset({ProblemCode.VERSION_NOT_ALLOWED, ProblemCode.PROVIDER_NOT_LOCKED})


def suggest_key_review(entry: LockedProvider, signers: Collection[str], policy: Policy, releases: Releases) -> str:
    """Return the hint for a release that is signed by a new key. `signers` made its accepted signatures."""
    if not signers:
        return "ask the publisher why the release has no accepted signature"
    release = f"{entry.address}={entry.version}"
    inspect = Hint(
        f"run `lockwarden keys --release {release}` to see the new key", Action.INSPECT_RELEASE, release=release
    )
    pin: str = suggest_pin(min(signers), entry.address, policy.file_name)
    # A pin makes every check against a mirror alone incomplete.
    if releases.is_behind_mirror(entry.address) and not policy.adds_origin(entry.address):
        block = f'sources {{ providers = ["{entry.address}"] with_origin = true }}'
        pin += f". Add `{block}` with it, because your mirror serves no signatures"
    hint = inspect + ". If the publisher confirms it, " + pin + ". Then update this branch, and run `fix` again"
    if policy.keys_for(entry.address):
        return hint
    return hint + ". A provider that has a pin accepts only pinned keys, so check the other roots that use it"


def remove_fix_hints(
    review: Review, upgraded: Collection[ProviderAddress], outgoing: Collection[ProviderAddress]
) -> Review:
    """Remove the hints that would repeat the command, or a refusal's own hint.

    `upgraded` had an `--upgrade`. `fix` tried to lock another version of the `outgoing` providers.
    """
    refused = {problem.subject for problem in review.context.problems if problem.code is ProblemCode.FIX_REFUSED}
    providers = []
    for provider in review.providers:
        is_refused = str(provider.address) in refused
        actions = [Action.FIX]
        # The user wants to leave this release, perhaps because its key has leaked.
        is_being_left = is_refused and provider.address in outgoing
        if is_being_left:
            actions.append(Action.PIN_KEY)
        # An upgrade would be refused again. But the hint of a ban first names the constraint to change.
        is_denied = any(problem.code in DENIAL_CODES for problem in provider.problems)
        has_tried_upgrade = is_refused and provider.address in upgraded
        if has_tried_upgrade or (is_being_left and not is_denied):
            actions.append(Action.UPGRADE)
        rows = tuple(_clean_row(row, actions) for row in provider.rows)
        cleaned = _clean_problems(provider.problems, actions)
        providers.append(replace(provider, rows=rows, problems=cleaned, is_fix_refused=is_refused))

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
