"""Find the root modules of a run, including those without a lock file."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.git.repository import Repository
from lockwarden.core.module_audit.listing import list_modules
from lockwarden.core.modules.model.listing import ModuleListing
from lockwarden.core.modules.model.module_lock import MODULE_LOCK
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.system.walking import walked
from lockwarden.core.tfconfig.names import is_configuration, is_test
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.core.workspace.files.lock_file_reading import is_folder

MAX_FOLDERS: Final = 5_000
_CACHES: Final = frozenset({".git", ".terraform", ".terragrunt-cache"})


class NamedPaths(Struct, frozen=True, kw_only=True):
    """The path arguments of a `--modules` run, by kind."""

    lock_files: tuple[str, ...] | None
    """Lock files and directories. None if all arguments were of other kinds."""
    configurations: tuple[str, ...] = ()
    """Parent directories of the configuration file arguments."""
    module_locks: tuple[str, ...] = ()
    """Directories whose `.lockwarden/modules.hcl` was passed."""


def named_paths(paths: Iterable[str]) -> NamedPaths:
    """Sort paths by kind. A configuration file, as passed by a pre-commit hook, selects its directory."""
    lock_files: list[str] = []
    configurations: list[str] = []
    module_locks: list[str] = []
    arguments = tuple(paths)
    for path in arguments:
        directory, name = os.path.split(path)
        if is_configuration(name) and not is_folder(path):
            configurations.append(directory or ".")
        elif os.path.normpath(path).endswith(MODULE_LOCK):
            module_locks.append(os.path.normpath(path).removesuffix(MODULE_LOCK) or ".")
        else:
            lock_files.append(path)
    return NamedPaths(
        lock_files=tuple(lock_files) if lock_files or not arguments else None,
        configurations=tuple(dict.fromkeys(configurations)),
        module_locks=tuple(dict.fromkeys(module_locks)),
    )


def root_modules(
    lock_files: Iterable[str],
    folders: Iterable[str],
    tops: Iterable[str],
    environ: Mapping[str, str],
    open_repository: Callable[[Path], Repository],
) -> tuple[ModuleListing, ...]:
    """List the module calls next to `lock_files`, in `directories`, and anywhere under `search_roots`. Blocks.

    The search skips Git-ignored directories and local child modules. Directories that are missing or have no
    configuration are omitted. Raises InputError if there are too many directories.
    """
    explicit = dict.fromkeys(_folder_of(file) for file in lock_files)
    explicit |= dict.fromkeys(os.path.normpath(path) for path in folders)
    roots = {directory: _listed(directory, environ) for directory in explicit if _has_configuration(directory)}
    discovered = [path for path in _all_below(tops, open_repository) if path not in roots]
    listings = {directory: _listed(directory, environ) for directory in discovered}
    called = {
        real_path
        for directory, listing in listings.items()
        for real_path in _called(listing)
        if real_path != _place(directory)
    }
    roots |= {
        directory: listing
        for directory, listing in listings.items()
        if _place(directory) not in called | _reached(roots)
    }
    for directory, listing in listings.items():  # modules that only call each other in a cycle
        if _place(directory) not in _reached(roots):
            roots[directory] = listing
    return tuple(roots.values())


def _folder_of(lock_file: str) -> str:
    return os.path.normpath(os.path.dirname(lock_file) or ".")  # noqa: PTH120 - needs a str


def _listed(folder: str, environ: Mapping[str, str]) -> ModuleListing:
    (listing,) = list_modules([folder], environ, both_clients=True)
    return listing


def _has_configuration(folder: str) -> bool:
    try:
        return any(map(is_configuration, os.listdir(folder)))  # noqa: PTH208 - names alone
    except (OSError, ValueError):
        return False


def _place(folder: str) -> str:
    return os.path.realpath(folder)


def _called(listing: ModuleListing) -> Iterator[str]:
    for call in listing.calls:
        if call.classified.pinning is Pinning.LOCAL and call.folder:
            yield _place(call.folder)


def _reached(found: Mapping[str, ModuleListing]) -> set[str]:
    return {_place(directory) for directory in found} | {
        path for listing in found.values() for path in _called(listing)
    }


def _all_below(tops: Iterable[str], open_repository: Callable[[Path], Repository]) -> Iterator[str]:
    count = 0
    for root in tops:
        if not is_folder(root):
            continue
        for directory in _kept(list(_below(root)), root, open_repository):
            count += 1
            if count > MAX_FOLDERS:
                raise InputError(
                    f"more than {MAX_FOLDERS} configuration directories found under {root}",
                    hint="check fewer directories at a time",
                )
            yield directory


def _below(top: str) -> Iterator[tuple[str, str]]:
    """Yield each directory with its first non-test configuration file. Does not follow symlinks."""
    for directory, subdirectories, names in walked(top):
        subdirectories[:] = sorted(name for name in subdirectories if name not in _CACHES)
        first = next((name for name in sorted(names) if is_configuration(name) and not is_test(name)), "")
        if first:
            yield os.path.normpath(directory), first


def _kept(found: Sequence[tuple[str, str]], top: str, open_repository: Callable[[Path], Repository]) -> Sequence[str]:
    """Drop the directories that Git ignores."""
    repository_root = folder_with_git(Path(top))
    ignored: frozenset[Path] = frozenset()
    if repository_root is not None:
        try:
            repository = open_repository(repository_root)
            paths = [
                Path(directory) / name
                for directory, name in found
                if folder_with_git(Path(directory)) == repository_root
            ]
            ignored = repository.ignored(paths)
        except LockwardenError:
            pass  # if Git fails, check every directory
    return [directory for directory, name in found if Path(directory) / name not in ignored]
