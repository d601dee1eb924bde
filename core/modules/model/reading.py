"""Walk the module calls of a root module, its local modules and its installed modules.

Runs no programs and uses no network. Unreadable parts are reported as problems and do not stop the walk.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.read import client_of
from lockwarden.core.modules.model.calls import CallsFile, ModuleCall, calls_of
from lockwarden.core.modules.model.installed import (
    DATA_FOLDER,
    MANIFEST,
    InstalledModule,
    InstalledState,
    read_installed,
)
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.modules.model.sources import LocalSource
from lockwarden.core.tfconfig.files import ConfigurationFiles, Limits
from lockwarden.core.tfconfig.names import chosen_names, is_override, is_test
from lockwarden.core.tfconfig.reading import TESTS
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError

MAX_CALLS: Final = 10_000
"""Per configuration. Exceeding it stops the walk and reports a problem."""
MAX_PROBLEMS: Final = 1_000
_MODULES: Final = MANIFEST.partition("/")[0]
LIMITS: Final = Limits(files=50_000, bytes=64 * 1024 * 1024)


class ModuleFiles(ConfigurationFiles, Protocol):
    """Read access to a configuration and its installed modules."""

    def real(self, path: Path) -> Path:
        """Resolve a path as `init` does, normalising it before following symlinks."""

    def holds(self, path: Path) -> bool:
        """Return whether the path exists, even as a dangling symlink."""

    def read(self, path: Path) -> bytes | None:
        """Return a file's contents, or None for a directory. Raises UnreadableProblem."""


def list_calls(
    root: Path, files: ModuleFiles, *, named: str, data_folder: str = "", client: Client | None = None
) -> ModuleListing:
    """List the module calls under `root`, an absolute path without symlinks. Never raises.

    All reads go through `files`. `data_directory` overrides `.terraform`. `client` defaults to the one that wrote the
    lock file.
    """
    return _Walk(root, files, named, data_folder, client).listing()


class _Folder(Struct, frozen=True, kw_only=True):
    path: Path
    package: Path
    """The package or repository root, which local calls must not escape."""
    key: str
    above: frozenset[Path]
    """The directories of the calling modules, for cycle detection."""


