"""List the branches that await a review. This reads only the clone, and verifies nothing."""

import os
import posixpath
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple

from msgspec import Struct

from lockwarden.core.commands.branch_review.relevant_changes import ChangeSelector, is_lock_file
from lockwarden.core.commands.branch_review.selection import parse_date, shorten_ref
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_addresses
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.errors import GitError, InputError, LockFileError
from lockwarden.core.workspace.git.branches import Branch, list_shared_branches
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.objects import read_all_small_blobs, read_object
from lockwarden.core.workspace.git.revisions import is_shallow
from lockwarden.core.workspace.git.squashed_branches import ProposedFiles, find_squashed
from lockwarden.core.workspace.git.topic_branches import (
    BranchTip,
    FileChange,
    find_fork_points,
    list_branch_tips,
    list_file_changes,
    list_missing_objects,
    select_topic_branches,
)


class ProviderChange(NamedTuple):
    """A version is None if the provider is not locked. With equal versions, the hashes have changed."""

    name: str
    old: Version | None
    new: Version | None

    @property
    def is_major(self) -> bool:
        return self.old is not None and self.new is not None and self.old.major != self.new.major


class BranchChanges(Struct, frozen=True, kw_only=True):
    """A summary of a branch's changes since its merge base with the target."""

    providers: tuple[ProviderChange, ...] = ()
    roots: int = 0
    """The number of directories with another lock file or other requirements."""
    rule_files: tuple[str, ...] = ()
    has_other_requirements: bool = False
    unread_files: int = 0
    """The number of changed lock files that are invalid or have not been fetched."""
    files: tuple[FileChange, ...] = ()
    error: GitError | None = None
    """Set if the changes are unknown."""


class ListedBranch(Struct, frozen=True, kw_only=True):
    """The texts are untrusted, and Git does not verify the author."""

    ref: str
    name: str
    commit: str
    author: str
    committed: datetime | None
    changes: BranchChanges


class BranchListing(Struct, frozen=True, kw_only=True):
    branches: tuple[ListedBranch, ...] = ()
    """The newest first."""
    tips: Mapping[str, str] = {}
    """The commit of every branch, by its full name."""
    targets: frozenset[str] = frozenset()
    """The commits of the long-lived branches."""
    cut_off: int = 0
    """The number of branches that are left out because a shallow clone lacks the commit that they started from."""


class _Entry(NamedTuple):
    version: Version
    hashes: frozenset[Hash]


type _Entries = Mapping[ProviderAddress, _Entry]


class BranchLister:
    """Remembers each branch's changes, so that a later list reads only the branches that have moved."""

    def __init__(self, second_reader: SecondReader) -> None:
        self._second_reader = second_reader
        self._known: dict[tuple[str, str], BranchChanges] = {}
        """By the tip and its fork point."""

    def forget_failures(self) -> None:
        self._known = {commits: changes for commits, changes in self._known.items() if changes.error is None}

    def list_open_branches(self, git: Git, policy_parts: Collection[str] = ()) -> BranchListing:
        """Return the unmerged branches that can change the result of a check. Blocks, and raises InputError."""
        long_lived = [branch for branch in list_shared_branches(git) if branch.is_long_lived]
        if not long_lived:
            raise InputError(
                "this repository has no long-lived branch, such as main, to compare the branches with",
                hint="quit, and run `lockwarden --branch BRANCH --base BASE`",
            )
        tips = list_branch_tips(git)
        topics = select_topic_branches(tips, long_lived)
        found = find_fork_points(git, {tip.id for tip in topics}, long_lived)
        fork_points = {tip: fork_point for tip, fork_point in found.items() if fork_point}

        changes = self._read_changes(git, fork_points, ChangeSelector(git, policy_parts))
        proposed = {tip: ProposedFiles(fork_points[tip], read.files) for tip, read in changes.items() if read.files}
        unread = {tip for tip, read in changes.items() if read.error is not None}
        listed = unread | proposed.keys() - _find_merged(git, proposed, long_lived)

        topics.sort(key=lambda tip: -int(tip.timestamp) if tip.timestamp.isdecimal() else 0)
        return BranchListing(
            branches=tuple(_describe_branch(tip, changes[tip.id]) for tip in topics if tip.id in listed),
            tips={tip.ref: tip.id for tip in tips},
            targets=frozenset(branch.id for branch in long_lived),
            cut_off=len(found) - len(fork_points) if is_shallow(git) else 0,
        )

    def _read_changes(
        self, git: Git, fork_points: Mapping[str, str], selector: ChangeSelector
    ) -> dict[str, BranchChanges]:
        known = self._known
        changes = {tip: known[tip, fork] for tip, fork in fork_points.items() if (tip, fork) in known}
        unknown = {tip: fork_point for tip, fork_point in fork_points.items() if tip not in changes}
        selected: dict[str, list[FileChange]] = {}
        for tip, files in list_file_changes(git, unknown, selector.pathspecs).items():
            try:
                if isinstance(files, GitError):
                    raise files
                selected[tip] = selector.select(files, tip, fork_points[tip])
            except GitError as error:
                changes[tip] = BranchChanges(error=error)

        lock_files = [file for files in selected.values() for file in files if is_lock_file(file)]
        ids = {id_ for file in lock_files for id_ in (file.old, file.new) if id_}
        commits = [commit for tip, files in selected.items() if files for commit in (tip, fork_points[tip])]
        entries = _read_entries(git, ids - list_missing_objects(git, commits), self._second_reader)
        changes |= {tip: _describe_changes(files, entries, selector) for tip, files in selected.items()}

        # A partial clone may have fetched an unread file by the next time.
        self._known = {(tip, fork_points[tip]): read for tip, read in changes.items() if not read.unread_files}
        return changes


