"""Find the branches whose lock files count as reviewed while a conflict is resolved."""

import os
from collections.abc import Collection
from functools import partial
from typing import Final

from lockwarden.core.workspace.git.branches import Branch, list_shared_branches
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.sharing import compute_once_per_run

_OPERATION: Final = "find the long-lived branches"


def list_reviewed_tips(repository: Repository) -> list[str]:
    """Return the commit IDs of the mainlines, and of the other long-lived branches in the merge. Raises GitError."""
    return compute_once_per_run(repository.root, list_reviewed_tips, partial(_find_tips, repository))


def _find_tips(repository: Repository) -> list[str]:
    git = repository.git
    sides = {repository.resolve_commit("HEAD").id, *(side.revision.id for side in repository.find_merge_sides())}
    branches = [branch for branch in list_shared_branches(git) if branch.is_long_lived]
    return [
        branch.id
        for branch in branches
        if branch.is_mainline or (_is_part_of(git, branch, sides) and not _is_tip_of_topic(git, branch, branches))
    ]


def _is_part_of(git: Git, branch: Branch, sides: Collection[str]) -> bool:
    """A branch such as `release/1.2` or `sandbox` says nothing about a merge of two others."""
    runs = (git.run("merge-base", "--is-ancestor", branch.id, side, operation=_OPERATION) for side in sides)
    return any(run.exit_code == 0 for run in runs)


def _is_tip_of_topic(git: Git, branch: Branch, long_lived: Collection[Branch]) -> bool:
    """People push a topic branch to a branch such as `sandbox` to try it. That is no review."""
    arguments = ("for-each-ref", "--format=%(refname) %(symref)", f"--points-at={branch.id}")
    listing = os.fsdecode(git.check_output(*arguments, "refs/heads/", "refs/remotes/", operation=_OPERATION))
    rows = (line.split(" ") for line in listing.split("\n")[:-1])
    own_refs = {ref for other in long_lived for ref in (other.ref, f"refs/heads/{other.short_name}")}
    return any(ref not in own_refs and not target for ref, target in rows)
