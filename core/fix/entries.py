"""Plan the repair of one entry, and complete it once the selected release has been audited."""

from msgspec.structs import replace

from lockwarden.core.audit.requested_platforms import get_explicit_platforms, resolve_platforms
from lockwarden.core.audit.scheduler import PlatformChoice, RegistryTrust
from lockwarden.core.fix.gate import check_proposal, reject_errors, require_responses
from lockwarden.core.fix.model import EntryFix, EntryPlan, FixTarget
from lockwarden.core.fix.releases import AuditRequest, Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.fix.versions import Selection, find_equivalent_entry
from lockwarden.core.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.review.outgoing_entries import count_unknown_h1, find_outgoing_h1_platforms
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_gate import find_locked_platforms, find_served_platforms
from lockwarden.core.review.repair_rules import FIXED_BY_HASHES, FIXED_BY_VERSION, find_h1_platforms
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Client, Hash, Platform, ProviderAddress
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import current_platform


async def plan_entry(
    address: ProviderAddress,
    selection: Selection,
    target: FixTarget,
    choice: PlatformChoice,
    releases: Releases,
    guard: TamperingGuard,
) -> EntryPlan:
    """Inspect the current entry, and choose the platforms to lock and the hashes to remove. Raises FixRefusedError."""
    draft = selection.create_draft(address)
    removed: dict[Hash, str] = {}
    current = previous = None
    if entry := target.lock_file.provider(address):
        keeps_version = selection.version == entry.version
        current = releases.review(entry, target.context, choice.requested)
        reject_errors(current, FIXED_BY_HASHES if keeps_version else FIXED_BY_VERSION)
        previous = await guard.identify_release(current, target)
        removed = {row.hash: _explain_removal(row, entry, previous.entry) for row in current.rows if row.is_blocking}
        if keeps_version:
            draft = replace(draft, hashes=tuple(locked for locked in entry.hashes if locked.hash not in removed))
        else:
            # Moving on discards hashes that might show tampering, so they get the same scrutiny as in a plain fix.
            if any(row.verdict is Verdict.UNCHECKED for row in current.rows):
                require_responses(current)
            guard.check_mirror_packages(current)
    elif equivalent := find_equivalent_entry(address, target):
        previous = releases.review(equivalent, target.context, choice.requested)

    had_h1: frozenset[Platform] = frozenset()
    was_locked: frozenset[Platform] = frozenset()
    old_release = None if previous is None else (previous.address, previous.entry.version)
    is_relocked = old_release != (address, draft.version) or not draft.protects
    if previous is not None and is_relocked:
        had_h1 = find_outgoing_h1_platforms(previous) - target.dropped_platforms
        if choice.explain:  # Otherwise the user has named the platforms that matter.
            was_locked = find_locked_platforms(previous) - target.dropped_platforms
    wanted = _find_committed_platforms(address, target, choice, releases)
    has_unknown_platforms = previous is None or not previous.entry.protects or count_unknown_h1(previous) > 0
    if is_relocked and has_unknown_platforms and choice.explain:
        wanted |= _find_sibling_platforms(target, choice, releases)
    if not is_relocked:
        wanted -= find_h1_platforms(releases.review(draft, target.context))
    wanted -= target.dropped_platforms
    return EntryPlan(
        draft=draft,
        platforms=_inherit(choice, had_h1 | wanted),
        named_platforms=get_explicit_platforms(choice, current_platform()) - target.context.policy.platforms,
        is_relocked=is_relocked,
        had_h1=had_h1,
        was_locked=was_locked,
        wanted=wanted,
        removed=removed,
        current=current,
        previous=previous,
    )


def _inherit(choice: PlatformChoice, platforms: frozenset[Platform]) -> PlatformChoice:
    requested = choice.requested | platforms
    return replace(choice, requested=requested, inherited=requested - choice.required)


def find_committed_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the committed entry if it has an `h1` that the current one lacks, as after `init -upgrade`."""
    entry = target.lock_file.provider(address)
    committed = None if target.committed is None else target.committed.provider(address)
    if committed is None:
        return None
    missing = committed.hash_set - (frozenset() if entry is None else entry.hash_set)
    return committed if any(hash_.scheme == H1 for hash_ in missing) else None


def _find_committed_platforms(
    address: ProviderAddress, target: FixTarget, choice: PlatformChoice, releases: Releases
) -> frozenset[Platform]:
    committed = find_committed_entry(address, target)
    if committed is None:
        return frozenset()
    review = releases.review(committed, target.context)
    platforms = find_outgoing_h1_platforms(review)
    if not platforms and not review.counts.get(Verdict.CONFIRMED):  # The version is no longer available.
        return _find_sibling_platforms(target, choice, releases, exclude=address)
    return platforms


def _find_sibling_platforms(
    target: FixTarget, choice: PlatformChoice, releases: Releases, exclude: ProviderAddress | None = None
) -> frozenset[Platform]:
    """Return the platforms for which all of the file's providers have an `h1`."""
    siblings = (entry for entry in target.lock_file.providers if entry.address != exclude)
    reviews = (releases.review(entry, target.context, choice.requested) for entry in siblings)
    platform_sets = [platforms for review in reviews if (platforms := find_outgoing_h1_platforms(review))]
    return frozenset.intersection(*platform_sets) if platform_sets else frozenset()


