"""The commits that a pre-commit hook reviews at `git push` and with `--from-ref`.

Lockwarden reads the working tree, which need not hold those commits. A result for other files would prove nothing.
"""

import os
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import find_merge_base

_CONFIGURATION_SUFFIXES: Final = (".hcl", ".hcl.json", ".tf", ".tf.json", ".tofu", ".tofu.json")
_TOP: Final = Path()


class HookRange(Struct, frozen=True, kw_only=True):
    base: str
    """The revision to compare with. Empty if the change starts with the first commit."""
    target: str
    """The last commit of the range."""
    remote: str = ""
    """Empty unless the range is a push."""
    remote_branch: str = ""


def read_hook_range(environ: Mapping[str, str]) -> HookRange | None:
    """Return the range that pre-commit provides, or None at `git commit`."""
    base, target = environ.get("PRE_COMMIT_FROM_REF"), environ.get("PRE_COMMIT_TO_REF")
    if base and target:
        remote = environ.get("PRE_COMMIT_REMOTE_NAME", "")
        branch = environ.get("PRE_COMMIT_REMOTE_BRANCH", "").removeprefix("refs/heads/")
        return HookRange(base=base, target=target, remote=remote, remote_branch=branch)
    # If the remote has none of the commits, pre-commit names only the branch.
    if local_branch := environ.get("PRE_COMMIT_LOCAL_BRANCH"):
        return HookRange(base="", target=local_branch)
    return None


def is_checked_out(commits: HookRange, finder: ContextFinder) -> bool:
    """Return whether the working tree can stand for the range. If not, the range has nothing to check.

    Raises InputError for a range that affects a root and is not checked out.
    """
    repository = finder.repositories.require(_TOP / LOCK_FILE_NAME)
    target, head = repository.resolve_commit(commits.target), repository.resolve(HEAD)
    # CI systems check out a pull request as a merge into its base.
    is_merge_of_target = target.id in head.parents[1:]
    if target.id == head.id or is_merge_of_target:
        return True

    start = None
    if commits.base:
        start = find_merge_base(repository.git, repository.resolve_commit(commits.base), target.id)
    if not _may_affect_roots(list_differences(repository, start, target), finder):
        return False
    if not _may_affect_roots(list_differences(repository, target, head), finder):
        return True
    raise InputError(
        f"cannot check {commits.target}, because the hook reads the working tree and another commit is checked out",
        hint=f"check out that branch, or run `git switch --detach {target.id[:12]}`. Then try again",
    )


def list_differences(repository: Repository, before: Commit | None, after: Commit) -> set[Path]:
    files = set(list_commit_files(repository.git, after.id, bool))
    if before is not None:
        files ^= set(list_commit_files(repository.git, before.id, bool))
    return {repository.root / os.fsdecode(file.path) for file in files}


def _may_affect_roots(paths: Collection[Path], finder: ContextFinder) -> bool:
    if any(path.name.endswith(_CONFIGURATION_SUFFIXES) for path in paths):
        return True
    # A root can read a file with any name.
    affected = AffectedRoots(finder, HEAD, with_rules=True, edited_files=paths)
    return any(map(affected.affects_root, finder.get_model().list_directories(_TOP)))
