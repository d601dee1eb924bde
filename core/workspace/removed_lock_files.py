"""Find base lock files that a change deletes, untracks, or hides behind a symlink or submodule.

Each is compared with whatever `init` would now read at its path. A missing file is treated as empty.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.listing import Listed, files_of, tracked
from lockwarden.core.git.model import ObjectKind, Side
from lockwarden.core.git.paths import folder_with_git, inside
from lockwarden.core.git.trees import read_file, shown
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.review.changes.client_changes import client_problems
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.removal_rules import ABSENCE_CODES
from lockwarden.core.review.context import Standards
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.baseline.history import earlier_lock_file
from lockwarden.core.workspace.baseline.lock_files import UNREADABLE, unreadable_at
from lockwarden.core.workspace.baseline.removed_entries import about_absence, about_what_is_unknown
from lockwarden.core.workspace.context_finder import StandardsFinder
from lockwarden.core.workspace.files.tracked_lock_files import TrackedLockFiles, Tracking, is_lock_file

_ABOUT_ANOTHER_PLACE: Final = ABSENCE_CODES | {
    ProblemCode.LOCK_FILE_NEW,
    ProblemCode.LOCK_FILE_RENAMED,
    ProblemCode.LOCK_FILE_CLIENT_CHANGED,
    ProblemCode.BASE_UNREADABLE,
}
"""Problems that describe the file's current location rather than its path in the base."""


class How(StrEnum):
    """How a base lock file was removed or hidden."""

    GONE = "gone"
    UNTRACKED = "untracked"
    ELSEWHERE = "elsewhere"
    """A symlink or nested repository now leads to another lock file."""
    OUTSIDE = "outside"
    SUBMODULE = "submodule"
    """The path is inside a submodule that is not checked out."""
    NOT_CHECKED_OUT = "not checked out"

    @property
    def readable(self) -> bool:
        """Whether a file can still be read at the path."""
        return self in {How.UNTRACKED, How.ELSEWHERE}


_WORDS: Final[Mapping[How, str]] = {
    How.GONE: "has been deleted",
    How.UNTRACKED: "is no longer tracked by Git, so other checkouts will not have it",
    How.ELSEWHERE: "is now redirected by a symlink or submodule",
    How.OUTSIDE: "now goes through a symlink that is broken or points outside the repository",
    How.SUBMODULE: "is now inside a submodule that is not checked out",
    How.NOT_CHECKED_OUT: "has changed in the index and is not checked out",
}


class Displaced(Struct, frozen=True, kw_only=True):
    """A base lock file that the change removed or hid."""

    path: str
    """The path to display."""
    place: bytes
    """The repository path in the base."""
    how: How
    tracking: Tracking


