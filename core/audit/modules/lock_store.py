"""Load and update the module lock, and compare installed modules with it."""

import os
from collections.abc import Mapping
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.modules.earlier_calls import EarlierCalls
from lockwarden.core.audit.modules.line_endings import undo_autocrlf
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import (
    LockChangeKind,
    LockChanges,
    LockedFilesStatus,
    diff_module_locks,
    find_merged_entries,
    find_named_release,
    list_overlapping_entries,
)
from lockwarden.core.review.modules.model.module_lock import (
    MAX_BYTES,
    LockComparison,
    LockedModule,
    ModuleLock,
    compare_with_lock_entry,
    find_merge_conflict,
    is_older_format,
    read_module_lock,
)
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.rules.acceptance import is_lockable
from lockwarden.core.sources.cache.unpacked_packages import hash_directory_files
from lockwarden.core.system.project_files import read_project_file, save_project_file
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import ArchiveError, ModuleLockError, SaveError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.paths import find_git_root


class LoadedModuleLock(Struct, frozen=True, kw_only=True):
    """The module lock that applies to a configuration."""

    path: Path
    lock: ModuleLock | None
    """None if the file does not exist."""
    base_revision: str = ""
    """Empty if the lock was read from the working tree."""
    commit: str = ""
    """The commit ID of `base_revision`."""
    changed: bool = False
    """Whether the working tree's lock differs from the base's."""
    changes: LockChanges = {}
    """Entry changes since the base. Empty without a base."""
    retired: frozenset[tuple[str, str]] = frozenset()
    """The keys of the branch's entries that the base has deleted since the branch left it."""

    @property
    def top(self) -> Path:
        """The directory whose roots share this lock."""
        return self.path.parent.parent

    @property
    def is_in_use(self) -> bool:
        """Whether the lock exists, or the change under review creates it."""
        return self.lock is not None or bool(self.changes)


def load_module_lock(
    root_module: str,
    finder: ContextFinder,
    *,
    trust_changes: bool = False,
    keeps_retired: bool = False,
    cache: dict[object, LoadedModuleLock] | None = None,
) -> LoadedModuleLock:
    """Load the module lock from the repository root, or from `root_module` outside a repository. Blocks.

    With a base, the lock at the base's tip applies and the working tree's lock is under review, unless the base policy
    allows `trust_changes`. With `keeps_retired`, so do the entries that the base has deleted since the branch left it,
    for the calls that the branch had then. Raises ModuleLockError if either lock is invalid, GitError or ToolError.
    """
    cache = {} if cache is None else cache
    directory = Path(os.path.realpath(root_module))
    if finder.trusts_working_tree:
        path = (find_git_root(directory) or directory) / MODULE_LOCK
        if path not in cache:
            data = _read_from_disk(path)
            cache[path] = LoadedModuleLock(path=path, lock=None if data is None else read_module_lock(data))
        return cache[path]
    lock_file_path = Path(root_module) / LOCK_FILE_NAME
    baseline = _select_baseline(finder.history.find_baselines(lock_file_path, finder.base))
    key = (baseline.repository.root, baseline.tip.id, baseline.merge_base.id, trust_changes, keeps_retired)
    if key not in cache:
        cache[key] = _load_with_baseline(
            baseline, finder.base, trust_changes=trust_changes, keeps_retired=keeps_retired
        )
    return cache[key]


def has_older_module_lock(top: Path) -> bool:
    """Return whether the module lock in this directory has the format of the releases before 0.3.0. Blocks."""
    try:
        return is_older_format(_read_from_disk(top / MODULE_LOCK) or b"")
    except ModuleLockError:
        return False  # `load_module_lock` reports this error.


def find_module_lock_conflict(top: Path) -> Diagnostic | None:
    """Return the merge conflict of the module lock in this directory, if it has one. Blocks."""
    data = b""
    try:
        data = _read_from_disk(top / MODULE_LOCK) or b""
        read_module_lock(data)
    except ModuleLockError:
        return find_merge_conflict(data)
    return None


