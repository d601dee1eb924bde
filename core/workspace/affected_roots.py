"""Decide which roots a change affects, for `check --affected-only`, `fix --changed-only` and the hooks.

A root is affected if the change touches a path that was recorded while the root was read. It is also affected if
another configuration starts or stops using its directory, because that decides whether it is a root at all.
When in doubt, a root is affected.
"""

import os
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from lockwarden.core.git.changes import ChangedPaths
from lockwarden.core.git.repository import Repository
from lockwarden.core.git.trees import find_tree_file
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.tfconfig.names import TESTS, may_define_root
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.baseline.baselines import HEAD, Baseline
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots, find_on_disk
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.governing_files import GoverningFiles


class AffectedRoots:
    """Compares the working tree with `base`, or with HEAD if `base` is empty.

    Methods block. They raise GitError outside a repository or for an unknown base, and ToolError if Git is missing.
    """

    def __init__(
        self,
        finder: ContextFinder,
        base: str,
        *,
        with_rules: bool = False,
        edited_files: Collection[Path] | None = None,
    ) -> None:
        """`with_rules` makes an edit to a policy, approvals or module lock affect all roots that the file governs.

        `edited_files` are the files that pre-commit names. Other files then count only if it cannot name them.
        """
        self._finder = finder
        self._model = finder.get_model()
        self._base = base
        self._with_rules = with_rules
        self._edited_files = edited_files
        self._changes: dict[Path, _Change | None] = {}
        self._is_selected: dict[Path, bool] = {}

    def select(self, lock_file: Path) -> bool:
        """Like `affects_lock_file`, but count the lock file as skipped if it is not affected."""
        if lock_file not in self._is_selected:
            self._is_selected[lock_file] = self.affects_lock_file(lock_file)
        return self._is_selected[lock_file]

    def select_for_repair(self, lock_file: Path) -> bool:
        """Like `select`, for a lock file that may have to be created."""
        # A change to a shared module must not give lock files to all the callers that have chosen to go without.
        if lock_file not in self._is_selected and not os.path.lexists(lock_file):
            self._is_selected[lock_file] = self.edits_root(lock_file.parent)
        return self.select(lock_file)

    @property
    def skipped(self) -> list[Path]:
        return [path for path, is_selected in self._is_selected.items() if not is_selected]

    def describe_skipped(self) -> Iterator[SkippedPaths]:
        if count := len(self.skipped):
            roots = format_count(count, "root")
            message = f"skipped {roots} that the change since {self._base or HEAD} does not affect"
            yield SkippedPaths(count=count, message=message)

    def affects_lock_file(self, lock_file: Path) -> bool:
        """Return whether the change touches a lock file or any root that uses it."""
        directory = self._model.files.resolve(lock_file.parent)
        change = self._find_change(directory, lock_file)
        if change is None:
            return True
        # The path as written may lead through a symlink that was redirected.
        spellings = {os.path.join(self._finder.directory, lock_file), f"{directory}/{lock_file.name}"}  # noqa: PTH118
        if any(map(change.paths.touches, spellings)):
            return True
        return self._affects_directory(change, directory) or change.affects_users(lock_file)

    def affects_root(self, directory: Path) -> bool:
        real_path = self._model.files.resolve(directory)
        change = self._find_change(real_path)
        return change is None or self._affects_directory(change, real_path)

    def edits_root(self, directory: Path) -> bool:
        """Return whether the change touches the root's own directory, and not only a module that it shares."""
        real_path = self._model.files.resolve(directory)
        change = self._find_change(real_path)
        return change is None or change.edits_directory(real_path)

    def changes_use(self, directory: Path) -> bool:
        """Return whether another configuration starts or stops using the directory."""
        real_path = self._model.files.resolve(directory)
        change = self._find_change(real_path)
        return change is None or real_path in change.used_differently

    def _affects_directory(self, change: "_Change", directory: Path) -> bool:
        if self._with_rules and change.governing_files.have_changed(directory):
            return True
        return change.affects_directory(directory)

    def _find_change(self, directory: Path, lock_file: Path | None = None) -> "_Change | None":
        """Return None if there is nothing to compare the directory with."""
        top = self._model.files.find_repository(directory)
        if top in self._changes:
            return self._changes[top]
        lock_file = lock_file or directory / LOCK_FILE_NAME
        repository = self._finder.require_repository(lock_file)
        try:
            baselines = self._finder.resolve_baselines(lock_file, repository, self._base or HEAD)
        except GitError:
            if self._base:
                raise
            baselines = ()  # There is no commit yet.

        change = None
        # The last baseline belongs to an outer repository if the directory is in a new submodule.
        if baselines and baselines[-1].repository.root == top:
            paths = self._compare(baselines[0].repository, _list_commits(baselines[0]))
            change = _Change(self._finder, baselines[-1].repository, _list_commits(baselines[-1]), paths)
        elif not baselines and self._edited_files is not None:
            change = _Change(self._finder, repository, [], self._compare(repository, []))
        if top is not None:
            self._changes[top] = change
        return change

    def _compare(self, repository: Repository, commits: list[str]) -> ChangedPaths:
        return ChangedPaths(repository, commits, self._edited_files)


