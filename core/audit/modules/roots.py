"""Select the roots whose module calls a run checks. The repository model says which directories are roots."""

import os
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.modules.listing import list_modules
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.terraform.configuration.parsing.names import TERRAGRUNT_FILES, UNIT_FILE, is_configuration
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles
from lockwarden.core.workspace.discovery.search_boundary import SearchBoundary
from lockwarden.core.workspace.discovery.unlocked_roots import find_ignored
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.layout.roots import RepositoryModel

MAX_CONFIGURATION_DIRECTORIES: Final = 5_000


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
    finder: ContextFinder,
    is_selected: Callable[[Path], bool] = lambda _: True,
) -> tuple[ModuleListing, ...]:
    """List the module calls of the roots that use `lock_files`, of `directories` and of the roots under `search_roots`.

    Directories that are missing or have no configuration are omitted, and the search skips those that Git ignores.
    Blocks. Raises InputError if there are too many directories.
    """
    model = finder.get_model()
    candidates: list[str] = []
    for lock_file in map(Path, lock_files):
        candidates += (model.format_path(lock_file.parent, root) for root in model.find_use(lock_file).roots)
        candidates.append(os.path.normpath(lock_file.parent))
    named = [os.path.normpath(directory) for directory in directories]
    candidates += named
    for top in filter(is_directory, search_roots):
        candidates += _search_configurations(Path(top), model, finder)
    # A tested module's calls are checked through its callers, which may supply their versions.
    is_called = {
        directory: model.is_called(model.files.resolve(Path(directory)))
        for directory in dict.fromkeys(candidates)
        if _has_configuration(directory) and is_selected(Path(directory))
    }

    # 1. List the roots. A directory that the user names is a root, even if another configuration also calls it.
    listings = _Listings(finder)
    for directory, has_caller in is_called.items():
        if not has_caller or directory in named:
            listings.add(directory)

    # 2. No module call may escape the check. List the other directories too if no root led to them, for example because
    #    their caller is outside the searched paths. Callers go first, since they have more directories to read.
    others = [directory for directory in is_called if is_called[directory]]
    others.sort(key=lambda directory: -len(model.inspect(Path(directory)).directories))
    for directory in others:
        listings.add_unless_covered(directory)
    return tuple(listings.by_directory.values())


def search_root_modules(paths: Sequence[str], finder: ContextFinder) -> tuple[ModuleListing, ...]:
    """List the root modules under `paths`, by default the current directory. Blocks. Raises InputError."""
    listings: dict[str, ModuleListing] = {}
    for path in paths or (".",):
        roots = find_root_modules((), (), [path], finder) or list_modules([path], finder)
        listings |= {listing.path: listing for listing in roots}
    return tuple(listings.values())


def allow_missing_lock_files(
    loaded: LoadedFiles, paths: PathArguments, finder: ContextFinder, *, recursive: bool
) -> tuple[LoadedFiles, PathArguments]:
    """Treat each directory argument that has a configuration but no provider lock file as a configuration. Blocks."""
    model = finder.get_model()
    directories = [
        path
        for path in (() if paths.lock_files is None else paths.lock_files or (".",))
        if is_directory(path)
        and not os.path.lexists(Path(path, LOCK_FILE_NAME))
        and (model.list_directories(Path(path)) if recursive else _has_configuration(path))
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


class _Listings:
    """The listed roots, and the other files that listing them has read."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self.by_directory: dict[str, ModuleListing] = {}
        self._covered_directories: set[str] = set()
        self._included_files: set[str] = set()

    def add(self, directory: str) -> None:
        self._record(directory, self._list_calls(directory))

    def add_unless_covered(self, directory: str) -> None:
        real_path = os.path.realpath(directory)
        if real_path in self._covered_directories:
            return
        listing = self._list_calls(directory)
        # A parent `terragrunt.hcl` is evaluated in the units that include it, but `module` blocks next to it are not.
        is_parent = str(Path(real_path, UNIT_FILE)) in self._included_files
        has_module_blocks = any(not listed.call.is_terragrunt and "." not in listed.key for listed in listing.calls)
        if has_module_blocks or not is_parent:
            self._record(directory, listing)

    def _list_calls(self, directory: str) -> ModuleListing:
        (listing,) = list_modules([directory], self._finder, both_clients=True)
        return listing

    def _record(self, directory: str, listing: ModuleListing) -> None:
        self.by_directory[directory] = listing
        self._covered_directories.add(os.path.realpath(directory))
        self._included_files.update(listing.includes)
        local = {listed.directory for listed in listing.calls if listed.classification.pinning is Pinning.LOCAL}
        self._covered_directories.update(map(os.path.realpath, filter(None, local)))


def _search_configurations(top: Path, model: RepositoryModel, finder: ContextFinder) -> list[str]:
    """Return the directories under `top` that have a configuration which Git does not ignore."""
    directories = model.list_directories(top)
    if len(directories) > MAX_CONFIGURATION_DIRECTORIES:
        raise InputError(
            f"more than {MAX_CONFIGURATION_DIRECTORIES} configuration directories found under {top}",
            hint="check fewer directories at a time",
        )
    ignored = set(find_ignored((directory.file for directory in directories.values()), finder))
    boundary = SearchBoundary([top], finder)
    ignored.update(directory.file for directory in directories.values() if boundary.excludes(directory.file))
    return [model.format_path(top, path) for path, directory in directories.items() if directory.file not in ignored]


def _is_root_file(name: str) -> bool:
    return is_configuration(name) or name in TERRAGRUNT_FILES


def _has_configuration(directory: str) -> bool:
    return bool(list_root_files(directory))


def list_root_files(directory: str) -> list[str]:
    """Return the names of the directory's configuration files."""
    try:
        return list(filter(_is_root_file, os.listdir(directory)))  # noqa: PTH208 - names alone
    except OSError, ValueError:
        return []
