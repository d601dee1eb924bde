"""Search the base's history for the provider versions to which newly added hashes belonged."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.lockfile.read import parse
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.other_versions import LockedElsewhere
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import GitError, LockFileError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.workspace.baseline.baselines import Ground

MAX_STATES: Final = 20
"""Limit on earlier versions read per lock file."""
MAX_HOLDING: Final = 20
_HASH: Final = re.compile(rb'"((?:h1|zh):[^"\n]{1,200})"')


class LockedInHistory:
    """The lock files in a base's recent commits, indexed by hash.

    Files are parsed on demand, and invalid ones are skipped.
    """

    def __init__(self, files: Iterable[bytes], second_reader: SecondReader) -> None:
        """`files` are the lock files' contents, newest first."""
        self._files = tuple(files)
        self._second_reader = second_reader
        self._read: dict[int, LockFile | None] = {}
        self._holding: defaultdict[bytes, list[int]] = defaultdict(list)
        for index, data in enumerate(self._files):
            for hash_text in dict.fromkeys(_HASH.findall(data)):
                self._holding[hash_text].append(index)

    def entries(self, address: ProviderAddress, hashes: Iterable[Hash]) -> Iterator[LockedProvider]:
        """Yield the provider's entry from each file that contains any of the hashes. Entries may repeat."""
        matches = (self._holding.get(hash_.text.encode(), ())[:MAX_HOLDING] for hash_ in hashes)
        for index in dict.fromkeys(file_index for indexes in matches for file_index in indexes):
            lock_file = self._at(index)
            entry = None if lock_file is None else lock_file.provider(address)
            if entry is not None:
                yield entry

    def _at(self, place: int) -> LockFile | None:
        if place not in self._read:
            try:
                self._read[place] = parse(
                    self._files[place], path="an earlier lock file", second_reader=self._second_reader
                )
            except LockFileError:
                self._read[place] = None
        return self._read[place]


class KnownHistories(Struct, frozen=True):
    """Reads each base's history once."""

    _of: dict[tuple[Path, str], LockedInHistory] = msgspec.field(default_factory=dict)

    def of(self, ground: Ground, second_reader: SecondReader) -> LockedInHistory:
        """Return the base's history, which is empty if Git fails."""
        key = (ground.repository.root, ground.left.id)
        if key not in self._of:
            try:
                files = tuple(ground.repository.earlier_files(ground.left, LOCK_FILE_NAME))
            except GitError:
                files = ()
            self._of[key] = LockedInHistory(files, second_reader)
        return self._of[key]


def locked_before(
    ground: Ground,
    lock_file: LockFile,
    sides: Sequence[BaseSide],
    histories: KnownHistories,
    second_reader: SecondReader,
) -> Mapping[ProviderAddress, tuple[LockedElsewhere, ...]]:
    """Return earlier entries of the providers that gained hashes.

    Uses only the base's history, never the change's commits, and reads nothing if no hash was added. If hashes changed
    without a version change, the file's own history is searched further back.
    """
    added = {entry.address: hashes for entry in lock_file.providers if (hashes := _came(entry, sides))}
    if not added:
        return {}
    location = f"in the history of {ground.base}"
    by_address: defaultdict[ProviderAddress, dict[LockedElsewhere, None]] = defaultdict(dict)
    history = histories.of(ground, second_reader)
    for entry in lock_file.providers:
        for earlier in history.entries(entry.address, _changed(entry, sides) if entry.address in added else ()):
            by_address[entry.address].setdefault(LockedElsewhere.of(earlier, location))
    unresolved = {
        entry.address
        for entry in lock_file.providers
        if _same_version(entry, sides) and not _known(entry, added.get(entry.address, ()), by_address[entry.address])
    }
    for past in _earlier(ground, lock_file, second_reader) if unresolved else ():
        for provider in past.providers:
            if provider.address in unresolved:
                by_address[provider.address].setdefault(LockedElsewhere.of(provider, location))
    return {address: tuple(locks) for address, locks in by_address.items() if locks}


def _came(entry: LockedProvider, sides: Sequence[BaseSide]) -> frozenset[Hash]:
    """Return the entry's usable hashes that no side of the base has."""
    base_entries = (side.entry(entry.address) for side in sides)
    usable = frozenset(hash_ for hash_ in entry.hash_set if hash_.usable)
    return usable.difference(*(provider.hash_set for provider in base_entries if provider is not None))


def _changed(entry: LockedProvider, sides: Sequence[BaseSide]) -> frozenset[Hash]:
    """Return the added hashes, plus those removed without a version change."""
    base_entries = (side.entry(entry.address) for side in sides)
    removed = (
        provider.hash_set - entry.hash_set
        for provider in base_entries
        if provider is not None and provider.version == entry.version
    )
    return _came(entry, sides).union(*removed)


def _same_version(entry: LockedProvider, sides: Sequence[BaseSide]) -> bool:
    base_entries = (side.entry(entry.address) for side in sides)
    return any(provider is not None and provider.version == entry.version for provider in base_entries)


def _known(entry: LockedProvider, hashes: Iterable[Hash], ways: Iterable[LockedElsewhere]) -> bool:
    """Return whether all the hashes were previously locked for the entry's version."""
    hash_sets = (lock.hashes for lock in ways if lock.version == entry.version)
    return frozenset(hashes) <= frozenset[Hash]().union(*hash_sets)


def _earlier(ground: Ground, lock_file: LockFile, second_reader: SecondReader) -> Iterator[LockFile]:
    try:
        history = ground.repository.earlier_states(
            Path(lock_file.path), limit=MAX_STATES, now=lock_file.data, start=ground.left
        )
    except GitError:
        return
    for revision in history:
        try:
            data = ground.repository.plain_file(revision.revision, revision.path)
            if data is not None:
                name = revision.revision.id
                yield earlier_lock_file(data, second_reader, path=lock_file.path, name=name, client=lock_file.client)
        except GitError:
            continue


def earlier_lock_file(
    data: bytes, second_reader: SecondReader, *, path: str, name: str, client: Client | None = None
) -> LockFile:
    """Parse a lock file from the revision `name`. Raises GitError if it is invalid."""
    display_path = f"{path} at {name}"
    try:
        return parse(data, path=display_path, second_reader=second_reader, client=client)
    except LockFileError as error:
        raise GitError(
            f"cannot compare with {display_path}: {error.message}",
            code=ProblemCode.BASE_UNREADABLE,
            hint="choose a revision in which the lock file is valid",
        ) from error
