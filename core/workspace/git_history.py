"""Resolve a base revision, and read what a repository's commits lock.

The modules of `baseline` are imported on first use, so that a run without a base does not load them.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import cache, cached_property, partial
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.changes.comparison import Comparison, select_accepted_sides
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.precedents import Precedents, Release, identify_release
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Client, Hash, ProviderAddress
from lockwarden.core.values.errors import GitError, ToolError, UnknownRevisionError
from lockwarden.core.values.versions import Version
from lockwarden.core.workspace.repositories import Repositories

if TYPE_CHECKING:
    from lockwarden.core.workspace.baseline.baselines import Baseline, BaselineCache
    from lockwarden.core.workspace.baseline.history import HistoryCache
    from lockwarden.core.workspace.git.model import PushSides

type FindPrecedents = Callable[[Iterable[LockedProvider]], dict[Release, Precedents] | None]


class HistoryCaches:
    """The revisions and committed lock files that a run has read so far."""

    def __init__(self) -> None:
        self.automatic_bases: dict[Path, str] = {}

    @cached_property
    def baselines(self) -> BaselineCache:
        from lockwarden.core.workspace.baseline.baselines import BaselineCache

        return BaselineCache()

    @cached_property
    def histories(self) -> HistoryCache:
        from lockwarden.core.workspace.baseline.history import HistoryCache

        return HistoryCache()


class GitHistory(Struct, frozen=True, kw_only=True):
    """Reads committed lock files. `ContextFinder.history` creates it, and describes the fields."""

    repositories: Repositories
    environ: Mapping[str, str]
    directory: Path
    base: str
    push: PushSides | None
    second_reader: SecondReader
    caches: HistoryCaches

    # Base revisions

    def find_baselines(self, path: Path, base: str) -> tuple[Baseline, ...]:
        """Return what `base` means in each repository that controls a file, outermost first. Raises GitError.

        There are several for a file in a submodule. The last one holds the file's earlier version.
        """
        from lockwarden.core.workspace.baseline.baselines import resolve_baselines

        repositories = self.repositories.list_enclosing(path, self.repositories.require(path))
        cwd = Path(os.path.realpath(self.directory))
        baselines = replace(self.caches.baselines, push=self.push)
        return resolve_baselines(repositories, base, path=path, directory=cwd, cache=baselines)

    def choose_base(self, path: Path) -> str:
        """Return the base, or else the revision that a plain `check` would compare a file with. Raises GitError."""
        from lockwarden.core.workspace.git.automatic_base import choose_base

        if self.base:
            return self.base
        # Only HEAD has a meaning in a repository other than the current one, or in its parent.
        repository = self.repositories.require(path)
        is_current = Path(os.path.realpath(self.directory)).is_relative_to(repository.root)
        if not is_current or len(self.repositories.list_enclosing(path, repository)) > 1:
            return "HEAD"
        if repository.root not in self.caches.automatic_bases:
            self.caches.automatic_bases[repository.root] = choose_base(repository, self.environ).revision or "HEAD"
        return self.caches.automatic_bases[repository.root]

    # What a check compares a lock file with

    def load_sides(self, baseline: Baseline, lock_file: LockFile) -> tuple[BaseSide, ...]:
        """Return the lock file's earlier versions. Only a merge or a push has more than one."""
        from lockwarden.core.workspace.baseline.lock_files import load_sides

        return load_sides(baseline, lock_file, self.second_reader)

    def build_comparison(
        self, lock_file: LockFile, baseline: Baseline, sides: tuple[BaseSide, ...], context: ReviewContext
    ) -> Comparison:
        """Add the history to the sides. It shows whether a hash belonged to another version, and who may sign."""
        from lockwarden.core.workspace.baseline.history import find_previous_locks
        from lockwarden.core.workspace.baseline.locked_releases import load_base_locks

        history = find_previous_locks(baseline, lock_file, sides, self.caches.histories, self.second_reader)
        # The repair of an unreadable file must not bring in a new signer.
        readable = sides
        if sides and not select_accepted_sides(sides):
            readable = (replace(self._add_last_readable(sides[0], lock_file, baseline), unreadable=""),)
        precedents = self._search_precedents(lock_file.providers, lock_file, baseline, readable, context)
        comparison = Comparison(sides=sides, history=history, precedents=precedents)
        if not any(map(comparison.has_gained, lock_file.providers)):
            return comparison
        commits = (side.commit for side in select_accepted_sides(readable))
        return replace(comparison, base_locks=load_base_locks(baseline, commits, self.second_reader))

    def _search_precedents(
        self,
        entries: Iterable[LockedProvider],
        lock_file: LockFile,
        baseline: Baseline,
        sides: Iterable[BaseSide],
        context: ReviewContext,
    ) -> dict[Release, Precedents]:
        """Skip the providers whose pins decide, and the releases that are not new."""
        from lockwarden.core.workspace.baseline.locked_releases import PrecedentSearch

        search = PrecedentSearch(
            lock_file=lock_file,
            baseline=baseline,
            sides=select_accepted_sides(sides),
            policy=context.policy,
            today=context.today,
            histories=self.caches.histories,
            second_reader=self.second_reader,
        )
        new = (entry for entry in entries if search.is_new(entry) and not context.has_pins(entry.address))
        return {identify_release(entry): search.find(entry) for entry in new}

    def detect_client(self, lock_file: LockFile) -> Client | None:
        """Return the client that the lock file's header names at the base."""
        from lockwarden.core.workspace.baseline.lock_files import detect_client

        return detect_client(self.find_baselines(Path(lock_file.path), self.base)[-1], lock_file)

    # Evidence for the commands that write, and for hints

    def read_committed(self, lock_file: LockFile) -> LockFile | None:
        """Return the lock file of `load_committed_side`, if it has one. Raises GitError."""
        side = self.load_committed_side(lock_file)
        if side is None:
            return None
        return side.lock_file

    def load_committed_side(self, lock_file: LockFile) -> BaseSide | None:
        """Return what a writer compares a lock file with: the base, or else HEAD. Return None without a commit.

        If the file is unreadable there, the side says so and has the last readable version.
        Raises GitError if Git cannot say, because a deleted lock file would then look like a new one.
        """
        from lockwarden.core.workspace.baseline.lock_files import UNREADABLE_FILE_CODES

        try:
            return self._load_committed_side(lock_file)
        except GitError as error:
            # Behind a symlink that leaves the repository, the file's history is at its real path.
            real_path = os.path.realpath(lock_file.path)
            if error.code == "outside" and real_path != lock_file.path:
                return self.load_committed_side(replace(lock_file, path=real_path))
            if error.code in UNREADABLE_FILE_CODES:
                return None  # Git works, but the committed file has no entries to compare with.
            raise

    def _load_committed_side(self, lock_file: LockFile) -> BaseSide | None:
        from lockwarden.core.workspace.baseline.moved_roots import read_old_lock_file
        from lockwarden.core.workspace.git.revisions import is_head_unborn

        path = Path(lock_file.path)
        repository = self.repositories.find(path)
        if repository is None:
            return None
        try:
            baseline = self.find_baselines(path, self.base or "HEAD")[-1]
        except UnknownRevisionError:
            if self.base:
                raise
            if is_head_unborn(repository.git):
                return None
            # A submodule may lack the commit that its parent has recorded, but its own HEAD is evidence too.
            baseline = self.caches.baselines.resolve(repository, "HEAD")
        side = self.load_sides(baseline, lock_file)[0]
        if side.lock_file is None and (left := read_old_lock_file(path.parent, baseline, self.second_reader)):
            side = left
        return self._add_last_readable(side, lock_file, baseline)

    def _add_last_readable(self, side: BaseSide, lock_file: LockFile, baseline: Baseline) -> BaseSide:
        from lockwarden.core.workspace.baseline.history import find_last_readable

        if not side.unreadable:
            return side
        path = baseline.repository.root / side.renamed_from if side.renamed_from else Path(lock_file.path)
        return replace(side, lock_file=find_last_readable(baseline, path, self.second_reader))

    def find_precedents(
        self, entries: Iterable[LockedProvider], lock_file: LockFile, context: ReviewContext
    ) -> dict[Release, Precedents] | None:
        """Return what a check would compare the signers with, if the lock file had these entries.

        Return None if there is no commit to compare with.
        """
        return self.open_precedent_search(lock_file, context)(entries)

    def open_precedent_search(self, lock_file: LockFile, context: ReviewContext) -> FindPrecedents:
        """Return `find_precedents` for one lock file. The calls share one reading of its earlier versions."""
        load_sides = cache(partial(self._load_sides_of_plain_check, lock_file))

        def find(entries: Iterable[LockedProvider]) -> dict[Release, Precedents] | None:
            with suppress(GitError, ToolError):
                if loaded := load_sides():
                    baseline, sides = loaded
                    return self._search_precedents(entries, lock_file, baseline, sides, context)
            return None

        return find

    def _load_sides_of_plain_check(self, lock_file: LockFile) -> tuple[Baseline, tuple[BaseSide, ...]] | None:
        path = Path(lock_file.path)
        base = self.choose_base(path)
        if (side := replace(self, base=base).load_committed_side(lock_file)) is None:
            return None
        baseline = self.find_baselines(path, base)[-1]
        is_merge = len(baseline.sides) > 1
        further_sides = self.load_sides(baseline, lock_file)[1:] if is_merge else ()
        # An unreadable file is compared with its last readable version.
        return baseline, (replace(side, unreadable=""), *further_sides)

    def prepare_write(self, lock_file: LockFile, context: ReviewContext) -> ReviewContext:
        """Add what the roots lock at the base of a plain check. Without a commit, there is nothing to add."""
        from lockwarden.core.workspace.baseline.locked_releases import load_base_locks

        path, base_locks = Path(lock_file.path), None
        with suppress(GitError, ToolError):
            baseline = self.find_baselines(path, self.choose_base(path))[-1]
            base_locks = load_base_locks(baseline, (commit.id for _, commit in baseline.sides), self.second_reader)
            base_locks = replace(base_locks, search_history=partial(self.caches.histories.find_hashes, baseline))
        return replace(context, change=replace(context.change, base_locks=base_locks, is_for_write=True))

    def list_accepted_releases(
        self, address: ProviderAddress, path: Path, context: ReviewContext
    ) -> tuple[list[LockedProvider], list[LockedProvider]] | None:
        """Return the provider's entries at the base, and on the long-lived branches. Return None without a commit."""
        from lockwarden.core.workspace.baseline.exempt_roots import SignerQuestion
        from lockwarden.core.workspace.baseline.locked_releases import list_locked_releases
        from lockwarden.core.workspace.git.automatic_base import list_reviewed_branches

        question = SignerQuestion(address=address, policy=context.policy, today=context.today)
        with suppress(GitError, ToolError):
            baseline = self.find_baselines(path, self.choose_base(path))[-1]
            at_base = (*(commit.id for _, commit in baseline.sides), baseline.tip.id)
            branches = (branch.id for branch in list_reviewed_branches(baseline.repository, baseline.merge_base.id))
            list_releases = partial(list_locked_releases, question, baseline, second_reader=self.second_reader)
            return list(chain(*list_releases(at_base).values())), list(chain(*list_releases(branches).values()))
        return None

    def list_committed_entries(
        self, path: Path, address: ProviderAddress, hashes: frozenset[Hash], revision: str = "HEAD"
    ) -> list[LockedProvider]:
        """Return the entries in a revision's history that lock any of the hashes. Return none if Git cannot say."""
        with suppress(GitError, ToolError):
            baseline = self.find_baselines(path, revision)[-1]
            return list(self.caches.histories.load(baseline).find_entries(address, hashes))
        return []

    def find_last_entry(self, path: Path, address: ProviderAddress, version: Version) -> LockedProvider | None:
        """Return the release's newest entry in the base's history, from any lock file of the repository."""
        with suppress(GitError):
            baseline = self.find_baselines(path, self.base)[-1]
            return self.caches.histories.load(baseline).find_last_entry(address, version)
        return None

    def find_left_behind(self, directory: Path) -> BaseSide | None:
        """Return the lock file of a moved root's old directory at the base, or else at HEAD."""
        from lockwarden.core.workspace.baseline.moved_roots import read_old_lock_file

        path = directory / LOCK_FILE_NAME
        with suppress(GitError):
            baseline = self.find_baselines(path, self.base or "HEAD")[-1]
            return read_old_lock_file(directory, baseline, self.second_reader)
        return None
