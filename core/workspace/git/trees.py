"""Look up files in a commit's tree, following only symlinks that stay inside it.

A symlink's target path is never returned as file contents. Either the target is read from the same commit or the lookup
fails.
"""

from collections.abc import Callable, Mapping
from typing import Final

from msgspec import Struct

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Entry, ObjectKind
from lockwarden.core.workspace.git.objects import read_object, read_root_tree_id, read_small_blobs, read_tree

_LINK_BYTES: Final = 4096
"""Maximum length of a symlink target (PATH_MAX)."""
_MAX_STEPS: Final = 500
"""Maximum number of path components visited in one lookup."""
LFS_POINTER: Final = b"version https://git-lfs.github.com/spec/"


class TreeFile(Struct, frozen=True, kw_only=True):
    path: bytes
    """The path after resolving symlinks."""
    id: str
    linked: bool
    """Whether a symlink was followed."""


class TreeDirectory(Struct, frozen=True, kw_only=True):
    path: bytes
    """The path after resolving symlinks. Empty for the repository root."""
    entries: Mapping[bytes, Entry]


def read_tree_file(git: Git, commit: str, path: bytes) -> tuple[TreeFile, bytes] | None:
    """Return a file and its contents at a full commit ID, or None. Raises like `find_tree_file`."""
    tree_file = find_tree_file(git, commit, path)
    if tree_file is None:
        return None
    operation = _describe_read(tree_file.path, commit)
    data = read_object(git, tree_file.id, "blob", limit=git.limits.file_bytes, operation=operation)
    if data.startswith(LFS_POINTER):
        raise GitError(
            f"git could not {operation}: the commit contains only a Git LFS pointer",
            code="lfs-pointer",
            hint="remove lock files from Git LFS so that their changes can be reviewed",
        )
    return tree_file, data


def find_tree_file(git: Git, commit: str, path: bytes) -> TreeFile | None:
    """Resolve a path in a commit, or return None if it does not exist.

    Raises GitError for a directory, a path at or inside a submodule, a broken or escaping symlink, or an unreadable
    object.
    """
    return _PathResolver(git, commit, path).find()


def list_linked_directory(git: Git, commit: str, path: bytes) -> tuple[bytes, ...] | None:
    """List a commit's directory, following symlinks. Return None if there is none. Raises GitError."""
    directory = find_tree_directory(git, commit, path)
    return None if directory is None else tuple(directory.entries)


def find_tree_directory(git: Git, commit: str, path: bytes) -> TreeDirectory | None:
    """Resolve a directory's path in a commit, or return None if there is no such directory. Raises GitError."""
    walk = _PathResolver(git, commit, path)
    try:
        walk.find()
    except GitError as error:
        if error.code != "folder":
            raise
        return walk.list_directory()
    return None


def read_small_files(git: Git, directory: TreeDirectory, include: Callable[[bytes], bool]) -> dict[bytes, bytes]:
    """Read a directory's small regular files at once, by name. Use `read_tree_file` for any that are omitted."""
    ids = {
        name: entry.id for name, entry in directory.entries.items() if entry.kind is ObjectKind.FILE and include(name)
    }
    try:
        blobs = read_small_blobs(git, list(ids.values()), operation=f"read {format_git_path(directory.path)}")
    except GitError:
        return {}
    return {name: blobs[id_] for name, id_ in ids.items() if id_ in blobs and not blobs[id_].startswith(LFS_POINTER)}


def list_tree_directory(git: Git, commit: str, path: bytes) -> tuple[bytes, ...]:
    """List a commit's directory without following symlinks. Empty if there is none. Raises GitError."""
    operation = f"list a directory at {commit[:12]}"
    if not path:
        return tuple(read_tree(git, read_root_tree_id(git, commit, operation=operation), operation=operation))
    entry = find_tree_entry(git, commit, path)
    is_directory = entry is not None and entry.kind is ObjectKind.DIRECTORY
    return tuple(read_tree(git, entry.id, operation=operation)) if entry is not None and is_directory else ()


def list_files_above(git: Git, commit: str, git_path: bytes, name: bytes) -> list[bytes]:
    """Return the path of each entry called `name` from `git_path`'s directory upwards, nearest first.

    If a component is missing, a symlink or a submodule, the search starts above it. Raises GitError.
    """
    operation = _describe_read(name, commit)
    parent = b""
    directories = [(parent, read_tree(git, read_root_tree_id(git, commit, operation=operation), operation=operation))]
    for part in git_path.split(b"/")[:-1]:
        entry = directories[-1][1].get(part)
        if entry is None or entry.kind is not ObjectKind.DIRECTORY:
            break
        parent += part + b"/"
        directories.append((parent, read_tree(git, entry.id, operation=operation)))
    return [prefix + name for prefix, entries in reversed(directories) if name in entries]


