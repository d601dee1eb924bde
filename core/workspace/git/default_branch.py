"""Find how much of a remote's default branch a merge or a push contains."""

from collections.abc import Sequence
from typing import Final

from lockwarden.core.workspace.git.branch_names import RARE_DEFAULT_NAMES, USUAL_DEFAULT_NAMES
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.objects import resolve_commit_id

_OPERATION: Final = "compare with the remote's default branch"


def find_default_branch_base(git: Git, remote: str, parents: Sequence[str]) -> Commit | None:
    """Return the merge base that CI would use for a merge of `parents`, or None if it is unknown. Raises GitError."""
    tip = _find_default_tip(git, remote)
    if tip is None:
        return None
    result = git.run("merge-base", tip, *parents, operation=_OPERATION)
    if result.exit_code != 0:
        return None
    return Commit(id=result.stdout.decode().strip(), name=f"the default branch of {remote}")


def _find_default_tip(git: Git, remote: str) -> str | None:
    # `git clone` records the remote's HEAD, but `git remote add` does not.
    if tip := _resolve_first(git, f"refs/remotes/{remote}", ("HEAD", *USUAL_DEFAULT_NAMES)):
        return tip
    # Beside a local `main` or `master`, `trunk` is probably a side branch, whose entries have had no review.
    if _resolve_first(git, "refs/heads", USUAL_DEFAULT_NAMES):
        return None
    return _resolve_first(git, f"refs/remotes/{remote}", RARE_DEFAULT_NAMES)


def _resolve_first(git: Git, prefix: str, names: Sequence[str]) -> str | None:
    tips = (resolve_commit_id(git, f"{prefix}/{name}", operation=_OPERATION) for name in names)
    return next(filter(None, tips), None)
