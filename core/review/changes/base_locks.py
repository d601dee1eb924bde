"""What the roots of a repository lock at the base. A change that only repeats it brings nothing new."""

from collections.abc import Mapping, Sequence

from msgspec import Struct

from lockwarden.core.values import Hash, ProviderAddress, Version

LockedReleases = Mapping[ProviderAddress, Mapping[Version, Mapping[frozenset[Hash], Sequence[str]]]]
"""The lock files of a commit, by the provider, the version and the hashes of their entry."""


class BaseLocks(Struct, frozen=True):
    commits: tuple[LockedReleases, ...] = ()
    """One item for each side, and one for the tip of the base."""

    @property
    def providers(self) -> frozenset[ProviderAddress]:
        return frozenset(address for releases in self.commits for address in releases)

    def list_hashes(self) -> frozenset[tuple[ProviderAddress, Version, Hash]]:
        releases = {
            (address, version)
            for commit in self.commits
            for address, versions in commit.items()
            for version in versions
        }
        return frozenset((*release, hash_) for release in releases for hash_ in self.find_hashes(*release))

    def find_hashes(self, address: ProviderAddress, version: Version) -> frozenset[Hash]:
        """Return the hashes that any root locks for a release."""
        return frozenset[Hash]().union(*self.list_hash_sets(address, version))

    def list_hash_sets(self, address: ProviderAddress, version: Version) -> list[frozenset[Hash]]:
        """Return the hashes of each entry that locks a release."""
        return [hashes for releases in self.commits for hashes in releases.get(address, {}).get(version, ())]
