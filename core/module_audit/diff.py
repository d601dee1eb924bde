"""Diff locked module packages against the packages that their sources now resolve to."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.module_audit.fetch.trees import tree_in
from lockwarden.core.modules.model.listing import DiffedCall, ListedCall, ModuleListing
from lockwarden.core.modules.model.module_lock import LockedModule, differences_of
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.package_diff import PackageFile, PackageTree, package_diff
from lockwarden.core.values.errors import ArchiveError

if TYPE_CHECKING:
    from lockwarden.core.module_audit.trees import PackageTrees


async def diff_packages(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[DiffedCall, ...]:
    """Diff the locked and current package of each source whose revision changed.

    The listings must be resolved and compared with the module lock (the base's, if there is a base). If the locked
    revision is unavailable, fall back to a matching installed copy, then to the locked digests.
    """
    from lockwarden.core.module_audit.trees import opened_trees  # lazy: imports the network stack

    changed_calls = {
        (call.call.source, call.call.version): (call, listing)
        for listing in listings
        for call in listing.calls
        if accepted_of(call) is not None
    }
    async with opened_trees(options, runtime) as trees:
        return tuple([await diffed(listed, listing, trees) for listed, listing in changed_calls.values()])


def accepted_of(listed: ListedCall) -> LockedModule | None:
    """Return the call's lock entry if the source now resolves to a different revision."""
    resolution, comparison, change = listed.resolution, listed.held_against, listed.lock_change
    entry = None if comparison is None else comparison.entry
    if entry is None and change is not None:
        entry = change.before
    if not isinstance(resolution, Resolved) or entry is None or entry.revision in {"", resolution.revision}:
        return None
    return entry


async def diffed(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> DiffedCall:
    """Diff a call's locked and current package. Requires an entry from `get_outdated_entry`."""
    entry, resolution = accepted_of(listed), listed.resolution
    assert entry is not None  # noqa: S101 - checked by the caller
    assert isinstance(resolution, Resolved)  # noqa: S101
    after = await trees.fetch(listed, listing, resolution.revision, contents=True)
    if isinstance(after, Unresolved):
        return DiffedCall(listed=listed, diff=after)
    before = await trees.fetch(listed, listing, entry.revision, contents=True)
    if isinstance(before, Unresolved) and entry.files:
        before = await asyncio.to_thread(_without_package, listed, entry)
    return DiffedCall(listed=listed, diff=before if isinstance(before, Unresolved) else package_diff(before, after))


def _without_package(listed: ListedCall, entry: LockedModule) -> PackageTree:
    """Reconstruct an unavailable package from its lock entry and installed copy."""
    digests = {path: PackageFile(digest=digest) for path, digest in entry.files}
    try:
        installed = tree_in(Path(listed.package), name=f"{entry.revision}, as installed") if listed.package else None
    except ArchiveError:
        installed = None
    if installed is not None and not differences_of(dict(entry.files), installed.digests):
        return PackageTree(name=installed.name, files={**digests, **installed.files})
    return PackageTree(name=f"{entry.revision}, digests only", files=digests)
