"""Compare loaded lock files with HEAD for display, without changing which policy and approvals apply."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.history import find_default_branch
from lockwarden.core.git.revisions import count_commits_since
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.edited_files import EditedFile
from lockwarden.core.workspace.lock_files import LoadedLockFile, load_removed_lock_files, search_lock_files

HEAD: Final = "HEAD"


class BranchAhead(Struct, frozen=True, kw_only=True):
    """The current branch has commits that the default branch lacks."""

    default_branch: str
    commits: int


class PendingCommit(Struct, frozen=True, kw_only=True):
    """The inputs of the commit hook, if all changes in the working tree were staged."""

    has_changes: bool = False
    """Whether an uncommitted change affects an open root or its rules."""
    contexts: Mapping[Path, ReviewContext] = {}
    """The lock files that the hook would check, each with HEAD as its base."""
    unlocked_roots: tuple[FileResult, ...] = ()
    """The roots without a lock file that the hook would reject."""
    staged: tuple[EditedFile, ...] = ()
    """The files whose staged copy differs from both HEAD and the working tree."""
    unopened: int = 0
    """The number of changed lock files outside the review."""


NO_COMMIT: Final = PendingCommit()


def attach_head(file: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    """Add the context that the commit hook would use."""
    if file.lock_file is None:
        return file
    try:
        # The configuration has been compared already, and HEAD does not change that result.
        committed = replace(finder, base=HEAD, configurations=None, judges_commit=True).load_context(file.lock_file)
    except LockwardenError:
        return file  # There is no repository or no commit. The user did not ask for this comparison.
    return replace(file, context=file.context.with_committed(committed, file.lock_file.data))


def load_uncommitted_deletions(
    paths: Sequence[str], files: Sequence[LoadedLockFile], finder: ContextFinder, *, recursive: bool
) -> tuple[LoadedLockFile, ...]:
    """Return the lock files that HEAD has and the working tree lacks. Their problems never decide the result."""
    from lockwarden.core.workspace.removed_lock_files import BaseFiles  # Not needed for the first screen.

    at_head = [replace(file, context=file.context.committed) for file in files if file.context.committed is not None]
    # A named lock file that is missing is listed with an error, which does not say that HEAD has it.
    listed = {file.path for file in files if file.lock_file is not None}
    try:
        base_files = BaseFiles(finder.with_base(HEAD))
        found = search_lock_files(paths, finder, base_files, recursive=recursive).removed
        unlisted = [removed for removed in found if removed.path not in listed]
        loaded = load_removed_lock_files(unlisted, base_files, at_head, finder.second_reader, client=finder.client)
    except LockwardenError:
        return ()
    return tuple(_show_only(file) for file in loaded.values() if file.is_deleted)


def _show_only(file: LoadedLockFile) -> LoadedLockFile:
    change = replace(file.context.change, view_only=True)
    context = replace(file.context, problems=(), proposed_rules=None, committed=file.context, change=change)
    return replace(file, context=context)


def find_branch_ahead(lock_file: Path, finder: ContextFinder) -> BranchAhead | None:
    """Return how far HEAD is ahead of the default branch, or None if it is not or Git cannot say."""
    try:
        repository = finder.find_repository(lock_file)
        if repository is None:
            return None
        default_branch = find_default_branch(repository.git)
        if not default_branch:
            return None
        commits = count_commits_since(repository.git, repository.resolve_commit(default_branch))
    except LockwardenError:
        return None
    if not commits:
        return None
    return BranchAhead(default_branch=default_branch, commits=commits)
