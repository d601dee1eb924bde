"""Resolve revisions and list the commits that changed a file."""

from __future__ import annotations

import os
import shlex
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Final

from msgspec.structs import replace

from lockwarden.core.git.errors import is_refused, refusal
from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Commit, Revision
from lockwarden.core.git.objects import OBJECT_ID, commit_of, object_named, sizes
from lockwarden.core.git.process import GitOutput
from lockwarden.core.git.ref_names import beginning_with, full_name
from lockwarden.core.values.errors import GitError, UnknownRevisionError
from lockwarden.core.values.late_patterns import LatePattern
from lockwarden.core.values.printable import reveal

_MAX_NAME: Final = 1024
_MAX_SUBJECT: Final = 500
_CONTROL: Final = LatePattern(r"[\x00-\x1f\x7f-\x9f]")
_MEANING: Final = LatePattern(rb"[*?\[\\]")
_FORMAT: Final = "--format=%H%x00%h%x00%at%x00%P%x00%s"
_FIELDS: Final = 5
_BRANCH_OF_ORIGIN: Final = LatePattern(r"(?:refs/remotes/)?origin/([A-Za-z0-9_./-]+)")


def resolve(git: Git, name: str) -> Revision:
    """Like `resolve_commit`, but include display metadata."""
    commit = commit_at(git, name)
    operation = f"find the revision {reveal(name)}"
    (revision,) = _listed(git, ["--no-walk", commit.id], doing=operation, name=name)
    return replace(revision, ref=commit.ref)


def commit_at(git: Git, name: str) -> Commit:
    """Resolve a revision such as a branch, tag, ID, `HEAD~2` or `@{upstream}` to a commit.

    Raises UnknownRevisionError if it is unknown, ambiguous (see `ref_names`) or not a commit, and GitError if Git
    fails.
    """
    display_name = reveal(name[:_MAX_NAME])
    if not name or len(name) > _MAX_NAME or name.startswith("-") or _CONTROL.search(name):
        raise UnknownRevisionError(
            f"invalid revision “{display_name}”",
            code="bad-revision",
            hint="specify a branch, tag or commit, such as HEAD~1",
        )
    operation = f"find the revision {display_name}"
    id_ = _known_object(git, name, doing=operation) or _told_by_rev_parse(git, name, doing=operation)
    commit = commit_of(git, id_, doing=operation)
    if not commit:
        result = git.ask("rev-parse", "--verify", "--end-of-options", f"{id_}^{{commit}}", doing=operation)
        raise _no_commit(git, name, id_, result)
    if (name, id_) not in git.full_names:
        git.full_names[name, id_] = full_name(git, name, id_)
    return Commit(id=commit, name=name, ref=git.full_names[name, id_])


def _known_object(git: Git, name: str, *, doing: str) -> str:
    """Return the object ID, or an empty string if `cat-file` cannot resolve the name."""
    try:
        return object_named(git, name, doing=doing)
    except GitError as error:
        if error.code == "timeout":
            raise
        return ""  # cat-file exits on some names, such as an unset @{upstream}.


def _told_by_rev_parse(git: Git, name: str, *, doing: str) -> str:
    """Resolve a name with `rev-parse`, which accepts missing objects and explains failures. Raises GitError."""
    result = git.ask("rev-parse", "--verify", "--end-of-options", name, doing=doing)
    id_ = result.printed.decode("utf-8", "replace").strip()
    if result.exit_code != 0 or OBJECT_ID.fullmatch(id_) is None:
        if "short object ID" in result.complaint:
            raise beginning_with(git, name)
        if is_refused(result):
            raise refusal(result, doing=doing, folder=git.folder)
        raise _unknown(git, name)
    return id_


def left_at(git: Git, revision: Commit) -> Commit:
    """Return the merge base of HEAD and `revision`, keeping the revision's name. Raises GitError.

    Falls back to `revision` for unrelated histories and clones that are too shallow.
    """
    operation = f"find the merge base with {reveal(revision.name)}"
    if commit_of(git, "HEAD", doing=operation) == revision.id:
        return revision
    result = git.ask("merge-base", revision.id, "HEAD", doing=operation)
    id_ = result.printed.decode("ascii", "replace").strip()
    if result.exit_code != 0 or id_ == revision.id or OBJECT_ID.fullmatch(id_) is None:
        return revision
    return Commit(id=id_, name=revision.name, ref=revision.ref)


def touching(git: Git, start: str, paths: Sequence[bytes], *, limit: int) -> list[Revision]:
    """List the commits up to the full ID `start` that changed any of the paths, newest first. Raises GitError."""
    names = [os.fsdecode(path) for path in paths]
    operation = f"list the revisions of {reveal(names[0])}"
    return _listed(git, [f"--max-count={limit}", start, "--", *names], doing=operation, name=None)


