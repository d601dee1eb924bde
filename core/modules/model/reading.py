"""Walk the module calls of a root module, its local modules and its installed modules.

Runs no programs and uses no network. Unreadable parts are reported as problems and do not stop the walk.
"""

import dataclasses
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.read import detect_lock_file_client
from lockwarden.core.modules.model.calls import CallsFile, ModuleCall, evaluate_call, extract_module_calls
from lockwarden.core.modules.model.installed import (
    DEFAULT_DATA_DIRECTORY,
    MANIFEST,
    InstalledModule,
    InstalledState,
    parse_module_manifest,
)
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.modules.model.sources import LocalSource
from lockwarden.core.modules.model.terragrunt_calls import (
    TERRAGRUNT_FILES,
    UNSUPPORTED_FILES,
    build_unchecked_call,
    build_unit_call,
    iter_generated_calls,
)
from lockwarden.core.tfconfig.constants import ConstantScope, Inputs
from lockwarden.core.tfconfig.files import ConfigurationFiles, ConfigurationLimits
from lockwarden.core.tfconfig.hosts import find_remote_backend
from lockwarden.core.tfconfig.names import is_override, is_test, select_configuration_files
from lockwarden.core.tfconfig.reading import TESTS
from lockwarden.core.tfconfig.root_inputs import RootInputs
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE, read_terragrunt_unit
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError

MAX_CALLS: Final = 10_000
"""Per configuration. Exceeding it stops the walk and reports a problem."""
MAX_PROBLEMS: Final = 1_000
_MODULES: Final = MANIFEST.partition("/")[0]
LIMITS: Final = ConfigurationLimits(files=50_000, bytes=64 * 1024 * 1024)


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
    data_directory: str = "",
    client: Client | None = None,
    environ: Mapping[str, str] | None = None,
) -> ModuleListing:
    """List the module calls under `root`, an absolute path without symlinks. Never raises.

    All reads go through `files`. `data_directory` overrides `.terraform`. `client` defaults to the one that wrote the
    lock file.
    """
    return _ModuleWalker(root, files, display_path, data_directory, client, environ or {}).walk()


def list_package_calls(module: Path, files: ModuleFiles, client: Client) -> ModuleListing:
    """List the calls of a module in a downloaded package, ignoring its tests and `.terraform`. Never raises."""
    return _ModuleWalker(module, files, ".", "", client, {}, is_root=False).walk()


class _ModuleDirectory(Struct, frozen=True, kw_only=True):
    path: Path
    package: Path
    """The package or repository root, which local calls must not escape."""
    key: str
    ancestors: frozenset[Path]
    """The directories of the calling modules, for cycle detection."""
    inputs: Inputs | None = None


