"""Collect the provider requirements of a root module or Terragrunt unit and the modules it calls.

A file that is missing, unreadable, over a limit or outside the repository marks the result as incomplete. It is never
silently omitted.
"""

import os
import re
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from msgspec.structs import replace

from lockwarden.core.tfconfig.constants import Inputs
from lockwarden.core.tfconfig.downloads import (
    CallFailure,
    DownloadedModules,
    FilesWithDownloads,
    RemoteCall,
    UnreadCause,
    find_package,
)
from lockwarden.core.tfconfig.files import ConfigurationFiles, ConfigurationLimits
from lockwarden.core.tfconfig.hosts import is_on_generic_host
from lockwarden.core.tfconfig.instances import ModuleInstance
from lockwarden.core.tfconfig.module_files import Entries, ModuleReader
from lockwarden.core.tfconfig.names import (
    STACK_SUFFIXES,
    is_configuration,
    is_test,
    select_configuration_files,
)
from lockwarden.core.tfconfig.requirements import (
    ChildModule,
    ConfigurationRequirements,
    InvalidFile,
    InvalidRequirement,
    Module,
    ProviderRequirement,
    RemovedBlock,
    UnreadCall,
)
from lockwarden.core.tfconfig.root_inputs import RootInputs
from lockwarden.core.tfconfig.syntax import UnreadableProblem
from lockwarden.core.tfconfig.terragrunt import (
    STACK_FILE,
    UNIT_FILE,
    TerragruntSource,
    identify_client,
    list_possible_sources,
    list_stack_sources,
    read_terragrunt_unit,
)
from lockwarden.core.values import Client
from lockwarden.core.values.source_redaction import redact_source

TESTS: Final = "tests"
"""The test directory. Tests may also be in the root module itself."""
_JSON_UNIT_FILE: Final = "terragrunt.hcl.json"
_UNREAD_SUFFIXES: Final = (".tfquery.hcl", ".tfcomponent.json", ".tfstack.json")
"""Files that only some client versions read."""

_MAX_CALLS: Final = 20_000
_COMPUTED_SOURCE: Final = CallFailure(cause=UnreadCause.COMPUTED, reason="the `source` is known only at run time")
_COMPUTED_VERSION: Final = CallFailure(cause=UnreadCause.COMPUTED, reason="the `version` is known only at run time")


class InstalledCopy(NamedTuple):
    directory: Path
    is_immutable: bool
    """Whether the call names a commit ID or a digest, so that every `init` gets the same files."""
    is_floating: bool
    """Whether the call follows the latest content, as a version range or a branch does."""


InstalledFinder: TypeAlias = Callable[[str, ChildModule], InstalledCopy | None]
"""Given a module key and its call, returns the installed copy that `init` would reuse."""


class _ParsedDirectory(NamedTuple):
    path: Path
    """The directory that the module's local calls are relative to."""
    module: Module | None
    entries: Entries


ModuleCache: TypeAlias = dict[tuple[Path, Path, Client], _ParsedDirectory]
"""Shares parsed child modules between the roots of one run."""


def read_requirements(
    directory: Path,
    files: ConfigurationFiles,
    *,
    client: Client,
    limits: ConfigurationLimits,
    find_installed: InstalledFinder = lambda _key, _call: None,
    cache: ModuleCache | None = None,
    downloads: DownloadedModules | None = None,
    environ: Mapping[str, str] | None = None,
) -> ConfigurationRequirements:
    """Return a root module's provider requirements under a client's rules. Never raises.

    `directory` must be an absolute path without symlinks.
    """
    downloads = downloads or DownloadedModules()
    reader = ModuleReader(FilesWithDownloads(files, downloads, limits), client, limits)
    cache = {} if cache is None else cache
    return _ModuleWalker(directory, reader, downloads, find_installed, cache, environ or {}).walk()


