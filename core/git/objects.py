"""Read raw Git objects by ID and verify their hashes.

No paths are passed to Git, and repository settings cannot alter the contents. A file reached from a commit either
matches that commit or raises an error.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.git.errors import missing, refusal
from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Entry, ObjectKind
from lockwarden.core.git.process import GitOutput
from lockwarden.core.values.errors import GitError

OBJECT_ID: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
"""A SHA-1 or SHA-256 object ID."""
_SHA1_DIGITS: Final = 40
_DAMAGED: Final = "run `git fsck`, or clone the repository again"
_TREE_ENTRY: Final = re.compile(rb"([0-7]{5,6}) ([^\0]+)\0")
_REGULAR: Final = frozenset((0o100644, 0o100755, 0o100664))
_SYMLINK: Final = 0o120000
_SUBMODULE: Final = 0o160000
_FOLDER: Final = 0o040000
_MOST_KNOWN: Final = 2_000
_SMALL: Final = 16 * 1024


def object_id(kind: str, data: bytes, *, like: str) -> str:
    """Compute an object ID with the same hash algorithm as the ID `like`."""
    algorithm = "sha1" if len(like) == _SHA1_DIGITS else "sha256"
    digest = hashlib.new(algorithm, b"%s %d\0" % (kind.encode(), len(data)), usedforsecurity=False)
    digest.update(data)
    return digest.hexdigest()


def sizes(git: Git, ids: Sequence[str], *, doing: str) -> list[tuple[str, int] | None]:
    """Return each object's type and size, or None if it is missing or unreadable. Raises GitError."""
    objects, stderr = git.reader.look_up(git, ids, doing=doing)
    if "error:" in stderr or "fatal:" in stderr:
        raise refusal(GitOutput(exit_code=0, printed=b"", complaint=stderr), doing=doing, folder=git.folder)
    return [None if info is None else (info.kind, info.size) for info in objects]


def object_named(git: Git, name: str, *, doing: str) -> str:
    """Return the full object ID for a name, or an empty string. Raises GitError."""
    (info,), _ = git.reader.look_up(git, [name], doing=doing)
    return "" if info is None or OBJECT_ID.fullmatch(info.id) is None else info.id


def commit_of(git: Git, name: str, *, doing: str) -> str:
    """Return the full commit ID for a name, or an empty string. Raises GitError."""
    return object_named(git, f"{name}^{{commit}}", doing=doing)


def read_object(git: Git, id_: str, kind: str, *, limit: int, doing: str) -> bytes:
    """Read and verify a blob, tree or commit of at most `limit` bytes. Small objects are cached.

    Raises GitError if it is missing, corrupt, too large or of another type. The size is checked first, so an oversized
    object is never decompressed.
    """
    cached = git.objects.get((kind, id_))
    if cached is not None and len(cached) <= limit:
        return cached
    (header,) = sizes(git, [id_], doing=doing)
    if header is None:
        raise missing(doing)
    if header[0] != kind:
        raise GitError(f"git could not {doing}: {id_} is a {header[0]}, not a {kind}", code="damaged", hint=_DAMAGED)
    if header[1] > limit:
        raise too_large(doing, limit)
    data = git.reader.data_of(git, id_, at_most=header[1], doing=doing)
    if data is None or object_id(kind, data, like=id_) != id_:
        raise _damaged(doing)
    if len(data) <= _SMALL and len(git.objects) < _MOST_KNOWN:
        git.objects[kind, id_] = data
    return data


def too_large(doing: str, limit: int) -> GitError:
    return GitError(
        f"git could not {doing}: the object is larger than the limit of {limit} bytes",
        code="too-large",
        hint="inspect the committed file. Lock files rarely exceed a few hundred kilobytes",
    )


def tree_of(git: Git, commit: str, *, doing: str) -> str:
    """Return the ID of a commit's root tree. Raises GitError."""
    data = read_object(git, commit, "commit", limit=git.limits.object_bytes, doing=doing)
    keyword, _, rest = data.partition(b"\n")[0].partition(b" ")
    tree = rest.decode("ascii", "replace")
    if keyword != b"tree" or OBJECT_ID.fullmatch(tree) is None:
        raise _damaged(doing)
    return tree


def read_folder(git: Git, tree: str, *, doing: str) -> dict[bytes, Entry]:
    """Return a tree's entries by name. Raises GitError."""
    entries = git.folders.get(tree)
    if entries is None:
        entries = _folder(git, tree, doing=doing)
        if len(git.folders) < _MOST_KNOWN:
            git.folders[tree] = entries
    return entries


def _folder(git: Git, tree: str, *, doing: str) -> dict[bytes, Entry]:
    data = read_object(git, tree, "tree", limit=git.limits.object_bytes, doing=doing)
    entries: dict[bytes, Entry] = {}
    for name, entry in _entries(data, width=len(tree) // 2, doing=doing):
        if entries.setdefault(name, entry) is not entry:
            raise _damaged(doing)
    return entries


def _entries(data: bytes, *, width: int, doing: str) -> Iterator[tuple[bytes, Entry]]:
    """Parse tree entries: an octal mode, a space, a name, a NUL and a `width`-byte ID."""
    position = 0
    while position < len(data):
        head = _TREE_ENTRY.match(data, position)
        end = 0 if head is None else head.end() + width
        kind = None if head is None else kind_of(int(head[1], 8))
        if head is None or kind is None or end > len(data):
            raise _damaged(doing)
        yield head[2], Entry(kind=kind, id=data[head.end() : end].hex())
        position = end


def kind_of(mode: int) -> ObjectKind | None:
    """Return the entry kind for a file mode, or None if Git never writes that mode."""
    if mode in _REGULAR:
        return ObjectKind.FILE
    return {_FOLDER: ObjectKind.FOLDER, _SYMLINK: ObjectKind.SYMLINK, _SUBMODULE: ObjectKind.SUBMODULE}.get(mode)


def _damaged(doing: str) -> GitError:
    return GitError(f"git could not {doing}: an object is corrupt", code="damaged", hint=_DAMAGED)
