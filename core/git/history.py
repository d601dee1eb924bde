"""Find revisions to compare with: a file's history and related branches."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from typing import Final

from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import PastRevision, Revision, Suggestion
from lockwarden.core.git.renames import paths_at, source_of
from lockwarden.core.git.revisions import current_branch, resolve, touching
from lockwarden.core.git.trees import find, read_file
from lockwarden.core.values.errors import UnknownRevisionError

_DEFAULT_BRANCHES: Final = ("origin/main", "origin/master", "main", "master")
"""Fallbacks for an unknown default branch, in order."""
_REMOTE_HEAD: Final = "refs/remotes/origin/HEAD"


def recent(
    git: Git,
    places: Sequence[bytes],
    now: bytes | None,
    *,
    limit: int,
    still_there: Callable[[Collection[bytes]], Collection[bytes]],
) -> tuple[PastRevision, ...]:
    """List the commits up to HEAD that changed a file, following renames. Raises GitError.

    `file_paths` are its path and its symlink target. `current_data` is used to detect an uncommitted rename, and None
    skips that. See `find_rename_source` for `filter_existing`.
    """
    try:
        start = resolve(git, "HEAD").id
    except UnknownRevisionError:
        return ()
    revisions: dict[str, PastRevision] = {}
    paths = list(places)
    for _ in range(git.limits.renames):
        page = touching(git, start, paths, limit=limit - len(revisions))
        for revision in page:
            revisions.setdefault(revision.id, PastRevision(revision=revision, path=os.fsdecode(paths[0])))
        if len(revisions) >= limit:
            break
        earlier = _before_rename(git, page[-1], paths[-1]) if page else None
        if not page and not revisions and now is not None and find(git, start, paths[-1]) is None:
            source = source_of(git, start, paths[-1], now, still_there=still_there)
            earlier = None if source is None else (start, source)
        if earlier is None:
            break
        start, paths = earlier[0], [earlier[1]]
    return tuple(revisions.values())


def _before_rename(git: Git, oldest: Revision, path: bytes) -> tuple[str, bytes] | None:
    """Return the parent commit and previous path if `oldest` renamed the file, otherwise None."""
    if not oldest.parents:
        return None
    parent = oldest.parents[0]
    if find(git, parent, path) is not None:
        return None
    new = read_file(git, oldest.id, path)
    if new is None:
        return None
    source = source_of(git, parent, path, new[1], still_there=lambda candidates: paths_at(git, oldest.id, candidates))
    return None if source is None else (parent, source)


def suggestions(git: Git) -> tuple[Suggestion, ...]:
    """Return the default branch and the upstream branch, without duplicate commits. Raises GitError."""
    branch = current_branch(git)
    names = [(name, "the default branch") for name in _default_branch(git) if name != branch][:1]
    upstream = git.ask("rev-parse", "--abbrev-ref", "--verify", "--quiet", "@{upstream}", doing="find the upstream")
    if upstream.exit_code == 0:
        names.append((os.fsdecode(upstream.printed).removesuffix("\n"), "the upstream of the current branch"))
    by_commit: dict[str, Suggestion] = {}
    for name, reason in names:
        with suppress(UnknownRevisionError):
            revision = resolve(git, name)
            by_commit.setdefault(revision.id, Suggestion(revision=revision, reason=reason))
    return tuple(by_commit.values())


def _default_branch(git: Git) -> list[str]:
    """Return the existing candidates for the default branch, most likely first."""
    head = git.ask("symbolic-ref", "--quiet", "--short", _REMOTE_HEAD, doing="find the default branch")
    configured = [os.fsdecode(head.printed).removesuffix("\n")] if head.exit_code == 0 else []
    existing = []
    for name in (*configured, *_DEFAULT_BRANCHES):
        with suppress(UnknownRevisionError):
            resolve(git, name)
            existing.append(name)
    return existing