class _Caller(NamedTuple):
    """A call to a remote module, located in the checkout."""

    call: RemoteCall
    path: str
    line: int
    origin: str
    """Identifies the outermost remote call that leads here, which is the one that a change can edit."""


class _Visit(NamedTuple):
    directory: Path
    instance: ModuleInstance
    prefix: str
    """The start of its children's keys in `modules.json`."""
    ancestors: frozenset[Path]
    caller: _Caller | None
    """The call that leads into the installed or downloaded package that contains this module, if any."""


class _ModuleWalker:
    """Traverses a root module and the modules it calls."""

    def __init__(
        self,
        root: Path,
        reader: ModuleReader,
        downloads: DownloadedModules,
        find_installed: InstalledFinder,
        cache: ModuleCache,
        environ: Mapping[str, str],
    ) -> None:
        self._environ = environ
        self._root = root
        self._reader = reader
        self._downloads = downloads
        self._find_installed = find_installed
        self._cache = cache
        has_repository = reader.files.within != Path("/")
        self._base = reader.files.within if has_repository else root
        """Paths in messages are relative to this directory."""
        self._directories: set[Path] = set()
        self._unread_calls: list[UnreadCall] = []
        self._floating_copies: list[RemoteCall] = []
        self._source_caller: _Caller | None = None
        self._result = ConfigurationRequirements(has_configuration=True)

    def walk(self) -> ConfigurationRequirements:
        directory, root_module, entries = self._read_root()
        if root_module is None:
            return ConfigurationRequirements()
        if root_module.remote_backend is not None:
            self._result = replace(self._result, backend_host=root_module.remote_backend.get_host(self._environ))
        root = self._instantiate(root_module, entries, RootInputs(self._root, self._reader.files, self._environ))
        pending = [_Visit(directory, root, "", frozenset({directory}), self._source_caller)]
        requirements: set[ProviderRequirement] = set()
        invalid_files: list[InvalidFile] = []
        invalid_requirements: list[InvalidRequirement] = []
        removed_blocks: list[RemovedBlock] = []
        gaps: list[str] = []
        calls = 0
        while pending:
            visit = pending.pop()
            module = visit.instance.module
            in_module = (replace(item, module_key=visit.prefix) for item in module.requirements)
            requirements.update(_locate_in_checkout(item, visit.caller) for item in in_module)
            invalid_requirements += (_locate_invalid(item, visit.caller) for item in module.invalid_requirements)
            invalid_files += module.invalid_files
            removed_blocks += (_locate_removed_block(block, visit.caller) for block in module.removed_blocks)
            available = self._locate_children(visit, gaps)
            self._directories.update(path for path, _ in available.values())
            calls += len(module.children)
            if len(self._directories) >= self._reader.limits.modules or calls > _MAX_CALLS:
                gaps.append(f"the configuration exceeds the limit of {self._reader.limits.modules} modules")
                break
            for call, (path, caller) in available.items():
                real_path, child, entries = self._read_child(path)
                if child is None:
                    gaps.append(f"the module {self._describe(path, caller)} is missing or has no configuration files")
                    self._record_partly_read(caller, f"its child module “{call.name}” is missing or in a Git submodule")
                elif real_path not in visit.ancestors:
                    prefix = f"{visit.prefix}{call.name}."
                    instance = self._instantiate(child, entries, visit.instance.bind_arguments(call))
                    pending.append(_Visit(real_path, instance, prefix, visit.ancestors | {real_path}, caller))
        if not self._reader.is_certain:
            requirements = {replace(requirement, is_certain=False) for requirement in requirements}
        return replace(
            self._result,
            requirements=frozenset(requirements),
            gaps=tuple(dict.fromkeys(gaps)),
            directories=frozenset(self._directories - {self._root}),
            has_state=self._result.has_state or self._result.is_unit or root_module.has_backend,
            has_backend=root_module.has_backend and directory == self._root,
            configures_providers=root_module.configures_providers,
            unread_calls=tuple(dict.fromkeys(self._unread_calls)),
            invalid_files=tuple(dict.fromkeys(invalid_files)),
            invalid_requirements=tuple(dict.fromkeys(invalid_requirements)),
            removed_blocks=tuple(dict.fromkeys(removed_blocks)),
            floating_copies=tuple(dict.fromkeys(self._floating_copies)),
        )

    def _instantiate(self, module: Module, entries: Entries, inputs: Inputs) -> ModuleInstance:
        return ModuleInstance(module, partial(self._reader.parse_in_full, entries), self._reader.client, inputs)

    def _locate_children(self, visit: _Visit, gaps: list[str]) -> dict[ChildModule, tuple[Path, _Caller | None]]:
        available: dict[ChildModule, tuple[Path, _Caller | None]] = {}
        reasons = []
        module = replace(visit.instance.module, children=visit.instance.list_children())
        for child in module.children:
            if child.is_local:
                path = Path(os.path.normpath(visit.directory / child.source.replace("\\", "/")))
                # A downloaded module must not make us read the user's files. The clients reject such a call too.
                if find_package(path) == find_package(visit.directory):
                    available[child] = path, visit.caller
                else:
                    reasons.append(f"the source {child.source} is outside the module's package")
            else:
                caller = self._build_caller(child, visit)
                installed = self._use_installed(visit.prefix + child.name, child, caller.call)
                if directory := installed or self._find_downloaded(caller):
                    available[child] = directory, caller
        if find_package(visit.directory) is not None and (problems := (*reasons, *module.own_gaps)) and visit.prefix:
            self._record_partly_read(visit.caller, problems[0])
        for reason in (*reasons, *module.list_gaps(available)):
            is_top = visit.directory == self._base
            gaps.append(reason if is_top else f"{self._describe(visit.directory, visit.caller)}: {reason}")
        return available

    def _use_installed(self, key: str, child: ChildModule, call: RemoteCall) -> Path | None:
        """Return the directory of an installed module, unless a download is to replace it."""
        copy = self._find_installed(key, child)
        if copy is None:
            return None
        # If the download fails, the installed copy is still better than nothing.
        if self._downloads.replace_installed and not copy.is_immutable and call not in self._downloads.failures:
            return None
        if copy.is_floating:
            self._floating_copies.append(call)
        return copy.directory

    def _find_downloaded(self, caller: _Caller) -> Path | None:
        """Return the directory of a downloaded module, or else record why the call was not read."""
        call = caller.call
        if directory := self._downloads.directories.get(call):
            return directory
        failure = self._downloads.failures.get(call)
        if not call.source:
            failure = _COMPUTED_SOURCE
        elif call.version is None:
            failure = _COMPUTED_VERSION
        self._record_unread(caller, failure)
        return None

    def _record_partly_read(self, caller: _Caller | None, reason: str) -> None:
        """A change to a call is unchecked if any part of its downloaded module cannot be read."""
        if caller is not None and caller.call in self._downloads.directories:
            self._record_unread(caller, CallFailure(cause=UnreadCause.UNSUPPORTED, reason=reason))

    def _record_unread(self, caller: _Caller, failure: CallFailure | None) -> None:
        self._unread_calls.append(
            UnreadCall(call=caller.call, path=caller.path, line=caller.line, origin=caller.origin, failure=failure)
        )

    def _build_caller(self, child: ChildModule, visit: _Visit) -> _Caller:
        call = RemoteCall(source=child.source, version=child.version, client=self._reader.client)
        if is_on_generic_host(child.source):
            call = replace(call, backend_host=self._result.backend_host)
        # A Terragrunt unit adds its own files to a downloaded source, and their calls are in the checkout.
        is_in_unit = not visit.prefix and find_package(Path(child.path)) is None
        if visit.caller is None or is_in_unit:
            return _Caller(call, child.path, child.line, self._identify(call, child.definitions))
        return visit.caller._replace(call=call)

    def _identify(self, call: RemoteCall, definitions: str) -> str:
        """Name a call in the same way in the working tree and in a commit, whose absolute paths differ."""
        identity = f"{call.source}\n{call.version}\n{call.backend_host}\n{definitions}"
        return re.sub(rf"(?<![\w./-]){re.escape(str(self._base))}(?![\w.-])", "", identity)

    def _read_root(self) -> _ParsedDirectory:
        """Return the module that `init` sees."""
        gaps: list[str] = []
        directory, entries = self._reader.list_entries(self._root, gaps)
        if STACK_FILE in entries and UNIT_FILE not in entries and not any(map(is_configuration, entries)):
            return _ParsedDirectory(directory, self._read_terragrunt_stack(), {})
        if STACK_FILE in entries or _JSON_UNIT_FILE in entries:
            gaps.append("Terragrunt may generate more configuration files at run time")
            self._reader.is_certain = False
        if UNIT_FILE in entries:
            directory, entries = self._apply_terragrunt(entries, gaps)
        if unread := sorted(name for name in entries if name.endswith(_UNREAD_SUFFIXES)):
            gaps.append(f"Lockwarden does not read {unread[0]}, which may require more providers")
        names = select_configuration_files(entries, self._reader.client)
        if stack_files := sorted(name for name in entries if name.endswith(STACK_SUFFIXES)):
            self._result = replace(self._result, has_state=True, client=Client.TERRAFORM)
        selected = {name: entries[name] for name in (*names, *stack_files)}
        if TESTS in entries:
            _, tests = self._reader.list_entries(directory / TESTS, gaps)
            names = select_configuration_files(tests, self._reader.client)
            selected |= {f"{TESTS}/{name}": tests[name] for name in names if is_test(name)}
        if UNIT_FILE in entries and not selected and not gaps:
            gaps.append("this Terragrunt directory has no module `source` and no Terraform files")
        return _ParsedDirectory(directory, self._reader.parse_module(selected, gaps), selected)

    def _read_terragrunt_stack(self) -> Module:
        """A stack has no providers of its own. It copies its units together with their lock files."""
        gaps: list[str] = []
        units = []
        try:
            for source in list_stack_sources(self._root, self._reader.files):
                directory, entries = self._reader.list_entries(source, gaps) if source else (self._root, {})
                if UNIT_FILE in entries or STACK_FILE in entries:
                    units.append(directory)
                else:
                    gaps.append("the Terragrunt stack has a unit whose `source` is not a unit in this repository")
        except UnreadableProblem as problem:
            gaps.append(f"cannot read {STACK_FILE}: {problem}")
        self._result = replace(self._result, has_state=True, stack_units=tuple(units))
        return Module(requirements=frozenset(), children=(), own_gaps=tuple(gaps))

    def _apply_terragrunt(self, entries: Entries, gaps: list[str]) -> tuple[Path, Entries]:
        """Layer the files as Terragrunt does: the source, then the unit's own files, then generated files."""
        unit = read_terragrunt_unit(self._root, self._reader.files)
        gaps += unit.gaps
        self._reader.is_certain &= not unit.gaps
        self._directories.update(path.parent for path in unit.includes)
        # Other files, such as a list of versions, do not show that their directory is not a root.
        snippets = {path.parent for path in unit.read_paths if is_configuration(path.name)} - {self._root}
        self._directories.update(snippets, (path.parent for path in unit.read_paths if path.suffix == ".hcl"))
        directory, source_entries = self._root, entries
        if unit.source is not None:
            directory, source_entries = self._read_source(unit.source, gaps)
        is_unit = bool(unit.source or unit.gaps) or any(map(is_configuration, entries))
        client = identify_client(unit.binary or "")
        self._result = replace(
            self._result,
            is_unit=is_unit,
            includes=frozenset(unit.includes),
            read_paths=unit.read_paths,
            snippet_directories=frozenset(snippets),
            client=client,
        )
        if not is_unit and not unit.includes and self._has_subdirectories(entries):
            return self._root, entries  # A parent configuration generates files in the units that include it.
        gaps += [f"the Terragrunt hook “{name}” runs before `init` and may change files" for name in unit.early_hooks]
        entries = source_entries | entries
        for file in unit.generated:
            name = None if file.name is None else os.path.normpath(file.name)
            if name is None or ("/" in name and is_configuration(Path(name).name)):
                gaps.append(
                    f"the file created by the Terragrunt `generate` block at {file.path.name}:{file.line} was not read"
                )
                self._reader.is_certain = False
            elif file.overwrites and file.contents == "":
                entries.pop(name, None)
            elif file.overwrites or (source_entries and name not in entries):
                entries[name] = file
        return directory, entries

    def _read_source(self, source: TerragruntSource, gaps: list[str]) -> tuple[Path, Entries]:
        local = source.find_local_directory(self._root)
        location = local
        if source.value != "" and local is None:
            call = RemoteCall(source=source.value or "", client=self._reader.client)
            if registry_module := source.find_registry_module(self._environ):
                call = replace(call, source=registry_module[0], version=registry_module[1])
            caller = _Caller(call, str(source.path), source.line, self._identify(call, source.definitions))
            location = self._find_downloaded(caller)
            self._source_caller = caller if location else None
        directory, entries = self._reader.list_entries(location, gaps) if location else (self._root, {})
        if source.value is None:
            gaps.append("Lockwarden cannot evaluate the Terragrunt module `source`")
        elif not entries:
            name = self._describe(local, None) if local else redact_source(source.value)
            gaps.append(f"the Terragrunt source {name} is not in the repository, so it was not read")
        possible = {directory} if local else list_possible_sources(self._root, self._reader.files)
        self._directories |= possible
        self._result = replace(
            self._result, source=directory if entries else None, possible_sources=frozenset(possible - {self._root})
        )
        return directory, entries

    def _has_subdirectories(self, entries: Entries) -> bool:
        paths = (path for name, path in entries.items() if isinstance(path, Path) and not name.startswith("."))
        return any(self._reader.list_entries(path, [])[1] for path in paths)

    def _read_child(self, directory: Path) -> _ParsedDirectory:
        key = self._reader.files.within, directory, self._reader.client
        if key not in self._cache:
            gaps: list[str] = []
            real_path, entries = self._reader.list_entries(directory, gaps)
            names = select_configuration_files(entries, self._reader.client)
            selected = {name: entries[name] for name in names if not is_test(name)}
            module = self._reader.parse_module(selected, gaps)
            if gaps:  # Another root may be within the size limits that this one exceeded.
                self._cache = dict(self._cache)
            self._cache[key] = _ParsedDirectory(real_path, module, selected)
        return self._cache[key]

    def _describe(self, directory: Path, caller: _Caller | None) -> str:
        if caller is None or find_package(directory) is None:
            return os.path.relpath(directory, self._base)
        return str(caller.call)


def _locate_in_checkout(requirement: ProviderRequirement, caller: _Caller | None) -> ProviderRequirement:
    """Point a downloaded module's requirement at the call, because the user cannot open the module's files."""
    if caller is None or find_package(Path(requirement.path)) is None:
        return requirement
    return replace(requirement, path=caller.path, line=caller.line, module=str(caller.call))


def _locate_invalid(invalid: InvalidRequirement, caller: _Caller | None) -> InvalidRequirement:
    """Point a downloaded module's invalid value at the call, which is all that the user can edit."""
    if caller is None or find_package(Path(invalid.path)) is None:
        return invalid
    message, hint = f"{invalid.message} in {caller.call}", "call another version of the module"
    return replace(invalid, path=caller.path, line=caller.line, message=message, hint=hint)


def _locate_removed_block(block: RemovedBlock, caller: _Caller | None) -> RemovedBlock:
    """Point a remote module's block at the call."""
    if caller is None:
        return block
    return replace(block, path=caller.path, line=caller.line)
