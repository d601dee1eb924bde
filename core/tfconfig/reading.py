"""Collect the provider requirements of a root module or Terragrunt unit and the modules it calls.

A file that is missing, unreadable, over a limit or outside the repository marks the result as incomplete. It is never
silently omitted.
"""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Final, TypeAlias

from msgspec.structs import replace

from lockwarden.core.tfconfig.expressions import TRUNCATED
from lockwarden.core.tfconfig.files import ConfigurationFiles, ConfigurationLimits, parse_configuration
from lockwarden.core.tfconfig.names import is_configuration, is_override, is_test, select_configuration_files
from lockwarden.core.tfconfig.requirements import (
    ChildModule,
    ConfigurationRequirements,
    Module,
    ProviderRequirement,
    SourceFile,
    build_module,
)
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.tfconfig.terragrunt import UNIT_FILE, GeneratedFile, read_terragrunt_unit
from lockwarden.core.values import Client
from lockwarden.core.values.source_redaction import redact_source

TESTS: Final = "tests"
"""The test directory. Tests may also be in the root module itself."""
_GENERATORS: Final = frozenset({"terragrunt.hcl.json", "terragrunt.stack.hcl"})
"""Terragrunt files that are not evaluated."""
_QUERY_AND_STACK_SUFFIXES: Final = (
    ".tfquery.hcl",
    ".tfcomponent.hcl",
    ".tfcomponent.json",
    ".tfstack.hcl",
    ".tfstack.json",
)
"""Files that only some client versions read."""

_MAX_CALLS: Final = 20_000

InstalledFinder: TypeAlias = Callable[[str, ChildModule], Path | None]
"""Given a module key and its call, returns the installed copy that `init` would reuse."""
ModuleCache: TypeAlias = dict[tuple[Path, Path, Client], tuple[Path, Module | None]]
"""Shares parsed child modules between the roots of one run."""
_Entries: TypeAlias = dict[str, Path | GeneratedFile]


def read_requirements(
    directory: Path,
    files: ConfigurationFiles,
    *,
    client: Client,
    limits: ConfigurationLimits,
    find_installed: InstalledFinder = lambda _key, _call: None,
    cache: ModuleCache | None = None,
) -> ConfigurationRequirements:
    """Return a root module's provider requirements under a client's rules. Never raises.

    `directory` must be an absolute path without symlinks.
    """
    return _ModuleWalker(files, client, limits, {} if cache is None else cache).walk(directory, find_installed)


