"""Holds what is installed, and what a change locks, against the packages of their sources."""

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
"""Names that are no way out of the folder; a rarer one is not looked up."""


async def compare_copies(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """The same listings, resolved ones, in which every installed copy is held against the package of its source."""
    async with opened_trees(options, runtime) as trees:

        async def compared(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            if listed.installed is not InstalledState.INSTALLED:
                return listed
            return replace(listed, comparison=await _comparison(listed, listing, trees))

        return await _each_call(listings, compared)


async def _comparison(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> CopyComparison:
    today = listed.resolution
    if not isinstance(today, Resolved):
        reason = "what its source means today is not known" if today is None else today.reason
        return unknown_copy(reason)
    installed = await asyncio.to_thread(tree_of, listed)
    if not isinstance(installed, Mapping):
        return unknown_copy(installed or "nothing is installed")
    package = await trees.fetch(listed, listing, today.revision, contents=False)
    if isinstance(package, Unresolved):
        return unknown_copy(package.reason)
    return compared_copy(
        installed,
        package.digests,
        today=today.revision,
        installed_revision=_revision_of_copy(listed),
        fixed=listed.classified.pinning is Pinning.IMMUTABLE,
    )


def _revision_of_copy(listed: ListedCall) -> str:
    """The revision that an installed copy is known to be of: by a lock that has just its files, or its `.git`."""
    held = listed.held_against
    if held is not None and held.entry is not None and held.entry.files and not (held.differences or held.open):
        return held.entry.revision
    return installed_commit(Path(listed.package))


async def check_added_entries(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """The same listings, in which the files of every entry that the change adds are held against its package.

    What is installed proves nothing here: the change can bring that as well.
    """
    if not any(_added(call) for listing in listings for call in listing.calls):
        return tuple(listings)
    async with opened_trees(options, runtime) as trees:

        async def checked(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            entry = _added(listed)
            if entry is None:
                return listed
            if not entry.revision:
                return replace(listed, locked_files=FilesOfEntry.OPEN)
            package = await trees.fetch(listed, listing, entry.revision, contents=False)
            if isinstance(package, Unresolved):
                return replace(listed, locked_files=FilesOfEntry.OPEN)
            true = not differences_of(package.digests, dict(entry.files))
            return replace(listed, locked_files=FilesOfEntry.TRUE if true else FilesOfEntry.OTHERS)

        return await _each_call(listings, checked)


def _added(listed: ListedCall) -> LockedModule | None:
    """The entry with files that the change adds for a call."""
    change = listed.lock_change
    if change is None or change.kind is not LockChangeKind.ADDED or not change.entry.files:
        return None
    return change.entry


async def _each_call(listings: Sequence[ModuleListing], change: _Changing) -> tuple[ModuleListing, ...]:
    """The listings with every call as `change` has it; several at a time, in their order."""
    return tuple(
        [
            replace(listing, calls=tuple(await asyncio.gather(*(change(call, listing) for call in listing.calls))))
            for listing in listings
        ]
    )


def installed_commit(package: Path) -> str:
    """The commit that is checked out in a package's folder; empty where nothing says so.

    It is a claim of whoever wrote the folder: what its files are, only their digests tell. It runs nothing, and follows
    no link. It blocks.
    """
    folder = package / ".git"
    if folder.is_symlink():
        return ""
    head = _read(folder / "HEAD").strip()
    name = head.removeprefix("ref: ")
    if name == head or not _REFERENCE.fullmatch(name) or ".." in name:
        return head if _COMMIT.fullmatch(head) else ""
    found = _read(folder / name).strip()
    if not found:
        lines = (line.split(" ") for line in _read(folder / "packed-refs").splitlines())
        found = next((parts[0] for parts in lines if parts[1:] == [name]), "")
    return found if _COMMIT.fullmatch(found) else ""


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
