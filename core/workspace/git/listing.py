"""List files in the index or a commit, with one Git command per listing."""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import partial
from typing import Final

from msgspec import Struct

from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.objects import classify_mode, read_object
from lockwarden.core.workspace.git.sharing import compute_once_per_run

_LINE: Final = re.compile(rb"(?:([A-Za-z?]) )?([0-7]{6}) (?:[a-z]+ )?([0-9a-f]+)(?: ([0-3]))?\t(.+)", re.DOTALL)
_MAX_CACHED_LISTING_BYTES: Final = 64 * 1024 * 1024
_MAX_CACHED_LISTINGS: Final = 4
"""Enough for both ends of a change, HEAD and one more commit."""
_MAX_CACHED_SELECTIONS: Final = 4
_MAX_CACHED_SELECTION_FILES: Final = 2000
_NOT_CHECKED_OUT: Final = b"S"
"""The `ls-files -t` tag for files that a sparse checkout excludes."""


BASE: Final = 1
"""The index stage of the common ancestor in a merge conflict."""
OURS: Final = 2
THEIRS: Final = 3
_UNMERGED: Final = re.compile(rb"([0-7]{6}) ([0-9a-f]+) ([1-3])\t(.+)", re.DOTALL)


class ListedFile(Struct, frozen=True, kw_only=True):
    """A file, symlink or submodule."""

    path: bytes
    """Relative to the repository root, with forward slashes."""
    kind: ObjectKind
    id: str
    checked_out: bool = True
    """False for skip-worktree entries, as in a sparse checkout."""


def list_tracked_files(git: Git, include: Callable[[bytes], bool]) -> tuple[ListedFile, ...]:
    """List the index's files that match `include`, plus all symlinks and submodules. Raises GitError."""
    return _select(git, _read_index_listing(git), include)


def list_tracked_paths(git: Git) -> frozenset[bytes]:
    """Return every path in the index. Raises GitError."""
    return parse_once(git, _read_index_listing(git), _parse_paths)


def parse_once[Listing: (bytes, frozenset[bytes]), T](git: Git, listing: Listing, parse: Callable[[Listing], T]) -> T:
    """Many steps read the same listing, which can have 100,000 files. They must not modify the result."""
    return compute_once_per_run(git.directory, (parse, listing), partial(parse, listing))


def _parse_paths(listing: bytes) -> frozenset[bytes]:
    return frozenset(record.partition(b"\t")[2] for record in _split_records(listing))


def _read_index_listing(git: Git) -> bytes:
    return git.check_shared_output("ls-files", "-z", "--stage", "-t", operation="list the tracked files")


def read_working_tree_listing(git: Git) -> bytes:
    """Return `ls-files -z -t --stage` for the files that Git tracks or would track. Cached. Raises GitError."""
    return git.check_output_once(
        "ls-files",
        "-z",
        "-t",
        "--stage",
        "--others",
        "--exclude-standard",
        operation="list the files of the working tree",
    )


def list_commit_files(git: Git, commit: str, include: Callable[[bytes], bool]) -> tuple[ListedFile, ...]:
    """Like `list_tracked_files`, but for a full commit ID."""
    listing = read_commit_listing(git, commit, operation=f"list the files of commit {commit[:12]}")
    if commit not in git.listings:
        return tuple(_parse_listing(listing, include))  # `_select` would hold the listing in memory.
    return _select(git, listing, include)


def list_unfetched_objects(git: Git, commit: str) -> frozenset[str]:
    """Return the IDs of a commit's files that a partial clone has not fetched. Raises GitError."""
    if not git.is_partial_clone():
        return frozenset()
    arguments = ("rev-list", "--objects", "--missing=print", "--no-walk", "--quiet", commit)
    output = git.check_output_once(*arguments, operation=f"list the objects of commit {commit[:12]}")
    return frozenset(line.removeprefix("?") for line in output.decode().split())


def _select(git: Git, listing: bytes, include: Callable[[bytes], bool]) -> tuple[ListedFile, ...]:
    """Many steps of a run select the lock files from the same listing. `include` must depend only on the path."""
    selections: dict[object, tuple[ListedFile, ...]] = compute_once_per_run(git.directory, (_select, listing), dict)
    if include in selections:
        return selections[include]
    files = tuple(_parse_listing(listing, include))
    if len(selections) < _MAX_CACHED_SELECTIONS and len(files) <= _MAX_CACHED_SELECTION_FILES:
        selections[include] = files
    return files


def read_commit_listing(git: Git, commit: str, *, operation: str) -> bytes:
    """Return the output of `ls-tree -r -z` for a full commit ID, cached within limits. Raises GitError."""
    listing = git.listings.get(commit)
    if listing is None:
        listing = git.check_output("ls-tree", "-r", "-z", "--full-tree", commit, operation=operation)
        if len(listing) <= _MAX_CACHED_LISTING_BYTES and len(git.listings) < _MAX_CACHED_LISTINGS:
            git.listings[commit] = listing
    return listing


def _parse_listing(stdout: bytes, include: Callable[[bytes], bool]) -> Iterator[ListedFile]:
    for line in _split_records(stdout):
        details, _, path = line.partition(b"\t")
        # Most entries are regular files that are not wanted, so avoid parsing those.
        is_regular_file = details.startswith(b"100") or details[1:5] == b" 100"
        if is_regular_file and not include(path):
            continue
        match = _LINE.fullmatch(line)
        if match is None:
            continue
        kind = classify_mode(int(match[2], 8))
        if kind is not None:
            yield ListedFile(path=path, kind=kind, id=match[3].decode(), checked_out=match[1] != _NOT_CHECKED_OUT)


def _split_records(stdout: bytes) -> Iterable[bytes]:
    return stdout.split(b"\0")


def read_unmerged_stages(git: Git, paths: Collection[bytes]) -> Mapping[int, bytes]:
    """Return the base, "ours" and "theirs" by stage number for the first unmerged path. Raises GitError.

    Symlink and submodule stages are omitted. The result is empty if no path is unmerged.
    """
    listing = git.check_shared_output("ls-files", "--unmerged", "-z", operation="list the unmerged files")
    stages_by_path = parse_once(git, listing, _parse_unmerged)
    stages = next((stages_by_path[path] for path in paths if path in stages_by_path), {})
    return {
        number: read_object(
            git, id_, "blob", limit=git.limits.file_bytes, operation="read the conflicted file from the index"
        )
        for number, id_ in stages.items()
    }


def _parse_unmerged(listing: bytes) -> dict[bytes, dict[int, str]]:
    stages_by_path: dict[bytes, dict[int, str]] = {}
    for line in _split_records(listing):
        match = _UNMERGED.fullmatch(line)
        if match is not None and classify_mode(int(match[1], 8)) is ObjectKind.FILE:
            stages_by_path.setdefault(match[4], {})[int(match[3])] = match[2].decode()
    return stages_by_path
