"""List files in the index or a commit, with one Git command per listing."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Final

from msgspec import Struct

from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import ObjectKind
from lockwarden.core.git.objects import kind_of, read_object

_LINE: Final = re.compile(rb"(?:([A-Za-z?]) )?([0-7]{6}) (?:[a-z]+ )?([0-9a-f]+)(?: ([0-3]))?\t(.+)", re.DOTALL)
_KEPT_BYTES: Final = 64 * 1024 * 1024
_MOST_KEPT: Final = 4
"""Enough for both ends of a change, HEAD and one more commit."""
_NOT_CHECKED_OUT: Final = b"S"
"""The `ls-files -t` tag for files that a sparse checkout excludes."""


BASE: Final = 1
"""The index stage of the common ancestor in a merge conflict."""
OURS: Final = 2
THEIRS: Final = 3
_UNMERGED: Final = re.compile(rb"([0-7]{6}) ([0-9a-f]+) ([1-3])\t(.+)", re.DOTALL)


class Listed(Struct, frozen=True, kw_only=True):
    """A file, symlink or submodule."""

    path: bytes
    """Relative to the repository root, with forward slashes."""
    kind: ObjectKind
    id: str
    checked_out: bool = True
    """False for skip-worktree entries, as in a sparse checkout."""


def tracked(git: Git, wanted: Callable[[bytes], bool]) -> tuple[Listed, ...]:
    """List the index's files that match `include`, plus all symlinks and submodules. Raises GitError."""
    stdout = git.tell("ls-files", "-z", "--stage", "-t", doing="list the tracked files")
    return tuple(_listed(stdout, wanted))


def files_of(git: Git, commit: str, wanted: Callable[[bytes], bool]) -> tuple[Listed, ...]:
    """Like `list_tracked_files`, but for a full commit ID."""
    return tuple(_listed(listing_of(git, commit, doing=f"list the files of {commit[:12]}"), wanted))


def listing_of(git: Git, commit: str, *, doing: str) -> bytes:
    """Return the output of `ls-tree -r -z` for a full commit ID, cached within limits. Raises GitError."""
    listing = git.listings.get(commit)
    if listing is None:
        listing = git.tell("ls-tree", "-r", "-z", "--full-tree", commit, doing=doing)
        if len(listing) <= _KEPT_BYTES and len(git.listings) < _MOST_KEPT:
            git.listings[commit] = listing
    return listing


def _listed(printed: bytes, wanted: Callable[[bytes], bool]) -> Iterator[Listed]:
    for line in _lines(printed):
        match = _LINE.fullmatch(line)
        kind = None if match is None else kind_of(int(match[2], 8))
        if match is not None and kind is not None and (kind is not ObjectKind.FILE or wanted(match[5])):
            checked_out = match[1] != _NOT_CHECKED_OUT
            yield Listed(path=match[5], kind=kind, id=match[3].decode(), checked_out=checked_out)


def _lines(printed: bytes) -> Iterable[bytes]:
    return printed.split(b"\0")


def unmerged(git: Git, places: Collection[bytes]) -> Mapping[int, bytes]:
    """Return "ours" and "theirs" by stage number for the first unmerged path. Raises GitError.

    Symlink and submodule stages are omitted. The result is empty if no path is unmerged.
    """
    operation = "list the unmerged files"
    stages_by_path: dict[bytes, dict[int, str]] = {}
    for line in git.tell("ls-files", "--unmerged", "-z", doing=operation).split(b"\0"):
        match = _UNMERGED.fullmatch(line)
        if match is not None and match[4] in places and kind_of(int(match[1], 8)) is ObjectKind.FILE:
            stages_by_path.setdefault(match[4], {})[int(match[3])] = match[2].decode()
    stages = next((stages_by_path[path] for path in places if path in stages_by_path), {})
    return {
        number: read_object(git, id_, "blob", limit=git.limits.file_bytes, doing="read a side of the merge")
        for number, id_ in stages.items()
        if number != BASE
    }
