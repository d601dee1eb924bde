"""Resolve revisions and list the commits that changed a file."""

import os
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Final

from msgspec.structs import replace

from lockwarden.core.values.errors import GitError, UnknownRevisionError
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.errors import build_git_error, is_open_failure
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Commit, Revision
from lockwarden.core.workspace.git.objects import OBJECT_ID, read_object_sizes, resolve_commit_id, resolve_object_id
from lockwarden.core.workspace.git.process import GitOutput
from lockwarden.core.workspace.git.ref_names import build_ambiguous_id_error, qualify_revision

_MAX_NAME_LENGTH: Final = 1024
_MAX_SUBJECT: Final = 500
_CONTROL: Final = LazyPattern(r"[\x00-\x1f\x7f-\x9f]")
_GLOB_METACHARACTER: Final = LazyPattern(rb"[*?\[\\]")
_FORMAT: Final = "--format=%H%x00%h%x00%at%x00%P%x00%s"
_FIELDS: Final = 5
_INFINITE_DEPTH: Final = 2147483647
"""Unlike `--unshallow`, this depth also works in the next job, when a runner's clone is already complete."""
_BRANCH_OF_ORIGIN: Final = LazyPattern(r"(?:refs/remotes/)?origin/([A-Za-z0-9_./-]+)")


def resolve_revision(git: Git, name: str) -> Revision:
    """Like `resolve_commit`, but include display metadata."""
    commit = resolve_commit(git, name)
    operation = f"find the revision {escape_controls(name)}"
    (revision,) = _rev_list(git, ["--no-walk", commit.id], operation=operation, name=name)
    return replace(revision, ref=commit.ref)


def resolve_commit(git: Git, name: str) -> Commit:
    """Resolve a revision such as a branch, tag, ID, `HEAD~2` or `@{upstream}` to a commit.

    Raises UnknownRevisionError if it is unknown, ambiguous (see `ref_names`) or not a commit, and GitError if Git
    fails.
    """
    display_name = escape_controls(name[:_MAX_NAME_LENGTH])
    if not name or len(name) > _MAX_NAME_LENGTH or name.startswith("-") or _CONTROL.search(name):
        raise UnknownRevisionError(
            f"invalid revision “{display_name}”",
            code="bad-revision",
            hint="specify a branch, tag or commit, such as HEAD~1",
        )
    operation = f"find the revision {display_name}"
    id_ = _try_resolve_object(git, name, operation=operation) or _rev_parse(git, name, operation=operation)
    commit = resolve_commit_id(git, id_, operation=operation)
    if not commit:
        result = git.run("rev-parse", "--verify", "--end-of-options", f"{id_}^{{commit}}", operation=operation)
        raise _build_not_commit_error(git, name, id_, result)
    if (name, id_) not in git.full_names:
        git.full_names[name, id_] = qualify_revision(git, name, id_)
    return Commit(id=commit, name=name, ref=git.full_names[name, id_])


def _try_resolve_object(git: Git, name: str, *, operation: str) -> str:
    """Return the object ID, or an empty string if `cat-file` cannot resolve the name."""
    try:
        return resolve_object_id(git, name, operation=operation)
    except GitError as error:
        if error.code == "timeout":
            raise
        return ""  # cat-file exits on some names, such as an unset @{upstream}.


def _rev_parse(git: Git, name: str, *, operation: str) -> str:
    """Resolve a name with `rev-parse`, which accepts missing objects and explains failures. Raises GitError."""
    result = git.run("rev-parse", "--verify", "--end-of-options", name, operation=operation)
    id_ = result.stdout.decode("utf-8", "replace").strip()
    if result.exit_code != 0 or OBJECT_ID.fullmatch(id_) is None:
        if "short object ID" in result.stderr:
            raise build_ambiguous_id_error(git, name)
        if is_open_failure(result):
            raise build_git_error(result, operation=operation, directory=git.directory)
        raise _build_unknown_error(git, name)
    return id_


