"""Compare installed modules and new module lock entries with their upstream packages."""

from __future__ import annotations

import asyncio
import os
import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from pathlib import Path
from typing import Final, TypeAlias

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.module_audit.lock_store import tree_of
from lockwarden.core.module_audit.trees import PackageTrees, opened_trees
from lockwarden.core.modules.model.comparison import CopyComparison, compared_copy, unknown_copy
from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.lock_changes import FilesOfEntry, LockChangeKind
from lockwarden.core.modules.model.module_lock import LockedModule, differences_of
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.system.safe_open import open_to_read

_Changing: TypeAlias = Callable[[ListedCall, ModuleListing], Awaitable[ListedCall]]


_LONGEST: Final = 1024 * 1024
_COMMIT: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
_REFERENCE: Final = re.compile(r"refs(?:/[0-9A-Za-z_+-][0-9A-Za-z._+-]*)+")
"""Ref names that cannot escape `.git`. Unusual names are not looked up."""


async def compare_copies(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Compare each installed module with its upstream package. The listings must already be resolved."""
    async with opened_trees(options, runtime) as trees:

        async def compare(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            if listed.installed is not InstalledState.INSTALLED:
                return listed
            return replace(listed, comparison=await _comparison(listed, listing, trees))

        return await _each_call(listings, compare)


async def _comparison(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> CopyComparison:
    resolution = listed.resolution
    if not isinstance(resolution, Resolved):
        reason = "the source has not been resolved" if resolution is None else resolution.reason
        return unknown_copy(reason)
    installed = await asyncio.to_thread(tree_of, listed)
    if not isinstance(installed, Mapping):
        return unknown_copy(installed or "the module is not installed")
    package = await trees.fetch(listed, listing, resolution.revision, contents=False)
    if isinstance(package, Unresolved):
        return unknown_copy(package.reason)
    return compared_copy(
        installed,
        package.digests,
        today=resolution.revision,
        installed_revision=_revision_of_copy(listed),
        fixed=listed.classified.pinning is Pinning.IMMUTABLE,
    )


def _revision_of_copy(listed: ListedCall) -> str:
    """Return the revision of a lock entry whose files match the installed copy, or else the commit in `.git`."""
    comparison = listed.held_against
    if (
        comparison is not None
        and comparison.entry is not None
        and comparison.entry.files
        and not (comparison.differences or comparison.open)
    ):
        return comparison.entry.revision
    return installed_commit(Path(listed.package))


async def check_added_entries(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Verify the file hashes of newly added lock entries against the upstream packages.

    Installed copies prove nothing here, because the change under review could supply those too.
    """
    if not any(_added(call) for listing in listings for call in listing.calls):
        return tuple(listings)
    async with opened_trees(options, runtime) as trees:

        async def check(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            entry = _added(listed)
            if entry is None:
                return listed
            if not entry.revision:
                return replace(listed, locked_files=FilesOfEntry.OPEN)
            package = await trees.fetch(listed, listing, entry.revision, contents=False)
            if isinstance(package, Unresolved):
                return replace(listed, locked_files=FilesOfEntry.OPEN)
            matches = not differences_of(package.digests, dict(entry.files))
            return replace(listed, locked_files=FilesOfEntry.TRUE if matches else FilesOfEntry.OTHERS)

        return await _each_call(listings, check)


def _added(listed: ListedCall) -> LockedModule | None:
    """Return the call's newly added lock entry, if it lists files."""
    change = listed.lock_change
    if change is None or change.kind is not LockChangeKind.ADDED or not change.entry.files:
        return None
    return change.entry


async def _each_call(listings: Sequence[ModuleListing], change: _Changing) -> tuple[ModuleListing, ...]:
    """Apply `transform` to the calls concurrently, preserving their order."""
    return tuple(
        [
            replace(listing, calls=tuple(await asyncio.gather(*(change(call, listing) for call in listing.calls))))
            for listing in listings
        ]
    )


def installed_commit(package: Path) -> str:
    """Return the commit checked out in `package`, or an empty string. Blocks.

    This does not prove that the files match the commit. Does not run Git or follow symlinks.
    """
    git_directory = package / ".git"
    if git_directory.is_symlink():
        return ""
    head = _read(git_directory / "HEAD").strip()
    name = head.removeprefix("ref: ")
    if name == head or not _REFERENCE.fullmatch(name) or ".." in name:
        return head if _COMMIT.fullmatch(head) else ""
    commit = _read(git_directory / name).strip()
    if not commit:
        lines = (line.split(" ") for line in _read(git_directory / "packed-refs").splitlines())
        commit = next((parts[0] for parts in lines if parts[1:] == [name]), "")
    return commit if _COMMIT.fullmatch(commit) else ""


def _read(path: Path) -> str:
    try:
        file = open_to_read(path, follow=False)
    except OSError:
        return ""
    try:
        return os.read(file, _LONGEST).decode("utf-8", "replace")
    except OSError:
        return ""
    finally:
        os.close(file)
