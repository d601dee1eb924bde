"""Load what the commit hook would check, so that the TUI can give the hook's answer."""

import os
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.loading import (
    LoadedState,
    Selection,
    load_state,
    mark_other_registries,
    may_change_result,
)
from lockwarden.core.git.repository import Repository
from lockwarden.core.git.revisions import is_head_unborn
from lockwarden.core.git.staging import list_staged_paths
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.core.workspace.affected_roots import AffectedRoots
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.lock_files import LoadedLockFile
from lockwarden.core.workspace.roots import format_path_from, resolve_path
from lockwarden.core.workspace.staged_files import find_staged_copies
from lockwarden.core.workspace.staged_roots import Staged, StagedRoots
from lockwarden.core.workspace.uncommitted import PendingCommit
from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots, find_ignored


def describe_commit(state: LoadedState, finder: ContextFinder) -> PendingCommit:
    """`state` comes from `describe_change`. If Git cannot compare with HEAD, the commit gets no verdict."""
    commit = PendingCommit()
    with suppress(LockwardenError):
        found = map(finder.find_repository, _list_open_paths(state))
        repositories = list({repository.root: repository for repository in found if repository is not None}.values())
        staged = [copy for repository in repositories for copy in find_staged_copies(repository, finder.directory)]
        commit = PendingCommit(staged=tuple(staged))

        # With another base, the user asks about the pull request and not about the next commit.
        if repositories and finder.base in {"", HEAD}:
            commit = _add_hook_inputs(commit, state, repositories, finder)
    return commit


def _list_open_paths(state: LoadedState) -> list[Path]:
    """Return the lock files under review, including the deleted and the missing ones."""
    paths = [Path(file.path) for file in (*state.files, *state.uncommitted_deletions)]
    return [*paths, *map(_locate_lock_file, state.unlocked_roots)]


def _locate_lock_file(root: FileResult) -> Path:
    return Path(root.path).with_name(LOCK_FILE_NAME)


def _add_hook_inputs(
    commit: PendingCommit, state: LoadedState, repositories: Sequence[Repository], finder: ContextFinder
) -> PendingCommit:
    # Before the first commit, the hook runs without a base.
    if not any(is_head_unborn(repository.git) for repository in repositories):
        finder = replace(finder.with_base(HEAD), judges_commit=True)

    # 1. Select what the hook would check if the whole working tree were staged.
    affected = AffectedRoots(finder, finder.base)
    edited = [file for file in state.files if file.is_deleted or affected.affects_lock_file(Path(file.path))]
    # A user can open a lock file that Git ignores. To the hook, its root has none.
    ignored = _find_ignored_files(edited, finder)
    edited = [file for file in edited if file.path not in ignored]
    selected = list(_select_for_hook((*edited, *state.uncommitted_deletions), affected, finder))
    marked = mark_other_registries(replace(state, files=tuple(selected), affected=affected), finder)
    roots = _check_without_lock_files(ignored, finder)
    if state.selection.recursive:
        lock_paths = [*state.list_lock_paths(), *(file.path for file in state.uncommitted_deletions)]
        roots += check_unlocked_roots(
            state.selection.paths,
            lock_paths,
            finder,
            is_selected=lambda root: state.is_selected(root) and affected.affects_root(root),
        )
    commit = replace(
        commit,
        has_changes=bool(edited or selected or roots or state.edited_files),
        contexts={Path(file.path): file.context for file in marked.files},
        unlocked_roots=tuple(root for root in roots if root.exit_code is not ExitCode.OK),
    )

    # 2. Add what the commit reaches outside the review, and apply what is staged.
    opened = _list_open_paths(state)
    for repository in repositories:
        others = []
        if commit.has_changes and not _covers(state.selection, repository):
            others = _find_unopened(repository, opened, finder)
        own = [path for path in opened if len(repositories) == 1 or finder.find_repository(path) is repository]
        commit = _apply_index(commit, repository, own, others, finder)
    return commit


