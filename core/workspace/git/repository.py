"""Read-only access to the Git repository that contains a lock file."""

import os
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.system.spelling import is_same_entry
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git import history, revisions
from lockwarden.core.workspace.git import merge_sides as unfinished
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import (
    list_commit_files,
    list_tracked_files,
    read_unmerged_stages,
    read_working_tree_listing,
)
from lockwarden.core.workspace.git.mainline import iter_earlier_files, list_earlier_versions
from lockwarden.core.workspace.git.model import (
    Commit,
    FileAtRevision,
    GitLimits,
    IgnoreRule,
    ObjectKind,
    PastRevision,
    Revision,
    Side,
    Suggestion,
)
from lockwarden.core.workspace.git.paths import find_git_root, get_repository_paths, to_git_path, trace_path
from lockwarden.core.workspace.git.renames import filter_committed_paths, find_files_by_name, find_rename_source
from lockwarden.core.workspace.git.sharing import compute_once_per_run
from lockwarden.core.workspace.git.spelling import TrackedSpelling
from lockwarden.core.workspace.git.trees import find_tree_entry, read_regular_file, read_tree_file
from lockwarden.core.workspace.git.watching import note_git_state

_IGNORE_CODES: Final = frozenset({0, 1})
"""Exit codes of a successful `git check-ignore`."""


def find_repository(path: Path, environ: Mapping[str, str], *, limits: GitLimits | None = None) -> Repository | None:
    """Return the repository whose working tree contains `path`, or None. Performs blocking I/O.

    Uses the nearest ancestor with a `.git` that Git accepts. This excludes bare repositories and committed directories
    that imitate one. For a symlink to a file, the link's location is tried before its target. A symlink to a directory
    is followed.

    Raises ToolError if Git is needed but missing, and GitError if Git distrusts or cannot read the repository.
    """
    directory = find_git_root(path)
    return None if directory is None else open_repository(directory, environ, limits=limits)


def open_repository(directory: Path, environ: Mapping[str, str], *, limits: GitLimits | None = None) -> Repository:
    """Open the repository rooted at a directory that contains `.git`. Raises like `find_repository`."""
    note_git_state(directory)
    git = Git.create(directory, environ, limits)
    operation = "open the repository"
    result = git.run_shared("rev-parse", "--is-bare-repository", "--show-toplevel", operation=operation)
    is_bare, _, toplevel = result.stdout.removesuffix(b"\n").partition(b"\n")
    display_path = escape_controls(str(git.directory))
    if is_bare == b"true":
        raise GitError(
            f"the repository in {display_path} is bare and has no working tree",
            code="bare-repository",
            hint="use one of the working trees listed by `git worktree list`",
        )
    if result.exit_code != 0:
        raise build_git_error(result, operation=operation, directory=git.directory)
    if not is_same_entry(os.path.realpath(os.fsdecode(toplevel)), str(git.directory)):
        raise GitError(
            f"{display_path} contains .git, but Git reports the working tree as "
            f"{escape_controls(os.fsdecode(toplevel))}",
            code="not-a-repository",
            hint="run `git config --unset core.worktree` if that setting is wrong, or clone the repository again",
        )
    git = _use_index_of_commit(git, environ.get("GIT_INDEX_FILE", ""))
    merge_heads = unfinished.read_announced_heads(environ)
    return Repository(root=git.directory, git=git, spelling=TrackedSpelling(git), announced_heads=merge_heads)


def _use_index_of_commit(git: Git, index: str) -> Git:
    """`git commit PATH` and `git commit -a` give their hooks a temporary index, which holds what is committed."""
    if not os.path.isabs(index):  # noqa: PTH117 - an empty string is not a path
        return git
    # The variable is inherited by every process, so it may belong to another repository.
    if not is_same_entry(os.path.realpath(Path(index).parent), os.path.realpath(unfinished.find_git_directory(git))):
        return git
    return replace(git, environ={**git.environ, "GIT_INDEX_FILE": index})


