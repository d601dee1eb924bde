"""Look up files in a commit's tree, following only symlinks that stay inside it.

A symlink's target path is never returned as file contents. Either the target is read from the same commit or the lookup
fails.
"""

from __future__ import annotations

from typing import Final

from msgspec import Struct

from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Entry, ObjectKind
from lockwarden.core.git.objects import read_folder, read_object, tree_of
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.printable import reveal

_LINK_BYTES: Final = 4096
"""Maximum length of a symlink target (PATH_MAX)."""
_MAX_STEPS: Final = 500
"""Maximum number of path components visited in one lookup."""
_LFS_POINTER: Final = b"version https://git-lfs.github.com/spec/"


class TreeFile(Struct, frozen=True, kw_only=True):
    """A file in a tree."""

    path: bytes
    """The path after resolving symlinks."""
    id: str
    linked: bool
    """Whether a symlink was followed."""


def read_file(git: Git, commit: str, path: bytes) -> tuple[TreeFile, bytes] | None:
    """Return a file and its contents at a full commit ID, or None. Raises like `find_tree_file`."""
    tree_file = find(git, commit, path)
    if tree_file is None:
        return None
    operation = _reading(tree_file.path, commit)
    data = read_object(git, tree_file.id, "blob", limit=git.limits.file_bytes, doing=operation)
    if data.startswith(_LFS_POINTER):
        raise GitError(
            f"git could not {operation}: the commit contains only a Git LFS pointer",
            code="lfs-pointer",
            hint="remove lock files from Git LFS so that their changes can be reviewed",
        )
    return tree_file, data


def find(git: Git, commit: str, path: bytes) -> TreeFile | None:
    """Resolve a path in a commit, or return None if it does not exist.

    Raises GitError for a directory, a path at or inside a submodule, a broken or escaping symlink, or an unreadable
    object.
    """
    return _Walk(git, commit, path).find()


def names_in(git: Git, commit: str, path: bytes) -> tuple[bytes, ...] | None:
    """List a commit's directory, following symlinks. Return None if there is none. Raises GitError."""
    walk = _Walk(git, commit, path)
    try:
        walk.find()
    except GitError as error:
        if error.code != "folder":
            raise
        return walk.names()
    return None


def names_at(git: Git, commit: str, path: bytes) -> tuple[bytes, ...]:
    """List a commit's directory without following symlinks. Empty if there is none. Raises GitError."""
    operation = f"list a directory at {commit[:12]}"
    if not path:
        return tuple(read_folder(git, tree_of(git, commit, doing=operation), doing=operation))
    entry = entry_at(git, commit, path)
    is_directory = entry is not None and entry.kind is ObjectKind.FOLDER
    return tuple(read_folder(git, entry.id, doing=operation)) if entry is not None and is_directory else ()


def nearest(git: Git, commit: str, place: bytes, name: bytes) -> tuple[bytes, bytes] | None:
    """Return the path and contents of the nearest `name` from `git_path`'s directory upwards, or None.

    If a component is missing, a symlink or a submodule, the search starts above it. Raises GitError if the match is
    unreadable or not a regular file.
    """
    operation = _reading(name, commit)
    parent = b""
    directories = [(parent, read_folder(git, tree_of(git, commit, doing=operation), doing=operation))]
    for part in place.split(b"/")[:-1]:
        entry = directories[-1][1].get(part)
        if entry is None or entry.kind is not ObjectKind.FOLDER:
            break
        parent += part + b"/"
        directories.append((parent, read_folder(git, entry.id, doing=operation)))
    for prefix, entries in reversed(directories):
        entry = entries.get(name)
        if entry is not None:
            return prefix + name, _plain(git, entry, prefix + name, commit)
    return None


def read_plain(git: Git, commit: str, path: bytes) -> bytes | None:
    """Return a file's contents at a commit, or None if it is missing.

    Raises GitError if it is not a regular file or the path crosses a symlink or submodule.
    """
    entry = entry_at(git, commit, path)
    return None if entry is None else _plain(git, entry, path, commit)


