"""Relate the current branch to the others."""

import os
from typing import Final

from lockwarden.core.workspace.git.branch_names import MAINLINE_NAMES, has_long_lived_name
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.objects import OBJECT_ID

_TEAM_REMOTES: Final = ("refs/remotes/upstream/", "refs/remotes/origin/")
_REMOTES: Final = "refs/remotes/"
_HEADS: Final = "refs/heads/"


def find_upstream_behind(git: Git, name: str) -> str:
    """If `name` is the checked-out branch and is ahead of its upstream, return that upstream. Raises GitError."""
    cannot_be_branch = name == "HEAD" or name.startswith(_REMOTES) or OBJECT_ID.fullmatch(name)
    if cannot_be_branch or not name.isprintable():
        return ""
    refs = (_HEADS + name, f"refs/{name}", name)
    fields = "--format=%(HEAD)%00%(refname)%00%(upstream)%00%(upstream:trackshort)"
    listing = git.check_output("for-each-ref", fields, "--", *refs, operation="find the upstream branch")
    for line in _split_lines(listing):
        marker, ref, upstream, position = line.split("\0")
        is_checked_out, is_ahead = marker == "*", ">" in position
        if ref in refs and is_checked_out and is_ahead:
            return upstream
    return ""


class Branch(Commit, frozen=True, kw_only=True):
    """A branch's tip. `name` and `ref` are its full ref name."""

    short_name: str
    """Without the remote, such as `main`."""
    is_default: bool
    """Whether its remote's HEAD points to it."""
    is_foreign: bool
    """Whether it belongs to a remote such as a contributor's fork, where even `main` has had no review."""

    @property
    def is_remote(self) -> bool:
        return self.ref.startswith(_REMOTES)

    @property
    def is_mainline(self) -> bool:
        """Whether it is a usual target of pull requests, so that its commits have been reviewed."""
        return not self.is_foreign and (self.is_default or self.short_name in MAINLINE_NAMES)

    @property
    def is_long_lived(self) -> bool:
        return not self.is_foreign and (self.is_default or has_long_lived_name(self.short_name))


def list_shared_branches(git: Git) -> list[Branch]:
    """Return the branches of the remotes, or the local branches if there is no remote. Raises GitError."""
    arguments = ("for-each-ref", "--format=%(objectname) %(refname) %(symref)", _REMOTES, _HEADS)
    listing = git.check_shared_output(*arguments, operation="list the branches")
    rows = [line.split(" ") for line in _split_lines(listing)]
    defaults = {target for _, _, target in rows}
    prefix, depth = _HEADS, 2
    if any(ref.startswith(_REMOTES) for _, ref, _ in rows):
        prefix, depth = _REMOTES, 3
    # Unless a remote of the usual names has a long-lived branch, any remote may be the team's.
    usual = (ref for _, ref, _ in rows if ref.startswith(_TEAM_REMOTES))
    has_team_remote = any(ref in defaults or has_long_lived_name(ref.split("/", depth)[-1]) for ref in usual)

    return [
        Branch(
            id=id_,
            name=ref,
            ref=ref,
            short_name=ref.split("/", depth)[-1],
            is_default=ref in defaults,
            is_foreign=has_team_remote and not ref.startswith(_TEAM_REMOTES),
        )
        for id_, ref, target in rows
        if ref.startswith(prefix) and not target
    ]


def list_long_lived_branches(git: Git, *, with_environments: bool = False) -> list[Commit]:
    """Return the usual targets of pull requests. Raises GitError.

    `with_environments` adds branches such as `staging` and `release/1.2`, where commits may arrive without a review.
    """
    branches = list_shared_branches(git)
    return [branch for branch in branches if branch.is_mainline or (with_environments and branch.is_long_lived)]


def _split_lines(listing: bytes) -> list[str]:
    """`str.splitlines` would also split at characters such as U+2028, which a branch's name can contain."""
    return os.fsdecode(listing).split("\n")[:-1]
