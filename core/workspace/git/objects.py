"""Read raw Git objects by ID and verify their hashes.

No paths are passed to Git, and repository settings cannot alter the contents. A file reached from a commit either
matches that commit or raises an error.
"""

import hashlib
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.errors import build_git_error, build_missing_object_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Entry, ObjectKind
from lockwarden.core.workspace.git.object_reader import BATCH_SIZE
from lockwarden.core.workspace.git.process import GitOutput

OBJECT_ID: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
"""A SHA-1 or SHA-256 object ID."""
_SHA1_DIGITS: Final = 40
_CORRUPTION_HINT: Final = "run `git fsck`, or clone the repository again"
_TREE_ENTRY: Final = re.compile(rb"([0-7]{5,6}) ([^\0]+)\0")
_REGULAR: Final = frozenset((0o100644, 0o100755, 0o100664))
_SYMLINK: Final = 0o120000
_SUBMODULE: Final = 0o160000
_DIRECTORY: Final = 0o040000
_MAX_CACHED_OBJECTS: Final = 2_000
_MAX_CACHED_OBJECT_BYTES: Final = 16 * 1024
MAX_SMALL_BLOB_BYTES: Final = 64 * 1024


def compute_object_id(kind: str, data: bytes, *, like: str) -> str:
    """Compute an object ID with the same hash algorithm as the ID `like`."""
    algorithm = "sha1" if len(like) == _SHA1_DIGITS else "sha256"
    digest = hashlib.new(algorithm, b"%s %d\0" % (kind.encode(), len(data)), usedforsecurity=False)
    digest.update(data)
    return digest.hexdigest()


def read_object_sizes(git: Git, ids: Sequence[str], *, operation: str) -> list[tuple[str, int] | None]:
    """Return each object's type and size, or None if it is missing or unreadable. Raises GitError."""
    objects, stderr = git.reader.look_up(git, ids, operation=operation)
    if "error:" in stderr or "fatal:" in stderr:
        raise build_git_error(
            GitOutput(exit_code=0, stdout=b"", stderr=stderr), operation=operation, directory=git.directory
        )
    return [None if info is None else (info.kind, info.size) for info in objects]


def resolve_object_id(git: Git, name: str, *, operation: str) -> str:
    """Return the full object ID for a name, or an empty string. Raises GitError."""
    (info,), _ = git.reader.look_up(git, [name], operation=operation)
    return "" if info is None or OBJECT_ID.fullmatch(info.id) is None else info.id


def resolve_commit_id(git: Git, name: str, *, operation: str) -> str:
    """Return the full commit ID for a name, or an empty string. Raises GitError."""
    return resolve_object_id(git, f"{name}^{{commit}}", operation=operation)


def read_object(git: Git, id_: str, kind: str, *, limit: int, operation: str) -> bytes:
    """Read and verify a blob, tree or commit of at most `limit` bytes. Small objects are cached.

    Raises GitError if it is missing, corrupt, too large or of another type. The size is checked first, so an oversized
    object is never decompressed.
    """
    cached = git.objects.get((kind, id_))
    if cached is not None and len(cached) <= limit:
        return cached
    (header,) = read_object_sizes(git, [id_], operation=operation)
    if header is None:
        raise build_missing_object_error(operation, is_partial=git.is_partial_clone())
    if header[0] != kind:
        raise GitError(
            f"git could not {operation}: {id_} is a {header[0]}, not a {kind}", code="damaged", hint=_CORRUPTION_HINT
        )
    if header[1] > limit:
        raise build_size_error(operation, limit)
    data = git.reader.read(git, id_, max_bytes=header[1], operation=operation)
    if data is None or compute_object_id(kind, data, like=id_) != id_:
        raise _build_corruption_error(operation)
    if len(data) <= _MAX_CACHED_OBJECT_BYTES and len(git.objects) < _MAX_CACHED_OBJECTS:
        git.objects[kind, id_] = data
    return data


