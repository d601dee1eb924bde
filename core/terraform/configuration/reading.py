"""Collect the provider requirements of a root module or Terragrunt unit and the modules it calls.

A file that is missing, unreadable, over a limit or outside the repository marks the result as incomplete. It is never
silently omitted.
"""

import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cached_property, lru_cache, partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.blocks.hosts import is_on_generic_host
from lockwarden.core.terraform.configuration.blocks.passed_providers import iter_passed_names
from lockwarden.core.terraform.configuration.inputs.downloads import (
    CallFailure,
    DownloadedModules,
    FilesWithDownloads,
    RemoteCall,
    UnreadCause,
    find_package,
)
from lockwarden.core.terraform.configuration.inputs.root_inputs import RootInputs
from lockwarden.core.terraform.configuration.inputs.unknown_paths import iter_call_patterns
from lockwarden.core.terraform.configuration.inputs.variable_files import iter_nearby_variable_files
from lockwarden.core.terraform.configuration.module_tree.instances import ModuleInstance
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache, ModuleReader
from lockwarden.core.terraform.configuration.module_tree.package_calls import (
    PackagePath,
    find_modules_directory,
    split_package_path,
)
from lockwarden.core.terraform.configuration.module_tree.walker import Destination, Refusal, Visit, walk_modules
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationFiles, ConfigurationLimits
from lockwarden.core.terraform.configuration.requirements import (
    ConfigurationRequirements,
    FloatingCopy,
    InvalidFile,
    InvalidRequirement,
    MergeConflict,
    PassedProvider,
    ProviderRequirement,
    RemovedBlock,
    UnreadCall,
)
from lockwarden.core.terraform.configuration.root_module import RootReader, find_base
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.terraform.configuration.terragrunt_model.unit import TerragruntSource
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import UnknownConstraint
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart, describe_unread_path
from lockwarden.core.values import Client

_ANYWHERE: Final = Path("/")
"""The package of the modules on disk. The files themselves keep a reader inside the repository."""
_COMPUTED_SOURCE: Final = CallFailure(cause=UnreadCause.COMPUTED, reason="the `source` is known only at run time")
_COMPUTED_VERSION: Final = CallFailure(cause=UnreadCause.COMPUTED, reason="the `version` is known only at run time")


class InstalledCopy(NamedTuple):
    directory: Path
    is_immutable: bool
    """Whether the call names a commit ID or a digest, so that every `init` gets the same files."""
    is_floating: bool
    """Whether the call follows the latest content, as a version range or a branch does."""


type InstalledFinder = Callable[[str, ChildModule], InstalledCopy | None]
"""Given a module key and its call, returns the installed copy that `init` would reuse."""


def _find_nothing_installed(_files: ConfigurationFiles) -> InstalledFinder:
    return lambda _key, _call: None


def read_requirements(
    directory: Path,
    files: ConfigurationFiles,
    *,
    client: Client,
    limits: ConfigurationLimits,
    load_installed: Callable[[ConfigurationFiles], InstalledFinder] = _find_nothing_installed,
    cache: ModuleCache | None = None,
    downloads: DownloadedModules | None = None,
    environ: Mapping[str, str] | None = None,
    placement: Placement | None = None,
    variables: Collection[str] = (),
) -> ConfigurationRequirements:
    """Return a root module's provider requirements under a client's rules. Never raises.

    `directory` must be an absolute path without symlinks. `placement` says where a Terragrunt stack runs it.
    The assignments of `variables` become unread parts even if no module that was read needs them.
    """
    downloads = downloads or DownloadedModules()
    if cache is None:
        cache = {}
    reader = ModuleReader(FilesWithDownloads(files, downloads, limits), client, limits, cache)

    def collect(root: Path, place: Placement | None) -> ConfigurationRequirements:
        reader.is_certain = True
        return _RequirementCollector(root, reader, downloads, load_installed, environ or {}).collect(place, variables)

    if placement is not None and placement.is_generated_root:
        # Only for Terragrunt.
        from lockwarden.core.terraform.configuration.terragrunt.generated_copies import (
            complete_from_generated,
            has_computed_part,
        )
        from lockwarden.core.terraform.configuration.terragrunt.stacks import find_unit_source

        # A fresh checkout has no generated files, and those in another checkout may be outdated.
        required = collect(find_unit_source(placement, reader.files) or directory, placement)
        if has_computed_part(required) and (generated := collect(directory, None)).requirements:
            required = complete_from_generated(required, generated)
    else:
        required = collect(directory, placement)
    return replace(required, inputs=reader.files.inputs)


