"""Identify the sides of an unfinished merge, rebase or cherry-pick."""

import os
import stat
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Revision, Side
from lockwarden.core.workspace.git.objects import OBJECT_ID
from lockwarden.core.workspace.git.revisions import get_current_branch, resolve_revision

_MERGE_HEAD: Final = "MERGE_HEAD"
_MERGE_HEAD_BYTES: Final = 64 * 1024
"""MERGE_HEAD has one line per head, so even an octopus merge needs only a few kilobytes."""
_MAX_HEADS: Final = 16
_REBASE_DIRECTORIES: Final = ("rebase-merge", "rebase-apply")


def read_announced_heads(environ: Mapping[str, str]) -> tuple[str, ...]:
    """`git merge` runs its hook before it writes MERGE_HEAD. It names each merged commit in a variable."""
    names = (name.removeprefix("GITHEAD_") for name in environ if name.startswith("GITHEAD_"))
    return tuple(sorted(filter(OBJECT_ID.fullmatch, names)))[:_MAX_HEADS]


def find_git_directory(git: Git) -> Path:
    """Raises GitError."""
    stdout = git.check_shared_output("rev-parse", "--absolute-git-dir", operation="find the Git directory")
    return Path(os.fsdecode(stdout.removesuffix(b"\n")))


def find_merge_sides(git: Git, announced_heads: Sequence[str] = ()) -> tuple[Side, ...]:
    """Return our side followed by the incoming sides, or nothing if no operation is in progress.

    In a rebase, the user's own replayed commit is the incoming side. Raises GitError.
    """
    git_dir = find_git_directory(git)
    if merged := _read_merge_heads(git_dir) or list(announced_heads):
        ours_and_theirs = _build_sides(git, merged, "being merged")
        return (*ours_and_theirs[:1], *(replace(side, is_merged=True) for side in ours_and_theirs[1:]))
    if any((git_dir / name).is_dir() for name in _REBASE_DIRECTORIES):
        return _build_sides(git, _find_pseudoref("REBASE_HEAD", git), "being rebased", our_role="the rebase target")
    # A pseudoref is a file, unless the repository stores its refs in a reftable.
    if any(os.path.lexists(git_dir / name) for name in ("CHERRY_PICK_HEAD", "reftable")):
        return _build_sides(git, _find_pseudoref("CHERRY_PICK_HEAD", git), "being cherry-picked")
    return ()


def _find_pseudoref(name: str, git: Git) -> list[str]:
    """Return `[name]` if it is a pseudoref, rather than a branch or tag with that name."""
    result = git.run(
        "rev-parse", "--symbolic-full-name", "--verify", "--quiet", name, operation="find the incoming commit"
    )
    return [name] if result.exit_code == 0 and result.stdout.strip() == name.encode() else []


def _build_sides(git: Git, names: list[str], their_role: str, our_role: str = "this branch") -> tuple[Side, ...]:
    if not names:
        return ()
    try:
        ours = resolve_revision(git, "HEAD")
        theirs = [resolve_revision(git, name) for name in names]
    except UnknownRevisionError:
        return ()
    our_name = get_current_branch(git) or ours.short
    return (
        Side(label=f"{our_name}, {our_role}", revision=ours),
        *(Side(label=f"{find_branch_name(git, revision)}, {their_role}", revision=revision) for revision in theirs),
    )


def find_branch_name(git: Git, revision: Revision) -> str:
    """Return a branch that points to the commit, or else its short ID."""
    stdout = git.check_output(
        "for-each-ref",
        "--count=1",
        f"--points-at={revision.id}",
        "--format=%(refname:short)",
        "refs/heads",
        "refs/remotes",
        operation="find the name of the incoming branch",
    )
    return os.fsdecode(stdout).removesuffix("\n") or revision.short


def _read_merge_heads(git_dir: Path) -> list[str]:
    """Read MERGE_HEAD directly, because Git resolves only its first ID."""
    try:
        descriptor = open_to_read(git_dir / _MERGE_HEAD, follow=False)
    except OSError:
        return []
    with open(descriptor, "rb", closefd=True) as stream:  # noqa: PTH123
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):
            return []
        lines = stream.read(_MERGE_HEAD_BYTES).decode("ascii", "replace").split()
    return [line for line in lines if OBJECT_ID.fullmatch(line)][:_MAX_HEADS]
