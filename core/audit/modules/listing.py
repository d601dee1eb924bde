"""List the module calls of the configurations named on the command line."""

import os
from collections.abc import Iterable
from functools import partial, reduce
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.lock_store import has_older_module_lock
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.reading import LIMITS, list_calls
from lockwarden.core.values import Client
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.configuration_files import DirectoryFiles

DATA_DIRECTORY_VARIABLE: Final = "TF_DATA_DIR"


def list_modules(
    paths: Iterable[str], finder: ContextFinder, *, both_clients: bool = False
) -> tuple[ModuleListing, ...]:
    """List the module calls in each directory (or a file's parent), by default the current one. Blocks.

    `both_clients` includes calls made by either Terraform or OpenTofu, because a change can alter which one the lock
    file indicates. Reads nothing outside the repository. Raises InputError if a path does not exist.
    """
    unique_paths = dict.fromkeys(paths or (".",))
    return tuple(_list_root_module(path, finder, both_clients=both_clients) for path in unique_paths)


def _list_root_module(path: str, finder: ContextFinder, *, both_clients: bool) -> ModuleListing:
    model = finder.get_model()
    directory = _resolve_directory(path)
    real_path = model.files.resolve(directory)
    boundary = model.files.find_repository(real_path) or real_path

    def list_for(client: Client) -> ModuleListing:
        copies = (
            list_calls(
                real_path,
                DirectoryFiles(boundary, LIMITS, model.files.get_ignore_test(real_path)),
                display_path=str(directory),
                data_directory=finder.environ.get(DATA_DIRECTORY_VARIABLE, ""),
                client=client,
                environ=finder.environ,
                placement=placement,
                skips_copy=partial(model.downloads.skips_copy, real_path),
            )
            for placement in model.list_placements(real_path)
        )
        return reduce(merge_listings, copies)

    listing = list_for(_choose_client(real_path, finder))
    if both_clients and listing.other_files:
        return merge_listings(listing, list_for(listing.client.other))
    return listing


def _choose_client(directory: Path, finder: ContextFinder) -> Client:
    model = finder.get_model()
    if client := model.find_client(directory, finder.second_reader):
        return client

    # A guess must not move the entries of an older module lock to another registry, which may resolve them differently.
    if has_older_module_lock(model.files.find_repository(directory) or directory):
        return Client.OPENTOFU
    return model.choose_client(directory)


def merge_listings(listing: ModuleListing, other: ModuleListing) -> ModuleListing:
    """Add the calls and problems that only another reading of the root has."""
    seen = {_get_call_key(call) for call in listing.calls}
    extra_calls = tuple(call for call in other.calls if _get_call_key(call) not in seen)

    # Terraform finds nothing in a directory of `.tofu` files. That is no error if OpenTofu's reading has listed the
    # calls there. If only Terraform calls the directory, they would go unchecked.
    visited = {os.path.normpath(listing.path), *(call.directory for call in listing.calls if call.directory)}
    extra_problems = (problem for problem in other.problems if problem.empty_directory not in visited)
    problems = dict.fromkeys((*listing.problems, *extra_problems))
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
    except OSError, ValueError:
        pass  # reported below
    raise InputError(
        f"directory “{path[:200]}” not found", hint="pass the directory that contains the root module's .tf files"
    )
