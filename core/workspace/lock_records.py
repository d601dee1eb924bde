"""Read what all lock files of a repository record for one release."""

import os
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from lockwarden.core.review.replacements.model import LockRecord, select_package_hashes
from lockwarden.core.review.replacements.served import select_zh
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.other_files import read_entries
from lockwarden.core.terraform.lockfile.read import MAX_BYTES
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.errors import GitError, LockFileError, UnknownRevisionError
from lockwarden.core.workspace.baseline.baselines import HEAD, Baseline
from lockwarden.core.workspace.baseline.history import find_last_readable
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.git.listing import ListedFile, list_commit_files, list_tracked_files
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.objects import compute_object_id, read_all_blobs
from lockwarden.core.workspace.git.repository import Repository

_Contents = Mapping[str, bytes]
"""Lock files by their absolute path."""
_DistinctEntries = dict[ProviderAddress, dict[Hashable, tuple[LockedProvider, list[str]]]]
"""Each provider's different entries, with the files that have them."""


class LockRecords:
    """The selected lock files and those that Git tracks or, with `base`, those at that revision. Methods block."""

    def __init__(
        self,
        repository: Repository | None,
        selected: Sequence[LockFile],
        second_reader: SecondReader,
        base: Baseline | None = None,
    ) -> None:
        self._repository, self._selected, self._base = repository, selected, base
        self._second_reader = second_reader
        self.read_error = ""

    def list_records(self, address: ProviderAddress, version: Version) -> tuple[LockRecord, ...]:
        paths: defaultdict[tuple[str, frozenset[Hash]], list[str]] = defaultdict(list)
        recorded: set[str] = set()
        revisions_by_hash: defaultdict[Hash, set[str]] = defaultdict(set)
        # A committed file counts only if the working tree's has no hashes for the release. Deleting hides nothing.
        for revision, entries in self._entries.items():
            for entry, names in entries.get(address, {}).values():
                if entry.version != version or not (hashes := select_package_hashes(entry)):
                    continue
                for hash_ in select_zh(hashes):
                    revisions_by_hash[hash_].add(revision)
                if unrecorded := set(names) - recorded:
                    paths[revision, hashes] += unrecorded
                    recorded |= unrecorded

        # A hook cannot tell which side is newer, so one side may have left the release since.
        disputed = set()
        if self._base is not None:
            disputed = {hash_ for hash_, revisions in revisions_by_hash.items() if revisions != self._contents.keys()}
        return tuple(
            LockRecord(hashes=hashes, paths=_format_paths(names), revision=revision, is_current=not hashes & disputed)
            for (revision, hashes), names in paths.items()
        )

    @property
    def working_tree(self) -> _Contents:
        return self._contents.get("", {})

    def list_entries(self, address: ProviderAddress) -> list[LockedProvider]:
        """Return the provider's different entries, whatever their version."""
        return [entry for entries in self._entries.values() for entry, _ in entries.get(address, {}).values()]

    @cached_property
    def _entries(self) -> dict[str, _DistinctEntries]:
        return {revision: _group_entries(contents) for revision, contents in self._contents.items()}

    @cached_property
    def _contents(self) -> dict[str, _Contents]:
        """The files by revision, starting with the working tree."""
        on_disk = {os.path.abspath(file.path): file.data for file in self._selected}  # noqa: PTH100 - keep symlinks
        contents: dict[str, _Contents] = {"": on_disk}
        repository = self._repository
        if repository is None:
            return contents
        try:
            if self._base is not None:
                return _read_base(self._base)
            for path, file in _locate(list_tracked_files(repository.git, is_lock_file), repository):
                if path not in on_disk:
                    on_disk[path] = _read_file(path, file.kind)
            with suppress(UnknownRevisionError):  # There is no commit yet.
                contents[HEAD] = self._replace_unreadable(repository, _read_head(repository, on_disk))
        except GitError as error:
            self.read_error = error.message
        return contents

    def _replace_unreadable(self, repository: Repository, at_head: _Contents) -> _Contents:
        """After a bad merge is committed, the version from before the merge still shows which packages were locked."""
        unreadable = {data for data in set(at_head.values()) if read_entries(data) is None}
        if not unreadable:
            return at_head
        head = Baseline.at_commit(repository, repository.resolve_commit(HEAD))
        contents = dict(at_head)
        for path, data in at_head.items():
            if data in unreadable and (earlier := find_last_readable(head, Path(path), self._second_reader)):
                contents[path] = earlier.data
        return contents


def _group_entries(contents: _Contents) -> _DistinctEntries:
    # A merge can leave the same conflict in every file, and an invalid file is slow to parse.
    entries_by_data = {data: read_entries(data) for data in set(contents.values())}
    grouped: _DistinctEntries = {}
    for path, data in contents.items():
        # `check` reports an invalid lock file. It must not stop a write to another one.
        for address, entry in (entries_by_data[data] or {}).items():
            _, paths = grouped.setdefault(address, {}).setdefault((entry.version, entry.hash_set), (entry, []))
            paths.append(path)
    return grouped


def _locate(files: Iterable[ListedFile], repository: Repository) -> Iterator[tuple[str, ListedFile]]:
    prefix = repository.root_prefix
    return ((prefix + os.fsdecode(file.path), file) for file in files if is_lock_file(file.path))


def _read_file(path: str, kind: ObjectKind) -> bytes:
    """Return nothing for a file that is missing or unreadable."""
    with suppress(OSError, LockFileError):
        if kind is ObjectKind.FILE:
            return read_regular_file(path, follow=False, max_bytes=MAX_BYTES + 1) or b""
        return read_lock_file_bytes(Path(path))
    return b""


def _read_base(base: Baseline) -> dict[str, _Contents]:
    """A merge or a push also has the commits that it merges. Their lock files are newer, so they come first."""
    merged = [(name, commit) for name, commit in base.sides if commit.id in base.merged]
    return {
        name: read_commit_lock_files(base.repository, commit.id, {})
        for name, commit in (*merged, (base.base, base.tip))
    }


def _read_head(repository: Repository, on_disk: _Contents) -> _Contents:
    contents = read_commit_lock_files(repository, repository.resolve_commit(HEAD).id, on_disk)
    # The other side of a merge has already committed its deletions. A conflict is not one of them.
    if contents and repository.find_merge_sides():
        return {path: data for path, data in contents.items() if b"<<<<<<<" in on_disk.get(path, b"")}
    return contents


def read_commit_lock_files(repository: Repository, commit: str, on_disk: _Contents) -> _Contents:
    """Return the commit's lock files that differ from those on disk. Raises GitError."""
    ids = {}
    for path, file in _locate(list_commit_files(repository.git, commit, is_lock_file), repository):
        is_unchanged = path in on_disk and compute_object_id("blob", on_disk[path], like=file.id) == file.id
        if file.kind is ObjectKind.FILE and not is_unchanged:
            ids[path] = file.id
    blobs = read_all_blobs(repository.git, list(ids.values()), operation="read the other lock files")
    return {path: blobs[id_] for path, id_ in ids.items() if id_ in blobs}


def _format_paths(paths: Iterable[str]) -> tuple[str, ...]:
    prefix = f"{Path.cwd()}/"
    names = []
    for path in sorted(paths):
        # `relpath` is slow, and most paths are below the current directory.
        if path.startswith(prefix):
            names.append(path.removeprefix(prefix))
        else:
            names.append(os.path.relpath(path))
    return tuple(names)
