"""Search a directory tree for lock files."""

import contextlib
import os
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from operator import attrgetter
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system.walking import points_to_directory
from lockwarden.core.system.watching import TOOL_DIRECTORIES, is_recording, note_directory
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.names import is_instance_lock_file_name, is_lock_file_name, is_searched_name

_CACHES: Final = frozenset({".terraform", ".terragrunt-cache"})
"""Download caches. Lock files inside them are not part of the project unless Git tracks them."""
_VERSION_CONTROL: Final = ".git"
_GIT_FILE_PREFIX: Final = "gitdir: "
_MAX_HINT_DIRECTORIES: Final = 200
"""Limit on directories searched when suggesting a lock file."""


class FoundLockFile(Struct, frozen=True, kw_only=True):
    """A lock file and its apparent repository root within the searched tree."""

    path: Path
    repository: Path | None
    """For a file in a cache, the repository that contains the cache, since downloads may be repositories too."""
    cache: str = ""
    """The name of the enclosing cache directory, or empty."""


class LinkedDirectory(Struct, frozen=True, kw_only=True):
    """A directory symlink that was not followed. Symlinks inside caches are not reported."""

    path: Path


class NestedWorktree(Struct, frozen=True, kw_only=True):
    """A Git worktree inside another working tree, which was not searched."""

    path: Path


class InstanceLockFile(Struct, frozen=True, kw_only=True):
    """A file such as `old.terraform.lock.hcl`, which is only checked if the user names it."""

    path: Path


class UnreadableDirectory(Struct, frozen=True, kw_only=True):
    """A directory that could not be listed and may contain lock files."""

    path: Path
    reason: str


class _PendingDirectory(Struct, frozen=True):
    path: str
    """A `Path` for each directory would double the time of the search."""
    repository: Path | None
    cache: str


type SearchEntry = FoundLockFile | InstanceLockFile | LinkedDirectory | NestedWorktree | UnreadableDirectory


def walk_lock_files(
    top: Path,
    skipped_names: Collection[str] = (),
    unrelated: Collection[str] = (),
    note_listing: Callable[[str, list[os.DirEntry[str]]], object] | None = None,
) -> Iterator[SearchEntry]:
    """Yield the lock files under `top` in path order, regardless of their Git status. Performs blocking I/O.

    Directory symlinks are not followed, which avoids duplicates and files outside the tree. A lock file that is itself
    a symlink is included. Directories with one of `skipped_names` are entered only in a nested repository.
    Directories whose absolute path is in `unrelated` are not entered.
    `note_listing` is called with each listed directory and all its entries.
    """
    pending = [_PendingDirectory(str(top), None, "")]
    while pending:
        current = pending.pop()
        if is_recording() and TOOL_DIRECTORIES.isdisjoint(Path(current.path).parts[len(top.parts) :]):
            note_directory(Path(current.path))
        try:
            with os.scandir(current.path) as listing:
                entries = list(listing)
            children = _select_relevant(entries)
            if note_listing is not None:
                note_listing(current.path, entries)
        except OSError as error:
            yield UnreadableDirectory(path=Path(current.path), reason=error.strerror or "cannot open directory")
            continue
        if not children:
            continue
        repository = current.repository
        if not current.cache and any(entry.name == _VERSION_CONTROL for entry in children):
            repository = Path(current.path)
            if repository != top and is_nested_worktree(repository):
                yield NestedWorktree(path=repository)
                continue
        subdirectories = []
        for entry in children:
            name = entry.name
            is_long_enough = len(name) >= len(LOCK_FILE_NAME)
            if is_long_enough and is_searched_name(name):
                yield FoundLockFile(path=Path(entry.path), repository=repository, cache=current.cache)
            elif is_long_enough and is_instance_lock_file_name(name) and not current.cache:
                yield InstanceLockFile(path=Path(entry.path))
            if entry.is_file(follow_symlinks=False) or name == _VERSION_CONTROL:
                continue
            if entry.is_dir(follow_symlinks=False):
                if name in skipped_names and repository in (None, top):
                    continue
                if unrelated and os.path.abspath(entry.path) in unrelated:  # noqa: PTH100 - follows no symlinks
                    continue
                cache = current.cache or (name if name in _CACHES else "")
                subdirectories.append(_PendingDirectory(entry.path, repository, cache))
            elif not current.cache and entry.is_symlink() and points_to_directory(entry):
                yield LinkedDirectory(path=Path(entry.path))
        pending += reversed(subdirectories)


