"""An in-memory tree of the file names and digests in an image.

Follows "Image Layer Filesystem Changeset" in the OCI Image Format Specification. Whiteouts apply only to lower layers.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

import msgspec
from msgspec import Struct

from lockwarden.core.archives.names import PROVIDER_PREFIX, clean_name
from lockwarden.core.archives.oddities import shown
from lockwarden.core.archives.tar import MemberKind, TarEntry
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import Hash, h1_of_members

_WHITEOUT: Final = b".wh."
_OPAQUE: Final = b".wh..wh..opq"
_OF_THE_TOOL: Final = b".wh..wh."
"""Names reserved by storage drivers, which are ignored in a layer."""
_LONGEST_PART: Final = 255
_LONGEST_PATH: Final = 4095
_MOST_LINKS: Final = 40
"""The same limit as Linux."""
MOST_STEPS: Final = 200_000
"""Total path components traversed for all symlinks. A typical symlink has one or two."""


class _File(Struct, frozen=True):
    digest: bytes


class _Link(Struct, frozen=True):
    target: bytes


class _Folder(Struct, frozen=True):
    children: dict[bytes, _File | _Link | _Folder] = msgspec.field(default_factory=dict)


_Node = _File | _Link | _Folder


class FileTree:
    """A file tree built by applying layers."""

    def __init__(self) -> None:
        self._root = _Folder()
        self._steps = 0

    def add_layer(self, entries: Iterable[TarEntry]) -> None:
        """Apply a layer.

        Raises ArchiveError for path traversal, an overlong name, a path through a symlink or file, or a broken hard
        link.
        """
        additions: list[TarEntry] = []
        for entry in entries:
            path = _parts(entry.name)
            last = path[-1] if path else b""
            if not last.startswith(_WHITEOUT):
                additions.append(entry)  # the split path can have 2,000 parts, so do not retain it
            elif last == _OPAQUE:
                self._clear(path[:-1])
            elif not last.startswith(_OF_THE_TOOL):
                self._remove(path[:-1], last.removeprefix(_WHITEOUT))
        for entry in additions:
            self._add(_parts(entry.name), entry)

    def _clear(self, path: list[bytes]) -> None:
        directory = self._existing(path)
        if directory is not None:
            directory.children.clear()

    def _remove(self, path: list[bytes], name: bytes) -> None:
        directory = self._existing(path)
        if directory is not None:
            directory.children.pop(name, None)

    def _existing(self, path: list[bytes]) -> _Folder | None:
        """Return the directory at `path`, if any. Raises ArchiveError if the path crosses a symlink."""
        directory = self._root
        for part in path:
            node = directory.children.get(part)
            if isinstance(node, _Link):
                raise _through_link(path)
            if not isinstance(node, _Folder):
                return None
            directory = node
        return directory

    def _add(self, path: list[bytes], entry: TarEntry) -> None:
        if not path:
            if entry.kind is not MemberKind.FOLDER:
                raise ArchiveError("the root of the image is not a directory", code=ArchiveFault.CONFLICTING_NAMES)
            return
        directory = self._made(path[:-1])
        name = path[-1]
        match entry.kind:
            case MemberKind.FOLDER:
                if not isinstance(directory.children.get(name), _Folder):
                    directory.children[name] = _Folder()
            case MemberKind.FILE:
                directory.children[name] = _File(entry.digest)
            case MemberKind.LINK:
                directory.children[name] = _Link(entry.target)
            case MemberKind.HARD_LINK:
                directory.children[name] = self._linked(path, entry.target)
            case _:
                assert_never(entry.kind)

    def _made(self, path: list[bytes]) -> _Folder:
        directory = self._root
        for part in path:
            node = directory.children.setdefault(part, _Folder())
            if isinstance(node, _Link):
                raise _through_link(path)
            if isinstance(node, _File):
                raise ArchiveError(
                    f"“{shown(b'/'.join(path))}” is both a file and a directory", code=ArchiveFault.CONFLICTING_NAMES
                )
            directory = node
        return directory

    def _linked(self, path: list[bytes], target: bytes) -> _Node:
        parts = _parts(target)
        directory = self._existing(parts[:-1])
        node = None if directory is None or not parts else directory.children.get(parts[-1])
        if node is None or isinstance(node, _Folder):
            raise ArchiveError(
                f"“{shown(b'/'.join(path))}” is a hard link to “{shown(target)}”, which is not a file in the image",
                code=ArchiveFault.BROKEN_LINK,
            )
        return node

    def files(self) -> Iterator[tuple[bytes, bytes]]:
        """Yield each file's path and SHA-256. A symlink has its own path and its target's digest.

        Raises ArchiveError for a symlink that is broken, loops, leaves the tree or points to a directory, or if
        MAX_SYMLINK_STEPS is exceeded.
        """
        pending: list[tuple[list[bytes], list[_Folder]]] = [([], [self._root])]
        while pending:
            path, ancestors = pending.pop()
            for name, node in ancestors[-1].children.items():
                child_path = [*path, name]
                match node:
                    case _Folder():
                        pending.append((child_path, [*ancestors, node]))
                    case _File():
                        yield b"/".join(child_path), node.digest
                    case _Link():
                        yield b"/".join(child_path), self._followed(child_path, ancestors, node)
                    case _:
                        assert_never(node)

    def _followed(self, path: list[bytes], folders: list[_Folder], link: _Link) -> bytes:
        """Return the digest of a symlink's target. `ancestors` starts at the root."""
        stack = [*folders]
        remaining = _link_parts(path, link)[::-1]
        links = 1
        while remaining:
            self._steps += 1
            if self._steps > MOST_STEPS:
                raise ArchiveError(
                    f"the image's symlinks exceed the limit of {MOST_STEPS} path components in total",
                    code=ArchiveFault.TOO_MANY_MEMBERS,
                )
            part = remaining.pop()
            if part == b"..":
                stack.pop()
                if not stack:
                    raise _leaves(path, link)
                continue
            node = stack[-1].children.get(part)
            match node:
                case None:
                    raise ArchiveError(f"“{_shown(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
                case _File() if not remaining:
                    return node.digest
                case _File():
                    raise ArchiveError(f"“{_shown(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
                case _Folder():
                    stack.append(node)
                case _Link():
                    links += 1
                    if links > _MOST_LINKS:
                        raise ArchiveError(f"“{_shown(path)}” is a symlink loop", code=ArchiveFault.BROKEN_LINK)
                    remaining += _link_parts(path, node)[::-1]
                case _:
                    assert_never(node)
        raise ArchiveError(
            f"“{_shown(path)}” is a symlink to a directory, which Terraform and OpenTofu cannot hash",
            code=ArchiveFault.LINK_TO_FOLDER,
        )


class TreeFacts(Struct, frozen=True, kw_only=True):
    """The result of hashing an image's file tree. It depends only on the layers."""

    h1: Hash
    files: int
    executables: tuple[str, ...]
    """The files at the root whose names start with `terraform-provider-`, sorted."""


def facts_of(tree: FileTree) -> TreeFacts:
    """Hash a tree. Raises ArchiveError for a newline in a name, and like `iter_files`."""
    files = list(tree.files())
    for name, _ in files:
        if b"\n" in name:
            raise ArchiveError(
                f"cannot compute an h1 hash: the file name “{shown(name)}” contains a newline",
                code=ArchiveFault.LINE_FEED_IN_NAME,
            )
    prefix = PROVIDER_PREFIX.encode()
    executables = sorted(name for name, _ in files if name.startswith(prefix) and b"/" not in name)
    return TreeFacts(
        h1=h1_of_members(files),
        files=len(files),
        executables=tuple(name.decode("utf-8", "backslashreplace") for name in executables),
    )


def _parts(name: bytes) -> list[bytes]:
    """Validate and split a path. Absolute paths start at the image root."""
    path = clean_name(name)
    parts = path.split(b"/") if path else []
    if b".." in parts:
        raise ArchiveError(f"path traversal: “{shown(name)}” points outside the image", code=ArchiveFault.CLIMBING_NAME)
    if b"\0" in path:
        raise ArchiveError(f"“{shown(name)}” has a NUL byte", code=ArchiveFault.NUL_IN_NAME)
    if len(path) > _LONGEST_PATH or max(map(len, parts), default=0) > _LONGEST_PART:
        raise ArchiveError(f"“{shown(name)}” is too long for a file name", code=ArchiveFault.TOO_LONG_NAME)
    return parts


def _link_parts(path: list[bytes], link: _Link) -> list[bytes]:
    if link.target.startswith(b"/"):
        raise _leaves(path, link)
    if not link.target or len(link.target) > _LONGEST_PATH:
        raise ArchiveError(f"“{_shown(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
    return [part for part in link.target.split(b"/") if part not in (b"", b".")]


def _leaves(path: list[bytes], link: _Link) -> ArchiveError:
    return ArchiveError(
        f"“{_shown(path)}” is a symlink to “{shown(link.target)}”, which is outside the image",
        code=ArchiveFault.LEAVING_LINK,
    )


def _through_link(path: list[bytes]) -> ArchiveError:
    return ArchiveError(
        f"an entry under “{_shown(path)}” would be written through a symlink", code=ArchiveFault.THROUGH_LINK
    )


def _shown(path: list[bytes]) -> str:
    return shown(b"/".join(path))
