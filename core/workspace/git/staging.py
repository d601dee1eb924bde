"""Compare the index with HEAD and with the working tree."""

import os
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.objects import read_object
from lockwarden.core.workspace.git.repository import Repository


class StagedPaths(NamedTuple):
    changed: tuple[Path, ...]
    """The paths that the index adds, edits or deletes. Those of `git add --intent-to-add` are not among them."""
    unmerged: tuple[Path, ...]


def list_staged_paths(repository: Repository) -> StagedPaths:
    """Works before the first commit too. It reads no file of the working tree. Raises GitError."""
    arguments = ("--cached", "--name-status", "-z", "--no-renames", "--no-ext-diff", "--ignore-submodules=dirty")
    fields = repository.git.check_output("diff", *arguments, operation="list the staged files").split(b"\0")
    records = zip(fields[::2], fields[1::2], strict=False)
    statuses = {repository.root / os.fsdecode(name): status for status, name in records}
    unmerged = (path for path, status in statuses.items() if status == b"U")
    return StagedPaths(changed=tuple(statuses), unmerged=tuple(unmerged))


class UnstagedPaths(ChangedPaths):
    """Finds the paths that differ from the index."""

    def __init__(self, repository: Repository) -> None:
        super().__init__(repository, ["the index"])

    def read_staged(self, path: Path, *, limit: int) -> bytes | None:
        """Return the file's contents in the index, or None if it has none. Raises GitError."""
        entry = self._committed[0].get(self.repository.to_git_path(path) or b"")
        if entry is None:
            return None
        blob_id = entry.split()[-1].decode()
        return read_object(self.repository.git, blob_id, "blob", limit=limit, operation="read a staged file")

    def needs_adding(self, path: Path) -> bool:
        """Return whether `git add` would stage it. `touches` also holds for a missing file in a new directory."""
        return self.repository.to_git_path(path) in self._current and self.touches(path)

    def is_untracked(self, path: Path) -> bool:
        """Return whether the index lacks a file that `git add` would add."""
        name = self.repository.to_git_path(path)
        return name in self._current and name not in self._committed[0]

    def list_tracked(self, directory: str) -> list[str]:
        """Return the paths that the index has directly in a directory."""
        return self._tracked_by_directory.get(directory, [])

    @cached_property
    def _tracked_by_directory(self) -> dict[str, list[str]]:
        by_directory: dict[str, list[str]] = {}
        for path in map(self._make_absolute, self._committed[0]):
            by_directory.setdefault(path.rpartition("/")[0], []).append(path)
        return by_directory

    @cached_property
    def _committed(self) -> list[dict[bytes, bytes]]:
        tracked = ((name, entry.split()) for name, entry in self._current.items())
        return [{name: b"%s blob %s" % (fields[1], fields[2]) for name, fields in tracked if len(fields) > 1}]
