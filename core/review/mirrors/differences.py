"""Say which files of a mirror's package differ from the origin's, and whether the provider's executable is one."""

import posixpath
from typing import Final, NamedTuple

from lockwarden.core.review.contents.package_diff import FileChange, FileDiff, PackageDiff

_EXECUTABLE_PREFIX: Final = "terraform-provider-"


class FileDifferences(NamedTuple):
    files: tuple[FileDiff, ...]
    """The executables come first."""
    differing: int
    total: int
    changes_executable: bool | None
    """None if too many files differ to tell."""


def summarize_differences(diff: PackageDiff) -> FileDifferences:
    changes_executable: bool | None = any(map(_changes_executable, diff.files))
    # Enough other files could push the executable out of the diff.
    if diff.omitted and not changes_executable:
        changes_executable = None
    files = sorted(diff.files, key=lambda file: not _changes_executable(file))
    differing = len(diff.files) + diff.omitted
    return FileDifferences(tuple(files), differing, differing + diff.unchanged, changes_executable)


def _changes_executable(file: FileDiff) -> bool:
    """`init` picks the executable by its name, so an added file can take its place. Some file systems ignore case."""
    name = posixpath.basename(file.path.replace("\\", "/")).casefold()
    return name.startswith(_EXECUTABLE_PREFIX) and file.change is not FileChange.MODE_CHANGED
