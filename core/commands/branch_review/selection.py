"""Resolve the branch and choose its base. Neither ever falls back to HEAD."""

import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from lockwarden.core.audit.settings.base_guards import guard_programs
from lockwarden.core.values.errors import GitError, InputError, UnknownRevisionError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.automatic_base import choose_base
from lockwarden.core.workspace.git.branches import list_shared_branches
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import BaseKind, Commit
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.revisions import is_shallow
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

_OPERATION: Final = "find the branch"
_HEADS: Final = "refs/heads/"
_REMOTES: Final = "refs/remotes/"
_NAME_BASE: Final = "name the branch that it would be merged into, as in `--base origin/main`"


def open_own_repository(paths: Sequence[str], environ: Mapping[str, str]) -> Repository:
    """Open the user's repository that contains the paths. Raises InputError, or ToolError without Git."""
    checkouts = UntrustedPaths.from_paths(paths or (".",))
    if not checkouts.roots:
        raise InputError(
            "reviewing a branch needs a Git repository", hint="run the command in a clone that has the branch"
        )
    # The rules of a submodule's parent apply too, and a private repository would not have them.
    if len(checkouts.roots) > 1:
        raise InputError(
            "cannot review a branch in a submodule, or in several repositories at once",
            hint="check the branch out with `git switch`, and pass `--base` instead",
        )
    return open_repository(checkouts.roots[0], guard_programs(environ, str(Path.cwd()), checkouts))


def resolve_branch(repository: Repository, name: str) -> Commit:
    """Raises UnknownRevisionError if the name is unknown or ambiguous."""
    try:
        return repository.resolve_commit(name)
    except UnknownRevisionError as error:
        # `git switch` accepts a remote's branch without the remote's name, so users will try that here.
        if error.code == "unknown-revision" and (remote_refs := _list_remote_copies(repository.git, name)):
            error.hint = f"use `--branch {escape_controls(quote_word(shorten_ref(remote_refs[0])))}`"
        raise


def shorten_ref(ref: str) -> str:
    return ref.removeprefix(_HEADS if ref.startswith(_HEADS) else _REMOTES)


def _list_remote_copies(git: Git, name: str) -> list[str]:
    listing = git.check_output("for-each-ref", "--format=%(refname)", _REMOTES, operation=_OPERATION)
    refs = os.fsdecode(listing).split("\n")
    return [ref for ref in refs if ref.removeprefix(_REMOTES).partition("/")[2] == name]


def read_commit_date(git: Git, commit: str) -> datetime | None:
    """A bot that rebases its branch keeps the author's date, so only the committer's says how current it is."""
    listing = git.check_output("rev-list", "--no-walk", "--timestamp", commit, "--", operation=_OPERATION)
    return parse_date(listing.partition(b" ")[0])


def parse_date(seconds: bytes) -> datetime | None:
    try:
        return datetime.fromtimestamp(int(seconds), tz=UTC)
    except ValueError, OverflowError, OSError:
        return None


def format_switch_command(repository: Repository, branch: Commit) -> str:
    """Return a command that checks out exactly this commit, on its branch if possible."""
    name = _find_switch_name(repository, branch)
    if name and name.isprintable() and not name.startswith("-"):
        return f"git switch {quote_word(name)}"
    return f"git switch --detach {branch.id[:12]}"


def _find_switch_name(repository: Repository, branch: Commit) -> str:
    name = shorten_ref(branch.ref)
    if branch.ref.startswith(_REMOTES):
        name = name.partition("/")[2]
    # A revision such as `topic~2` or a tag names no branch.
    is_branch = branch.ref.startswith((_HEADS, _REMOTES)) and not any(sign in name for sign in ("~", "^", "@{"))
    if not is_branch or name == "HEAD":
        return ""
    try:
        return name if repository.resolve_commit(_HEADS + name).id == branch.id else ""
    except UnknownRevisionError:
        # Git creates the local branch only if a single remote has one of that name.
        return name if _list_remote_copies(repository.git, name) == [branch.ref] else ""


def select_base(own: Repository, private: Repository, branch: Commit, named: str | None) -> Commit:
    """Return the base, with a name that means the same in both repositories. Raises InputError."""
    base = own.resolve_commit(named) if named is not None else _choose_base(private, branch)
    if _contains(private.git, base, branch):
        raise _build_merged_error(branch, base.name)

    # `HEAD` or `@{upstream}` would mean another commit in the private repository, and a short name can be ambiguous.
    for name in (base.name, shorten_ref(base.ref), base.ref):
        with suppress(UnknownRevisionError):
            resolved = private.resolve_commit(name)
            if (resolved.id, resolved.ref) == (base.id, base.ref) and not name.startswith(("HEAD", "@")):
                return resolved
    return Commit(id=base.id, name=base.id)


def _choose_base(private: Repository, branch: Commit) -> Commit:
    # CI's variables describe the job's own checkout, so they are left out.
    chosen = choose_base(private, {})
    if chosen.failure:
        raise GitError(chosen.failure, code="missing-object", hint=chosen.remedy)
    if chosen.kind is BaseKind.BRANCH:
        base = private.resolve_commit(chosen.revision)
        return Commit(id=base.id, name=chosen.name, ref=base.ref)

    long_lived = [other for other in list_shared_branches(private.git) if other.is_long_lived]
    for other in sorted(long_lived, key=lambda other: not other.is_mainline):
        if _contains(private.git, other, branch):
            raise _build_merged_error(branch, shorten_ref(other.ref))
    hint = _NAME_BASE
    if long_lived and is_shallow(private.git):
        hint = "run `git fetch --unshallow`, so that Git can find the commit that the branch started from"
    raise InputError(
        f"{escape_controls(branch.name)} has no base: it shares no commit with a long-lived branch, such as main",
        hint=hint,
    )


def _contains(git: Git, base: Commit, branch: Commit) -> bool:
    return git.run("merge-base", "--is-ancestor", branch.id, base.id, operation=_OPERATION).exit_code == 0


def _build_merged_error(branch: Commit, base: str) -> InputError:
    return InputError(
        f"{escape_controls(base)} already contains {escape_controls(branch.name)}, so there is no change to review",
        hint="run `git fetch` if the branch has newer commits. Otherwise pass `--base` with a revision that lacks it",
    )
