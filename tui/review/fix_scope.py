"""Limit `fix` to one section or row of the list, so that it does not rewrite the rest of the repository."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.commands.repair_plans.model import EntryFix, FixedFile
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Action
from lockwarden.core.values.hints import suggests
from lockwarden.core.workspace.layout.roots import resolve_path
from lockwarden.tui.state.overview import Overview
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.view import View


def select_roots(view: View, section: Section | None) -> Selection:
    """Select the open roots that have a result in the section. Without a section, select all."""
    selection = view.files.selection
    if section is None:
        return selection
    lock_files = set()
    for path, root in view.overview.roots.items():
        subjects = [None, *(entry.key.address for entry in root.entries if entry.summary.concerns)]
        if root.is_root and section in map(root.changed_part.get_section, subjects):
            lock_files.add(resolve_path(path))
    # Roots that share a lock file through symlinks are fixed together, under all their policies.
    directories = {resolve_path(path.parent) for path in view.overview.roots if resolve_path(path) in lock_files}
    return replace(selection, includes=lambda directory: resolve_path(directory) in directories)


def select_fixes(overview: Overview, file: FixedFile, section: Section) -> tuple[EntryFix, ...]:
    """Return a file's repairs that belong to the section. One lock file can have a new problem and an older one."""
    root = overview.roots.get(Path(file.result.path))
    if root is None:
        return file.fixes
    with_problem = {entry.key.address for entry in root.entries if entry.summary.concerns}

    def get_section(fix: EntryFix) -> Section:
        if fix.after.address in with_problem:
            return root.changed_part.get_section(fix.after.address)
        return root.changed_part.get_section()

    return tuple(fix for fix in file.fixes if get_section(fix) is section)


def iter_fixable_roots(overview: Overview, section: Section | None) -> Iterator[str]:
    """Yield the roots with a problem that is about no release. Only its hint says that `fix` solves it."""
    for problem in overview.summarize_section(section).problems:
        if problem.release is None and suggests(problem.concern.hint, Action.FIX):
            yield from problem.paths


def list_row_lock_files(view: View, locked: LockedProvider) -> tuple[str, ...]:
    """Return the lock files of the selected row that have this release. A filter hides the others from the user."""
    entries = () if view.row is None else view.row.entries
    return _list_lock_files(entries, locked) or (str(view.files.current),)


def list_release_lock_files(view: View, locked: LockedProvider) -> tuple[str, ...]:
    """Return the lock files that have this release, whether or not the change has edited their entries."""
    return _list_lock_files((entry for group in view.overview.groups for entry in group.entries), locked)


def _list_lock_files(entries: Iterable[RootEntry], locked: LockedProvider) -> tuple[str, ...]:
    release = (locked.address, locked.version)
    kept = (entry for entry in entries if entry.provider is not None)
    return tuple(entry.path for entry in kept if (entry.key.address, entry.key.version) == release)