def entry_at(git: Git, commit: str, path: bytes) -> Entry | None:
    """Return the entry at a path, or its first non-directory ancestor. Return None if it is missing."""
    operation = _reading(path, commit)
    entry = Entry(kind=ObjectKind.FOLDER, id=tree_of(git, commit, doing=operation))
    for part in path.split(b"/"):
        if entry.kind is not ObjectKind.FOLDER:
            return entry
        child = read_folder(git, entry.id, doing=operation).get(part)
        if child is None:
            return None
        entry = child
    return entry


def _plain(git: Git, entry: Entry, path: bytes, commit: str) -> bytes:
    operation = _reading(path, commit)
    if entry.kind is not ObjectKind.FILE:
        kind = "directory" if entry.kind is ObjectKind.FOLDER else entry.kind
        raise GitError(
            f"git could not {operation}: the path or one of its parents is a {kind}",
            code="not-a-file",
            hint="commit a regular file at this path, without symlinks",
        )
    return read_object(git, entry.id, "blob", limit=git.limits.file_bytes, doing=operation)


def shown(path: bytes) -> str:
    """Decode and escape a Git path for display."""
    return reveal(path.decode("utf-8", "backslashreplace"))


def _reading(path: bytes, commit: str) -> str:
    return f"read {shown(path)} at {commit[:12]}"


class _Walk:
    """The state of one path lookup in a commit's tree."""

    def __init__(self, git: Git, commit: str, path: bytes) -> None:
        self._git = git
        self._doing = _reading(path, commit)
        self._asked = path
        self._folders = [tree_of(git, commit, doing=self._doing)]
        self._names: list[bytes] = []
        self._ahead = path.split(b"/")[::-1]
        self._links = 0
        self._known: dict[tuple[str, bytes], Entry | None] = {}

    def find(self) -> TreeFile | None:
        for _ in range(_MAX_STEPS):
            if not self._ahead:
                raise self._error("the path is a directory", code="folder")
            name = self._ahead.pop()
            if name in {b"", b"."}:
                continue
            if name == b"..":
                self._leave_folder()
                continue
            entry = self._look(name)
            if entry is None:
                return self._nothing()
            match entry.kind:
                case ObjectKind.FOLDER:
                    self._folders.append(entry.id)
                    self._names.append(name)
                case ObjectKind.SYMLINK:
                    self._follow(entry)
                case ObjectKind.SUBMODULE:
                    raise self._error(
                        f"{shown(b'/'.join([*self._names, name]))} is a submodule",
                        code="submodule",
                    )
                case ObjectKind.FILE:
                    if self._ahead:
                        return self._nothing()
                    return TreeFile(path=b"/".join([*self._names, name]), id=entry.id, linked=self._links > 0)
        raise self._error("the path is too long", code="broken-symlink")

    def names(self) -> tuple[bytes, ...]:
        """List the directory that the lookup reached."""
        return tuple(read_folder(self._git, self._folders[-1], doing=self._doing))

    def _look(self, name: bytes) -> Entry | None:
        """Look up a name in the current directory. Cached because symlinks can revisit directories."""
        key = (self._folders[-1], name)
        if key not in self._known:
            self._known[key] = read_folder(self._git, self._folders[-1], doing=self._doing).get(name)
        return self._known[key]

    def _nothing(self) -> TreeFile | None:
        if self._links:
            raise self._error("broken symlink", code="broken-symlink")
        return None

    def _leave_folder(self) -> None:
        if not self._names:
            raise self._error("a symlink points outside the repository", code="symlink-outside")
        self._folders.pop()
        self._names.pop()

    def _follow(self, entry: Entry) -> None:
        """Push a symlink's target onto the remaining path."""
        self._links += 1
        if self._links > self._git.limits.links:
            raise self._error("too many levels of symlinks", code="broken-symlink")
        target = read_object(self._git, entry.id, "blob", limit=_LINK_BYTES, doing=self._doing)
        if target.startswith(b"/"):
            raise self._error("a symlink points outside the repository", code="symlink-outside")
        if not target or b"\0" in target:
            raise self._error("broken symlink", code="broken-symlink")
        self._ahead.extend(target.split(b"/")[::-1])

    def _error(self, why: str, *, code: str) -> GitError:
        return GitError(
            f"git could not {self._doing}: {why}",
            code=code,
            hint="compare with a revision in which this path is a regular file",
        )