def _find_merged(git: Git, proposed: Mapping[str, ProposedFiles], long_lived: Sequence[Branch]) -> set[str]:
    merged: set[str] = set()
    for mainline in {branch.id for branch in long_lived if branch.is_mainline}:
        with suppress(GitError):  # A branch too many is better than no list.
            merged |= find_squashed(git, proposed, mainline)
    return merged


def _read_entries(git: Git, ids: Collection[str], second_reader: SecondReader) -> dict[str, _Entries]:
    """Parse each blob once. An unreadable one is left out, and the review of its branch says what is wrong."""
    operation = "read the branches' lock files"
    blobs = read_all_small_blobs(git, list(ids), operation=operation)
    entries: dict[str, _Entries] = {"": {}}
    for id_ in ids:
        with suppress(GitError, LockFileError):
            data = blobs.get(id_) or read_object(git, id_, "blob", limit=git.limits.file_bytes, operation=operation)
            lock_file = parse_lock_file(data, path=LOCK_FILE_NAME, second_reader=second_reader)
            entries[id_] = {entry.address: _Entry(entry.version, entry.hash_set) for entry in lock_file.entries}
    return entries


def _describe_branch(tip: BranchTip, changes: BranchChanges) -> ListedBranch:
    return ListedBranch(
        ref=tip.ref,
        name=shorten_ref(tip.ref),
        commit=tip.id,
        author=tip.author,
        committed=parse_date(tip.timestamp.encode(errors="replace")),
        changes=changes,
    )


def _describe_changes(
    files: Sequence[FileChange], entries: Mapping[str, _Entries], selector: ChangeSelector
) -> BranchChanges:
    lock_files = list(filter(is_lock_file, files))
    of_roots = [file for file in files if not selector.is_rule_file(file)]
    readable = [file for file in lock_files if file.old in entries and file.new in entries]
    names = abbreviate_addresses(
        address for file in readable for id_ in (file.old, file.new) for address in entries[id_]
    )
    providers = (change for file in readable for change in _compare(entries[file.old], entries[file.new], names))
    return BranchChanges(
        providers=tuple(sorted(dict.fromkeys(providers), key=_rank_change)),
        roots=len({posixpath.dirname(file.path) for file in of_roots}),
        rule_files=tuple(os.fsdecode(file.path) for file in files if selector.is_rule_file(file)),
        has_other_requirements=len(of_roots) > len(lock_files),
        unread_files=len(lock_files) - len(readable),
        files=tuple(files),
    )


def _rank_change(change: ProviderChange) -> tuple[bool, bool]:
    """A row may have room for only one change, so upgrades come first and removals last."""
    return change.new is None, change.old in (None, change.new)


def _compare(before: _Entries, after: _Entries, names: ProviderNames) -> Iterator[ProviderChange]:
    for address in {**before, **after}:
        old, new = before.get(address), after.get(address)
        if old != new:
            # The ASCII form of a host exposes look-alike letters.
            name = names[address] + (f" ({address.hostname.ascii})" if address.hostname.international else "")
            yield ProviderChange(name, old.version if old else None, new.version if new else None)
