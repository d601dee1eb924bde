"""List what Git tracks, and tell whether it would track another file."""

import os
from collections.abc import Collection, Iterable
from functools import cached_property
from pathlib import Path
from typing import Final

from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.git.listing import list_tracked_paths, parse_once
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.trees import read_tree_file

_IGNORE_FILE: Final = b".gitignore"


class TrackedFiles:
    """The index of one repository. Methods block and raise GitError."""

    def __init__(self, repository: Repository) -> None:
        self.repository = repository

    @cached_property
    def _paths(self) -> frozenset[bytes]:
        return list_tracked_paths(self.repository.git)

    @cached_property
    def _directories(self) -> frozenset[bytes]:
        return parse_once(self.repository.git, self._paths, collect_directories)

    def has_entry(self, path: Path) -> bool:
        """Return whether the path is a tracked file, symlink or submodule."""
        return self.repository.to_git_path(path) in self._paths

    def has_entries_below(self, directory: Path) -> bool:
        return self.repository.to_git_path(directory) in self._directories

    def would_track(self, path: Path, base_commits: Collection[str]) -> bool:
        """Return whether `git add` accepts an untracked file, also under the ignore rules of the base."""
        git_path = self.repository.to_git_path(path)
        if not git_path or b".git" in git_path.lower().split(b"/"):
            return False
        if self.repository.filter_ignored([path]):
            return False
        # A change could otherwise expose a secret by deleting the line that ignores it.
        rule_files = [_IGNORE_FILE, *(parent + b"/" + _IGNORE_FILE for parent in list_parents(git_path))]
        return all(self._has_same_rules(name, commit) for name in rule_files for commit in base_commits)

    def _has_same_rules(self, git_path: bytes, commit: str) -> bool:
        committed = read_tree_file(self.repository.git, commit, git_path)
        path = self.repository.root / os.fsdecode(git_path)
        try:
            current = read_regular_file(path, follow=False, max_bytes=self.repository.git.limits.file_bytes)
        except OSError:
            current = None
        if committed is None:
            return b"!" not in (current or b"")  # New rules can only ignore more, unless they are exceptions.
        return current is not None and convert_crlf_to_lf(current) == convert_crlf_to_lf(committed[1])


def list_parents(git_path: bytes) -> list[bytes]:
    """Return the directories above a repository path, innermost first, without the top directory."""
    parents = []
    while git_path := git_path.rpartition(b"/")[0]:
        parents.append(git_path)
    return parents


def collect_directories(git_paths: Iterable[bytes]) -> frozenset[bytes]:
    """Return all directories above the paths."""
    directories: set[bytes] = set()
    parents = {path.rpartition(b"/")[0] for path in git_paths}
    while parents:
        directories |= parents
        parents = {path.rpartition(b"/")[0] for path in parents if b"/" in path} - directories
    return frozenset(directories)
