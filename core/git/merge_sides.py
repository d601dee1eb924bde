"""Identify the sides of an unfinished merge, rebase or cherry-pick."""

from __future__ import annotations

import os
import stat
from pathlib import Path
from typing import Final

from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Revision, Side
from lockwarden.core.git.objects import OBJECT_ID
from lockwarden.core.git.revisions import current_branch, resolve
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import UnknownRevisionError

_MERGE_HEAD: Final = "MERGE_HEAD"
_MERGE_HEAD_BYTES: Final = 64 * 1024
"""MERGE_HEAD has one line per head, so even an octopus merge needs only a few kilobytes."""
_MAX_HEADS: Final = 16
_REBASE_FOLDERS: Final = ("rebase-merge", "rebase-apply")


def sides(git: Git) -> tuple[Side, ...]:
    """Return our side followed by the incoming sides, or nothing if no operation is in progress.

    In a rebase, the user's own replayed commit is the incoming side. Raises GitError.
    """
    operation = "check for a merge in progress"
    git_dir = Path(os.fsdecode(git.tell("rev-parse", "--absolute-git-dir", doing=operation).removesuffix(b"\n")))
    if merged := _merge_heads(git_dir):
        return _both(git, merged, "being merged")
    if any((git_dir / name).is_dir() for name in _REBASE_FOLDERS):
        return _both(git, _own("REBASE_HEAD", git), "being rebased", here="the rebase target")
    return _both(git, _own("CHERRY_PICK_HEAD", git), "being cherry-picked")


def _own(name: str, git: Git) -> list[str]:
    """Return `[name]` if it is a pseudoref, rather than a branch or tag with that name."""
    result = git.ask("rev-parse", "--symbolic-full-name", "--verify", "--quiet", name, doing="find the incoming commit")
    return [name] if result.exit_code == 0 and result.printed.strip() == name.encode() else []


def _both(git: Git, names: list[str], coming: str, here: str = "this branch") -> tuple[Side, ...]:
    if not names:
        return ()
    try:
        ours = resolve(git, "HEAD")
        theirs = [resolve(git, name) for name in names]
    except UnknownRevisionError:
        return ()
    our_name = current_branch(git) or ours.short
    return (
        Side(label=f"{our_name}, {here}", revision=ours),
        *(Side(label=f"{_name_of(git, revision)}, {coming}", revision=revision) for revision in theirs),
    )


def _name_of(git: Git, revision: Revision) -> str:
    """Return a branch that points to the commit, or else its short ID."""
    stdout = git.tell(
        "for-each-ref",
        "--count=1",
        f"--points-at={revision.id}",
        "--format=%(refname:short)",
        "refs/heads",
        "refs/remotes",
        doing="find the name of the incoming branch",
    )
    return os.fsdecode(stdout).removesuffix("\n") or revision.short


def _merge_heads(folder: Path) -> list[str]:
    """Read MERGE_HEAD directly, because Git resolves only its first ID."""
    try:
        descriptor = open_to_read(folder / _MERGE_HEAD, follow=False)
    except OSError:
        return []
    with open(descriptor, "rb", closefd=True) as stream:  # noqa: PTH123
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):
            return []
        lines = stream.read(_MERGE_HEAD_BYTES).decode("ascii", "replace").split()
    return [line for line in lines if OBJECT_ID.fullmatch(line)][:_MAX_HEADS]
