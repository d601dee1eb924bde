"""Plan the repair of one entry, and complete it once the selected release has been audited.

`steps.py` calls the public functions in the order in which they appear here, with an audit between the stages.

An entry is *relocked* if none of its hashes can stay: it is new, its version or registry changes, or every hash is bad.
An `h1` does not name its platform, so `fix` works out the platforms that the entry should have an `h1` for.
"Auto" means `--platform auto`, the default. The caller applies rules 1 and 2, and passes the result as `choice`.

| Platforms                                     | When                            | In `EntryPlan`    | No package   |
| --------------------------------------------- | ------------------------------- | ----------------- | ------------ |
| 1. Those named with `--platform`              | Always                          | `named_platforms` | Refuse (a)   |
| 2. This machine's and the policy's            | Auto                            | `platforms`       | Report (b)   |
| 3. Those that had an `h1`                     | Relocked                        | `had_h1`          | Refuse (c)   |
| 4. Those that had only a `zh`, and get none   | Relocked, auto                  | `was_locked`      | Refuse (c)   |
| 5. Those with an `h1` in the committed entry  | `init -upgrade` dropped some    | `optional`        | Warn         |
| 6. Those that all the other entries have      | Its own are unknown (d)         | `optional`        | Warn         |
| 7. All that the mirror serves                 | Relocked, auto, and no `zh` (e) | `platforms`       | Refuse (e)   |
| 8. Those that all the other roots have        | A new lock file, auto           | `optional`        | Warn         |

(a) Unless the policy also requires the platform. Then (b) applies.
(b) As `check` would report it. But refuse if a relocked entry would have no `h1` at all.
(c) Only warn if the publisher no longer builds the platform, unless the old package was the team's own approved build,
    or the team chose the platform: the entry has at most six `h1` platforms, and not all published ones.
(d) The old or committed version is withdrawn, and one of its `h1` matches no package. With auto, also a new entry.
(e) The old entry has more unmatched `h1` hashes than the new one has platforms. Refuse if that stays so.
    With or without `zh`, the rule also applies if the old entry has as many `h1` hashes as there are platforms.

The gate applies the last column. With auto, it also refuses if a temporary failure hides a platform of rule 3 or 5.
`--drop-platform` removes a platform from rules 3 to 8, but never removes a valid hash.
Every rule adds to `platforms`, and `kept_h1` holds the platforms whose `h1` stays.
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, RegistryTrust
from lockwarden.core.audit.release_scope.requested_platforms import get_explicit_platforms, resolve_platforms
from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector
from lockwarden.core.commands.repair_plans.entries.proposals import pass_gate, refuse_early
from lockwarden.core.commands.repair_plans.model import EntryFix, EntryPlan, FixTarget
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_equivalent_entry
from lockwarden.core.commands.repair_plans.versions.selection import Selection
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.gate.model import Tampering
from lockwarden.core.review.model.provider_review import PatchOnly, ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.own_builds.builds_to_lock import iter_approved_builds
from lockwarden.core.review.own_builds.locked_builds import ApprovedBuilds, find_expected_builds, find_locked_builds
from lockwarden.core.review.repairs.locked_platforms import find_locked_platforms, find_served_platforms
from lockwarden.core.review.repairs.outgoing_entries import count_unknown_h1, find_outgoing_h1_platforms
from lockwarden.core.review.repairs.repair_rules import find_h1_platforms, find_leftover_hashes
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.values import Hash, Platform, ProviderAddress
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.remedies import LockVersion

_NO_PLATFORMS: Final = frozenset[Platform]()


# Stage 1: plan from the entries that are locked now.


def plan_entry(
    address: ProviderAddress,
    selection: Selection,
    target: FixTarget,
    choice: PlatformChoice,
    releases: Releases,
    tampering: Tampering,
) -> EntryPlan:
    """Choose the hashes to keep and the platforms to lock. Raises FixRefusedError."""
    entry = target.lock_file.provider(address)
    draft = selection.create_draft(address)
    current = previous = None
    removed: dict[Hash, str] = {}
    warnings: list[str] = []

    old = find_old_entry(address, target)
    if old is not None:
        previous = releases.review(old, target.context, choice.requested)
    # An entry for the other default registry only passes on its platforms. It stays locked until the move is done.
    if previous is not None and previous.address == address:
        current = previous
        if selection.version == current.entry.version:
            refuse_early(current, tampering, target, releases)
        previous = tampering.owner or current
        bad_rows = (row for row in current.rows if row.is_bad)
        removed = {row.hash: _explain_removal(row, current.entry, previous.entry) for row in bad_rows}
        if target.drops_leftovers:
            removed |= dict.fromkeys(find_leftover_hashes(current), "no local build has it")
    warnings += selection.warnings
    if selection.same_major is not None:
        stay = LockVersion(address, selection.same_major).offer()
        warnings.append(f"this is a new major version. To stay on {selection.same_major.major}.x, " + stay)
    if entry is not None and selection.version == entry.version:
        draft = replace(draft, hashes=tuple(locked for locked in entry.hashes if locked.hash not in removed))
    elif old is not None and old.address != address:
        draft = _keep_approved_hashes(draft, old, target)

    is_same_release = previous is not None and (previous.address, previous.entry.version) == (address, draft.version)
    keeps_hashes = is_same_release and draft.protects  # It still has an `h1` or a `zh`.
    is_relocked = not keeps_hashes
    plan = EntryPlan(
        draft=draft,
        removed=removed,
        current=current,
        previous=previous,
        warnings=tuple(warnings),
        is_optional_upgrade=selection.is_optional,
        tampering=tampering,
        is_relocked=is_relocked,
        kept_h1=_NO_PLATFORMS if is_relocked else find_h1_platforms(releases.review(draft, target.context)),
        # Rules 1 and 2. A platform that the policy requires has its own finding, which `check` reports.
        platforms=choice,
        named_platforms=get_explicit_platforms(choice, current_platform()) - target.context.policy.platforms,
    )
    if is_relocked:
        plan = _keep_previous_platforms(plan, target)
    return _restore_committed_platforms(plan, target, releases)


def _keep_approved_hashes(draft: LockedProvider, old: LockedProvider, target: FixTarget) -> LockedProvider:
    """An own build moves to the other default registry if it is also approved for the new address."""
    approved = (locked for locked in old.hashes if target.context.find_approval(draft, locked.hash, _NO_PLATFORMS))
    return replace(draft, hashes=tuple(approved))


def find_old_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Deleting the lock file or an entry must not skip the review, so the base's entry takes its place."""
    entry = target.lock_file.provider(address)
    return entry or find_equivalent_entry(address, target) or find_deleted_entry(address, target)


