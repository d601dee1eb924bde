"""Decide which packages of a mirror inside the repository are compared with the origin registry.

A reviewer cannot read a committed zip. So its hash is compared when a lock file gains it, and never again.
"""

from collections.abc import Hashable

from msgspec.structs import replace

from lockwarden.core.audit.source_selection.source_specs import ImpliedScope
from lockwarden.core.review.changes.base_locks import BaseLocks
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.terraform.lockfile.model import LockFile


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
        gaining = (
            entry.address
            for entry in lock_file.entries
            if change.find_added_hashes(entry) - change.find_accepted_hashes(entry)
        )
        return replace(scope, gaining=scope.providers.intersection(gaining))

    def _widen_for_write(self, scope: ImpliedScope, base_locks: BaseLocks) -> ImpliedScope:
        """Only the audit shows what a write would add. It drops the origin if the base locks every package."""
        key = scope, tuple(map(id, base_locks.commits))
        if key not in self._for_writes:
            self._for_writes[key] = replace(scope, gaining=scope.providers, accepted=base_locks.list_hashes())
        return self._for_writes[key]
