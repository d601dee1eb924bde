"""Expand revisions to full ref names and reject ambiguous ones.

Git prefers tags to branches, and local branches to remote ones. Anyone who can push a tag could therefore choose the
base of their own change. A name is accepted only if all of its interpretations resolve to the same commit.
"""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.objects import OBJECT_ID, read_object_sizes, resolve_commit_id

_REVISION_SUFFIX: Final = re.compile(r"[~^:]|@\{")
_REF_PATTERNS: Final = ("refs/{}", "refs/tags/{}", "refs/heads/{}", "refs/remotes/{}", "refs/remotes/{}/HEAD")
"""Git's search order for a short name, after $GIT_DIR itself. See gitrevisions(7)."""
_REFS: Final = "refs/"
_KINDS: Final = frozenset(("heads", "tags", "remotes"))
_PSEUDOREF: Final = re.compile(r"[A-Z]+(?:_[A-Z]+)*")
_HEAD_PSEUDOREF: Final = re.compile(r"[A-Z]+(?:_[A-Z]+)*_HEAD")
_ABBREVIATED_ID: Final = re.compile(r"(?:.+-g)?([0-9a-fA-F]{4,64})")
"""Also matches the output of `git describe`."""
_MAX_OBJECTS: Final = 50
_COMMITS: Final = frozenset(("commit", "tag"))


class NamedCommit(Struct, frozen=True, kw_only=True):
    """One interpretation of a revision name."""

    full: str
    """A full ref name or object ID."""
    commit: str
    is_id: bool = False


def qualify_revision(git: Git, name: str, id_: str) -> str:
    """Return `name` with its ref fully qualified, or an empty string if it is an object ID.

    `id_` is the object that Git resolved it to. Raises UnknownRevisionError if the name is ambiguous, and GitError if
    Git fails.
    """
    if name.startswith(":/"):
        raise _build_message_search_error(name)
    end = _REVISION_SUFFIX.search(name)
    head, rest = (name, "") if end is None else (name[: end.start()], name[end.start() :])
    if OBJECT_ID.fullmatch(head.lower()) and len(head) == len(id_):
        return ""  # A full ID takes precedence over any ref with the same name.
    if head in {"", "@", "HEAD"}:
        return _qualify_head(git, rest) if head else _resolve_symbolic_name(git, name)
    candidates = tuple(_iter_candidates(git, head))
    if not candidates:
        # A pseudoref of this or another worktree, which cannot be pushed.
        return _resolve_symbolic_name(git, name)
    if len({commit.commit for commit in candidates}) > 1 or (len(candidates) > 1 and rest.startswith("@{")):
        raise _build_ambiguity_error(head, candidates)
    if not _is_expected(git, head, candidates):
        raise _build_lookalike_error(head, candidates)
    chosen = candidates[0]
    if chosen.is_id:
        return ""
    return (_resolve_symbolic_name(git, name) if rest.startswith("@{") else "") or f"{chosen.full}{rest}"


def build_ambiguous_id_error(git: Git, digits: str) -> UnknownRevisionError:
    """Build the error for an ambiguous ID prefix, listing the matching commits. Raises GitError."""
    match = _ABBREVIATED_ID.match(digits)
    candidates = () if match is None else tuple(_find_by_prefix(git, match[1], f"resolve {escape_controls(digits)}"))
    if candidates:
        return _build_ambiguity_error(digits, candidates)
    return UnknownRevisionError(
        f"the short object ID {escape_controls(digits)} is ambiguous",
        code="ambiguous-revision",
        hint="use a longer commit ID",
    )


def _iter_candidates(git: Git, name: str) -> Iterator[NamedCommit]:
    operation = f"resolve {escape_controls(name)}"
    if _PSEUDOREF.fullmatch(name) and _is_pseudoref(git, name, operation):
        yield from _resolve_ref(git, name, operation)
    refs = [pattern.format(name) for pattern in _REF_PATTERNS]
    if name.startswith(_REFS):
        refs.insert(0, name)
    existing = frozenset(_list_refs(git, refs, operation))
    if not existing.isdisjoint(refs[:1]) and name.startswith(_REFS):
        yield from _resolve_ref(git, name, operation)  # A full ref name is unambiguous.
        return
    for ref in refs:
        if ref in existing:
            yield from _resolve_ref(git, ref, operation)
    if (digits := _ABBREVIATED_ID.fullmatch(name)) is not None:
        yield from _find_by_prefix(git, digits[1], operation)


def _resolve_ref(git: Git, ref: str, operation: str) -> Iterator[NamedCommit]:
    yield NamedCommit(full=ref, commit=resolve_commit_id(git, ref, operation=operation) or f"no commit at {ref}")


def _list_refs(git: Git, refs: Sequence[str], operation: str) -> list[str]:
    stdout = git.check_shared_output("for-each-ref", "--format=%(refname)", *refs, operation=operation)
    return os.fsdecode(stdout).split("\n")


