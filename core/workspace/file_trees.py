"""The files that the repository model reads: a working tree here, or a commit for `organisation`."""

import os
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol

from lockwarden.core.git.paths import find_git_root, to_git_path
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.system.configuration_files import read_requirements_from_disk
from lockwarden.core.system.lock_file_search import is_nested_worktree
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.system.watching import note_directory, note_file
from lockwarden.core.tfconfig.downloads import DownloadedModules
from lockwarden.core.tfconfig.reading import TESTS, ModuleCache
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError, LockFileError, ToolError
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes

_MAY_BE_LOCAL_SOURCE: Final = re.compile(rb'source(?<!resource)\b(?!\s*=\s*"[A-Za-z0-9])')
"""Any `source`, except a string that starts like a remote address. A local one starts with a dot or is computed."""
_MAX_SCANNED_BYTES: Final = 1024 * 1024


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

    def read_requirements(self, directory: Path, client: Client, cache: ModuleCache) -> ConfigurationRequirements:
        """Return the requirements of a resolved directory and of the modules that it calls."""

    def may_call_local_modules(self, directory: Path) -> bool:
        """Return False only if the configuration certainly reads no other directory. Faster than parsing it."""

    def read_client(self, lock_file: Path) -> Client | None:
        """Return the client in a lock file's header, or None if it names none or cannot be read."""


class WorkingTree:
    """Implements `FileTree` for files on disk."""

    def __init__(self, environ: Mapping[str, str], downloads: DownloadedModules) -> None:
        self._environ = environ
        self._downloads = downloads
        self._real_paths: dict[Path, Path] = {}
        self._repositories: dict[Path, Path | None] = {}
        self._tracked_paths: dict[Path, bytes | None] = {}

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
        tracked = None if repository is None else self._list_tracked_paths(repository)
        if repository is None or tracked is None:
            return False
        entry = b"\0" + (to_git_path(directory, repository) or b"")
        has_tracked_files = entry + b"/" in tracked
        is_submodule = entry + b"\0" in tracked
        return not has_tracked_files and not is_submodule

    def _list_tracked_paths(self, repository: Path) -> bytes | None:
        """Return the paths in the index, each between two NULs, or None if Git fails."""
        from lockwarden.core.git.executable import Git  # Only needed inside a repository.

        tracked_paths = self._tracked_paths
        if repository not in tracked_paths:
            try:
                git = Git.create(repository, self._environ)
                listing = b"\0" + git.check_output("ls-files", "-z", operation="list the tracked files")
            except (GitError, ToolError):
                listing = None
            tracked_paths[repository] = listing
        return tracked_paths[repository]

    def read_requirements(self, directory: Path, client: Client, cache: ModuleCache) -> ConfigurationRequirements:
        # A pull request controls module sources and symlinks, and reports quote what was read. Inside a repository,
        # other files of the machine must therefore stay out of reach.
        within = self.find_repository(directory) or Path("/")
        return read_requirements_from_disk(
            directory,
            within=within,
            client=client,
            environ=self._environ,
            cache=cache,
            downloads=self._downloads,
        )

    def may_call_local_modules(self, directory: Path) -> bool:
        try:
            for name in os.listdir(directory):  # noqa: PTH208 - only names are needed
                if name.endswith((".tf", ".tofu")):
                    note_file(directory / name)
                    data = read_regular_file(directory / name, follow=False, max_bytes=_MAX_SCANNED_BYTES)
                    if data is None or len(data) == _MAX_SCANNED_BYTES or _MAY_BE_LOCAL_SOURCE.search(data):
                        return True
                elif name == TESTS or (name.endswith((".hcl", ".json")) and name != LOCK_FILE_NAME):
                    return True  # Tests, Terragrunt, stacks and JSON refer to directories in other ways.
        except OSError:
            return True
        return False

    def read_client(self, lock_file: Path) -> Client | None:
        if not self.exists(lock_file):
            return None  # Building the error's hint would search the subdirectories.
        try:
            return client_named_in(read_lock_file_bytes(lock_file))
        except LockFileError:
            return None
