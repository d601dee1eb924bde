"""Map filesystem paths to repository paths."""

import os
from collections.abc import Iterator
from pathlib import Path, PurePath
from typing import Final

from msgspec import Struct

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls

_SEPARATOR: Final = os.sep.encode()
_MAX_SYMLINKS: Final = 40
"""Matches the operating system's limit per path."""


def resolve_parent(path: Path) -> Path:
    """Return the absolute path, resolving symlinks except in the last component. Raises GitError if invalid."""
    if "\0" in str(path):
        raise GitError(
            f"invalid path: {escape_controls(str(path))}", code="outside", hint="specify a lock file or its directory"
        )
    return _resolve(path) if path.name in {"", ".."} else _resolve(path.parent) / path.name


def get_repository_paths(path: Path, root: Path) -> tuple[bytes, ...]:
    """Return the repository paths of a file and of its symlink target. Raises GitError if both are outside `root`."""
    entry = resolve_parent(path)
    target = _resolve(entry) if os.path.islink(entry) else entry  # noqa: PTH114
    candidates = [to_git_path(candidate, root) for candidate in (entry, target)]
    paths = tuple(dict.fromkeys(candidate for candidate in candidates if candidate))
    if not paths:
        raise GitError(
            f"{escape_controls(str(path))} is not a file in the repository {escape_controls(str(root))}",
            code="outside",
            hint="specify a file inside the working tree",
        )
    return paths


def find_git_root(path: Path) -> Path | None:
    """Return the nearest ancestor that contains `.git`, without checking that it is a valid repository.

    For a symlink to a file, the link's location is tried first. See `find_repository`.
    """
    entry = str(resolve_parent(path))
    starts = [entry]
    if os.path.islink(entry):  # noqa: PTH114
        target = os.path.realpath(entry)
        starts = [target] if os.path.isdir(target) else [entry, target]  # noqa: PTH112
    for start in starts:
        for directory in _iter_ancestors(start):
            if os.path.lexists(f"{directory}/.git"):
                return Path(directory)
    return None


def _iter_ancestors(path: str) -> Iterator[str]:
    """Yield an absolute path and its ancestors. With pathlib, this would dominate the time to load a lock file."""
    while path and path != os.sep:
        yield path
        path = path.rpartition(os.sep)[0]
    yield os.sep


class PathTrace(Struct, frozen=True, kw_only=True):
    """The result of resolving a path through a working tree."""

    names: tuple[bytes, ...]
    """The path's repository-relative names: first as written, then after each symlink is resolved."""
    enters: bool
    """Whether any component is inside the tree, so that a change to the tree could redirect the path."""


def trace_path(path: Path, root: Path) -> PathTrace:
    """Resolve an absolute path, including every symlink, and record its names under `root`.

    A change can replace any directory with a symlink or the reverse, so all of these names identify the path.
    """
    # This runs several times per lock file, and pathlib would dominate the run time.
    names: dict[bytes, None] = {}
    enters = False
    links = 0
    root_prefix = os.path.join(root, "")  # noqa: PTH118
    current, remaining = path.anchor, list(path.parts[:0:-1])
    while remaining:
        part = remaining.pop()
        if part in {"", os.curdir, os.pardir}:
            current = os.path.dirname(current) if part == os.pardir else current  # noqa: PTH120
            continue
        entry = os.path.join(current, part)  # noqa: PTH118
        if entry.startswith(root_prefix):
            enters = True
            full_path = os.path.normpath(os.path.join(entry, *reversed(remaining)))  # noqa: PTH118
            if full_path.startswith(root_prefix):
                names.setdefault(os.fsencode(full_path.removeprefix(root_prefix)).replace(_SEPARATOR, b"/"))
        text = _read_symlink(entry) if links < _MAX_SYMLINKS else None
        if text is None:
            current = entry
            continue
        links += 1
        target = PurePath(text)
        current = target.anchor if target.is_absolute() else current
        remaining.extend(target.parts[: 0 if target.is_absolute() else None : -1])
    return PathTrace(names=tuple(names), enters=enters)


def _read_symlink(entry: str) -> str | None:
    try:
        return os.readlink(entry)  # noqa: PTH115
    except OSError, ValueError:
        return None


def to_git_path(path: Path, root: Path) -> bytes | None:
    """Return a Git-style path relative to `root`: empty for the root itself, None if outside it."""
    try:
        relative = path.relative_to(root)
    except ValueError:
        return None
    return os.fsencode(relative).replace(_SEPARATOR, b"/") if relative.parts else b""


def _resolve(path: Path) -> Path:
    """Like `Path.resolve`, but tolerates symlink loops."""
    return Path(os.path.realpath(path))