def _select_relevant(entries: Iterable[os.DirEntry[str]]) -> list[os.DirEntry[str]]:
    """Most entries are regular files whose names are too short for any kind of lock file."""
    shortest = len(LOCK_FILE_NAME)
    relevant = [
        entry
        for entry in entries
        if not entry.is_file(follow_symlinks=False) or len(entry.name) >= shortest or entry.name == _VERSION_CONTROL
    ]
    return sorted(relevant, key=attrgetter("name"))


def is_nested_worktree(directory: Path) -> bool:
    """Return whether `git worktree add` created this directory inside another working tree.

    Its files belong to another branch. A change cannot imitate one, because Git never checks out a path named `.git`.
    """
    git_directory = read_git_file(directory)
    if git_directory is None:
        return False
    # A submodule has a `.git` file too, but only a worktree's Git directory has `commondir`.
    is_linked = os.path.lexists(git_directory / "commondir")
    # The Git directory is missing if the repository was moved, or is mounted in a container.
    is_orphaned = git_directory.parent.name == "worktrees" and not os.path.lexists(git_directory)
    parents = Path(os.path.realpath(directory)).parents
    return (is_linked or is_orphaned) and any(os.path.lexists(parent / _VERSION_CONTROL) for parent in parents)


def read_git_file(directory: Path) -> Path | None:
    """Return the Git directory that the `.git` file of a submodule or worktree names, or None without such a file."""
    entry = directory / _VERSION_CONTROL
    try:
        text = entry.read_text("utf-8", "surrogateescape") if entry.is_file() else ""
    except OSError:
        return None
    first_line = text.partition("\n")[0]
    if not first_line.startswith(_GIT_FILE_PREFIX):
        return None
    return directory / first_line.removeprefix(_GIT_FILE_PREFIX)


def find_lookalike_lock_files(path: Path) -> Iterator[Path]:
    """Yield sibling files whose names equal the lock file's on some filesystems. `path` may be its directory."""
    directory = path if path.is_dir() else path.parent
    note_directory(directory)
    with contextlib.suppress(OSError, ValueError):
        names = sorted(os.listdir(directory))  # noqa: PTH208 - only names are needed
        others = (directory / name for name in names if is_lock_file_name(name) and name != LOCK_FILE_NAME)
        yield from (
            sibling for sibling in others if sibling != path and not _is_same_file(sibling, directory / LOCK_FILE_NAME)
        )


def _is_same_file(first: Path, second: Path) -> bool:
    try:
        return os.path.samestat(first.lstat(), second.lstat())
    except OSError:
        return False


def find_nested_lock_file(top: Path) -> Path | None:
    """Search a limited number of non-cache subdirectories for a lock file. None does not prove that there is none."""
    pending = deque([top])
    for _ in range(_MAX_HINT_DIRECTORIES):
        if not pending:
            return None
        directory = pending.popleft()
        with contextlib.suppress(OSError), os.scandir(directory) as entries:
            for entry in sorted(entries, key=lambda entry: entry.name):
                if entry.name == LOCK_FILE_NAME and directory != top:
                    return directory / entry.name
                if entry.name not in _CACHES and entry.name != _VERSION_CONTROL and entry.is_dir(follow_symlinks=False):
                    pending.append(directory / entry.name)
    return None
