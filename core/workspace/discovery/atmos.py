"""Decide whether a file such as `.dev-vpc.terraform.lock.hcl` stands for its directory's lock file."""

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.names import is_atmos_lock_file_name
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.layout.roots import RepositoryModel, resolve_path


def iter_atmos_directories(lock_files: Iterable[Path], model: RepositoryModel) -> Iterator[Path]:
    """Atmos copies an instance's lock file to the usual name, so its roots need no lock file under that name."""
    for path in lock_files:
        if is_atmos_lock_file_name(path.name) and model.is_tracked(path):
            yield model.files.resolve(path.parent)


def hides_deleted_lock_file(path: Path, finder: ContextFinder) -> bool:
    """A file with an Atmos name does not stand for the usual lock file if that was committed too."""
    if not is_atmos_lock_file_name(path.name):
        return False
    with suppress(GitError, ToolError):  # There may be no repository or no commit.
        baseline = finder.history.find_baselines(path, finder.base or "HEAD")[-1]
        usual_path = resolve_path(path.parent) / LOCK_FILE_NAME
        return baseline.repository.get_entry_kind(baseline.merge_base, usual_path) is not None
    return False


def introduces_atmos(path: Path, finder: ContextFinder) -> bool:
    """Return whether a change adds a file with an Atmos name to a repository that had none. Raises GitError."""
    if not finder.base or not is_atmos_lock_file_name(path.name) or not finder.get_model().is_tracked(path):
        return False
    baseline = finder.history.find_baselines(path, finder.base)[-1]
    repository = baseline.repository
    if repository.get_entry_kind(baseline.merge_base, resolve_parent(path)) is not None:
        return False  # Known without listing the commit.
    files = (
        file for _, commit in baseline.sides for file in list_commit_files(repository.git, commit.id, _has_atmos_name)
    )
    return not any(_has_atmos_name(file.path) for file in files)


def _has_atmos_name(git_path: bytes) -> bool:
    return is_atmos_lock_file_name(os.fsdecode(git_path.rpartition(b"/")[2]))
