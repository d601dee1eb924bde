"""Plan the audits of the releases that the base locked. Their hashes get no verdict. Performs no I/O."""

from collections import defaultdict
from collections.abc import Collection, Iterable

from lockwarden.core.audit.release_scope.approved_hashes import ApprovedHashes, find_approved_hashes
from lockwarden.core.audit.release_scope.release_plans import RegistryTrust, ReleasePlan
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.precedents import identify_release
from lockwarden.core.review.changes.protection_rules import can_count_lost_platforms
from lockwarden.core.review.checks.accepted_signers import find_stand_in
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.hashes import H1

_Release = tuple[ProviderAddress, Version]


def plan_previous_versions(
    pairs: Iterable[tuple[LockFile, ReviewContext]],
    current: Iterable[ReleasePlan],
    *,
    is_replayable: bool,
    defers_others: bool,
) -> list[ReleasePlan]:
    """Plan the releases of the base that the `current` ones are compared with."""
    releases = {(plan.address, plan.version) for plan in current}
    to_explain: dict[_Release, frozenset[Hash]] = {}
    approved: defaultdict[_Release, ApprovedHashes] = defaultdict(ApprovedHashes)
    moved: set[_Release] = set()
    for lock_file, context in pairs:
        for entry in lock_file.providers:
            if (entry.address, entry.version) not in releases:
                continue
            for before in context.change.list_compared_entries(entry):
                release = before.address, before.version
                to_explain.setdefault(release, frozenset())

                # An evidence bundle has no packages of earlier versions. Another root's entry only shows a signer.
                is_own = any(side.find_replaced_entry(entry) is before for side in context.sides)
                if is_replayable or not is_own or not _needs_old_packages(before, entry):
                    continue
                if before.address != entry.address:
                    moved.add(release)
                elif defers_others and can_count_lost_platforms(before, entry):
                    continue  # The packages would only name the platforms in a warning.
                to_explain[release] |= before.hash_set
                approved[release] |= find_approved_hashes(before, context)

    plans = []
    for release, hashes in to_explain.items():
        # The registry may name the platform of an outgoing hash. But a move between registries compares the packages.
        trust = RegistryTrust.UNAVAILABLE
        if hashes and release not in moved:
            trust = RegistryTrust.ON
        address, version = release
        plan = ReleasePlan(
            address=address,
            version=version,
            locked=hashes,
            approved_hashes=approved[release],
            registry_trust=trust,
            is_changed=True,
        )
        plans.append(plan)
    return plans


def plan_stand_ins(pairs: Iterable[tuple[LockFile, ReviewContext]], earlier: Collection[Audit]) -> list[ReleasePlan]:
    """Plan the releases that stand in for deleted or replaced ones. `earlier` are the audits of the base's releases."""
    audits = {identify_release(audit): audit for audit in earlier}
    releases = set()
    for _, context in pairs:
        for precedents in context.change.precedents.values():
            if stand_in := find_stand_in(precedents.with_audits(audits), context):
                releases.add(identify_release(stand_in))
    return [plan_signer_audit(release) for release in releases - audits.keys()]


def plan_signer_audit(release: _Release) -> ReleasePlan:
    """Plan a release of which only the signer matters."""
    address, version = release
    return ReleasePlan(
        address=address, version=version, locked=frozenset(), registry_trust=RegistryTrust.UNAVAILABLE, is_changed=True
    )


def _needs_old_packages(before: LockedProvider, entry: LockedProvider) -> bool:
    # The packages name the platforms that have lost their `h1`.
    if _count_h1(entry) < _count_h1(before):
        return True
    # After a move between registries, they show whether a removed `h1` belongs to the same release.
    has_only_h1 = _count_h1(before) == len(before.hash_set)
    return before.version == entry.version and has_only_h1 and not before.hash_set <= entry.hash_set


def _count_h1(entry: LockedProvider) -> int:
    return sum(hash_.scheme == H1 for hash_ in entry.hash_set)
