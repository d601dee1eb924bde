"""Diff locked module packages against the packages that their sources now resolve to."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.audit.packages.directory_trees import read_package_tree
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.contents.package_diff import PackageFile, PackageTree
from lockwarden.core.review.contents.package_diff import diff_packages as diff_package_trees
from lockwarden.core.review.modules.model.listing import DiffedCall, ListedCall, ModuleListing
from lockwarden.core.review.modules.model.module_lock import LockedModule, describe_file_differences
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.values.errors import ArchiveError

if TYPE_CHECKING:
    from lockwarden.core.audit.modules.trees import PackageTrees


async def diff_packages(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[DiffedCall, ...]:
    """Diff the locked and current package of each source whose revision changed.

    The listings must be resolved and compared with the module lock (the base's, if there is a base). If the locked
    revision is unavailable, fall back to a matching installed copy, then to the locked digests.
    """
    from lockwarden.core.audit.modules.trees import open_package_trees  # lazy: imports the network stack

    changed_calls = {
        (call.call.source, call.call.version): (call, listing)
        for listing in listings
        for call in listing.calls
        if get_outdated_entry(call) is not None
    }
    async with open_package_trees(options, runtime) as trees:
        return tuple([await diff_call(listed, listing, trees) for listed, listing in changed_calls.values()])


def get_outdated_entry(listed: ListedCall) -> LockedModule | None:
    """Return the call's lock entry if the source now resolves to a different revision."""
    resolution, comparison, change = listed.resolution, listed.lock_comparison, listed.lock_change
    entry = None if comparison is None else comparison.entry
    if entry is None and change is not None:
        entry = change.before
    if not isinstance(resolution, Resolved) or entry is None or entry.revision in {"", resolution.revision}:
        return None
    return entry


async def diff_call(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> DiffedCall:
    """Diff a call's locked and current package. Requires an entry from `get_outdated_entry`."""
    entry, resolution = get_outdated_entry(listed), listed.resolution
    assert entry is not None  # noqa: S101 - checked by the caller
    assert isinstance(resolution, Resolved)  # noqa: S101
    after = await trees.fetch(listed, listing, resolution.revision, contents=True)
    if isinstance(after, Unresolved):
        return DiffedCall(listed=listed, diff=after)
    before = await trees.fetch(listed, listing, entry.revision, contents=True)
    if isinstance(before, Unresolved) and entry.files:
        before = await asyncio.to_thread(_reconstruct_tree, listed, entry)
    return DiffedCall(
        listed=listed, diff=before if isinstance(before, Unresolved) else diff_package_trees(before, after)
    )


def _reconstruct_tree(listed: ListedCall, entry: LockedModule) -> PackageTree:
    """Reconstruct an unavailable package from its lock entry and installed copy."""
    digests = {path: PackageFile(digest=digest) for path, digest in entry.files}
    try:
        installed = (
            read_package_tree(Path(listed.package), name=f"{entry.revision}, as installed") if listed.package else None
        )
    except ArchiveError:
        installed = None
    if installed is not None and not describe_file_differences(dict(entry.files), installed.digests):
        return PackageTree(name=installed.name, files={**digests, **installed.files})
    return PackageTree(name=f"{entry.revision}, by its digests", files=digests)  # also a JSON value
