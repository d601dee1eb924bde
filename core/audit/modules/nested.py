"""Find the calls inside modules that are not installed, by downloading their packages."""

import asyncio
import dataclasses
import tempfile
from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.audit.modules.downloads import FetchedModules
from lockwarden.core.audit.modules.listing import merge_listings
from lockwarden.core.audit.modules.trees import PackageTrees, enter_subdirectories, locate_package, open_package_trees
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.reading import LIMITS, MAX_CALLS, list_package_calls
from lockwarden.core.review.modules.model.resolution import PackageLocation, Resolved, Unresolved
from lockwarden.core.review.modules.model.sources import LocalSource
from lockwarden.core.system.processes import get_temp_dir
from lockwarden.core.terraform.configuration.inputs.downloads import PackageFiles
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.workspace.files.configuration_files import DirectoryFiles

_MAX_DEPTH: Final = 16
type Resolve = Callable[[Sequence[ModuleListing], AuditOptions, Runtime], Awaitable[tuple[ModuleListing, ...]]]


class _Module(NamedTuple):
    package: PackageLocation
    revision: str
    subdirectories: tuple[str, ...]
    client: Client


type _Contents = dict[_Module, ModuleListing | Unresolved]


async def resolve_with_nested_calls(
    resolve: Resolve,
    listings: Sequence[ModuleListing],
    options: AuditOptions,
    runtime: Runtime,
    fetched: FetchedModules | None = None,
) -> tuple[ModuleListing, ...]:
    """Resolve the calls, and add the nested calls that `init` would install, one level at a time."""
    fetched = fetched or FetchedModules()
    level = await resolve(listings, options, runtime)
    if options.offline or not any(listing.not_installed for listing in level):
        return level
    results: list[list[ListedCall]] = [[] for _ in level]
    contents: _Contents = {}
    async with open_package_trees(options, runtime) as trees:
        for depth in range(_MAX_DEPTH + 1):
            modules = (_locate_module(call, listing) for listing in level for call in listing.calls)
            contents |= await _download_modules(
                (module for module in modules if isinstance(module, _Module) and module not in contents), trees, fetched
            )
            next_level = []
            for listing, calls in zip(level, results, strict=True):
                capacity = MAX_CALLS - len(calls) - len(listing.calls) if depth < _MAX_DEPTH else 0
                parents, children = _expand_calls(listing, contents, capacity)
                calls.extend(parents)
                next_level.append(replace(listing, calls=tuple(children)))
            if not any(listing.calls for listing in next_level):
                break
            level = await resolve(next_level, options, runtime)
    return tuple(replace(listing, calls=tuple(calls)) for listing, calls in zip(listings, results, strict=True))


def _locate_module(listed: ListedCall, listing: ModuleListing) -> _Module | Unresolved | None:
    """Return None if the call needs no download, or is already reported as unresolved."""
    resolution = listed.resolution
    if listed.installed is not InstalledState.NOT_INSTALLED or not isinstance(resolution, Resolved):
        return None
    package = locate_package(listed, listing)
    if isinstance(package, Unresolved):
        return package
    source = listed.call.parse_source(listing.client.default_registry)
    assert not isinstance(source, LocalSource)  # noqa: S101 - local modules are never resolved
    subdirectories = tuple(path for path in (resolution.subdirectory, source.subdirectory) if path != ".")
    return _Module(package, resolution.revision, subdirectories, listing.client)


async def _download_modules(modules: Iterable[_Module], trees: PackageTrees, fetched: FetchedModules) -> _Contents:
    """Read the modules, sharing one download between those in the same package."""
    packages: dict[tuple[PackageLocation, str], set[_Module]] = {}
    for module in modules:
        packages.setdefault((module.package, module.revision), set()).add(module)

    async def read(key: tuple[PackageLocation, str], group: set[_Module]) -> _Contents | Unresolved:
        files = fetched.packages.get(key)
        if isinstance(files, Unresolved):
            return files
        if files is None or None in files.values():
            return await trees.read(*key, partial(_read_modules, group))
        return await asyncio.to_thread(_read_fetched_modules, group, files)

    results = await asyncio.gather(*(read(key, group) for key, group in packages.items()))
    return {
        module: result if isinstance(result, Unresolved) else result[module]
        for group, result in zip(packages.values(), results, strict=True)
        for module in group
    }


def _read_fetched_modules(modules: Iterable[_Module], files: PackageFiles) -> _Contents:
    with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=get_temp_dir()) as name:
        package = Path(name).resolve()
        for path, data in files.items():
            (package / path).parent.mkdir(parents=True, exist_ok=True)
            (package / path).write_bytes(data or b"")
        return _read_modules(modules, package)


def _read_modules(modules: Iterable[_Module], package: Path) -> _Contents:
    return {module: _read_module(module, package) for module in modules}


def _read_module(module: _Module, package: Path) -> ModuleListing | Unresolved:
    try:
        directory = enter_subdirectories(package, module.subdirectories)
    except ArchiveError as error:
        return Unresolved(reason=error.message, hint=error.hint)
    listing = list_package_calls(directory, DirectoryFiles(package, LIMITS), module.client)
    if not listing.other_files:
        return listing
    return merge_listings(listing, list_package_calls(directory, DirectoryFiles(package, LIMITS), module.client.other))


def _expand_calls(
    listing: ModuleListing, contents: _Contents, capacity: int
) -> tuple[list[ListedCall], list[ListedCall]]:
    """Return the listing's calls with their download results, and at most `capacity` nested calls."""
    parents: list[ListedCall] = []
    children: list[ListedCall] = []
    for listed in listing.calls:
        module = _locate_module(listed, listing)
        content = contents[module] if isinstance(module, _Module) else module
        if content is None:
            parents.append(listed)
        elif isinstance(content, Unresolved):
            parents.append(
                replace(listed, download_failure=content.reason, is_package_unavailable=content.is_unavailable)
            )
        elif len(children) + len(content.calls) > capacity:
            reason = (
                f"the configuration exceeds the limit of {MAX_CALLS} module calls or {_MAX_DEPTH} levels of "
                "nested remote modules"
            )
            parents.append(replace(listed, download_failure=reason))
        else:
            reason = next((f"{problem.path}: {problem.message}" for problem in content.problems), "")
            parents.append(replace(listed, is_downloaded=not reason, download_failure=reason))
            children += (_nest_call(child, listed) for child in content.calls)
    return parents, children


def _nest_call(child: ListedCall, parent: ListedCall) -> ListedCall:
    """Give a nested call its parent's location, because its own file is not in the checkout."""
    call = dataclasses.replace(
        child.call, path=parent.call.path, line=parent.call.line, file="", span=None, is_indirect=True
    )
    return replace(child, key=f"{parent.key}.{child.key}", call=call, is_editable=False, directory="")