class _Change:
    """The effects of a change on the directories of one repository."""

    def __init__(self, finder: ContextFinder, repository: Repository, commits: list[str], paths: ChangedPaths) -> None:
        self.paths = paths
        self.governing_files = GoverningFiles(paths, repository.root, finder)
        self._model = model = finder.get_model()
        self._repository = repository
        self._commits = commits
        self._committed = CommittedRoots(model, finder.environ)
        self._index = model.get_index(self._repository.root)
        self._changed_directories = {os.path.dirname(path) for path in paths.found}  # noqa: PTH120 - strings are faster

        self._touched = self._find_touched()
        self.used_differently: set[Path] = set()
        for directory in self._touched:
            self.used_differently |= self._compare_uses(directory)

    def affects_directory(self, directory: Path) -> bool:
        if directory in self._touched or directory in self.used_differently:
            return True
        found = self._index.directories.get(directory)
        if found is None:
            return self._is_touched(directory)  # The search skips some directories, such as those of tools.
        # Once a root has a lock file, that file names the client.
        return found.lock_file is None and any(map(self.paths.touches, self._model.list_version_files(directory)))

    def edits_directory(self, directory: Path) -> bool:
        has_changed_file = not self._changed_directories.isdisjoint((str(directory), str(directory / TESTS)))
        return has_changed_file and self.affects_directory(directory)

    def affects_users(self, lock_file: Path) -> bool:
        """Return whether an affected root uses the lock file from another directory, or did at the base."""
        return bool(self._shared_lock_files) and self._model.files.resolve(lock_file) in self._shared_lock_files

    def _find_touched(self) -> set[Path]:
        """Return the configurations, including deleted ones, whose inputs the change touches."""
        touched = set(filter(self._is_touched, self._index.list_possible_readers(self.paths.found)))
        for path in map(Path, self.paths.found):
            is_in_repository = path.is_relative_to(self._repository.root)
            if is_in_repository and may_define_root(path.name) and path.parent not in self._index.directories:
                touched.add(path.parent)

        # A unit that a stack no longer places is read from its own directory again, so any of its inputs may differ.
        for directory in tuple(touched):
            units = {unit.source for unit in self._model.inspect(directory).stack_units or ()}
            for before in self._read_committed(directory):
                old_units = {self._find_on_disk(unit.source) for unit in before.stack_units or ()}
                touched |= old_units - units
        return touched

    def _is_touched(self, directory: Path) -> bool:
        inputs = self._model.inspect(directory).inputs
        if any(map(self.paths.touches, (str(directory / LOCK_FILE_NAME), *inputs.opened, *inputs.listed))):
            return True
        # A deleted file is not opened, so only the base knows whether it was an input.
        listed = {*inputs.listed, *map(os.path.realpath, filter(os.path.lexists, inputs.listed))}
        if self._changed_directories.isdisjoint(listed):
            return False
        opened = (path for before in self._read_committed(directory) for path in before.inputs.opened)
        return any(self.paths.touches(self._find_on_disk(Path(path))) for path in opened)

    def _compare_uses(self, directory: Path) -> set[Path]:
        """Return the directories that a configuration starts or stops using as a module, source or include."""
        current = set(_list_uses(self._model.inspect(directory)))
        differences = set()
        for before in self._read_committed(directory):
            differences |= current ^ {(kind, self._find_on_disk(path)) for kind, path in _list_uses(before)}
        return {path for _, path in differences}

    @cached_property
    def _shared_lock_files(self) -> set[Path]:
        """The real paths of the lock files that the affected directories use."""
        lock_files = set()
        for directory in self._touched | self.used_differently:
            own = directory / LOCK_FILE_NAME
            lock_files.add(own)
            is_lock_file_changed = self.paths.touches(own)
            # Terragrunt copies a source module's lock file into each unit that has none.
            if is_lock_file_changed or not os.path.lexists(own):
                sources = self._model.inspect(directory).possible_sources
                lock_files.update(source / LOCK_FILE_NAME for source in sources)
            if is_lock_file_changed:
                lock_files.update(self._iter_old_targets(own))
        return set(map(self._model.files.resolve, lock_files))

    def _iter_old_targets(self, lock_file: Path) -> Iterator[Path]:
        """Yield the files that a symlink led to at the base."""
        git_path = self._repository.to_git_path(lock_file) or b""
        for commit in self._commits:
            with suppress(GitError):  # A broken symlink shared nothing.
                if target := find_tree_file(self._repository.git, commit, git_path):
                    yield self._repository.root / os.fsdecode(target.path)

    def _read_committed(self, directory: Path) -> list[ConfigurationRequirements]:
        client = self._model.guess_client(directory)
        return [self._committed.read(directory, client, self._repository, commit) for commit in self._commits]

    def _find_on_disk(self, path: Path) -> Path:
        return find_on_disk(path, self._repository)


def _list_commits(baseline: Baseline) -> list[str]:
    return [commit.id for _, commit in baseline.sides]


def _list_uses(required: ConfigurationRequirements) -> Iterable[tuple[str, Path]]:
    """Return what `RepositoryModel.find_caller` knows about each other directory from this configuration."""
    return (
        *(("called", path) for path in required.directories),
        *(("source", path) for path in required.possible_sources),
        *(("snippets", path) for path in required.snippet_directories),
        *(("included", path.parent) for path in required.includes),
    )
