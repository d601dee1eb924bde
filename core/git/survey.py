"""Search a directory once per run for what Git's lists do not show. This runs no program."""

import os
from functools import partial
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.git.sharing import compute_once_per_run
from lockwarden.core.system.lock_file_search import FoundLockFile, UnreadableDirectory, walk_lock_files


class Survey(NamedTuple):
    lock_files: list[FoundLockFile]
    """As they were at the start of the run, including those in nested repositories."""
    unreadable: list[Path]
    """The directories that cannot be listed. Git leaves them out of its lists."""


def survey_directory(top: Path) -> Survey:
    """Performs blocking I/O. Only the top of a working tree is shared, because a run can name any number of others."""
    if not os.path.lexists(top / ".git"):
        return _search(top, without_symlinks=[])
    root = Path(os.path.realpath(top))
    return compute_once_per_run(root, (Survey, top), partial(_search_working_tree, top, root))


def get_directories_without_symlinks(root: Path) -> set[bytes]:
    """Return the repository paths in which the run's survey has seen no symlink. Empty without a survey.

    Git does not say which untracked files are symlinks. This saves asking for the status of each.
    """
    return compute_once_per_run(root, get_directories_without_symlinks, set)


def _search_working_tree(top: Path, root: Path) -> Survey:
    without_symlinks: list[str] = []
    survey = _search(top, without_symlinks)
    names = (os.fsencode(path.removeprefix(str(top)).removeprefix("/")) for path in without_symlinks)
    get_directories_without_symlinks(root).update(names)
    return survey


def _search(top: Path, without_symlinks: list[str]) -> Survey:
    entries = list(walk_lock_files(top, note_without_symlinks=without_symlinks.append))
    return Survey(
        lock_files=[entry for entry in entries if isinstance(entry, FoundLockFile)],
        unreadable=[entry.path for entry in entries if isinstance(entry, UnreadableDirectory)],
    )
