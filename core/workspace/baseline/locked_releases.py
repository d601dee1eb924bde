"""Find the releases of a provider that the base locks or has locked, which may vouch for a new signer."""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import date
from functools import lru_cache
from typing import Final

from msgspec import Struct

from lockwarden.core.git.listing import ListedFile, list_commit_files, list_unfetched_objects
from lockwarden.core.git.model import ObjectKind
from lockwarden.core.git.objects import read_all_small_blobs
from lockwarden.core.git.revisions import is_shallow
from lockwarden.core.lockfile.model import LockedHash, LockedProvider, LockFile
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.precedents import Precedents, identify_release, select_other_versions
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.workspace.baseline.baselines import Baseline, LockedReleases
from lockwarden.core.workspace.baseline.exempt_roots import ExemptRoots, list_unfetched_policies
from lockwarden.core.workspace.baseline.history import HistoryCache, iter_earlier_versions
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file

_ENTRY: Final = re.compile(
    rb'^provider "([^"\n]+)" \{(?=(?:[^{}]*?\n)?[ \t]*version\s*=\s*"([^"\n]+)")([^}]*)', re.MULTILINE
)
"""The clients' format, with the arguments in any order. Parsing a thousand lock files would outlast the check."""
_CONFLICT_MARKER: Final = b"<<<<<<<"
_ZH: Final = re.compile(rb'"(zh:[0-9a-f]{64})"')


class PrecedentSearch(Struct, frozen=True, kw_only=True):
    """Searches the base for the entries of one lock file."""

    lock_file: LockFile
    baseline: Baseline
    sides: Sequence[BaseSide]
    policy: Policy
    today: date
    histories: HistoryCache
    second_reader: SecondReader

    def is_new(self, entry: LockedProvider) -> bool:
        """Return whether the root has yet to accept the entry's release. Raises GitError."""
        return bool(self.sides) and not any(side.locks_release(entry) for side in self._select_sides(entry.address))

    def find(self, entry: LockedProvider) -> Precedents:
        """Return what may vouch for the signer of a new release. Raises GitError."""
        replaced = (side.find_replaced_entry(entry) for side in self._select_sides(entry.address))
        own = next(map(_keep_zh, filter(None, replaced)), None)
        # What the base has accepted since the branch left it counts too.
        commits = (*(side.commit for side in self.sides), self.baseline.tip.id)
        locked = list_locked_releases(entry.address, self.baseline, commits, self.policy, self.today)
        # Another root's entry for the same version costs no request, and may be intact where this root's is not.
        same = [version for version in locked if own is not None and identify_release(own) == (entry.address, version)]
        nearest = select_other_versions(entry.version, locked.keys() - same, has_own_entry=own is not None)
        others = tuple(other for version in (*same, *nearest) for other in locked[version] if other != own)
        # The tip is left out, because a partial clone lacks whatever the base has changed since the branch left it.
        has_unread_roots = any(side.commit in self.baseline.incomplete_commits for side in self.sides)
        if own is None and not others:
            return Precedents(has_unread_roots=has_unread_roots)
        return Precedents(
            own=own,
            others=others,
            restored=self._find_restored(entry, own),
            stand_in=self._find_stand_in(own or locked[max(locked)][0]),
            is_history_cut=is_shallow(self.baseline.repository.git),
            has_unread_roots=has_unread_roots,
        )

    def _select_sides(self, address: ProviderAddress) -> Iterator[BaseSide]:
        """A root that is moved out of an `ignore` block's paths is as good as new."""
        for side in self.sides:
            if not (side.renamed_from and self._find_exempt_roots(address, side.commit).includes(side.renamed_from)):
                yield side

    def _find_exempt_roots(self, address: ProviderAddress, commit: str) -> ExemptRoots:
        return ExemptRoots.find(address, self.baseline, commit, self.policy, self.today)

    def _find_restored(self, entry: LockedProvider, own: LockedProvider | None) -> LockedProvider | None:
        """The history does not vouch for a higher version, which a revert may just have removed."""
        if own is None or not entry.version < own.version:
            return None
        earlier = self._iter_own_history(entry.address)
        return next((_keep_zh(old) for old in earlier if old.version == entry.version), None)

    def _find_stand_in(self, locked: LockedProvider) -> LockedProvider | None:
        """The history of all lock files is read only once, but it does not say which root had an entry."""
        earlier: Iterable[LockedProvider]
        if self._find_exempt_roots(locked.address, self.baseline.merge_base.id):
            earlier = self._iter_own_history(locked.address)
        else:
            earlier = self.histories.load(self.baseline, self.second_reader).list_releases(locked.address)
        return next((_keep_zh(old) for old in earlier if old.version < locked.version), None)

    def _iter_own_history(self, address: ProviderAddress) -> Iterator[LockedProvider]:
        for _, lock_file in iter_earlier_versions(self.baseline, self.lock_file, self.second_reader):
            if (entry := lock_file.provider(address)) is not None and entry.protects:
                yield entry


