"""Follow a root through a move by its configuration, because its lock file may be missing or rewritten."""

import os
import posixpath
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.root_moves import RootContent, match_moved_roots
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values.errors import GitError, OwnFileError
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.history import parse_base_lock_file
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.model import Commit, FileAtRevision, ObjectKind
from lockwarden.core.workspace.git.objects import MAX_SMALL_BLOB_BYTES, compute_object_id, read_all_small_blobs
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.trees import list_tree_directory


def read_earlier_lock_file(baseline: Baseline, commit: Commit, path: Path, data: bytes) -> FileAtRevision | None:
    """Return a lock file at one of the baseline's commits, wherever it was. Raises like `Repository.read_file`."""
    repository = baseline.repository
    # Without a configuration beside it, only the file's own content can show a move.
    if not _list_configuration(path.parent):
        return repository.read_file(commit, path, current_data=data)
    earlier = repository.read_file(commit, path)
    # A root that moved without its lock file has a check of its own.
    if earlier is not None or not data:
        return earlier
    return _read_from_old_directory(baseline, commit, path)


def _read_from_old_directory(baseline: Baseline, commit: Commit, path: Path) -> FileAtRevision | None:
    old_directory = _find_move(baseline, commit, path.parent)
    if old_directory is None:
        return None
    old_path = posixpath.join(old_directory, path.name)
    found = baseline.repository.read_linked_file(commit, os.fsencode(old_path))
    if found is None:
        return None
    name = os.fsdecode(baseline.repository.get_path_aliases(path)[0])
    return FileAtRevision(path=name, data=found[1], renamed_from=old_path)


def find_old_directory(directory: Path, baseline: Baseline) -> Path | None:
    """Return the absolute path that a root had at the merge base, or None if it is new or has not moved."""
    if not is_new_root(directory, baseline):
        return None
    old_directory = _find_move(baseline, baseline.merge_base, directory)
    if old_directory is None:
        return None
    return baseline.repository.root / old_directory


def read_old_lock_file(directory: Path, baseline: Baseline, second_reader: SecondReader) -> BaseSide | None:
    """Return the lock file that a root had before it moved. Raises GitError."""
    if not is_new_root(directory, baseline):
        return None
    old = _read_from_old_directory(baseline, baseline.merge_base, directory / LOCK_FILE_NAME)
    if old is None or old.renamed_from is None:
        return None
    lock_file = parse_base_lock_file(old.data, second_reader, path=old.renamed_from, name=baseline.base)
    return BaseSide(
        name=baseline.base, commit=baseline.merge_base.id, lock_file=lock_file, renamed_from=old.renamed_from
    )


def is_new_root(directory: Path, baseline: Baseline) -> bool:
    """Return whether the directory had no configuration at the base. Raises GitError."""
    commits = (commit.id for _, commit in baseline.sides)
    return not any(had_configuration(directory, baseline.repository, commit) for commit in commits)


def had_configuration(directory: Path, repository: Repository, commit: str) -> bool:
    git_path = repository.to_git_path(Path(os.path.realpath(directory))) or b""
    return any(may_define_root(os.fsdecode(name)) for name in list_tree_directory(repository.git, commit, git_path))


def _find_move(baseline: Baseline, commit: Commit, directory: Path) -> str | None:
    """All moves since a commit are matched at once, because the roots compete for their predecessors."""
    repository = baseline.repository
    git_path = repository.to_git_path(Path(os.path.realpath(directory)))
    if git_path is None or had_configuration(directory, repository, commit.id):
        return None
    if commit.id not in baseline.moves:
        baseline.moves[commit.id] = _match_roots(repository, commit)
    return baseline.moves[commit.id].get(os.fsdecode(git_path))


def _match_roots(repository: Repository, commit: Commit) -> dict[str, str]:
    listed = {file.path: file for file in list_commit_files(repository.git, commit.id, _is_part_of_root)}
    before = _group_configurations(listed)
    after = _group_configurations(repository.list_current_files(_is_part_of_root))
    if before.keys() <= after.keys():
        return {}

    wanted = [listed[path].id for paths in before.values() for path in paths]
    blobs = read_all_small_blobs(repository.git, wanted, operation="look for moved roots")

    def read_committed(git_path: bytes) -> bytes:
        if listed[git_path].kind is ObjectKind.FILE:
            return blobs.get(listed[git_path].id, b"")
        with suppress(GitError):
            _, data = repository.read_linked_file(commit, git_path) or ("", b"")
            if len(data) <= MAX_SMALL_BLOB_BYTES:
                return data
        return b""

    old_roots = []
    for directory, paths in before.items():
        lock_file = listed.get(os.fsencode(posixpath.join(directory, LOCK_FILE_NAME)))
        files = list(map(read_committed, paths))
        old_roots.append(RootContent.parse(directory, files, "" if lock_file is None else lock_file.id))
    added = [_read_root(repository, directory, commit.id) for directory in after if directory not in before]
    deleted = [root for root in old_roots if root.directory not in after]
    return match_moved_roots(added, deleted, kept=[root for root in old_roots if root.directory in after])


def _is_part_of_root(git_path: bytes) -> bool:
    name = os.fsdecode(git_path.rpartition(b"/")[2])
    return name == LOCK_FILE_NAME or may_define_root(name)


def _group_configurations(git_paths: Iterable[bytes]) -> dict[str, list[bytes]]:
    by_directory = defaultdict(list)
    for git_path in sorted(git_paths):
        directory, name = posixpath.split(os.fsdecode(git_path))
        if may_define_root(name):
            by_directory[directory].append(git_path)
    return by_directory


def _read_root(repository: Repository, directory: str, commit: str) -> RootContent:
    path = repository.root / directory
    lock_file_id = ""
    if lock_file := _read_file(path / LOCK_FILE_NAME, repository):
        lock_file_id = compute_object_id("blob", lock_file, like=commit)
    files = [_read_file(file, repository) for file in _list_configuration(path)]
    return RootContent.parse(directory, files, lock_file_id)


def _read_file(path: Path, repository: Repository) -> bytes:
    """A large file, or one outside the repository, is no evidence, as at the base."""
    real_path = Path(os.path.realpath(path))
    if real_path.is_relative_to(repository.root):
        with suppress(OwnFileError):
            return read_project_file(real_path, name=str(path), limit=MAX_SMALL_BLOB_BYTES, error=OwnFileError) or b""
    return b""


def _list_configuration(directory: Path) -> list[Path]:
    try:
        return sorted(path for path in directory.iterdir() if may_define_root(path.name))
    except OSError:
        return []