def _find_by_prefix(git: Git, digits: str, operation: str) -> Iterator[NamedCommit]:
    """Yield the commits and tag objects whose IDs start with `digits`."""
    result = git.run("rev-parse", f"--disambiguate={digits.lower()}", operation=operation)
    ids = [line for line in result.stdout.decode("ascii", "replace").split() if OBJECT_ID.fullmatch(line)]
    for id_, header in zip(
        ids[:_MAX_OBJECTS], read_object_sizes(git, ids[:_MAX_OBJECTS], operation=operation) if ids else (), strict=True
    ):
        if header is not None and header[0] in _COMMITS:
            (candidate,) = _resolve_ref(git, id_, operation)
            yield NamedCommit(full=id_, commit=candidate.commit, is_id=True)


def _is_pseudoref(git: Git, name: str, operation: str) -> bool:
    path = os.fsdecode(git.check_output("rev-parse", "--git-path", name, operation=operation).removesuffix(b"\n"))
    return os.path.lexists(Path(git.directory, path))


def _is_expected(git: Git, name: str, candidates: Sequence[NamedCommit]) -> bool:
    """Return False for a lookalike ref, such as a tag named `origin/main`."""
    full_names = {commit.full for commit in candidates}
    first, slash, _ = name.partition("/")
    if name.startswith(_REFS):
        return name in full_names
    if _HEAD_PSEUDOREF.fullmatch(name):
        return name in full_names
    if slash and first in _KINDS:
        return f"{_REFS}{name}" in full_names
    operation = f"resolve {escape_controls(name)}"
    if slash and (first == "origin" or any(_list_refs(git, [f"refs/remotes/{first}/"], operation))):
        return f"refs/remotes/{name}" in full_names
    if full_names == {f"refs/tags/{name}"}:
        # Without a local branch, the user probably means the remote one.
        branches = [branch for branch in _list_refs(git, [f"refs/remotes/*/{name}"], operation) if branch]
        remote_commits = {candidate.commit for ref in branches for candidate in _resolve_ref(git, ref, operation)}
        return remote_commits <= {commit.commit for commit in candidates}
    return True


def _qualify_head(git: Git, rest: str) -> str:
    """Return the current branch with the revision suffix `rest`.

    Raises UnknownRevisionError if the branch is missing, because Git would fall back to a tag or branch named HEAD.
    """
    if rest.startswith("@{") and (ref := _resolve_symbolic_name(git, f"HEAD{rest}")):
        return ref
    ref = _resolve_symbolic_name(git, "HEAD")  # Empty if another ref is also named HEAD.
    if ref == "HEAD" or (ref.startswith("refs/heads/") and ref != "refs/heads/HEAD"):
        return f"{ref}{rest}"
    operation = "determine the current branch"
    result = git.run("symbolic-ref", "--quiet", "HEAD", operation=operation)
    branch = os.fsdecode(result.stdout).removesuffix("\n") if result.exit_code == 0 else ""
    if branch and git.run("show-ref", "--verify", "--quiet", branch, operation=operation).exit_code != 0:
        raise UnknownRevisionError(
            f"HEAD points to {escape_controls(branch)}, which does not exist",
            code="unknown-revision",
            hint="check out an existing branch. In a bare clone, run `git symbolic-ref HEAD refs/heads/main`",
        )
    return f"{branch or 'HEAD'}{rest}"


def _resolve_symbolic_name(git: Git, name: str) -> str:
    """Return the full ref for a name such as `@{upstream}`, or an empty string."""
    command = ("rev-parse", "--symbolic-full-name", "--verify", "--quiet", "--end-of-options", name)
    result = git.run(*command, operation=f"resolve {escape_controls(name)}")
    lines = [line for line in os.fsdecode(result.stdout).split("\n") if line not in {"", "--end-of-options"}]
    return lines[0] if result.exit_code == 0 and len(lines) == 1 else ""


def _format_candidates(candidates: Sequence[NamedCommit]) -> str:
    return ", ".join(
        escape_controls(commit.full)
        if commit.is_id
        else f"{escape_controls(commit.full)} ({commit.commit[:12]})"
        if OBJECT_ID.fullmatch(commit.commit)
        else f"{escape_controls(commit.full)} (not a commit)"
        for commit in candidates
    )


def _suggest_ref(candidates: Sequence[NamedCommit]) -> str:
    """Prefer a remote-tracking branch, then the ref that Git would choose."""
    remote_refs = (commit.full for commit in candidates if commit.full.startswith("refs/remotes/"))
    return escape_controls(next(remote_refs, candidates[0].full))


def _build_ambiguity_error(name: str, candidates: Sequence[NamedCommit]) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"the revision “{escape_controls(name)}” is ambiguous. It matches {_format_candidates(candidates)}",
        code="ambiguous-revision",
        hint=f"use the full ref name or commit ID, such as {_suggest_ref(candidates)}",
    )


def _build_lookalike_error(name: str, candidates: Sequence[NamedCommit]) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"refusing to use the revision “{escape_controls(name)}” because it resolves to a lookalike tag or "
        f"branch, which a contributor could have created: {_format_candidates(candidates)}",
        code="ambiguous-revision",
        hint="fetch the intended branch and use its full name, or specify "
        f"{escape_controls(candidates[0].full)} explicitly",
    )


def _build_message_search_error(name: str) -> UnknownRevisionError:
    return UnknownRevisionError(
        f"the revision “{escape_controls(name)}” is unsafe because it searches commit messages, and any "
        "committer can write a matching one",
        code="ambiguous-revision",
        hint="use a full ref name, such as refs/remotes/origin/main, or a full commit ID",
    )
