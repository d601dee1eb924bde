"""Find the paths in a working tree that differ from a commit.

`git diff` and `git status` run the repository's filters, and trust the file status that the index has cached. This
module hashes the files instead. Files that Git ignores do not count.
"""

import hashlib
import os
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import chain
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.system.watching import DISCOVERED_SUFFIXES
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.ignored_paths import list_ignored_paths
from lockwarden.core.workspace.git.listing import parse_once, read_commit_listing, read_working_tree_listing
from lockwarden.core.workspace.git.paths import trace_path
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.sharing import compute_once_per_run
from lockwarden.core.workspace.git.survey import get_surveyed_directories
from lockwarden.core.workspace.git.tracked_files import collect_directories, list_parents

_SYMLINK: Final = b"120000"
_SUBMODULE: Final = b"160000"
_UNTRACKED: Final = b"?"
_NOT_CHECKED_OUT: Final = b"S"
_SHA1_LENGTH: Final = 40
_TYPICAL_BYTES: Final = 32 * 1024
_MAX_HASHED_BYTES: Final = 32 * 1024 * 1024
"""A larger file counts as changed. No configuration that we can read is that large."""
_DISCOVERED_SUFFIXES: Final = tuple(map(os.fsencode, DISCOVERED_SUFFIXES))


class _Untracked(NamedTuple):
    """The untracked paths, and those of them that are not regular files."""

    names: list[bytes]
    symlinks: list[bytes]
    clones: list[bytes]