def _exclude_all(_: bytes) -> bool:
    return False


class Repository(Struct, frozen=True, kw_only=True):
    """A repository with a working tree. Methods block, never write or fetch, and raise GitError on failure.

    Comparisons use the files on disk, not the staged versions, even in a pre-commit hook.
    """

    root: Path
    """An absolute path without symlinks."""
    git: Git
    spelling: TrackedSpelling
    announced_heads: tuple[str, ...] = ()
    """The commits that `git merge` is merging, if it has started this process as a hook."""

    @property
    def root_prefix(self) -> str:
        """The start of every absolute path in the working tree."""
        return str(self.root).removesuffix("/") + "/"

    def to_git_path(self, path: Path) -> bytes | None:
        """Return an absolute path as Git spells it: empty for the root itself, None if outside the working tree."""
        git_path = to_git_path(path, self.root)
        if git_path is None:
            return None
        return self.spelling.spell(git_path)

    def _get_git_paths(self, path: Path) -> tuple[bytes, ...]:
        """Return Git's names for a file and for its symlink target. See `get_repository_paths`."""
        resolve = partial(get_repository_paths, path, self.root)
        names = compute_once_per_run(self.root, (get_repository_paths, path), resolve)
        return tuple(map(self.spelling.spell, names))

    def resolve(self, name: str) -> Revision:
        """Like `resolve_commit`, but include display metadata."""
        return revisions.resolve_revision(self.git, name)

    def resolve_commit(self, name: str) -> Commit:
        """Resolve a revision. Raises UnknownRevisionError with a hint on how to fetch it."""
        return revisions.resolve_commit(self.git, name)

    def find_merge_base(self, revision: Commit) -> Commit:
        """Return the merge base with HEAD, or `revision` if there is none."""
        return revisions.find_merge_base(self.git, revision)

    def read_file(self, revision: Commit, path: Path, *, current_data: bytes | None = None) -> FileAtRevision | None:
        """Return a file at a revision, or None if it did not exist.

        Pass `current_data` to follow a committed or uncommitted rename. Raises GitError for an oversized file, a
        directory, a submodule, a broken or escaping symlink, and corrupt or missing objects.
        """
        current_paths = self._get_git_paths(path)
        current_path = os.fsdecode(current_paths[0])
        # Try the path as written first, because a directory in it may have become a symlink since then.
        git_paths = tuple(dict.fromkeys((*self.get_path_aliases(path), *current_paths)))
        for git_path in git_paths:
            if (result := read_tree_file(self.git, revision.id, git_path)) is not None:
                tree_file, data = result
                linked_to = os.fsdecode(tree_file.path) if tree_file.linked or git_path != current_paths[0] else None
                is_relinked = git_path != git_paths[0] or tree_file.path != current_paths[-1]
                return FileAtRevision(path=current_path, data=data, linked_to=linked_to, is_relinked=is_relinked)
        if current_data is None:
            return None
        source = find_rename_source(
            self.git, revision.id, current_paths[-1], current_data, filter_existing=self._filter_existing
        )
        if source is None or (result := read_tree_file(self.git, revision.id, source)) is None:
            return None
        return FileAtRevision(path=current_path, data=result[1], renamed_from=os.fsdecode(source))

    def get_path_aliases(self, path: Path) -> tuple[bytes, ...]:
        """Return a path's repository-relative names before and after resolving symlinks. See `trace_path`."""
        names = compute_once_per_run(
            self.root, (trace_path, path), lambda: trace_path(Path.cwd() / path, self.root).names
        )
        return tuple(map(self.spelling.spell, names))

    def read_regular_file(self, revision: Commit, git_path: str) -> bytes | None:
        """Return a file's contents at a revision, rejecting symlinks."""
        return read_regular_file(self.git, revision.id, os.fsencode(git_path))

    def read_linked_file(self, revision: Commit, git_path: bytes) -> tuple[str, bytes] | None:
        """Return a file's resolved path and contents at a revision, following symlinks inside the repository."""
        result = read_tree_file(self.git, revision.id, git_path)
        return None if result is None else (os.fsdecode(result[0].path), result[1])

    def get_entry_kind(self, revision: Commit, directory: Path) -> ObjectKind | None:
        """Return the kind of entry at a directory's path in a revision, or of its first non-directory ancestor."""
        git_path = self.to_git_path(directory)
        entry = None if not git_path else find_tree_entry(self.git, revision.id, git_path)
        return None if entry is None else entry.kind

    def get_submodule_commit(self, revision: Commit, git_path: bytes) -> str | None:
        """Return the commit ID of the submodule at `git_path` in a revision, or None."""
        entry = find_tree_entry(self.git, revision.id, git_path) if git_path else None
        return entry.id if entry is not None and entry.kind is ObjectKind.SUBMODULE else None

    def list_removed_submodules(self, revision: Commit) -> tuple[bytes, ...]:
        """Return the paths of submodules that are in the revision but not in the index."""
        listings = (list_commit_files(self.git, revision.id, _exclude_all), list_tracked_files(self.git, _exclude_all))
        previous, current = (
            {entry.path for entry in listing if entry.kind is ObjectKind.SUBMODULE} for listing in listings
        )
        return tuple(sorted(previous - current))

    def list_current_files(self, include: Callable[[bytes], bool]) -> Collection[bytes]:
        """Return the matching files that exist, and that Git tracks or would track."""
        records = read_working_tree_listing(self.git).split(b"\0")
        paths = (record[2:] if record.startswith(b"? ") else record.partition(b"\t")[2] for record in records)
        return self._filter_existing(set(filter(include, paths)))

    def list_deleted_files(self, revision: Commit, name: str) -> tuple[bytes, ...]:
        """Return the revision's files with this name that no longer exist on disk."""
        committed = find_files_by_name(self.git, revision.id, os.fsencode(name))
        existing = self._filter_existing(committed)
        return tuple(sorted(path for path in committed if path not in existing))

    def list_recent_revisions(
        self, path: Path, *, limit: int = 50, current_data: bytes | None = None
    ) -> tuple[PastRevision, ...]:
        """List the commits up to HEAD that changed a file, newest first, following renames.

        In a shallow clone, the oldest commit appears to change every file. See `read_tree_file` for `current_data`.
        """
        git_paths = self._get_git_paths(path)
        return history.list_recent_changes(
            self.git, git_paths, current_data, limit=limit, filter_existing=self._filter_existing
        )

    def list_earlier_versions(
        self, path: Path, *, limit: int, current_data: bytes, start: Commit
    ) -> tuple[PastRevision, ...]:
        """Return a first-parent commit for each distinct version of a file up to `start`, newest first."""
        git_path = self._get_git_paths(path)[0]
        return list_earlier_versions(
            self.git, start.id, git_path, current_data, limit=limit, filter_existing=self._filter_existing
        )

    def list_full_history(
        self, start: Commit, git_paths: Iterable[str], *, limit: int = 1000
    ) -> tuple[tuple[Revision, ...], bool]:
        """Return the newest commits up to `start` that changed any of the paths, and whether the list is complete."""
        commits = revisions.list_full_history(
            self.git, start.id, [os.fsencode(path) for path in git_paths], limit=limit
        )
        return tuple(commits), len(commits) < limit and not revisions.is_shallow(self.git)

    def iter_earlier_files(self, start: Commit, name: str) -> Iterator[bytes]:
        """Yield recent contents of all files with this name, up to `start`."""
        return iter_earlier_files(self.git, start.id, name)

    def suggest_base_branches(self) -> tuple[Suggestion, ...]:
        """Return the default branch and the current branch's upstream."""
        return history.suggest_base_branches(self.git)

    def read_unmerged_stages(self, path: Path) -> Mapping[int, bytes]:
        """Return both sides of an unmerged file, by index stage."""
        return read_unmerged_stages(self.git, self._get_git_paths(path))

    def find_merge_sides(self) -> tuple[Side, ...]:
        """Return the sides of any merge, rebase or cherry-pick in progress, ours first."""
        return unfinished.find_merge_sides(self.git, self.announced_heads)

    def filter_ignored(self, paths: Iterable[Path]) -> frozenset[Path]:
        """Return the paths that Git ignores. Tracked files are never ignored."""
        return frozenset(self.find_ignore_rules(paths))

    def find_ignore_rules(self, paths: Iterable[Path]) -> dict[Path, IgnoreRule]:
        """Return the deciding rule for each path that Git ignores."""
        by_git_path = {self._get_git_paths(path)[0]: path for path in paths}
        return {
            by_git_path[git_path]: IgnoreRule(self.root / os.fsdecode(file), int(line), os.fsdecode(pattern))
            for file, line, pattern, git_path in self._check_ignore(by_git_path)
        }

    def filter_ignored_untracked(self, git_paths: Collection[bytes]) -> set[bytes]:
        """Like `filter_ignored`, for untracked repository paths. This saves a search of the index for each."""
        return {git_path for *_, git_path in self._check_ignore(git_paths, "--no-index")}

    def _check_ignore(self, git_paths: Collection[bytes], *options: str) -> list[tuple[bytes, bytes, bytes, bytes]]:
        """Return the file, line and pattern of the deciding rule, and the path, for each path that Git ignores."""
        if not git_paths:
            return []
        # check-ignore does not support literal pathspecs. The "./" prefix prevents pathspec magic.
        command = ("--no-literal-pathspecs", "check-ignore", "-z", "--stdin", "--verbose", *options)
        operation = "check for ignored files"
        result = self.git.run(*command, operation=operation, stdin=b"".join(b"./%s\0" % path for path in git_paths))
        if result.exit_code not in _IGNORE_CODES:
            raise build_git_error(result, operation=operation, directory=self.git.directory)

        fields = result.stdout.split(b"\0")
        matches = zip(fields[::4], fields[1::4], fields[2::4], fields[3::4], strict=False)
        return [
            (file, line, pattern, git_path.removeprefix(b"./"))
            for file, line, pattern, git_path in matches
            if not pattern.startswith(b"!")  # Git also reports a rule that includes the path again.
        ]

    def exists_on_disk(self, path: bytes) -> bool:
        """Return whether a repository path exists and none of its parent directories is a symlink."""
        entry = os.path.join(os.fsencode(self.root), path)  # noqa: PTH118
        directory = os.path.dirname(entry)  # noqa: PTH120
        if not os.path.lexists(entry) or os.path.realpath(directory) != directory:  # Cheapest check first.
            return False
        # After `git mv prod Prod`, a case-insensitive disk still finds the old path.
        return self.spelling.spell(path) == path

    def _filter_existing(self, paths: Collection[bytes]) -> Collection[bytes]:
        """Return the paths that exist on disk or are only excluded by a sparse checkout."""
        on_disk = {path for path in paths if self.exists_on_disk(path)}
        if len(on_disk) < len(paths) and self._is_sparse():
            return on_disk | filter_committed_paths(self.git, self.resolve_commit("HEAD").id, paths)
        return on_disk

    def _is_sparse(self) -> bool:
        git_dir = self.root / ".git"
        if git_dir.is_dir() and not (git_dir / "info" / "sparse-checkout").exists():
            return False  # Without patterns, the setting has no effect.
        name = "core.sparseCheckout"
        if name not in self.git.settings:
            result = self.git.run("config", "--type=bool", "--get", name, operation=f"read the `{name}` setting")
            self.git.settings[name] = result.stdout.strip()
        return self.git.settings[name] == b"true"
