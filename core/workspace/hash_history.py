"""Find the commit that added a hash to a lock file, in the history of HEAD.

As `git blame` does, the search follows the file's versions backwards until one lacks the hash. Unlike it, the search
compares parsed entries, so a reformatted line is no addition. All lock files of a repository share one `git log`.
"""

import os
import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from operator import itemgetter
from pathlib import PurePosixPath
from typing import Final, NamedTuple

from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.terraform.lockfile.hash_search import SearchableLockFile
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.changed_paths import FileChange, LoggedCommit, list_all_changes
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.objects import read_object, read_small_blobs, resolve_commit_id
from lockwarden.core.workspace.git.revisions import is_shallow
from lockwarden.core.workspace.git.trees import find_tree_file

_DEPTHS: Final = (200, 10_000)
"""How many first-parent commits each search covers. Most bad hashes are recent, and a long history is slow to read."""
_READ_AHEAD_FACTOR: Final = 8
"""A search that has passed N versions reads N times this many at once. Most searches end at the first version."""
_OPERATION: Final = "find the commit that added a hash"


class LockedHashAt(NamedTuple):
    git_path: bytes
    address: ProviderAddress
    hash: Hash


class _Version(NamedTuple):
    """One version of one lock file."""

    path: str
    blob_id: str


def find_hash_commits(git: Git, wanted: Collection[LockedHashAt]) -> dict[LockedHashAt, HashCommit]:
    """Leave out the hashes that HEAD lacks, and those whose history is missing. Blocks. Raises GitError."""
    head = resolve_commit_id(git, "HEAD", operation=_OPERATION)
    if not head:
        return {}
    blobs = _Blobs(git)
    versions = {path: _find_version(git, head, path) for path in {item.git_path for item in wanted}}
    pending = {
        item: version for item in wanted if (version := versions[item.git_path]) and blobs.locks(version.blob_id, item)
    }

    found: dict[LockedHashAt, HashCommit] = {}
    for depth in _DEPTHS:
        if not pending:
            break
        stop = resolve_commit_id(git, f"{head}~{depth}", operation=_OPERATION)
        patterns = {_build_pattern(version.path) for version in pending.values()}
        search = _Search(list_all_changes(git, head, sorted(patterns), stop=stop), blobs, is_shallow=is_shallow(git))
        for item, version in list(pending.items()):
            if commit := search.find_addition(item, version):
                found[item] = HashCommit(
                    id=commit.id, authored=commit.authored, author=commit.author, subject=commit.subject
                )
                del pending[item]
        if not stop:
            break  # That was the whole history.
    return found


def _find_version(git: Git, commit: str, git_path: bytes) -> _Version | None:
    with suppress(GitError):  # The path may be a directory or a broken symlink there.
        if (file := find_tree_file(git, commit, git_path)) is not None:
            return _Version(os.fsdecode(file.path), file.id)
    return None


def _build_pattern(path: str) -> str:
    """Atmos has a lock file name for each instance, and the target of a symlink can have any name."""
    name = PurePosixPath(path).name
    return f"*{LOCK_FILE_NAME}" if name.endswith(LOCK_FILE_NAME) else re.sub(r"[*?\[\\]", r"\\\g<0>", name)


class _Blobs:
    """Reads each version of a lock file once."""

    def __init__(self, git: Git) -> None:
        self._git = git
        self._files: dict[str, SearchableLockFile | None] = {}
        self._known_parts: dict[bytes, bytes] = {}

    def has_read(self, blob_id: str) -> bool:
        return blob_id in self._files

    def read_ahead(self, blob_ids: Iterable[str]) -> None:
        """Read many blobs with one request. `locks` reads those that this leaves out."""
        unread = [id_ for id_ in dict.fromkeys(blob_ids) if id_ not in self._files]
        with suppress(GitError):
            for id_, data in read_small_blobs(self._git, unread, operation=_OPERATION).items():
                self._files[id_] = SearchableLockFile(data, self._known_parts)

    def locks(self, blob_id: str, item: LockedHashAt) -> bool | None:
        """Return None if the blob cannot be read, as in a partial clone."""
        if blob_id not in self._files:
            self._files[blob_id] = self._read(blob_id)
        file = self._files[blob_id]
        return None if file is None else file.locks(item.address.type, item.hash)

    def _read(self, blob_id: str) -> SearchableLockFile | None:
        try:
            data = read_object(self._git, blob_id, "blob", limit=self._git.limits.file_bytes, operation=_OPERATION)
        except GitError:
            return None
        return SearchableLockFile(data, self._known_parts)


