"""The change under review as a diff per `provider` block, with the result of every hash line."""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from difflib import SequenceMatcher
from pathlib import Path
from typing import Final, NamedTuple

from msgspec import Struct

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.diffs import Sign
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.review.changes.model import BaseSide, filter_comparable_sides
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.tui.state.overview import Overview
from lockwarden.tui.state.session import Session

_ONLY_A_HASH: Final = re.compile(r'\s*"[^"]*",?\s*␍?')
_FOLDABLE_RESULTS: Final = frozenset(
    {HashResult.CONFIRMED, HashResult.REPORTED, HashResult.PENDING, HashResult.KEY_NOT_PINNED}
)
"""A new key fails all of a release's hashes alike. A planted hash has another result, and must stand out from them."""


class DiffRow(NamedTuple):
    sign: Sign
    text: str
    result: HashResult | None = None
    """The worst result among the line's hashes. None for any other line, and for a hash of another version."""
    platform: str = ""
    old_version: Version | None = None
    """Set for the hashes of a version that is no longer locked."""

    @property
    def is_foldable(self) -> bool:
        """Whether the line has one hash and nothing else, and that hash has no fault of its own."""
        if not _ONLY_A_HASH.fullmatch(self.text):
            return False
        if self.result is None:
            return self.old_version is not None
        return self.result in _FOLDABLE_RESULTS

    @property
    def only_lacks_pin(self) -> bool:
        return self.is_foldable and self.result is HashResult.KEY_NOT_PINNED


class EntryDiff(Struct, frozen=True, kw_only=True):
    """The diff of one `provider` block, and the lock files that have exactly this diff and result."""

    entry: RootEntry | None
    """None for the lines above the first block."""
    base: str
    rows: tuple[DiffRow, ...]
    paths: list[Path]

    @property
    def attention(self) -> Attention:
        return Attention.PASSED if self.entry is None else self.entry.summary.attention


class _Block(NamedTuple):
    first_line: int = 1
    lines: tuple[str, ...] = ()


_Blocks = Mapping[ProviderAddress | None, _Block]
_NO_BLOCK: Final = _Block()


def list_entry_diffs(
    overview: Overview, sessions: Mapping[Path, Session], first: Iterable[tuple[Path, ProviderAddress]]
) -> tuple[list[EntryDiff], list[EntryDiff]]:
    """Return the diffs of the `first` entries, and the diffs of all others with the most urgent first."""
    selected = set(first)
    diffs: dict[Hashable, EntryDiff] = {}
    selected_keys: dict[Hashable, None] = {}
    for path, root in overview.roots.items():
        review = sessions[path].review
        if review is None or not root.entries:
            continue
        for side in filter_comparable_sides(review.context.sides):
            for entry, old, new in _iter_changed_blocks(review, side, root.entries):
                key = (side.name, old.lines, new.lines, entry and entry.summary)
                if key not in diffs:
                    rows = tuple(_compare_blocks(old, new, side, entry))
                    diffs[key] = EntryDiff(entry=entry, base=side.name, rows=rows, paths=[])
                diffs[key].paths.append(path)
                if entry is not None and (path, entry.key.address) in selected:
                    selected_keys[key] = None
    others = [diff for key, diff in diffs.items() if key not in selected_keys]
    return [diffs[key] for key in selected_keys], sorted(others, key=lambda diff: diff.attention)


def list_own_diffs(review: Review, entry: RootEntry) -> list[EntryDiff]:
    """Return one entry's diff against each side of the change that has another `provider` block."""
    diffs = []
    for side in filter_comparable_sides(review.context.sides):
        for owner, old, new in _iter_changed_blocks(review, side, [entry]):
            if owner is entry and old.lines != new.lines:
                rows = tuple(_compare_blocks(old, new, side, entry))
                diffs.append(EntryDiff(entry=entry, base=side.name, rows=rows, paths=[Path(entry.path)]))
    return diffs


