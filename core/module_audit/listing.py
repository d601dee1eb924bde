"""List the module calls of the configurations named on the command line."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.reading import LIMITS, list_calls
from lockwarden.core.system.configuration_files import FolderFiles
from lockwarden.core.values.errors import InputError

DATA_FOLDER_VARIABLE: Final = "TF_DATA_DIR"


def list_modules(
    paths: Iterable[str], environ: Mapping[str, str], *, both_clients: bool = False
) -> tuple[ModuleListing, ...]:
    """List the module calls in each directory (or a file's parent), by default the current one. Blocks.

    `both_clients` includes calls made by either Terraform or OpenTofu, because a change can alter which one the lock
    file indicates. Reads nothing outside the repository. Raises InputError if a path does not exist.
    """
    return tuple(_listed(path, environ, both_clients=both_clients) for path in dict.fromkeys(paths or (".",)))


def _listed(path: str, environ: Mapping[str, str], *, both_clients: bool) -> ModuleListing:
    directory = _folder(path)
    real_path = Path(os.path.realpath(directory))
    boundary = folder_with_git(real_path) or real_path
    data_directory = environ.get(DATA_FOLDER_VARIABLE, "")
    listing = list_calls(real_path, FolderFiles(boundary, LIMITS), named=str(directory), data_folder=data_directory)
    if not both_clients or not listing.other_files:
        return listing
    files = FolderFiles(boundary, LIMITS)
    other = list_calls(real_path, files, named=str(directory), data_folder=data_directory, client=listing.client.other)
    seen = {_written(call) for call in listing.calls}
    extra_calls = tuple(call for call in other.calls if _written(call) not in seen)
    problems = dict.fromkeys((*listing.problems, *other.problems))
    return replace(listing, calls=(*listing.calls, *extra_calls), problems=tuple(problems))


def _written(listed: ListedCall) -> object:
    """Identify a call independently of which client's rules were used to read it."""
    call = listed.call
    return listed.key, call.path, call.line, call.source, call.version


def _folder(path: str) -> Path:
    try:
        candidate = Path(path)
        if path and candidate.is_dir():
            return candidate
        if path and candidate.is_file():
            return candidate.parent
    except (OSError, ValueError):
        pass  # reported below
    raise InputError(
        f"directory “{path[:200]}” not found", hint="pass the directory that contains the root module's .tf files"
    )
