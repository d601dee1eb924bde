"""Find, audit, resolve and save conflicted lock files for the TUI.

Imports are lazy so that reviews without a conflict start faster.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.review.review import Review
from lockwarden.core.workspace.cached_lock_files import CacheRefresh
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.repositories import Repositories

if TYPE_CHECKING:
    from lockwarden.core.extras.conflicts.merge import MergeChoices
    from lockwarden.core.extras.conflicts.resolution import ResolvedFile
    from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile


class ConflictFilesOnDisk:
    """All methods except `audit_sides` are blocking and may raise LockwardenError."""

    def __init__(
        self, options: AuditOptions, runtime: Runtime, finder: ContextFinder, cache_refresh: CacheRefresh
    ) -> None:
        self._options, self._runtime, self._finder = options, runtime, finder
        self._cache_refresh = cache_refresh

    def forget_configurations(self) -> None:
        from lockwarden.core.extras.conflicts.loading import read_configurations_again

        self._finder = read_configurations_again(self._finder, {})

    def find(self, path: Path) -> ConflictedLockFile | None:
        """Return the conflict in a lock file, or None if it has none."""
        from lockwarden.core.extras.conflicts.loading import find_conflict

        reader, client = self._runtime.second_reader, self._options.client
        return find_conflict(path, reader, repositories=Repositories(self._runtime.environ), client=client)

    async def audit(
        self, conflict: ConflictedLockFile, sources: tuple[SourceSpec, ...], platforms: PlatformChoice
    ) -> tuple[Review, ...]:
        """Audit every side and return the reviews in side order."""
        from lockwarden.core.extras.conflicts.auditing import audit_sides
        from lockwarden.core.extras.conflicts.loading import load_conflict_sides
        from lockwarden.core.workspace.discovery.lock_files import check_hash_limit

        loaded = load_conflict_sides(conflict, self._finder)
        check_hash_limit(loaded)
        options = apply_session_choice(self._options, self._runtime, sources, platforms)
        result = await audit_sides(loaded, options, self._runtime, ignore_event)
        return tuple(file.review for file in result.files if file.review is not None)

    def resolve(self, conflict: ConflictedLockFile, reviews: tuple[Review, ...], choices: MergeChoices) -> ResolvedFile:
        from lockwarden.core.extras.conflicts.loading import resolve_lock_file

        return resolve_lock_file(conflict, reviews, choices, self._options, self._finder)

    def settle(self, files: Sequence[ResolvedFile]) -> list[ResolvedFile]:
        """Take back the edits of shared configuration files on which these lock files do not agree."""
        from lockwarden.core.extras.conflicts.configuration_files import Objections, settle_shared_files
        from lockwarden.core.extras.conflicts.loading import resolve_lock_file

        def resolve_again(file: ResolvedFile, objections: Objections) -> ResolvedFile:
            old = file.resolution
            return resolve_lock_file(
                old.conflict, old.reviews, old.choices, self._options, self._finder, objections=objections
            )

        return settle_shared_files(files, resolve_again)

    def save(self, resolved_file: ResolvedFile) -> None:
        """Write the resolved file, unless it changed on disk since it was read."""
        from lockwarden.core.extras.conflicts.loading import save_resolved

        save_resolved(resolved_file)
        self._cache_refresh.update_beside(Path(resolved_file.path), self._runtime.environ)