class _Walk:
    def __init__(self, root: Path, files: ModuleFiles, named: str, data_folder: str, client: Client | None) -> None:
        self._root = root
        self._named = named
        self._files = files
        self._data_folder = root / (data_folder or DATA_FOLDER)
        self._problems: dict[ReadingProblem, None] = {}
        self._client = client or self._client_here()
        self._other_files = False
        self._known: dict[Path, tuple[ModuleCall, ...] | None] = {}

    def listing(self) -> ModuleListing:
        installed = self._installed()
        if self._calls(self._root) is None:
            self._problem(self._root, "no configuration files found")
        calls: list[ListedCall] = []
        pending = [_Folder(path=self._root, package=self._files.within, key="", above=frozenset())]
        while pending:
            directory = pending.pop()
            children = []
            for call in self._calls(directory.path) or ():
                if len(calls) >= MAX_CALLS:
                    self._problem(self._root, f"the configuration exceeds the limit of {MAX_CALLS} module calls")
                    return self._listed(calls)
                listed, child = self._listed_call(call, directory, installed)
                calls.append(listed)
                if child is not None and self._may_go_into(child, call):
                    children.append(child)
            pending += reversed(children)
        return self._listed(calls)

    def _listed(self, calls: list[ListedCall]) -> ModuleListing:
        problems = tuple(self._problems)[:MAX_PROBLEMS]
        return ModuleListing(
            path=self._named,
            client=self._client,
            calls=tuple(calls),
            problems=problems,
            other_files=self._other_files,
        )

    def _listed_call(
        self, call: ModuleCall, folder: _Folder, installed: Mapping[str, InstalledModule]
    ) -> tuple[ListedCall, _Folder | None]:
        """Return the listed call and its module directory, if known."""
        key = f"{folder.key}.{call.name}" if folder.key else call.name
        listed = ListedCall(
            key=key,
            call=call,
            classified=call.classified(self._client.default_registry),
            own=folder.package == self._files.within and self._data_folder not in folder.path.parents,
        )
        if call.test or not call.source:
            return listed, None
        try:
            source = call.parsed(self._client.default_registry)
        except ModuleSourceError:
            return listed, None
        ancestors = folder.above | {folder.path}
        if isinstance(source, LocalSource):
            path = self._files.real(folder.path / source.path)
            child = _Folder(path=path, package=folder.package, key=key, above=ancestors)
            return replace(listed, folder=self._shown(path)), child
        entry = installed.get(key)
        if entry is None or not entry.folder:
            return replace(listed, installed=InstalledState.NOT_INSTALLED), None
        path = self._files.real(self._root / entry.folder)
        listed = replace(listed, folder=self._shown(path), version=entry.version)
        if not entry.is_of(source):
            return replace(listed, installed=InstalledState.OTHER_SOURCE), None
        if self._is_missing(path):
            return replace(listed, installed=InstalledState.MISSING), None
        package = self._package_of(path, key, source.subdirectory)
        child = _Folder(path=path, package=package, key=key, above=ancestors)
        return replace(listed, installed=InstalledState.INSTALLED, package=str(package)), child

    def _package_of(self, place: Path, key: str, subdirectory: str) -> Path:
        """Find the root of the package that contains an installed module.

        Prefer the directory named after the module key, as `init` creates it. Stripping `subdirectory` is only a
        fallback, because it may be a glob and a registry's own subdirectory is not recorded.
        """
        modules = self._files.real(self._data_folder / _MODULES)
        package = self._files.real(modules / key)
        if package.parent == modules and place.is_relative_to(package):
            return package
        parts = tuple(part for part in subdirectory.split("/") if part)
        return place.parents[len(parts) - 1] if parts and place.parts[-len(parts) :] == parts else place

    def _may_go_into(self, below: _Folder, call: ModuleCall) -> bool:
        """Return whether the walk can enter `child`, and record a problem if not."""
        reason = ""
        if below.path in below.above:
            reason = f"module “{call.name}” creates a cycle of module calls"
        elif not below.path.is_relative_to(self._files.within):
            reason = f"module “{call.name}” is outside the repository: {self._shown(below.path)}"
        elif not below.path.is_relative_to(below.package):
            reason = f"module “{call.name}” is outside its package: {self._shown(below.path)}"
        elif self._calls(below.path) is None:
            reason = f"module “{call.name}” is missing or has no configuration files: {self._shown(below.path)}"
        if reason:
            self._add(ReadingProblem(path=call.path, line=call.line, message=reason))
        return not reason

    def _calls(self, folder: Path) -> tuple[ModuleCall, ...] | None:
        """Return a directory's calls (cached), or None if it has no configuration."""
        if folder not in self._known:
            files = list(self._read(folder, tests=folder == self._root))
            if folder == self._root:
                files += self._read(folder / TESTS, tests=True, only_tests=True)
            self._known[folder] = calls_of(file for file in files if file is not None) if files else None
        return self._known[folder]

    def _read(self, folder: Path, *, tests: bool, only_tests: bool = False) -> Iterator[CallsFile | None]:
        """Yield a directory's configuration files, with None for each unreadable one."""
        try:
            entries = self._files.folder(folder)
        except UnreadableProblem as problem:
            self._problem(folder, problem.message)
            yield None
            return
        if entries is None:
            return
        if not entries.complete:
            self._problem(folder, "the directory has too many entries to read completely")
        names, other_client_names = (
            chosen_names(entries.names, client) for client in (self._client, self._client.other)
        )
        self._other_files = self._other_files or names != other_client_names
        for name in names:
            test = is_test(name)
            if (test and not tests) or (only_tests and not test):
                continue
            try:
                body = self._files.body(entries.path / name)
            except UnreadableProblem as problem:
                self._problem(folder / name, f"cannot read the file: {problem.message}", problem.line)
                yield None
                continue
            if body is not None:
                yield CallsFile(
                    path=self._shown(folder / name),
                    file=str(folder / name),
                    body=body,
                    override=is_override(name),
                    test=test,
                )

    def _installed(self) -> Mapping[str, InstalledModule]:
        """Read `modules.json`, treating a missing file as empty."""
        path = self._data_folder / MANIFEST
        if not self._files.holds(path):
            return {}
        if self._files.within not in path.parents:
            self._problem(path, "the file is outside the repository and was not read")
            return {}
        try:
            data = self._files.read(path)
            return read_installed(data or b"")
        except UnreadableProblem as problem:
            self._problem(path, f"cannot read the file: {problem.message}")
        except BodyError as error:
            self._problem(path, f"the file {error}")
        return {}

    def _is_missing(self, place: Path) -> bool:
        try:
            return self._files.folder(place) is None
        except UnreadableProblem:
            return False  # reported when the directory is read

    def _client_here(self) -> Client:
        """Detect the client from the lock file, defaulting to OpenTofu."""
        path = self._root / LOCK_FILE_NAME
        if not self._files.holds(path):
            return Client.OPENTOFU
        try:
            return client_of((self._files.read(path) or b"").decode(errors="replace"))
        except UnreadableProblem:
            return Client.OPENTOFU

    def _problem(self, path: Path, message: str, line: int = 0) -> None:
        self._add(ReadingProblem(path=self._shown(path), line=line, message=message))

    def _add(self, problem: ReadingProblem) -> None:
        if len(self._problems) <= MAX_PROBLEMS:
            self._problems[problem] = None

    def _shown(self, path: Path) -> str:
        """Format a path relative to the directory given by the user."""
        relative = os.path.relpath(path, self._root)
        return os.path.normpath(f"{self._named}/{relative}")
