"""The entries of all roots at the base. A release or hash that one of them locks is not new to the repository."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from msgspec import Struct

from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.values import Hash, ProviderAddress, Version

LockedReleases = Mapping[ProviderAddress, Mapping[Version, Mapping[frozenset[Hash], Sequence[str]]]]
"""The lock files of a commit, by the provider, the version and the hashes of their entry."""
type FindHashes = Callable[[ProviderAddress, Version], frozenset[Hash]]


class BaseLocks(Struct, frozen=True):
    commits: tuple[LockedReleases, ...] = ()
    """One item for each side, and one for the tip of the base."""
    search_history: FindHashes | None = None
    """Set for a write. The history is slow to read, and only the hashes of a team's own build need it."""

    @property
    def providers(self) -> frozenset[ProviderAddress]:
        return frozenset(address for releases in self.commits for address in releases)

    def find_hashes(self, address: ProviderAddress, version: Version) -> frozenset[Hash]:
        """Return the hashes that any root locks for a release, under the address of either public registry."""
        addresses = address, *iter_equivalent_addresses(address)
        entries = (entry for item in addresses for entry in self.iter_entries(item, version))
        return frozenset[Hash]().union(*(hashes for hashes, _ in entries))

    def find_earlier_hashes(self, address: ProviderAddress, version: Version) -> frozenset[Hash]:
        """Return the release's hashes in the base's history. A check has those that it needs in its `Comparison`."""
        return frozenset() if self.search_history is None else self.search_history(address, version)

    def iter_entries(
        self, address: ProviderAddress, version: Version
    ) -> Iterator[tuple[frozenset[Hash], Sequence[str]]]:
        """Yield the hashes of each entry that locks a release, with the lock files that have that entry."""
        for releases in self.commits:
            yield from releases.get(address, {}).get(version, {}).items()
