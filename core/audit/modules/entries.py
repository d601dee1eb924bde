"""Build module lock entries whose files belong to their revision."""

import asyncio
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.audit.modules.compare import read_installed_commit
from lockwarden.core.audit.modules.line_endings import undo_autocrlf
from lockwarden.core.audit.modules.lock_store import LoadedModuleLock, hash_installed_files
from lockwarden.core.audit.modules.other_roots import find_reviewed_copies
from lockwarden.core.audit.modules.trees import PackageTrees, open_package_trees
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import identify_module_source
from lockwarden.core.review.modules.model.module_lock import MAX_FILES, LockedModule, describe_file_differences
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.acceptance import TOO_MANY_FILES, find_lock_blocker
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.identity import read_git_identity

_UNKNOWN_AUTHOR: Final = "unknown"


class NewEntries(Struct, frozen=True, kw_only=True):
    """Entries for a module lock, and the calls skipped with their reasons."""

    entries: tuple[LockedModule, ...]
    skipped: tuple[tuple[ListedCall, str], ...]
    unhashed: tuple[tuple[ListedCall, str], ...]
    """The calls whose package could not be downloaded, so that only the revision is locked."""
    oversized: tuple[ListedCall, ...]
    """The calls whose package has so many files that only the revision is locked."""


async def build_lock_entries(
    calls: Sequence[tuple[ListedCall, ModuleListing]],
    lock: LoadedModuleLock,
    finder: ContextFinder,
    options: AuditOptions,
    runtime: Runtime,
) -> NewEntries:
    """Build one entry per source. A source that is installed anywhere is only locked from an installed copy."""
    author = await asyncio.to_thread(read_git_identity, lock.top, runtime.environ) or _UNKNOWN_AUTHOR
    other_copies = await asyncio.to_thread(find_reviewed_copies, calls, lock, finder)
    calls = [*calls, *other_copies]
    installed = {listed.entry_key for listed, _ in calls if listed.package}
    entries: dict[tuple[str, str], LockedModule] = {}
    skipped: list[tuple[ListedCall, str]] = []
    unhashed: list[tuple[ListedCall, str]] = []
    oversized: list[ListedCall] = []
    async with open_package_trees(options, runtime) as trees:
        # Download concurrently. `trees` caches the results for the loop below.
        await asyncio.gather(*(_prefetch(listed, listing, trees) for listed, listing in calls))
        for listed, listing in calls:
            key = listed.entry_key
            if key in entries or (key in installed and not listed.package):
                continue
            revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
            files = await _select_files(listed, listing, revision, trees)
            if isinstance(files, str):
                skipped.append((listed, files))
                continue
            if isinstance(files, Unresolved):
                unhashed.append((listed, files.reason))
                files = {}
            elif len(files) > MAX_FILES:
                oversized.append(listed)
                files = {}
            entries[key] = LockedModule(
                source=key[0],
                version=key[1],
                revision=revision,
                files=tuple(sorted(files.items())),
                by=author,
                at=runtime.now(),
            )
    # Once a copy has matched upstream, an outdated one in a root that is not selected must not fail the run.
    superseded = {listed for listed, _ in other_copies if listed.entry_key in entries}
    skipped = [(listed, reason) for listed, reason in skipped if listed not in superseded]
    return NewEntries(
        entries=tuple(entries.values()), skipped=tuple(skipped), unhashed=tuple(unhashed), oversized=tuple(oversized)
    )


async def _prefetch(listed: ListedCall, listing: ModuleListing, trees: PackageTrees) -> None:
    if isinstance(listed.resolution, Resolved) and not listed.call.is_terragrunt:
        await trees.fetch(listed, listing, listed.resolution.revision, contents=False)


async def _select_files(
    listed: ListedCall, listing: ModuleListing, revision: str, trees: PackageTrees
) -> Mapping[str, str] | str | Unresolved:
    """Return the file digests to record, the reason that the call cannot be locked, or a lasting download failure."""
    installed = await asyncio.to_thread(hash_installed_files, listed)
    if reason := find_lock_blocker(listed, installed, revision):
        return reason
    # `--lock` never completes an entry, so one without a revision would miss a moved tag for ever.
    if isinstance(listed.resolution, Unresolved) and listed.resolution.is_failed_request:
        return _describe_outage(listed.resolution)
    if not isinstance(installed, Mapping):
        return await _fetch_upstream_files(listed, listing, revision, trees)
    comparison = listed.lock_comparison
    if comparison and comparison.differences and comparison.entry and comparison.entry.revision == revision:
        # The user is accepting local edits in the TUI. A revision alone cannot record those.
        if len(installed) > MAX_FILES:
            return TOO_MANY_FILES
        return installed
    package = await trees.fetch(listed, listing, revision, contents=False)
    if isinstance(package, Unresolved):
        if _is_unavailable(package):
            return _describe_outage(package)
        files, commit = await asyncio.to_thread(_find_first_copy, listed, listing, installed, trees.environ)
        if revision in {"", commit} or listed.classification.pinning is Pinning.IMMUTABLE:
            return files
        return f"cannot confirm that the installed module files come from revision {revision}: {package.reason}"
    installed = await asyncio.to_thread(undo_autocrlf, listed.package, installed, package.digests, revision)
    if differences := describe_file_differences(package.digests, installed):
        return (
            f"the installed files differ from the current upstream module ({'; '.join(differences)}). Run "
            f"`{listing.client.command} get -update` and review the module again"
        )
    return package.digests


async def _fetch_upstream_files(
    listed: ListedCall, listing: ModuleListing, revision: str, trees: PackageTrees
) -> Mapping[str, str] | str | Unresolved:
    """Return the digests of the files that `init` will install. Failures are as for `_select_files`."""
    if listed.call.is_terragrunt:
        return {}  # Terragrunt's copies are never compared with the module lock.
    package = await trees.fetch(listed, listing, revision, contents=False)
    if isinstance(package, Unresolved) and _is_unavailable(package):
        return _describe_outage(package)

    # Waiting does not help a package with submodules or too many files. Its revision still detects a moved tag.
    if isinstance(package, Unresolved):
        return package
    return package.digests


def _is_unavailable(failure: Unresolved) -> bool:
    """A maintenance page counts as an outage. If its digest were locked, the real archive would look changed."""
    return failure.is_outage or failure.is_not_archive


def _describe_outage(failure: Unresolved) -> str:
    return f"{failure.reason}. Lock the module when its source is available"


def _find_first_copy(
    listed: ListedCall, listing: ModuleListing, installed: Mapping[str, str], environ: Mapping[str, str]
) -> tuple[Mapping[str, str], str]:
    """Return the files and commit of the copy that `init` downloaded. Later copies lack dotfiles and `.git`."""
    identity = identify_module_source(listed.call.source, listed.call.version)
    copies = [(installed, "")]
    for other in listing.calls:
        if other.package and identify_module_source(other.call.source, other.call.version) == identity:
            files = hash_installed_files(other)
            if isinstance(files, Mapping) and not describe_file_differences(files, installed):
                copies.append((files, read_installed_commit(Path(other.package), environ)))
    return max(copies, key=lambda copy: (len(copy[0]), copy[1]))
