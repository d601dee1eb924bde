"""List the module calls of a root module, its local modules and its installed modules.

Runs no programs and uses no network. Unreadable parts are reported as problems and do not stop the walk.
"""

import dataclasses
import os
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final, NamedTuple, Protocol

from msgspec.structs import replace

from lockwarden.core.review.modules.model.calls import ModuleCall, describe_call
from lockwarden.core.review.modules.model.installed import (
    MANIFEST,
    InstalledModule,
    InstalledState,
    parse_module_manifest,
)
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.model.registry_versions import is_replaced_by_init
from lockwarden.core.review.modules.model.sources import LocalSource, ModuleSource
from lockwarden.core.review.modules.model.terragrunt_calls import (
    UNSUPPORTED_FILES,
    build_unchecked_call,
    build_unit_call,
    iter_generated_calls,
)
from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.inputs.root_inputs import RootInputs
from lockwarden.core.terraform.configuration.module_tree.instances import ModuleInstance
from lockwarden.core.terraform.configuration.module_tree.module_files import Entries, ModuleDirectory, ModuleReader
from lockwarden.core.terraform.configuration.module_tree.package_calls import split_package_path
from lockwarden.core.terraform.configuration.module_tree.walker import Destination, Refusal, Visit, walk_modules
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationFiles, ConfigurationLimits
from lockwarden.core.terraform.configuration.parsing.names import DEFAULT_DATA_DIRECTORY, TERRAGRUNT_FILES, UNIT_FILE
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import Module
from lockwarden.core.terraform.configuration.terragrunt.units import UnitReader
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError

MAX_CALLS: Final = 10_000
"""Per configuration. Exceeding it stops the walk and reports a problem."""
MAX_PROBLEMS: Final = 1_000
LIMITS: Final = ConfigurationLimits(modules=MAX_CALLS + 1, calls=MAX_CALLS, files=50_000, bytes=64 * 1024 * 1024)
_MODULES: Final = MANIFEST.partition("/")[0]
_EMPTY_MODULE: Final = Module(requirements=frozenset(), children=(), own_gaps=())


class ModuleFiles(ConfigurationFiles, Protocol):
    """Read access to a configuration and its installed modules."""

    def resolve(self, path: Path) -> Path:
        """Resolve a path as `init` does, normalising it before following symlinks."""

    def exists(self, path: Path) -> bool:
        """Return whether the path exists, even as a dangling symlink."""


def list_calls(
    root: Path,
    files: ModuleFiles,
    *,
    display_path: str,
    client: Client,
    data_directory: str = "",
    environ: Mapping[str, str] | None = None,
    placement: Placement | None = None,
    skips_copy: Callable[[str], bool] = lambda _: False,
) -> ModuleListing:
    """List the module calls under `root`, an absolute path without symlinks. Never raises.

    All reads go through `files`. `data_directory` overrides `.terraform`. A module whose key passes `skips_copy`
    counts as not installed.
    """
    collector = _CallCollector(root, files, display_path, data_directory, client)
    return collector.collect_root(environ or {}, placement, skips_copy)


def list_package_calls(module: Path, files: ModuleFiles, client: Client) -> ModuleListing:
    """List the calls of a module in a downloaded package, ignoring its tests and `.terraform`. Never raises."""
    return _CallCollector(module, files, ".", "", client).collect_package()


class _CallSite(NamedTuple):
    """What is the same for every call path that leads to one `module` block."""

    listed: ListedCall
    remote_source: ModuleSource | None = None
    local_destination: Destination[None] | None = None