class ChangedPaths:
    """Compares on demand, and each path once. Methods block and raise GitError. Paths are absolute."""

    def __init__(
        self,
        repository: Repository,
        commits: Sequence[str],
        edited_files: Collection[Path] | None = None,
        *,
        counts_new_directories: bool = True,
    ) -> None:
        """A path has changed if it differs from any of the `commits`. There are several during a merge.

        If `edited_files` is given, those count as changed, and no other regular file that still exists does.
        So does every path in a directory that the commits lack, unless `counts_new_directories` is false.
        """
        self._counts_new_directories = counts_new_directories
        self.repository = repository
        self._commits = commits
        self._prefix = os.fsencode(repository.root_prefix)
        self._edited: frozenset[bytes] | None = None
        if edited_files is not None:
            self._edited = frozenset(filter(None, map(repository.to_git_path, edited_files)))
        self._is_touched: dict[Path | str, bool] = {}
        self._is_changed: dict[bytes, bool] = {}
        self._submodules: dict[bytes, ChangedPaths] = {}

    def touches(self, path: Path | str) -> bool:
        """Return whether reading the path may give another result than in the commits."""
        if path not in self._is_touched:
            self._is_touched[path] = self._touches(path)
        return self._is_touched[path]

    def _touches(self, path: Path | str) -> bool:
        try:
            full_path = os.fsencode(path)
        except ValueError:
            return False  # No file has this name.
        if self._symlinks:
            names = trace_path(Path(path), self.repository.root).names
        elif full_path.startswith(self._prefix):
            names = (full_path.removeprefix(self._prefix),)
        else:
            return False
        return any(map(self._touches_name, map(self.repository.spelling.spell, names)))

    @cached_property
    def found(self) -> frozenset[str]:
        """The changed paths that a root can find without naming them. For any other, use `touches`.

        These are all that are added or deleted, the edited files of the kinds that are found by listing a directory,
        the symlinks that lead to a change, and the submodules.
        """
        names = set(self._edited or ())
        for committed in self._committed:
            names |= committed.keys() ^ self._current.keys()
            names.update(name for name in committed if name.endswith(_DISCOVERED_SUFFIXES))
        names.update(self._submodule_names)
        # There can be very many untracked files, and they need no comparison.
        added = self._untracked.names if self._commits and self._edited is None else []
        names.difference_update(added)
        found = set(map(self._make_absolute, filter(self._has_changed, names)))
        found.update(filter(self.touches, map(self._make_absolute, self._symlinks)))
        for submodule in self._submodules.values():
            found |= submodule.found
        return frozenset(chain(found, _decode_all(self._prefix, added)))

    @cached_property
    def found_by_suffix(self) -> list[str]:
        """The part of `found` that can be a configuration, a lock file or a policy."""
        return [path for path in self.found if path.endswith(DISCOVERED_SUFFIXES)]

    def find_edited(self, is_wanted: Callable[[str], bool]) -> Iterator[str]:
        """Yield the edited files that `found` leaves out. Only the wanted ones are compared."""
        names = {name for committed in self._committed for name in committed if not name.endswith(_DISCOVERED_SUFFIXES)}
        for name in names:
            path = self._make_absolute(name)
            if is_wanted(path) and self._has_changed(name):
                yield path
        for submodule in self._open_submodules:
            yield from submodule.find_edited(is_wanted)

    def iter_paths(self) -> Iterator[str]:
        """Yield every path that Git tracks, would track or has in a commit, whether it has changed or not."""
        yield from map(self._make_absolute, set(self._current).union(*self._committed))
        for submodule in self._open_submodules:
            yield from submodule.iter_paths()

    @cached_property
    def symlinks(self) -> dict[str, str]:
        """The real path of each symlink that Git tracks or would track."""
        links = {link: os.path.realpath(link) for link in map(self._make_absolute, self._symlinks)}
        for submodule in self._open_submodules:
            links |= submodule.symlinks
        return links

    @property
    def names(self) -> Collection[bytes]:
        """The repository paths that Git tracks or would track."""
        return self._current.keys()

    @cached_property
    def directories(self) -> frozenset[bytes]:
        """The directories above the `names`."""
        return self._share(collect_directories, partial(collect_directories, self._current))

    def list_possible_directories(self) -> list[bytes]:
        """Return the `names` that are not regular files: symlinks, submodules and nested clones."""
        return [*self._untracked.clones, *self._symlinks, *self._submodule_names]

    @cached_property
    def _untracked(self) -> _Untracked:
        return self._share(_Untracked, self._classify_untracked)

    def _share[T](self, key: Hashable, compute: Callable[[], T]) -> T:
        """The comparisons of a run share what they derive from one listing of the working tree."""
        git = self.repository.git
        return compute_once_per_run(git.directory, (key, read_working_tree_listing(git)), compute)

    def _classify_untracked(self) -> _Untracked:
        listing = read_working_tree_listing(self.repository.git)
        names = [name for name, entry in self._current.items() if entry == _UNTRACKED]
        surveyed = get_surveyed_directories(self.repository.root)
        without_symlinks = {name for name, directory in surveyed.items() if not directory.has_symlink}
        unknown = [name for name in names if name.rpartition(b"/")[0] not in without_symlinks]
        symlinks = [name for name in unknown if os.path.islink(self._prefix + name)]  # noqa: PTH114 - bytes
        # Git ends the name of a nested clone with a slash.
        clones = [part.rpartition(b"\0")[2].removeprefix(b"? ") for part in listing.split(b"/\0")[:-1]]
        return _Untracked(names, symlinks, clones)

    @cached_property
    def ignored(self) -> frozenset[str]:
        """The files and directories that Git ignores. A directory stands for everything in it."""
        nested = {*self._untracked.clones, *self._submodule_names}
        search = partial(list_ignored_paths, self.repository, self._current, self.directories, nested)
        paths = set(_decode_all(self._prefix, self._share(list_ignored_paths, search)))
        for submodule in self._open_submodules:
            paths |= submodule.ignored
        return frozenset(paths)

    @cached_property
    def _open_submodules(self) -> list[ChangedPaths]:
        """The submodules whose files can be compared, because they are checked out and have not moved."""
        unmoved = [name for name in self._submodule_names if not self._has_changed(name)]
        return [self._submodules[name] for name in unmoved if name in self._submodules]

    def _make_absolute(self, name: bytes) -> str:
        return os.fsdecode(self._prefix + name)

    def _touches_name(self, name: bytes) -> bool:
        # A parent may be a symlink that was redirected, or a submodule that moved to another commit.
        for parent in reversed(list_parents(name)):
            if self._has_changed(parent) and not self._is_uncounted_directory(parent):
                return True
            if parent in self._submodules:
                return self._submodules[parent].touches(self._make_absolute(name))
        return self._has_changed(name)

    def _is_uncounted_directory(self, name: bytes) -> bool:
        if self._counts_new_directories:
            return False
        # A directory that has replaced a symlink or a submodule has changed what its paths lead to.
        is_file = name in self._current or any(name in files for files in self._committed)
        return not is_file and self._is_directory(name)

    def _has_changed(self, name: bytes) -> bool:
        if name not in self._is_changed:
            is_changed = self._edited is not None and name in self._edited
            for side in range(len(self._commits)):
                is_changed = is_changed or self._differs(name, side)
            self._is_changed[name] = is_changed
        return self._is_changed[name]

    def _differs(self, name: bytes, side: int) -> bool:
        committed, current = self._committed[side].get(name), self._current.get(name)
        if committed is None and current is None:
            return self._is_directory(name) != (name in self._committed_directories[side])
        if committed is None:
            return self._edited is None or self._is_special(current or b"")
        # A file that is no longer tracked is missing from other checkouts.
        if current is None or current == _UNTRACKED:
            return True

        mode, _, committed_id = committed.split()
        tag, current_mode, current_id, _ = current.split()
        if _SUBMODULE in (mode, current_mode):
            return committed_id != current_id or not self._add_submodule(name, committed_id.decode())
        try:
            return not self._has_content(name, mode, committed_id.decode())
        except FileNotFoundError:
            return tag != _NOT_CHECKED_OUT or committed_id != current_id
        except OSError:
            return True

    def _has_content(self, name: bytes, mode: bytes, blob_id: str) -> bool:
        """Raises OSError, also if a symlink has replaced the file or the reverse."""
        path = self._prefix + name
        if mode == _SYMLINK:
            return _is_blob(os.readlink(path), blob_id)  # noqa: PTH115 - Git paths are bytes
        descriptor = open_to_read(path, follow=False)
        try:
            if self._edited is not None:
                return True
            data = os.read(descriptor, _TYPICAL_BYTES)
            if len(data) == _TYPICAL_BYTES:
                data += os.read(descriptor, min(os.fstat(descriptor).st_size, _MAX_HASHED_BYTES))
        finally:
            os.close(descriptor)
        # Git may have converted the line endings on checkout.
        return _is_blob(data, blob_id) or _is_blob(data.replace(b"\r\n", b"\n"), blob_id)

    def _add_submodule(self, name: bytes, commit: str) -> bool:
        """Prepare to compare the files of a checked-out submodule. Return False if that is impossible."""
        directory = Path(self._make_absolute(name))
        if self._edited is not None or not os.path.lexists(directory / ".git"):
            return True
        try:
            inner = open_repository(directory, self.repository.git.environ)
            inner.resolve_commit(commit)
        except GitError:
            return False
        self._submodules[name] = ChangedPaths(inner, [commit])
        return True

    def _is_directory(self, name: bytes) -> bool:
        if name not in self.directories:
            return False
        # The index still lists the files of a directory that was deleted without `git rm`.
        return os.path.isdir(self._prefix + name) or self._is_sparse  # noqa: PTH112 - Git paths are bytes

    @staticmethod
    def _is_special(entry: bytes) -> bool:
        return entry[2:8] in (_SYMLINK, _SUBMODULE)

    def _list_current(self, mode: bytes) -> list[bytes]:
        if mode not in read_working_tree_listing(self.repository.git):
            return []  # Most repositories have no symlinks or submodules.
        return [name for name, entry in self._current.items() if entry[2:8] == mode]

    @cached_property
    def _submodule_names(self) -> list[bytes]:
        return self._list_current(_SUBMODULE)

    @cached_property
    def _symlinks(self) -> list[bytes]:
        return [*self._list_current(_SYMLINK), *self._untracked.symlinks]

    @cached_property
    def _is_sparse(self) -> bool:
        return any(entry.startswith(_NOT_CHECKED_OUT) for entry in self._current.values())

    @cached_property
    def _current(self) -> dict[bytes, bytes]:
        """The files that Git tracks, each with "TAG MODE ID STAGE", and those that it would track, with "?"."""
        git = self.repository.git
        return parse_once(git, read_working_tree_listing(git), _parse_working_tree)

    @cached_property
    def _committed(self) -> list[dict[bytes, bytes]]:
        """The files of each commit, with "MODE TYPE ID"."""
        sides = []
        for commit in self._commits:
            listing = read_commit_listing(self.repository.git, commit, operation=f"list the files of {commit[:12]}")
            sides.append(parse_once(self.repository.git, listing, _parse_commit))
        return sides

    @cached_property
    def _committed_directories(self) -> list[frozenset[bytes]]:
        return [collect_directories(committed) for committed in self._committed]


