"""Load and update the module lock, and compare installed modules with it."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from datetime import datetime
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.cache.unpacked_packages import digests_of_folder
from lockwarden.core.git.identity import identity
from lockwarden.core.git.model import Commit
from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.lock_changes import FilesOfEntry, LockChangeKind, LockChanges, changes_of_lock
from lockwarden.core.modules.model.module_lock import (
    MAX_BYTES,
    MODULE_LOCK,
    LockedModule,
    ModuleLock,
    held_against_entry,
    read_module_lock,
    with_modules,
)
from lockwarden.core.modules.model.resolution import Resolved
from lockwarden.core.modules.rules.acceptance import is_lockable, why_not_locked
from lockwarden.core.system.project_files import read_own_file, save_own_file
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import ArchiveError, ModuleLockError, SaveError
from lockwarden.core.workspace.baseline.baselines import Ground
from lockwarden.core.workspace.context_finder import StandardsFinder

NOBODY = "unknown"


class FoundLock(Struct, frozen=True, kw_only=True):
    """The module lock that applies to a configuration."""

    path: Path
    lock: ModuleLock | None
    """None if the file does not exist."""
    at_base: str = ""
    """Empty if the lock was read from the working tree."""
    commit: str = ""
    """The commit ID of `base_revision`."""
    changed: bool = False
    """Whether the working tree's lock differs from the base's."""
    changes: LockChanges = {}
    """Entry changes since the base. Empty without a base."""


def find_lock_in(
    named: str,
    finder: StandardsFinder,
    *,
    base: str = "",
    counts: bool = False,
    known: dict[object, FoundLock] | None = None,
) -> FoundLock:
    """Load the module lock from the repository root, or from `root_module` outside a repository. Blocks.

    With a base, the lock at the base's tip applies and the working tree's lock is under review, unless the base policy
    allows `trust_changes`. Raises ModuleLockError if either lock is invalid, GitError or ToolError.
    """
    known = {} if known is None else known
    directory = Path(os.path.realpath(named))
    if not base:
        path = (folder_with_git(directory) or directory) / MODULE_LOCK
        if path not in known:
            data = _on_disk(path)
            known[path] = FoundLock(path=path, lock=None if data is None else read_module_lock(data))
        return known[path]
    lock_file_path = Path(named) / LOCK_FILE_NAME
    repository = finder.repository(lock_file_path, needed=True)
    assert repository is not None  # noqa: S101 - the lookup raises otherwise
    baseline = finder.grounds(lock_file_path, repository, base)[0]
    key = (baseline.repository.root, baseline.tip.id, baseline.left.id, counts)
    if key not in known:
        known[key] = _found_in(baseline, counts=counts)
    return known[key]


def _found_in(ground: Ground, *, counts: bool) -> FoundLock:
    path = ground.repository.root / MODULE_LOCK
    data = _on_disk(path)
    current = ModuleLock() if data is None else read_module_lock(data)
    tip = _at(ground, ground.tip)
    ancestors = [_at(ground, revision) or ModuleLock() for _, revision in ground.sides]
    changes = changes_of_lock(current, tip=tip or ModuleLock(), left=ancestors, counts=counts)
    return FoundLock(
        path=path,
        lock=current if counts else tip,
        at_base=ground.called(ground.tip),
        commit=ground.tip.id,
        changed=(b"" if tip is None else tip.data) != (data or b""),
        changes=changes,
    )


def _on_disk(path: Path) -> bytes | None:
    if path.parent.is_symlink():
        problem = Diagnostic(
            message="the parent directory is a symlink", hint="replace the symlink with a real directory"
        )
        raise ModuleLockError(path=MODULE_LOCK, diagnostics=(problem,))
    return read_own_file(path, name=MODULE_LOCK, limit=MAX_BYTES, error=ModuleLockError)


def _at(ground: Ground, revision: Commit) -> ModuleLock | None:
    data = ground.repository.plain_file(revision, MODULE_LOCK)
    return None if data is None else read_module_lock(data, path=f"{MODULE_LOCK} at {ground.called(revision)}")


def compared(listing: ModuleListing, lock: ModuleLock, changes: LockChanges | None = None) -> ModuleListing:
    """Compare each lockable call with its lock entry, and attach any of `changes` that affects it. Blocks."""
    trees: dict[str, Mapping[str, str] | str | None] = {}
    return replace(listing, calls=tuple(_compared(call, lock, changes or {}, trees) for call in listing.calls))


def _compared(
    listed: ListedCall, lock: ModuleLock, changes: LockChanges, trees: dict[str, Mapping[str, str] | str | None]
) -> ListedCall:
    if not is_lockable(listed):
        return listed
    key = (listed.call.source, listed.call.version)
    if listed.package not in trees:
        trees[listed.package] = tree_of(listed)  # thousands of calls can share one directory
    change = changes.get(key)
    added = change is not None and change.kind is LockChangeKind.ADDED and change.entry.files
    return replace(
        listed,
        held_against=held_against_entry(lock.of(*key), trees[listed.package]),
        lock_change=change,
        locked_files=FilesOfEntry.OPEN if added else FilesOfEntry.NONE,
    )


def tree_of(listed: ListedCall) -> Mapping[str, str] | str | None:
    """Return SHA-256 digests by path, None if the module is not installed, or an error message. Blocks."""
    if listed.installed is not InstalledState.INSTALLED:
        return None
    try:
        digests = digests_of_folder(Path(listed.package), without=".git")
    except ArchiveError as error:
        return error.message
    try:
        return {name.decode(): digest.hex() for name, digest in digests}
    except UnicodeDecodeError:
        return "a file name is not valid UTF-8"


class Locking(Struct, frozen=True, kw_only=True):
    """The entries added to a module lock, and the calls skipped with their reasons."""

    added: tuple[LockedModule, ...]
    left_out: tuple[tuple[ListedCall, str], ...]


def lock_modules(
    listings: Sequence[ModuleListing], found: FoundLock, *, environ: Mapping[str, str], now: datetime
) -> Locking:
    """Add an entry for each unlocked source, preserving existing entries. Blocks.

    Raises SaveError, FileChangedError or OwnFileEditError.
    """
    lock = found.lock or ModuleLock()
    author = identity(found.path.parent.parent, environ) or NOBODY
    added: dict[tuple[str, str], LockedModule] = {}
    skipped: list[tuple[ListedCall, str]] = []
    for listed in (call for listing in listings for call in listing.calls if is_lockable(call)):
        key = (listed.call.source, listed.call.version)
        if lock.of(*key) is not None or key in added:
            continue
        tree = tree_of(listed)
        revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
        reason = why_not_locked(listed, tree, revision)
        if reason:
            skipped.append((listed, reason))
            continue
        files = tuple(sorted(tree.items())) if isinstance(tree, Mapping) else ()
        added[key] = LockedModule(source=key[0], version=key[1], revision=revision, files=files, by=author, at=now)
    if added:
        save_lock(found, with_modules(lock, added.values()))
    return Locking(added=tuple(added.values()), left_out=tuple(skipped))


def save_lock(found: FoundLock, data: bytes) -> None:
    """Write the module lock. Raises FileChangedError if it changed after loading, or SaveError."""
    directory = found.path.parent
    try:
        directory.mkdir(exist_ok=True)
    except OSError as error:
        raise SaveError(
            f"cannot create directory {directory}: {error.strerror}",
            hint="check the permissions, and that no file has this name",
        ) from error
    save_own_file(found.path, data, expected=None if found.lock is None else found.lock.data)
