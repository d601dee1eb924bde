"""Replace advice that has already been followed, on the base branch or in the change itself. No verdict changes."""

import re
from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import DenyRule, Policy
from lockwarden.core.review.checks.denials import DENIAL_CODES, LEAVE_HINT, check_denied_release, check_denied_signers
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Hint, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.hints import find_arguments, suggest_confirmed_pin, suggest_fix, suggests
from lockwarden.core.values.shell_words import quote_word

_COMMIT_ID: Final = re.compile(r"[0-9a-f]{7,64}")
_MERGE_PIN_HINT: Final = (
    "this change pins the key, but only the base's policy applies. Commit and merge the pin in a pull request of its "
    "own. Then update this branch"
)
_MERGE_POLICY_HINT: Final = (
    "this change lifts the ban, but only the base's policy applies. If that is intended, merge the policy in a pull "
    "request of its own. Then update this branch"
)


def suggest_update(base: str) -> str:
    name = base.removeprefix("refs/heads/").removeprefix("refs/remotes/").removeprefix("origin/")
    if _COMMIT_ID.fullmatch(name):
        name = "the base branch"
    return f"update this branch from {name}"


def keep_outdated_objections(outdated: ProviderReview, current: ProviderReview, base: str) -> ProviderReview:
    """Reduce the review under the merge base's policy to what the base's current policy does not report."""
    hint = suggest_update(base)
    reported = {(problem.code, problem.subject, problem.severity) for problem in current.problems}
    reported_changes = {change.kind.code for change in current.changes}

    problems = []
    for problem in outdated.problems:
        # The messages cannot be compared, because each names a line of its own policy.
        is_repeated = (problem.code, problem.subject, problem.severity) in reported
        is_settled = problem.code in reported_changes and problem.severity is not Severity.ERROR
        if is_repeated or is_settled:
            continue
        if problem.severity is Severity.NOTE:
            problems.append(problem)
        else:
            problems.append(replace(problem, hint=hint))
    kept_codes = {problem.code for problem in problems}
    changes = tuple(change for change in outdated.changes if change.kind.code in kept_codes)

    confirmed = {row.hash for row in current.rows if row.verdict is Verdict.CONFIRMED}
    rows = []
    for row in outdated.rows:
        if row.hash in confirmed:
            rows.append(_rewrite_row_hints(row, lambda _: hint))
        else:
            rows.append(row)
    return replace(outdated, problems=tuple(problems), changes=changes, rows=tuple(rows))


def advise_on_unseen_bans(provider: ProviderReview, context: ReviewContext) -> ProviderReview:
    """`fix` reads the working tree's policy, so it would not leave a release that only the base's policy denies."""
    if not context.has_base or DENIAL_CODES.isdisjoint(problem.code for problem in provider.problems):
        return provider
    on_disk = context.rules.editable_policy
    denials = list(check_denied_release(provider.address, provider.entry.version, on_disk))
    if provider.audit is not None:
        denials += check_denied_signers(provider.audit, on_disk)
    if any(problem.code in DENIAL_CODES for problem in denials):
        return provider

    is_behind = context.hints.is_behind_base
    is_moved = any(side.renamed_from or side.lock_file is None for side in context.sides)
    denying = (layer for layer in context.policy.layers if layer.denials_for(provider.address, provider.entry.version))
    old_policies = [layer.file_name for layer in denying if layer.file_name != on_disk.file_name]
    # A root without a policy may get one from the update, and `fix` then finds it.
    may_gain_policy = is_behind and not on_disk.path
    advice: str
    if is_moved and old_policies and not may_gain_policy:
        option = Hint(f"--policy {quote_word(old_policies[0])}")
        advice = suggest_fix("leave the release that the old path's policy denies", option)
        if is_behind:
            advice = f"{suggest_update(context.sides[0].name)}, which has this ban. Then " + advice
    elif is_behind or context.proposed is None:
        advice = f"{suggest_update(context.sides[0].name)}, which has this ban. Then " + LEAVE_HINT
    else:
        advice = _MERGE_POLICY_HINT

    def rewrite(hint: str) -> str:
        if hint == LEAVE_HINT:
            return advice
        return hint

    return rewrite_hints(provider, rewrite)


def advise_update_before_fix(context: ReviewContext) -> ReviewContext:
    """If `fix` has to choose a version, it could choose one that only the base's newer policy denies."""
    if not context.hints.is_behind_base:
        return context
    known_bans = _list_bans(context.rules.editable_policy)
    unseen_bans = [ban for ban in _list_bans(context.policy) if ban not in known_bans]

    problems = []
    for problem in context.problems:
        if _may_lock_denied_version(problem, unseen_bans):
            hint = (
                f"{suggest_update(context.sides[0].name)}, which has a new ban for this provider. Then " + problem.hint
            )
            problems.append(replace(problem, hint=hint, facts=(*problem.facts[:1], hint)))
        else:
            problems.append(problem)
    return replace(context, problems=tuple(problems))


def _list_bans(policy: Policy) -> list[DenyRule]:
    current = (layer for layer in policy.layers if not layer.superseded_on)
    return [ban.without_location() for layer in current for ban in layer.denials]


def _may_lock_denied_version(problem: Problem, bans: Iterable[DenyRule]) -> bool:
    needs_version = problem.code in {ProblemCode.VERSION_NOT_ALLOWED, ProblemCode.PROVIDER_NOT_LOCKED}
    if not needs_version or not suggests(problem.hint, Action.FIX):
        return False
    address = ProviderAddress.parse(problem.subject)
    return any(ban.covers_provider(address) for ban in bans)


def advise_on_several_policies(provider: ProviderReview, policy: Policy) -> ProviderReview:
    """Name every policy that lacks a pin, so that one pull request can add it to all of them."""
    if not policy.also and not policy.copies:
        return provider

    def rewrite(hint: str) -> str:
        pin = find_arguments(hint, Action.PIN_KEY)
        if pin and (paths := policy.list_files_without_pin(provider.address, pin["fingerprint"])):
            return suggest_confirmed_pin(pin["fingerprint"], provider.address, " and ".join(paths))
        return hint

    return rewrite_hints(provider, rewrite)


def advise_on_proposed_pins(provider: ProviderReview, proposed: Policy) -> ProviderReview:
    return rewrite_hints(provider, partial(replace_pin_advice, policy=proposed, advice=_MERGE_PIN_HINT))


def replace_pin_advice(hint: str, *, policy: Policy, advice: str) -> str:
    """Return `advice` if the hint asks for a pin that the policy has."""
    pin = find_arguments(hint, Action.PIN_KEY)
    if not pin:
        return hint
    keys = policy.keys_for(ProviderAddress.parse(pin["address"]))
    if any(key.fingerprint == pin["fingerprint"] for key in keys):
        return advice
    return hint


def rewrite_hints(provider: ProviderReview, rewrite: Callable[[str], str]) -> ProviderReview:
    problems = tuple(replace(problem, hint=rewrite(problem.hint)) for problem in provider.problems)
    rows = tuple(_rewrite_row_hints(row, rewrite) for row in provider.rows)
    return replace(provider, problems=problems, rows=rows)


def _rewrite_row_hints(row: HashRow, rewrite: Callable[[str], str]) -> HashRow:
    reasons = []
    for reason in row.reasons:
        if reason.kind is ReasonKind.HINT:
            reasons.append(replace(reason, text=rewrite(reason.text)))
        else:
            reasons.append(reason)
    return replace(row, reasons=tuple(dict.fromkeys(reasons)))
