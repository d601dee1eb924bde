"""Load what the commit hook would check, so that the TUI can give the hook's answer.

The hook's own code selects and loads the roots, as if the whole working tree were staged. This module only adds what
pre-commit and Git would do before: hide the unstaged edits, or refuse an unmerged index.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.commit_preview.commit_steps import find_unstaged_work
from lockwarden.core.commands.commit_preview.target_rules import add_target, names_target
from lockwarden.core.commands.hooks.offline_checks import (
    check_required_lock_files,
    compare_with_base,
    validate_edited_rules,
)
from lockwarden.core.commands.hooks.root_selection import iter_unnamed_lock_files
from lockwarden.core.commands.loading.state import LoadedState, Selection, add_configurations, mark_other_registries
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ClientSettings
from lockwarden.core.values.errors import ApprovalsError, GitError, LockwardenError, PolicyError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots
from lockwarden.core.workspace.changes.edited_files import find_edited_files
from lockwarden.core.workspace.changes.staged_files import find_staged_copies
from lockwarden.core.workspace.changes.staged_roots import Staged, StagedRoots
from lockwarden.core.workspace.changes.uncommitted import HookInput, PendingCommit
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, capture_load_errors, load_lock_files
from lockwarden.core.workspace.discovery.unlocked_roots import check_unlocked_roots
from lockwarden.core.workspace.files.tracked_lock_files import search_tree
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import is_head_unborn
from lockwarden.core.workspace.git.staging import StagedPaths, list_staged_paths
from lockwarden.core.workspace.layout.roots import format_path_from, resolve_path

SettingsFor = Callable[[LockFile], ClientSettings]


def describe_commit(
    state: LoadedState, finder: ContextFinder, settings_for: SettingsFor, *, has_verdict: bool
) -> PendingCommit:
    """`state` comes from `describe_change`. Raises GitError if the repository is damaged."""
    # With another base, the user asks about the pull request and not about the next commit.
    wants_verdict = has_verdict and not names_target(finder)
    commit = PendingCommit()
    try:
        found = map(finder.repositories.find, _list_open_paths(state))
        repositories = list({repository.root: repository for repository in found if repository is not None}.values())
        staged = [copy for repository in repositories for copy in find_staged_copies(repository, finder.directory)]
        commit = PendingCommit(staged=tuple(staged))
        if repositories and wants_verdict:
            commit = _load_commit(commit, state, finder, repositories, settings_for)
        elif has_verdict and any(map(_has_uncommitted_edit, repositories)):
            commit = replace(commit, under_named_base=_load_commit(commit, state, finder, repositories, settings_for))
    except GitError as error:
        if error.code == "damaged":
            raise
        # A file behind a symlink that leaves the repository is not part of the commit.
        if wants_verdict and error.code != "outside":
            return replace(commit, has_changes=True, git_error=error.message)
    except PolicyError:
        if wants_verdict:
            return replace(commit, has_changes=True, lacks_policy=True)
    except LockwardenError:
        return commit  # The commit then gets no verdict.
    return commit


def _has_uncommitted_edit(repository: Repository) -> bool:
    return bool(ChangedPaths(repository, [repository.resolve_commit(HEAD).id]).found_by_suffix)


def _load_commit(
    commit: PendingCommit,
    state: LoadedState,
    finder: ContextFinder,
    repositories: Sequence[Repository],
    settings_for: SettingsFor,
) -> PendingCommit:
    if finder.has_automatic_base or names_target(finder):  # The state also has the edits that the branch has committed.
        state = replace(state, edited_files=find_edited_files(_list_open_paths(state), finder.with_base(HEAD)))
    commit = _CommitLoader(state, finder, repositories, settings_for).load(commit)
    return add_target(commit, state, finder, settings_for)


def _list_open_paths(state: LoadedState) -> list[Path]:
    """Return the lock files under review, including the deleted and the missing ones."""
    paths = [Path(file.path) for file in (*state.files, *state.uncommitted_deletions)]
    return [*paths, *(Path(root.lock_path) for root in state.unlocked_roots)]


class _CommitLoader:
    def __init__(
        self, state: LoadedState, finder: ContextFinder, repositories: Sequence[Repository], settings_for: SettingsFor
    ) -> None:
        # Before the first commit, the hook runs without a base.
        if not any(is_head_unborn(repository.git) for repository in repositories):
            finder = replace(finder.with_base(HEAD), judges_commit=True)
        self._state = state
        self._finder = finder
        self._repositories = repositories
        self._settings_for = settings_for
        self._affected = AffectedRoots(finder, finder.base)
        self._open = frozenset(_list_open_paths(state))
        self._open_by_real_path = {resolve_parent(path): path for path in self._open}

    def load(self, commit: PendingCommit) -> PendingCommit:
        has_changes = bool(self._state.edited_files) or any(map(self._affected.affects_lock_file, self._open))
        commit = replace(commit, has_changes=has_changes, touched=frozenset(self._find_broken_unlocked_roots()))
        for repository in self._repositories:
            commit = self._add_repository(commit, repository)
        return commit

    def _add_repository(self, commit: PendingCommit, repository: Repository) -> PendingCommit:
        top = Path(format_path_from(Path(), repository.root))
        index = list_staged_paths(repository)
        changed = compare_with_base(self._finder, None, top)
        if invalid := self._name_invalid_rules(top, index):
            return replace(commit, has_changes=True, invalid_rules=invalid)

        # 1. Ask the hook which roots it would check.
        files, unlocked = self._run_selection(top, changed)
        failing = {path: root for path, root in unlocked.items() if root.exit_code is not ExitCode.OK}
        selected = [*files, *failing]
        commit = replace(
            commit,
            has_changes=commit.has_changes or bool(selected),
            touched=commit.touched.union(files, unlocked),
            unmerged=(*commit.unmerged, *map(_format_path, index.unmerged)),
        )

        # 2. Apply what is staged. The index may also have an edit that the working tree has taken back.
        own = (path for path in self._open if self._is_in(repository, path))
        left_out, partly_staged = self._compare_with_index(repository, index, sorted({*selected, *own}))

        # 3. Only the open roots have results.
        unopened = {path.parent for path in selected if path not in self._open and path not in left_out}
        judged = self._open - left_out
        commit = replace(
            commit,
            files={**commit.files, **{path: file for path, file in files.items() if path in self._open}},
            unlocked_roots={**commit.unlocked_roots, **{path: failing[path] for path in failing if path in judged}},
            unstaged=commit.unstaged | left_out.intersection(selected),
            partly_staged={**commit.partly_staged, **partly_staged},
            unopened=(*commit.unopened, *sorted(unopened)),
        )
        if len(self._repositories) == 1 and (commit.has_changes or commit.files_to_add):
            affected = filter(self._affected.affects_lock_file, judged)
            work = find_unstaged_work(self._state, affected, self._finder.get_model(), changed, index)
            return replace(commit, work=work)
        return commit

    def _name_invalid_rules(self, top: Path, index: StagedPaths) -> str:
        try:
            validate_edited_rules(compare_with_base(self._finder, index.changed or None, top), self._finder)
        except PolicyError:
            return "an edited policy"
        except ApprovalsError:
            return "the approvals file"
        return ""

    def _run_selection(self, top: Path, changed: ChangedPaths) -> tuple[dict[Path, HookInput], dict[Path, FileResult]]:
        """Return the lock files that the hook would check, and the affected roots that have none."""
        finder, repository = self._finder, changed.repository
        tree = search_tree(top, finder.repositories.open)
        present = list(tree.selected.values())

        # pre-commit names the lock files that the commit edits, but none in another repository.
        edited = present
        if finder.base:
            by_real_path = ((repository.root_prefix + os.fsdecode(name), path) for name, path in tree.selected.items())
            edited = [path for real_path, path in by_real_path if changed.touches(real_path)]
        named = [path for path in edited if finder.repositories.find(Path(path)) is repository]
        unnamed = iter_unnamed_lock_files(tree, named, self._affected, finder)

        roots = check_required_lock_files(tree, present, self._affected, finder)
        files = dict(self._load_files(named, unnamed))
        return files, {self._spell(Path(root.lock_path)): root for root in roots}

    def _load_files(self, named: Iterable[str], unnamed: Iterable[str]) -> Iterator[tuple[Path, HookInput]]:
        finder = self._finder
        paths = {self._spell(Path(name)) for name in named}
        files = [
            replace(file, context=file.context.committed, is_comparison_deferred=bool(finder.base))
            for file in self._state.files
            if Path(file.path) in paths and file.context.committed is not None and self._is_loaded_for_hook(file)
        ]
        paths.update(self._spell(Path(name)) for name in unnamed)
        if rest := paths.difference(Path(file.path) for file in files):
            names = sorted(map(str, rest))
            files += load_lock_files(names, finder, client=finder.client, defer_comparison=True).files

        state = add_configurations(LoadedState(selection=Selection(paths=()), files=tuple(files)), finder)
        for file in mark_other_registries(replace(state, affected=self._affected), finder).files:
            settings = None
            if file.lock_file is not None:
                settings = self._settings_for(file.lock_file)
            yield Path(file.path), HookInput(file, settings)

    def _is_loaded_for_hook(self, file: LoadedLockFile) -> bool:
        """Return whether `attach_head` has loaded what the hook would. Loading a thousand files again takes seconds."""
        lock_file, committed = file.lock_file, file.context.committed
        if lock_file is None or committed is None:
            return False
        # The hook loads these together with the file that they replace.
        if any(side.is_relocated for side in committed.sides) or Path(file.path).is_symlink():
            return False
        return capture_load_errors(partial(self._finder.apply_client_rules, lock_file)).lock_file == lock_file

    def _compare_with_index(
        self, repository: Repository, index: StagedPaths, paths: Iterable[Path]
    ) -> tuple[set[Path], dict[Path, tuple[str, ...]]]:
        """Return the roots that the commit leaves out, and the files that the partly staged ones lack."""
        left_out: set[Path] = set()
        partly_staged: dict[Path, tuple[str, ...]] = {}
        if index.changed and not index.unmerged:
            roots = StagedRoots(self._finder, repository, index.changed)
            for path in paths:
                staged, missing = roots.compare(path)
                if staged is Staged.NOTHING:
                    left_out.add(path)
                elif staged is Staged.PART:
                    partly_staged[path] = tuple(map(_format_path, missing))
        return left_out, partly_staged

    def _find_broken_unlocked_roots(self) -> Iterator[Path]:
        """Yield the roots without a lock file that fail only under the edited rules."""
        state = self._state
        failing = {root.path for root in state.unlocked_roots if root.exit_code is not ExitCode.OK}
        if state.rules is None or not failing:
            return
        for root in check_unlocked_roots(state.selection.paths, state.list_lock_paths(), self._finder.with_old_rules()):
            if root.path in failing and root.exit_code is ExitCode.OK:
                yield Path(root.lock_path)

    def _is_in(self, repository: Repository, path: Path) -> bool:
        return len(self._repositories) == 1 or self._finder.repositories.find(path) is repository

    def _spell(self, path: Path) -> Path:
        """Return the path under which a lock file is open, or else its shortest relative path."""
        real_path = resolve_parent(path)
        return self._open_by_real_path.get(real_path) or Path(_format_path(real_path))


def _format_path(path: Path) -> str:
    return os.path.relpath(path, resolve_path(Path()))
