"""Select the lock files that a change affects, for `fix --changed-only`.

The rule is that of the pre-commit hook, which gets the changed files from pre-commit. Here they are found by comparing
with the base revision. `git diff` cannot do that safely, because it runs the repository's filters.
"""

import os
import stat
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final, TypeAlias

from lockwarden.core.git.repository import Repository
from lockwarden.core.git.trees import list_linked_directory, read_tree_file
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.tracked_lock_files import filter_ignored_paths
from lockwarden.core.workspace.roots import RepositoryModel, resolve_path

_CONFIGURATION_SUFFIXES: Final = (".hcl", ".hcl.json", ".tf", ".tf.json", ".tofu", ".tofu.json")
"""The hook's `files` pattern. It includes lock files."""
_DOWNLOAD_DIRECTORIES: Final = frozenset({".terraform", ".terragrunt-cache"})
_PathFilter: TypeAlias = Callable[[Path], bool]


class AffectedRoots:
    """Compares the working tree with `base`, or with HEAD if `base` is empty. Files that Git ignores do not count."""

    def __init__(self, finder: ContextFinder, model: RepositoryModel, base: str) -> None:
        self._finder = finder
        self._model = model
        self._base = base
        self._changed_files: dict[Path, frozenset[str]] = {}
        self._is_file_changed: dict[Path, bool] = {}
        self._is_affected: dict[Path, bool] = {}

    @property
    def skipped(self) -> list[Path]:
        """The lock files that were found to be unaffected."""
        return [path for path, is_affected in self._is_affected.items() if not is_affected]

    def describe_skipped(self) -> Iterator[SkippedPaths]:
        if count := len(self.skipped):
            message = (
                f"skipped {format_count(count, 'root')} that the change since {self._base or HEAD} does not affect"
            )
            yield SkippedPaths(count=count, message=message)

    def is_affected(self, lock_file: Path) -> bool:
        """Return whether to repair or create a lock file. Raises GitError outside Git or for an unknown base."""
        # The first answer stands, because downloaded modules later add directories that are not in the repository.
        if lock_file not in self._is_affected:
            self._finder.require_repository(lock_file)
            self._is_affected[lock_file] = self._reads_changed_file(lock_file)
        return self._is_affected[lock_file]

    def _reads_changed_file(self, lock_file: Path) -> bool:
        if self._list_changed_files(resolve_path(lock_file.parent)):
            return True
        # A change to a shared module must not give lock files to all the callers that have chosen to go without.
        if not os.path.lexists(lock_file):
            return False
        return any(map(self._is_root_affected, self._model.find_use(lock_file).roots))

    def _is_root_affected(self, root: Path) -> bool:
        required = self._model.inspect(root)
        for directory in (root, *sorted(required.directories)):
            is_downloaded = not _DOWNLOAD_DIRECTORIES.isdisjoint(directory.parts)
            # A root does not read the lock files of the modules that it calls.
            if not is_downloaded and self._list_changed_files(directory) - {LOCK_FILE_NAME}:
                return True
        # Terragrunt can generate configuration from a file with any name.
        return any(map(self._has_changed, sorted(required.read_paths)))

    def _list_changed_files(self, directory: Path) -> frozenset[str]:
        if directory not in self._changed_files:
            self._changed_files[directory] = self._compare_directory(directory, _is_configuration_file)
        return self._changed_files[directory]

    def _has_changed(self, file: Path) -> bool:
        if file not in self._is_file_changed:
            self._is_file_changed[file] = bool(self._compare_directory(file.parent, lambda path: path == file))
        return self._is_file_changed[file]

    def _compare_directory(self, directory: Path, is_relevant: _PathFilter) -> frozenset[str]:
        """Return the names of the relevant files that were added, edited or deleted."""
        on_disk = _list_files(directory, is_relevant)
        inside = directory / LOCK_FILE_NAME  # Any path inside tells a submodule from the repository around it.
        try:
            repository = self._finder.require_repository(inside)
            baseline = self._finder.resolve_baselines(inside, repository, self._base or HEAD)[-1]
        except GitError:
            if self._base:
                raise
            return on_disk  # There is no commit yet.

        changed: set[str] = set()
        for _, commit in baseline.sides:
            try:
                changed |= _compare_with_commit(directory, on_disk, is_relevant, baseline.repository, commit.id)
            except GitError:
                return on_disk  # For example, the directory is in a new submodule. When in doubt, repair the root.
        return frozenset(changed)


def _compare_with_commit(
    directory: Path, on_disk: frozenset[str], is_relevant: _PathFilter, repository: Repository, commit: str
) -> set[str]:
    git_directory = os.fsencode(os.path.relpath(directory, repository.root))
    names = map(os.fsdecode, list_linked_directory(repository.git, commit, git_directory) or ())
    committed = {name for name in names if is_relevant(directory / name)}

    new_paths = {directory / name for name in on_disk - committed}
    added = {path.name for path in new_paths - filter_ignored_paths(repository, new_paths)}
    deleted = committed - on_disk
    edited = set()
    for name in committed & on_disk:
        # Symlinks are followed on both sides, so an edit to a shared `versions.tf` affects every root that links it.
        blob = read_tree_file(repository.git, commit, git_directory + b"/" + os.fsencode(name))
        if blob is None or not _has_content(directory / name, blob[1]):
            edited.add(name)
    return added | deleted | edited


def _list_files(directory: Path, is_relevant: _PathFilter) -> frozenset[str]:
    try:
        return frozenset(path.name for path in directory.iterdir() if is_relevant(path))
    except OSError:
        return frozenset()  # A module that is still called may have been deleted.


def _is_configuration_file(path: Path) -> bool:
    return path.name.endswith(_CONFIGURATION_SUFFIXES) and not path.is_dir()


def _has_content(path: Path, committed: bytes) -> bool:
    """Compare a file with its committed content. Git may have converted the line endings on checkout."""
    try:
        with os.fdopen(open_to_read(path, follow=True), "rb") as file:
            is_regular = stat.S_ISREG(os.fstat(file.fileno()).st_mode)
            data = file.read(2 * len(committed) + 1) if is_regular else None
    except OSError:
        return False
    return data is not None and data.replace(b"\r\n", b"\n") == committed.replace(b"\r\n", b"\n")
