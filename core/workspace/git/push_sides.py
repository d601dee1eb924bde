"""Find the commits that a push is compared with. Only the history decides, never a date or a branch's name.

| Push                  | Starting point                                  | Other sides                              |
| --------------------- | ----------------------------------------------- | ---------------------------------------- |
| Ordinary              | The remote's tip, or where a new branch forks   | The merged commits that a remote has     |
| To the default branch | The remote's tip                                | Only those that a different remote has   |
| Forced                | The newest first parent that a remote still has | As for an ordinary push                  |

The entries of an overwritten tip count as inherited, but its rules do not apply, because the author may have edited
them.
"""

import os
from collections.abc import Mapping, Sequence
from typing import Final

from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import PushSides
from lockwarden.core.workspace.git.repository import Repository

_OPERATION: Final = "find the commits that this push adds"


def find_push_sides(repository: Repository, *, old_tip: str, tip: str, remote: str, branch: str) -> PushSides:
    """`old_tip` is where pre-commit's range starts, and `branch` is the name on the remote. Raises GitError."""
    git = repository.git
    old_tip, tip = repository.resolve_commit(old_tip).id, repository.resolve_commit(tip).id

    if tip == old_tip:
        return PushSides(root=repository.root, remote=remote, before=old_tip)

    # 1. No review follows a push to the default branch, so that remote's other branches vouch for nothing.
    published = [old_tip, "--remotes"]
    skips_review = False
    if _is_default_branch(git, remote, branch):
        published = [old_tip, f"--exclude={remote}/*", "--remotes"]
        skips_review = _adds_own_changes(git, old_tip=old_tip, tip=tip, remote=remote, branch=branch)

    # 2. The push may only move the branch to a commit that a remote has already.
    new_commits = _list_parents(git, tip, published)
    if not new_commits:
        return PushSides(root=repository.root, remote=remote, before=old_tip, others=(tip,), skips_review=skips_review)
    parents = (parent for of_commit in new_commits.values() for parent in of_commit)
    boundaries = [parent for parent in dict.fromkeys(parents) if parent not in new_commits]

    # 3. A force push starts again from another commit. The rules of the old tip may be the author's own.
    before, replaced = old_tip, ""
    is_forced = old_tip in _select_independent(git, [old_tip, tip])
    if is_forced and (start := _follow_first_parents(tip, new_commits)):
        before, replaced = start, old_tip

    # 4. A commit that another side contains has only older rules to offer.
    independent = _select_independent(git, [before, *boundaries])
    others = tuple(commit for commit in boundaries if commit in independent and commit != before)
    return PushSides(
        root=repository.root, remote=remote, before=before, others=others, replaced=replaced, skips_review=skips_review
    )


def _is_default_branch(git: Git, remote: str, branch: str) -> bool:
    head = git.run("symbolic-ref", "--quiet", f"refs/remotes/{remote}/HEAD", operation=_OPERATION)
    return os.fsdecode(head.stdout).strip() == f"refs/remotes/{remote}/{branch}"


def _adds_own_changes(git: Git, *, old_tip: str, tip: str, remote: str, branch: str) -> bool:
    """A fork's update brings only the commits of another remote's default branch, and perhaps a merge of them."""
    # Git does not always know that remote's default branch, so a branch with the same name counts too.
    reviewed = [old_tip, "--remotes=*/HEAD", f"--exclude={remote}/*", f"--remotes=*/{branch}"]
    for commit, parents in _list_parents(git, tip, reviewed).items():
        if len(parents) <= 1:
            return True
        # This prints only the lines that no parent has, so a clean merge prints nothing.
        if git.check_output("diff-tree", "-r", "--cc", "--unified=0", "--no-commit-id", commit, operation=_OPERATION):
            return True
    return False


def _list_parents(git: Git, tip: str, published: Sequence[str]) -> dict[str, list[str]]:
    """Return the parents of each commit that only the tip has."""
    listing = git.check_output("rev-list", "--parents", tip, "--not", *published, "--", operation=_OPERATION)
    rows = (line.split() for line in listing.decode().split("\n")[:-1])
    return {commit: parents for commit, *parents in rows}


def _follow_first_parents(commit: str, new_commits: Mapping[str, Sequence[str]]) -> str:
    """Return the first commit that is not new, or an empty string if the whole history is new."""
    while commit in new_commits:
        commit = next(iter(new_commits[commit]), "")
    return commit


def _select_independent(git: Git, commits: Sequence[str]) -> set[str]:
    """Drop each commit that is an ancestor of another."""
    if len(set(commits)) == 1:
        return set(commits)
    return set(git.check_output("merge-base", "--independent", *commits, operation=_OPERATION).decode().split())