class _Caller(NamedTuple):
    """A call to a remote module, located in the checkout."""

    call: RemoteCall
    path: str
    line: int
    origin: str
    """Identifies the outermost remote call that leads here, which is the one that a change can edit."""
    package: Path | None = None


type _Visit = Visit[_Caller | None]
"""The tag is the call that leads into the installed or downloaded package that contains the module, if any."""


class _RequirementCollector:
    """Implements `ModuleVisitor`."""

    def __init__(
        self,
        root: Path,
        reader: ModuleReader,
        downloads: DownloadedModules,
        load_installed: Callable[[ConfigurationFiles], InstalledFinder],
        environ: Mapping[str, str],
    ) -> None:
        self._root = root
        self._reader = reader
        self._downloads = downloads
        self._load_installed = load_installed
        self._environ = environ
        self._base = find_base(root, reader)
        self._backend_host = ""
        self._source_caller: _Caller | None = None
        self._modules_directory = find_modules_directory(root, environ)
        self._remote_calls: dict[str, tuple[_Visit, ChildModule]] = {}
        """The calls that download a package, by module key."""
        self._requirements: set[ProviderRequirement] = set()
        self._directories: set[Path] = set()
        self._gaps: list[str] = []
        self._unread_calls: list[UnreadCall] = []
        self._unread_parts: list[UnreadPart] = []
        self._invalid_files: list[InvalidFile] = []
        self._conflicts: list[MergeConflict] = []
        self._invalid_requirements: list[InvalidRequirement] = []
        self._removed_blocks: list[RemovedBlock] = []
        self._unassigned_constraints: list[tuple[str, UnknownConstraint]] = []
        self._floating_copies: list[FloatingCopy] = []
        self._installed_calls: set[str] = set()
        self._visits: list[_Visit] = []
        self._selecting_variables: dict[str, frozenset[str]] = {"": frozenset()}
        """By a module's prefix, the root variables whose defaults decide the calls that lead to it."""

    def collect(self, placement: Placement | None, variables: Collection[str]) -> ConfigurationRequirements:
        root_reader = RootReader(self._root, self._reader, placement, self._find_unit_source, self._environ)
        directory = root_reader.read()
        module = directory.module
        if module is None:
            return ConfigurationRequirements()
        if module.remote_backend is not None:
            self._backend_host = module.remote_backend.get_host(self._environ)

        find_files = partial(iter_nearby_variable_files, self._root, self._reader.files)
        inputs = RootInputs(self._root, self._reader.files, self._environ, root_reader.describe_unit_input, find_files)
        instance = ModuleInstance(directory, module, self._reader, inputs)
        package = find_package(directory.path) or _ANYWHERE
        # Terragrunt runs `init` in a copy of the unit's source.
        self._modules_directory = find_modules_directory(directory.path, self._environ)
        root = Visit(instance=instance, calls=instance.list_calls(), package=package, tag=self._source_caller)
        if exceeded := walk_modules(root, self._reader, self):
            self._gaps.append(exceeded)
            self._unread_parts.append(UnreadPart(reason=exceeded, origin=exceeded, is_over_limit=True))
        for name in sorted({*inputs.needed_variables, *variables}):
            self._unread_parts.append(self._describe_variable(name, instance, inputs))

        module_files = (entry for visit in self._visits[1:] for entry in visit.instance.directory.entries.values())
        if part := root_reader.find_excluded_module_file(module_files):
            self._gaps.append(part.reason)
            self._unread_parts.append(part)

        requirements, invalid_requirements = self._requirements, self._invalid_requirements
        if not self._reader.is_certain:
            requirements = {replace(requirement, is_certain=False) for requirement in requirements}
            invalid_requirements = [replace(invalid, is_mistake=False) for invalid in invalid_requirements]
        facts = root_reader.facts
        if facts.is_terraform_stack:
            requirements = {replace(item, is_in_component=bool(item.module_key)) for item in requirements}
        parts = (replace(part, origin=self._remove_base(part.origin)) for part in self._unread_parts if part.origin)
        return replace(
            facts,
            requirements=frozenset(requirements),
            conditional_requirements=frozenset(requirements if facts.may_be_disabled else ()),
            gaps=tuple(dict.fromkeys(self._gaps)),
            directories=(facts.directories | self._directories) - {self._root},
            has_state=facts.has_state or facts.is_unit or module.has_backend,
            has_backend=module.has_backend and directory.path == self._root,
            backend_host=self._backend_host,
            has_tests=module.has_tests,
            configures_providers=module.configures_providers,
            has_language_block=module.has_language_block,
            unread_calls=tuple(dict.fromkeys(self._unread_calls)),
            unread_parts=tuple(dict.fromkeys(parts)),
            invalid_files=tuple(dict.fromkeys(self._invalid_files)),
            conflicts=tuple(dict.fromkeys((*facts.conflicts, *self._conflicts))),
            invalid_requirements=tuple(dict.fromkeys(invalid_requirements)),
            removed_blocks=tuple(dict.fromkeys(self._removed_blocks)),
            unassigned_constraints=tuple(self._unassigned_constraints),
            mismatched_providers=tuple(dict.fromkeys(self._iter_mismatched_providers(requirements))),
            floating_copies=tuple(dict.fromkeys(self._floating_copies)),
            installed_calls=frozenset(self._installed_calls),
        )

    def _describe_variable(self, name: str, root: ModuleInstance, inputs: RootInputs) -> UnreadPart:
        fallback = "", 0
        if self._source_caller is not None:
            fallback = self._source_caller.path, self._source_caller.line
        path, line = root.locate_variable(name) or fallback
        return UnreadPart(
            reason=f"the value of `var.{name}` may select other modules or provider versions",
            path=path,
            line=line,
            origin=f"var.{name}\n{inputs.describe_assignment(name)}",
            variable=name,
        )

    def _iter_mismatched_providers(self, requirements: Collection[ProviderRequirement]) -> Iterator[PassedProvider]:
        """Two addresses under one local name are legal, unless one is passed for the other."""
        calls = [(visit, call) for visit in self._visits for call in visit.calls if "providers" in call.arguments]
        if not calls:
            return
        certain = sorted((item for item in requirements if item.is_certain), key=lambda item: (-item.line, item.path))
        by_name = {(item.module_key, item.local_name): item for item in certain}
        client = self._reader.client
        for visit, call in calls:
            for names in iter_passed_names(call):
                outer = by_name.get((visit.prefix, names.outer))
                inner = by_name.get((f"{visit.prefix}{call.key}.", names.inner))
                if outer is None or inner is None or outer.get_address(client) == inner.get_address(client):
                    continue
                # The clients accept `google = google-beta` if the caller also declares the module's `google`.
                namesake = by_name.get((visit.prefix, names.inner))
                is_declared = namesake is not None and not namesake.is_implied
                is_same = namesake is not None and namesake.get_address(client) == inner.get_address(client)
                if is_declared and is_same and not names.has_inner_alias:
                    continue
                caller = self._build_caller(call, visit)
                yield PassedProvider(outer=outer, inner=inner, path=caller.path, line=caller.line)

    def locate(self, visit: _Visit, call: ChildModule) -> Destination[_Caller | None] | None:
        if call is visit.calls[0]:
            # A local call may lead into the package of a call that comes later in the module.
            remote_calls = (other for other in visit.calls if not other.is_local)
            self._remote_calls |= {visit.prefix + other.key: (visit, other) for other in remote_calls}

        # The caller's inputs may select this call's module, so the outer call does not identify it.
        is_in_installed_module = visit.tag is not None and visit.tag.origin in self._installed_calls
        if is_in_installed_module and call.has_expression:
            self._installed_calls.add(f"{call.source}\n{call.version}")

        destination = self._find_destination(visit, call)
        if destination is not None:
            self._directories.add(destination.directory)
            variables = self._selecting_variables[visit.prefix] | call.variables
            self._selecting_variables[f"{visit.prefix}{call.key}."] = variables
        return destination

    def _find_destination(self, visit: _Visit, call: ChildModule) -> Destination[_Caller | None] | None:
        if not call.is_local:
            return self._locate_remote(visit, call)
        path = _join_source(visit, call)
        in_package = split_package_path(path, self._modules_directory)
        if in_package is None or in_package.key not in self._remote_calls:
            return Destination(path, visit.package, visit.tag)
        return self._locate_in_package(path, in_package)

    def _locate_in_package(self, path: Path, in_package: PackagePath) -> Destination[_Caller | None] | None:
        """Follow a call to `.terraform/modules/KEY/DIR` through the call named `KEY`."""
        package_visit, package_call = self._remote_calls[in_package.key]
        caller = self._build_caller(package_call, package_visit)
        # A change to either of the two calls can bring new requirements.
        caller = caller._replace(origin=f"{caller.origin}\n{in_package.subdirectory}")
        if self._use_installed(in_package.key, package_call, caller):
            return Destination(path, _ANYWHERE, caller)
        directory = self._find_downloaded(caller)
        if directory is None:
            return None
        package = find_package(directory) or directory  # The source may name a subdirectory of the package.
        return Destination(package / in_package.subdirectory, package, caller)

    def _locate_remote(self, visit: _Visit, call: ChildModule) -> Destination[_Caller | None] | None:
        caller = self._build_caller(call, visit)
        directory = self._use_installed(visit.prefix + call.key, call, caller) or self._find_downloaded(caller)
        if directory is None:
            return None
        return Destination(directory, find_package(directory) or _ANYWHERE, caller)

    def _is_only_a_package(self, visit: _Visit, call: ChildModule) -> bool:
        """Return whether other calls lead into this one's package, whose top directory then need not be a module."""
        if call.is_local:  # It has no package, and comparing it with every other call would take quadratic time.
            return False
        paths = (_join_source(visit, other) for other in visit.calls if other.is_local)
        in_packages = (split_package_path(path, self._modules_directory) for path in paths)
        return visit.prefix + call.key in {in_package.key for in_package in in_packages if in_package}

    def refuse(
        self, visit: _Visit, call: ChildModule, destination: Destination[_Caller | None], refusal: Refusal
    ) -> None:
        path, caller = destination.directory, destination.tag
        if refusal is Refusal.OUTSIDE_PACKAGE:
            self._directories.discard(path)
            self._add_module_gaps(visit, [f"the source {call.source} is outside the module's package"])
        elif refusal is Refusal.MISSING and not self._is_only_a_package(visit, call):
            reason = f"the module {self._describe(path, caller)} is missing or has no configuration files"
            self._gaps.append(reason)
            self._record_partly_read(caller, f"its child module “{call.name}” is missing or in a Git submodule")
            if caller is None:
                part = replace(describe_unread_path(path, reason), is_absent=self._reader.is_absent(path))
                self._unread_parts.append(replace(part, path=call.path, line=call.line, is_missing=True))

    def finish(self, visit: _Visit, located: set[ChildModule]) -> None:
        self._visits.append(visit)
        module, caller = replace(visit.instance.evaluate_requirements(), children=visit.calls), visit.tag
        variables = self._selecting_variables[visit.prefix]
        in_module = (
            replace(item, module_key=visit.prefix, default_variables=item.default_variables | variables)
            for item in module.requirements
        )
        self._requirements.update(_locate_in_checkout(item, caller) for item in in_module)
        self._invalid_requirements += (_locate_invalid(item, visit) for item in module.invalid_requirements)
        self._invalid_files += module.invalid_files
        self._conflicts += module.conflicts
        self._removed_blocks += (_locate_removed_block(block, caller) for block in module.removed_blocks)
        # Without the module's name, the reason is the same for all units, and a report gives it once.
        templates = [part.reason for part in module.unread_parts if part.is_template]
        self._add_module_gaps(visit, [reason for reason in module.own_gaps if reason not in templates])
        self._gaps += templates
        self._gaps += (self._name_module(visit, reason) for reason in module.list_call_gaps(located))
        # A change cannot edit a remote module. A unit adds its own files to a downloaded source, though.
        if caller is None or not visit.prefix:
            parts = (*module.unread_parts, *module.unread_declarations)
            self._unread_parts += (part for part in parts if find_package(Path(part.path)) is None)
            for name, constraint in module.unassigned_constraints:
                if find_package(Path(constraint.path)) is None:
                    self._unassigned_constraints.append((name, constraint))
            self._note_unknown_paths(visit)

    def _note_unknown_paths(self, visit: _Visit) -> None:
        for call in visit.calls:
            for pattern in iter_call_patterns(call, (*visit.ancestors, visit.directory)):
                if find_package(Path(call.path)) is None:
                    self._reader.files.note_unknown(pattern, call.path, call.line)

    def _add_module_gaps(self, visit: _Visit, reasons: list[str]) -> None:
        self._gaps += (self._name_module(visit, reason) for reason in reasons)
        if reasons and visit.prefix and find_package(visit.directory) is not None:
            self._record_partly_read(visit.tag, reasons[0])

    def _name_module(self, visit: _Visit, reason: str) -> str:
        if visit.directory == self._base:
            return reason
        return f"{self._describe(visit.directory, visit.tag)}: {reason}"

    @cached_property
    def _find_installed(self) -> InstalledFinder:
        return self._load_installed(self._reader.files)

    def _use_installed(self, key: str, child: ChildModule, caller: _Caller) -> Path | None:
        """Return the directory of an installed module, unless a download is to replace it."""
        copy = self._find_installed(key, child)
        if copy is None or self._downloads.skips_copy(self._root, key):
            return None
        # If the download fails, the installed copy is still better than nothing.
        downloads, call = self._downloads, caller.call
        if copy.is_floating:
            if downloads.replace_floating and call in downloads.directories:
                return None
            self._floating_copies.append(FloatingCopy(call=call, key=key, path=caller.path, line=caller.line))
        elif downloads.replace_installed and not copy.is_immutable and call not in downloads.failures:
            return None
        self._installed_calls.add(caller.origin)
        return copy.directory

    def _find_unit_source(self, source: TerragruntSource) -> Path | None:
        call = RemoteCall(source=source.value or "", client=self._reader.client)
        if registry_module := source.find_registry_module(self._environ):
            call = replace(call, source=registry_module[0], version=registry_module[1])
        caller = _Caller(call, str(source.path), source.line, self._identify(call, source.definitions))
        directory = self._find_downloaded(caller)
        if directory is not None:
            self._source_caller = caller
        return directory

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
            UnreadCall(
                call=caller.call,
                path=caller.path,
                line=caller.line,
                origin=caller.origin,
                failure=failure,
                package=caller.package,
            )
        )

    def _build_caller(self, child: ChildModule, visit: _Visit) -> _Caller:
        call = RemoteCall(source=child.source, version=child.version, client=self._reader.client)
        if is_on_generic_host(child.source):
            call = replace(call, backend_host=self._backend_host)
        # A Terragrunt unit adds its own files to a downloaded source, and their calls are in the checkout.
        is_in_unit = not visit.prefix and find_package(Path(child.path)) is None
        if visit.tag is None or is_in_unit:
            return _Caller(call, child.path, child.line, self._identify(call, child.definitions))
        return visit.tag._replace(call=call, package=find_package(Path(child.source_path)))

    def _identify(self, call: RemoteCall, definitions: str) -> str:
        return self._remove_base(f"{call.source}\n{call.version}\n{call.backend_host}\n{definitions}")

    def _remove_base(self, identity: str) -> str:
        """Make a text equal in the working tree and in a commit, whose absolute paths and line endings may differ."""
        return re.sub(rf"(?<![\w./-]){re.escape(str(self._base))}(?![\w.-])|\r", "", identity)

    def _describe(self, directory: Path, caller: _Caller | None) -> str:
        if caller is None or find_package(directory) is None:
            return os.path.relpath(directory, self._base)
        return str(caller.call)