def _iter_changed_blocks(
    review: Review, side: BaseSide, entries: Sequence[RootEntry]
) -> Iterator[tuple[RootEntry | None, _Block, _Block]]:
    if side.lock_file is not None and side.lock_file.data == review.lock_file.data:
        return
    old_blocks, new_blocks = _split_blocks(side.lock_file), _split_blocks(review.lock_file)
    if side.lock_file is not None and old_blocks[None].lines != new_blocks[None].lines:
        yield None, old_blocks[None], new_blocks[None]
    for entry in entries:
        previous = side.get_previous_entry(entry.key.address)
        old = _NO_BLOCK if previous is None else old_blocks[previous.address]
        new = new_blocks.get(entry.key.address, _NO_BLOCK)
        # An unchanged block with a problem is shown too, or the diff of a failing file could consist of ticks.
        has_problem = entry.summary.attention <= Attention.INCOMPLETE and bool(new.lines)
        if old.lines != new.lines or has_problem:
            yield entry, old, new


def _split_blocks(lock_file: LockFile | None) -> _Blocks:
    """Assign every line to the `provider` block that starts on or above it, or else to None."""
    if lock_file is None:
        return {None: _NO_BLOCK}
    lines = lock_file.data.decode("utf-8", "surrogateescape").replace("\r", "␍").split("\n")
    owners: list[ProviderAddress | None] = [None, *(provider.address for provider in lock_file.providers)]
    starts = [1, *(provider.line for provider in lock_file.providers), len(lines) + 1]
    blocks = {}
    for owner, start, end in zip(owners, starts, starts[1:], strict=False):
        own = lines[start - 1 : end - 1]
        while own and not own[-1].strip("␍"):
            own.pop()
        blocks[owner] = _Block(start, tuple(own))
    return blocks


def _compare_blocks(old: _Block, new: _Block, side: BaseSide, entry: RootEntry | None) -> Iterator[DiffRow]:
    provider = None if entry is None else entry.provider
    previous = None if entry is None else side.get_previous_entry(entry.key.address)
    old_hashes = _index_by_line(previous)
    new_hashes = _index_by_line(None if provider is None else provider.entry)
    by_hash: defaultdict[Hash, list[HashRow]] = defaultdict(list)
    if provider is not None:
        for row in provider.rows:
            by_hash[row.hash].append(row)
    is_same_version = provider is not None and previous is not None and previous.version == provider.entry.version

    matcher = SequenceMatcher(a=old.lines, b=new.lines, autojunk=False)
    for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        if tag != "equal":
            for index in range(old_start, old_end):
                hashes = old_hashes.get(old.first_line + index, [])
                if hashes and previous is not None and not is_same_version:
                    yield DiffRow(Sign.REMOVED, old.lines[index], old_version=previous.version)
                else:
                    yield _describe_line(Sign.REMOVED, old.lines[index], hashes, provider, by_hash)
        for index in range(new_start, new_end):
            sign = Sign.SAME if tag == "equal" else Sign.ADDED
            yield _describe_line(sign, new.lines[index], new_hashes.get(new.first_line + index, []), provider, by_hash)


def _index_by_line(entry: LockedProvider | None) -> dict[int, list[Hash]]:
    hashes: defaultdict[int, list[Hash]] = defaultdict(list)
    for locked in () if entry is None else entry.hashes:
        hashes[locked.line].append(locked.hash)
    return hashes


def _describe_line(
    sign: Sign,
    text: str,
    hashes: Sequence[Hash],
    provider: ProviderReview | None,
    by_hash: Mapping[Hash, Sequence[HashRow]],
) -> DiffRow:
    if provider is None or not hashes:
        return DiffRow(sign, text)
    rows = [row for hash_ in hashes for row in by_hash.get(hash_, ())]
    if sign is Sign.REMOVED and not rows:  # Only one side of a merge had the hash.
        return DiffRow(sign, text, HashResult.REMOVED)
    results = [(get_hash_result(provider, row), row) for row in rows]
    if sign is Sign.REMOVED:
        results = [(result, row) for result, row in results if not row.locked]  # The others were only moved.
    if not results:
        return DiffRow(sign, text)
    # On a line with several hashes, the new key must not hide a planted one.
    own_faults_first = sorted(results, key=lambda pair: pair[0] is HashResult.KEY_NOT_PINNED)
    result, row = min(own_faults_first, key=lambda pair: pair[0].attention or Attention.PASSED)
    return DiffRow(sign, text, result, row.label if row.platforms else "")
