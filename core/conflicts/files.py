"""Lock files in conflict as a screen finds, audits, resolves and writes them.

What does it is loaded when a lock file is looked at that no client could read: every other review opens without it.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.events import ignore
from lockwarden.core.review.review import Review
from lockwarden.core.workspace.context_finder import StandardsFinder

if TYPE_CHECKING:
    from lockwarden.core.conflicts.merge import Choices
    from lockwarden.core.conflicts.resolution import ResolvedFile
    from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile


class ConflictFilesOnDisk:
    """Everything but `audited` blocks, and raises LockwardenError."""

    def __init__(self, options: AuditOptions, runtime: Runtime, finder: StandardsFinder) -> None:
        self._options, self._place, self._finder = options, runtime, finder

    def find(self, path: Path) -> ConflictedLockFile | None:
        """The sides that stand in a lock file; None where only one does."""
        from lockwarden.core.conflicts.loading import find_conflict

        reader, client = self._place.second_reader, self._options.client
        return find_conflict(path, reader, environ=self._place.environ, client=client)

    async def audited(
        self, conflict: ConflictedLockFile, sources: tuple[SourceSpec, ...], platforms: PlatformChoice
    ) -> tuple[Review, ...]:
        """The reviews of the sides, in their order, once all of their releases are audited."""
        from lockwarden.core.audit.batch import audit_files
        from lockwarden.core.conflicts.loading import sides_to_audit
        from lockwarden.core.workspace.lock_files import within_limits

        loaded = sides_to_audit(conflict, self._finder)
        within_limits(loaded)
        edited = sources != self._place.sources_for(self._options)
        options = replace(self._options, sources=sources if edited else self._options.sources, platforms=platforms)
        result = await audit_files(loaded, options, self._place, ignore)
        return tuple(file.review for file in result.files if file.review is not None)

    def resolved(self, conflict: ConflictedLockFile, reviews: tuple[Review, ...], choices: Choices) -> ResolvedFile:
        """What becomes of the file."""
        from lockwarden.core.conflicts.loading import resolved

        return resolved(conflict, reviews, choices, self._options, self._place.second_reader)

    def save(self, made: ResolvedFile) -> None:
        """Write it, unless the file on disk is no longer the one that was read."""
        from lockwarden.core.conflicts.loading import save_resolved

        save_resolved(made)
