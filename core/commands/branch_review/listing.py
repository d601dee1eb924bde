"""List the branches that await a review. This reads only the clone, and verifies nothing."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple

from msgspec import Struct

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
from lockwarden.core.workspace.git.topic_branches import (
    BranchTip,
    FileChange,
    find_fork_points,
    list_branch_tips,
    list_file_changes,
    list_missing_objects,
    select_topic_branches,
)
from lockwarden.core.workspace.git.trees import find_tree_entry


class ProviderChange(NamedTuple):
    """A version is None if the provider is not locked. With equal versions, the hashes have changed."""

    name: str
    old: Version | None
    new: Version | None


class ListedBranch(Struct, frozen=True, kw_only=True):
    """The texts are untrusted, and Git does not verify the author."""

    ref: str
    name: str
    commit: str
    author: str
    committed: datetime | None
    changes: tuple[ProviderChange, ...]
    unread_files: int = 0
    """The number of changed lock files that are invalid or have not been fetched."""


class BranchListing(Struct, frozen=True, kw_only=True):
    branches: tuple[ListedBranch, ...] = ()
    """The newest first."""
    tips: Mapping[str, str] = {}
    """The commit of every branch, by its full name."""
    cut_off: int = 0
    """The number of branches that are left out because a shallow clone lacks the commit that they started from."""


class _Entry(NamedTuple):
    version: Version
    hashes: frozenset[Hash]


type _Entries = Mapping[ProviderAddress, _Entry]


def list_open_branches(git: Git, second_reader: SecondReader) -> BranchListing:
    """Return the unmerged branches that change a lock file. Blocks, and raises InputError."""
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
    changes = list_file_changes(git, fork_points, LOCK_FILE_NAME)
    changes = {tip: files for tip, files in changes.items() if not _was_squashed(git, files, long_lived)}

    ids = {id_ for files in changes.values() for file in files for id_ in (file.old, file.new) if id_}
    missing = list_missing_objects(git, [commit for tip in changes for commit in (tip, fork_points[tip])])
    entries = _read_entries(git, ids - missing, second_reader)

    topics.sort(key=lambda tip: -int(tip.timestamp) if tip.timestamp.isdecimal() else 0)
    return BranchListing(
        branches=tuple(_describe(tip, changes[tip.id], entries) for tip in topics if tip.id in changes),
        tips={tip.ref: tip.id for tip in tips},
        cut_off=len(found) - len(fork_points) if is_shallow(git) else 0,
    )


def _was_squashed(git: Git, files: Sequence[FileChange], long_lived: Iterable[Branch]) -> bool:
    """After a squash or a rebase, the mainline has the branch's lock files without having its commits."""

    def has_file(commit: str, file: FileChange) -> bool:
        entry = find_tree_entry(git, commit, file.path)
        # A mainline may lack a root that only another one has, so a deletion proves nothing.
        return entry is not None and entry.id == file.new

    return any(all(has_file(branch.id, file) for file in files) for branch in long_lived if branch.is_mainline)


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


def _describe(tip: BranchTip, files: Sequence[FileChange], entries: Mapping[str, _Entries]) -> ListedBranch:
    readable = [file for file in files if file.old in entries and file.new in entries]
    names = abbreviate_addresses(
        address for file in readable for id_ in (file.old, file.new) for address in entries[id_]
    )
    changes = (change for file in readable for change in _compare(entries[file.old], entries[file.new], names))
    return ListedBranch(
        ref=tip.ref,
        name=shorten_ref(tip.ref),
        commit=tip.id,
        author=tip.author,
        committed=parse_date(tip.timestamp.encode(errors="replace")),
        changes=tuple(sorted(dict.fromkeys(changes), key=_rank_change)),
        unread_files=len(files) - len(readable),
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
