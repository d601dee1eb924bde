"""Identify paths that a change under review can control.

A path is untrusted if any step of its resolution, including symlinks, passes through the change's working tree. The
change's author then controls where the path ends.
"""

import contextlib
import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path, PurePath
from typing import Final

from msgspec import Struct

from lockwarden.core.system.processes import find_program
from lockwarden.core.system.symlinks import iter_resolution_steps
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.survey import survey_directory
from lockwarden.core.workspace.lock_file_search import read_git_file

LENDER_FILE: Final = "lockwarden-lender"
"""In the Git directory of a private repository, a symlink to the working tree whose objects it borrows."""


class TreeLocation(Struct, frozen=True):
    """The first working tree that a path enters, and the rest of the path."""

    root: Path
    relative_path: str
    """Unresolved, with forward slashes. Empty for the root itself."""


class UntrustedPaths(Struct, frozen=True):
    """The working trees under review."""

    roots: tuple[Path, ...] = ()
    """Absolute paths without symlinks."""
    lenders: tuple[Path, ...] = ()
    """With `--branch`, the user's own working tree. It is not reviewed, but it may have any branch checked out."""

    @classmethod
    def from_paths(cls, paths: Iterable[str], *, recursive: bool = False) -> UntrustedPaths:
        """Collect the working trees that contain `paths` and, if `recursive`, any lock files below them."""
        roots: set[Path] = set()
        for path in map(Path, paths):
            # Invalid paths are reported when they are read.
            with contextlib.suppress(OSError, ValueError, GitError):
                roots.update(_iter_working_trees(path))
                if recursive and path.is_dir():
                    roots.update(_iter_nested_working_trees(path))
        links = (root / ".git" / LENDER_FILE for root in sorted(roots))
        lenders = tuple(Path(os.path.realpath(link)) for link in links if os.path.islink(link))  # noqa: PTH114 - pathlib may raise
        return cls(tuple(sorted(roots)), lenders)

    def locate(self, path: str | PurePath, directory: str | PurePath) -> TreeLocation | None:
        """Return where a path relative to `directory` enters a working tree, or None if the path is trusted."""
        if not self.roots or "\0" in str(path):
            return None
        roots_by_name = {str(root): root for root in (*self.roots, *self.lenders)}
        roots_by_id = {_get_file_id(name): root for name, root in roots_by_name.items()}
        for step, remaining in iter_resolution_steps(os.path.join(directory, path)):  # noqa: PTH118 - preserve dot components
            root = roots_by_name.get(step) or roots_by_id.get(_get_file_id(step))
            # A change cannot replace the root itself, so "root/.." is safe.
            if root is not None and remaining[:1] != [".."]:
                return TreeLocation(root, "/".join(remaining))
        return None


NO_UNTRUSTED_PATHS: Final = UntrustedPaths()
"""Used when no change is under review."""
_GIT_HOMES: Final = ("HOME", "XDG_CONFIG_HOME")
_REQUIRED_PROGRAMS: Final = ("git", "gpg", "gpg2")


def reaches_any(path: str | PurePath, edited: Collection[str]) -> bool:
    """Return whether a path passes through one of the `edited` absolute paths, or is a directory that contains one."""
    if any(step in edited for step, _ in iter_resolution_steps(os.path.join(Path.cwd(), path))):  # noqa: PTH118 - preserve dot components
        return True
    prefix = os.path.realpath(path).rstrip("/") + "/"
    return any(name.startswith(prefix) for name in edited)