def find_deleted_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the committed entry of a provider that the lock file no longer has, for either default registry."""
    addresses = (address, *iter_equivalent_addresses(address))
    if target.committed is None or any(map(target.lock_file.provider, addresses)):
        return None
    return next(filter(None, map(target.committed.provider, addresses)), None)


def find_root_builds(entry: LockedProvider, target: FixTarget) -> ApprovedBuilds:
    """Return the approved builds that the root needs of the entry's release. A bot may have changed the version."""
    earlier = (file.provider(entry.address) for file in (target.lock_file, target.committed) if file is not None)
    return find_expected_builds(entry, filter(None, earlier), target.context)


def _explain_removal(row: HashRow, entry: LockedProvider, owner: LockedProvider) -> str:
    if owner.version != entry.version and row.hash in owner.hash_set:
        return f"belongs to version {owner.version}"
    lapsed_approvals = [reason.text for reason in row.reasons if reason.kind is ReasonKind.APPROVAL_NOT_CURRENT]
    return f"{row.verdict}: {'; '.join((*lapsed_approvals, row.reasons[0].text))}"


def _keep_previous_platforms(plan: EntryPlan, target: FixTarget) -> EntryPlan:
    """Rule 3. A new version must not break `init` for teammates whose platforms were locked."""
    previous = plan.previous
    is_automatic = plan.platforms.is_automatic
    if previous is None or not previous.entry.protects:
        return replace(plan, follows_other_entries=is_automatic)

    h1_platforms = find_outgoing_h1_platforms(previous)
    own_builds = _find_own_platforms(previous, target)
    h1_platforms |= own_builds
    had_h1 = h1_platforms - target.dropped_platforms
    # The `zh` hashes cover every published platform. They matter only if the user has not said which ones are needed.
    was_locked = find_locked_platforms(previous) - target.dropped_platforms if is_automatic else _NO_PLATFORMS
    # Once a version is withdrawn, there are no packages to match its `h1` hashes with.
    has_no_match = not h1_platforms and count_unknown_h1(previous) > 0
    are_platforms_unknown = has_no_match or _has_withdrawn_h1(previous)
    plan = replace(
        plan, had_h1=had_h1, was_locked=was_locked, own_builds=own_builds, follows_other_entries=are_platforms_unknown
    )
    return _add_platforms(plan, had_h1)