def list_locked_releases(
    address: ProviderAddress, baseline: Baseline, commits: Iterable[str], policy: Policy, today: date
) -> dict[Version, Sequence[LockedProvider]]:
    """Return the distinct entries of each version that a root locks in one of the commits. Raises GitError."""
    texts: defaultdict[Version, set[bytes]] = defaultdict(set)
    for commit in dict.fromkeys(commits):
        if commit not in baseline.locked_releases:
            baseline.locked_releases[commit] = _read_locked_releases(baseline, commit)
        exempt = ExemptRoots.find(address, baseline, commit, policy, today)
        for version, paths_by_text in baseline.locked_releases[commit].get(str(address), {}).items():
            for text, paths in paths_by_text.items():
                if not all(map(exempt.includes, paths)):
                    texts[version].add(text)
    return {version: _build_distinct_entries(address, version, frozenset(found)) for version, found in texts.items()}


@lru_cache(maxsize=256)
def _build_distinct_entries(
    address: ProviderAddress, version: Version, texts: frozenset[bytes]
) -> Sequence[LockedProvider]:
    """An entry without `zh` hashes cannot show that its release was replaced, so it counts only if no root has any."""
    hash_lists = sorted({tuple(_ZH.findall(text)) for text in texts})
    hash_lists = [hashes for hashes in hash_lists if hashes] or hash_lists
    return [_build_entry(address, version, (Hash.parse(zh.decode()) for zh in hashes)) for hashes in hash_lists]


def _keep_zh(entry: LockedProvider) -> LockedProvider:
    """Drop what the rule does not read, so that roots with the same releases can share one result."""
    return _build_zh_entry(entry.address, entry.version, entry.hash_set)


@lru_cache(maxsize=256)
def _build_zh_entry(address: ProviderAddress, version: Version, hashes: frozenset[Hash]) -> LockedProvider:
    return _build_entry(address, version, (hash_ for hash_ in hashes if hash_.scheme == ZH))


def _build_entry(address: ProviderAddress, version: Version, hashes: Iterable[Hash]) -> LockedProvider:
    locked = tuple(LockedHash(hash=hash_, line=0) for hash_ in sorted(hashes))
    return LockedProvider(address=address, version=version, constraints="", hashes=locked, line=0)


def _list_readable_lock_files(baseline: Baseline, commit: str) -> list[ListedFile]:
    """Leave out what a partial clone has not fetched, and record that the commit is incomplete."""
    git = baseline.repository.git
    files = [file for file in list_commit_files(git, commit, is_lock_file) if file.kind is ObjectKind.FILE]
    unfetched = list_unfetched_objects(git, commit)
    if not unfetched:
        return files
    # A policy that cannot be read may let its roots lock any signer.
    unknown_rules = tuple(path.removesuffix(POLICY_FILE_NAME.encode()) for path in list_unfetched_policies(git, commit))
    readable = [file for file in files if file.id not in unfetched and not file.path.startswith(unknown_rules)]
    if len(readable) < len(files):
        baseline.incomplete_commits.add(commit)
    return readable


def _read_locked_releases(baseline: Baseline, commit: str) -> LockedReleases:
    git = baseline.repository.git
    files = _list_readable_lock_files(baseline, commit)
    blobs = read_all_small_blobs(git, [file.id for file in files], operation="read the other lock files")
    # A conflict that was committed by mistake has accepted neither side.
    entries = {id_: _ENTRY.findall(data) for id_, data in blobs.items() if _CONFLICT_MARKER not in data}
    found: defaultdict[tuple[bytes, bytes], dict[bytes, list[str]]] = defaultdict(dict)
    for file in files:
        texts = {(address, version): text for address, version, text in entries.get(file.id, ())}
        for release, text in texts.items():
            found[release].setdefault(text, []).append(os.fsdecode(file.path))

    releases: defaultdict[str, dict[Version, Mapping[bytes, Sequence[str]]]] = defaultdict(dict)
    for (address, version), paths_by_text in found.items():
        with suppress(InvalidVersionError):
            releases[address.decode(errors="replace")][Version.parse(version.decode(errors="replace"))] = paths_by_text
    return releases
