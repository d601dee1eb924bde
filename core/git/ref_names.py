"""Expand revisions to full ref names and reject ambiguous ones.

Git prefers tags to branches, and local branches to remote ones. Anyone who can push a tag could therefore choose the
base of their own change. A name is accepted only if all of its interpretations resolve to the same commit.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.git.executable import Git
from lockwarden.core.git.objects import OBJECT_ID, commit_of, sizes
from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.values.printable import reveal

_BEHIND: Final = re.compile(r"[~^:]|@\{")
_PLACES: Final = ("refs/{}", "refs/tags/{}", "refs/heads/{}", "refs/remotes/{}", "refs/remotes/{}/HEAD")
"""Git's search order for a short name, after $GIT_DIR itself. See gitrevisions(7)."""
_REFS: Final = "refs/"
_KINDS: Final = frozenset(("heads", "tags", "remotes"))
_OWN: Final = re.compile(r"[A-Z]+(?:_[A-Z]+)*")
_NOTE: Final = re.compile(r"[A-Z]+(?:_[A-Z]+)*_HEAD")
_DIGITS: Final = re.compile(r"(?:.+-g)?([0-9a-fA-F]{4,64})")
"""Also matches the output of `git describe`."""
_MOST_OBJECTS: Final = 50
_COMMITS: Final = frozenset(("commit", "tag"))


class NamedCommit(Struct, frozen=True, kw_only=True):
    """One interpretation of a revision name."""

    full: str
    """A full ref name or object ID."""
    commit: str
    is_id: bool = False


def full_name(git: Git, name: str, id_: str) -> str:
    """Return `name` with its ref fully qualified, or an empty string if it is an object ID.

    `id_` is the object that Git resolved it to. Raises UnknownRevisionError if the name is ambiguous, and GitError if
    Git fails.
    """
    if name.startswith(":/"):
        raise _any_commit(name)
    end = _BEHIND.search(name)
    head, rest = (name, "") if end is None else (name[: end.start()], name[end.start() :])
    if OBJECT_ID.fullmatch(head.lower()) and len(head) == len(id_):
        return ""  # A full ID takes precedence over any ref with the same name.
    if head in {"", "@", "HEAD"}:
        return _of_head(git, rest) if head else _symbolic(git, name)
    candidates = tuple(_meanings(git, head))
    if not candidates:
        # A pseudoref of this or another worktree, which cannot be pushed.
        return _symbolic(git, name)
    if len({commit.commit for commit in candidates}) > 1 or (len(candidates) > 1 and rest.startswith("@{")):
        raise _several(head, candidates)
    if not _is_expected(git, head, candidates):
        raise _another(head, candidates)
    chosen = candidates[0]
    if chosen.is_id:
        return ""
    return (_symbolic(git, name) if rest.startswith("@{") else "") or f"{chosen.full}{rest}"


def beginning_with(git: Git, digits: str) -> UnknownRevisionError:
    """Build the error for an ambiguous ID prefix, listing the matching commits. Raises GitError."""
    match = _DIGITS.match(digits)
    candidates = () if match is None else tuple(_objects(git, match[1], f"resolve {reveal(digits)}"))
    if candidates:
        return _several(digits, candidates)
    return UnknownRevisionError(
        f"the short object ID {reveal(digits)} is ambiguous", code="ambiguous-revision", hint="use a longer commit ID"
    )


def _meanings(git: Git, name: str) -> Iterator[NamedCommit]:
    operation = f"resolve {reveal(name)}"
    if _OWN.fullmatch(name) and _is_note(git, name, operation):
        yield from _meaning(git, name, operation)
    refs = [pattern.format(name) for pattern in _PLACES]
    if name.startswith(_REFS):
        refs.insert(0, name)
    existing = frozenset(_existing(git, refs, operation))
    if not existing.isdisjoint(refs[:1]) and name.startswith(_REFS):
        yield from _meaning(git, name, operation)  # A full ref name is unambiguous.
        return
    for ref in refs:
        if ref in existing:
            yield from _meaning(git, ref, operation)
    if (digits := _DIGITS.fullmatch(name)) is not None:
        yield from _objects(git, digits[1], operation)


def _meaning(git: Git, ref: str, doing: str) -> Iterator[NamedCommit]:
    yield NamedCommit(full=ref, commit=commit_of(git, ref, doing=doing) or f"no commit at {ref}")


def _existing(git: Git, refs: Sequence[str], doing: str) -> list[str]:
    stdout = git.tell("for-each-ref", "--format=%(refname)", *refs, doing=doing)
    return os.fsdecode(stdout).split("\n")