class _ModuleWalker:
    """Traverses a root module and the modules it calls."""

    def __init__(
        self, files: ConfigurationFiles, client: Client, limits: ConfigurationLimits, cache: ModuleCache
    ) -> None:
        self._within = files.within
        self._base = files.within
        """Paths in messages are relative to this directory."""
        self._client = client
        self._limits = limits
        self._files = files
        self._cache = cache
        self._directories: set[Path] = set()
        self._is_certain = True
        self._is_unit = False

    def walk(self, root: Path, find_installed: InstalledFinder) -> ConfigurationRequirements:
        if self._base == Path("/"):  # There is no repository.
            self._base = root
        directory, root_module = self._read_root(root)
        if root_module is None:
            return ConfigurationRequirements()
        pending = [(directory, root_module, "", frozenset({directory}))]
        requirements: set[ProviderRequirement] = set()
        gaps: list[str] = []
        calls = 0
        while pending:
            directory, module, prefix, ancestors = pending.pop()
            requirements |= module.requirements
            paths = {
                call: Path(os.path.normpath(directory / call.source.replace("\\", "/")))
                if call.is_local
                else find_installed(prefix + call.name, call)
                for call in module.children
            }
            available = {call: path for call, path in paths.items() if path is not None}
            gaps += [self._locate_gap(directory, gap) for gap in module.list_gaps(available)]
            self._directories.update(available.values())
            calls += len(paths)
            if len(self._directories) >= self._limits.modules or calls > _MAX_CALLS:
                gaps.append(f"the configuration exceeds the limit of {self._limits.modules} modules")
                break
            for call, path in available.items():
                real_path, child = self._read_child(path)
                if child is None:
                    gaps.append(f"the module {self._format_path(path)} is missing or has no configuration files")
                elif real_path not in ancestors:
                    pending.append((real_path, child, f"{prefix}{call.name}.", ancestors | {real_path}))
        if not self._is_certain:
            requirements = {replace(requirement, is_certain=False) for requirement in requirements}
        return ConfigurationRequirements(
            requirements=frozenset(requirements),
            gaps=tuple(dict.fromkeys(gaps)),
            has_configuration=True,
            directories=frozenset(self._directories - {root}),
            has_state=root_module.has_state or self._is_unit,
            is_unit=self._is_unit,
            configures_providers=root_module.configures_providers,
        )

    def _read_root(self, root: Path) -> tuple[Path, Module | None]:
        """Return the directory that module calls are relative to, and the module that `init` sees."""
        gaps: list[str] = []
        directory, entries = self._list_entries(root, gaps)
        if not _GENERATORS.isdisjoint(entries):
            gaps.append("Terragrunt may generate more configuration files at run time")
            self._is_certain = False
        if UNIT_FILE in entries:
            directory, entries = self._apply_terragrunt(root, entries, gaps)
        gaps += [
            f"Lockwarden does not read {name}, which may require more providers"
            for name in sorted(entries)
            if name.endswith(_QUERY_AND_STACK_SUFFIXES)
        ][:1]
        names = select_configuration_files(entries, self._client)
        selected = {name: entries[name] for name in names}
        if TESTS in entries:
            _, tests = self._list_entries(directory / TESTS, gaps)
            names = select_configuration_files(tests, self._client)
            selected |= {f"{TESTS}/{name}": tests[name] for name in names if is_test(name)}
        if UNIT_FILE in entries and not selected and not gaps:
            gaps.append("this Terragrunt directory has no module `source` and no Terraform files")
        return directory, self._parse_module(selected, gaps)

    def _apply_terragrunt(self, root: Path, entries: _Entries, gaps: list[str]) -> tuple[Path, _Entries]:
        """Layer the files as Terragrunt does: the source, then the unit's own files, then generated files."""
        unit = read_terragrunt_unit(root, self._files)
        gaps += unit.gaps
        self._is_certain &= not unit.gaps
        self._directories.update(path.parent for path in unit.includes)
        directory, source_entries = root, entries
        if unit.source is not None:
            source_entries = {}
            if local := unit.source.find_local_directory(root):
                directory, source_entries = self._list_entries(local, gaps)
                self._directories.add(directory)
            if unit.source.value is None:
                gaps.append("Lockwarden cannot evaluate the Terragrunt module `source`")
            elif not source_entries:
                source = self._format_path(local) if local else redact_source(unit.source.value)
                gaps.append(f"the Terragrunt source {source} is not in the repository, so it was not read")
        self._is_unit = bool(unit.source or unit.gaps) or any(map(is_configuration, entries))
        if not self._is_unit and not unit.includes and self._has_subdirectories(entries):
            return root, entries  # A parent configuration generates files in the units that include it.
        entries = source_entries | entries
        for file in unit.generated:
            name = None if file.name is None else os.path.normpath(file.name)
            if name is None or ("/" in name and is_configuration(Path(name).name)):
                gaps.append(
                    f"the file created by the Terragrunt `generate` block at {file.path.name}:{file.line} was not read"
                )
                self._is_certain = False
            elif file.overwrites or (source_entries and name not in entries):
                entries[name] = file
        return directory, entries

    def _has_subdirectories(self, entries: _Entries) -> bool:
        paths = (path for name, path in entries.items() if isinstance(path, Path) and not name.startswith("."))
        return any(self._list_entries(path, [])[1] for path in paths)

    def _read_child(self, directory: Path) -> tuple[Path, Module | None]:
        key = self._within, directory, self._client
        if key not in self._cache:
            gaps: list[str] = []
            real_path, entries = self._list_entries(directory, gaps)
            names = select_configuration_files(entries, self._client)
            module = self._parse_module({name: entries[name] for name in names if not is_test(name)}, gaps)
            if gaps:  # Another root may be within the size limits that this one exceeded.
                self._cache = dict(self._cache)
            self._cache[key] = real_path, module
        return self._cache[key]

    def _list_entries(self, directory: Path, gaps: list[str]) -> tuple[Path, _Entries]:
        try:
            listing = self._files.list_directory(directory)
        except UnreadableProblem as problem:
            gaps.append(str(problem))
            listing = None
        if listing is None:
            return directory, {}
        if not listing.complete:
            gaps.append(
                f"the directory {directory.name} was only partly read because it has more than "
                f"{self._limits.names} entries"
            )
        return listing.path, {name: listing.path / name for name in listing.names}

    def _parse_module(self, entries: _Entries, gaps: list[str]) -> Module | None:
        """Parse a module's files, or return None if it has no configuration."""
        files: list[SourceFile | None] = []
        for name, entry in entries.items():
            try:
                files.append(self._parse_entry(name, entry))
                if isinstance(entry, GeneratedFile) and (entry.contents or "").endswith(TRUNCATED):
                    raise UnreadableProblem("Terragrunt generates part of the file at run time")
            except UnreadableProblem as problem:
                gaps.append(f"cannot read {name}: {problem}")
                self._is_certain &= not is_override(name)
        if not any(files) and not gaps:
            return None
        module = build_module(filter(None, files), self._client)
        if not gaps:
            return module
        # A file that was not read may declare the source of a provider that seems to be implied.
        requirements = frozenset(
            replace(requirement, is_certain=not requirement.is_implied) for requirement in module.requirements
        )
        return replace(module, requirements=requirements, own_gaps=(*module.own_gaps, *gaps))

    def _parse_entry(self, name: str, entry: Path | GeneratedFile) -> SourceFile | None:
        if isinstance(entry, Path):
            body, path, offset = self._files.parse_file(entry), entry, 0
        elif entry.contents is None:
            raise UnreadableProblem("the file's contents are not known until Terragrunt generates them")
        else:
            body = parse_configuration(entry.contents.encode(errors="replace"), name, outline=True)
            path, offset = entry.path, entry.line
        if body is None:
            return None
        return SourceFile(body=body, path=str(path), line_offset=offset, override=is_override(name), test=is_test(name))

    def _locate_gap(self, directory: Path, gap: str) -> str:
        return gap if directory == self._base else f"{self._format_path(directory)}: {gap}"

    def _format_path(self, directory: Path) -> str:
        return os.path.relpath(directory, self._base)