def compare_paths(
    repository: Repository, commits: Sequence[str], edited_files: Collection[Path] | None, reads: SharedReads
) -> ChangedPaths:
    """The steps of a read-only run share each comparison."""
    edited = None
    if edited_files is not None:
        edited = frozenset(edited_files)
    key = ChangedPaths, repository.root, tuple(commits), edited
    return reads.read_once(key, lambda: ChangedPaths(repository, commits, edited))


def list_committed_edits(repository: Repository, commit: str) -> frozenset[str]:
    """Return the absolute paths that differ between a commit and HEAD. Raises GitError."""
    options = ("-r", "-z", "--name-only", "--no-renames", "--ignore-submodules=none")
    listing = repository.git.check_output("diff-tree", *options, commit, "HEAD", "--", operation="read the base")
    return frozenset(str(repository.root / os.fsdecode(name)) for name in listing.split(b"\0")[:-1])


def _parse_working_tree(listing: bytes) -> dict[bytes, bytes]:
    entries = {}
    for record in _split_records(listing):
        if record.startswith(_UNTRACKED):
            entries[record[2:].removesuffix(b"/")] = _UNTRACKED  # A nested clone ends with a slash.
        else:
            entry, _, name = record.partition(b"\t")
            entries[name] = entry
    return entries


def _decode_all(prefix: bytes, names: Iterable[bytes]) -> list[str]:
    """Return each name with the prefix. One call is much faster than one for each name."""
    return os.fsdecode((b"\0" + prefix).join([b"", *names])).split("\0")[1:]


def _parse_commit(listing: bytes) -> dict[bytes, bytes]:
    records = (record.partition(b"\t") for record in _split_records(listing))
    return {name: entry for entry, _, name in records}


def _split_records(listing: bytes) -> Iterable[bytes]:
    return listing.split(b"\0")[:-1]


def _is_blob(data: bytes, blob_id: str) -> bool:
    blob = b"blob %d\0%s" % (len(data), data)
    if len(blob_id) == _SHA1_LENGTH:
        return hashlib.sha1(blob, usedforsecurity=False).hexdigest() == blob_id
    return hashlib.sha256(blob).hexdigest() == blob_id
