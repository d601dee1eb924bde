"""Work out which configurations of one repository a change affects.

Reading a configuration records the paths that it depends on (see `core/terraform/configuration/inputs/input_paths.py`).
A configuration is *touched* if the change edits one of them, or if we cannot tell. `_is_touched` has those rules, and
`affects_directory` the ones that follow from them.

A change to one root must not cost the time of parsing a thousand, so only the possible readers of a changed path are
parsed. Paths are handled as strings where pathlib would dominate the time.
"""

import os
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Literal, NamedTuple

from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.parsing.names import TESTS, may_define_root
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots, find_on_disk
from lockwarden.core.workspace.changes.governing_files import GoverningFiles
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.trees import find_tree_file
from lockwarden.core.workspace.layout.generated_inputs import GeneratedInputs
from lockwarden.core.workspace.layout.unknown_inputs import UnknownInputs


class _Use(NamedTuple):
    """One way in which a configuration uses another directory. `RepositoryModel.find_caller` tells them apart."""

    kind: Literal["called", "source", "snippets", "included"]
    directory: Path


class ChangeEffects:
    """All directories are real, absolute paths. Methods block and raise GitError."""

    def __init__(self, finder: ContextFinder, repository: Repository, commits: list[str], paths: ChangedPaths) -> None:
        """`commits` are the base of `repository`. In a submodule, `paths` belongs to the outermost repository."""
        self.paths = paths
        self.governing_files = GoverningFiles(paths, repository.root, finder)
        self._model = finder.get_model()
        self._repository = repository
        self._commits = commits
        self._committed = CommittedRoots(self._model, finder.environ)
        self._index = self._model.get_index(repository.root)
        self._changed_directories = {path.rpartition("/")[0] or "/" for path in paths.found}
        self._generated_inputs = GeneratedInputs(paths, finder.environ)
        self._unknown_inputs = UnknownInputs(self._model, repository.root, paths, self._generated_inputs)

        self._touched = self._find_touched()
        self.used_differently = self._find_used_differently()
        """The directories that a configuration starts or stops using as a module, source or include."""

    def affects_directory(self, directory: Path) -> bool:
        # 1. The change edits one of the configuration's inputs.
        if directory in self._touched:
            return True

        # 2. Another configuration starts or stops using the directory, which decides whether it is a root at all.
        if directory in self.used_differently:
            return True

        # 3. The search skips some directories, such as those of tools, so rule 1 has not considered them.
        indexed = self._index.directories.get(directory)
        if indexed is None:
            return self._is_touched(directory)

        # 4. A version manager's file chooses the client, until the root has a lock file that names one.
        if indexed.lock_file is None:
            return any(map(self.paths.touches, self._model.list_version_files(directory)))
        return False

    def edits_directory(self, directory: Path) -> bool:
        """Return whether the directory is affected, and a changed file is among its own files or tests."""
        own_directories = (str(directory), str(directory / TESTS))
        has_changed_file = not self._changed_directories.isdisjoint(own_directories)
        return has_changed_file and self.affects_directory(directory)

    def affects_other_users(self, lock_file: Path) -> bool:
        """Return whether an affected root uses the lock file from another directory, or did at the base."""
        if not self._used_lock_files:
            return False  # Saves resolving the path of every lock file.
        return self._model.files.resolve(lock_file) in self._used_lock_files

    # Configurations whose inputs have changed

    def _find_touched(self) -> set[Path]:
        # `found` lacks an edited file such as `version.txt`, which a computed module call may read.
        changed_paths = self.paths.found or self._unknown_inputs.changed_files
        readers = self._index.list_possible_readers({*changed_paths, *self._generated_inputs.list_discoverable()})
        touched = {directory for directory in readers if self._is_touched(directory)}
        touched.update(self._iter_deleted_configurations())

        # A unit that a stack no longer places is read from its own directory again, so any of its inputs may differ.
        released_units = [unit for directory in touched for unit in self._find_released_units(directory)]
        return touched.union(released_units)

    def _is_touched(self, directory: Path) -> bool:
        required = self._model.inspect(directory)
        inputs = required.inputs

        # 1. The change edits the lock file, or a path that was opened, looked for or listed.
        current_paths = (str(directory / LOCK_FILE_NAME), *inputs.opened, *inputs.listed)
        if any(map(self.paths.touches, current_paths)):
            return True

        # 2. Git ignores an input, so it cannot tell whether that has changed.
        if self._generated_inputs.is_any_read(inputs):
            return True

        # 3. The configuration computes a path at run time, which may lead to a changed file.
        if self._unknown_inputs.find_changed(directory, required):
            return True

        # 4. The change deletes an input. That file is no longer opened, so only the base shows that it was one.
        #    Reading the base is slow, and is needed only if something changed in a directory that was listed.
        #    A directory that fitted a stack's computed `path` may be gone too, so nothing shows where to look.
        has_computed_path = any(UNKNOWN_TEXT in path for path in inputs.opened)
        real_listed = {os.path.realpath(path) for path in inputs.listed if os.path.lexists(path)}
        if not has_computed_path and self._changed_directories.isdisjoint(inputs.listed | real_listed):
            return False
        for before in self._read_committed(directory):
            old_paths = (self._find_on_disk(Path(path)) for path in before.inputs.opened)
            if any(map(self.paths.touches, old_paths)):
                return True
        return False

    def _iter_deleted_configurations(self) -> Iterator[Path]:
        """Yield the directories that have a changed configuration file, but that the search no longer finds."""
        configurations = (path for path in self.paths.found_by_suffix if may_define_root(path.rpartition("/")[2]))
        for path in map(Path, configurations):
            if path.is_relative_to(self._repository.root) and path.parent not in self._index.directories:
                yield path.parent

    def _find_released_units(self, directory: Path) -> set[Path]:
        """Return the units that a Terragrunt stack placed at the base, and no longer does."""
        old_units: set[Path] = set()
        for before in self._read_committed(directory):
            old_units.update(self._find_on_disk(unit.source) for unit in before.stack_units or ())
        current_units = {unit.source for unit in self._model.inspect(directory).stack_units or ()}
        return old_units - current_units

    # Directories whose role has changed

    def _find_used_differently(self) -> set[Path]:
        changed_uses: set[_Use] = set()
        for directory in self._touched:
            current_uses = set(_iter_uses(self._model.inspect(directory)))
            for before in self._read_committed(directory):
                old_uses = {_Use(use.kind, self._find_on_disk(use.directory)) for use in _iter_uses(before)}
                changed_uses |= current_uses ^ old_uses
        return {use.directory for use in changed_uses}

    # Lock files that several directories share

    @cached_property
    def _used_lock_files(self) -> set[Path]:
        """The real paths of the lock files that the affected directories use, or used at the base."""
        lock_files: set[Path] = set()
        for directory in self._touched | self.used_differently:
            lock_files.update(self._iter_lock_files(directory))
        return {self._model.files.resolve(lock_file) for lock_file in lock_files}

    def _iter_lock_files(self, directory: Path) -> Iterator[Path]:
        # 1. The directory's own lock file, which may be a symlink to another root's.
        own = directory / LOCK_FILE_NAME
        yield own

        # 2. Terragrunt copies a source module's lock file into a unit that has none. A changed file may be new.
        is_changed = self.paths.touches(own)
        if is_changed or not os.path.lexists(own):
            for source in self._model.inspect(directory).possible_sources:
                yield source / LOCK_FILE_NAME

        # 3. If the file was a symlink at the base, its old target may have lost a user.
        if is_changed:
            yield from self._iter_old_targets(own)

    def _iter_old_targets(self, lock_file: Path) -> Iterator[Path]:
        git_path = self._repository.to_git_path(lock_file) or b""
        for commit in self._commits:
            with suppress(GitError):  # A broken symlink shared nothing.
                if target := find_tree_file(self._repository.git, commit, git_path):
                    yield self._repository.root / os.fsdecode(target.path)

    # Reading the base

    def _read_committed(self, directory: Path) -> list[ConfigurationRequirements]:
        client = self._model.guess_client(directory)
        return [self._committed.read(directory, client, self._repository, commit) for commit in self._commits]

    def _find_on_disk(self, path: Path) -> Path:
        return find_on_disk(path, self._repository)


def _iter_uses(required: ConfigurationRequirements) -> Iterator[_Use]:
    yield from (_Use("called", directory) for directory in required.directories)
    yield from (_Use("source", directory) for directory in required.possible_sources)
    yield from (_Use("snippets", directory) for directory in required.snippet_directories)
    yield from (_Use("included", file.parent) for file in required.includes)
