"""Find the variable files outside a root's own directory that a pipeline may pass with `-var-file`."""

from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.inputs.input_paths import RecordedFiles
from lockwarden.core.terraform.configuration.parsing.names import TESTS, may_define_root
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem

VARIABLE_FILE_SUFFIXES: Final = (".tfvars", ".tfvars.json")
_SHARED_DIRECTORIES: Final = frozenset({"config", "env", "environments", "envs", "tfvars", "variables", "vars"})
"""The usual names of directories with variable files for several roots. Searching all would be too slow."""
_MAX_DIRECTORIES: Final = 5_000


def iter_nearby_variable_files(root: Path, files: RecordedFiles) -> Iterator[Path]:
    """Search below the root, in its parent directories, and in their shared directories.

    Raises UnreadableProblem if the search cannot be finished.
    """
    pending = deque(_list_subdirectories(root, _list_names(root, files)))
    has_repository = files.within != Path("/")
    for parent in root.parents:
        if has_repository and parent.is_relative_to(files.within):
            names = _list_names(parent, files)
            pending += (parent / name for name in names if name in _SHARED_DIRECTORIES)
            if not any(map(may_define_root, names)):
                yield from _select_variable_files(parent, names, files)

    searched = 0
    while pending and searched < _MAX_DIRECTORIES:
        searched += 1
        directory = pending.popleft()
        names = _list_names(directory, files)
        # The files beside another configuration set that configuration's variables.
        if not any(map(may_define_root, names)):
            yield from _select_variable_files(directory, names, files)
            pending += _list_subdirectories(directory, names)
    if pending:
        raise UnreadableProblem(f"more than {_MAX_DIRECTORIES} directories may have variable files")


def _list_names(directory: Path, files: RecordedFiles) -> list[str]:
    with suppress(UnreadableProblem):
        if listing := files.search_directory(directory):
            return sorted(listing.names)
    return []


def _list_subdirectories(directory: Path, names: list[str]) -> list[Path]:
    """A name with a dot is usually a file or a tool's cache."""
    return [directory / name for name in names if "." not in name and name != TESTS]


def _select_variable_files(directory: Path, names: list[str], files: RecordedFiles) -> list[Path]:
    paths = [directory / name for name in names if name.endswith(VARIABLE_FILE_SUFFIXES)]
    if paths:
        files.note_listing(directory)
    return paths