def _select_baseline(baselines: tuple[Baseline, ...]) -> Baseline:
    """A commit in a submodule is checked against the submodule's lock, unless that would override the parent's."""
    from lockwarden.core.workspace.baseline.baselines import get_change_baseline

    outermost, changed = baselines[0], get_change_baseline(baselines)
    if changed is not outermost and _read_at_revision(outermost, outermost.tip) is None:
        return changed
    return outermost


def _load_with_baseline(baseline: Baseline, base: str, *, trust_changes: bool, keeps_retired: bool) -> LoadedModuleLock:
    path = baseline.repository.root / MODULE_LOCK
    data = _read_from_disk(path)
    current = ModuleLock() if data is None else read_module_lock(data)
    tip = _read_at_revision(baseline, baseline.tip)
    if baseline.push is not None:
        merged = (_read_at_revision(baseline, commit) for _, commit in baseline.sides if commit.id in baseline.merged)
        for lock in filter(None, merged):
            tip = _inherit_entries(tip or ModuleLock(), lock, current)
    ancestors = [_read_at_revision(baseline, revision) or ModuleLock() for _, revision in baseline.sides]
    retired = [] if tip is None else _list_retired_entries(tip, ancestors[0], current)
    # A branch that is behind still calls the module that the base has upgraded since. Its entry was reviewed too.
    if keeps_retired and tip is not None:
        tip = ModuleLock(data=tip.data, modules=(*tip.modules, *retired))
    changes = diff_module_locks(current, tip=tip or ModuleLock(), ancestors=ancestors, is_trusted=trust_changes)
    # The other side is a merged commit, or the one that a force push replaces.
    # With `from_change`, its entries apply already.
    if len(baseline.sides) > 1 and not trust_changes:
        changes = find_merged_entries(current, ours=tip or ModuleLock()) | changes
    return LoadedModuleLock(
        path=path,
        lock=current if trust_changes else tip,
        base_revision=baseline.describe_revision(baseline.tip),
        commit=baseline.tip.id,
        changed=(b"" if tip is None else tip.data) != (data or b""),
        changes={key: replace(change, base=base) for key, change in changes.items()},
        retired=frozenset((entry.source, entry.version) for entry in retired),
    )


def _list_retired_entries(tip: ModuleLock, merge_base: ModuleLock, current: ModuleLock) -> list[LockedModule]:
    deleted = (entry for entry in merge_base.modules if tip.get_entry(entry.source, entry.version) is None)
    return [entry for entry in deleted if current.get_entry(entry.source, entry.version) is not None]


def _inherit_entries(before: ModuleLock, merged: ModuleLock, current: ModuleLock) -> ModuleLock:
    """Add the entries that a push has taken from a merged commit. They are no relock by its author."""
    if merged.data == current.data:
        return merged
    edited = diff_module_locks(current, tip=merged, ancestors=())
    entries = {(entry.source, entry.version): entry for entry in before.modules}
    for entry in merged.modules:
        key = entry.source, entry.version
        # An entry that only the merged commit has must still catch a relock.
        if key not in edited or key not in entries:
            entries[key] = entry
    return ModuleLock(data=before.data, modules=tuple(entries.values()))


def _read_from_disk(path: Path) -> bytes | None:
    if path.parent.is_symlink():
        problem = Diagnostic(
            message="refusing to read the module lock because its directory is a symlink",
            hint="replace the .lockwarden symlink with a real directory",
        )
        raise ModuleLockError(path=MODULE_LOCK, diagnostics=(problem,))
    return read_project_file(path, name=MODULE_LOCK, limit=MAX_BYTES, error=ModuleLockError)


def _read_at_revision(baseline: Baseline, revision: Commit) -> ModuleLock | None:
    data = baseline.repository.read_regular_file(revision, MODULE_LOCK)
    return (
        None
        if data is None
        else read_module_lock(data, path=f"{MODULE_LOCK} at {baseline.describe_revision(revision)}")
    )


