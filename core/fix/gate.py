"""Apply the rules of `review/repair_gate.py` to a proposed entry, and explain each refusal."""

from collections.abc import Iterator
from collections.abc import Set as AbstractSet
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Outcome, Problem
from lockwarden.core.fix.hints import REVIEW_HINT, suggest_key_review, suggests_fix
from lockwarden.core.fix.model import EntryPlan, FixIncompleteError, FixRefusedError, FixTarget
from lockwarden.core.fix.releases import Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.incomplete_sources import iter_open_requests
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.outgoing_entries import count_unknown_h1
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_gate import (
    Loss,
    find_locked_platforms,
    find_lost_platforms,
    find_new_problems,
    format_platforms,
)
from lockwarden.core.review.repair_rules import FIXED_BY_HASHES, find_h1_platforms, find_unfixable_error
from lockwarden.core.values import Action, Hint, Platform, ProblemCode
from lockwarden.core.values.hashes import H1, ZH

_SKIP_VERSION_HINT: Final = "to skip this version, exclude it with `!=` in the provider's `version` constraint"
_SIGNER_CODES: Final = frozenset({ProblemCode.CHANGE_NEW_SIGNER, ProblemCode.KEY_CHANGED})


def check_proposal(
    plan: EntryPlan,
    after: LockedProvider,
    draft_review: ProviderReview,
    target: FixTarget,
    releases: Releases,
    guard: TamperingGuard,
) -> tuple[str, ...]:
    """Raise FixRefusedError unless `after` is no worse than the old entry. Return the warnings about it."""
    proposed = _review_against_old(plan, after, target, releases)
    is_relocked = plan.is_relocked
    notes: list[str] = []
    if error := find_unfixable_error(draft_review, FIXED_BY_HASHES):
        raise _build_refusal(error, plan)
    if is_relocked:
        require_responses(draft_review)
        notes += guard.check_new_release(plan, target)

    # A restriction explains a missing hash better than the error that follows from it.
    h1_platforms = find_h1_platforms(proposed)
    if (plan.platforms.requested - plan.wanted) - h1_platforms or (is_relocked and not h1_platforms):
        _reject_withheld(draft_review)
    required = plan.platforms.requested if is_relocked and not h1_platforms else plan.named_platforms
    if missing := required - h1_platforms:
        require_responses(draft_review)
        raise FixRefusedError(
            f"version {after.version} has no verified package for {format_platforms(missing)}",
            hint="select other platforms, or a version or mirror that has this package",
        )
    for problem in find_new_problems(plan.current, proposed):
        raise _build_refusal(problem, plan)
    notes += _check_platforms(plan, proposed)
    return tuple(notes)


def _review_against_old(
    plan: EntryPlan, after: LockedProvider, target: FixTarget, releases: Releases
) -> ProviderReview:
    """Review the proposal as `check --base` would. The base omits the bad hashes whose removal is justified."""
    previous = plan.previous
    if previous is None:
        return releases.review(after, target.context, plan.platforms.requested)
    is_same_release = (previous.address, previous.entry.version) == (after.address, after.version)
    kept = tuple(locked for locked in previous.entry.hashes if not is_same_release or locked.hash not in plan.removed)
    old = replace(previous.entry, hashes=kept)
    side = BaseSide(
        name="the current lock file",
        commit="",
        lock_file=replace(target.lock_file, providers=(old,), moved=()),
        moved={} if old.address == after.address else {after.address: old},
        audits=(releases.get_audit(old),),
    )
    return releases.review(after, replace(target.context, sides=(side,)), plan.platforms.requested)