def read_regular_file(git: Git, commit: str, path: bytes) -> bytes | None:
    """Return a file's contents at a commit, or None if it is missing.

    Raises GitError if it is not a regular file or the path crosses a symlink or submodule.
    """
    entry = find_tree_entry(git, commit, path)
    return None if entry is None else _read_regular_entry(git, entry, path, commit)


def find_tree_entry(git: Git, commit: str, path: bytes) -> Entry | None:
    """Return the entry at a path, or its first non-directory ancestor. Return None if it is missing."""
    operation = _describe_read(path, commit)
    entry = Entry(kind=ObjectKind.DIRECTORY, id=read_root_tree_id(git, commit, operation=operation))
    for part in path.split(b"/"):
        if entry.kind is not ObjectKind.DIRECTORY:
            return entry
        child = read_tree(git, entry.id, operation=operation).get(part)
        if child is None:
            return None
        entry = child
    return entry


def _read_regular_entry(git: Git, entry: Entry, path: bytes, commit: str) -> bytes:
    operation = _describe_read(path, commit)
    if entry.kind is not ObjectKind.FILE:
        kind = "directory" if entry.kind is ObjectKind.DIRECTORY else entry.kind
        raise GitError(
            f"git could not {operation}: the path or one of its parents is a {kind}",
            code="not-a-file",
            hint="commit a regular file at this path, without symlinks",
        )
    return read_object(git, entry.id, "blob", limit=git.limits.file_bytes, operation=operation)


def format_git_path(path: bytes) -> str:
    """Decode and escape a Git path for display."""
    return escape_controls(path.decode("utf-8", "backslashreplace"))


def _describe_read(path: bytes, commit: str) -> str:
    return f"read {format_git_path(path)} at {commit[:12]}"


class _PathResolver:
    """The state of one path lookup in a commit's tree."""

    def __init__(self, git: Git, commit: str, path: bytes) -> None:
        self._git = git
        self._operation = _describe_read(path, commit)
        self._path = path
        self._trees = [read_root_tree_id(git, commit, operation=self._operation)]
        self._names: list[bytes] = []
        self._remaining = path.split(b"/")[::-1]
        self._links = 0
        self._cache: dict[tuple[str, bytes], Entry | None] = {}

    def find(self) -> TreeFile | None:
        for _ in range(_MAX_STEPS):
            if not self._remaining:
                raise self._build_error("the path is a directory", code="folder")
            name = self._remaining.pop()
            if name in {b"", b"."}:
                continue
            if name == b"..":
                self._leave_directory()
                continue
            entry = self._look_up(name)
            if entry is None:
                return self._handle_missing()
            match entry.kind:
                case ObjectKind.DIRECTORY:
                    self._trees.append(entry.id)
                    self._names.append(name)
                case ObjectKind.SYMLINK:
                    self._follow(entry)
                case ObjectKind.SUBMODULE:
                    raise self._build_error(
                        f"{format_git_path(b'/'.join([*self._names, name]))} is a submodule", code="submodule"
                    )
                case ObjectKind.FILE:
                    if self._remaining:
                        return self._handle_missing()
                    return TreeFile(path=b"/".join([*self._names, name]), id=entry.id, linked=self._links > 0)
        raise self._build_error("the path is too long", code="broken-symlink")

    def list_directory(self) -> TreeDirectory:
        """List the directory that the lookup reached."""
        entries = read_tree(self._git, self._trees[-1], operation=self._operation)
        return TreeDirectory(path=b"/".join(self._names), entries=entries)

    def _look_up(self, name: bytes) -> Entry | None:
        """Look up a name in the current directory. Cached because symlinks can revisit directories."""
        key = (self._trees[-1], name)
        if key not in self._cache:
            self._cache[key] = read_tree(self._git, self._trees[-1], operation=self._operation).get(name)
        return self._cache[key]

    def _handle_missing(self) -> TreeFile | None:
        if self._links:
            raise self._build_error("the path goes through a broken symlink", code="broken-symlink")
        return None

    def _leave_directory(self) -> None:
        if not self._names:
            raise self._build_error("a symlink points outside the repository", code="symlink-outside")
        self._trees.pop()
        self._names.pop()

    def _follow(self, entry: Entry) -> None:
        """Push a symlink's target onto the remaining path."""
        self._links += 1
        if self._links > self._git.limits.links:
            raise self._build_error("too many levels of symlinks", code="broken-symlink")
        target = read_object(self._git, entry.id, "blob", limit=_LINK_BYTES, operation=self._operation)
        if target.startswith(b"/"):
            raise self._build_error("a symlink points outside the repository", code="symlink-outside")
        if not target or b"\0" in target:
            raise self._build_error("the path goes through a broken symlink", code="broken-symlink")
        self._remaining.extend(target.split(b"/")[::-1])

    def _build_error(self, reason: str, *, code: str) -> GitError:
        return GitError(
            f"git could not {self._operation}: {reason}",
            code=code,
            hint="compare with a revision in which this path is a regular file",
        )
