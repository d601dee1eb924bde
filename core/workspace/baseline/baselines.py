"""Resolve `--base` to commits in each repository that contains a lock file."""

from __future__ import annotations

import contextlib
import os
import shlex
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.model import Commit
from lockwarden.core.git.paths import inside
from lockwarden.core.git.repository import Repository
from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.values.printable import reveal

HEAD: Final = "HEAD"


class Ground(Struct, frozen=True, kw_only=True):
    """A repository and the commits that `--base` resolves to."""

    repository: Repository
    base: str
    """The revision as the user specified it."""
    tip: Commit
    left: Commit
    sides: tuple[tuple[str, Commit], ...]
    """Named commits to compare the lock file with. There are several during a merge."""

    @classmethod
    def of(cls, repository: Repository, base: str) -> Ground:
        """Resolve `base` in a repository. Raises UnknownRevisionError or GitError.

        During a merge, HEAD compares with both sides but uses only our side's policy and approvals.
        """
        merge_sides = repository.sides() if base == HEAD else ()
        if merge_sides:
            ours = merge_sides[0].revision
            sides = tuple((side.label, side.revision) for side in merge_sides)
            return cls(repository=repository, base=base, tip=ours, left=ours, sides=sides)
        tip = repository.commit_at(base)
        merge_base = repository.left_at(tip)
        return cls(repository=repository, base=base, tip=tip, left=merge_base, sides=((base, merge_base),))

    @classmethod
    def pinned(cls, repository: Repository, outer: Ground) -> Ground | None:
        """Return the submodule commits pinned by the outer baseline, or None if the submodule is new.

        The submodule's own branches are ignored because the change controls its remote. Raises UnknownRevisionError for
        an unfetched commit, or GitError.
        """
        git_path = inside(repository.root, outer.repository.root) or b""
        merge_base = outer.submodule_at(outer.left, git_path, repository)
        if merge_base is None:
            git_path, merge_base = outer.moved_from(repository)
        if merge_base is None:
            return None
        tip = outer.submodule_at(outer.tip, git_path, repository) or merge_base
        return cls(repository=repository, base=outer.base, tip=tip, left=merge_base, sides=((outer.base, merge_base),))

    def submodule_at(self, revision: Commit, place: bytes, inner: Repository) -> Commit | None:
        """Return the submodule commit that a revision pins at `git_path`, or None.

        `inner` is the checked-out submodule. Raises UnknownRevisionError if it lacks the commit.
        """
        id_ = self.repository.submodule_at(revision, place)
        if id_ is None:
            return None
        try:
            return replace(inner.commit_at(id_), name=self.base)
        except UnknownRevisionError as error:
            display_path = reveal(os.fsdecode(place))
            raise UnknownRevisionError(
                f"{self.called(revision)} pins the submodule {display_path} to {id_[:12]}, which has not been fetched",
                code=error.code,
                hint=f"run `git -C {shlex.quote(display_path)} fetch origin {id_}`",
            ) from error

    def moved_from(self, inner: Repository) -> tuple[bytes, Commit | None]:
        """Return the old path and commit of a removed submodule whose commit exists in `inner`."""
        for git_path in self.repository.submodules_gone(self.left):
            with contextlib.suppress(UnknownRevisionError):
                return git_path, self.submodule_at(self.left, git_path, inner)
        return b"", None

    @property
    def revisions(self) -> tuple[Commit, ...]:
        """The commits whose policies apply."""
        return (self.tip,) if self.tip.id == self.left.id else (self.tip, self.left)

    def called(self, revision: Commit) -> str:
        """Return the display name of the tip or the merge base."""
        return self.base if revision.id == self.tip.id else f"where this branch left {self.base}"


class KnownGrounds(Struct, frozen=True):
    """Resolves each baseline once. Call `clear` if refs may have moved."""

    _of: dict[tuple[Path, str], Ground | UnknownRevisionError] = msgspec.field(default_factory=dict)
    _pinned: dict[tuple[Path, Path, str], Ground | None] = msgspec.field(default_factory=dict)

    def forget(self) -> None:
        self._of.clear()
        self._pinned.clear()

    def of(self, repository: Repository, base: str) -> Ground:
        """A cached `Baseline.resolve`."""
        key = (repository.root, base)
        if key not in self._of:
            try:
                self._of[key] = Ground.of(repository, base)
            except UnknownRevisionError as error:
                self._of[key] = error
        result = self._of[key]
        if isinstance(result, UnknownRevisionError):
            raise result
        return result

    def pinned(self, inner: Repository, outer: Ground) -> Ground | None:
        """A cached `Baseline.resolve_submodule`."""
        key = (inner.root, outer.repository.root, outer.base)
        if key not in self._pinned:
            self._pinned[key] = Ground.pinned(inner, outer)
        return self._pinned[key]


def grounds_of(
    repositories: Sequence[Repository], base: str, *, path: Path, directory: Path, known: KnownGrounds
) -> tuple[Ground, ...]:
    """Return a file's baselines, outermost first. `repositories` is innermost first. Raises GitError.

    If an outer repository tracks an inner one's path, as a submodule or as files, a change to the outer one controls
    it. The outer baseline therefore comes first, and the inner repository applies only at the commit pinned there, if
    any. If the current `directory` is in the inner repository, `base` need not exist in the outer one.
    """
    chain = [repositories[0]]
    for repository in repositories[1:]:
        inner = chain[-1]
        try:
            revisions = known.of(repository, base).revisions
        except UnknownRevisionError:
            if directory == inner.root or inner.root in directory.parents:
                break
            revisions = ()
        kinds = [repository.kind_at(commit, inner.root) for commit in (*_heads(repository), *revisions)]
        if not any(kinds) and not _by_link(repository, inner, path):
            break
        chain.append(repository)
    baselines = [known.of(chain[-1], base)]
    for inner in reversed(chain[:-1]):
        outer = baselines[-1]
        pinned = None if _by_link(outer.repository, inner, path) else known.pinned(inner, outer)
        if pinned is None:
            break
        baselines.append(pinned)
    return tuple(baselines)


def _by_link(outer: Repository, inner: Repository, path: Path) -> bool:
    """Return whether `path` reaches `inner` through a symlink elsewhere in `outer`."""
    inner_path = inside(inner.root, outer.root) or b""
    return any(not name.startswith(inner_path + b"/") for name in outer.names(path))


def _heads(repository: Repository) -> Iterator[Commit]:
    try:
        yield repository.commit_at(HEAD)
    except UnknownRevisionError:
        return
