"""Find the platforms on which a root uses an approved build.

An `h1` does not name its platform, but its approval does. An expired approval still says where its hashes came from.
"""

from collections.abc import Iterable, Iterator

from msgspec import Struct

from lockwarden.core.review.changes.model import BaseSide, diff_entry, filter_comparable_sides
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import H1


class ApprovedBuilds(Struct, frozen=True):
    """What an audit must look for on the mirrors, whichever machine runs it."""

    platforms: frozenset[Platform] = frozenset()
    unplaced: frozenset[Hash] = frozenset()
    """The locked `h1` hashes whose approvals name no platform."""

    def __or__(self, other: ApprovedBuilds) -> ApprovedBuilds:
        return ApprovedBuilds(self.platforms | other.platforms, self.unplaced | other.unplaced)


def find_locked_builds(entry: LockedProvider, approvals: Approvals) -> ApprovedBuilds:
    platforms: set[Platform] = set()
    unplaced: set[Hash] = set()
    for approval in approvals.list_for(entry.address, entry.version):
        locked = {hash_ for hash_ in approval.hashes & entry.hash_set if hash_.scheme == H1}
        if approval.platform is None:
            unplaced |= locked
        elif locked:
            platforms.add(approval.platform)
    return ApprovedBuilds(frozenset(platforms), frozenset(unplaced))


def find_patched_builds(entry: LockedProvider, approvals: Approvals) -> dict[Platform, set[Hash]]:
    """Return the locked hashes of the approved builds that may replace a publisher's package. Only for warnings."""
    patched: dict[Platform, set[Hash]] = {}
    for approval in approvals.list_for(entry.address, entry.version):
        locked = approval.hashes & entry.hash_set
        if locked and approval.platform and approval.verdict.may_be_patched_build:
            patched.setdefault(approval.platform, set()).update(locked)
    return patched


def find_expected_builds(
    entry: LockedProvider, earlier: Iterable[LockedProvider], context: ReviewContext
) -> ApprovedBuilds:
    """Return the builds that the entry locks, and the approved successors of those in the root's `earlier` entries."""
    approvals = context.approvals
    records = approvals.list_for(entry.address, entry.version)
    if not records:
        return ApprovedBuilds()
    valid = [record for record in records if record.is_valid_on(context.today)]
    inherited = set()
    for old in earlier:
        # Removing an approved hash without a version change is how a root returns to the publisher's build.
        if old.version == entry.version:
            continue
        for before in approvals.list_for(old.address, old.version):
            is_locked = any(hash_.scheme == H1 for hash_ in before.hashes & old.hash_set)
            if is_locked and before.platform and any(_is_successor(record, before) for record in valid):
                inherited.add(before.platform)
    return find_locked_builds(entry, approvals) | ApprovedBuilds(frozenset(inherited))


def _is_successor(record: Approval, before: Approval) -> bool:
    # A repackaged archive has the publisher's `h1`. Locking that does not show that the root wants an own build.
    is_same_kind = before.verdict.may_be_own_build or not record.verdict.may_be_own_build
    return is_same_kind and record.platform in {None, before.platform}


def iter_replaced_versions(entry: LockedProvider, context: ReviewContext) -> Iterator[tuple[BaseSide, LockedProvider]]:
    """Yield the base's entry if the change under review has moved the provider to another version."""
    for difference in diff_entry(entry.address, entry, filter_comparable_sides(context.sides)):
        old = difference.change.before
        if old is not None and old.version != entry.version:
            yield difference.side, old
