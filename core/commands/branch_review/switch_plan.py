"""Decide whether the TUI may check a branch out, and with which command."""

import os
from contextlib import suppress
from typing import Final

from lockwarden.core.commands.branch_review.switching import is_name_taken
from lockwarden.core.values.errors import InputError, UnknownRevisionError
from lockwarden.core.workspace.git.repository import Repository

_HEADS: Final = "refs/heads/"
_REMOTES: Final = "refs/remotes/"
_SWITCH: Final = ("switch", "--no-overwrite-ignore", "--no-recurse-submodules")
"""A branch can commit `terraform.tfstate`. By default, Git replaces the user's ignored file of that name.

With `submodule.recurse`, Git also discards the edits in each submodule that the branch moves.
"""


def plan_switch(repository: Repository, revision: str, commit: str) -> tuple[str, ...]:
    """Return the arguments with which Git checks out exactly the reviewed commit. Blocks, and raises InputError."""
    branch = repository.resolve_commit(revision)
    if branch.id != commit:
        raise InputError("the branch has moved since it was checked", hint="review its new commit first")
    # Git would carry the changes over to the branch, where they could end up in its next commit.
    status = ("status", "--porcelain", "--untracked-files=no", "--ignore-submodules=dirty")
    if repository.git.check_output(*status, operation="look for uncommitted changes"):
        raise InputError("your checkout has uncommitted changes", hint="commit or stash them, and switch again")
    # Git only warns of this, and the TUI would cover the warning.
    unnamed = ("rev-list", "--max-count=1", "--ignore-missing", "HEAD", "--not", "--glob=refs/*", commit, "--")
    if repository.git.check_output(*unnamed, operation="look for commits without a branch"):
        raise InputError(
            "your checkout has commits that are on no branch, and a switch would leave them behind",
            hint="run `git branch NAME` to keep them, and switch again",
        )

    name, detach = _get_local_name(branch.ref), (*_SWITCH, "--detach", commit)
    if not name:
        return detach
    try:
        local = repository.resolve_commit(_HEADS + name)
    except UnknownRevisionError:
        return detach if is_name_taken(repository, name) else (*_SWITCH, "--create", name, branch.ref)
    if local.id != commit:
        raise InputError(
            f"your local branch {name} is at another commit than the one that was checked",
            hint="update or rename the local branch, and switch again",
        )
    return (*_SWITCH, name)


def identify_branch_files(repository: Repository, commit: str) -> dict[str, tuple[int, int]]:
    """Return a value that changes when Git writes any file of the commit to the working tree. Blocks."""
    listing = repository.git.check_output("ls-tree", "-r", "-z", "--name-only", commit, operation="list the files")
    files = {}
    for name in os.fsdecode(listing).split("\0")[:-1]:
        with suppress(OSError):
            status = (repository.root / name).lstat()
            files[name] = status.st_ino, status.st_ctime_ns
    return files


def _get_local_name(ref: str) -> str:
    """Return an empty string for a tag, for a revision such as `topic~2`, and for a name that Git would misread."""
    if ref.startswith(_HEADS):
        name = ref.removeprefix(_HEADS)
    elif ref.startswith(_REMOTES):
        name = ref.removeprefix(_REMOTES).partition("/")[2]
    else:
        return ""
    is_misread = name in {"HEAD", "@"} or name.startswith("-") or any(sign in name for sign in ("~", "^", "@{"))
    return "" if is_misread else name
