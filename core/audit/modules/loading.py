"""Find the module calls that a run checks, and the module lock that applies to each root."""

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from msgspec import Struct

from lockwarden.core.audit.modules.earlier_calls import EarlierCalls
from lockwarden.core.audit.modules.lock_store import LoadedModuleLock, compare_with_module_lock, load_module_lock
from lockwarden.core.audit.modules.other_roots import find_calls_of_changed_entries
from lockwarden.core.audit.modules.roots import PathArguments, find_root_modules
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.values import ProblemCode
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.files.lock_file_reading import is_directory


class LoadedModules(Struct, frozen=True, kw_only=True):
    """Module calls and their module locks."""

    listings: tuple[ModuleListing, ...]
    listing_locks: tuple[LoadedModuleLock, ...]
    """The lock that applies to each listing."""
    locks: tuple[LoadedModuleLock, ...]
    earlier_calls: EarlierCalls | None = None
    """Set if the entries that the base has retired may still apply."""
    requires_lock: bool = False
    """Whether a call fails even if the repository has no module lock."""

    def compare_with_locks(self) -> tuple[ModuleListing, ...]:
        """Attach each call's entry, and compare its installed files. Blocks, but does not use the network."""
        listings = []
        for listing, loaded in zip(self.listings, self.listing_locks, strict=True):
            if self.requires_lock or loaded.is_in_use:
                listings.append(compare_with_module_lock(listing, loaded, self.earlier_calls))
            else:
                listings.append(listing)
        return tuple(listings)


def attach_module_locks(listings: Sequence[ModuleListing], finder: ContextFinder) -> LoadedModules:
    """Load the module locks for `modules` and the TUI. Blocks. Raises ModuleLockError, GitError or ToolError.

    They ignore `from_change`, because their diff of a module must start at the base's entry.
    """
    cache: dict[object, LoadedModuleLock] = {}
    listing_locks = tuple(load_module_lock(listing.path, finder, cache=cache) for listing in listings)
    return LoadedModules(listings=tuple(listings), listing_locks=listing_locks, locks=tuple(cache.values()))


def load_modules(
    paths: PathArguments,
    loaded: Sequence[LoadedLockFile],
    finder: ContextFinder,
    *,
    recursive: bool = False,
    is_selected: Callable[[Path], bool] = lambda _: True,
    keeps_to_directories: bool = False,
    keeps_retired: bool = False,
) -> LoadedModules:
    """Load the root modules and their module locks for `check` and its hook.

    With `keeps_to_directories`, the directories among `paths` limit the search for the calls of deleted entries.
    For `keeps_retired`, see `load_module_lock`.
    Blocks, but does not use the network. Raises InputError, ModuleLockError, GitError or ToolError.
    """
    search_roots = () if paths.lock_files is None or not recursive else paths.lock_files or (".",)
    listings = find_root_modules(
        (file.path for file in loaded), paths.configurations, search_roots, finder, is_selected
    )
    # A hook names the module lock if the commit changes it. The other calls are dropped before any policy is loaded.
    cache: dict[object, LoadedModuleLock] = {}
    named_locks = [load_module_lock(directory, finder, cache=cache) for directory in paths.module_locks]
    scopes = []
    if keeps_to_directories:
        scopes = [Path(path) for path in paths.lock_files or () if is_directory(path)]
    for loaded_lock in named_locks:
        listings = (*listings, *find_calls_of_changed_entries(loaded_lock, listings, finder, scopes))

    self_approval = {
        # Keyed by directory, in the same form as `listing.path`.
        os.path.normpath(os.path.dirname(lock_file.path)): _allows_self_approval(lock_file.context)  # noqa: PTH120
        for lock_file in loaded
    }
    locks: dict[Path, LoadedModuleLock] = {}
    listing_locks = []
    for listing in listings:
        if finder.base and listing.path not in self_approval:
            empty = LockFile(
                path=str(Path(listing.path, LOCK_FILE_NAME)), data=b"", providers=(), warnings=(), client=listing.client
            )
            self_approval[listing.path] = _allows_self_approval(finder.load_context(empty))
        trust_changes = self_approval.get(listing.path, False)
        loaded_lock = load_module_lock(
            listing.path, finder, trust_changes=trust_changes, keeps_retired=keeps_retired, cache=cache
        )
        locks[loaded_lock.path] = loaded_lock
        listing_locks.append(loaded_lock)
    for loaded_lock in named_locks:
        locks.setdefault(loaded_lock.path, loaded_lock)
    return LoadedModules(
        listings=listings,
        listing_locks=tuple(listing_locks),
        locks=tuple(locks.values()),
        earlier_calls=EarlierCalls(finder),
        requires_lock=True,
    )


def _allows_self_approval(context: ReviewContext) -> bool:
    """Return whether every base policy accepts entries added by the change under review."""
    unreadable = any(problem.code is ProblemCode.BASE_STANDARDS_UNREADABLE for problem in context.problems)
    return not unreadable and context.policy.lets_changes_approve