def _objects(git: Git, digits: str, doing: str) -> Iterator[NamedCommit]:
    """Yield the commits and tag objects whose IDs start with `digits`."""
    result = git.ask("rev-parse", f"--disambiguate={digits.lower()}", doing=doing)
    ids = [line for line in result.printed.decode("ascii", "replace").split() if OBJECT_ID.fullmatch(line)]
    for id_, header in zip(
        ids[:_MOST_OBJECTS], sizes(git, ids[:_MOST_OBJECTS], doing=doing) if ids else (), strict=True
    ):
        if header is not None and header[0] in _COMMITS:
            (candidate,) = _meaning(git, id_, doing)
            yield NamedCommit(full=id_, commit=candidate.commit, is_id=True)


def _is_note(git: Git, name: str, doing: str) -> bool:
    path = os.fsdecode(git.tell("rev-parse", "--git-path", name, doing=doing).removesuffix(b"\n"))
    return os.path.lexists(Path(git.folder, path))


def _is_expected(git: Git, name: str, meanings: Sequence[NamedCommit]) -> bool:
    """Return False for a lookalike ref, such as a tag named `origin/main`."""
    full_names = {commit.full for commit in meanings}
    first, slash, _ = name.partition("/")
    if name.startswith(_REFS):
        return name in full_names
    if _NOTE.fullmatch(name):
        return name in full_names
    if slash and first in _KINDS:
        return f"{_REFS}{name}" in full_names
    operation = f"resolve {reveal(name)}"
    if slash and (first == "origin" or any(_existing(git, [f"refs/remotes/{first}/"], operation))):
        return f"refs/remotes/{name}" in full_names
    if full_names == {f"refs/tags/{name}"}:
        # Without a local branch, the user probably means the remote one.
        branches = [branch for branch in _existing(git, [f"refs/remotes/*/{name}"], operation) if branch]
        remote_commits = {candidate.commit for ref in branches for candidate in _meaning(git, ref, operation)}
        return remote_commits <= {commit.commit for commit in meanings}
    return True


def _of_head(git: Git, rest: str) -> str:
    """Return the current branch with the revision suffix `rest`.

    Raises UnknownRevisionError if the branch is missing, because Git would fall back to a tag or branch named HEAD.
    """
    if rest.startswith("@{") and (ref := _symbolic(git, f"HEAD{rest}")):
        return ref
    ref = _symbolic(git, "HEAD")  # Empty if another ref is also named HEAD.
    if ref == "HEAD" or (ref.startswith("refs/heads/") and ref != "refs/heads/HEAD"):
        return f"{ref}{rest}"
    operation = "determine the current branch"
    result = git.ask("symbolic-ref", "--quiet", "HEAD", doing=operation)
    branch = os.fsdecode(result.printed).removesuffix("\n") if result.exit_code == 0 else ""
    if branch and git.ask("show-ref", "--verify", "--quiet", branch, doing=operation).exit_code != 0:
        raise UnknownRevisionError(
            f"HEAD points to {reveal(branch)}, which does not exist",
            code="unknown-revision",
            hint="check out an existing branch. In a bare clone, run `git symbolic-ref HEAD refs/heads/main`",
        )
    return f"{branch or 'HEAD'}{rest}"


def _symbolic(git: Git, name: str) -> str:
    """Return the full ref for a name such as `@{upstream}`, or an empty string."""
    command = ("rev-parse", "--symbolic-full-name", "--verify", "--quiet", "--end-of-options", name)
    result = git.ask(*command, doing=f"resolve {reveal(name)}")
    lines = [line for line in os.fsdecode(result.printed).splitlines() if line != "--end-of-options"]
    return lines[0] if result.exit_code == 0 and len(lines) == 1 else ""


def _listed(meanings: Sequence[NamedCommit]) -> str:
    return ", ".join(
        reveal(commit.full)
        if commit.is_id
        else f"{reveal(commit.full)} ({commit.commit[:12]})"
        if OBJECT_ID.fullmatch(commit.commit)
        else f"{reveal(commit.full)} (not a commit)"
        for commit in meanings
    )


def _likeliest(meanings: Sequence[NamedCommit]) -> str:
    """Prefer a remote-tracking branch, then the ref that Git would choose."""
    remote_refs = (commit.full for commit in meanings if commit.full.startswith("refs/remotes/"))
    return reveal(next(remote_refs, meanings[0].full))


def _several(name: str, meanings: Sequence[NamedCommit]) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"the revision “{reveal(name)}” is ambiguous. It matches {_listed(meanings)}",
        code="ambiguous-revision",
        hint=f"use the full name, such as {_likeliest(meanings)}",
    )


def _another(name: str, meanings: Sequence[NamedCommit]) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"the revision “{reveal(name)}” resolves to an unexpected ref: {_listed(meanings)}",
        code="ambiguous-revision",
        hint=f"fetch the intended branch and use its full name, or specify {reveal(meanings[0].full)} explicitly",
    )


def _any_commit(name: str) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"the revision “{reveal(name)}” is unsafe because it searches commit messages, which any committer controls",
        code="ambiguous-revision",
        hint="use a full ref name, such as refs/remotes/origin/main, or a full commit ID",
    )
