"""Follow a root through a move by its configuration, because its lock file may be missing or rewritten."""

import os
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.git.repository import Repository
from lockwarden.core.git.trees import list_tree_directory
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.tfconfig.names import may_define_root
from lockwarden.core.values.errors import GitError, OwnFileError
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.history import parse_base_lock_file

_MAX_FILES: Final = 20


def find_old_directory(directory: Path, baseline: Baseline) -> Path | None:
    """Return the absolute path that a root had at the merge base, or None if it is new or has not moved."""
    if not is_new_root(directory, baseline):
        return None
    repository = baseline.repository
    origins = Counter[Path]()
    for file in _list_configuration(directory)[:_MAX_FILES]:
        with suppress(GitError, OwnFileError):
            data = read_project_file(file, name=str(file), limit=repository.git.limits.object_bytes, error=OwnFileError)
            old = repository.read_file(baseline.merge_base, file, current_data=data or b"")
            if old is not None and old.renamed_from:
                origins[(repository.root / old.renamed_from).parent] += 1
    # If the old directory still has a configuration, the change splits a root and does not move it.
    return next((origin for origin, _ in origins.most_common() if not _list_configuration(origin)), None)


def find_old_lock_file(directory: Path, baseline: Baseline) -> tuple[str, bytes] | None:
    """Return the repository path and the contents of a root's lock file before the root moved. Raises GitError."""
    old_directory = find_old_directory(directory, baseline)
    if old_directory is None:
        return None
    repository = baseline.repository
    name = str((old_directory / LOCK_FILE_NAME).relative_to(repository.root))
    found = repository.read_linked_file(baseline.merge_base, os.fsencode(name))
    if found is None:
        return None
    return name, found[1]


def read_old_lock_file(directory: Path, baseline: Baseline, second_reader: SecondReader) -> BaseSide | None:
    """Parse the result of `find_old_lock_file`. Raises GitError."""
    found = find_old_lock_file(directory, baseline)
    if found is None:
        return None
    name, data = found
    lock_file = parse_base_lock_file(data, second_reader, path=name, name=baseline.base)
    return BaseSide(name=baseline.base, commit=baseline.merge_base.id, lock_file=lock_file, renamed_from=name)


def is_new_root(directory: Path, baseline: Baseline) -> bool:
    """Return whether the directory had no configuration at the base. Raises GitError."""
    commits = (commit.id for _, commit in baseline.sides)
    return not any(had_configuration(directory, baseline.repository, commit) for commit in commits)


def had_configuration(directory: Path, repository: Repository, commit: str) -> bool:
    git_path = repository.to_git_path(Path(os.path.realpath(directory))) or b""
    return any(may_define_root(os.fsdecode(name)) for name in list_tree_directory(repository.git, commit, git_path))


def _list_configuration(directory: Path) -> list[Path]:
    try:
        return sorted(path for path in directory.iterdir() if may_define_root(path.name))
    except OSError:
        return []