def _find_own_platforms(previous: ProviderReview, target: FixTarget) -> frozenset[Platform]:
    """The approvals name the platforms of own builds, even if the mirror is not among the sources."""
    unconfirmed = [row for row in previous.rows if row.locked and row.verdict is not Verdict.CONFIRMED]
    # A repackaged archive has the publisher's `h1`. It is unconfirmed only if its package was not downloaded.
    approvals = target.context.approvals.list_for(previous.address, previous.entry.version)
    published = {hash_ for approval in approvals if not approval.verdict.may_be_own_build for hash_ in approval.hashes}
    unconfirmed = [row for row in unconfirmed if row.hash not in published]
    entry = replace(previous.entry, hashes=tuple(LockedHash(hash=row.hash, line=0) for row in unconfirmed))
    builds = find_locked_builds(entry, target.context.approvals)
    return builds.platforms.union(*(row.platforms for row in unconfirmed if row.hash in builds.unplaced))


def _restore_committed_platforms(plan: EntryPlan, target: FixTarget, releases: Releases) -> EntryPlan:
    """Rule 5. `init -upgrade` records an `h1` only for the machine that it runs on."""
    committed = find_committed_entry(plan.draft.address, target)
    if committed is None:
        return plan
    review = releases.review(committed, target.context)
    plan = replace(plan, committed=review)
    if _has_withdrawn_h1(review):
        plan = replace(plan, follows_other_entries=True)
    return add_optional_platforms(plan, find_outgoing_h1_platforms(review), target)


def _has_withdrawn_h1(review: ProviderReview) -> bool:
    """A mirror's copy of a withdrawn release may show some of its platforms, but not all."""
    return count_unknown_h1(review) > 0 and not review.counts.get(Verdict.CONFIRMED)