class _Search:
    def __init__(self, commits: Sequence[LoggedCommit], blobs: _Blobs, *, is_shallow: bool) -> None:
        self._commits = commits
        self._blobs = blobs
        self._is_shallow = is_shallow
        self._producers: defaultdict[_Version, list[tuple[int, FileChange]]] = defaultdict(list)
        """The positions of the commits that wrote each version. A revert writes a version again."""
        self._deleted: defaultdict[int, list[_Version]] = defaultdict(list)
        self._replaced: defaultdict[str, list[tuple[int, str]]] = defaultdict(list)
        """For each path, the positions of the commits that changed it, with the blobs that they replaced."""
        self._old_places: dict[tuple[int, str], Sequence[_Version]] = {}
        for position, commit in enumerate(commits):
            for change in commit.changes:
                self._replaced[change.path] += ((position, id_) for id_ in change.old_ids if id_)
                if change.new_id:
                    self._producers[_Version(change.path, change.new_id)].append((position, change))
                else:
                    self._deleted[position].append(_Version(change.path, change.old_ids[0]))

    def find_addition(self, item: LockedHashAt, version: _Version) -> LoggedCommit | None:
        """Return None rather than a commit that may only be the oldest one that we can see."""
        position, passed = -1, 0
        while producer := next((found for found in self._producers.get(version, ()) if found[0] > position), None):
            position, change = producer
            commit = self._commits[position]
            earlier = [_Version(change.path, id_) for id_ in change.old_ids if id_]
            is_new_file = not earlier
            if is_new_file:
                earlier = list(self._find_old_places(position, version))
            elif passed and not self._blobs.has_read(earlier[0].blob_id):
                self._read_ahead(change.path, position, count=passed * _READ_AHEAD_FACTOR)
            has_hash = [self._blobs.locks(old.blob_id, item) for old in earlier]

            if True not in has_hash:
                is_cut = self._is_shallow and not commit.parents
                # One side of a merge may have had the hash under the root's old path.
                may_merge_a_move = len(commit.parents) > 1 and not all(change.old_ids)
                may_be_another_move = is_new_file and self._may_have_deleted(position, item)
                is_unsure = is_cut or may_merge_a_move or may_be_another_move or None in has_hash
                return None if is_unsure else commit
            if is_new_file and has_hash.count(True) > 1:
                return None  # Each of those roots has its own history.
            version = earlier[has_hash.index(True)]
            passed += 1
        return None

    def _read_ahead(self, path: str, position: int, *, count: int) -> None:
        replaced = self._replaced[path]
        start = bisect_left(replaced, position, key=itemgetter(0))
        self._blobs.read_ahead(id_ for _, id_ in replaced[start : start + count])

    def _may_have_deleted(self, position: int, item: LockedHashAt) -> bool:
        blob_ids = {old.blob_id for old in self._deleted.get(position, ())}
        return any(self._blobs.locks(id_, item) is not False for id_ in blob_ids)

    def _find_old_places(self, position: int, added: _Version) -> Sequence[_Version]:
        """Return the lock files that the same commit deleted, and that an added one was most likely moved from."""
        key = position, added.path
        if key not in self._old_places:
            deleted = self._deleted.get(position, ())
            candidates = [old for old in deleted if old.blob_id == added.blob_id] or deleted
            names = _split_path(added.path)
            scores = {old: len(names & _split_path(old.path)) for old in candidates}
            best = max(scores.values(), default=0)
            self._old_places[key] = [old for old, score in scores.items() if score == best]
        return self._old_places[key]


def _split_path(path: str) -> frozenset[str]:
    return frozenset(path.split("/"))