def _explain_removal(row: HashRow, entry: LockedProvider, owner: LockedProvider) -> str:
    if owner.version != entry.version and row.hash in owner.hash_set:
        return f"belongs to version {owner.version}"
    lapsed = [reason.text for reason in row.reasons if reason.kind is ReasonKind.APPROVAL_NOT_CURRENT]
    return f"{row.verdict}: {'; '.join((*lapsed, row.reasons[0].text))}"


def _review_draft(plan: EntryPlan, target: FixTarget, releases: Releases) -> tuple[ProviderReview, list[HashRow]]:
    """Return the draft's review and the hashes to add. An entry that already covers its platforms gets none."""
    platforms = resolve_platforms(plan.platforms, releases.get_audit(plan.draft))
    provider = releases.review(plan.draft, target.context, platforms)
    rows = [row for row, _ in provider.suggested if not row.locked]
    lacks_h1 = any(row.hash.scheme == H1 and row.platforms & platforms for row in rows)
    return provider, rows if provider.has_failed or lacks_h1 else []


def extend_plan(plan: EntryPlan, target: FixTarget, releases: Releases) -> EntryPlan:
    """Add the platforms that only a `zh` locked, if the new version gets no `zh` for them, as behind a mirror."""
    provider, rows = _review_draft(plan, target, releases)
    covered = {platform for row in rows for platform in row.platforms}
    uncovered = (plan.was_locked - covered) & find_served_platforms(provider)
    return replace(plan, platforms=_inherit(plan.platforms, uncovered))


def request_missing_packages(
    plan: EntryPlan, trust: RegistryTrust, target: FixTarget, releases: Releases
) -> AuditRequest:
    """Request the packages whose `h1` the entry needs or the client would record, but which were not hashed yet."""
    provider, rows = _review_draft(plan, target, releases)
    has_unverified_h1 = any(row.needs_download for row in rows)
    # Terraform records an h1 only for a package that it has downloaded, even if the registry reports one.
    unrecorded = (row for row in provider.rows if row.hash.scheme == H1 and not row.locked and row not in rows)
    skipped_needed_package = any(not row.computed and row.platforms & plan.platforms.requested for row in unrecorded)
    if has_unverified_h1 or skipped_needed_package:
        trust = trust.revoke()
    choice = replace(plan.platforms, all_platforms=plan.platforms.all_platforms or has_unverified_h1)
    return AuditRequest(plan.draft, choice, trust)


def complete_entry(plan: EntryPlan, target: FixTarget, releases: Releases, guard: TamperingGuard) -> EntryFix | None:
    """Add the authenticated hashes. Return None if nothing changes. Raises FixRefusedError."""
    draft = plan.draft
    provider, rows = _review_draft(plan, target, releases)
    added = [LockedHash(hash=row.hash, line=0) for row in rows if not row.needs_download]
    after = replace(draft, hashes=(*draft.hashes, *added))
    notes = check_proposal(plan, after, provider, target, releases, guard)
    before = target.lock_file.provider(draft.address)
    if before is not None and not added and not plan.removed and before.constraints == after.constraints:
        return None
    # A hash of another version comes back if that is the version selected.
    removed = {hash_: reason for hash_, reason in plan.removed.items() if hash_ not in after.hash_set}
    return EntryFix(before=before, after=after, removed=removed, notes=notes, replaces=_find_superseded(plan, target))


def _find_superseded(plan: EntryPlan, target: FixTarget) -> ProviderAddress | None:
    """Return the entry that `tofu init` would drop when it adds the plan's, unless that entry needs attention."""
    old = plan.previous
    is_move = old is not None and old.address != plan.draft.address and target.client is Client.OPENTOFU
    if old is None or not is_move or not target.requirements.is_complete:
        return None
    return old.address if all(row.verdict is Verdict.CONFIRMED for row in old.rows if row.locked) else None
