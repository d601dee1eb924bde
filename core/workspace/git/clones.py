"""Open bare and non-bare clones to read their commits."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.system.spelling import is_same_entry
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import GitLimits
from lockwarden.core.workspace.git.repository import open_repository

_GIT: Final = ".git"
_BARE_DIRECTORIES: Final = ("objects", "refs")


def is_clone(directory: Path) -> bool:
    """Return whether a directory looks like a clone, without running Git."""
    return os.path.lexists(directory / _GIT) or looks_bare(directory)


def looks_bare(directory: Path) -> bool:
    """Return whether a directory has the layout of a bare repository."""
    # Unlike os.path, pathlib raises on permission errors.
    return os.path.isfile(directory / "HEAD") and all(os.path.isdir(directory / name) for name in _BARE_DIRECTORIES)  # noqa: PTH112, PTH113


def open_clone(directory: Path, environ: Mapping[str, str], *, limits: GitLimits | None = None) -> Git:
    """Open the clone at an absolute, symlink-free path for reading commits. Performs blocking I/O.

    Raises ToolError if Git is missing, and GitError if the directory is not a readable clone that Git trusts.
    """
    if os.path.lexists(directory / _GIT):
        return open_repository(directory, environ, limits=limits).git
    display_path = escape_controls(str(directory))
    if not looks_bare(directory):
        raise GitError(
            f"{display_path} is not a Git repository",
            code="not-a-repository",
            hint="correct the path, or clone the repository to that path",
        )
    git = Git.create(directory, environ, limits, bare=True)
    operation = "open the repository"
    result = git.run("rev-parse", "--is-bare-repository", "--absolute-git-dir", operation=operation)
    if result.exit_code != 0:
        raise build_git_error(result, operation=operation, directory=directory)
    is_bare, _, git_dir = result.stdout.removesuffix(b"\n").partition(b"\n")
    if is_bare != b"true" or not is_same_entry(os.path.realpath(os.fsdecode(git_dir)), str(directory)):
        raise GitError(
            f"{display_path} looks like a bare repository, but Git does not recognize it as one",
            code="not-a-repository",
            hint="clone the repository again, or set `core.bare = true` and remove `core.worktree` in its Git "
            "configuration",
        )
    return git
