"""Read what a CI job has checked out, and from where."""

import os
from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.objects import OBJECT_ID, read_object
from lockwarden.core.workspace.git.revisions import resolve_commit

MAX_LATER_COMMITS: Final = 100
"""How many commits a job may have added on top of the pull request."""
_OPERATION: Final = "read the job's checkout"


def contains_head(git: Git, head: str) -> bool:
    """Return whether HEAD is the commit, merges it, or builds on such a commit. Raises GitError.

    A merge of a descendant is not enough. It is what the merge ref holds after a force push back to an earlier commit.
    """
    wanted = try_resolve(git, head) or head  # Some systems abbreviate the ID.
    commit = resolve_commit(git, "HEAD").id
    for _ in range(MAX_LATER_COMMITS):
        parents = read_parents(git, commit)
        if wanted in (commit, *parents):
            return True
        if not parents:
            break
        commit = parents[0]
    return False


def read_parents(git: Git, revision: str) -> list[str]:
    """Read the commit object itself, because Git's commands hide the parents that a shallow clone lacks."""
    id_ = try_resolve(git, revision)
    if not id_:
        return []
    commit = read_object(git, id_, "commit", limit=git.limits.object_bytes, operation=_OPERATION)
    headers = commit.partition(b"\n\n")[0].decode("ascii", "replace").split("\n")
    parents = (header.removeprefix("parent ") for header in headers if header.startswith("parent "))
    return list(filter(OBJECT_ID.fullmatch, parents))


def try_resolve(git: Git, revision: str) -> str:
    """Return an empty string for a missing or ambiguous revision. A partial clone fails to look up a missing one."""
    try:
        return resolve_commit(git, revision).id
    except GitError:
        return ""


def read_remote_url(git: Git, remote: str) -> str:
    """Return an empty string if there is no such remote. The URL can contain a token. Raises GitError."""
    result = git.run_shared("config", "--get", f"remote.{remote}.url", operation=_OPERATION)
    return os.fsdecode(result.stdout).removesuffix("\n")


def is_clone_of(git: Git, name: str) -> bool:
    """Return whether the URL of `origin` ends with `OWNER/NAME`. Raises GitError."""
    url = read_remote_url(git, "origin").lower().rstrip("/").removesuffix(".git")
    return bool(name) and url.endswith((f"/{name.lower()}", f":{name.lower()}"))
