"""Decide which packages of a mirror inside the repository are compared with the origin registry.

A reviewer cannot read a committed zip. So its hash is compared when a lock file gains it, and never again.
"""

from collections.abc import Hashable

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.source_selection.source_specs import ImpliedScope
from lockwarden.core.review.changes.base_locks import BaseLocks
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Hash, ProviderAddress, Version


class _ForCheck(Struct, frozen=True):
    """The accepted hashes of the entries that gain another one."""

    releases: frozenset[tuple[ProviderAddress, Version, frozenset[Hash]]]

    def find_hashes(self, address: ProviderAddress, version: Version) -> frozenset[Hash]:
        return next((hashes for *release, hashes in self.releases if release == [address, version]), frozenset())


class _ForWrite(Struct, frozen=True, eq=False):
    """The accepted hashes of any release, because the command has yet to choose one."""

    base_locks: BaseLocks

    def find_hashes(self, address: ProviderAddress, version: Version) -> frozenset[Hash]:
        """The history is read only for a release that the base does not lock, as in a rollback."""
        return self.base_locks.find_hashes(address, version) or self.base_locks.find_earlier_hashes(address, version)


class CommittedMirrorScopes:
    """Builds the scopes of one run. Equal ones let the lock files share their audits."""

    def __init__(self) -> None:
        self._for_writes: dict[Hashable, ImpliedScope] = {}

    def narrow(self, scope: ImpliedScope, lock_file: LockFile, change: Comparison) -> ImpliedScope:
        """Return the scope with the providers that gain a hash in this lock file, or that may gain one."""
        if not scope.committed_mirrors or change.base_locks is None:
            return scope
        if change.is_for_write:
            return self._widen_for_write(scope, change.base_locks)
        gaining, releases = set(), set()
        for entry in lock_file.entries:
            accepted = change.find_accepted_hashes(entry)
            if entry.address in scope.providers and change.find_added_hashes(entry) - accepted:
                gaining.add(entry.address)
                if accepted:
                    releases.add((entry.address, entry.version, accepted))
        if not gaining:
            return scope
        return replace(scope, gaining=frozenset(gaining), accepted=_ForCheck(frozenset(releases)))

    def _widen_for_write(self, scope: ImpliedScope, base_locks: BaseLocks) -> ImpliedScope:
        """Only the audit shows what a write would add. It drops the origin if the base locks every package."""
        key = scope, tuple(map(id, base_locks.commits))
        if key not in self._for_writes:
            self._for_writes[key] = replace(scope, gaining=scope.providers, accepted=_ForWrite(base_locks))
        return self._for_writes[key]
