"""Find the lock files of the copies that Terragrunt stacks make of a unit."""

import glob
from collections.abc import Callable, Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from lockwarden.core.system.watching import TOOL_DIRECTORIES
from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.parsing.names import GENERATED_STACK_DIRECTORY
from lockwarden.core.terraform.configuration.terragrunt_model.placements import PlacedUnit
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.git.model import IgnoreRule
from lockwarden.core.workspace.layout.roots import RepositoryModel

_CACHE_DIRECTORIES: Final = TOOL_DIRECTORIES - {GENERATED_STACK_DIRECTORY}


def list_locked_copies(
    unit: Path, model: RepositoryModel, select_ignored: Callable[[Iterable[Path]], Mapping[Path, IgnoreRule]]
) -> list[bool]:
    """Return, for each copy that a Terragrunt stack makes of the unit, whether it has a lock file to commit."""
    copies = model.get_index(unit).placed_units.get(unit, ())
    # An unknown directory also counts as one unlocked copy, because the stack may generate more than exist now.
    directories = [copy.directory for copy in copies]
    directories += (path for copy in copies for path in _iter_possible_directories(copy, model))
    lock_files = set(filter(model.files.exists, (path / LOCK_FILE_NAME for path in directories if path is not None)))
    locked = {path.parent for path in lock_files.difference(select_ignored(lock_files))}
    return [directory in locked for directory in directories]


def find_expanded_lock_file(
    unit: Path, model: RepositoryModel, select_ignored: Callable[[Iterable[Path]], Mapping[Path, IgnoreRule]]
) -> Path | None:
    """Return a lock file to commit in a directory that fits the `path` of one of the unit's expansions."""
    copies = [copy for copy in model.get_index(unit).placed_units.get(unit, ()) if copy.is_expanded]
    directories = [copy.directory for copy in copies if copy.directory is not None]
    directories += (path for copy in copies for path in _iter_possible_directories(copy, model))
    lock_files = set(filter(model.files.exists, (path / LOCK_FILE_NAME for path in directories)))
    return min(lock_files.difference(select_ignored(lock_files)), default=None)


def _iter_possible_directories(copy: PlacedUnit, model: RepositoryModel) -> Iterator[Path]:
    """Yield the existing directories that fit a partly known path, except those of other units."""
    known_start = copy.partial_directory.partition(UNKNOWN_TEXT)[0]
    top = Path(known_start.rpartition("/")[0])
    # A path that leaves the stack's directory could make us search the whole disk.
    if not top.is_relative_to(copy.placement.stack):
        return

    index = model.get_index(copy.source)
    other_units = index.replaced_directories.union(index.generated_units)
    # An unknown part may contain slashes, and so may `*` here.
    pattern = glob.escape(copy.partial_directory).replace(UNKNOWN_TEXT, "*")
    for path, subdirectories, _ in model.files.walk(top):
        subdirectories[:] = [name for name in subdirectories if name not in _CACHE_DIRECTORIES]
        # Another unit's directory is no copy, but it can contain one.
        if path not in other_units and fnmatchcase(str(path), pattern):
            yield path