def read_small_blobs(git: Git, ids: Sequence[str], *, operation: str) -> dict[str, bytes]:
    """Read and verify many blobs with two requests, instead of two per blob. Raises GitError.

    The result omits blobs that are large, missing or corrupt, or that do not fit in one request. Use `read_object` for
    those, which also says what is wrong.
    """
    ids = ids[:BATCH_SIZE]
    sizes = {}
    for id_, header in zip(ids, read_object_sizes(git, ids, operation=operation), strict=True):
        if header is not None and header[0] == "blob" and header[1] <= MAX_SMALL_BLOB_BYTES:
            sizes[id_] = header[1]
    output = git.reader.read_raw(git, list(sizes), content_bytes=sum(sizes.values()), operation=operation)

    blobs = {}
    position = 0
    for id_, size in sizes.items():
        start = position + len(f"{id_} blob {size}\n")
        data = output[start : start + size]
        if compute_object_id("blob", data, like=id_) == id_:
            blobs[id_] = data
        position = start + size + len("\n")
    return blobs


def read_all_small_blobs(git: Git, ids: Sequence[str], *, operation: str) -> dict[str, bytes]:
    """Like `read_small_blobs`, but with as many requests as it takes."""
    distinct = list(dict.fromkeys(ids))
    blobs: dict[str, bytes] = {}
    for start in range(0, len(distinct), BATCH_SIZE):
        blobs |= read_small_blobs(git, distinct[start : start + BATCH_SIZE], operation=operation)
    return blobs


def read_all_blobs(git: Git, ids: Sequence[str], *, operation: str) -> dict[str, bytes]:
    """Like `read_all_small_blobs`, but also read the large ones, up to the limit for a file."""
    blobs = read_all_small_blobs(git, ids, operation=operation)
    for id_ in dict.fromkeys(ids):
        if id_ not in blobs:
            with suppress(GitError):
                blobs[id_] = read_object(git, id_, "blob", limit=git.limits.file_bytes, operation=operation)
    return blobs


def build_size_error(operation: str, limit: int) -> GitError:
    return GitError(
        f"git could not {operation}: the object is larger than the limit of {limit} bytes",
        code="too-large",
        hint="check why the committed file is so large. Lock files rarely exceed a few hundred kilobytes",
    )


def read_root_tree_id(git: Git, commit: str, *, operation: str) -> str:
    """Return the ID of a commit's root tree. Raises GitError."""
    data = read_object(git, commit, "commit", limit=git.limits.object_bytes, operation=operation)
    keyword, _, rest = data.partition(b"\n")[0].partition(b" ")
    tree = rest.decode("ascii", "replace")
    if keyword != b"tree" or OBJECT_ID.fullmatch(tree) is None:
        raise _build_corruption_error(operation)
    return tree


def read_tree(git: Git, tree: str, *, operation: str) -> dict[bytes, Entry]:
    """Return a tree's entries by name. Raises GitError."""
    entries = git.trees.get(tree)
    if entries is None:
        entries = _read_tree_uncached(git, tree, operation=operation)
        if len(git.trees) < _MAX_CACHED_OBJECTS:
            git.trees[tree] = entries
    return entries


def _read_tree_uncached(git: Git, tree: str, *, operation: str) -> dict[bytes, Entry]:
    data = read_object(git, tree, "tree", limit=git.limits.object_bytes, operation=operation)
    entries: dict[bytes, Entry] = {}
    for name, entry in _parse_tree(data, width=len(tree) // 2, operation=operation):
        if entries.setdefault(name, entry) is not entry:
            raise _build_corruption_error(operation)
    return entries


def _parse_tree(data: bytes, *, width: int, operation: str) -> Iterator[tuple[bytes, Entry]]:
    """Parse tree entries: an octal mode, a space, a name, a NUL and a `width`-byte ID."""
    position = 0
    while position < len(data):
        head = _TREE_ENTRY.match(data, position)
        end = 0 if head is None else head.end() + width
        kind = None if head is None else classify_mode(int(head[1], 8))
        if head is None or kind is None or end > len(data):
            raise _build_corruption_error(operation)
        yield head[2], Entry(kind=kind, id=data[head.end() : end].hex())
        position = end


def classify_mode(mode: int) -> ObjectKind | None:
    """Return the entry kind for a file mode, or None if Git never writes that mode."""
    if mode in _REGULAR:
        return ObjectKind.FILE
    return {_DIRECTORY: ObjectKind.DIRECTORY, _SYMLINK: ObjectKind.SYMLINK, _SUBMODULE: ObjectKind.SUBMODULE}.get(mode)


def _build_corruption_error(operation: str) -> GitError:
    return GitError(
        f"git could not {operation}: an object in the repository is corrupt", code="damaged", hint=_CORRUPTION_HINT
    )
