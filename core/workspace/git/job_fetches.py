"""Read the traces that `git fetch` and `git checkout` leave in a job's clone. Git has no other record of them."""

import os
from typing import Final, NamedTuple

from lockwarden.core.system.environment import get_utc_now
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import read_remote_url
from lockwarden.core.workspace.git.merge_sides import find_git_directory

MAX_STEP_SECONDS: Final = 600
"""How far apart a fetch and the next step may be, if nothing else shows that they belong to one job."""
_SYSTEM_CHECKOUT: Final = "^checkout: .* to ([0-9a-f]{40,}|FETCH_HEAD)$"
"""The reflog entry of a CI system's checkout. A step that visits another branch names that branch."""
_OPERATION: Final = "read what the job has fetched"


class FetchedRef(NamedTuple):
    id: str
    branch: str
    """Empty for a commit ID, a tag or another ref."""
    url: str


def list_last_fetch(git: Git) -> list[FetchedRef] | None:
    """Return what the last `git fetch` has asked for, even if up to date, or None if none has run. Raises GitError."""
    try:
        listing = os.fsdecode((find_git_directory(git) / "FETCH_HEAD").read_bytes())
    except OSError:
        return None
    fetched = []
    # A line looks like `ID<tab>not-for-merge<tab>branch 'main' of URL`. A branch's name has no spaces.
    for line in filter(None, listing.split("\n")):
        kind, _, rest = line.rpartition("\t")[2].partition(" ")
        name, _, url = rest.partition(" of ")
        fetched.append(FetchedRef(id=line.partition("\t")[0], branch=name[1:-1] if kind == "branch" else "", url=url))
    return fetched


def is_in_last_fetch(git: Git, branch: str, tip: str) -> bool:
    """Raises GitError."""
    return any((ref.id, ref.branch) == (tip, branch) for ref in list_last_fetch(git) or ())


def list_branch_sources(git: Git, branch: str, tip: str) -> list[str]:
    """Return the URLs that `origin/BRANCH` has come from, or none if a step has set it by hand. Raises GitError."""
    if urls := [ref.url for ref in list_last_fetch(git) or () if (ref.id, ref.branch) == (tip, branch)]:
        return urls

    # A later fetch replaces that list. The reflog has the command that last moved the branch, unless it was a clone.
    arguments = ("--walk-reflogs", "--max-count=1", "--format=%H %gs", f"refs/remotes/origin/{branch}", "--")
    entry = os.fsdecode(git.run("log", *arguments, operation=_OPERATION).stdout)
    if not entry:
        return [read_remote_url(git, "origin")]

    # An entry looks like `ID fetch --depth 50 SOURCE REFSPEC: fast-forward`.
    words = entry.rpartition(": ")[0].split()[1:]
    if words[:1] not in (["fetch"], ["pull"]):
        return []
    source = next((word for word in words[1:] if not word.startswith("-") and not word.isdigit()), "origin")
    return [read_remote_url(git, source) or source]


def has_fetched_since_checkout(git: Git) -> bool:
    """A CI system fetches before it checks out, so a later fetch is a step's. Raises GitError."""
    # Unlike HEAD, the index is also written by a checkout of the same commit.
    return _read_time(git, "FETCH_HEAD") > _read_time(git, "index")


def has_just_fetched(git: Git) -> bool:
    """Return whether the last fetch is recent, and has followed the checkout of this commit. Raises GitError."""
    fetched_at = _read_time(git, "FETCH_HEAD")
    return fetched_at > _read_time(git, "HEAD") and get_utc_now().timestamp() - fetched_at < MAX_STEP_SECONDS


def is_reused(git: Git) -> bool:
    """Return whether an earlier job has used the clone. Raises GitError."""
    arguments = ("--walk-reflogs", "--extended-regexp", f"--grep-reflog={_SYSTEM_CHECKOUT}", "HEAD", "--")
    commits = set(git.run("rev-list", *arguments, operation=_OPERATION).stdout.split())
    # A job that builds the same commit again fetches, but adds nothing to the reflog.
    is_rebuild = _read_time(git, "FETCH_HEAD") - _read_time(git, "logs/HEAD") > MAX_STEP_SECONDS
    return len(commits) > 1 or (bool(commits) and is_rebuild)


def _read_time(git: Git, name: str) -> float:
    """Return when Git last wrote one of its own files, or 0 if it never has."""
    try:
        return (find_git_directory(git) / name).stat().st_mtime
    except OSError:
        return 0