def _check_platforms(plan: EntryPlan, proposed: ProviderReview) -> Iterator[str]:
    """Refuse to lose a platform that the publisher may still build. Yield a warning for any other loss."""
    version = proposed.entry.version
    lost = find_lost_platforms(proposed, plan.had_h1, plan.was_locked)
    if not_served := [item.platform for item in lost if item.loss is Loss.NOT_SERVED]:
        raise FixRefusedError(
            f"{format_platforms(not_served)} would no longer be locked, because no source in use serves that package "
            f"of version {version}",
            hint=_suggest_other_source(not_served, proposed),
        )
    if lost:
        names = format_platforms(item.platform for item in lost)
        yield f"{names}: no longer locked, because the publisher does not build version {version} for it"
    h1_platforms = find_h1_platforms(proposed)
    if unrestored := plan.wanted - h1_platforms - {item.platform for item in lost}:
        names = format_platforms(unrestored)
        yield f"{names}: no h1 was added, because version {version} has no verified package for it"

    previous = plan.previous
    if previous is None or not plan.is_relocked:
        return
    has_zh = _count(proposed.entry, ZH) > 0
    if count_unknown_h1(previous):
        # Without zh hashes, `init` fails on every platform that has no h1.
        if plan.platforms.explain and not has_zh and len(h1_platforms) < _count(previous.entry, H1):
            raise FixRefusedError(
                f"version {previous.entry.version} is no longer available, so its h1 hashes cannot be matched to "
                "platforms, and the new version would have fewer",
                hint=Hint("name each platform that you need with `--platform`", Action.CHOOSE_PLATFORMS),
            )
        yield (
            "some old h1 hashes could not be matched to a platform, so they may have no replacement. Check "
            "that all your platforms are still locked"
        )
    if _count(previous.entry, ZH) and not has_zh:
        yield (
            "the provider now has only h1 hashes and no zh hashes, so `init` will work only on "
            f"{format_platforms(find_locked_platforms(proposed))}. Lock your other platforms too, or lock from the "
            "origin registry to get its zh hashes"
        )


def _suggest_other_source(platforms: list[Platform], proposed: ProviderReview) -> str:
    options = " ".join(f"--drop-platform {platform}" for platform in platforms)
    drop = Hint(f"add `{options}` if you no longer need it", Action.DROP_PLATFORM, options=options)
    if proposed.audit is not None and proposed.audit.origin is not None:
        return "try again once the package is available, or " + drop
    origin = Hint("add `--with-origin` to get it from the origin registry", Action.ADD_ORIGIN)
    return "copy the package to the mirror, " + origin + ", or " + drop


def _count(entry: LockedProvider, scheme: str) -> int:
    return sum(hash_.scheme == scheme for hash_ in entry.hash_set)


def _build_refusal(problem: Problem, plan: EntryPlan) -> FixRefusedError:
    if problem.code in _SIGNER_CODES:
        hint = suggest_key_review(plan.draft)
    else:
        hint = problem.hint if problem.hint and not suggests_fix(problem.hint) else _SKIP_VERSION_HINT
    return FixRefusedError(f"version {plan.draft.version} needs a manual review ({problem.message})", hint=hint)


def reject_errors(current: ProviderReview, fixable: AbstractSet[ProblemCode]) -> None:
    """Raise FixRefusedError if the current entry has an error that a repair would only hide."""
    if error := find_unfixable_error(current, fixable):
        message = f"version {current.entry.version} needs a manual review ({error.message})"
        raise FixRefusedError(message, hint=REVIEW_HINT)


def _reject_withheld(provider: ProviderReview) -> None:
    for row in provider.rows:
        if row.withheld and row.computed and row.restriction:
            raise FixRefusedError(row.restriction.reason, hint=row.restriction.hint)


def require_responses(provider: ProviderReview) -> None:
    """Raise FixIncompleteError if any request for the release failed or was skipped."""
    results = provider.audit.source_answers if provider.audit else ()
    outcomes = {result.outcome for result in results}
    outcomes |= {package.outcome for result in results for package in result.packages}
    if outcomes & {Outcome.NO_ANSWER, Outcome.NOT_ASKED}:
        reasons = (request.text for request in iter_open_requests(provider, reported=()))
        reason = next(reasons, "a registry or mirror could not be checked")
        hints = [result.hint for result in results] + [item.hint for result in results for item in result.packages]
        raise FixIncompleteError(
            f"version {provider.entry.version} could not be verified ({reason})",
            hint=next(filter(None, hints), "try again when the registry or mirror is available"),
        )
