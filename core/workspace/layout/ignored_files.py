"""Decide which files of a checkout may hold secrets.

A change can put the text of any file that it can name into a module's URL, which is then requested and shown in
reports. A file that Git tracks, or would track, is no secret from the author of a change. Every other file may be.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.terraform.configuration.parsing.names import DEFAULT_DATA_DIRECTORY, is_configuration
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.git.paths import find_git_root

if TYPE_CHECKING:
    from lockwarden.core.workspace.git.tracked_files import TrackedFiles


class IgnoredFiles:
    """Asks Git on first use. Methods block and never raise."""

    def __init__(self, environ: Mapping[str, str], base: str = "") -> None:
        self._environ = environ
        self._base = base
        self._indexes: dict[Path, TrackedFiles] = {}
        self._answers: dict[tuple[Path, Path], bool | None] = {}

    def is_ignored(self, repository: Path, path: Path) -> bool | None:
        """Return whether a file below `repository` may hold a secret, or None if Git is not available."""
        if (repository, path) not in self._answers:
            self._answers[repository, path] = self._decide(repository, path)
        return self._answers[repository, path]

    def _decide(self, repository: Path, path: Path) -> bool | None:
        try:
            real_path = Path(os.path.realpath(path))  # A symlink can give a secret any name.
            if _is_installed_module(real_path):
                return False
            return not self._is_shared(repository, real_path)
        except ToolError:
            return None
        except GitError, ValueError:
            return True

    def _is_shared(self, repository: Path, path: Path) -> bool:
        index = self._open(repository)
        if index.has_entry(path):
            return True
        inner = find_git_root(path)
        if inner is None or not inner.is_relative_to(repository):
            return False
        if inner == repository:
            return index.would_track(path, self._list_base_commits(index))
        # A submodule is part of the repository. Another clone in the checkout is not.
        return self._is_shared_submodule(repository, inner) and self._is_shared(inner, path)

    def _is_shared_submodule(self, repository: Path, inner: Path) -> bool:
        while inner != repository:
            outer = find_git_root(inner.parent)
            if outer is None or not self._open(outer).has_entry(inner):
                return False
            inner = outer
        return True

    def _list_base_commits(self, index: TrackedFiles) -> list[str]:
        if not self._base:
            return []
        repository = index.repository
        if self._base == "HEAD" and (merge_sides := repository.find_merge_sides()):
            return [side.revision.id for side in merge_sides]
        return [repository.find_merge_base(repository.resolve_commit(self._base)).id]

    def is_untracked_directory(self, repository: Path, directory: Path) -> bool:
        """Return whether the repository tracks nothing at or below the directory. False if Git fails."""
        try:
            index = self._open(repository)
            return not index.has_entries_below(directory) and not index.has_entry(directory)
        except GitError, ToolError:
            return False

    def _open(self, repository: Path) -> TrackedFiles:
        from lockwarden.core.workspace.git.repository import open_repository  # Only needed inside a repository.
        from lockwarden.core.workspace.git.tracked_files import TrackedFiles

        if repository not in self._indexes:
            self._indexes[repository] = TrackedFiles(open_repository(repository, self._environ))
        return self._indexes[repository]


def _is_installed_module(path: Path) -> bool:
    """Git ignores these files too, but they are published code."""
    return DEFAULT_DATA_DIRECTORY in path.parts and is_configuration(path.name)
