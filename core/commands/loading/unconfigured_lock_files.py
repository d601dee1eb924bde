"""Report the lock files that have no configuration, as with CDKTF in a fresh clone. No exit code depends on this."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, attach_context, load_lock_file

if TYPE_CHECKING:
    from lockwarden.core.workspace.changes.affected_roots import AffectedRoots


def note_if_unconfigured(file: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    if file.lock_file is None or finder.configurations is None or finder.judges_commit:
        return file
    return replace(file, context=finder.configurations.note_missing_configuration(file.lock_file, file.context))


def load_unconfigured(affected: AffectedRoots, finder: ContextFinder) -> Iterator[LoadedLockFile]:
    """Yield the skipped lock files without a configuration. The change may have edited what generates it.

    They are loaded only to carry the note, so their entries stay skipped and their old problems are dropped.
    """
    if finder.configurations is None or finder.judges_commit:
        return
    for path in filter(finder.get_model().lacks_configuration, affected.skipped):
        try:
            file = load_lock_file(str(path), finder.second_reader, client=finder.client)
            file = attach_context(file, replace(finder, configurations=None))
        except InputError:
            continue  # Approvals that were already invalid must not fail an unrelated change.
        if file.lock_file is not None and file.lock_file.providers:
            affected.include(path)
            change = replace(file.context.change, edits_only_rules=True)
            yield replace(file, problems=(), context=replace(file.context, problems=(), change=change))
