"""Find revisions to compare with: a file's history and related branches."""

import os
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from typing import Final

from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.workspace.git.branch_names import RARE_DEFAULT_NAMES, USUAL_DEFAULT_NAMES
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import PastRevision, Revision, Suggestion
from lockwarden.core.workspace.git.renames import filter_committed_paths, find_rename_source
from lockwarden.core.workspace.git.revisions import (
    get_current_branch,
    list_path_history,
    resolve_commit,
    resolve_revision,
)
from lockwarden.core.workspace.git.trees import find_tree_file, read_tree_file

_DEFAULT_BRANCHES: Final = (
    *(f"origin/{name}" for name in USUAL_DEFAULT_NAMES),
    *USUAL_DEFAULT_NAMES,
    *(f"origin/{name}" for name in RARE_DEFAULT_NAMES),
    *RARE_DEFAULT_NAMES,
)
"""Fallbacks for an unknown default branch, in order. Even a local `main` is more likely than `origin/trunk`."""
_REMOTE_HEAD: Final = "refs/remotes/origin/HEAD"


def list_recent_changes(
    git: Git,
    file_paths: Sequence[bytes],
    current_data: bytes | None,
    *,
    limit: int,
    filter_existing: Callable[[Collection[bytes]], Collection[bytes]],
) -> tuple[PastRevision, ...]:
    """List the commits up to HEAD that changed a file, following renames. Raises GitError.

    `file_paths` are its path and its symlink target. `current_data` is used to detect an uncommitted rename, and None
    skips that. See `find_rename_source` for `filter_existing`.
    """
    try:
        start = resolve_commit(git, "HEAD").id
    except UnknownRevisionError:
        return ()
    revisions: dict[str, PastRevision] = {}
    paths = list(file_paths)
    for _ in range(git.limits.renames):
        page = list_path_history(git, start, paths, limit=limit - len(revisions))
        for revision in page:
            revisions.setdefault(revision.id, PastRevision(revision=revision, path=os.fsdecode(paths[0])))
        if len(revisions) >= limit:
            break
        earlier = _follow_rename(git, page[-1], paths[-1]) if page else None
        if not page and not revisions and current_data is not None and find_tree_file(git, start, paths[-1]) is None:
            source = find_rename_source(git, start, paths[-1], current_data, filter_existing=filter_existing)
            earlier = None if source is None else (start, source)
        if earlier is None:
            break
        start, paths = earlier[0], [earlier[1]]
    return tuple(revisions.values())


def _follow_rename(git: Git, oldest: Revision, path: bytes) -> tuple[str, bytes] | None:
    """Return the parent commit and previous path if `oldest` renamed the file, otherwise None."""
    if not oldest.parents:
        return None
    parent = oldest.parents[0]
    if find_tree_file(git, parent, path) is not None:
        return None
    new = read_tree_file(git, oldest.id, path)
    if new is None:
        return None
    source = find_rename_source(
        git, parent, path, new[1], filter_existing=lambda candidates: filter_committed_paths(git, oldest.id, candidates)
    )
    return None if source is None else (parent, source)


def suggest_base_branches(git: Git) -> tuple[Suggestion, ...]:
    """Return the default branch and the upstream branch, without duplicate commits. Raises GitError."""
    names = []
    default_branch = find_default_branch(git)
    if default_branch and default_branch != get_current_branch(git):
        names.append((default_branch, "the default branch"))
    upstream = git.run(
        "rev-parse", "--abbrev-ref", "--verify", "--quiet", "@{upstream}", operation="find the upstream branch"
    )
    if upstream.exit_code == 0:
        names.append((os.fsdecode(upstream.stdout).removesuffix("\n"), "the upstream of the current branch"))
    by_commit: dict[str, Suggestion] = {}
    for name, reason in names:
        with suppress(UnknownRevisionError):
            revision = resolve_revision(git, name)
            by_commit.setdefault(revision.id, Suggestion(revision=revision, reason=reason))
    return tuple(by_commit.values())


def find_default_branch(git: Git) -> str:
    """Return the name of the default branch, or an empty string if there is none. Raises GitError."""
    head = git.run("symbolic-ref", "--quiet", "--short", _REMOTE_HEAD, operation="find the default branch")
    configured = [os.fsdecode(head.stdout).removesuffix("\n")] if head.exit_code == 0 else []
    for name in (*configured, *_DEFAULT_BRANCHES):
        with suppress(UnknownRevisionError):
            resolve_commit(git, name)
            return name
    return ""
