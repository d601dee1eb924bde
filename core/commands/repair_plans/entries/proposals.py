"""Put a planned entry before the gate in `review/gate`, and raise its refusal as an error of `fix`."""

from msgspec.structs import replace

from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector
from lockwarden.core.commands.repair_plans.model import (
    EntryPlan,
    FixIncompleteError,
    FixRefusedError,
    FixTarget,
    SignerRefusedError,
    SignerUncheckedError,
)
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.review.changes.deceptive_names import check_new_name
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.precedents import identify_release
from lockwarden.core.review.changes.signer_rules import report_lapsed_pin
from lockwarden.core.review.evaluation.classification import find_pinned_namesakes
from lockwarden.core.review.gate.decision import decide_write
from lockwarden.core.review.gate.model import PlatformNeeds, Refusal, RefusalKind, Repair, Ruling, Tampering
from lockwarden.core.review.gate.new_packages import select_repaired
from lockwarden.core.review.gate.old_entries import check_kept_release
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.problem import Problem


class ContradictedError(FixRefusedError):
    """Another lock file shows that the release was replaced."""

    def __init__(self, refusal: Refusal) -> None:
        super().__init__(refusal.message, hint=refusal.hint)
        self.original_hashes = tuple(LockedHash(hash=hash_, line=0) for hash_ in sorted(refusal.original_hashes))


def refuse_early(current: ProviderReview, tampering: Tampering, target: FixTarget, releases: Releases) -> None:
    """Raise FixRefusedError if the gate would refuse any repair of this version, which saves its downloads."""
    is_behind_mirror = releases.is_behind_mirror(current.address)
    for refusal in check_kept_release(current, tampering, target.context, is_behind_mirror=is_behind_mirror):
        raise _build_error(refusal)


async def pass_gate(
    plan: EntryPlan,
    entry: LockedProvider,
    draft: ProviderReview,
    target: FixTarget,
    releases: Releases,
    collector: EvidenceCollector,
) -> Ruling:
    """Return the ruling that accepts the entry. Raises FixRefusedError."""
    platforms = PlatformNeeds(
        requested=plan.platforms.requested,
        named=plan.named_platforms,
        optional=plan.optional,
        had_h1=plan.had_h1,
        was_locked=plan.was_locked,
        own_builds=plan.own_builds,
        is_automatic=plan.platforms.is_automatic,
    )
    new = select_repaired(entry, draft, plan.current, plan.tampering, target.context)
    repair = Repair(
        entry=entry,
        rules=target.context,
        evidence=await collector.collect(target.lock_file, new, releases.sources),
        current=plan.current,
        previous=plan.previous,
        committed=plan.committed,
        draft=draft,
        proposed=_review_against_old(plan, entry, target, releases),
        is_relocked=plan.is_relocked,
        is_optional_upgrade=plan.is_optional_upgrade,
        platforms=platforms,
        tampering=plan.tampering,
        address_warnings=_check_new_address(entry.address, target),
        client=target.client,
        is_behind_mirror=releases.is_behind_mirror(entry.address),
    )
    ruling = decide_write(repair)
    if ruling.refusal is not None:
        raise _build_error(ruling.refusal)
    return ruling


def _check_new_address(address: ProviderAddress, target: FixTarget) -> tuple[Problem, ...]:
    """Give the warnings of `check --base` now, because the user may run `init` before any check."""
    if target.lock_file.provider(address) is not None:
        return ()
    files = (target.lock_file, target.committed)
    namesakes = (old for file in files for old in find_pinned_namesakes(address, file, target.context.policy))
    changes = [report_lapsed_pin(namesake, address) for namesake in dict.fromkeys(namesakes)]

    # An uncommitted entry may itself be the typo. Its corrected spelling must not get the warning.
    locked: list[ProviderAddress] = []
    if target.committed is not None:
        locked += (entry.address for entry in target.committed.providers)
    if (base_locks := target.context.change.base_locks) is not None:
        locked += base_locks.providers
    changes += check_new_name(address, locked, target.context.policy, has_lapsed_pin=bool(changes))
    return tuple(change.problem for change in changes)


def _build_error(refusal: Refusal) -> FixRefusedError:
    if refusal.original_hashes:
        return ContradictedError(refusal)
    if refusal.awaits_signer:
        return SignerUncheckedError(refusal.message, hint=refusal.hint)
    if refusal.kind is RefusalKind.INCOMPLETE:
        return FixIncompleteError(refusal.message, hint=refusal.hint)
    if refusal.kind is RefusalKind.SIGNER:
        return SignerRefusedError(refusal.message, hint=refusal.hint)
    return FixRefusedError(refusal.message, hint=refusal.hint)


def _review_against_old(
    plan: EntryPlan, after: LockedProvider, target: FixTarget, releases: Releases
) -> ProviderReview:
    """Review the proposal as `check --base` would, with the old entry as the base for everything but the signer."""
    context = target.context.with_precedents({identify_release(after): plan.precedents.with_audits(releases.audits)})
    if plan.previous is None:
        return releases.review(after, context, plan.platforms.requested)

    old = plan.previous.entry
    is_same_release = (old.address, old.version) == (after.address, after.version)
    if is_same_release:
        # The gate judges these removals separately, so they must not count against the proposal.
        old = replace(old, hashes=tuple(locked for locked in old.hashes if locked.hash not in plan.removed))
    base = BaseSide(
        name="the current lock file",
        commit="",
        lock_file=replace(target.lock_file, providers=(old,), moved=()),
        moved={} if old.address == after.address else {after.address: old},
        audits=(releases.get_audit(old),),
    )
    return releases.review(after, context.with_sides([base]), plan.platforms.requested)
