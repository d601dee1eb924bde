"""Find the lock files under a directory, excluding those that Git ignores."""

from __future__ import annotations

import os
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.listing import Listed, tracked
from lockwarden.core.git.paths import entry_of, folder_with_git, inside
from lockwarden.core.git.repository import Repository
from lockwarden.core.lockfile.names import is_lock_file_name
from lockwarden.core.reports.model.result import LeftOut
from lockwarden.core.system.lock_file_search import FoundLockFile, LinkedFolder, UnreadableFolder, files_below
from lockwarden.core.values.errors import GitError, LockFileError, LockwardenError

_SECONDS: Final = 10.0
"""Crafted ignore patterns can make `git check-ignore` hang."""
_LINKS: Final = "symlinks to directories outside the tree were not followed"
_IGNORED: Final = "lock files ignored by Git were skipped"
_MISSING: Final = "lock files tracked by Git are missing from the working tree"


class Tracking(Struct, frozen=True, kw_only=True):
    """A repository's tracked lock files, symlinks and submodules."""

    repository: Repository
    listed: Mapping[bytes, Listed]

    def place(self, path: Path) -> bytes | None:
        """Return a file's repository path, or None if it is outside the working tree."""
        return inside(entry_of(path), self.repository.root)


class TrackedLockFiles(Struct, frozen=True, kw_only=True):
    """The result of a recursive lock file search."""

    top: Path
    files: tuple[str | LockFileError, ...]
    nothing: LockFileError | None
    """The error to report if no lock file was found."""
    left_out: tuple[LeftOut, ...]
    tracking: Tracking | None
    """The index of the repository that contains `top`."""
    kept: Mapping[bytes, str]
    """The selected files by repository path."""


def is_lock_file(path: bytes) -> bool:
    """Return whether a Git path names a lock file, including variants that some filesystems treat as equal."""
    return is_lock_file_name(os.fsdecode(path[path.rfind(b"/") + 1 :]))


def prefix_of(top: Path, root: Path) -> bytes | None:
    """Return a directory's repository path prefix, or None if it is outside `root`."""
    directory = inside(Path(os.path.realpath(top)), root)
    return directory + b"/" if directory else directory


def _tracked_below(top: Path, tracking: Tracking) -> set[bytes]:
    prefix = prefix_of(top, tracking.repository.root)
    return {path for path in tracking.listed if prefix is not None and path.startswith(prefix) and is_lock_file(path)}


def tree_of(top: Path, open_repository: Callable[[Path], Repository]) -> TrackedLockFiles:
    """Find the lock files under `top`. Performs blocking I/O.

    Tracked files are always included. Untracked files that are ignored or in download caches are skipped and counted.
    If Git fails, nothing is skipped and a note is added.
    """
    return _Search(top, open_repository).tree()


class _Search:
    """The state of one recursive search."""

    def __init__(self, top: Path, open_repository: Callable[[Path], Repository]) -> None:
        self._top = top
        self._open_repository = open_repository
        self._counts: Counter[tuple[str, str]] = Counter()
        self._told: list[LeftOut] = []
        self._open: dict[Path, Tracking | None] = {}

    def tree(self) -> TrackedLockFiles:
        entries = list(files_below(self._top))
        lock_files = [entry for entry in entries if isinstance(entry, FoundLockFile)]
        index = self._tracking(folder_with_git(self._top))
        selected = self._kept(lock_files)
        files: list[str | LockFileError] = []
        for entry in entries:
            match entry:
                case UnreadableFolder(path=path, reason=reason):
                    message = f"cannot list {path}: {reason}"
                    files.append(LockFileError(message, path=str(path), hint="check the read permissions"))
                case FoundLockFile(path=path) if path in selected:
                    files.append(str(path))
                case LinkedFolder(path=path) if not self._leads_inside(path, index):
                    self._count(1, "symlink to a directory outside the tree was not followed", _LINKS)
                case _:
                    pass
        by_git_path = {
            git_path: str(path)
            for path in selected
            if index is not None and (git_path := index.place(path)) is not None
        }
        if index is not None:
            self._count(
                len(_tracked_below(self._top, index) - by_git_path.keys()),
                "lock file tracked by Git is missing from the working tree",
                _MISSING,
            )
        return TrackedLockFiles(
            top=self._top,
            files=tuple(files),
            nothing=None if files else self._nothing(bool(lock_files)),
            left_out=(*self._told, *self._counted()),
            tracking=index,
            kept=by_git_path,
        )

    def _kept(self, found: Iterable[FoundLockFile]) -> Collection[Path]:
        by_repository: defaultdict[Path | None, list[FoundLockFile]] = defaultdict(list)
        enclosing_root = folder_with_git(self._top)
        for file in found:
            by_repository[file.repository or enclosing_root].append(file)
        selected: set[Path] = set()
        for directory, files in by_repository.items():
            index = self._tracking(directory)
            if index is None:
                selected |= {file.path for file in files}
                continue
            tracked_paths = {file.path for file in files if index.place(file.path) in index.listed}
            in_caches = [file for file in files if file.cache and file.path not in tracked_paths]
            for file in in_caches:
                location = f"under {file.cache}"
                self._count(
                    1, f"untracked lock file {location} was skipped", f"untracked lock files {location} were skipped"
                )
            untracked = {file.path for file in files if not file.cache} - tracked_paths
            ignored = self._ignored(index.repository, untracked)
            self._count(len(ignored), "lock file ignored by Git was skipped", _IGNORED)
            selected |= tracked_paths | (untracked - ignored)
        return selected

    def _tracking(self, folder: Path | None) -> Tracking | None:
        """Return the repository's index, or None if there is no repository or Git fails."""
        if folder is None:
            return None
        root = Path(os.path.realpath(folder))
        if root not in self._open:
            self._open[root] = self._opened(root)
        return self._open[root]

    def _opened(self, folder: Path) -> Tracking | None:
        try:
            repository = self._open_repository(folder)
            entries = {entry.path: entry for entry in tracked(repository.git, is_lock_file)}
        except LockwardenError as error:
            self._say(
                f"including all lock files in {folder} because the tracked files could not be listed: {error.message}"
            )
            return None
        return Tracking(repository=repository, listed=entries)

    def _ignored(self, repository: Repository, paths: Collection[Path]) -> frozenset[Path]:
        limits = replace(repository.git.limits, seconds=_SECONDS)
        bounded = replace(repository, git=replace(repository.git, limits=limits))
        try:
            return bounded.ignored(paths)
        except GitError as error:
            self._say(f"Git's ignore rules were not applied: {error.message}")
            return frozenset()

    def _leads_inside(self, link: Path, own: Tracking | None) -> bool:
        root = own.repository.root if own is not None else Path(os.path.realpath(self._top))
        target = Path(os.path.realpath(link))
        return target == root or root in target.parents

    def _say(self, message: str) -> None:
        self._told.append(LeftOut(count=0, message=message))

    def _count(self, number: int, one: str, many: str) -> None:
        if number:
            self._counts[one, many] += number

    def _counted(self) -> Iterator[LeftOut]:
        for (singular, plural), count in sorted(self._counts.items()):
            yield LeftOut(count=count, message=f"1 {singular}" if count == 1 else f"{count} {plural}")

    def _nothing(self, ignored: bool) -> LockFileError:
        location = f"in {self._top} or its subdirectories"
        message = f"Git ignores every lock file {location}" if ignored else f"no lock file found {location}"
        if ignored and not any(plural == _IGNORED for _, plural in self._counts):
            message = f"no tracked lock file found {location}"
        return LockFileError(message, path=str(self._top), hint="run `terraform init` or `tofu init` to create one")
