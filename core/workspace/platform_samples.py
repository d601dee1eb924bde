"""Choose the entries of other roots that show which platforms a repository locks.

An `h1` does not name its platform, so identifying it can take a download. Only a few entries are therefore chosen.
"""

from collections.abc import Collection, Mapping
from functools import lru_cache
from operator import itemgetter
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.review.changes.precedents import Release, identify_release
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.other_files import read_entries
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import MAX_CHOSEN_PLATFORMS
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_ENTRIES: Final = 3


class _Rank(NamedTuple):
    """The best entry sorts first, because the entry with the fewest platforms limits the result."""

    h1_count: int
    needs_other_release: bool
    needs_other_provider: bool
    address: str
    h1s: tuple[str, ...]


def sample_entries(
    files: Mapping[str, bytes], wanted: Collection[LockedProvider], finder: ContextFinder
) -> list[LockedProvider]:
    """Return different entries with few `h1` hashes, preferring the `wanted` releases. Blocks."""
    releases = frozenset(map(identify_release, wanted))
    best = {path: found for path, data in files.items() if (found := _find_best_entry(data, releases))}
    entries: dict[tuple[str, ...], LockedProvider] = {}
    for path in sorted(best, key=lambda path: (best[path][0], path)):
        if len(entries) == _MAX_ENTRIES:
            break
        rank, entry = best[path]
        # No root uses a module's leftover lock file, so it says nothing about the team's machines.
        if rank.h1s not in entries and finder.get_model().find_use(Path(path)).roots:
            entries[rank.h1s] = entry
    return list(entries.values())


@lru_cache(maxsize=2048)  # Every new root of a run asks about the same files.
def _find_best_entry(data: bytes, releases: frozenset[Release]) -> tuple[_Rank, LockedProvider] | None:
    entries = read_entries(data) or {}  # `check` reports an invalid lock file.
    ranked = ((_rank(entry, releases), entry) for entry in entries.values())
    usable = ((rank, entry) for rank, entry in ranked if 0 < rank.h1_count <= MAX_CHOSEN_PLATFORMS)
    return min(usable, key=itemgetter(0), default=None)


def _rank(entry: LockedProvider, releases: Collection[Release]) -> _Rank:
    h1s = tuple(sorted(hash_.text for hash_ in entry.hash_set if hash_.scheme == H1))
    return _Rank(
        h1_count=len(h1s),
        needs_other_release=identify_release(entry) not in releases,
        needs_other_provider=all(entry.address != address for address, _ in releases),
        address=str(entry.address),
        h1s=h1s,
    )