class _CallCollector:
    """Implements `ModuleVisitor`."""

    def __init__(self, root: Path, files: ModuleFiles, display_path: str, data_directory: str, client: Client) -> None:
        self._root = root
        self._files = files
        self._display_path = display_path
        self._data_directory = root / (data_directory or DEFAULT_DATA_DIRECTORY)
        self._client = client
        self._reader = ModuleReader(files, client, LIMITS, {}, outline=False)
        self._installed: Mapping[str, InstalledModule] = {}
        self._unit_calls: dict[ChildModule, ModuleCall] = {}
        self._includes: tuple[str, ...] = ()
        self._sites: dict[tuple[Path, Path, ChildModule], _CallSite] = {}
        self._calls: list[ListedCall] = []
        self._problems: dict[ReadingProblem, None] = {}

    def collect_root(
        self, environ: Mapping[str, str], placement: Placement | None, skips_copy: Callable[[str], bool]
    ) -> ModuleListing:
        self._installed = {key: module for key, module in self._read_manifest().items() if not skips_copy(key)}
        gaps: list[UnreadPart] = []
        path, entries = self._reader.list_entries(self._root, gaps)
        directory = self._reader.read_root(path, entries, gaps)
        is_unit = any(name in entries for name in TERRAGRUNT_FILES)
        if directory.module is None and not is_unit:
            root = self._format_path(self._root)
            self._add(ReadingProblem(path=root, message="no configuration files found", empty_directory=root))

        # A unit's source is listed as one more call of the unit's directory.
        for call in self._iter_unit_calls(entries, environ, placement):
            child = ChildModule(name=call.name, source=call.source, path=call.file, line=call.line)
            self._unit_calls[child] = dataclasses.replace(call, path=self._format_path(call.file))
        listing = self._walk(directory, RootInputs(self._root, self._files, environ))
        if directory.module is None or directory.module.remote_backend is None:
            return listing
        return replace(listing, backend_host=directory.module.remote_backend.get_host(environ))

    def collect_package(self) -> ModuleListing:
        return self._walk(self._reader.read_child(self._root), None)

    def _walk(self, directory: ModuleDirectory, inputs: RootInputs | None) -> ModuleListing:
        instance = ModuleInstance(directory, directory.module or _EMPTY_MODULE, self._reader, inputs)
        calls = (*instance.list_calls(), *self._unit_calls)
        root = Visit(instance=instance, calls=calls, package=self._files.within, tag=None)
        if exceeded := walk_modules(root, self._reader, self):
            self._report_problem(self._root, exceeded)
        return ModuleListing(
            path=self._display_path,
            client=self._client,
            calls=tuple(self._calls),
            problems=tuple(self._problems),
            other_files=self._reader.has_client_specific_files,
            includes=self._includes,
        )

    def locate(self, visit: Visit[None], call: ChildModule) -> Destination[None] | None:
        place = visit.directory, visit.package, call
        site = self._sites.get(place)
        if site is None:
            site = self._sites[place] = self._read_site(visit, call)

        # `init` installs a remote module once for each call path.
        listed, destination = replace(site.listed, key=visit.prefix + call.name), site.local_destination
        if site.remote_source is not None:
            listed, destination = self._find_installed(listed, site.remote_source)
        self._calls.append(listed)
        return destination

    def _read_site(self, visit: Visit[None], call: ChildModule) -> _CallSite:
        described = self._unit_calls.get(call) or describe_call(call, self._format_path)
        listed = ListedCall(
            key=call.name,
            call=described,
            classification=described.classify(self._client.default_registry),
            is_editable=visit.package == self._files.within and self._data_directory not in visit.directory.parents,
        )
        source = self._parse_source(described)
        if not isinstance(source, LocalSource):
            return _CallSite(listed, remote_source=source)
        path = self._files.resolve(visit.directory / source.path)
        listed = replace(listed, directory=self._format_path(path))
        return _CallSite(listed, local_destination=Destination(path, visit.package, None))

    def _parse_source(self, call: ModuleCall) -> ModuleSource | None:
        """Return None if the call is not followed. Its classification says why."""
        if call.test or not call.source:
            return None
        try:
            return call.parse_source(self._client.default_registry)
        except ModuleSourceError:
            return None

    def _find_installed(self, listed: ListedCall, source: ModuleSource) -> tuple[ListedCall, Destination[None] | None]:
        entry = self._installed.get(listed.key)
        if listed.call.is_terragrunt or entry is None or not entry.directory:
            return replace(listed, installed=InstalledState.NOT_INSTALLED), None
        path = self._files.resolve(self._root / entry.directory)
        listed = replace(listed, directory=self._format_path(path), version=entry.version)
        if isinstance(source, LocalSource) or not entry.matches_source(source):
            return replace(listed, installed=InstalledState.OTHER_SOURCE), None
        # After a bump, the old version's files differ from the new entry, but they will never run.
        # With `-var`, `init` can have another constraint than the variable's default, and keep them.
        if not listed.call.variables and is_replaced_by_init(entry.version, listed.call.version):
            return replace(listed, installed=InstalledState.NOT_INSTALLED, directory="", version=""), None
        if self._is_missing(path):
            return replace(listed, installed=InstalledState.MISSING), None

        package = self._find_package_root(path, listed.key, source.subdirectory)
        listed = replace(listed, installed=InstalledState.INSTALLED, package=str(package))
        # `modules.json` can name any directory of the machine.
        if not package.is_relative_to(self._files.within):
            package = self._files.within
        return listed, Destination(path, package, None)

    def _find_package_root(self, path: Path, key: str, subdirectory: str) -> Path:
        """Find the root of the package that contains an installed module.

        Prefer the directory named after the module key, as `init` creates it. Stripping `subdirectory` is only a
        fallback, because it may be a glob and a registry's own subdirectory is not recorded.
        """
        modules = self._files.resolve(self._data_directory / _MODULES)
        package = self._files.resolve(modules / key)
        if package.parent == modules and path.is_relative_to(package):
            return package
        parts = tuple(part for part in subdirectory.split("/") if part)
        if parts and path.parts[-len(parts) :] == parts:
            return path.parents[len(parts) - 1]
        return path

    def refuse(self, _visit: Visit[None], call: ChildModule, destination: Destination[None], refusal: Refusal) -> None:
        path = self._format_path(destination.directory)
        empty_directory = ""
        if refusal is Refusal.CYCLE:
            reason = "creates a cycle of module calls"
        elif refusal is Refusal.MISSING and self._is_in_missing_package(destination.directory):
            reason = f"is in a package that is not installed: {path}. Run `terraform get` or `tofu get` first"
        elif refusal is Refusal.MISSING:
            reason = f"is missing or has no configuration files: {path}"
            empty_directory = path
        elif destination.directory.is_relative_to(self._files.within):
            reason = f"points outside the downloaded module that calls it: {path}"
        else:
            reason = f"is outside the repository: {path}"
        located = self._calls[-1].call
        message = f"module “{call.name}” {reason}"
        self._add(
            ReadingProblem(path=located.path, line=located.line, message=message, empty_directory=empty_directory)
        )

    def _is_in_missing_package(self, directory: Path) -> bool:
        """Return whether a local call leads to `.terraform/modules/KEY/DIR`, but the call `KEY` is not installed."""
        in_package = split_package_path(directory, self._files.resolve(self._data_directory / _MODULES))
        return in_package is not None and in_package.key not in self._installed

    def finish(self, visit: Visit[None], _located: set[ChildModule]) -> None:
        for part in visit.instance.module.unread_parts:
            self._report_problem(Path(part.path), part.cause, part.line)

    def _iter_unit_calls(
        self, entries: Entries, environ: Mapping[str, str], placement: Placement | None
    ) -> Iterator[ModuleCall]:
        for name in UNSUPPORTED_FILES:
            if name in entries:
                reason = f"Lockwarden does not read {name}, so its modules were not checked"
                yield build_unchecked_call(self._root / name, reason)
        if UNIT_FILE not in entries:
            return
        unit = UnitReader(self._root, self._reader.files, placement).read()
        self._includes = tuple(map(str, unit.includes))
        if call := build_unit_call(unit, self._root, self._files.exists, environ):
            yield call
        yield from iter_generated_calls(unit)

    def _read_manifest(self) -> Mapping[str, InstalledModule]:
        """Read `modules.json`, treating a missing file as empty."""
        path = self._data_directory / MANIFEST
        if not self._files.exists(path):
            return {}
        if self._files.within not in path.parents:
            self._report_problem(path, "the list of installed modules is outside the repository and was not read")
            return {}
        try:
            data = self._files.read(path)
            return parse_module_manifest(data or b"")
        except UnreadableProblem as problem:
            self._report_problem(path, f"cannot read the list of installed modules: {problem.message}")
        except BodyError as error:
            self._report_problem(path, f"the list of installed modules {error}")
        return {}

    def _is_missing(self, path: Path) -> bool:
        try:
            return self._files.list_directory(path) is None
        except UnreadableProblem:
            return False  # It is reported when the directory is read.

    def _report_problem(self, path: Path, message: str, line: int = 0) -> None:
        self._add(ReadingProblem(path=self._format_path(path), line=line, message=message))

    def _add(self, problem: ReadingProblem) -> None:
        if len(self._problems) < MAX_PROBLEMS:
            self._problems[problem] = None

    def _format_path(self, path: Path | str) -> str:
        """Format a path relative to the directory given by the user."""
        relative = os.path.relpath(path, self._root)
        return os.path.normpath(f"{self._display_path}/{relative}")
