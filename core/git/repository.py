"""Read-only access to the Git repository that contains a lock file."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.git import history, revisions
from lockwarden.core.git import merge_sides as unfinished
from lockwarden.core.git.errors import refusal
from lockwarden.core.git.executable import Git
from lockwarden.core.git.listing import files_of, tracked, unmerged
from lockwarden.core.git.mainline import earlier_files, earlier_states
from lockwarden.core.git.model import (
    Commit,
    FileAtRevision,
    GitLimits,
    ObjectKind,
    PastRevision,
    Revision,
    Side,
    Suggestion,
)
from lockwarden.core.git.paths import folder_with_git, inside, places_of, way_of
from lockwarden.core.git.renames import files_named, paths_at, source_of
from lockwarden.core.git.trees import entry_at, nearest, read_file, read_plain
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.printable import reveal

_IGNORE_CODES: Final = frozenset({0, 1})
"""Exit codes of a successful `git check-ignore`."""


def find_repository(path: Path, environ: Mapping[str, str], *, limits: GitLimits | None = None) -> Repository | None:
    """Return the repository whose working tree contains `path`, or None. Performs blocking I/O.

    Uses the nearest ancestor with a `.git` that Git accepts. This excludes bare repositories and committed directories
    that imitate one. For a symlink to a file, the link's location is tried before its target. A symlink to a directory
    is followed.

    Raises ToolError if Git is needed but missing, and GitError if Git distrusts or cannot read the repository.
    """
    directory = folder_with_git(path)
    return None if directory is None else open_repository(directory, environ, limits=limits)


def open_repository(folder: Path, environ: Mapping[str, str], *, limits: GitLimits | None = None) -> Repository:
    """Open the repository rooted at a directory that contains `.git`. Raises like `find_repository`."""
    git = Git.at(folder, environ, limits)
    operation = "open the repository"
    result = git.ask("rev-parse", "--is-bare-repository", "--show-toplevel", doing=operation)
    is_bare, _, toplevel = result.printed.removesuffix(b"\n").partition(b"\n")
    display_path = reveal(str(git.folder))
    if is_bare == b"true":
        raise GitError(
            f"the repository in {display_path} is bare and has no working tree",
            code="bare-repository",
            hint="use one of the working trees listed by `git worktree list`",
        )
    if result.exit_code != 0:
        raise refusal(result, doing=operation, folder=git.folder)
    if os.path.realpath(toplevel) != os.fsencode(git.folder):
        raise GitError(
            f"{display_path} contains .git, but Git reports the working tree as {reveal(os.fsdecode(toplevel))}",
            code="not-a-repository",
            hint="check `core.worktree`, and that .git is a complete repository",
        )
    return Repository(root=git.folder, git=git)


def _no_file(_: bytes) -> bool:
    return False


class Repository(Struct, frozen=True, kw_only=True):
    """A repository with a working tree. Methods block, never write or fetch, and raise GitError on failure.

    Comparisons use the files on disk, not the staged versions, even in a pre-commit hook.
    """

    root: Path
    """An absolute path without symlinks."""
    git: Git

    def relative(self, path: Path) -> str:
        """Return a file's repository path without following a final symlink. Raises GitError if it is outside."""
        return os.fsdecode(places_of(path, self.root)[0])

    def resolve(self, name: str) -> Revision:
        """Like `resolve_commit`, but include display metadata."""
        return revisions.resolve(self.git, name)

    def commit_at(self, name: str) -> Commit:
        """Resolve a revision. Raises UnknownRevisionError with a hint on how to fetch it."""
        return revisions.commit_at(self.git, name)

    def left_at(self, revision: Commit) -> Commit:
        """Return the merge base with HEAD, or `revision` if there is none."""
        return revisions.left_at(self.git, revision)

    def file_at(self, revision: Commit, path: Path, *, now: bytes | None = None) -> FileAtRevision | None:
        """Return a file at a revision, or None if it did not exist.

        Pass `current_data` to follow a committed or uncommitted rename. Raises GitError for an oversized file, a
        directory, a submodule, a broken or escaping symlink, and corrupt or missing objects.
        """
        current_paths = places_of(path, self.root)
        current_path = os.fsdecode(current_paths[0])
        # Try the path as written first, because a directory in it may have become a symlink since then.
        git_paths = tuple(dict.fromkeys((*self.names(path), *current_paths)))
        for git_path in git_paths:
            if (result := read_file(self.git, revision.id, git_path)) is not None:
                tree_file, data = result
                linked_to = os.fsdecode(tree_file.path) if tree_file.linked or git_path != current_paths[0] else None
                return FileAtRevision(path=current_path, data=data, linked_to=linked_to)
        if now is None:
            return None
        source = source_of(self.git, revision.id, current_paths[-1], now, still_there=self._still_there)
        if source is None or (result := read_file(self.git, revision.id, source)) is None:
            return None
        return FileAtRevision(path=current_path, data=result[1], renamed_from=os.fsdecode(source))

    def names(self, path: Path) -> tuple[bytes, ...]:
        """Return a path's repository-relative names before and after resolving symlinks. See `trace_path`."""
        return way_of(Path.cwd() / path, self.root).names

    def nearest_file(self, revision: Commit, place: bytes, name: str) -> tuple[str, bytes] | None:
        """Return the path and contents of the nearest `name`, searching upwards from `git_path` at a revision."""
        result = nearest(self.git, revision.id, place, os.fsencode(name))
        return None if result is None else (os.fsdecode(result[0]), result[1])

    def plain_file(self, revision: Commit, place: str) -> bytes | None:
        """Return a file's contents at a revision, rejecting symlinks."""
        return read_plain(self.git, revision.id, os.fsencode(place))

    def linked_file(self, revision: Commit, place: bytes) -> tuple[str, bytes] | None:
        """Return a file's resolved path and contents at a revision, following symlinks inside the repository."""
        result = read_file(self.git, revision.id, place)
        return None if result is None else (os.fsdecode(result[0].path), result[1])

    def kind_at(self, revision: Commit, folder: Path) -> ObjectKind | None:
        """Return the kind of entry at a directory's path in a revision, or of its first non-directory ancestor."""
        git_path = inside(folder, self.root)
        entry = None if not git_path else entry_at(self.git, revision.id, git_path)
        return None if entry is None else entry.kind

    def submodule_at(self, revision: Commit, place: bytes) -> str | None:
        """Return the commit ID of the submodule at `git_path` in a revision, or None."""
        entry = entry_at(self.git, revision.id, place) if place else None
        return entry.id if entry is not None and entry.kind is ObjectKind.SUBMODULE else None

    def submodules_gone(self, revision: Commit) -> tuple[bytes, ...]:
        """Return the paths of submodules that are in the revision but not in the index."""
        listings = (files_of(self.git, revision.id, _no_file), tracked(self.git, _no_file))
        previous, current = (
            {entry.path for entry in listing if entry.kind is ObjectKind.SUBMODULE} for listing in listings
        )
        return tuple(sorted(previous - current))

    def gone(self, revision: Commit, name: str) -> tuple[bytes, ...]:
        """Return the revision's files with this name that no longer exist on disk."""
        committed = files_named(self.git, revision.id, os.fsencode(name))
        existing = self._still_there(committed)
        return tuple(sorted(path for path in committed if path not in existing))

    def recent_revisions(self, path: Path, *, limit: int = 50, now: bytes | None = None) -> tuple[PastRevision, ...]:
        """List the commits up to HEAD that changed a file, newest first, following renames.

        In a shallow clone, the oldest commit appears to change every file. See `read_file` for `current_data`.
        """
        git_paths = places_of(path, self.root)
        return history.recent(self.git, git_paths, now, limit=limit, still_there=self._still_there)

    def earlier_states(self, path: Path, *, limit: int, now: bytes, start: Commit) -> tuple[PastRevision, ...]:
        """Return a first-parent commit for each distinct version of a file up to `start`, newest first."""
        git_path = places_of(path, self.root)[0]
        return earlier_states(self.git, start.id, git_path, now, limit=limit, still_there=self._still_there)

    def past_of(self, start: Commit, places: Iterable[str], *, limit: int = 1000) -> tuple[tuple[Revision, ...], bool]:
        """Return the newest commits up to `start` that changed any of the paths, and whether the list is complete."""
        commits = revisions.ever_changing(self.git, start.id, [os.fsencode(path) for path in places], limit=limit)
        return tuple(commits), len(commits) < limit and not revisions.is_shallow(self.git)

    def earlier_files(self, start: Commit, name: str) -> Iterator[bytes]:
        """Yield recent contents of all files with this name, up to `start`."""
        return earlier_files(self.git, start.id, name)

    def suggestions(self) -> tuple[Suggestion, ...]:
        """Return the default branch and the current branch's upstream."""
        return history.suggestions(self.git)

    def unmerged(self, path: Path) -> Mapping[int, bytes]:
        """Return both sides of an unmerged file, by index stage."""
        return unmerged(self.git, places_of(path, self.root))

    def sides(self) -> tuple[Side, ...]:
        """Return the sides of any merge, rebase or cherry-pick in progress, ours first."""
        return unfinished.sides(self.git)

    def ignored(self, paths: Iterable[Path]) -> frozenset[Path]:
        """Return the paths that Git ignores. Tracked files are never ignored."""
        # check-ignore does not support literal pathspecs. The "./" prefix prevents pathspec magic.
        by_git_path = {b"./" + places_of(path, self.root)[0]: path for path in paths}
        if not by_git_path:
            return frozenset()
        command = ("--no-literal-pathspecs", "check-ignore", "-z", "--stdin")
        operation = "check for ignored files"
        result = self.git.ask(*command, doing=operation, given=b"\0".join([*by_git_path, b""]))
        if result.exit_code not in _IGNORE_CODES:
            raise refusal(result, doing=operation, folder=self.git.folder)
        return frozenset(by_git_path[git_path] for git_path in result.printed.split(b"\0") if git_path)

    def is_there(self, path: bytes) -> bool:
        """Return whether a repository path exists and none of its parent directories is a symlink."""
        entry = os.path.join(os.fsencode(self.root), path)  # noqa: PTH118
        directory = os.path.dirname(entry)  # noqa: PTH120
        return os.path.lexists(entry) and os.path.realpath(directory) == directory  # Cheapest check first.

    def _still_there(self, paths: Collection[bytes]) -> Collection[bytes]:
        """Return the paths that exist on disk or are only excluded by a sparse checkout."""
        on_disk = {path for path in paths if self.is_there(path)}
        if len(on_disk) < len(paths) and self._is_sparse():
            return on_disk | paths_at(self.git, self.commit_at("HEAD").id, paths)
        return on_disk

    def _is_sparse(self) -> bool:
        git_dir = self.root / ".git"
        if git_dir.is_dir() and not (git_dir / "info" / "sparse-checkout").exists():
            return False  # Without patterns, the setting has no effect.
        name = "core.sparseCheckout"
        if name not in self.git.settings:
            result = self.git.ask("config", "--type=bool", "--get", name, doing="read a setting")
            self.git.settings[name] = result.printed.strip()
        return self.git.settings[name] == b"true"
