"""List the module calls of the configurations named on the command line."""

import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.reading import LIMITS, list_calls
from lockwarden.core.system.configuration_files import DirectoryFiles
from lockwarden.core.values import Client
from lockwarden.core.values.errors import InputError

DATA_DIRECTORY_VARIABLE: Final = "TF_DATA_DIR"


def list_modules(
    paths: Iterable[str], environ: Mapping[str, str], *, both_clients: bool = False, client: Client | None = None
) -> tuple[ModuleListing, ...]:
    """List the module calls in each directory (or a file's parent), by default the current one. Blocks.

    `both_clients` includes calls made by either Terraform or OpenTofu, because a change can alter which one the lock
    file indicates. Reads nothing outside the repository. Raises InputError if a path does not exist.
    """
    return tuple(
        _list_root_module(path, environ, client, both_clients=both_clients) for path in dict.fromkeys(paths or (".",))
    )


def _list_root_module(
    path: str, environ: Mapping[str, str], client: Client | None, *, both_clients: bool
) -> ModuleListing:
    directory = _resolve_directory(path)
    real_path = Path(os.path.realpath(directory))
    boundary = find_git_root(real_path) or real_path
    data_directory = environ.get(DATA_DIRECTORY_VARIABLE, "")
    listing = list_calls(
        real_path,
        DirectoryFiles(boundary, LIMITS),
        display_path=str(directory),
        data_directory=data_directory,
        client=client,
        environ=environ,
    )
    if not both_clients or not listing.other_files:
        return listing
    files = DirectoryFiles(boundary, LIMITS)
    other = list_calls(
        real_path,
        files,
        display_path=str(directory),
        data_directory=data_directory,
        client=listing.client.other,
        environ=environ,
    )
    return merge_listings(listing, other)


def merge_listings(listing: ModuleListing, other: ModuleListing) -> ModuleListing:
    """Add the calls and problems that only the other client sees."""
    seen = {_get_call_key(call) for call in listing.calls}
    extra_calls = tuple(call for call in other.calls if _get_call_key(call) not in seen)
    problems = dict.fromkeys((*listing.problems, *other.problems))
    return replace(listing, calls=(*listing.calls, *extra_calls), problems=tuple(problems))


def _get_call_key(listed: ListedCall) -> object:
    """Identify a call independently of which client's rules were used to read it."""
    call = listed.call
    return listed.key, call.path, call.line, call.source, call.version


def _resolve_directory(path: str) -> Path:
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
