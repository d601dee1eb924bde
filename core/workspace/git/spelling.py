"""Find Git's spelling of a path in the working tree.

On macOS, `Prod` and `prod` are one directory, but a commit knows only one of those names. With the other, a lookup
would find neither the lock file's base version nor its policy.
"""

import os
from functools import cached_property

from lockwarden.core.system.spelling import fold_name, is_same_entry
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import list_tracked_paths, parse_once


class TrackedSpelling:
    """Reads the index once, and only if the disk may accept another spelling of a path."""

    def __init__(self, git: Git) -> None:
        self._git = git
        self._prefix = os.path.join(git.directory, "")  # noqa: PTH118 - ends with a separator

    def spell(self, git_path: bytes) -> bytes:
        """Return a repository path with its longest tracked prefix spelled as in the index. Raises GitError."""
        # Even a case-sensitive disk on macOS ignores Unicode normalization.
        if git_path.isascii() and not self._ignores_case:
            return git_path
        path = prefix = os.fsdecode(git_path)
        while prefix:
            if tracked := self._find_tracked(prefix):
                return os.fsencode(tracked + path.removeprefix(prefix))
            prefix = prefix.rpartition("/")[0]
        return git_path

    def _find_tracked(self, path: str) -> str | None:
        candidates = self._tracked_paths.get(fold_name(path), ())
        if path in candidates:
            return path
        for candidate in candidates:
            # The disk decides, because two names that look alike can still be two directories.
            if is_same_entry(self._prefix + path, self._prefix + candidate):
                return candidate
        return None

    @cached_property
    def _ignores_case(self) -> bool:
        """The checkout's `core.ignoreCase` is not used, because it is wrong after a copy to another disk."""
        return is_same_entry(f"{self._prefix}.git", f"{self._prefix}.GIT")

    @cached_property
    def _tracked_paths(self) -> dict[str, list[str]]:
        """The tracked files and their directories, by folded path."""
        return parse_once(self._git, list_tracked_paths(self._git), _group_by_folded_path)


def _group_by_folded_path(git_paths: frozenset[bytes]) -> dict[str, list[str]]:
    by_folded_path: dict[str, list[str]] = {}
    seen = {""}
    for git_path in sorted(git_paths):  # The order of the index.
        path = os.fsdecode(git_path)
        while path not in seen:
            seen.add(path)
            by_folded_path.setdefault(fold_name(path), []).append(path)
            path = path.rpartition("/")[0]
    return by_folded_path
