"""Find the roots that a command without `--recursive` leaves out at the top of a repository."""

from collections.abc import Callable, Collection, Iterable
from pathlib import Path

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.layout.configuration_index import Directory
from lockwarden.core.workspace.layout.roots import LIBRARY_DIRECTORIES, RepositoryModel


def list_roots_below(
    top: Path, model: RepositoryModel, select_ignored: Callable[[Collection[Path]], Iterable[Path]]
) -> set[Path]:
    """Return the real paths of the roots below `top` that have or need a lock file that Git does not ignore."""
    top = model.files.resolve(top)
    directories = model.get_index(top).directories
    roots = (path for path, found in directories.items() if path != top and _is_root(path, found, top, model))
    lock_files = {path / LOCK_FILE_NAME for path in roots}
    return {path.parent for path in lock_files.difference(select_ignored(lock_files))}


def _is_root(path: Path, found: Directory, top: Path, model: RepositoryModel) -> bool:
    """Parses as little as possible, because the command is not about these roots."""
    is_in_library = not LIBRARY_DIRECTORIES.isdisjoint(path.parts[len(top.parts) :])
    if found.lock_file is not None:
        # A called module often has a lock file by accident.
        return not is_in_library or model.find_caller(path) is None
    if is_in_library:
        return False
    required = model.inspect(path)
    has_sign_of_use = required.has_state or required.configures_providers
    return has_sign_of_use and model.find_caller(path) is None
