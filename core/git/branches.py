"""Relate the current branch to the others."""

import os
from typing import Final

from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Commit

_LONG_LIVED_NAMES: Final = frozenset({"main", "master", "develop", "trunk"})
_REMOTES: Final = "refs/remotes/"
_HEADS: Final = "refs/heads/"


def list_long_lived_branches(git: Git) -> list[Commit]:
    """Return the usual targets of pull requests. Local branches count only without a remote. Raises GitError."""
    arguments = ("for-each-ref", "--format=%(objectname) %(refname) %(symref)", _REMOTES, _HEADS)
    listing = os.fsdecode(git.check_output(*arguments, operation="list the branches"))
    rows = [line.split(" ") for line in listing.splitlines()]
    defaults = {target for _, _, target in rows}
    prefix, depth = _HEADS, 2
    if any(ref.startswith(_REMOTES) for _, ref, _ in rows):
        prefix, depth = _REMOTES, 3

    branches = []
    for id_, ref, _ in rows:
        is_long_lived = ref in defaults or ref.split("/", depth)[-1] in _LONG_LIVED_NAMES
        if ref.startswith(prefix) and is_long_lived:
            branches.append(Commit(id=id_, name=ref, ref=ref))
    return branches
