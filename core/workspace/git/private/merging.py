"""Merge two commits in a private repository, as a Git host would. The new objects stay there."""

import os
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.objects import resolve_object_id
from lockwarden.core.workspace.git.process import GitOutput
from lockwarden.core.workspace.git.revisions import is_shallow
from lockwarden.core.workspace.git.trees import format_git_path

_OPERATION: Final = "merge the branch"
_USER_VARIABLES: Final = frozenset({"HOME", "XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM"})
_NO_SYSTEM_FILES: Final = {"GIT_CONFIG_NOSYSTEM": "1", "GIT_ATTR_NOSYSTEM": "1"}
_CONFLICT_EXIT_CODE: Final = 1
_USAGE: Final = "usage: git merge-tree"
"""The start of the error that Git before 2.38 prints for `merge-tree --write-tree`."""


class Merged(NamedTuple):
    commit: str
    """The branch's own commit if it contains the target. Otherwise only the private repository has it."""
    is_empty: bool
    """Whether the merge has the same files as the target."""


class Conflict(NamedTuple):
    paths: tuple[str, ...]
    """Relative to the top. Empty for some conflicts between directories, for which Git names no file."""


def merge_commits(private: Git, target: str, branch: str) -> Merged | Conflict:
    """Merge two full commit IDs. Raises GitError if Git cannot tell what the merge would be.

    Call this before any file is written, because Git reads `.gitattributes` from the disk.
    """
    git = _without_configuration(private)
    fork_points = _list_fork_points(git, target, branch)
    if fork_points == [target]:
        return Merged(branch, is_empty=_read_tree_id(private, branch) == _read_tree_id(private, target))

    options = ("--write-tree", "-z", "--name-only", "--no-messages")
    result = git.run("merge-tree", *options, target, branch, operation=_OPERATION)
    tree, *conflicts = os.fsdecode(result.stdout).removesuffix("\0").split("\0")
    # Some errors have the exit code of a conflict, but they print no tree.
    if result.exit_code == _CONFLICT_EXIT_CODE and tree:
        return Conflict(tuple(conflicts))
    if result.exit_code != 0:
        tree = _combine_trees(git, fork_points, target, branch, cause=_explain_failure(git, result))
    return Merged(_write_commit(git, tree, target, branch), is_empty=tree == _read_tree_id(private, target))


def _without_configuration(git: Git) -> Git:
    """The user's configuration and attributes can name a merge driver or a filter, which Git would run."""
    environ = {name: value for name, value in git.environ.items() if name not in _USER_VARIABLES}
    return replace(git, environ=environ | _NO_SYSTEM_FILES)


def _list_fork_points(git: Git, target: str, branch: str) -> list[str]:
    fork_points = git.run("merge-base", "--all", target, branch, operation=_OPERATION).stdout.decode().split()
    if fork_points:
        return fork_points
    if is_shallow(git):
        raise build_shallow_error()
    raise GitError("they have no common commit", code="unrelated-histories", hint="name another target with `--base`")


def build_shallow_error() -> GitError:
    return GitError(
        "this shallow clone lacks the commit that the branch started from",
        code="missing-object",
        hint="run `git fetch --unshallow`",
    )


def _read_tree_id(git: Git, commit: str) -> str:
    """The running `cat-file` saves a process. For a missing tree, `rev-parse` raises the error that says why."""
    name = f"{commit}^{{tree}}"
    if id_ := resolve_object_id(git, name, operation=_OPERATION):
        return id_
    return git.check_output("rev-parse", "--verify", name, operation=_OPERATION).decode().strip()


def _explain_failure(git: Git, result: GitOutput) -> GitError:
    if _USAGE in result.stderr:
        return GitError(
            "this version of Git cannot merge without a checkout", code="old-git", hint="install Git 2.38 or newer"
        )
    return build_git_error(result, operation=_OPERATION, directory=git.directory, is_partial=git.is_partial_clone())


def _combine_trees(git: Git, fork_points: list[str], target: str, branch: str, *, cause: GitError) -> str:
    """Return the merged tree if the two sides have changed different files. That needs no file's contents."""
    if len(fork_points) > 1:
        raise cause
    git.check_output("read-tree", "-i", "-m", "--aggressive", *fork_points, target, branch, operation=_OPERATION)
    records = git.check_output("ls-files", "--unmerged", "-z", operation=_OPERATION).split(b"\0")[:-1]
    if paths := dict.fromkeys(format_git_path(record.partition(b"\t")[2]) for record in records):
        message = f"both change {summarize_names(paths, 3)}, and {cause.message}"
        raise GitError(message, code=cause.code, hint=cause.hint)
    return git.check_output("write-tree", "--missing-ok", operation=_OPERATION).decode().strip()


def _write_commit(git: Git, tree: str, target: str, branch: str) -> str:
    """`commit-tree` would need an identity. Git's searches expect a commit to be no older than its parents."""
    dates = git.check_output("rev-list", "--no-walk", "--timestamp", target, branch, "--", operation=_OPERATION)
    signature = f"Lockwarden <> {max(int(line.split()[0]) for line in dates.splitlines())} +0000"
    headers = (f"tree {tree}", f"parent {target}", f"parent {branch}", f"author {signature}", f"committer {signature}")
    text = "\n".join(headers) + "\n\nMerge the branch for its review\n"
    commit = git.check_output("hash-object", "-w", "-t", "commit", "--stdin", stdin=text.encode(), operation=_OPERATION)
    return commit.decode().strip()