def find_committed_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the committed entry if it has an `h1` that the current one lacks, as after `init -upgrade`."""
    committed = None if target.committed is None else target.committed.provider(address)
    if committed is None:
        return None
    entry = target.lock_file.provider(address)
    dropped_hashes = committed.hash_set if entry is None else committed.hash_set - entry.hash_set
    has_dropped_h1 = any(hash_.scheme == H1 for hash_ in dropped_hashes)
    return committed if has_dropped_h1 else None


def follow_other_entries(plans: Sequence[EntryPlan], target: FixTarget, releases: Releases) -> list[EntryPlan]:
    """Rule 6. The entries of one file were usually locked together, for the same platforms.

    The other entries count as they will be after the fix. Otherwise a second `fix` would find more platforms.
    """
    if not any(plan.follows_other_entries for plan in plans):
        return list(plans)
    planned = {plan.draft.address: plan for plan in plans}
    platforms_by_provider = {}
    for entry in target.lock_file.providers:
        if plan := planned.get(entry.address):
            added_by_rules = plan.had_h1 | plan.optional | plan.platforms.inherited
            platforms_by_provider[entry.address] = plan.kept_h1 | added_by_rules
        else:
            platforms_by_provider[entry.address] = find_outgoing_h1_platforms(releases.review(entry, target.context))

    def follow(plan: EntryPlan) -> EntryPlan:
        own_address = plan.draft.address
        others = [found for address, found in platforms_by_provider.items() if found and address != own_address]
        if not plan.follows_other_entries or not others:
            return plan
        return add_optional_platforms(plan, frozenset.intersection(*others), target)

    return [follow(plan) for plan in plans]


def add_optional_platforms(plan: EntryPlan, platforms: frozenset[Platform], target: FixTarget) -> EntryPlan:
    """Add platforms whose absence from the release is only worth a warning."""
    missing = platforms - plan.kept_h1 - target.dropped_platforms
    return _add_platforms(replace(plan, optional=plan.optional | missing), missing)


def _add_platforms(plan: EntryPlan, platforms: frozenset[Platform]) -> EntryPlan:
    """Add platforms that the user did not ask for. `--trust-registry-hashes` can skip their downloads."""
    requested = plan.platforms.requested | platforms
    inherited = requested - plan.platforms.required
    return replace(plan, platforms=replace(plan.platforms, requested=requested, inherited=inherited))


# Stage 2: the selected release has been audited, which may show that more packages are needed.


def cover_mirrored_platforms(plan: EntryPlan, target: FixTarget, releases: Releases) -> EntryPlan:
    """A mirror supplies no `zh` hashes, so `init` will work only on the platforms that get an `h1`."""
    review = _review_draft(plan, target, releases)
    additions = _select_additions(plan, review)
    served = find_served_platforms(review)
    covered = {platform for row in additions for platform in row.platforms}

    # Rule 4. A platform that relied on a `zh` now needs an `h1`.
    needed = plan.was_locked - covered

    # Rule 7. The old version is often deleted from a mirror, such as terraform.d/plugins, when the new one is added.
    # Its `h1` hashes then show only how many platforms were in use. The same holds for a release that is broken.
    if plan.is_relocked and plan.previous is not None and plan.platforms.is_automatic:
        # Behind a mirror, a `zh` may cover only a platform that gets an `h1` anyway.
        h1_platforms = {platform for row in additions if row.hash.scheme == H1 for platform in row.platforms}
        gets_zh = any(row.hash.scheme == ZH and row.platforms.isdisjoint(h1_platforms) for row in additions)
        unknown = count_unknown_h1(plan.previous)
        has_fewer_platforms = len(covered) < unknown and not gets_zh
        had_every_platform = unknown > 0 and len(plan.had_h1) + unknown >= len(served)
        if has_fewer_platforms or had_every_platform:
            needed = served - target.dropped_platforms
    return _add_platforms(plan, needed & served)


def request_missing_packages(
    plan: EntryPlan, trust: RegistryTrust, target: FixTarget, releases: Releases
) -> AuditRequest:
    """Request the packages whose `h1` the entry needs or the client would record, but which were not hashed yet."""
    review = _review_draft(plan, target, releases)
    additions = _select_additions(plan, review)

    # OpenTofu records every `h1` that its registry reports. Those are unsigned, so `fix` hashes all the packages first.
    has_unverified_h1 = any(row.needs_download for row in additions)
    # Terraform records an `h1` only for a package that it has downloaded, even if the registry reports one.
    unrecorded_h1s = (row for row in review.rows if row.hash.scheme == H1 and not row.locked and row not in additions)
    skipped_needed_package = any(
        not row.computed and row.platforms & plan.platforms.requested for row in unrecorded_h1s
    )

    # Either case forces the downloads, even with `--trust-registry-hashes`.
    if has_unverified_h1 or skipped_needed_package:
        trust = trust.revoke()
    choice = replace(plan.platforms, all_platforms=True) if has_unverified_h1 else plan.platforms
    return AuditRequest(plan.draft, choice, trust)


def _review_draft(plan: EntryPlan, target: FixTarget, releases: Releases) -> ProviderReview:
    platforms = resolve_platforms(plan.platforms, releases.get_audit(plan.draft))
    review = releases.review(plan.draft, target.context, platforms)
    # A move to the other registry starts with only the approved hashes. The old entry shows what the root accepts.
    if plan.is_relocked and review.patch_only.platforms:
        return replace(review, patch_only=PatchOnly())
    return review


def _select_additions(plan: EntryPlan, draft_review: ProviderReview) -> list[HashRow]:
    """Return the hashes that the client would record. An entry that passes and covers its platforms gets none."""
    assert draft_review.audit is not None  # noqa: S101 - the draft's release has been audited
    platforms = resolve_platforms(plan.platforms, draft_review.audit)
    suggested = [row for row, _ in draft_review.suggested if not row.locked]
    lacks_needed_h1 = any(row.hash.scheme == H1 and row.platforms & platforms for row in suggested)
    return suggested if draft_review.has_failed or lacks_needed_h1 else []


# Stage 3: every package has been hashed.


def propose_entry(plan: EntryPlan, target: FixTarget, releases: Releases) -> LockedProvider:
    """Return the draft with the authenticated and the approved hashes added."""
    review = _review_draft(plan, target, releases)
    expected = find_root_builds(plan.draft, target).platforms
    builds = iter_approved_builds(review, target.context, expected)
    kept_builds = [row for row in builds if row.platforms - target.dropped_platforms]

    # A root that accepts only its patch must not start to accept the publisher's package beside the next one.
    patch_only = _NO_PLATFORMS if plan.previous is None else plan.previous.patch_only.platforms
    patch_only &= expected.union(*(row.platforms for row in kept_builds))
    recorded = (
        row
        for row in _select_additions(plan, review)
        if patch_only.isdisjoint(row.platforms) or target.context.find_approval(plan.draft, row.hash, row.platforms)
    )
    additions = (*recorded, *kept_builds)
    # A package that could not be downloaded leaves its `h1` unverified, and an unverified hash is never locked.
    verified = (LockedHash(hash=row.hash, line=0) for row in additions if not row.needs_download)
    return replace(plan.draft, hashes=(*plan.draft.hashes, *verified))


async def complete_entry(
    plan: EntryPlan, target: FixTarget, releases: Releases, collector: EvidenceCollector
) -> EntryFix | None:
    """Pass the proposed entry through the gate. Return None if nothing changes. Raises FixRefusedError."""
    before = target.lock_file.provider(plan.draft.address)
    after = propose_entry(plan, target, releases)
    ruling = await pass_gate(plan, after, _review_draft(plan, target, releases), target, releases, collector)
    warnings = (*ruling.warnings, *plan.warnings)

    changes_hashes = after.hashes != plan.draft.hashes or bool(plan.removed)
    if before is not None and not changes_hashes and before.constraints == after.constraints:
        return None
    # If an edited version is changed back, its hashes return and are not reported as removed.
    removed = {hash_: reason for hash_, reason in plan.removed.items() if hash_ not in after.hash_set}
    replaces = _find_superseded_entry(plan, after, target)
    if replaces is not None and not target.requirements.is_complete:
        kept = (
            f"kept the entry for {replaces}, because an unread part of the root may require it. If none does, run "
            f"`{target.client.command} init` to remove the entry, which `init -lockfile=readonly` rejects"
        )
        warnings = (*warnings, kept)
        replaces = None
    previous = before
    if before is None and plan.previous is not None:
        previous = plan.previous.entry
    fix = EntryFix(
        before=before,
        after=after,
        previous=previous,
        removed=removed,
        warnings=warnings,
        replaces=replaces,
        ruling=ruling,
        is_relocked=plan.is_relocked,
        had_edited_version=plan.tampering.owner is not None,
    )
    return fix.with_problems(ruling.problems, target.context)


def _find_superseded_entry(plan: EntryPlan, after: LockedProvider, target: FixTarget) -> ProviderAddress | None:
    """Return the provider's entry for the other default registry, if the planned one can replace it."""
    old = plan.previous
    if old is None or old.address == plan.draft.address or target.lock_file.provider(old.address) is None:
        return None
    # Removing an entry with an unconfirmed hash would hide that finding.
    for row in old.rows:
        # Terraform cannot check a registry that has no key, but the new registry may confirm the same hash.
        is_confirmed_again = row.verdict is Verdict.UNCHECKED and row.hash in after.hash_set
        if row.locked and not row.is_accepted and not is_confirmed_again:
            return None
    return old.address