def find_merge_base(git: Git, revision: Commit, other: str = "HEAD") -> Commit:
    """Return the merge base of `other` and `revision`, keeping the revision's name. Raises GitError.

    Falls back to `revision` for unrelated histories and clones that are too shallow.
    """
    operation = f"find the merge base with {escape_controls(revision.name)}"
    other_id = resolve_commit_id(git, other, operation=operation)
    if other_id == revision.id:
        return revision
    result = git.run_shared("merge-base", revision.id, other_id or other, operation=operation)
    id_ = result.stdout.decode("ascii", "replace").strip()
    if result.exit_code != 0 or id_ == revision.id or OBJECT_ID.fullmatch(id_) is None:
        return revision
    return Commit(id=id_, name=revision.name, ref=revision.ref)


def count_commits_since(git: Git, revision: Commit) -> int:
    """Return the number of commits in HEAD that `revision` lacks. Raises GitError."""
    operation = f"count the commits since {escape_controls(revision.name)}"
    return int(git.check_output("rev-list", "--count", "HEAD", f"^{revision.id}", "--", operation=operation))


def list_path_history(git: Git, start: str, paths: Sequence[bytes], *, limit: int) -> list[Revision]:
    """List the commits up to the full ID `start` that changed any of the paths, newest first. Raises GitError."""
    names = [os.fsdecode(path) for path in paths]
    operation = f"list the revisions of {escape_controls(names[0])}"
    return _rev_list(git, [f"--max-count={limit}", start, "--", *names], operation=operation, name=None)


def list_full_history(git: Git, start: str, paths: Sequence[bytes], *, limit: int) -> list[Revision]:
    """Like `list_path_history`, but include commits that history simplification would hide behind merges."""
    names = [os.fsdecode(path) for path in paths]
    operation = f"list all revisions of {escape_controls(names[0])}"
    return _rev_list(
        git, ["--full-history", f"--max-count={limit}", start, "--", *names], operation=operation, name=None
    )


def is_shallow(git: Git) -> bool:
    operation = "check whether the clone is shallow"
    return git.check_shared_output("rev-parse", "--is-shallow-repository", operation=operation).strip() == b"true"


def format_branch_fetch(git: Git, branch: str) -> str:
    """Return the command that makes a branch of `origin` usable as a base. Raises GitError."""
    return _format_fetch(git, f"+refs/heads/{branch}:refs/remotes/origin/{branch}")


def format_upstream_fetch(git: Git, branch: str, source: str, *, remote: str) -> str:
    """Like `format_branch_fetch`, in the clone of a fork. `source` is its parent's remote or URL."""
    fetch = _format_fetch(git, f"+refs/heads/{branch}:refs/remotes/{remote}/{branch}", source)
    # Only the fork has the history of HEAD.
    return f"git fetch --depth={_INFINITE_DEPTH} origin && {fetch}" if is_shallow(git) else fetch


def _format_fetch(git: Git, refspec: str, source: str = "origin") -> str:
    # Without the history there is no merge base, and the branch's later commits would look like the change's reverts.
    depth = f"--depth={_INFINITE_DEPTH} " if is_shallow(git) else ""
    # A partial clone would get the commits, but not their files.
    files = "--refetch --no-filter " if git.is_partial_clone() else ""
    return f"git fetch {depth}{files}{quote_word(source)} {quote_word(refspec)}"


def list_filename_history(git: Git, start: str, name: bytes, *, limit: int) -> list[Revision]:
    """List the first-parent commits up to `start` that changed any file with this name, newest first."""
    pattern = os.fsdecode(_GLOB_METACHARACTER.sub(rb"\\\g<0>", name))
    operation = f"list the revisions of {escape_controls(os.fsdecode(name))}"
    arguments = ["--first-parent", f"--max-count={limit}", start, "--", f":(top,glob)**/{pattern}"]
    return _rev_list(git, arguments, operation=operation, name=None, patterns=True)


