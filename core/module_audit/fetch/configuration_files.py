"""Copy the configuration files out of a downloaded module package."""

import os
from pathlib import Path
from typing import Final

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.system.configuration_files import DirectoryFiles
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.tfconfig.downloads import PackageFiles
from lockwarden.core.tfconfig.files import ConfigurationLimits
from lockwarden.core.tfconfig.names import is_configuration
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.values.printable import escape_controls

_LIMITS: Final = ConfigurationLimits()


def read_package_files(package: Path) -> PackageFiles:
    """Read the configuration files and lock files, within the limits for one configuration. Blocks."""
    reader = DirectoryFiles(package, _LIMITS)
    files: dict[str, bytes | None] = {}
    for directory, children, names in walk_directory(package):
        children[:] = [child for child in children if child != ".git"]
        for name in (*names, *children):
            path = Path(directory, name)
            key = escape_controls(os.path.relpath(path, package))
            if name in children:
                if path.is_symlink():
                    files[key] = None
            elif is_configuration(name) or name == LOCK_FILE_NAME:
                try:
                    files[key] = reader.read(path)
                except UnreadableProblem:
                    files[key] = None  # Only a module that needs this file is incomplete.
    return files
