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
from lockwarden.core.workspace.git.private.merging import build_shallow_error
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.revisions import is_shallow
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

_OPERATION: Final = "find the branch"
HEADS: Final = "refs/heads/"
REMOTES: Final = "refs/remotes/"
_NAME_BASE: Final = "name the branch that it would be merged into, as in `--base origin/main`"


class NothingToMergeError(InputError):
    """The target already has the branch's commits or its changes."""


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
        if error.code == "unknown-revision" and (remote_refs := list_remote_copies(repository.git, name)):
            error.hint = f"use `--branch {escape_controls(quote_word(shorten_ref(remote_refs[0])))}`"
        raise


def shorten_ref(ref: str) -> str:
    return ref.removeprefix(HEADS if ref.startswith(HEADS) else REMOTES)


def list_remote_copies(git: Git, name: str) -> list[str]:
    listing = git.check_output("for-each-ref", "--format=%(refname)", REMOTES, operation=_OPERATION)
    refs = os.fsdecode(listing).split("\n")
    return [ref for ref in refs if ref.removeprefix(REMOTES).partition("/")[2] == name]


def read_commit_date(git: Git, commit: str) -> datetime | None:
    """A bot that rebases its branch keeps the author's date, so only the committer's says how current it is."""
    listing = git.check_output("rev-list", "--no-walk", "--timestamp", commit, "--", operation=_OPERATION)
    return parse_date(listing.partition(b" ")[0])


def parse_date(seconds: bytes) -> datetime | None:
    try:
        return datetime.fromtimestamp(int(seconds), tz=UTC)
    except ValueError, OverflowError, OSError:
        return None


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
    if long_lived and is_shallow(private.git):
        raise build_shallow_error()
    raise InputError(
        f"{escape_controls(branch.name)} has no base: it shares no commit with a long-lived branch, such as main",
        hint=_NAME_BASE,
    )


def _contains(git: Git, base: Commit, branch: Commit) -> bool:
    return git.run("merge-base", "--is-ancestor", branch.id, base.id, operation=_OPERATION).exit_code == 0


def is_environment_branch(git: Git, base: Commit) -> bool:
    """Return whether the base is a branch such as `staging`, to which commits are pushed without a review."""
    return any(branch.ref == base.ref and not branch.is_mainline for branch in list_shared_branches(git))


def _build_merged_error(branch: Commit, base: str) -> NothingToMergeError:
    return build_empty_error(f"{escape_controls(base)} already contains {escape_controls(branch.name)}")


def build_empty_error(reason: str) -> NothingToMergeError:
    return NothingToMergeError(
        f"{reason}, so there is no change to review",
        hint="run `git fetch` if the branch has newer commits. Otherwise pass `--base` with a revision that lacks it",
    )