class _ModuleWalker:
    def __init__(
        self,
        root: Path,
        files: ModuleFiles,
        display_path: str,
        data_directory: str,
        client: Client | None,
        environ: Mapping[str, str],
        *,
        is_root: bool = True,
    ) -> None:
        self._is_root = is_root
        self._environ = environ
        self._root = root
        self._display_path = display_path
        self._files = files
        self._data_directory = root / (data_directory or DEFAULT_DATA_DIRECTORY)
        self._problems: dict[ReadingProblem, None] = {}
        self._installed = self._read_manifest() if is_root else {}
        self._client = client or self._detect_client()
        self._other_files = False
        self._calls_by_directory: dict[Path, tuple[ModuleCall, ...] | None] = {}
        self._files_by_directory: dict[Path, list[CallsFile]] = {}
        self._includes: tuple[str, ...] = ()

    def walk(self) -> ModuleListing:
        inputs: Inputs | None = RootInputs(self._root, self._files, self._environ) if self._is_root else None
        if self._load_calls(self._root) is None and self._is_root:
            self._report_problem(self._root, "no configuration files found")
        calls: list[ListedCall] = []
        pending = [
            _ModuleDirectory(path=self._root, package=self._files.within, key="", ancestors=frozenset(), inputs=inputs)
        ]
        while pending:
            directory = pending.pop()
            children = []
            scope = ConstantScope(self._files_by_directory[directory.path], self._client, directory.inputs)
            for call in self._load_calls(directory.path) or ():
                if len(calls) >= MAX_CALLS:
                    self._report_problem(self._root, f"the configuration exceeds the limit of {MAX_CALLS} module calls")
                    return self._build_listing(calls)
                listed, child = self._inspect_call(call if call.test else evaluate_call(call, scope), directory)
                calls.append(listed)
                if child is not None and self._check_child(child, call):
                    inputs = None if call.is_terragrunt else scope.bind_arguments(call.arguments)
                    children.append(replace(child, inputs=inputs))
            pending += reversed(children)
        return self._build_listing(calls)

    def _build_listing(self, calls: list[ListedCall]) -> ModuleListing:
        problems = tuple(self._problems)[:MAX_PROBLEMS]
        files = sorted(self._files_by_directory[self._root], key=lambda file: file.override)
        backend = find_remote_backend(block.body for file in files for block in file.body.get_blocks("terraform"))
        return ModuleListing(
            path=self._display_path,
            client=self._client,
            calls=tuple(calls),
            problems=problems,
            other_files=self._other_files,
            includes=self._includes,
            backend_host="" if backend is None else backend.get_host(self._environ),
        )

    def _inspect_call(
        self, call: ModuleCall, directory: _ModuleDirectory
    ) -> tuple[ListedCall, _ModuleDirectory | None]:
        """Return the listed call and its module directory, if known."""
        key = f"{directory.key}.{call.name}" if directory.key else call.name
        listed = ListedCall(
            key=key,
            call=call,
            classification=call.classify(self._client.default_registry),
            is_editable=directory.package == self._files.within and self._data_directory not in directory.path.parents,
        )
        if call.test or not call.source:
            return listed, None
        try:
            source = call.parse_source(self._client.default_registry)
        except ModuleSourceError:
            return listed, None
        ancestors = directory.ancestors | {directory.path}
        if isinstance(source, LocalSource):
            path = self._files.resolve(directory.path / source.path)
            child = _ModuleDirectory(path=path, package=directory.package, key=key, ancestors=ancestors)
            return replace(listed, directory=self._format_path(path)), child
        entry = None if call.is_terragrunt else self._installed.get(key)
        if entry is None or not entry.directory:
            return replace(listed, installed=InstalledState.NOT_INSTALLED), None
        path = self._files.resolve(self._root / entry.directory)
        listed = replace(listed, directory=self._format_path(path), version=entry.version)
        if not entry.matches_source(source):
            return replace(listed, installed=InstalledState.OTHER_SOURCE), None
        if self._is_missing(path):
            return replace(listed, installed=InstalledState.MISSING), None
        package = self._find_package_root(path, key, source.subdirectory)
        child = _ModuleDirectory(path=path, package=package, key=key, ancestors=ancestors)
        return replace(listed, installed=InstalledState.INSTALLED, package=str(package)), child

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
        return path.parents[len(parts) - 1] if parts and path.parts[-len(parts) :] == parts else path

    def _check_child(self, child: _ModuleDirectory, call: ModuleCall) -> bool:
        """Return whether the walk can enter `child`, and record a problem if not."""
        reason = ""
        if child.path in child.ancestors:
            reason = f"module “{call.name}” creates a cycle of module calls"
        elif not child.path.is_relative_to(self._files.within):
            reason = f"module “{call.name}” is outside the repository: {self._format_path(child.path)}"
        elif not child.path.is_relative_to(child.package):
            reason = (
                f"module “{call.name}” points outside the downloaded module that calls it: "
                f"{self._format_path(child.path)}"
            )
        elif self._load_calls(child.path) is None:
            reason = f"module “{call.name}” is missing or has no configuration files: {self._format_path(child.path)}"
        if reason:
            self._add(ReadingProblem(path=call.path, line=call.line, message=reason))
        return not reason

    def _load_calls(self, directory: Path) -> tuple[ModuleCall, ...] | None:
        """Return a directory's calls (cached), or None if it has no configuration."""
        if directory not in self._calls_by_directory:
            is_root = self._is_root and directory == self._root
            files = list(self._read_files(directory, tests=is_root))
            if is_root:
                files += self._read_files(directory / TESTS, tests=True, only_tests=True)
            self._files_by_directory[directory] = [file for file in files if file is not None]
            calls = extract_module_calls(self._files_by_directory[directory])
            is_unit = is_root and any(self._files.exists(directory / name) for name in TERRAGRUNT_FILES)
            if is_unit:
                calls += tuple(
                    dataclasses.replace(call, path=self._format_path(Path(call.file)))
                    for call in self._read_unit_calls()
                )
            self._calls_by_directory[directory] = calls if files or is_unit else None
        return self._calls_by_directory[directory]

    def _read_unit_calls(self) -> Iterator[ModuleCall]:
        for name in UNSUPPORTED_FILES:
            if self._files.exists(self._root / name):
                yield build_unchecked_call(
                    self._root / name, f"Lockwarden does not read {name}, so its modules were not checked"
                )
        if self._files.exists(self._root / UNIT_FILE):
            unit = read_terragrunt_unit(self._root, self._files)
            self._includes = tuple(map(str, unit.includes))
            if call := build_unit_call(unit, self._root, self._files.exists, self._environ):
                yield call
            yield from iter_generated_calls(unit)

    def _read_files(self, directory: Path, *, tests: bool, only_tests: bool = False) -> Iterator[CallsFile | None]:
        """Yield a directory's configuration files, with None for each unreadable one."""
        try:
            entries = self._files.list_directory(directory)
        except UnreadableProblem as problem:
            self._report_problem(directory, problem.message)
            yield None
            return
        if entries is None:
            return
        if not entries.complete:
            self._report_problem(
                directory, "the directory has too many entries to read, so some module calls may be missing"
            )
        names, other_client_names = (
            select_configuration_files(entries.names, client) for client in (self._client, self._client.other)
        )
        self._other_files = self._other_files or names != other_client_names
        for name in names:
            test = is_test(name)
            if (test and not tests) or (only_tests and not test):
                continue
            try:
                body = self._files.parse_file(entries.path / name)
            except UnreadableProblem as problem:
                self._report_problem(
                    directory / name, f"cannot read this configuration file: {problem.message}", problem.line
                )
                yield None
                continue
            if body is not None:
                yield CallsFile(
                    path=self._format_path(directory / name),
                    file=str(directory / name),
                    body=body,
                    override=is_override(name),
                    test=test,
                )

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
            return False  # reported when the directory is read

    def _detect_client(self) -> Client:
        """Detect the client from the lock file, or else from the installed modules, defaulting to OpenTofu."""
        path = self._root / LOCK_FILE_NAME
        if not self._files.exists(path):
            hosts = {module.source.partition("/")[0] for module in self._installed.values()}
            return next(
                (client for client in (Client.OPENTOFU, Client.TERRAFORM) if client.default_registry in hosts),
                Client.OPENTOFU,
            )
        try:
            return detect_lock_file_client((self._files.read(path) or b"").decode(errors="replace"))
        except UnreadableProblem:
            return Client.OPENTOFU

    def _report_problem(self, path: Path, message: str, line: int = 0) -> None:
        self._add(ReadingProblem(path=self._format_path(path), line=line, message=message))

    def _add(self, problem: ReadingProblem) -> None:
        if len(self._problems) <= MAX_PROBLEMS:
            self._problems[problem] = None

    def _format_path(self, path: Path) -> str:
        """Format a path relative to the directory given by the user."""
        relative = os.path.relpath(path, self._root)
        return os.path.normpath(f"{self._display_path}/{relative}")
