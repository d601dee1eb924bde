"""What a lock file is compared with: its sides, and the history of the base."""

from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import Final

from msgspec import Struct, field
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.base_locks import BaseLocks
from lockwarden.core.review.changes.model import BaseSide, SideRole, filter_comparable_sides
from lockwarden.core.review.changes.other_versions import VersionHashes
from lockwarden.core.review.changes.precedents import Precedents, Release, identify_release
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash, ProviderAddress

VersionIndex = Mapping[ProviderAddress, tuple[VersionHashes, ...]]
EMPTY_VERSION_INDEX: Final[VersionIndex] = MappingProxyType({})


class Comparison(Struct, frozen=True, kw_only=True):
    sides: tuple[BaseSide, ...] = ()
    """None without a base, and usually one. During a merge, HEAD is followed by the commits that are merged."""
    history: VersionIndex = field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Entries from the base's history, for providers that gained hashes."""
    precedents: Mapping[Release, Precedents] = field(default_factory=dict)
    """For each new release of a provider without pins. A command that writes has these even without sides."""
    base_locks: BaseLocks | None = None
    """The entries of all roots at the base. Read only if the lock file has additions, or a write may add to it."""
    is_for_write: bool = False
    """Whether a command is about to add hashes, which a check will then compare with `base_locks`."""
    view_only: bool = False
    """Whether `sides` only display uncommitted changes. The working tree's rules apply and changes cannot fail."""
    edits_only_rules: bool = False
    """Whether the change is known to leave the lock file and its roots alone."""

    @property
    def can_compare(self) -> bool:
        """Whether the lock file is readable or absent on at least one side."""
        return bool(filter_comparable_sides(self.sides))

    @property
    def other_sides(self) -> tuple[BaseSide, ...]:
        """The sides from which a merge or a push can inherit entries."""
        return tuple(side for side in self.sides if side.role is not SideRole.BASE)

    def has_changed(self, entry: LockedProvider) -> bool:
        """Return whether the entry is new or differs from a side. False without a base."""
        return not all(_is_unchanged_since(side, entry) for side in self.sides)

    def find_previously_locked(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the hashes that the base's history locked for the entry's version."""
        hash_sets = (record.hashes for record in self.history.get(entry.address, ()) if record.version == entry.version)
        return frozenset[Hash]().union(*hash_sets)

    def find_accepted_hashes(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the hashes that any root locks for the entry's release at the base, or has locked in its history."""
        hashes = self.find_previously_locked(entry)
        if self.base_locks is None:
            return hashes
        return hashes | self.base_locks.find_hashes(entry.address, entry.version)

    def find_added_hashes(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the entry's hashes that no side has."""
        if not self.can_compare:
            return frozenset()
        earlier = (side.get_entry(entry.address) for side in self.sides)
        return entry.hash_set.difference(*(old.hash_set for old in earlier if old is not None))

    def has_gained(self, entry: LockedProvider) -> bool:
        """Return whether a side lacks the entry, or every side lacks one of its hashes."""
        is_new = any(side.get_entry(entry.address) is None for side in filter_comparable_sides(self.sides))
        return is_new or bool(self.find_added_hashes(entry))

    def find_removed_hashes(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the hashes that every side locks for the same version and the entry lacks."""
        earlier = [side.get_entry(entry.address) for side in filter_comparable_sides(self.sides)]
        hash_sets = [old.hash_set for old in earlier if old is not None and old.version == entry.version]
        if not hash_sets or len(hash_sets) < len(earlier):
            return frozenset()
        return frozenset.intersection(*hash_sets) - entry.hash_set

    def find_precedents(self, entry: LockedProvider) -> Precedents | None:
        """Return what the entry's signer is compared with, or None if its release is not new."""
        if found := self.precedents.get(identify_release(entry)):
            return found
        sides = select_accepted_sides(self.sides)
        # A merge only brings what one of its sides has accepted.
        if not sides or any(side.locks_release(entry) for side in sides):
            return None
        replaced = tuple(filter(None, (side.find_replaced_entry(entry) for side in sides)))
        return Precedents(own=next(iter(replaced), None), others=replaced[1:], audits=self.audits)

    def list_compared_entries(self, entry: LockedProvider) -> list[LockedProvider]:
        """Return the entries whose releases need an audit, so that this entry's release can be compared with them."""
        entries = [*filter(None, (side.find_replaced_entry(entry) for side in self.sides))]
        if precedents := self.precedents.get(identify_release(entry)):
            entries += precedents.list_compared_entries(identify_release(entry))
        return entries

    @property
    def audits(self) -> tuple[Audit, ...]:
        """The audits of the earlier releases. One may be listed twice."""
        holders: tuple[BaseSide | Precedents, ...] = (*self.sides, *self.precedents.values())
        return tuple(audit for holder in holders for audit in holder.audits)

    def with_audits(self, audits: Iterable[Audit]) -> Comparison:
        """Return a copy with each audit attached to the sides and the precedents that have its release."""
        by_release = {identify_release(audit): audit for audit in audits}
        sides = []
        for side in self.sides:
            releases = map(identify_release, () if side.lock_file is None else side.lock_file.providers)
            sides.append(replace(side, audits=tuple(by_release[key] for key in releases if key in by_release)))
        precedents = {release: found.with_audits(by_release) for release, found in self.precedents.items()}
        return replace(self, sides=tuple(sides), precedents=precedents)


NO_COMPARISON: Final = Comparison()


def select_accepted_sides(sides: Iterable[BaseSide]) -> tuple[BaseSide, ...]:
    """Return the readable sides, except the commit that a force push replaces. CI never compares with that one."""
    return filter_comparable_sides(side for side in sides if side.role is not SideRole.REPLACED)


def _is_unchanged_since(side: BaseSide, entry: LockedProvider) -> bool:
    earlier = None if side.unreadable or entry.address in side.moved else side.get_entry(entry.address)
    if earlier is None or (earlier.version, earlier.constraints) != (entry.version, entry.constraints):
        return False
    # Most entries also keep their line numbers, and that comparison is quicker.
    if earlier.hashes == entry.hashes:
        return True
    return [hash_.hash for hash_ in earlier.hashes] == [hash_.hash for hash_ in entry.hashes]