def _join_source(visit: _Visit, call: ChildModule) -> Path:
    """Return the directory that a local call names."""
    return _join(visit.directory, call.source)


@lru_cache(maxsize=1024)  # Many call paths can lead to one `module` block.
def _join(directory: Path, source: str) -> Path:
    return Path(os.path.normpath(directory / source.replace("\\", "/")))


def _locate_in_checkout(requirement: ProviderRequirement, caller: _Caller | None) -> ProviderRequirement:
    """Point a downloaded module's requirement at the call, because the user cannot open the module's files."""
    if caller is None:
        return requirement
    requirement = replace(requirement, call_path=caller.path, call_line=caller.line)
    if find_package(Path(requirement.path)) is None:
        # The file belongs to an installed module, or else to a unit that adds it to a downloaded source.
        return replace(requirement, is_remote=bool(requirement.module_key))
    return replace(requirement, path=caller.path, line=caller.line, module=str(caller.call), is_remote=True)


def _locate_invalid(invalid: InvalidRequirement, visit: _Visit) -> InvalidRequirement:
    """Point a remote module's invalid value at the call, which is all that the user can edit."""
    caller = visit.tag
    # A Terragrunt unit adds its own files to a downloaded source.
    is_in_unit = not visit.prefix and find_package(Path(invalid.path)) is None
    if caller is None or is_in_unit:
        return invalid
    message, hint = f"{invalid.message} in {caller.call}", "choose another version of the module"
    if invalid.uses_variable:
        hint = f"the value comes from an input of the module. In that input, {invalid.hint}"
    return replace(invalid, path=caller.path, line=caller.line, message=message, hint=hint)


def _locate_removed_block(block: RemovedBlock, caller: _Caller | None) -> RemovedBlock:
    """Point a remote module's block at the call."""
    if caller is None:
        return block
    return replace(block, path=caller.path, line=caller.line)
