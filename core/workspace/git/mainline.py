"""Read earlier versions of a file from a base revision's first-parent history.

Versions that existed only on a side branch were never part of the base. Files with the same name share one commit list,
so the number of Git processes does not grow with the number of files.
"""

import os
import re
from collections.abc import Callable, Collection, Iterator
from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.model import ObjectKind, PastRevision, Revision
from lockwarden.core.workspace.git.objects import classify_mode, read_object, resolve_commit_id
from lockwarden.core.workspace.git.renames import find_rename_source
from lockwarden.core.workspace.git.revisions import list_filename_history
from lockwarden.core.workspace.git.trees import find_tree_file

MAX_MAINLINE_COMMITS: Final = 1_000
"""Limit on first-parent commits inspected per filename."""
_BATCH_SIZE: Final = 100
_BLOB: Final = "blob"


MAX_COMMITS: Final = 500
"""First-parent depth limit, which bounds the cost of a long history."""
MAX_CHANGES: Final = 300
"""Limit on commits that changed a matching file."""
MAX_FILES: Final = 1000
"""Limit on distinct blobs read."""
MAX_BYTES: Final = 32 * 1024 * 1024
"""Limit on the total size of the blobs read."""
_CHANGE: Final = re.compile(rb":([0-7]{6}) ([0-7]{6}) ([0-9a-f]+) ([0-9a-f]+) [A-Z]")
RAW_LOG_OPTIONS: Final = (
    "--no-follow",
    "--no-relative",
    "--no-renames",
    "--no-ext-diff",
    "--no-abbrev",
    f"-O{os.devnull}",
)
"""Overrides for configuration that would change the output of `git log`."""


def list_earlier_versions(
    git: Git,
    start: str,
    path: bytes,
    current_data: bytes,
    *,
    limit: int,
    filter_existing: Callable[[Collection[bytes]], Collection[bytes]],
) -> tuple[PastRevision, ...]:
    """Return a first-parent commit for each distinct version of a file, newest first. Raises GitError.

    `start` is a full commit ID. A rename since `start` is detected with `find_rename_source`. Earlier renames are not
    followed, because each would require a full file listing.
    """
    if find_tree_file(git, start, path) is None:
        source = find_rename_source(git, start, path, current_data, filter_existing=filter_existing)
        if source is None:
            return ()
        path = source
    if b"\n" in path:
        return ()  # A newline would terminate the cat-file request.
    key = (start, path, limit)
    if key not in git.file_versions:
        git.file_versions[key] = _look_up_versions(git, start, path, limit)
    return git.file_versions[key]


def _look_up_versions(git: Git, start: str, path: bytes, limit: int) -> tuple[PastRevision, ...]:
    name, operation = os.fsdecode(path), f"read the history of commit {start[:12]}"
    commits = _get_mainline_commits(git, start, path.rpartition(b"/")[2])
    by_blob: dict[str, PastRevision] = {}
    for offset in range(0, len(commits), _BATCH_SIZE):
        batch = commits[offset : offset + _BATCH_SIZE]
        objects, _ = git.reader.look_up(git, [f"{revision.id}:{name}" for revision in batch], operation=operation)
        for commit, info in zip(batch, objects, strict=True):
            if info is None or info.kind != _BLOB or len(by_blob) >= limit:
                return tuple(by_blob.values())
            by_blob.setdefault(info.id, PastRevision(revision=commit, path=name))
    return tuple(by_blob.values())


def _get_mainline_commits(git: Git, start: str, name: bytes) -> tuple[Revision, ...]:
    key = (start, name)
    if key not in git.mainlines:
        git.mainlines[key] = tuple(list_filename_history(git, start, name, limit=MAX_MAINLINE_COMMITS))
    return git.mainlines[key]


def iter_earlier_files(git: Git, start: str, name: str) -> Iterator[bytes]:
    """Yield past contents of all files with this name up to the full commit ID `start`, newest first.

    Skips unreadable objects, and merges, whose contents were committed earlier. Raises GitError.
    """
    operation = f"list the commits that changed any {name} file"
    oldest = resolve_commit_id(git, f"{start}~{MAX_COMMITS}", operation=operation)
    commits = ("--no-merges", f"--max-count={MAX_CHANGES}", start, *([f"^{oldest}"] if oldest else []))
    format_options = ("--raw", "-z", "--root", "--format=", *RAW_LOG_OPTIONS)
    arguments = ("--no-literal-pathspecs", "log", *format_options, *commits, "--", f":(glob)**/{name}")
    log = git.run(*arguments, operation=operation)
    blob_ids = _parse_blob_ids(log.stdout)
    # In a treeless clone, the log ends at the first commit that was never checked out. `start` is still evidence.
    if log.exit_code != 0:
        blob_ids = _list_blob_ids(git, start, os.fsencode(name)) | blob_ids

    remaining_bytes = MAX_BYTES
    for id_ in tuple(blob_ids)[:MAX_FILES]:
        try:
            data = read_object(
                git,
                id_,
                "blob",
                limit=min(remaining_bytes, git.limits.file_bytes),
                operation=f"read an earlier version of {name}",
            )
        except GitError:
            continue
        remaining_bytes -= len(data)
        yield data


def _list_blob_ids(git: Git, commit: str, name: bytes) -> dict[str, None]:
    files = list_commit_files(git, commit, lambda path: path.rpartition(b"/")[2] == name)
    return dict.fromkeys(file.id for file in files if file.kind is ObjectKind.FILE)


def _parse_blob_ids(changes: bytes) -> dict[str, None]:
    """Return the distinct old and new blob IDs of regular files in `git log --raw -z` output."""
    blob_ids: dict[str, None] = {}
    for match in filter(None, map(_CHANGE.fullmatch, changes.split(b"\0"))):
        for mode, id_ in ((match[2], match[4]), (match[1], match[3])):
            if classify_mode(int(mode, 8)) is ObjectKind.FILE:
                blob_ids.setdefault(id_.decode("ascii"))
    return blob_ids