class BaseFiles:
    """The base revision's lock files, by repository. Methods block and may raise GitError or ToolError."""

    def __init__(self, finder: StandardsFinder, base: str) -> None:
        self._finder = finder
        self._base = base
        self._tracking: dict[Path, Tracking | None] = {}
        self._listed: dict[Path, Mapping[bytes, Listed]] = {}
        """Index entries reused from earlier searches."""
        self._sides: dict[Path, tuple[tuple[Side, Mapping[bytes, Listed]], ...]] = {}

    def out_of_sight(self, tree: TrackedLockFiles) -> Iterator[Displaced]:
        """Yield the removed or hidden lock files under a searched directory."""
        seen: set[tuple[Path, bytes]] = set()
        if tree.tracking is not None:
            self._listed.setdefault(tree.tracking.repository.root, tree.tracking.listed)
        for directory, index in self._around(tree.top):
            root = index.repository.root
            is_same_repository = tree.tracking is not None and tree.tracking.repository.root == root
            inner = inside(directory, root)
            if inner is None:
                continue
            prefix = inner + b"/" if inner else inner
            selected = tree.kept if is_same_repository else {}
            for submodule_prefix, owner in ((b"", index), *self._submodules(index, prefix)):
                for git_path in sorted(self._places(owner)):
                    full_path = submodule_prefix + git_path
                    if not full_path.startswith(prefix) or (root, full_path) in seen:
                        continue
                    seen.add((root, full_path))
                    path = str(tree.top / os.fsdecode(full_path.removeprefix(prefix)))
                    kind = self._how(git_path, owner, kept=full_path in selected)
                    if kind is not None:
                        yield Displaced(path=path, place=git_path, how=kind, tracking=owner)

    def _submodules(self, tracking: Tracking, prefix: bytes) -> Iterator[tuple[bytes, Tracking]]:
        """Yield the path prefix and index of each checked-out base submodule under `prefix`."""
        root = tracking.repository.root
        entries = {path: entry for _, side_entries in self._sides[root] for path, entry in side_entries.items()}
        for git_path in sorted(path for path, entry in entries.items() if entry.kind is ObjectKind.SUBMODULE):
            directory = root / os.fsdecode(git_path)
            if not git_path.startswith(prefix) or not os.path.lexists(directory / ".git"):
                continue
            if os.path.realpath(directory) == str(directory) and (inner := self._opened(directory)) is not None:
                yield git_path + b"/", inner
                yield from (
                    (git_path + b"/" + nested_prefix, nested) for nested_prefix, nested in self._submodules(inner, b"")
                )

    def named(self, path: str) -> Displaced | None:
        """Return the lock file at `path`, or in that directory, if it was removed or hidden."""
        if "\0" in path:
            return None
        for entry, index in self._around(Path(path)):
            candidates = [(entry, path)] if entry.name == LOCK_FILE_NAME else []
            candidates.append((entry / LOCK_FILE_NAME, str(Path(path, LOCK_FILE_NAME))))
            for file, name in candidates:
                git_path = inside(file, index.repository.root)
                if git_path and git_path in self._places(index):
                    kind = self._how(git_path, index, kept=index.repository.is_there(git_path))
                    return None if kind is None else Displaced(path=name, place=git_path, how=kind, tracking=index)
        return None

    def below_missing(self, path: str) -> tuple[Displaced, ...]:
        if "\0" in path:
            return ()
        empty = TrackedLockFiles(top=Path(path), files=(), left_out=(), tracking=None, kept={}, nothing=None)
        return tuple(self.out_of_sight(empty))

    def sides(self, displaced: Displaced) -> tuple[BaseSide, ...]:
        return tuple(self._side(displaced, side) for side, _ in self._sides[displaced.tracking.repository.root])

    def standards(self, displaced: Displaced, lock_file: LockFile, *, moved: bool) -> Standards:
        """Return the context for comparing the base version with the file now at its path."""
        sides = self.sides(displaced)
        try:
            context = self._finder.standards(lock_file, base=self._base)
        except GitError:  # The symlink's target is outside this repository.
            context = self._finder.standards(lock_file)
        others = (problem for problem in context.problems if problem.code not in _ABOUT_ANOTHER_PLACE)
        removal_problems = self._problems(displaced, lock_file, sides, moved=moved)
        return replace(context, sides=sides, problems=(*removal_problems, *others))

    def _problems(
        self, displaced: Displaced, lock_file: LockFile, sides: tuple[BaseSide, ...], *, moved: bool
    ) -> Iterator[Problem]:
        message = f"the lock file {shown(displaced.place)} exists in {sides[0].name} but {_WORDS[displaced.how]}"
        match displaced.how:
            case How.OUTSIDE | How.SUBMODULE:
                yield Problem(
                    code=ProblemCode.LOCK_FILE_DISPLACED,
                    severity=Severity.ERROR,
                    message=f"{message}. The file that `init` would read there was not checked",
                    hint="run `git submodule update --init`, or replace the symlink with regular files",
                )
            case How.NOT_CHECKED_OUT:
                yield Problem(
                    code=ProblemCode.LOCK_FILE_NOT_LOOKED_AT,
                    severity=Severity.WARNING,
                    message=message,
                    hint="check out the file with `git sparse-checkout disable` or `git update-index "
                    "--no-skip-worktree`",
                )
            case _:
                yield Problem(code=ProblemCode.LOCK_FILE_GONE, severity=Severity.NOTE, message=message)
                if displaced.how.readable:
                    yield from client_problems(sides, lock_file, given=self._finder.client)
                remaining = emptied(lock_file) if displaced.how is How.UNTRACKED else lock_file
                repository = displaced.tracking.repository
                yield from (unreadable_at(side) for side in sides if side.unreadable)
                yield from about_absence(repository, remaining, sides, place=displaced.place, moved=moved)
                yield from about_what_is_unknown(repository, remaining, sides, place=displaced.place, moved=moved)

    def _side(self, displaced: Displaced, side: Side) -> BaseSide:
        base_side = BaseSide(name=side.label, commit=side.revision.id, ref=side.revision.ref, lock_file=None)
        try:
            result = read_file(displaced.tracking.repository.git, side.revision.id, displaced.place)
            if result is None:
                return base_side
            base_side = replace(base_side, client=client_named_in(result[1]))
            return replace(base_side, lock_file=self._read(result[1], displaced.path, side.label))
        except GitError as error:
            if error.code not in UNREADABLE:
                raise
            return replace(base_side, unreadable=error.message)

    def _read(self, data: bytes, path: str, name: str) -> LockFile:
        return earlier_lock_file(data, self._finder.second_reader, path=path, name=name)

    def _places(self, tracking: Tracking) -> set[bytes]:
        """Return the lock files present on every side of the base. Lookalike names may be removed silently."""
        paths_by_side = (
            {path for path, entry in entries.items() if _is_named_so(path) and entry.kind is not ObjectKind.SUBMODULE}
            for _, entries in self._sides[tracking.repository.root]
        )
        return set.intersection(*paths_by_side)

    def _how(self, place: bytes, tracking: Tracking, *, kept: bool) -> How | None:
        """Return how a file was removed or hidden, or None. `selected` means that the search included its path."""
        repository, entry = tracking.repository, tracking.listed.get(place)
        path = repository.root / os.fsdecode(place)
        if repository.is_there(place):
            if not _inside(Path(os.path.realpath(path)), repository.root):
                return How.OUTSIDE
            if entry is not None and kept:
                return None
            git_root = folder_with_git(path)
            return How.UNTRACKED if git_root is None or git_root == repository.root else How.ELSEWHERE
        directory = Path(os.path.realpath(path.parent))
        if directory != path.parent:
            if not _inside(directory, repository.root) or not directory.is_dir():
                return How.OUTSIDE
            return How.ELSEWHERE if os.path.lexists(directory / path.name) else How.GONE
        if entry is not None and not entry.checked_out:
            unchanged = any(entries[place].id == entry.id for _, entries in self._sides[repository.root])
            return None if unchanged else How.NOT_CHECKED_OUT
        return How.SUBMODULE if self._in_empty_submodule(place, tracking) else How.GONE

    def _in_empty_submodule(self, place: bytes, tracking: Tracking) -> bool:
        parts = place.split(b"/")
        for parent in (b"/".join(parts[:length]) for length in range(1, len(parts))):
            entry = tracking.listed.get(parent)
            if entry is not None and entry.kind is ObjectKind.SUBMODULE:
                return not os.path.lexists(tracking.repository.root / os.fsdecode(parent) / ".git")
        return False

    def _around(self, path: Path) -> Iterator[tuple[Path, Tracking]]:
        """Yield the absolute path and index of each repository that contains `path` or its target, outermost first.

        An outer repository may have owned a path that is now a symlink or submodule. Outer repositories are skipped if
        they lack the base or Git distrusts them.
        """
        lexical = Path(os.path.normpath(Path(os.path.realpath(self._finder.directory), path)))
        real = Path(os.path.realpath(lexical))
        innermost = folder_with_git(lexical)
        for entry in dict.fromkeys((lexical, real)):
            directories = [
                ancestor for ancestor in (entry, *entry.parents) if os.path.realpath(ancestor) == str(ancestor)
            ]
            for root in reversed([directory for directory in directories if os.path.lexists(directory / ".git")]):
                try:
                    index = self._opened(root)
                except GitError:
                    if root == innermost:
                        raise
                    continue
                if index is not None:
                    yield entry, index

    def _opened(self, root: Path) -> Tracking | None:
        """Load a repository's index and base files. Return None if it is not a submodule in the outer base."""
        if root not in self._tracking:
            lock_path = root / LOCK_FILE_NAME
            repository = self._finder.repository(lock_path, needed=True)
            assert repository is not None  # noqa: S101 - guaranteed by required=True
            baseline = self._finder.grounds(lock_path, repository, self._base)[-1]
            if baseline.repository.root != repository.root:
                self._tracking[root] = None
                return None
            sides = tuple(
                (
                    Side(label=name, revision=revision),
                    {entry.path: entry for entry in files_of(repository.git, revision.id, is_lock_file)},
                )
                for name, revision in baseline.sides
            )
            entries = self._listed.get(repository.root)
            if entries is None:
                entries = {entry.path: entry for entry in tracked(repository.git, is_lock_file)}
            self._sides[repository.root] = sides
            self._tracking[root] = Tracking(repository=repository, listed=entries)
        return self._tracking[root]


def emptied(lock_file: LockFile) -> LockFile:
    return replace(lock_file, data=b"", providers=(), warnings=())


def moved_places(standards: Iterable[Standards]) -> frozenset[bytes]:
    """Return the base paths of the lock files that moved."""
    return frozenset(
        os.fsencode(side.renamed_from) for context in standards for side in context.sides if side.renamed_from
    )


def _is_named_so(path: bytes) -> bool:
    return path.rpartition(b"/")[2] == LOCK_FILE_NAME.encode()


def _inside(path: Path, root: Path) -> bool:
    return path == root or root in path.parents
