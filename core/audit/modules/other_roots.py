"""Search the roots that a run has not selected. An entry of the module lock belongs to the whole repository."""

import os
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.modules.lock_store import LoadedModuleLock
from lockwarden.core.audit.modules.roots import find_root_modules, list_root_files
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.paths import find_git_root


def find_calls_of_changed_entries(
    lock: LoadedModuleLock, selected: Sequence[ModuleListing], finder: ContextFinder, scopes: Sequence[Path]
) -> list[ModuleListing]:
    """Return the other tracked roots that call a changed entry, with only those calls.

    If there are `scopes`, a deleted entry concerns only the roots in those directories. Blocks. Raises InputError.
    """
    changed = {key for key, change in lock.changes.items() if not change.is_merged}
    if not changed:
        return []
    model = finder.get_model()
    # The deletion of the whole module lock concerns every root.
    has_limits = bool(scopes) and lock.path.exists()
    tops = [model.files.resolve(scope) for scope in scopes]
    # An added or updated entry can be verified only through a call, wherever that call is.
    to_verify = {key for key in changed if lock.changes[key].after is not None}

    def select_entries(directory: Path) -> set[tuple[str, str]]:
        is_in_scope = any(map(model.files.resolve(directory).is_relative_to, tops))
        if has_limits and not is_in_scope:
            return to_verify
        return changed

    def is_wanted(directory: Path) -> bool:
        if not select_entries(directory):
            return False
        return any(model.is_tracked(directory / name) for name in list_root_files(str(directory)))

    def calls_any(listed: ListedCall, entries: set[tuple[str, str]]) -> bool:
        return listed.is_editable and listed.entry_key in entries and model.is_tracked(Path(listed.call.file))

    callers = []
    for listing in _list_other_roots(lock, selected, finder, is_wanted):
        entries = select_entries(Path(listing.path))
        # The root's other calls, its errors and its installed copies must not block a commit that leaves it alone.
        calls = tuple(_forget_installed_copy(listed) for listed in listing.calls if calls_any(listed, entries))
        if calls:
            callers.append(replace(listing, calls=calls, problems=()))
    return callers


def _forget_installed_copy(listed: ListedCall) -> ListedCall:
    if listed.installed is None:
        return listed
    return replace(listed, installed=InstalledState.NOT_INSTALLED, package="", directory="", version="")


def find_reviewed_copies(
    calls: Sequence[tuple[ListedCall, ModuleListing]], lock: LoadedModuleLock, finder: ContextFinder
) -> list[tuple[ListedCall, ModuleListing]]:
    """Return other roots' installed copies of the new sources that these calls have not installed.

    Blocks. Raises InputError.
    """
    installed = {listed.entry_key for listed, _ in calls if listed.package}
    resolutions = {}
    for listed, _ in calls:
        # The TUI can also replace an entry. Another root's copy is then that of the old entry.
        is_new = lock.lock is None or lock.lock.get_entry(*listed.entry_key) is None
        if is_new and listed.entry_key not in installed:
            resolutions[listed.entry_key] = listed.resolution
    # Outside a repository, each root has its own module lock.
    if not resolutions or find_git_root(lock.top) is None:
        return []

    copies = []
    for listing in _list_other_roots(lock, (listing for _, listing in calls), finder):
        for listed in listing.calls:
            if listed.package and listed.entry_key in resolutions:
                resolved = replace(listed, resolution=resolutions[listed.entry_key])
                copies.append((resolved, listing))
    return copies


def _list_other_roots(
    lock: LoadedModuleLock,
    selected: Iterable[ModuleListing],
    finder: ContextFinder,
    is_wanted: Callable[[Path], bool] = lambda _: True,
) -> tuple[ModuleListing, ...]:
    known = {os.path.realpath(listing.path) for listing in selected}
    # A submodule or a nested clone has its own commits and its own module lock.
    in_repository = finder.for_writing(is_recursion_implied=True)
    # The selected roots are listed again. Otherwise their local modules would be taken for roots without a caller.
    listings = find_root_modules((), (), [os.path.relpath(lock.top)], in_repository, is_wanted)
    return tuple(listing for listing in listings if os.path.realpath(listing.path) not in known)
