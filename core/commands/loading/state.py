"""Load everything on disk and in Git that a review depends on. `check`, `lock` and the TUI call `load_state`."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.commands.loading.unconfigured_lock_files import load_unconfigured, note_if_unconfigured
from lockwarden.core.reports.model.result import FileResult, SkippedPaths
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import GitError, LockwardenError
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, LoadProgress, load_lock_files
from lockwarden.core.workspace.git.paths import find_git_root
from lockwarden.core.workspace.layout.roots import format_path_from, resolve_path

if TYPE_CHECKING:
    from lockwarden.core.review.model.rule_comparison import RuleComparison
    from lockwarden.core.values import Client
    from lockwarden.core.workspace.changes.affected_roots import AffectedRoots
    from lockwarden.core.workspace.changes.edited_files import EditedFile
    from lockwarden.core.workspace.changes.uncommitted import BranchAhead


class Selection(Struct, frozen=True, kw_only=True):
    """The paths and options that select the files to review."""

    paths: tuple[str, ...]
    recursive: bool = False
    is_recursion_implied: bool = False
    base: str = ""
    affected_only: bool = False
    """Whether to leave out the roots that the change since `base` does not affect."""
    includes: Callable[[Path], bool] | None = None
    """Selects roots by their directory. It cannot be combined with `affected_only`."""

    @property
    def searched_paths(self) -> tuple[str, ...]:
        """The paths whose subdirectories are searched."""
        if not self.recursive:
            return ()
        return self.paths or (".",)


def add_roots(selection: Selection, directories: Collection[Path]) -> Selection:
    """Widen a selection to other roots of its repository. They may have been deleted, or have no lock file."""
    named = [resolve_path(Path(path.removesuffix(LOCK_FILE_NAME))) for path in selection.paths or (".",)]
    roots = {*named, *map(resolve_path, directories)}
    tops = {find_git_root(root / LOCK_FILE_NAME) or root for root in roots}

    def includes(directory: Path) -> bool:
        real_path = resolve_path(directory)
        return real_path in roots or (selection.recursive and any(map(real_path.is_relative_to, named)))

    paths = tuple(sorted(format_path_from(Path(), top) for top in tops))
    return replace(selection, paths=paths, recursive=True, includes=includes)


class LoadedState(Struct, frozen=True, kw_only=True):
    """The inputs of a review. Its result depends on nothing else, except the responses of the sources."""

    selection: Selection
    files: tuple[LoadedLockFile, ...]
    """The lock files, each with its policy, approvals, base and configuration. Includes the removed ones."""
    unlocked_roots: tuple[FileResult, ...] = ()
    skipped: tuple[SkippedPaths, ...] = ()
    excluded: tuple[str, ...] = ()
    """The lock files that `Selection.includes` left out."""
    affected: AffectedRoots | None = None
    """Says which roots the change affects. None without a base."""
    unread: tuple[str, ...] = ()
    """The lock files that were found but not read, because `on_progress` stopped the load."""

    unaffected: frozenset[str] = frozenset()
    """The paths of the loaded files and unlocked roots that the change does not affect."""

    # The other fields only describe the change. `describe_change` sets them.
    uncommitted_deletions: tuple[LoadedLockFile, ...] = ()
    edited_files: tuple[EditedFile, ...] = ()
    rules: RuleComparison | None = None
    """The comparison of the edited rules, without its outcomes."""
    branch_ahead: BranchAhead | None = None

    def is_selected(self, root: Path) -> bool:
        if self.selection.includes is not None:
            return self.selection.includes(root)
        if self.affected is None or not self.selection.affected_only:
            return True
        from lockwarden.core.workspace.changes.affected_roots import Impact

        return self.affected.find_root_impact(root) is Impact.INPUTS

    def is_selected_for_modules(self, root: Path) -> bool:
        """An edit to the module lock is checked against the module calls of every root."""
        if self.affected is None or self.is_selected(root):
            return True
        files = self.affected.find_governing_files(root)
        return files is not None and files.has_module_lock_changed

    def list_lock_paths(self) -> list[str]:
        """Return the lock files that were found, including those that were left out."""
        paths = [*(file.path for file in self.files), *self.excluded]
        if self.affected is not None:
            paths += map(str, self.affected.skipped)
        return paths


def load_state(
    selection: Selection,
    finder: ContextFinder,
    *,
    defer_configurations: bool = False,
    on_progress: Callable[[LoadProgress], bool] | None = None,
) -> LoadedState:
    """Load the selected lock files and roots. Blocks, and uses no network.

    Parsing the configurations is the slowest part. To do that while waiting for the sources, pass
    `defer_configurations` and call `add_configurations` later. `on_progress` returns whether to go on.
    Raises InputError for an unusable policy, approvals file or base, and ToolError if Git is missing.
    """
    affected = open_change(selection, finder)
    excluded: list[str] = []

    def is_selected(lock_file: Path) -> bool:
        if affected is not None and selection.affected_only:
            return affected.select(lock_file)
        if selection.includes is None or selection.includes(lock_file.parent):
            return True
        excluded.append(str(lock_file))
        return False

    selects_all = selection.includes is None and not selection.affected_only
    loaded = load_lock_files(
        selection.paths,
        finder,
        recursive=selection.recursive,
        client=finder.client,
        defer_comparison=True,
        on_progress=on_progress,
        is_selected=None if selects_all else is_selected,
    )
    files, skipped = loaded.files, loaded.skipped
    if affected is not None and selection.affected_only:
        from lockwarden.core.commands.loading.rule_edits import limit_to_change

        files = (*limit_to_change(files, affected), *load_unconfigured(affected, finder))
        skipped += tuple(affected.describe_skipped())
    state = LoadedState(
        selection=selection,
        files=files,
        skipped=skipped,
        excluded=tuple(excluded),
        affected=affected,
        unread=loaded.unread,
    )
    if defer_configurations or state.unread:
        return state
    return add_configurations(state, finder)


def open_change(selection: Selection, finder: ContextFinder) -> AffectedRoots | None:
    """Nothing is compared until the first question."""
    if not selection.base:
        return None
    from lockwarden.core.workspace.changes.affected_roots import AffectedRoots

    if selection.affected_only:
        finder.get_model().reads_all_roots = False
    return AffectedRoots(finder, selection.base, with_rules=True)


def add_configurations(state: LoadedState, finder: ContextFinder) -> LoadedState:
    """Compare each lock file with its configuration, and look for roots that have no lock file."""
    selection = state.selection
    compared = (_compare(file, finder) for file in state.files)
    state = replace(state, files=tuple(note_if_unconfigured(file, finder) for file in compared))
    state = replace(state, unlocked_roots=check_roots_without_lock_file(state, finder))
    if state.affected is None or selection.affected_only:
        return state

    unaffected = frozenset(_iter_unaffected(state, state.affected, finder))
    unlocked_roots = tuple(replace(root, is_unaffected=root.path in unaffected) for root in state.unlocked_roots)
    return replace(state, unaffected=unaffected, unlocked_roots=unlocked_roots)


def check_roots_without_lock_file(state: LoadedState, finder: ContextFinder) -> tuple[FileResult, ...]:
    if not state.selection.recursive or finder.configurations is None:
        return ()
    from lockwarden.core.workspace.discovery.unlocked_roots import check_unlocked_roots

    return check_unlocked_roots(state.selection.paths, state.list_lock_paths(), finder, is_selected=state.is_selected)


def _iter_unaffected(state: LoadedState, affected: AffectedRoots, finder: ContextFinder) -> Iterator[str]:
    # The marks only order the report. A path that Git cannot compare has an error of its own.
    with suppress(GitError):
        for file in state.files:
            is_lock_file = file.lock_file is not None or os.path.isfile(file.path)  # noqa: PTH113 - never raises
            if is_lock_file and not _is_affected(file, affected, finder):
                yield file.path
        for root in state.unlocked_roots:
            if not affected.affects_root(Path(root.path).parent):
                yield root.path


def _is_affected(file: LoadedLockFile, affected: AffectedRoots, finder: ContextFinder) -> bool:
    # A hook usually checks only edited lock files, and then need not compare the whole repository a second time.
    if finder.judges_commit and _is_edited(file):
        return True
    return affected.affects_lock_file(Path(file.path))


def _is_edited(file: LoadedLockFile) -> bool:
    """Git may have converted the line endings on checkout, so they do not count."""
    if file.lock_file is None or file.is_deleted:
        return False
    current = convert_crlf_to_lf(file.lock_file.data)
    earlier = (side.lock_file for side in file.context.sides if side.lock_file is not None)
    return any(convert_crlf_to_lf(version.data) != current for version in earlier)


def _compare(file: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    if file.lock_file is None or not file.is_comparison_deferred:
        return file
    context = finder.compare_with_configuration(file.lock_file, file.context)
    return replace(file, context=context, is_comparison_deferred=False)


def list_roots_needing_modules(
    state: LoadedState, finder: ContextFinder, *, changed_only: bool = False
) -> list[tuple[Path, Client]]:
    """Return the roots whose remote modules `--fetch-modules` downloads, each with its client."""
    checker = finder.configurations
    if checker is None:
        return []
    # `--changed-only` alone still loads every root, so it has to avoid the downloads of the others here.
    needs_change = changed_only and not state.selection.affected_only
    roots = []
    for file in state.files:
        if file.lock_file is None or file.context.change.edits_only_rules:
            continue
        with suppress(GitError):  # A path that Git cannot compare has an error of its own.
            if not needs_change or state.affected is None or may_change_result(file, state.affected, finder):
                roots += checker.model.list_roots(file.lock_file)

    # Whether a root needs a lock file can depend on its modules.
    if state.selection.recursive and not needs_change:
        from lockwarden.core.workspace.discovery.unlocked_roots import find_unlocked_roots

        paths, lock_paths = state.selection.paths, state.list_lock_paths()
        for root in find_unlocked_roots(paths, lock_paths, finder, checker.model, state.is_selected):
            directory = root.file.parent.resolve()
            roots.append((directory, checker.model.choose_client(directory)))
    return roots


def may_change_result(file: LoadedLockFile, affected: AffectedRoots, finder: ContextFinder) -> bool:
    """Return whether the change affects a lock file with more than an edit to a resource."""
    path = Path(file.path)
    if file.lock_file is None or finder.configurations is None:
        return True
    if not affected.affects_lock_file(path):
        return False
    if affected.changes_use(path.parent):
        return True
    return finder.configurations.has_other_requirements(file.lock_file, file.context, finder.repositories.require(path))


def mark_other_registries(state: LoadedState, finder: ContextFinder) -> LoadedState:
    """Keep `--changed-only` from skipping entries that the change makes another client or registry serve."""
    checker, affected = finder.configurations, state.affected
    if checker is None or affected is None:
        return state
    files = []
    for file in state.files:
        path = Path(file.path)
        context = file.context
        if file.lock_file is not None and not file.is_deleted and not context.change.edits_only_rules:
            index = checker.model.get_index(checker.model.files.resolve(path.parent))
            depends_on_configuration = bool(context.root.backend_host) or index.may_declare_clients
            if depends_on_configuration and _is_affected(file, affected, finder):
                repository = finder.repositories.require(path)
                compare = partial(checker.has_other_registry, file.lock_file, context.root.backend_host, repository)
                context = context.with_sides(replace(side, has_other_registry=compare(side)) for side in context.sides)
        files.append(replace(file, context=context))
    return replace(state, files=tuple(files))


def describe_change(state: LoadedState, finder: ContextFinder, *, shows_uncommitted: bool) -> LoadedState:
    """Add what the TUI shows besides the findings. None of it affects the counts or the exit code."""
    from lockwarden.core.workspace.changes import uncommitted
    from lockwarden.core.workspace.changes.edited_files import find_edited_files

    selection = state.selection
    if shows_uncommitted:
        files = tuple(uncommitted.attach_head(file, finder) for file in state.files)
        state = replace(state, files=files)
    elif not selection.base:
        return state

    lock_paths = _list_lock_paths(state.files, state.unlocked_roots)
    if not selection.base and lock_paths:
        deletions = uncommitted.load_uncommitted_deletions(
            selection.paths, state.files, finder, recursive=selection.recursive
        )
        branch_ahead = uncommitted.find_branch_ahead(lock_paths[0], finder)
        state = replace(state, uncommitted_deletions=deletions, branch_ahead=branch_ahead)

    # Without a base, there may be no repository or no commit. With one, `load_state` has reported any error.
    with suppress(LockwardenError):
        state = replace(state, edited_files=find_edited_files(lock_paths, finder))
        if selection.base or state.edited_files:
            state = _add_rule_edits(state, finder.with_base(finder.base or "HEAD"))
    return state


def _add_rule_edits(state: LoadedState, finder: ContextFinder) -> LoadedState:
    from lockwarden.core.commands.loading.rule_edits import find_rule_edits
    from lockwarden.core.workspace.changes.affected_roots import AffectedRoots
    from lockwarden.core.workspace.changes.edited_files import find_edited_files

    affected = state.affected or AffectedRoots(finder, finder.base)
    searched = state.selection.searched_paths
    rules = find_rule_edits(state.list_lock_paths(), searched, finder, affected.find_governing_files)
    if rules is None:
        return state
    # An edited policy that governs no root yet is found only now.
    governed = sorted(Path(path) for edit in rules.edits for path in edit.lock_files)
    edited_files = dict.fromkeys((*state.edited_files, *find_edited_files(governed, finder)))
    return replace(state, rules=rules, edited_files=tuple(edited_files))


def _list_lock_paths(files: Sequence[LoadedLockFile], unlocked_roots: Sequence[FileResult]) -> list[Path]:
    return [*(Path(file.path) for file in files), *(Path(root.path) for root in unlocked_roots)]
