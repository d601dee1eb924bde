"""Copy the configuration files out of a downloaded module package."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.system.walking import walk_directory
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.files.configuration_files import DirectoryFiles

_LIMITS: Final = ConfigurationLimits(files=50_000, bytes=64 * 1024 * 1024)
"""A package can be a repository of many modules, so these exceed the limits for one configuration."""


def iter_package_files(package: Path) -> Iterator[tuple[str, bytes | None]]:
    """Yield the configuration files and lock files, and None for each part that cannot be read. Blocks."""
    reader = DirectoryFiles(package, _LIMITS)
    has_submodules = (package / ".gitmodules").exists()
    for directory, children, names in walk_directory(package):
        children[:] = [child for child in children if child != ".git"]
        if has_submodules and not children and not names:
            yield _get_key(Path(directory), package), None  # Only a submodule leaves an empty directory in Git.
        for path in (Path(directory, child) for child in children):
            if path.is_symlink():
                yield _get_key(path, package), None
        for name in names:
            if is_configuration(name) or name == LOCK_FILE_NAME:
                path = Path(directory, name)
                try:
                    yield _get_key(path, package), reader.read(path)
                except UnreadableProblem:
                    yield _get_key(path, package), None  # Only a module that needs this file is incomplete.


def _get_key(path: Path, package: Path) -> str:
    return escape_controls(os.path.relpath(path, package))
