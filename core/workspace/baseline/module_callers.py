"""Search a commit for a file that calls a directory as a module. Only a message depends on the result."""

import os
import posixpath
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice
from operator import attrgetter
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.parsing.names import is_configuration, is_test
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import build_module
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.objects import read_object
from lockwarden.core.workspace.git.sharing import compute_once_per_run

_MAX_SEARCHED_FILES: Final = 500
_MAX_FILE_BYTES: Final = 1024 * 1024


class _File(NamedTuple):
    path: str
    blob_id: str


def find_module_caller(git: Git, commit: str, directory: str) -> str:
    """Return a file that calls the directory, or an empty string. Both are repository paths. Raises GitError."""
    if not directory:
        return ""
    # One change can delete thousands of lock files, and each of them starts a search.
    files = compute_once_per_run(git.directory, (_list_files, commit), partial(_list_files, git, commit))
    others = (file for file in _iter_nearest_first(files, directory) if posixpath.dirname(file.path) != directory)
    for file in islice(others, _MAX_SEARCHED_FILES):
        if _calls(git, file, directory):
            return file.path
    return ""


def _list_files(git: Git, commit: str) -> list[_File]:
    """Return the files that can call a module, sorted by path."""
    listed = list_commit_files(git, commit, _may_call)
    return sorted(_File(os.fsdecode(entry.path), entry.id) for entry in listed if entry.kind is ObjectKind.FILE)


def _may_call(git_path: bytes) -> bool:
    name = posixpath.basename(os.fsdecode(git_path))
    return is_configuration(name) and not is_test(name)


def _iter_nearest_first(files: Sequence[_File], directory: str) -> Iterator[_File]:
    """Yield the files below the directory, then the others below its parent, and so on up to the top."""
    done_start = done_end = bisect_left(files, f"{directory}/", key=attrgetter("path"))
    while directory:
        start, end = _find_range(files, f"{directory}/")
        yield from files[start:done_start]
        yield from files[done_end:end]
        done_start, done_end = start, end
        directory = posixpath.dirname(directory)
    yield from files[:done_start]
    yield from files[done_end:]


def _find_range(files: Sequence[_File], prefix: str) -> tuple[int, int]:
    """In a sorted list, the paths that start with the same prefix are adjacent."""

    def get_start(file: _File) -> str:
        return file.path[: len(prefix)]

    return bisect_left(files, prefix, key=get_start), bisect_right(files, prefix, key=get_start)


def _calls(git: Git, file: _File, directory: str) -> bool:
    try:
        data = read_object(git, file.blob_id, "blob", limit=_MAX_FILE_BYTES, operation="search for module calls")
        if os.fsencode(posixpath.basename(directory)) not in data:
            return False
        module = build_module([SourceFile(body=parse_configuration(data, file.path), override=False, test=False)])
    except GitError, UnreadableProblem:
        return False
    caller_directory = posixpath.dirname(file.path)
    called = (posixpath.join(caller_directory, call.replace("\\", "/")) for call in module.calls)
    return directory in map(posixpath.normpath, called)