def compare_with_module_lock(
    listing: ModuleListing, loaded: LoadedModuleLock, earlier_calls: EarlierCalls | None
) -> ModuleListing:
    """Compare each lockable call with its lock entry, and attach the change that affects it. Blocks."""
    lock = loaded.lock or ModuleLock()
    trees: dict[str, Mapping[str, str] | str | None] = {}

    def compare(listed: ListedCall) -> ListedCall:
        if not is_lockable(listed):
            return listed
        if listed.package not in trees:
            trees[listed.package] = hash_installed_files(listed)  # thousands of calls can share one directory
        listed, entry = _attach_change(listed, lock, loaded.changes), lock.get_entry(*listed.entry_key)
        # The merge deletes a retired entry, so it covers no call that the branch has added.
        has_retired_entry = listed.entry_key in loaded.retired and listed.lock_change is None
        if has_retired_entry and not (entry and earlier_calls and earlier_calls.includes(listed, listing)):
            listed, entry = replace(listed, is_retired=True), None
        return compare_call(listed, entry, trees[listed.package])

    return replace(listing, calls=tuple(map(compare, listing.calls)))


def _attach_change(listed: ListedCall, lock: ModuleLock, changes: LockChanges) -> ListedCall:
    """A new constraint is only another spelling if it selects a release that the base locks."""
    change, resolution = changes.get(listed.entry_key), listed.resolution
    # The TUI compares a call again after the module lock has changed.
    listed = replace(listed, lock_change=change, overlapping_entries=(), is_upgrade_unknown=False, is_retired=False)
    if change is None or change.before is not None or not isinstance(resolution, Resolved):
        return listed
    if lock.get_entry(*listed.entry_key) is not None:
        return listed  # The entry only gains its file hashes.
    named = find_named_release(lock, listed.call.source, resolution.version)
    if named is not None and named.revision not in {"", change.entry.revision}:
        return replace(listed, lock_change=replace(change, kind=LockChangeKind.RELOCKED, before=named))
    # Only the registry knows which release the entry of a range locks. `upgrades.py` asks it.
    overlapping = list_overlapping_entries(lock, listed.call.source, resolution.version, resolution.revision)
    return replace(listed, overlapping_entries=tuple(overlapping))


def compare_call(
    listed: ListedCall, entry: LockedModule | None, installed: Mapping[str, str] | str | None
) -> ListedCall:
    """Compare the result of `hash_installed_files` with the call's entry, or with the one that replaces it. Blocks."""
    new_entry = listed.new_entry
    locked_files = LockedFilesStatus.NONE
    if new_entry is not None and new_entry.files:
        locked_files = LockedFilesStatus.UNCHECKED
    if new_entry is not None and listed.upgrade:
        entry = new_entry
    # An added entry does not count as locked until it is merged, but the installed files must already match it.
    comparison = _compare_installed_files(listed, entry or new_entry, installed)
    return replace(listed, lock_comparison=replace(comparison, entry=entry), locked_files=locked_files)


def _compare_installed_files(
    listed: ListedCall, entry: LockedModule | None, installed: Mapping[str, str] | str | None
) -> LockComparison:
    if entry is not None and isinstance(installed, Mapping):
        installed = undo_autocrlf(listed.package, installed, dict(entry.files), entry.revision)
    return compare_with_lock_entry(entry, installed)


def hash_installed_files(listed: ListedCall) -> Mapping[str, str] | str | None:
    """Return SHA-256 digests by path, None if the module is not installed, or an error message. Blocks."""
    if listed.installed is not InstalledState.INSTALLED:
        return None
    try:
        digests = hash_directory_files(Path(listed.package), exclude=".git")
    except ArchiveError as error:
        return error.message
    try:
        return {name.decode(): digest.hex() for name, digest in digests}
    except UnicodeDecodeError:
        return "a file name in the module is not valid UTF-8"


def save_module_lock(loaded_lock: LoadedModuleLock, data: bytes) -> None:
    """Write the module lock. Raises FileChangedError if it changed after loading, or SaveError."""
    directory = loaded_lock.path.parent
    try:
        directory.mkdir(exist_ok=True)
    except OSError as error:
        raise SaveError(
            f"cannot create directory {directory}: {error.strerror}",
            hint=f"check that {directory.parent} is writable and has no file named {directory.name}",
        ) from error
    save_project_file(loaded_lock.path, data, expected=None if loaded_lock.lock is None else loaded_lock.lock.data)