def _find_ignored_files(files: Iterable[LoadedLockFile], finder: ContextFinder) -> set[str]:
    """Return the lock files that Git ignores. One that HEAD has is left out, because the commit deletes it."""
    new = {}
    for file in files:
        sides = (file.context.committed or file.context).sides
        is_in_head = any(side.lock_file is not None and not side.renamed_from for side in sides)
        if not is_in_head:
            new[Path(file.path)] = file.path
    return {new[path] for path in find_ignored(new, finder=finder)}


def _check_without_lock_files(lock_files: Collection[str], finder: ContextFinder) -> tuple[FileResult, ...]:
    if not lock_files:
        return ()
    directories = [Path(path).parent for path in sorted(lock_files)]
    real_paths = set(map(resolve_path, directories))
    return check_unlocked_roots(map(str, directories), (), finder, is_selected=lambda root: root in real_paths)


def _select_for_hook(
    files: Iterable[LoadedLockFile], affected: AffectedRoots, finder: ContextFinder
) -> Iterator[LoadedLockFile]:
    for file in files:
        at_head = replace(file, context=file.context.committed or file.context)
        if file.lock_file is None or file.is_deleted or not finder.base:
            yield at_head
        elif file.context.committed is None:
            raise InputError("HEAD could not be read")
        elif may_change_result(at_head, affected, finder):
            yield replace(file, context=finder.compare_with_configuration(file.lock_file, at_head.context))


def _covers(selection: Selection, repository: Repository) -> bool:
    tops = (resolve_path(Path(path)) for path in selection.searched_paths)
    return selection.includes is None and any(map(repository.root.is_relative_to, tops))


def _find_unopened(repository: Repository, opened: Iterable[Path], finder: ContextFinder) -> list[Path]:
    """Return the lock files outside the review that the hook would check, or would miss."""
    top = format_path_from(Path(), repository.root)
    selection = Selection(paths=(top,), recursive=True, base=finder.base, affected_only=bool(finder.base))
    whole = load_state(selection, finder)
    affected = AffectedRoots(finder, finder.base)
    paths = [Path(file.path) for file in whole.files if not finder.base or may_change_result(file, affected, finder)]
    paths += (_locate_lock_file(root) for root in whole.unlocked_roots if root.exit_code is not ExitCode.OK)
    real_paths = set(map(resolve_path, opened))
    return [path for path in paths if resolve_path(path) not in real_paths]


def _apply_index(
    commit: PendingCommit, repository: Repository, opened: Sequence[Path], others: Sequence[Path], finder: ContextFinder
) -> PendingCommit:
    """If something is staged, keep only the roots that the hook sees as they are on disk."""
    index = list_staged_paths(repository)
    unmerged = (*commit.unmerged, *map(_format_path, index.unmerged))
    excluded = set()
    partly_staged = dict(commit.partly_staged)
    unstaged_roots = commit.unstaged_roots

    if index.changed and not index.unmerged:
        roots = StagedRoots(finder, repository, index.changed)
        for path in (*opened, *others):
            staged, missing = roots.compare(path)
            if staged is not Staged.ALL:
                excluded.add(path)
            if staged is Staged.NOTHING and path in commit.contexts:
                unstaged_roots += 1
            if staged is Staged.PART:
                partly_staged[path] = tuple(map(_format_path, missing))

    unopened = (path.parent for path in others if path not in excluded)
    return replace(
        commit,
        contexts={path: context for path, context in commit.contexts.items() if path not in excluded},
        unlocked_roots=tuple(root for root in commit.unlocked_roots if _locate_lock_file(root) not in excluded),
        partly_staged=partly_staged,
        unstaged_roots=unstaged_roots,
        unmerged=unmerged,
        unopened=(*commit.unopened, *(Path(_format_path(resolve_path(path))) for path in unopened)),
    )


def _format_path(path: Path) -> str:
    return os.path.relpath(path, resolve_path(Path()))