def ever_changing(git: Git, start: str, paths: Sequence[bytes], *, limit: int) -> list[Revision]:
    """Like `list_path_history`, but include commits that history simplification would hide behind merges."""
    names = [os.fsdecode(path) for path in paths]
    operation = f"list all revisions of {reveal(names[0])}"
    return _listed(git, ["--full-history", f"--max-count={limit}", start, "--", *names], doing=operation, name=None)


def is_shallow(git: Git) -> bool:
    operation = "check whether the clone is shallow"
    return git.tell("rev-parse", "--is-shallow-repository", doing=operation).strip() == b"true"


def changing_any(git: Git, start: str, name: bytes, *, limit: int) -> list[Revision]:
    """List the first-parent commits up to `start` that changed any file with this name, newest first."""
    pattern = os.fsdecode(_MEANING.sub(rb"\\\g<0>", name))
    operation = f"list the revisions of {reveal(os.fsdecode(name))}"
    arguments = ["--first-parent", f"--max-count={limit}", start, "--", f":(top,glob)**/{pattern}"]
    return _listed(git, arguments, doing=operation, name=None, patterns=True)


def current_branch(git: Git) -> str | None:
    """Return the current branch, which may be unborn, or None if HEAD is detached. Raises GitError."""
    result = git.ask("symbolic-ref", "--quiet", "--short", "HEAD", doing="determine the current branch")
    return os.fsdecode(result.printed).removesuffix("\n") if result.exit_code == 0 else None


def is_head_unborn(git: Git) -> bool:
    """Return whether the current branch has no commits yet. A corrupt HEAD is not unborn. Raises GitError."""
    result = git.ask("rev-parse", "--quiet", "--verify", "HEAD", doing="resolve HEAD")
    return result.exit_code == 1 and current_branch(git) is not None


def _listed(
    git: Git, arguments: Sequence[str], *, doing: str, name: str | None, patterns: bool = False
) -> list[Revision]:
    """Run `git rev-list` and parse its output, skipping the `commit ID` header lines."""
    pathspecs = ("--no-literal-pathspecs",) if patterns else ()
    stdout = git.tell(*pathspecs, "rev-list", "--encoding=UTF-8", _FORMAT, *arguments, doing=doing)
    lines = [line.split(b"\0", _FIELDS - 1) for line in stdout.split(b"\n")]
    return [_revision(*fields, name=name) for fields in lines if len(fields) == _FIELDS]


def _revision(id_: bytes, short: bytes, when: bytes, parents: bytes, subject: bytes, *, name: str | None) -> Revision:
    abbreviated = short.decode("ascii", "replace")
    return Revision(
        id=id_.decode("ascii", "replace"),
        short=abbreviated,
        name=abbreviated if name is None else name,
        subject=subject.decode("utf-8", "replace")[:_MAX_SUBJECT],
        authored=_time(when),
        parents=tuple(parents.decode("ascii", "replace").split()),
    )


def _time(seconds: bytes) -> datetime | None:
    try:
        return datetime.fromtimestamp(int(seconds), tz=UTC)
    except (ValueError, OverflowError, OSError):
        return None


def _no_commit(git: Git, name: str, id_: str, answer: GitOutput) -> GitError:
    """Build the error for an object ID that does not resolve to a commit. Raises GitError on corruption."""
    operation = f"find the revision {reveal(name)}"
    (header,) = sizes(git, [id_], doing=operation)
    if header is None:
        return _unknown(git, name)
    if header[0] == "commit":
        return refusal(answer, doing=operation, folder=git.folder)
    return UnknownRevisionError(
        f"the revision {reveal(name)} is a {header[0]} that does not resolve to a commit",
        code="not-a-commit",
        hint="specify a branch, tag or commit",
    )


def _unknown(git: Git, name: str) -> UnknownRevisionError:
    """Build the error for an unknown revision, with a fetch command if one may help."""
    shallow = is_shallow(git)
    branch = _BRANCH_OF_ORIGIN.fullmatch(name)
    if branch is not None:
        spec = shlex.quote(f"+refs/heads/{branch[1]}:refs/remotes/origin/{branch[1]}")
        fetch = f"git fetch {'--depth=1 ' if shallow else ''}origin {spec}"
    elif OBJECT_ID.fullmatch(name):
        fetch = f"git fetch {'--depth=1 ' if shallow else ''}origin {name}"
    else:
        fetch = "git fetch --deepen=50" if shallow else ""
    if shallow:
        return UnknownRevisionError(
            f"the revision {reveal(name)} is not in this shallow clone",
            code="unknown-revision",
            hint=f"run `{fetch}`, or use a full clone",
        )
    return UnknownRevisionError(
        f"unknown revision {reveal(name)}",
        code="unknown-revision",
        hint=f"if it exists on the remote, run `{fetch}`"
        if fetch
        else "run `git log --all --oneline` to list the available revisions",
    )
