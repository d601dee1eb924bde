"""An in-memory tree of the file names and digests in an image.

Follows "Image Layer Filesystem Changeset" in the OCI Image Format Specification. Whiteouts apply only to lower layers.
"""

from collections.abc import Iterable, Iterator
from typing import Final, assert_never

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.archives.names import PROVIDER_PREFIX, clean_name
from lockwarden.core.authentication.archives.oddities import format_member_name
from lockwarden.core.authentication.archives.tar import MemberKind, TarEntry
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import compute_h1

_WHITEOUT: Final = b".wh."
_OPAQUE: Final = b".wh..wh..opq"
_DRIVER_PREFIX: Final = b".wh..wh."
"""Names reserved by storage drivers, which are ignored in a layer."""
_MAX_NAME_LENGTH: Final = 255
_MAX_PATH_LENGTH: Final = 4095
_MAX_SYMLINK_DEPTH: Final = 40
"""The same limit as Linux."""
MAX_SYMLINK_STEPS: Final = 200_000
"""Total path components traversed for all symlinks. A typical symlink has one or two."""


class _File(Struct, frozen=True):
    digest: bytes


class _Link(Struct, frozen=True):
    target: bytes


class _Directory(Struct, frozen=True):
    children: dict[bytes, _File | _Link | _Directory] = msgspec.field(default_factory=dict)


_Node = _File | _Link | _Directory