def get_current_branch(git: Git) -> str | None:
    """Return the current branch, which may be unborn, or None if HEAD is detached. Raises GitError."""
    result = git.run("symbolic-ref", "--quiet", "--short", "HEAD", operation="determine the current branch")
    return os.fsdecode(result.stdout).removesuffix("\n") if result.exit_code == 0 else None


def is_head_unborn(git: Git) -> bool:
    """Return whether the current branch has no commits yet. A corrupt HEAD is not unborn. Raises GitError."""
    operation = "resolve HEAD"
    if _try_resolve_object(git, "HEAD", operation=operation):  # This needs no process of its own.
        return False
    result = git.run("rev-parse", "--quiet", "--verify", "HEAD", operation=operation)
    return result.exit_code == 1 and get_current_branch(git) is not None


def _rev_list(
    git: Git, arguments: Sequence[str], *, operation: str, name: str | None, patterns: bool = False
) -> list[Revision]:
    """Run `git rev-list` and parse its output, skipping the `commit ID` header lines."""
    pathspecs = ("--no-literal-pathspecs",) if patterns else ()
    stdout = git.check_output(*pathspecs, "rev-list", "--encoding=UTF-8", _FORMAT, *arguments, operation=operation)
    lines = [line.split(b"\0", _FIELDS - 1) for line in stdout.split(b"\n")]
    return [_parse_revision(*fields, name=name) for fields in lines if len(fields) == _FIELDS]


def _parse_revision(
    id_: bytes, short: bytes, timestamp: bytes, parents: bytes, subject: bytes, *, name: str | None
) -> Revision:
    abbreviated = short.decode("ascii", "replace")
    return Revision(
        id=id_.decode("ascii", "replace"),
        short=abbreviated,
        name=abbreviated if name is None else name,
        subject=subject.decode("utf-8", "replace")[:_MAX_SUBJECT],
        authored=parse_timestamp(timestamp),
        parents=tuple(parents.decode("ascii", "replace").split()),
    )


def parse_timestamp(seconds: bytes) -> datetime | None:
    try:
        return datetime.fromtimestamp(int(seconds), tz=UTC)
    except ValueError, OverflowError, OSError:
        return None


def _build_not_commit_error(git: Git, name: str, id_: str, result: GitOutput) -> GitError:
    """Build the error for an object ID that does not resolve to a commit. Raises GitError on corruption."""
    operation = f"find the revision {escape_controls(name)}"
    (header,) = read_object_sizes(git, [id_], operation=operation)
    if header is None:
        return _build_unknown_error(git, name)
    if header[0] == "commit":
        return build_git_error(result, operation=operation, directory=git.directory)
    return UnknownRevisionError(
        f"the revision {escape_controls(name)} is a Git {header[0]} object that does not resolve to a commit",
        code="not-a-commit",
        hint="specify a branch, tag or commit",
    )


def _build_unknown_error(git: Git, name: str) -> GitError:
    """Build the error for an unknown revision, with a fetch command if one may help."""
    # Callers take an unknown HEAD to mean that there is no commit yet, so a damaged one needs another error.
    if name == "HEAD" and not is_head_unborn(git):
        operation = "read HEAD"
        result = git.run("log", "--max-count=1", "--format=%H", operation=operation)
        return build_git_error(result, operation=operation, directory=git.directory)

    shallow = is_shallow(git)
    branch = _BRANCH_OF_ORIGIN.fullmatch(name)
    if branch is not None:
        fetch = format_branch_fetch(git, branch[1])
    elif OBJECT_ID.fullmatch(name):
        fetch = _format_fetch(git, name)
    else:
        fetch = "git fetch --deepen=50" if shallow else ""
    if shallow:
        return UnknownRevisionError(
            f"the revision {escape_controls(name)} is not in this shallow clone",
            code="unknown-revision",
            hint=f"run `{fetch}`, or use a full clone",
        )
    return UnknownRevisionError(
        f"unknown revision {escape_controls(name)}",
        code="unknown-revision",
        hint=f"if the revision exists on the remote, run `{fetch}`"
        if fetch
        else "run `git log --all --oneline` to list the available revisions",
    )
