"""Find the root modules of a run, including those without a lock file."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.git.repository import Repository
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.module_audit.listing import list_modules
from lockwarden.core.modules.model.listing import ModuleListing
from lockwarden.core.modules.model.module_lock import MODULE_LOCK
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.terragrunt_calls import TERRAGRUNT_FILES
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.tfconfig.names import is_configuration, is_test
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE
from lockwarden.core.values import Client, ProblemCode
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.lock_files import LoadedFiles

MAX_CONFIGURATION_DIRECTORIES: Final = 5_000
_SKIPPED_DIRECTORIES: Final = frozenset({".git", ".terraform", ".terragrunt-cache"})


class PathArguments(Struct, frozen=True, kw_only=True):
    """The path arguments of a `--modules` run, by kind."""

    lock_files: tuple[str, ...] | None
    """Lock files and directories. None if all arguments were of other kinds."""
    configurations: tuple[str, ...] = ()
    """Parent directories of the configuration file arguments."""
    module_locks: tuple[str, ...] = ()
    """Directories whose `.lockwarden/modules.hcl` was passed."""


def classify_path_arguments(paths: Iterable[str]) -> PathArguments:
    """Sort paths by kind. A configuration file, as passed by a pre-commit hook, selects its directory."""
    lock_files: list[str] = []
    configurations: list[str] = []
    module_locks: list[str] = []
    arguments = tuple(paths)
    for path in arguments:
        directory, name = os.path.split(path)
        if _is_root_file(name) and not is_directory(path):
            configurations.append(directory or ".")
        elif os.path.normpath(path).endswith(MODULE_LOCK):
            module_locks.append(os.path.normpath(path).removesuffix(MODULE_LOCK) or ".")
        else:
            lock_files.append(path)
    return PathArguments(
        lock_files=tuple(lock_files) if lock_files or not arguments else None,
        configurations=tuple(dict.fromkeys(configurations)),
        module_locks=tuple(dict.fromkeys(module_locks)),
    )


def find_root_modules(
    lock_files: Iterable[str],
    directories: Iterable[str],
    search_roots: Iterable[str],
    environ: Mapping[str, str],
    open_repository: Callable[[Path], Repository],
    client: Client | None = None,
) -> tuple[ModuleListing, ...]:
    """List the module calls next to `lock_files`, in `directories`, and anywhere under `search_roots`. Blocks.

    The search skips Git-ignored directories and local child modules. Directories that are missing or have no
    configuration are omitted. Raises InputError if there are too many directories.
    """
    explicit = dict.fromkeys(_get_parent(file) for file in lock_files)
    explicit |= dict.fromkeys(os.path.normpath(path) for path in directories)
    roots = {
        directory: _list_calls(directory, environ, client) for directory in explicit if _has_configuration(directory)
    }
    discovered = [path for path in _discover_configurations(search_roots, open_repository) if path not in roots]
    listings = {directory: _list_calls(directory, environ, client) for directory in discovered}
    included = {path for listing in (*roots.values(), *listings.values()) for path in listing.includes}
    listings = {  # a parent terragrunt.hcl is evaluated in the units that include it
        directory: listing
        for directory, listing in listings.items()
        if str(Path(_resolve_path(directory), UNIT_FILE)) not in included
        or any(not call.call.is_terragrunt and "." not in call.key for call in listing.calls)
    }
    called = {
        real_path
        for directory, listing in listings.items()
        for real_path in _iter_local_children(listing)
        if real_path != _resolve_path(directory)
    }
    roots |= {
        directory: listing
        for directory, listing in listings.items()
        if _resolve_path(directory) not in called | _collect_reachable(roots)
    }
    for directory, listing in listings.items():  # modules that only call each other in a cycle
        if _resolve_path(directory) not in _collect_reachable(roots):
            roots[directory] = listing
    return tuple(roots.values())


def search_root_modules(
    paths: Sequence[str], environ: Mapping[str, str], open_repository: Callable[[Path], Repository]
) -> tuple[ModuleListing, ...]:
    """List the root modules under `paths`, by default the current directory. Blocks. Raises InputError.

    As in `check`, a directory with a provider lock file is a root module even if another one calls it.
    """
    listings: dict[str, ModuleListing] = {}
    for path in paths or (".",):
        candidates = (
            Path(directory, LOCK_FILE_NAME) for directory in _discover_configurations([path], open_repository)
        )
        lock_files = [str(file) for file in candidates if os.path.lexists(file)]
        roots = find_root_modules(lock_files, (), [path], environ, open_repository) or list_modules([path], environ)
        listings |= {listing.path: listing for listing in roots}
    return tuple(listings.values())


def allow_missing_lock_files(
    loaded: LoadedFiles, paths: PathArguments, *, recursive: bool
) -> tuple[LoadedFiles, PathArguments]:
    """Treat each directory argument that has a configuration but no provider lock file as a configuration. Blocks."""
    directories = [
        path
        for path in (() if paths.lock_files is None else paths.lock_files or (".",))
        if is_directory(path)
        and not os.path.lexists(Path(path, LOCK_FILE_NAME))
        and (any(_walk_configurations(path)) if recursive else _has_configuration(path))
    ]
    missing = {Path(directory, name) for directory in directories for name in ("", LOCK_FILE_NAME)}
    files = tuple(
        file
        for file in loaded.files
        if Path(file.path) not in missing
        or [problem.code for problem in file.problems] != [ProblemCode.LOCK_FILE_UNREADABLE]
    )
    configurations = paths.configurations if recursive else (*paths.configurations, *directories)
    return replace(loaded, files=files), replace(paths, configurations=configurations)


def _is_root_file(name: str) -> bool:
    return is_configuration(name) or name in TERRAGRUNT_FILES


def _get_parent(lock_file: str) -> str:
    return os.path.normpath(os.path.dirname(lock_file) or ".")  # noqa: PTH120 - needs a str


def _list_calls(directory: str, environ: Mapping[str, str], client: Client | None) -> ModuleListing:
    (listing,) = list_modules([directory], environ, both_clients=True, client=client)
    return listing


def _has_configuration(directory: str) -> bool:
    try:
        return any(map(_is_root_file, os.listdir(directory)))  # noqa: PTH208 - names alone
    except (OSError, ValueError):
        return False


def _resolve_path(directory: str) -> str:
    return os.path.realpath(directory)


def _iter_local_children(listing: ModuleListing) -> Iterator[str]:
    for call in listing.calls:
        if call.classification.pinning is Pinning.LOCAL and call.directory:
            yield _resolve_path(call.directory)


def _collect_reachable(roots: Mapping[str, ModuleListing]) -> set[str]:
    return {_resolve_path(directory) for directory in roots} | {
        path for listing in roots.values() for path in _iter_local_children(listing)
    }


def _discover_configurations(
    search_roots: Iterable[str], open_repository: Callable[[Path], Repository]
) -> Iterator[str]:
    count = 0
    for root in search_roots:
        if not is_directory(root):
            continue
        for directory in _exclude_ignored(list(_walk_configurations(root)), root, open_repository):
            count += 1
            if count > MAX_CONFIGURATION_DIRECTORIES:
                raise InputError(
                    f"more than {MAX_CONFIGURATION_DIRECTORIES} configuration directories found under {root}",
                    hint="check fewer directories at a time",
                )
            yield directory


def _walk_configurations(root: str) -> Iterator[tuple[str, str]]:
    """Yield each directory with its first non-test configuration file. Does not follow symlinks."""
    for directory, subdirectories, names in walk_directory(root):
        subdirectories[:] = sorted(name for name in subdirectories if name not in _SKIPPED_DIRECTORIES)
        first = next((name for name in sorted(names) if _is_root_file(name) and not is_test(name)), "")
        if first:
            yield os.path.normpath(directory), first


def _exclude_ignored(
    candidates: Sequence[tuple[str, str]], root: str, open_repository: Callable[[Path], Repository]
) -> Sequence[str]:
    """Drop the directories that Git ignores."""
    repository_root = find_git_root(Path(root))
    ignored: frozenset[Path] = frozenset()
    if repository_root is not None:
        try:
            repository = open_repository(repository_root)
            paths = [
                Path(directory) / name
                for directory, name in candidates
                if find_git_root(Path(directory)) == repository_root
            ]
            ignored = repository.filter_ignored(paths)
        except LockwardenError:
            pass  # if Git fails, check every directory
    return [directory for directory, name in candidates if Path(directory) / name not in ignored]
