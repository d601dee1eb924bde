"""Load what the commit hook would check, so that the TUI can give the hook's answer."""

import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import chain
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.loading import LoadedState, mark_other_registries, may_change_result
from lockwarden.core.git.changes import ChangedPaths
from lockwarden.core.git.listing import ListedFile
from lockwarden.core.git.paths import resolve_parent
from lockwarden.core.git.repository import Repository
from lockwarden.core.lockfile.names import is_lock_file_name
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.core.workspace.affected_roots import AffectedRoots
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.roots import resolve_path
from lockwarden.core.workspace.staged_files import find_staged_copies, list_index
from lockwarden.core.workspace.uncommitted import PendingCommit
from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots


def describe_commit(state: LoadedState, finder: ContextFinder) -> PendingCommit:
    """`state` comes from `describe_change`. If Git cannot compare with HEAD, the commit gets no verdict."""
    paths = [Path(file.path) for file in (*state.files, *state.uncommitted_deletions)]
    paths += (Path(root.path) for root in state.unlocked_roots)
    commit = PendingCommit()
    with suppress(LockwardenError):
        repositories = {found.root: found for found in map(finder.find_repository, paths) if found is not None}
        indexes = [(repository, list_index(repository)) for repository in repositories.values()]
        staged = (find_staged_copies(repository, index, finder.directory) for repository, index in indexes)
        commit = PendingCommit(staged=tuple(chain.from_iterable(staged)))

        # With another base, the user asks about the pull request and not about the next commit.
        if repositories and finder.base in {"", HEAD}:
            unopened = sum(_count_unopened(repository, index, paths) for repository, index in indexes)
            commit = _add_hook_inputs(
                replace(commit, unopened=unopened), state, replace(finder.with_base(HEAD), judges_commit=True)
            )
    return commit


def _add_hook_inputs(commit: PendingCommit, state: LoadedState, finder: ContextFinder) -> PendingCommit:
    affected = AffectedRoots(finder, HEAD)
    edited = [file for file in state.files if file.is_deleted or affected.affects_lock_file(Path(file.path))]
    selected = []
    for file in (*edited, *state.uncommitted_deletions):
        at_head = replace(file, context=file.context.committed or file.context)
        if file.lock_file is None or file.is_deleted:
            selected.append(at_head)
        elif file.context.committed is None:
            raise InputError("HEAD could not be read")
        elif may_change_result(at_head, affected, finder):
            context = finder.compare_with_configuration(file.lock_file, at_head.context)
            selected.append(replace(file, context=context))
    marked = mark_other_registries(replace(state, files=tuple(selected), affected=affected), finder)

    roots: tuple[FileResult, ...] = ()
    if state.selection.recursive:
        lock_paths = [*state.list_lock_paths(), *(file.path for file in state.uncommitted_deletions)]
        roots = check_unlocked_roots(state.selection.paths, lock_paths, finder, is_selected=affected.affects_root)
    return replace(
        commit,
        has_changes=bool(edited or selected or roots or state.edited_files),
        contexts={Path(file.path): file.context for file in marked.files},
        unlocked_roots=tuple(root for root in roots if root.exit_code is not ExitCode.OK),
    )


def _count_unopened(repository: Repository, index: Iterable[ListedFile], opened: Sequence[Path]) -> int:
    """Count the changed lock files that the commit includes, but the review does not."""
    changed = ChangedPaths(repository, [repository.resolve_commit(HEAD).id])
    tracked = {repository.root / os.fsdecode(file.path) for file in index}
    others = {path for path in tracked.difference(map(Path.absolute, opened)) if is_lock_file_name(path.name)}
    if others:  # Resolving every path is slow, and rarely needed.
        others.difference_update(map(resolve_parent, opened), map(resolve_path, opened))
    return sum(map(changed.touches, others))
