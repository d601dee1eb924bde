"""Decide when `fix` refuses to change an entry.

`fix` runs unattended, so a repair must neither erase evidence of tampering nor leave an entry worse than it was.
Each entry passes two checks. A refusal leaves that entry unchanged, and does not stop the others.

- `check_current_entry` runs before the repair is planned. It refuses if the repair would hide something.
  If the version changes, `inspect_outgoing_entry` runs instead. It only warns, so that a bad release can be left.
- `check_proposal` runs before the new entry is written. It refuses if the new entry is worse.

FixRefusedError (exit code 1) asks for a decision. Its subclass FixIncompleteError (exit code 3) means that a source did
not respond, so that a later run may succeed. `versions.py` raises the same errors if no version can be selected.
The file is written afterwards, by `commands/fix.py`, and only if it has not changed since it was read.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem, SourceResult
from lockwarden.core.fix.hints import suggest_key_review
from lockwarden.core.fix.model import EntryPlan, FixIncompleteError, FixRefusedError, FixTarget, SignerRefusedError
from lockwarden.core.fix.releases import Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.incomplete_sources import iter_open_requests
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.signer_rules import list_signers, report_lapsed_pin
from lockwarden.core.review.checks.denials import DENIAL_CODES
from lockwarden.core.review.classification import find_pinned_namesakes
from lockwarden.core.review.outgoing_entries import count_unknown_h1, has_only_origin
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_gate import (
    Loss,
    find_locked_platforms,
    find_lost_platforms,
    find_new_problems,
    find_served_platforms,
    format_platforms,
)
from lockwarden.core.review.repair_rules import (
    FIXED_BY_HASHES,
    FIXED_BY_VERSION,
    find_h1_platforms,
    find_unfixable_error,
    may_be_unmirrored,
)
from lockwarden.core.review.verdicts.pending_checks import suggest_origin_check
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.review.version_advice import suggest_version_for
from lockwarden.core.values import Action, Hint, Platform, ProblemCode
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.hints import suggests
from lockwarden.core.values.remedies import REVIEW_HINT, suggest_adding_directory, suggest_unhiding

_SKIP_VERSION_HINT: Final = "to skip this version, exclude it with `!=` in the provider's `version` constraint"
_SIGNER_CODES: Final = frozenset({ProblemCode.CHANGE_NEW_SIGNER, ProblemCode.KEY_CHANGED})
_MOVE_CODES: Final = frozenset({ProblemCode.CHANGE_HASHES_SWAPPED, ProblemCode.CHANGE_PROTECTION_REMOVED})


async def check_current_entry(current: ProviderReview, target: FixTarget, guard: TamperingGuard) -> ProviderReview:
    """Raise FixRefusedError if a repair that keeps the version could hide tampering.

    Return the review of the release that the entry's hashes belong to. That is `current`, unless someone edited the
    version and left the hashes.
    """
    # 1. Refuse errors that a repair does not address, such as a bad signature or a package mismatch. Only missing or
    #    wrong hashes count as fixable. New hashes would only make the others disappear from the report.
    if error := find_unfixable_error(current, FIXED_BY_HASHES):
        hint = error.hint if error.code in DENIAL_CODES else REVIEW_HINT
        raise FixRefusedError(f"version {current.entry.version} needs a manual review ({error.message})", hint=hint)

    # 2. Refuse if the release has a new signer, or if a bad hash may belong to a package that was replaced or that a
    #    source no longer serves. The old hash is then the only record of what was published.
    previous = await guard.check_and_identify_release(current, target)

    # 3. Refuse to remove a hash that a trusted mirror merely lacks. Only the origin registry knows every platform.
    has_own_hashes = previous.entry.version == current.entry.version
    if has_own_hashes and may_be_unmirrored(current):
        raise FixRefusedError(
            f"a hash of version {current.entry.version} may belong to a platform that the mirror lacks",
            hint=_join_alternatives(*_suggest_origin("check the hash at", current), REVIEW_HINT),
        )
    return previous


async def inspect_outgoing_entry(
    current: ProviderReview, target: FixTarget, guard: TamperingGuard
) -> tuple[ProviderReview, list[str]]:
    """Return the same review as `check_current_entry`, and a warning if something was wrong with the old release.

    The new version discards every hash, so the warning is what remains of the evidence.
    """
    previous = current
    faults = []

    # 1. An error of the release, such as a bad signature or a denial.
    if error := find_unfixable_error(current, FIXED_BY_VERSION):
        faults.append(error.message)

    # 2. A new signer, or a replaced package. The guard also keeps other roots from locking such a release.
    try:
        previous = await guard.check_and_identify_release(current, target)
    except FixRefusedError as refusal:
        faults.append(refusal.message)

    # 3. A hash that could not be checked because a source did not respond. It may have been a bad one.
    if any(row.verdict is Verdict.UNCHECKED for row in current.rows) and _has_missing_response(current):
        faults.append(f"its hashes could not be verified ({_describe_missing_response(current)})")

    # 4. A mirror's package that matches no locked hash while a locked hash is left over. It may be swapped,
    #    so the guard takes no new version from that mirror alone.
    if reason := guard.note_swapped_package(current, target):
        faults.append(reason)

    # The later faults usually follow from the first.
    return previous, [f"the old version {current.entry.version} had a problem: {fault}" for fault in faults[:1]]


def check_proposal(
    plan: EntryPlan,
    after: LockedProvider,
    draft_review: ProviderReview,
    target: FixTarget,
    releases: Releases,
    guard: TamperingGuard,
) -> tuple[str, ...]:
    """Raise FixRefusedError unless `after` is no worse than the old entry. Return the warnings about it.

    `draft_review` is the review of the entry before any hash was added.
    """
    proposed = _review_against_old(plan, after, target, releases)
    warnings = list(plan.warnings)

    # 1. Refuse a release that has an error of its own, such as a bad signature or a package mismatch. In a move
    #    between registries, a mismatch may be an own build that is not approved for the new address yet.
    if error := find_unfixable_error(draft_review, FIXED_BY_HASHES):
        if error.code is ProblemCode.OTHER_BYTES and _is_move(plan):
            error = next((item for item in proposed.problems if item.code is ProblemCode.CHANGE_HASHES_SWAPPED), error)
        raise _build_refusal(error, plan, target, releases)

    # 2. No locked hash vouches for a relocked entry, so every source must have responded. The release must not
    #    contradict another root's lock file, or have another signer than an earlier run saw. If the policy denies a
    #    key, the signer must be known. A mirror that has swapped a package needs the origin registry's confirmation.
    if plan.is_relocked:
        _require_responses(draft_review)
        _require_known_signer(draft_review)
        warnings += guard.check_new_release(plan, target)

    # 3. Refuse if a needed platform got no `h1`.
    _require_h1_hashes(plan, proposed, draft_review, target)

    # 4. Refuse what `check --base` would newly fail on, such as a policy violation, and refuse a new signer.
    #    An entry that moves to the other default registry must also keep its packages.
    for problem in find_new_problems(plan.current, proposed):
        raise _build_refusal(problem, plan, target, releases)
    warnings += _warn_about_lapsed_pins(plan, target)

    # 5. Refuse to lose a platform, unless its publisher has discontinued it.
    warnings += _check_lost_platforms(plan, proposed)

    # 6. Refuse if the old platforms are unknown and some are evidently lost.
    if plan.is_relocked and plan.previous is not None:
        warnings += _check_unknown_platforms(plan, plan.previous, proposed)
        warnings += _warn_about_lost_zh_hashes(plan.previous, proposed)
    return tuple(warnings)


def _review_against_old(
    plan: EntryPlan, after: LockedProvider, target: FixTarget, releases: Releases
) -> ProviderReview:
    """Review the proposal as `check --base` would, with the old entry as the base."""
    if plan.previous is None:
        return releases.review(after, target.context, plan.platforms.requested)

    old = plan.previous.entry
    is_same_release = (old.address, old.version) == (after.address, after.version)
    if is_same_release:
        # `check_current_entry` has justified these removals, so they must not count against the proposal.
        old = replace(old, hashes=tuple(locked for locked in old.hashes if locked.hash not in plan.removed))
    base = BaseSide(
        name="the current lock file",
        commit="",
        lock_file=replace(target.lock_file, providers=(old,), moved=()),
        moved={} if old.address == after.address else {after.address: old},
        audits=(releases.get_audit(old),),
    )
    return releases.review(after, target.context.with_sides([base]), plan.platforms.requested)


def _require_responses(provider: ProviderReview) -> None:
    """Raise FixIncompleteError if any request for the release failed or was skipped."""
    if not _has_missing_response(provider):
        return
    hints = (response.hint for response in _list_responses(provider))
    raise FixIncompleteError(
        f"version {provider.entry.version} could not be verified ({_describe_missing_response(provider)})",
        hint=next(filter(None, hints), "try again when the registry or mirror is available"),
    )


def _list_responses(provider: ProviderReview) -> list[SourceResult | PackageFacts]:
    results = provider.audit.source_answers if provider.audit else ()
    return [*results, *(package for result in results for package in result.packages)]


def _has_missing_response(provider: ProviderReview) -> bool:
    return any(response.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED} for response in _list_responses(provider))


def _describe_missing_response(provider: ProviderReview) -> str:
    reasons = (request.text for request in iter_open_requests(provider, reported=()))
    return next(reasons, "a registry or mirror could not be checked")


def _require_known_signer(provider: ProviderReview) -> None:
    for problem in provider.problems:
        if problem.code is ProblemCode.DENIED_KEY_UNCHECKED:
            message = f"version {provider.entry.version} cannot be locked ({problem.message})"
            raise FixIncompleteError(message, hint=problem.hint)


def _require_h1_hashes(
    plan: EntryPlan, proposed: ProviderReview, draft_review: ProviderReview, target: FixTarget
) -> None:
    h1_platforms = find_h1_platforms(proposed)
    has_no_h1 = plan.is_relocked and not h1_platforms

    # If the policy or an untrusted mirror is why a hash was not added, that explains more than "no package".
    needed = plan.platforms.requested - plan.optional  # All but rules 5 and 6 in `entries.py`.
    if has_no_h1 or needed - h1_platforms:
        _require_known_signer(draft_review)
        for row in draft_review.rows:
            if row.withheld and row.computed and row.restriction:
                raise FixRefusedError(row.restriction.reason, hint=row.explain_withheld())

    # A named platform (rule 1) must get an `h1`. The others may be missing, as long as the entry gets some `h1`.
    mandatory = plan.platforms.requested if has_no_h1 else plan.named_platforms
    if missing := mandatory - h1_platforms:
        _require_responses(draft_review)  # A failed download does not show that the package is missing.
        for problem in draft_review.problems:
            if problem.code is ProblemCode.NO_EXECUTABLE:
                message = f"version {proposed.entry.version} cannot be locked ({problem.message})"
                raise FixRefusedError(message, hint=problem.hint)
        raise FixRefusedError(
            f"version {proposed.entry.version} has no verified package for {format_platforms(missing)}",
            hint=_suggest_other_package(missing, draft_review, target),
        )


def _suggest_other_package(missing: frozenset[Platform], draft_review: ProviderReview, target: FixTarget) -> str:
    audit, entry = draft_review.audit, draft_review.entry
    assert audit is not None  # noqa: S101 - the draft's release has been audited
    own_builds = (row.explain_withheld() for row in draft_review.rows if row.platforms & missing)
    if hint := next(filter(None, own_builds), ""):
        return hint
    if hiding := [result.source.location for result in audit.hiding_results]:
        return suggest_unhiding(entry.address, hiding)
    if audit.hidden_mirrors and all(result.outcome is not Outcome.ANSWERED for result in audit.source_answers):
        return suggest_adding_directory(entry.address, audit.hidden_mirrors[0])
    # The mirror has the packages, but a pinned key accepts them only with the origin registry's signature.
    packages = (package for result in audit.source_answers for package in result.packages)
    served = {package.platform for package in packages if package.outcome is Outcome.ANSWERED}
    if missing <= served and audit.origin is None:
        return suggest_origin_check(audit)
    other_version = suggest_version_for(missing, entry, audit, target.context)
    return other_version or "select other platforms, or a version or mirror that has this package"


def _check_lost_platforms(plan: EntryPlan, proposed: ProviderReview) -> Iterator[str]:
    """Refuse to lose a platform that the publisher may still build. Yield a warning for any other loss."""
    version = proposed.entry.version
    losses = find_lost_platforms(proposed, plan.had_h1, plan.was_locked)

    # A mirror that has not copied a package yet must not cost a teammate their platform.
    if not_served := [item.platform for item in losses if item.loss is Loss.NOT_SERVED]:
        raise FixRefusedError(
            f"{format_platforms(not_served)} would no longer be locked, because no source in use serves that package "
            f"of version {version}",
            hint=_suggest_other_source(not_served, proposed),
        )

    discontinued = {item.platform for item in losses}
    if discontinued:
        names = format_platforms(discontinued)
        yield f"{names}: no longer locked, because the publisher builds no such package of version {version}"
    if not_added := plan.optional - find_h1_platforms(proposed) - discontinued:
        names = format_platforms(not_added)
        yield f"{names}: no h1 was added, because version {version} has no verified package for it"


def _check_unknown_platforms(plan: EntryPlan, previous: ProviderReview, proposed: ProviderReview) -> Iterator[str]:
    """Handle old `h1` hashes that match no known platform, such as those of a withdrawn version."""
    served = find_served_platforms(proposed)
    has_every_platform = has_only_origin(proposed) and served <= find_h1_platforms(proposed)
    if not count_unknown_h1(previous) or has_every_platform:
        return
    has_fewer_platforms = len(find_h1_platforms(proposed)) < _count_hashes(previous.entry, H1)
    # With `zh` hashes, `init` still works on a platform that has lost its `h1`.
    has_zh = _count_hashes(proposed.entry, ZH) > 0
    if has_fewer_platforms and not has_zh and plan.platforms.is_automatic:
        raise FixRefusedError(
            f"version {previous.entry.version} is no longer available, so its h1 hashes cannot be matched to "
            "platforms, and the new version would have fewer",
            hint=Hint("name each platform that you need with `--platform`", Action.CHOOSE_PLATFORMS),
        )
    yield (
        "some old h1 hashes could not be matched to a platform, so they may have no replacement. Check "
        "that all your platforms are still locked"
    )


def _warn_about_lost_zh_hashes(previous: ProviderReview, proposed: ProviderReview) -> Iterator[str]:
    if _count_hashes(previous.entry, ZH) and not _count_hashes(proposed.entry, ZH):
        yield (
            "the provider now has only h1 hashes and no zh hashes, so `init` will work only on "
            f"{format_platforms(find_locked_platforms(proposed))}. Lock your other platforms too, or lock from the "
            "origin registry to get its zh hashes"
        )


def _warn_about_lapsed_pins(plan: EntryPlan, target: FixTarget) -> Iterator[str]:
    address = plan.draft.address
    if target.lock_file.provider(address) is not None:
        return
    files = (target.lock_file, target.committed)
    namesakes = (old for file in files for old in find_pinned_namesakes(address, file, target.context.policy))
    for namesake in dict.fromkeys(namesakes):
        change = report_lapsed_pin(namesake, address)
        yield f"{change.message}. To keep that protection, {change.hint}"


def _count_hashes(entry: LockedProvider, scheme: str) -> int:
    return sum(hash_.scheme == scheme for hash_ in entry.hash_set)


def _suggest_other_source(platforms: list[Platform], proposed: ProviderReview) -> str:
    options = " ".join(f"--drop-platform {platform}" for platform in platforms)
    drop = Hint(f"add `{options}` if you no longer need it", Action.DROP_PLATFORM, options=options)
    if proposed.audit is not None and proposed.audit.origin is not None:
        return "try again once the package is available, or " + drop
    return _join_alternatives("copy the package to the mirror", *_suggest_origin("get it from", proposed), drop)


def _suggest_origin(purpose: str, provider: ProviderReview) -> Iterator[str]:
    """Suggest `--with-origin`, unless it cannot work."""
    is_offline = provider.audit is not None and provider.audit.is_offline
    if not is_offline and not is_placeholder_host(provider.address.hostname.ascii):
        yield Hint(f"add `--with-origin` to {purpose} the origin registry", Action.ADD_ORIGIN)


def _join_alternatives(first: str, *others: str) -> str:
    for other in others:
        first = first + ", or " + other  # Unlike `join`, `+` preserves a hint's action.
    return first


def _is_move(plan: EntryPlan) -> bool:
    return plan.previous is not None and plan.previous.address != plan.draft.address


def _build_refusal(problem: Problem, plan: EntryPlan, target: FixTarget, releases: Releases) -> FixRefusedError:
    message = f"version {plan.draft.version} needs a manual review ({problem.message})"
    if problem.code in _SIGNER_CODES:
        signers = list_signers(releases.get_audit(plan.draft))
        return SignerRefusedError(
            message, hint=suggest_key_review(plan.draft, signers, target.context.policy, releases)
        )
    if _is_move(plan) and problem.code in _MOVE_CODES:
        # No option of `fix` accepts such a release, so the way forward is the client's own migration.
        hint = problem.hint + f". If you accept the release as it is, lock it with `{target.client.command} init`"
    else:
        # Advising `fix` would send the user in a circle.
        has_useful_hint = bool(problem.hint) and not suggests(problem.hint, Action.FIX)
        hint = problem.hint if has_useful_hint else _SKIP_VERSION_HINT
    return FixRefusedError(message, hint=hint)
