"""The files that the repository model reads: a working tree here, or a commit for `organisation`."""

import os
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Protocol

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.system.configuration_files import IgnoreTest, assume_no_git, read_requirements_from_disk
from lockwarden.core.system.lock_file_search import is_nested_worktree
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.system.watching import note_directory, note_file
from lockwarden.core.tfconfig.downloads import DownloadedModules
from lockwarden.core.tfconfig.module_files import ModuleCache
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.tfconfig.stacks import Placement
from lockwarden.core.values import Client
from lockwarden.core.values.errors import LockFileError
from lockwarden.core.workspace.call_scan import CallScanner
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes
from lockwarden.core.workspace.ignored_files import IgnoredFiles


class FileTree(Protocol):
    """Read access to directories and configurations. Methods block."""

    def resolve(self, path: Path) -> Path:
        """Return the absolute path without symlinks. The path need not exist."""

    def exists(self, path: Path) -> bool:
        """Return whether the path exists, even as a broken symlink."""

    def find_repository(self, directory: Path) -> Path | None:
        """Return the top directory of the repository that contains `directory`, or None."""

    def walk(self, top: Path) -> Iterator[tuple[Path, list[str], list[str]]]:
        """Yield each directory with the names of its subdirectories and files, without following symlinks.

        The caller can prune and reorder the subdirectories in place.
        """

    def is_untracked(self, directory: Path) -> bool:
        """Return whether the directory is in a repository that tracks nothing below it."""

    def read_requirements(
        self, directory: Path, client: Client, cache: ModuleCache, placement: Placement | None
    ) -> ConfigurationRequirements:
        """Return the requirements of a resolved directory and of the modules that it calls."""

    def get_ignore_test(self, directory: Path) -> IgnoreTest:
        """Return the test for the files that the directory's configuration must not take values from."""

    def estimate_called(self, directory: Path) -> set[str] | None:
        """Return every other directory that the configuration may read, or None if only parsing it can tell."""

    def read_client(self, lock_file: Path) -> Client | None:
        """Return the client in a lock file's header, or None if it names none or cannot be read."""


class WorkingTree:
    """Implements `FileTree` for files on disk."""

    def __init__(self, environ: Mapping[str, str], downloads: DownloadedModules, base: str = "") -> None:
        self._environ = environ
        self._downloads = downloads
        self._real_paths: dict[Path, Path] = {}
        self._repositories: dict[Path, Path | None] = {}
        self._ignored_files = IgnoredFiles(environ, base)
        self._scanner = CallScanner()

    def resolve(self, path: Path) -> Path:
        if path not in self._real_paths:
            self._real_paths[path] = Path(os.path.realpath(path))
        return self._real_paths[path]

    def exists(self, path: Path) -> bool:
        note_file(path)
        return os.path.lexists(path)

    def find_repository(self, directory: Path) -> Path | None:
        repositories = self._repositories
        if directory not in repositories:
            repositories[directory] = find_git_root(directory)
        return repositories[directory]

    def walk(self, top: Path) -> Iterator[tuple[Path, list[str], list[str]]]:
        for name, subdirectories, files in walk_directory(top, before_listing=note_directory):
            directory = Path(name)
            if ".git" in files and directory != top and is_nested_worktree(directory):
                subdirectories.clear()
            else:
                yield directory, subdirectories, files

    def is_untracked(self, directory: Path) -> bool:
        repository = self.find_repository(directory.parent)
        return repository is not None and self._ignored_files.is_untracked_directory(repository, directory)

    def read_requirements(
        self, directory: Path, client: Client, cache: ModuleCache, placement: Placement | None
    ) -> ConfigurationRequirements:
        # A pull request controls module sources and symlinks, and reports quote what was read. Inside a repository,
        # other files of the machine must therefore stay out of reach.
        return read_requirements_from_disk(
            directory,
            within=self.find_repository(directory) or Path("/"),
            client=client,
            environ=self._environ,
            cache=cache,
            downloads=self._downloads,
            is_ignored=self.get_ignore_test(directory),
            placement=placement,
        )

    def get_ignore_test(self, directory: Path) -> IgnoreTest:
        repository = self.find_repository(directory)
        if repository is None:
            return assume_no_git
        return partial(self._ignored_files.is_ignored, repository)

    def estimate_called(self, directory: Path) -> set[str] | None:
        return self._scanner.estimate_called(directory, self.find_repository(directory) or Path("/"))

    def read_client(self, lock_file: Path) -> Client | None:
        if not self.exists(lock_file):
            return None  # Building the error's hint would search the subdirectories.
        try:
            return client_named_in(read_lock_file_bytes(lock_file))
        except LockFileError:
            return None
