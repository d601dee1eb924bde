"""Present a commit to the repository model, so that `organisation` finds the same roots as `check`."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits, ReadBudget
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.terraform.configuration.reading import read_requirements
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.terraform.lockfile.read import client_named_in
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.baseline.committed_configuration import COMMIT_ROOT, CommittedFiles
from lockwarden.core.workspace.baseline.lock_files import UNREADABLE_FILE_CODES
from lockwarden.core.workspace.files.configuration_files import IgnoreTest
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import ListedFile
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.trees import find_tree_directory, find_tree_file, read_tree_file

MAX_CONFIGURATION_READS: Final = 100_000
MAX_CONFIGURATION_BYTES: Final = 128 * 1024 * 1024
"""Limits per repository. A small commit can list the same large tree under any number of names."""


class ConfigurationsTooLargeError(Exception):
    """A repository's configurations exceed the limits."""


class CommittedTree:
    """Implements `FileTree` for a commit. Its top directory is `COMMIT_ROOT`, which is also the base of relative paths.

    Reading a configuration raises GitError if Git fails, and ConfigurationsTooLargeError.
    """

    def __init__(self, git: Git, commit: str, listed: Iterable[ListedFile], environ: Mapping[str, str]) -> None:
        """`listed` must include the commit's symlinks, lock files and files that may define a root."""
        self._git = git
        self._commit = commit
        self._environ = environ
        self._files: defaultdict[Path, set[str]] = defaultdict(set)
        self._subdirectories: defaultdict[Path, set[str]] = defaultdict(set)
        self._symlinks: set[Path] = set()
        self._usage = _Usage()
        for entry in listed:
            self._add(entry)

    def _add(self, entry: ListedFile) -> None:
        path = COMMIT_ROOT / os.fsdecode(entry.path)
        # Git refuses to check out a crafted path that leaves the repository.
        if entry.kind is ObjectKind.SUBMODULE or ".." in path.parts or not path.is_relative_to(COMMIT_ROOT):
            return
        if entry.kind is ObjectKind.SYMLINK:
            self._symlinks.add(path)
        self._files[path.parent].add(path.name)
        directory = path.parent
        while directory.is_relative_to(COMMIT_ROOT) and directory != COMMIT_ROOT:
            siblings = self._subdirectories[directory.parent]
            if directory.name in siblings:
                break  # Its ancestors are known too.
            siblings.add(directory.name)
            directory = directory.parent

    def resolve(self, path: Path) -> Path:
        path = Path(os.path.normpath(COMMIT_ROOT / path))
        if not self._symlinks or self._symlinks.isdisjoint((path, *path.parents)):
            return path
        git_path = os.fsencode(path.relative_to(COMMIT_ROOT))
        with suppress(GitError):  # A broken symlink is reported when the file is read.
            target = find_tree_directory(self._git, self._commit, git_path) or find_tree_file(
                self._git, self._commit, git_path
            )
            if target is not None:
                return COMMIT_ROOT / os.fsdecode(target.path)
        return path

    def exists(self, path: Path) -> bool:
        """Only the listed files are known. The model asks for no others in a commit."""
        return path.name in self._files.get(self.resolve(path.parent), ())

    def find_repository(self, directory: Path) -> Path | None:  # noqa: ARG002 - a commit is one repository
        return COMMIT_ROOT

    def walk(self, top: Path) -> Iterator[tuple[Path, list[str], list[str]]]:
        pending = [top]
        while pending:
            directory = pending.pop()
            subdirectories = list(self._subdirectories.get(directory, ()))
            yield directory, subdirectories, list(self._files.get(directory, ()))
            pending += (directory / name for name in reversed(subdirectories))

    def is_untracked(self, directory: Path) -> bool:  # noqa: ARG002 - a commit has only tracked files
        return False

    def read_requirements(
        self, directory: Path, client: Client, cache: ModuleCache, placement: Placement | None
    ) -> ConfigurationRequirements:
        limits = ConfigurationLimits()
        files = _StrictFiles(self._git, self._commit, limits, _SharedBudget(limits, self._usage))
        return read_requirements(
            directory, files, client=client, limits=limits, cache=cache, environ=self._environ, placement=placement
        )

    def get_ignore_test(self, directory: Path) -> IgnoreTest:  # noqa: ARG002 - a commit has only tracked files
        return lambda _: False

    def estimate_called(self, directory: Path) -> None:  # noqa: ARG002 - every configuration is parsed anyway
        return None

    def read_client(self, lock_file: Path) -> Client | None:
        if not self.exists(lock_file):
            return None
        try:
            blob = read_tree_file(
                self._git, self._commit, os.fsencode(self.resolve(lock_file).relative_to(COMMIT_ROOT))
            )
        except GitError:
            return None
        return None if blob is None else client_named_in(blob[1])


class _Usage:
    """How much was read for all roots of a repository."""

    def __init__(self) -> None:
        self._reads = 0
        self._bytes = 0

    def add(self, *, reads: int = 0, size: int = 0) -> None:
        self._reads += reads
        self._bytes += size
        if self._reads > MAX_CONFIGURATION_READS or self._bytes > MAX_CONFIGURATION_BYTES:
            raise ConfigurationsTooLargeError


class _SharedBudget(ReadBudget):
    """The limits of one root. What it reads also counts towards the limits of the repository."""

    def __init__(self, limits: ConfigurationLimits, usage: _Usage) -> None:
        super().__init__(limits)
        self._repository_usage = usage

    def count_file(self) -> None:
        self._repository_usage.add(reads=1)
        super().count_file()

    def count_bytes(self, data: bytes) -> bytes:
        self._repository_usage.add(size=len(data))
        return super().count_bytes(data)


class _StrictFiles(CommittedFiles):
    """Raises GitError if Git fails. An object that is missing from the clone could hide any requirement."""

    def read(self, path: Path) -> bytes | None:
        try:
            return super().read(path)
        except UnreadableProblem as problem:
            cause = problem.__cause__
            if isinstance(cause, GitError) and cause.code not in UNREADABLE_FILE_CODES:
                raise cause from None
            raise