def remove_untrusted_programs(environ: Mapping[str, str], directory: str, untrusted: UntrustedPaths) -> dict[str, str]:
    """Return the environment without untrusted PATH entries and Git configuration."""
    sanitized = dict(environ)
    if "PATH" in sanitized:
        sanitized["PATH"] = os.pathsep.join(
            entry
            for entry in sanitized["PATH"].split(os.pathsep)
            if not _has_untrusted_programs(entry, directory, untrusted)
        )
    global_config = sanitized.get("GIT_CONFIG_GLOBAL")
    config_variables = _GIT_HOMES if global_config is None else ("GIT_CONFIG_GLOBAL",)
    if any(
        sanitized.get(name) and untrusted.locate(sanitized[name], directory) is not None for name in config_variables
    ):
        sanitized["GIT_CONFIG_GLOBAL"] = os.devnull
    if (system := sanitized.get("GIT_CONFIG_SYSTEM")) and untrusted.locate(system, directory) is not None:
        sanitized["GIT_CONFIG_NOSYSTEM"] = "1"
    return sanitized


def search_checkouts_last(environ: Mapping[str, str], directory: str, checkouts: UntrustedPaths) -> dict[str, str]:
    """Return an environment in which a program of the working trees runs only if there is no other of its name."""
    reordered = dict(environ)
    if "PATH" in reordered:
        entries = reordered["PATH"].split(os.pathsep)
        entries.sort(key=lambda entry: _has_untrusted_programs(entry, directory, checkouts))
        reordered["PATH"] = os.pathsep.join(entries)
    return reordered


def _has_untrusted_programs(entry: str, directory: str, untrusted: UntrustedPaths) -> bool:
    """Decide on one entry of PATH. A directory such as `~/bin` can have a symlink to a program in the working tree."""
    programs = (os.path.join(directory, entry, name) for name in _REQUIRED_PROGRAMS)  # noqa: PTH118 - pathlib is slow
    links = filter(os.path.islink, programs)
    return any(untrusted.locate(path, directory) is not None for path in (entry, *links))


def reject_untrusted_program(names: Iterable[str], environ: Mapping[str, str], untrusted: UntrustedPaths) -> None:
    """Raise ToolError if a program that seems to be missing is in the working tree. `environ` is not sanitized."""
    for name in names:
        program = find_program(name, environ)
        if program is not None and untrusted.locate(program, program.parent) is not None:
            raise ToolError(
                f"refusing to run {program}: it is inside the working tree, which the change under review can modify",
                hint=f"install {name} outside the working tree, and add its directory to PATH",
            )


def _iter_nested_working_trees(top: Path) -> Iterator[Path]:
    """Yield the other working trees that contain the lock files below `top`, or their symlink targets."""
    for entry in survey_directory(top).lock_files:
        # The walk follows no symlinks, so any other lock file is in the same working trees as `top`.
        may_be_nested = entry.repository not in (None, top) or bool(entry.cache)
        if may_be_nested or os.path.islink(entry.path):  # noqa: PTH114 - pathlib raises on permission errors
            yield from _iter_working_trees(entry.path)


def _iter_working_trees(path: Path) -> Iterator[Path]:
    """Yield the working trees that contain a path or its symlink target.

    Superprojects are included, because they control the contents of their submodules.
    """
    entry = resolve_parent(path.absolute())
    for start in {entry, Path(os.path.realpath(entry))}:
        inner: Path | None = None
        for directory in (start, *start.parents):
            if os.path.lexists(directory / ".git"):
                root = Path(os.path.realpath(directory))
                if inner is not None and not _is_submodule(inner, root):
                    break
                yield root
                inner = root


def _is_submodule(inner: Path, outer: Path) -> bool:
    """Return whether `inner`'s Git directory is under `outer`'s `modules` directory."""
    modules = Path(os.path.realpath(_find_git_dir(outer) / "modules"))
    return modules in Path(os.path.realpath(_find_git_dir(inner))).parents


def _find_git_dir(root: Path) -> Path:
    """Return a working tree's Git directory, following a `.git` file."""
    return read_git_file(root) or root / ".git"


def _get_file_id(path: str) -> tuple[int, int] | None:
    """Return the device and inode numbers, or None if the path does not exist."""
    try:
        status = os.lstat(path)
    except OSError, ValueError:
        return None
    return status.st_dev, status.st_ino
