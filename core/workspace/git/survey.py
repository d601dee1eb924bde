"""Search a directory once per run for what Git's lists do not show. This runs no program."""

import os
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.workspace.git.sharing import compute_once_per_run
from lockwarden.core.workspace.lock_file_search import FoundLockFile, SearchEntry, UnreadableDirectory, walk_lock_files


class Survey(NamedTuple):
    lock_files: list[FoundLockFile]
    """As they were at the start of the run, including those in nested repositories."""
    unreadable: list[Path]
    """The directories that cannot be listed. Git leaves them out of its lists."""


class DirectoryListing(NamedTuple):
    """The names in a directory, apart from `.git`. Slashes join them, because lists take several times the memory."""

    files: str
    """Includes the symlinks, as in Git."""
    directories: str
    has_symlink: bool

    @classmethod
    def from_entries(cls, entries: Iterable[os.DirEntry[str]]) -> DirectoryListing:
        files, directories, has_symlink = [], [], False
        for entry in entries:
            if entry.name == ".git":
                continue
            if entry.is_dir(follow_symlinks=False):
                directories.append(entry.name)
            else:
                files.append(entry.name)
                has_symlink = has_symlink or entry.is_symlink()
        return cls("/".join(files), "/".join(directories), has_symlink)

    def list_files(self, prefix: bytes) -> list[bytes]:
        return _add_prefix(prefix, self.files)

    def list_directories(self, prefix: bytes) -> list[bytes]:
        return _add_prefix(prefix, self.directories)


def _add_prefix(prefix: bytes, joined_names: str) -> list[bytes]:
    if not joined_names:
        return []
    return [prefix + name for name in os.fsencode(joined_names).split(b"/")]


def survey_directory(top: Path) -> Survey:
    """Performs blocking I/O. Only the top of a working tree is shared, because a run can name any number of others."""
    if not os.path.lexists(top / ".git"):
        return _summarize(walk_lock_files(top))
    root = Path(os.path.realpath(top))
    return compute_once_per_run(root, (Survey, top), partial(_search_working_tree, top, root))


def get_surveyed_directories(root: Path) -> dict[bytes, DirectoryListing]:
    """Return the survey's listings from the start of the run, by repository path. Empty without a survey.

    This saves a second walk for the ignored files, and asking each untracked file whether it is a symlink.
    """
    return compute_once_per_run(root, get_surveyed_directories, dict)


def _search_working_tree(top: Path, root: Path) -> Survey:
    surveyed = get_surveyed_directories(root)
    top_name = str(top)

    def note_listing(directory: str, entries: list[os.DirEntry[str]]) -> None:
        git_path = os.fsencode(directory.removeprefix(top_name).removeprefix("/"))
        surveyed[git_path] = DirectoryListing.from_entries(entries)

    return _summarize(walk_lock_files(top, note_listing=note_listing))


def _summarize(search: Iterable[SearchEntry]) -> Survey:
    entries = list(search)
    return Survey(
        lock_files=[entry for entry in entries if isinstance(entry, FoundLockFile)],
        unreadable=[entry.path for entry in entries if isinstance(entry, UnreadableDirectory)],
    )