class FileTree:
    """A file tree built by applying layers."""

    def __init__(self) -> None:
        self._root = _Directory()
        self._steps = 0

    def add_layer(self, entries: Iterable[TarEntry]) -> None:
        """Apply a layer.

        Raises ArchiveError for path traversal, an overlong name, a path through a symlink or file, or a broken hard
        link.
        """
        additions: list[TarEntry] = []
        for entry in entries:
            path = _split_path(entry.name)
            last = path[-1] if path else b""
            if not last.startswith(_WHITEOUT):
                additions.append(entry)  # the split path can have 2,000 parts, so do not retain it
            elif last == _OPAQUE:
                self._clear(path[:-1])
            elif not last.startswith(_DRIVER_PREFIX):
                self._remove(path[:-1], last.removeprefix(_WHITEOUT))
        for entry in additions:
            self._add(_split_path(entry.name), entry)

    def _clear(self, path: list[bytes]) -> None:
        directory = self._find_directory(path)
        if directory is not None:
            directory.children.clear()

    def _remove(self, path: list[bytes], name: bytes) -> None:
        directory = self._find_directory(path)
        if directory is not None:
            directory.children.pop(name, None)

    def _find_directory(self, path: list[bytes]) -> _Directory | None:
        """Return the directory at `path`, if any. Raises ArchiveError if the path crosses a symlink."""
        directory = self._root
        for part in path:
            node = directory.children.get(part)
            if isinstance(node, _Link):
                raise _make_link_traversal_error(path)
            if not isinstance(node, _Directory):
                return None
            directory = node
        return directory

    def _add(self, path: list[bytes], entry: TarEntry) -> None:
        if not path:
            if entry.kind is not MemberKind.FOLDER:
                raise ArchiveError(
                    "the container image is invalid: its root (/) is not a directory",
                    code=ArchiveFault.CONFLICTING_NAMES,
                )
            return
        directory = self._ensure_directory(path[:-1])
        name = path[-1]
        match entry.kind:
            case MemberKind.FOLDER:
                if not isinstance(directory.children.get(name), _Directory):
                    directory.children[name] = _Directory()
            case MemberKind.FILE:
                directory.children[name] = _File(entry.digest)
            case MemberKind.LINK:
                directory.children[name] = _Link(entry.target)
            case MemberKind.HARD_LINK:
                directory.children[name] = self._resolve_hard_link(path, entry.target)
            case _:
                assert_never(entry.kind)

    def _ensure_directory(self, path: list[bytes]) -> _Directory:
        directory = self._root
        for part in path:
            node = directory.children.setdefault(part, _Directory())
            if isinstance(node, _Link):
                raise _make_link_traversal_error(path)
            if isinstance(node, _File):
                raise ArchiveError(
                    f"“{format_member_name(b'/'.join(path))}” is both a file and a directory in the container image",
                    code=ArchiveFault.CONFLICTING_NAMES,
                )
            directory = node
        return directory

    def _resolve_hard_link(self, path: list[bytes], target: bytes) -> _Node:
        parts = _split_path(target)
        directory = self._find_directory(parts[:-1])
        node = None if directory is None or not parts else directory.children.get(parts[-1])
        if node is None or isinstance(node, _Directory):
            raise ArchiveError(
                f"“{format_member_name(b'/'.join(path))}” is a hard link to "
                f"“{format_member_name(target)}”, which is not a file in the image",
                code=ArchiveFault.BROKEN_LINK,
            )
        return node

    def iter_files(self) -> Iterator[tuple[bytes, bytes]]:
        """Yield each file's path and SHA-256. A symlink has its own path and its target's digest.

        Raises ArchiveError for a symlink that is broken, loops, leaves the tree or points to a directory, or if
        MAX_SYMLINK_STEPS is exceeded.
        """
        pending: list[tuple[list[bytes], list[_Directory]]] = [([], [self._root])]
        while pending:
            path, ancestors = pending.pop()
            for name, node in ancestors[-1].children.items():
                child_path = [*path, name]
                match node:
                    case _Directory():
                        pending.append((child_path, [*ancestors, node]))
                    case _File():
                        yield b"/".join(child_path), node.digest
                    case _Link():
                        yield b"/".join(child_path), self._resolve_symlink(child_path, ancestors, node)
                    case _:
                        assert_never(node)

    def _resolve_symlink(self, path: list[bytes], ancestors: list[_Directory], link: _Link) -> bytes:
        """Return the digest of a symlink's target. `ancestors` starts at the root."""
        stack = [*ancestors]
        remaining = _split_link_target(path, link)[::-1]
        links = 1
        while remaining:
            self._steps += 1
            if self._steps > MAX_SYMLINK_STEPS:
                raise ArchiveError(
                    f"the container image has too many symlinks to resolve (more than {MAX_SYMLINK_STEPS} "
                    "path components in total)",
                    code=ArchiveFault.TOO_MANY_MEMBERS,
                )
            part = remaining.pop()
            if part == b"..":
                stack.pop()
                if not stack:
                    raise _make_escaping_link_error(path, link)
                continue
            node = stack[-1].children.get(part)
            match node:
                case None:
                    raise ArchiveError(f"“{_format_path(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
                case _File() if not remaining:
                    return node.digest
                case _File():
                    raise ArchiveError(f"“{_format_path(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
                case _Directory():
                    stack.append(node)
                case _Link():
                    links += 1
                    if links > _MAX_SYMLINK_DEPTH:
                        raise ArchiveError(f"“{_format_path(path)}” is a symlink loop", code=ArchiveFault.BROKEN_LINK)
                    remaining += _split_link_target(path, node)[::-1]
                case _:
                    assert_never(node)
        raise ArchiveError(
            f"“{_format_path(path)}” is a symlink to a directory, which Terraform and OpenTofu cannot hash",
            code=ArchiveFault.LINK_TO_FOLDER,
        )


class TreeMetadata(Struct, frozen=True, kw_only=True):
    """The result of hashing an image's file tree. It depends only on the layers."""

    h1: Hash
    files: int
    executables: tuple[str, ...]
    """The files at the root whose names start with `terraform-provider-`, sorted."""


def hash_file_tree(tree: FileTree) -> TreeMetadata:
    """Hash a tree. Raises ArchiveError for a newline in a name, and like `iter_files`."""
    files = list(tree.iter_files())
    for name, _ in files:
        if b"\n" in name:
            raise ArchiveError(
                f"cannot compute an h1 hash: the file name “{format_member_name(name)}” contains a newline",
                code=ArchiveFault.LINE_FEED_IN_NAME,
            )
    prefix = PROVIDER_PREFIX.encode()
    executables = sorted(name for name, _ in files if name.startswith(prefix) and b"/" not in name)
    return TreeMetadata(
        h1=compute_h1(files),
        files=len(files),
        executables=tuple(name.decode("utf-8", "backslashreplace") for name in executables),
    )


def _split_path(name: bytes) -> list[bytes]:
    """Validate and split a path. Absolute paths start at the image root."""
    path = clean_name(name)
    parts = path.split(b"/") if path else []
    if b".." in parts:
        raise ArchiveError(
            f"path traversal: “{format_member_name(name)}” points outside the image", code=ArchiveFault.CLIMBING_NAME
        )
    if b"\0" in path:
        raise ArchiveError(
            f"the file name “{format_member_name(name)}” is invalid because it contains a NUL byte",
            code=ArchiveFault.NUL_IN_NAME,
        )
    if len(path) > _MAX_PATH_LENGTH or max(map(len, parts), default=0) > _MAX_NAME_LENGTH:
        raise ArchiveError(f"“{format_member_name(name)}” is too long for a file name", code=ArchiveFault.TOO_LONG_NAME)
    return parts


def _split_link_target(path: list[bytes], link: _Link) -> list[bytes]:
    if link.target.startswith(b"/"):
        raise _make_escaping_link_error(path, link)
    if not link.target or len(link.target) > _MAX_PATH_LENGTH:
        raise ArchiveError(f"“{_format_path(path)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
    return [part for part in link.target.split(b"/") if part not in (b"", b".")]


def _make_escaping_link_error(path: list[bytes], link: _Link) -> ArchiveError:
    return ArchiveError(
        f"“{_format_path(path)}” is a symlink to “{format_member_name(link.target)}”, which is outside the image",
        code=ArchiveFault.LEAVING_LINK,
    )


def _make_link_traversal_error(path: list[bytes]) -> ArchiveError:
    return ArchiveError(
        f"the container image is unsafe to unpack: an entry under “{_format_path(path)}” would be written "
        "through a symlink",
        code=ArchiveFault.THROUGH_LINK,
    )


def _format_path(path: list[bytes]) -> str:
    return format_member_name(b"/".join(path))
