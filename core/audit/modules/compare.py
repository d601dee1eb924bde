"""Compare installed modules and new module lock entries with their upstream packages.

Packages are downloaded without Git hooks, filters or submodules. Special files and path traversal are rejected. As in
Terraform and OpenTofu, symlinks in a tar become empty files.
"""

import asyncio
import os
import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.line_endings import undo_autocrlf
from lockwarden.core.audit.modules.lock_store import hash_installed_files
from lockwarden.core.audit.modules.trees import PackageTrees, open_package_trees
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.comparison import CopyComparison, compare_installed_copy, skip_comparison
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import (
    LockComparison,
    LockedModule,
    compare_files,
    describe_file_differences,
)
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.git.repository import open_repository

type _CallTransform = Callable[[ListedCall, ModuleListing], Awaitable[ListedCall]]


_MAX_REF_FILE_BYTES: Final = 1024 * 1024
_COMMIT: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
_REFTABLE_HEAD: Final = "ref: refs/heads/.invalid"
"""Git writes this placeholder if the real refs are in a binary table."""
_REFERENCE: Final = re.compile(r"refs(?:/[0-9A-Za-z_+-][0-9A-Za-z._+-]*)+")
"""Ref names that cannot escape `.git`. Unusual names are not looked up."""


async def compare_copies(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Compare each installed module with its upstream package. The listings must already be resolved."""
    async with open_package_trees(options, runtime) as trees:

        async def compare(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            if listed.installed is not InstalledState.INSTALLED:
                return listed
            return replace(listed, comparison=await _compare_copy(listed, listing, trees))

        return await _map_calls(listings, compare)


async def _compare_copy(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> CopyComparison:
    resolution = listed.resolution
    if not isinstance(resolution, Resolved):
        reason = (
            "the module's source has not been queried, so there is nothing to compare with"
            if resolution is None
            else resolution.reason
        )
        return skip_comparison(reason)
    installed = await asyncio.to_thread(hash_installed_files, listed)
    if not isinstance(installed, Mapping):
        return skip_comparison(installed or "the module is not installed")
    package = await trees.fetch(listed, listing, resolution.revision, contents=False)
    if isinstance(package, Unresolved):
        return skip_comparison(package.reason)
    installed = await asyncio.to_thread(undo_autocrlf, listed.package, installed, package.digests, resolution.revision)
    return compare_installed_copy(
        installed,
        package.digests,
        current_revision=resolution.revision,
        installed_revision=await asyncio.to_thread(_find_installed_revision, listed, trees.environ),
        is_immutable=listed.classification.pinning is Pinning.IMMUTABLE,
    )


def _find_installed_revision(listed: ListedCall, environ: Mapping[str, str]) -> str:
    """Return the revision of a lock entry whose files match the installed copy, or else the commit in `.git`."""
    comparison = listed.lock_comparison
    if (
        comparison is not None
        and comparison.entry is not None
        and comparison.entry.files
        and not (comparison.differences or comparison.unchecked_reason)
    ):
        return comparison.entry.revision
    return read_installed_commit(Path(listed.package), environ)


async def check_added_entries(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Verify the file hashes of newly added lock entries against the upstream packages.

    Installed copies prove nothing here, because the change under review could supply those too.
    """
    if not any(_get_added_entry(call) for listing in listings for call in listing.calls):
        return tuple(listings)
    async with open_package_trees(options, runtime) as trees:

        async def check(listed: ListedCall, listing: ModuleListing) -> ListedCall:
            entry = _get_added_entry(listed)
            if entry is None:
                return listed
            if not entry.revision:
                return replace(listed, locked_files=LockedFilesStatus.UNCHECKED)
            package = await trees.fetch(listed, listing, entry.revision, contents=False)
            if isinstance(package, Unresolved) and package.unsupported:
                return replace(listed, locked_files=LockedFilesStatus.UNSUPPORTED)
            if isinstance(package, Unresolved):
                return replace(listed, locked_files=LockedFilesStatus.UNCHECKED)
            matches = not describe_file_differences(package.digests, dict(entry.files))
            return replace(listed, locked_files=LockedFilesStatus.MATCH if matches else LockedFilesStatus.MISMATCH)

        return await _map_calls(listings, check)


def _get_added_entry(listed: ListedCall) -> LockedModule | None:
    """Return the call's newly added lock entry, if it lists files."""
    entry = listed.new_entry
    return entry if entry is not None and entry.files else None


async def verify_unlocked_files(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Compare the installed files that a lock entry does not list with the package of the locked revision."""
    if not any(_is_unmatched(call.lock_comparison) for listing in listings for call in listing.calls):
        return tuple(listings)
    async with open_package_trees(options, runtime) as trees:
        return await _map_calls(listings, partial(_verify_unlocked_files, trees))


def _is_unmatched(comparison: LockComparison | None) -> bool:
    return comparison is not None and bool(comparison.differences or comparison.unchecked_reason)


async def _verify_unlocked_files(trees: PackageTrees, listed: ListedCall, listing: ModuleListing) -> ListedCall:
    comparison = listed.lock_comparison
    if comparison is None or not _is_unmatched(comparison):
        return listed
    entry = comparison.entry or listed.new_entry
    assert entry is not None  # noqa: S101 - files can differ only from an entry
    installed = await asyncio.to_thread(hash_installed_files, listed)
    if not isinstance(installed, Mapping):
        return listed
    installed = await asyncio.to_thread(undo_autocrlf, listed.package, installed, dict(entry.files), entry.revision)
    if entry.files and describe_file_differences(installed, dict(entry.files)):
        return listed  # More than the dotfiles differs.
    package = await trees.fetch(listed, listing, entry.revision, contents=False)
    if isinstance(package, Unresolved):
        return listed
    installed = await asyncio.to_thread(undo_autocrlf, listed.package, installed, package.digests, entry.revision)

    # 1. The entry has only a revision, which determines the files.
    if not entry.files:
        return replace(listed, lock_comparison=compare_files(comparison.entry, package.digests, installed))

    # 2. The entry was recorded from the client's second copy of the package, which lacks the dotfiles.
    if package.digests == installed:
        return replace(listed, lock_comparison=LockComparison(entry=comparison.entry))
    return listed


async def _map_calls(listings: Sequence[ModuleListing], transform: _CallTransform) -> tuple[ModuleListing, ...]:
    """Apply `transform` to the calls concurrently, preserving their order."""
    return tuple(
        [
            replace(listing, calls=tuple(await asyncio.gather(*(transform(call, listing) for call in listing.calls))))
            for listing in listings
        ]
    )


def read_installed_commit(package: Path, environ: Mapping[str, str]) -> str:
    """Return the commit checked out in `package`, or an empty string. Blocks.

    This does not prove that the files match the commit. Runs Git only for a reftable, and follows no symlink
    otherwise.
    """
    git_directory = package / ".git"
    if git_directory.is_symlink():
        return ""
    head = _read(git_directory / "HEAD").strip()
    if head == _REFTABLE_HEAD:
        return _read_reftable_head(package, environ)
    name = head.removeprefix("ref: ")
    if name == head or not _REFERENCE.fullmatch(name) or ".." in name:
        return head if _COMMIT.fullmatch(head) else ""
    commit = _read(git_directory / name).strip()
    if not commit:
        lines = (line.split(" ") for line in _read(git_directory / "packed-refs").split("\n"))
        commit = next((parts[0] for parts in lines if parts[1:] == [name]), "")
    return commit if _COMMIT.fullmatch(commit) else ""


def _read_reftable_head(package: Path, environ: Mapping[str, str]) -> str:
    try:
        # If `.git` is invalid, Git finds the user's own repository above it. `open_repository` rejects that.
        return open_repository(package.resolve(), environ).resolve_commit("HEAD").id
    except GitError, ToolError:
        return ""


def _read(path: Path) -> str:
    try:
        file = open_to_read(path, follow=False)
    except OSError:
        return ""
    try:
        return os.read(file, _MAX_REF_FILE_BYTES).decode("utf-8", "replace")
    except OSError:
        return ""
    finally:
        os.close(file)
