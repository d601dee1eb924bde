"""Recognise a local call into a package that `init` downloads for another call.

To download a library of modules only once, a root calls it as `KEY`, and then calls `./.terraform/modules/KEY/DIR`.
That directory is missing from a fresh checkout, and outdated after a change to the call named `KEY`.
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.terraform.configuration.parsing.names import DEFAULT_DATA_DIRECTORY


class PackagePath(NamedTuple):
    key: str
    """The key in `modules.json` of the call that downloads the package."""
    subdirectory: Path


def find_modules_directory(root: Path, environ: Mapping[str, str]) -> Path:
    """Return the directory in which `init` installs a root's remote modules."""
    data_directory = environ.get("TF_DATA_DIR") or DEFAULT_DATA_DIRECTORY
    return Path(os.path.normpath(root / data_directory / "modules"))


def split_package_path(path: Path, modules_directory: Path) -> PackagePath | None:
    """Return None if the normalised `path` is not in an installed package."""
    depth = len(modules_directory.parts)
    if path.parts[:depth] != modules_directory.parts or path == modules_directory:
        return None
    key, *names = path.parts[depth:]
    return PackagePath(key, Path(*names))
