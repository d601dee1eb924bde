"""Determine the providers that a module requires and the modules that it calls."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule, evaluate_call, extract_calls
from lockwarden.core.terraform.configuration.blocks.declarations import Declaration, is_known, read_declarations
from lockwarden.core.terraform.configuration.blocks.hosts import RemoteBackend, find_remote_backend
from lockwarden.core.terraform.configuration.blocks.resource_addresses import parse_resource_address
from lockwarden.core.terraform.configuration.evaluation.constants import ConstantScope, Inputs
from lockwarden.core.terraform.configuration.evaluation.expressions import UNKNOWN_TEXT
from lockwarden.core.terraform.configuration.inputs.downloads import (
    CallFailure,
    DownloadedModules,
    RemoteCall,
    UnreadCause,
)
from lockwarden.core.terraform.configuration.inputs.input_paths import InputPaths, merge_input_paths
from lockwarden.core.terraform.configuration.parsing.syntax import Block, Body, Reference, SourceFile, Text, Value
from lockwarden.core.terraform.configuration.terragrunt_model.placements import PlacedUnit
from lockwarden.core.terraform.configuration.terragrunt_model.unit import UpgradeArgument
from lockwarden.core.terraform.configuration.unknowns.invalid_values import Rejection, check_constraint
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import (
    PARSER_LIMIT_HINT,
    SYNTAX_HINT,
    UnknownConstraint,
    describe_unknown_constraint,
)
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.values import Client, ProviderAddress, Version
from lockwarden.core.values.addresses import BUILTIN_HOSTS, BUILTIN_NAMESPACE
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidAddressError, InvalidVersionError
from lockwarden.core.values.urls.source_redaction import redact_committed_source

if TYPE_CHECKING:
    from lockwarden.core.terraform.configuration.terragrunt_model.invalid_stacks import InvalidStack

_BUILTIN_NAME: Final = "terraform"
"""The built-in provider's local name, unless the configuration redeclares it."""
_COMPUTED_PROVIDER: Final = "Terragrunt computes a provider's name or `source` at run time"
_RESOURCE_BLOCKS: Final = ("resource", "data", "ephemeral", "action", "list")
"""Blocks whose first label starts with a provider's local name."""


class ProviderRequirement(Struct, frozen=True, kw_only=True):
    """One place that requires a provider. A source without a host has one address per default registry."""

    addresses: frozenset[ProviderAddress]
    constraints: frozenset[str] | None = frozenset()
    """Version constraints as written, or None if any is not a constant."""
    path: str = ""
    """The absolute path of the file."""
    line: int = 0
    is_implied: bool = False
    """Whether the address is inferred from a block, because no `required_providers` entry was found."""
    is_certain: bool = True
    """False if a file that could not be read may replace this requirement."""
    is_in_component: bool = False
    """Whether the requirement is in a component of a Terraform Stack. The client ignores its constraints."""
    module: str = ""
    """The downloaded module that has this requirement. `path` and `line` then locate the call in the checkout."""
    module_key: str = ""
    """The names of the calls that lead to the module, each followed by a dot. Empty for the root module."""
    local_name: str = ""
    lacks_source: bool = False
    """Whether the module names no namespace, so that `hashicorp` is assumed."""
    version_offset: int = 0
    """The number of lines from `line` to the `version` argument."""
    rejection: Rejection | None = None
    """Why `init` rejects the constraint, if it does."""
    is_evaluated: bool = False
    """Whether the constraint is the value of an expression, such as a local, rather than a string literal."""
    is_generated_once: bool = False
    """Whether a Terragrunt `generate` block with `if_exists = "skip"` writes the requirement."""
    is_remote: bool = False
    """Whether the requirement is in a downloaded or installed module, which the user cannot edit."""
    call_path: str = ""
    call_line: int = 0
    """With `call_path`, the call in the checkout that leads to a remote module."""
    uses_variable: bool = False
    """Whether the module's caller can set the constraint."""
    default_variables: frozenset[str] = frozenset()
    """The root variables whose defaults set the constraint, or select the module that has it."""

    @property
    def is_installed(self) -> bool:
        """Whether the requirement is in a module in `.terraform`."""
        return self.is_remote and not self.module

    @property
    def version_line(self) -> int:
        if self.module:
            return self.line
        return self.line + self.version_offset

    def format_location(self, format_path: Callable[[str], str], *, at_version: bool = False) -> str:
        """Return text such as `network/versions.tf:3 (module.app.module.network)`."""
        return self._add_module(f"{format_path(self.path)}:{self.version_line if at_version else self.line}")

    def format_editable_location(self, format_path: Callable[[str], str], *, at_version: bool = False) -> str:
        """Like `format_location`, but never names a file in `.terraform/modules`, which the user must not edit."""
        if self.is_remote:
            return self._add_module(f"{format_path(self.call_path)}:{self.call_line}")
        return self.format_location(format_path, at_version=at_version)

    def _add_module(self, location: str) -> str:
        module_path = ".".join(f"module.{name}" for name in self.module_key.split(".") if name)
        if details := ", ".join(filter(None, (module_path, self.module))):
            return f"{location} ({details})"
        return location

    def get_address(self, client: Client) -> ProviderAddress:
        return max(self.addresses, key=lambda address: address.hostname.ascii == client.default_registry)

    def read_constraints(self, locked: Version | None = None) -> VersionConstraints | UnknownConstraint:
        """Return the constraints, which have no terms if there are none, or else why they are unknown.

        A Stack's component loses the ceilings that the `locked` version has passed.
        """
        # A lock file may have an empty constraint or a trailing comma, so those would parse.
        if (
            self.rejection is None
            and self.constraints is not None
            and (parsed := _parse_constraints(self.constraints)) is not None
        ):
            if self.is_in_component and locked is not None:
                return parsed.lift_ceilings(locked)
            return parsed
        return describe_unknown_constraint(self.rejection, self.path, self.version_line)

    def has_passed_ceiling(self, locked: Version | None) -> bool:
        """Return whether a Stack locks a newer version than this component allows."""
        return self.read_constraints(locked) != self.read_constraints()

    @property
    def has_unknown_constraint(self) -> bool:
        return isinstance(self.read_constraints(), UnknownConstraint)

    @property
    def has_implicit_host(self) -> bool:
        return len(self.addresses) > 1


class UnreadCall(Struct, frozen=True, kw_only=True):
    """A call to a remote module that is neither installed nor downloaded."""

    call: RemoteCall
    path: str
    line: int
    origin: str = ""
    """Identifies the call in the checkout that leads to this one, for comparison between revisions. Has secrets."""
    failure: CallFailure | None = None
    """None if the module can still be downloaded."""
    package: Path | None = None
    """The downloaded package whose file sets the call's `source`. None for a file in the checkout."""

    @property
    def cause(self) -> UnreadCause:
        return UnreadCause.NOT_FETCHED if self.failure is None else self.failure.cause


class FloatingCopy(Struct, frozen=True, kw_only=True):
    """An installed module whose call has a version range, a branch or no version."""

    call: RemoteCall
    key: str
    path: str
    line: int

    def contains(self, requirement: ProviderRequirement) -> bool:
        """Return whether the requirement is in this module or in one that it calls."""
        return requirement.module_key.startswith(f"{self.key}.")

    def __str__(self) -> str:
        return str(self.call)


class RemovedBlock(Struct, frozen=True, kw_only=True):
    """A `removed` block. It requires no provider, but shows that the state may still have the resource."""

    provider_name: str
    """The local name that the resource type implies. Empty for a whole module, which can have any provider."""
    path: str
    line: int

    def may_use(self, address: ProviderAddress) -> bool:
        """The provider's declaration is usually deleted with the resource, so only its name is left to compare."""
        if not self.provider_name:
            return True
        # A variant such as google-beta has the same resource types.
        return self.provider_name in (address.type, *address.type.split("-"))


class InvalidFile(Struct, frozen=True, kw_only=True):
    """A configuration file with a syntax error, or beyond a limit of the parser."""

    path: str
    line: int
    message: str
    is_over_limit: bool = False


class MergeConflict(Struct, frozen=True, kw_only=True):
    """The first conflict marker in a configuration file."""

    path: str
    line: int


class InvalidRequirement(Struct, frozen=True, kw_only=True):
    """A provider's `version` or `source` that `init` rejects."""

    path: str
    line: int
    message: str
    hint: str
    gap: str = ""
    """How `gaps` mentions an invalid `source`."""
    uses_variable: bool = False
    is_mistake: bool = False
    """False if something may replace the value before `init` reads it."""


class PassedProvider(Struct, frozen=True, kw_only=True):
    """A provider in the `providers` argument of a module call, as the caller and the module require it."""

    outer: ProviderRequirement
    inner: ProviderRequirement
    path: str
    line: int


class ConfigurationRequirements(Struct, frozen=True, kw_only=True, dict=True):
    requirements: frozenset[ProviderRequirement] = frozenset()
    gaps: tuple[str, ...] = ()
    """Reasons why the requirements may be incomplete."""
    has_configuration: bool = False
    directories: frozenset[Path] = frozenset()
    """The directories of the called modules and of Terragrunt's source and includes."""
    has_state: bool = False
    """Whether the root has a backend, or is a Terragrunt unit or a stack."""
    has_backend: bool = False
    """Whether a file that is not generated has a `backend` or `cloud` block."""
    backend_host: str = ""
    """The host of the `cloud` block or `remote` backend, which localterraform.com stands for."""
    is_unit: bool = False
    is_run_by_terragrunt: bool = False
    """Unlike `is_unit`, this includes a directory whose configuration comes only from `generate` blocks."""
    is_terraform_stack: bool = False
    """Whether the root is a Terraform Stack, and has no files for which `init` could use the same lock file."""
    own_working_directory: Path | None = None
    """If Terragrunt may copy a unit's own directory as its source, the relative path in which the client then runs."""
    download_directory: str | None = None
    """The directory that a unit's `download_dir` selects in place of `.terragrunt-cache`."""
    has_tests: bool = False
    configures_providers: bool = False
    has_language_block: bool = False
    """Whether the root module has a `language` block, which needs OpenTofu 1.12 or later."""
    unread_calls: tuple[UnreadCall, ...] = ()
    unread_parts: tuple[UnreadPart, ...] = ()
    """The other unread parts that a change can edit."""
    inputs: InputPaths = InputPaths()
    invalid_files: tuple[InvalidFile, ...] = ()
    conflicts: tuple[MergeConflict, ...] = ()
    invalid_requirements: tuple[InvalidRequirement, ...] = ()
    removed_blocks: tuple[RemovedBlock, ...] = ()
    unassigned_constraints: tuple[tuple[str, UnknownConstraint], ...] = ()
    """The constraints of the root's own entries whose `source` is unknown or invalid, by local name."""
    mismatched_providers: tuple[PassedProvider, ...] = ()
    installed_calls: frozenset[str] = frozenset()
    """Identifies the calls that were read from `.terraform`, as `UnreadCall.origin` does. Has secrets."""
    floating_copies: tuple[FloatingCopy, ...] = ()
    """The calls to a version range or a branch that were read from an installed copy, which may be outdated."""
    upgrade_arguments: tuple[UpgradeArgument, ...] = ()
    includes: frozenset[Path] = frozenset()
    """The files that a Terragrunt unit includes."""
    snippet_directories: frozenset[Path] = frozenset()
    """The directories of the configuration files that a Terragrunt unit copies with `file` or `templatefile`."""
    source: Path | None = None
    """The directory of a unit's source module, if it was read."""
    possible_sources: frozenset[Path] = frozenset()
    """The local directories that are or may be a unit's source module."""
    is_disabled: bool = False
    """Whether this is one copy of a unit, and its Terragrunt stack is known not to run it."""
    may_be_disabled: bool = False
    """Whether this is one copy of a unit, and its `enabled` is computed."""
    conditional_requirements: frozenset[ProviderRequirement] = frozenset()
    """The requirements that only such copies have."""
    stack_units: tuple[PlacedUnit, ...] | None = None
    """The local directories that a Terragrunt stack copies. None if this is not such a stack."""
    replaced_directories: tuple[Path, ...] = ()
    """The directories that a Terragrunt stack replaces with its remote units and stacks."""
    stack_errors: tuple[InvalidStack, ...] = ()
    client: Client | None = None
    """The client that the configuration itself selects."""

    @property
    def is_complete(self) -> bool:
        """Whether every required provider and every constraint is known."""
        return (
            self.has_configuration
            and not self.gaps
            and not any(requirement.has_unknown_constraint for requirement in self.requirements)
        )

    def group_by_provider(self, client: Client) -> Mapping[ProviderAddress, list[ProviderRequirement]]:
        """Return the certain requirements by the address that `client` uses, declarations in outer modules first.

        The callers share the lists, and must not modify them.
        """
        if client not in self._groups_by_client:
            groups: dict[ProviderAddress, list[ProviderRequirement]] = {}
            for requirement in sorted(self.requirements, key=_rank_requirement):
                if requirement.is_certain:
                    groups.setdefault(requirement.get_address(client), []).append(requirement)
            self._groups_by_client[client] = groups
        return self._groups_by_client[client]

    @cached_property
    def _groups_by_client(self) -> dict[Client, Mapping[ProviderAddress, list[ProviderRequirement]]]:
        return {}

    def requires(self, address: ProviderAddress) -> bool:
        """Return whether a provider is required. A source without a host matches either default registry.

        False is conclusive only if there are no `gaps`.
        """
        return any(address in requirement.addresses for requirement in self.requirements)

    def list_pending_calls(self, downloads: DownloadedModules) -> list[UnreadCall]:
        """Return the calls whose download is wanted, and has not been tried."""
        pending = [unread for unread in self.unread_calls if not unread.failure]
        if downloads.replace_floating:
            copies = (copy for copy in self.floating_copies if copy.call not in downloads.failures)
            pending += (UnreadCall(call=copy.call, path=copy.path, line=copy.line) for copy in copies)
        return pending

    def find_removed_block(self, address: ProviderAddress) -> RemovedBlock | None:
        """Return a `removed` block for which `apply` may need the provider."""
        return next((block for block in self.removed_blocks if block.may_use(address)), None)

    def find_unknown_constraint(self, address: ProviderAddress) -> UnknownConstraint | None:
        """Return a constraint in the root's own files that may apply to the provider, but is unknown.

        No command may then choose the provider's version. An unreadable constraint comes before a computed one.
        """
        unknown = self._iter_unknown_constraints(address)
        return min(unknown, key=lambda item: (item.is_computed, item.path, item.line), default=None)

    def _iter_unknown_constraints(self, address: ProviderAddress) -> Iterator[UnknownConstraint]:
        for requirement in self.requirements:
            is_set_by_root = not requirement.is_remote or requirement.uses_variable
            if address in requirement.addresses and is_set_by_root:
                constraints = requirement.read_constraints()
                if isinstance(constraints, UnknownConstraint):
                    yield constraints

        # A file with a syntax error may constrain any provider, or call a module that does.
        for part in self.unread_parts:
            if part.has_syntax_error:
                rejection = Rejection(
                    part.cause or part.reason, PARSER_LIMIT_HINT if part.is_over_limit else SYNTAX_HINT
                )
                yield describe_unknown_constraint(rejection, part.path, part.line)

        # So may a local module that does not exist. Another tool may create it, so the user can still name a version.
        for part in self.unread_parts:
            if part.is_absent:
                yield replace(describe_unknown_constraint(None, part.path, part.line), reason=part.reason)

        # A template is for the providers that it or its data names, and for those that nothing else explains.
        for part in self.unread_parts:
            if part.hides_requirements and (address.type in part.origin or not self.requires(address)):
                yield describe_unknown_constraint(None, part.path, part.line)

        # An entry with an unknown `source` is for the provider of its name, or for one that nothing else explains.
        for name, constraint in self.unassigned_constraints:
            if name == address.type or not self.requires(address):
                yield constraint

    def get_constraints(self, address: ProviderAddress) -> str | None:
        """Return a provider's version constraints in lock file format, or an empty string if it has none.

        Returns None if the provider is not required, a constraint is computed or invalid, or there are `gaps`.
        """
        requirements = [requirement for requirement in self.requirements if address in requirement.addresses]
        if not requirements or not self.has_configuration or self.gaps:
            return None
        texts: set[str] = set()
        for requirement in requirements:
            if requirement.constraints is None or requirement.rejection is not None:
                return None
            texts |= requirement.constraints
        try:
            return str(VersionConstraints.parse(", ".join(sorted(texts))))
        except InvalidVersionError:
            return None

    def has_implicit_host(self, address: ProviderAddress) -> bool:
        """Return whether every source address for the provider omits the host."""
        return all(
            requirement.has_implicit_host for requirement in self.requirements if address in requirement.addresses
        )


def _rank_requirement(requirement: ProviderRequirement) -> tuple[object, ...]:
    path = requirement.path
    place = path.count("/"), path, requirement.line
    address = min(map(str, requirement.addresses))
    # A stack's copies of one unit can give the same line different constraints.
    return requirement.is_implied, place, address, requirement.module_key, sorted(requirement.constraints or ())


NOTHING_REQUIRED: Final = ConfigurationRequirements()


def merge_requirements(roots: Sequence[ConfigurationRequirements]) -> ConfigurationRequirements:
    """Return what a lock file must satisfy if all of these roots use it."""
    if len(roots) == 1:
        return roots[0]
    requirements = frozenset(requirement for root in roots for requirement in root.requirements)
    unconditional = (root.requirements - root.conditional_requirements for root in roots)
    return ConfigurationRequirements(
        requirements=requirements,
        conditional_requirements=requirements.difference(*unconditional),
        gaps=tuple(dict.fromkeys(gap for root in roots for gap in root.gaps)),
        has_configuration=any(root.has_configuration for root in roots),
        is_unit=any(root.is_unit for root in roots),
        is_run_by_terragrunt=any(root.is_run_by_terragrunt for root in roots),
        is_terraform_stack={root.is_terraform_stack for root in roots} == {True},
        backend_host=next((root.backend_host for root in roots if root.backend_host), ""),
        unread_calls=tuple(dict.fromkeys(call for root in roots for call in root.unread_calls)),
        unread_parts=tuple(dict.fromkeys(part for root in roots for part in root.unread_parts)),
        inputs=merge_input_paths(root.inputs for root in roots),
        invalid_files=tuple(dict.fromkeys(file for root in roots for file in root.invalid_files)),
        conflicts=tuple(dict.fromkeys(conflict for root in roots for conflict in root.conflicts)),
        invalid_requirements=tuple(dict.fromkeys(item for root in roots for item in root.invalid_requirements)),
        removed_blocks=tuple(block for root in roots for block in root.removed_blocks),
        unassigned_constraints=tuple(item for root in roots for item in root.unassigned_constraints),
        mismatched_providers=tuple(dict.fromkeys(item for root in roots for item in root.mismatched_providers)),
        upgrade_arguments=tuple(dict.fromkeys(item for root in roots for item in root.upgrade_arguments)),
        installed_calls=frozenset(origin for root in roots for origin in root.installed_calls),
        floating_copies=tuple(copy for root in roots for copy in root.floating_copies),
    )


def merge_placements(copies: Sequence[ConfigurationRequirements]) -> ConfigurationRequirements:
    """Combine the readings of a unit that Terragrunt stacks run in several places."""
    if len(copies) == 1:
        return copies[0]

    # A disabled copy needs nothing from the lock file. If all are disabled, the unit stays partly read.
    running = [copy for copy in copies if not copy.is_disabled] or copies
    required = merge_requirements(running)

    # The unit declares a client only if every placement declares the same one.
    client = running[0].client
    if any(copy.client is not client for copy in running):
        client = None

    # A disabled copy's paths still apply. Its modules are not roots, and the edit that disables it affects the unit.
    inputs = merge_input_paths(copy.inputs for copy in copies)
    return replace(
        required,
        inputs=replace(inputs, unknown=required.inputs.unknown),
        directories=frozenset(path for copy in copies for path in copy.directories),
        has_state=any(copy.has_state for copy in copies),
        own_working_directory=next(filter(None, (copy.own_working_directory for copy in running)), None),
        download_directory=next(filter(None, (copy.download_directory for copy in running)), None),
        has_backend=any(copy.has_backend for copy in copies),
        configures_providers=any(copy.configures_providers for copy in copies),
        has_language_block=any(copy.has_language_block for copy in running),
        includes=frozenset(path for copy in copies for path in copy.includes),
        snippet_directories=frozenset(path for copy in copies for path in copy.snippet_directories),
        source=next((copy.source for copy in running if copy.source), None),
        possible_sources=frozenset(path for copy in copies for path in copy.possible_sources),
        client=client,
    )


def add_stack_errors(required: ConfigurationRequirements, errors: Sequence[UnreadPart]) -> ConfigurationRequirements:
    """A stack that cannot be read may replace any requirement of its unit."""
    if not errors:
        return required
    stack_files = InputPaths(opened=frozenset(error.path for error in errors))
    return replace(
        required,
        has_configuration=True,
        requirements=frozenset(replace(item, is_certain=False) for item in required.requirements),
        gaps=(*(error.reason for error in errors), *required.gaps),
        unread_parts=(*errors, *required.unread_parts),
        inputs=merge_input_paths([required.inputs, stack_files]),
    )


class Module(Struct, frozen=True, kw_only=True):
    requirements: frozenset[ProviderRequirement]
    children: tuple[ChildModule, ...]
    own_gaps: tuple[str, ...]
    """Reasons why the requirements may be incomplete even if every child is read."""
    has_backend: bool = False
    remote_backend: RemoteBackend | None = None
    has_tests: bool = False
    configures_providers: bool = False
    has_language_block: bool = False
    unread_parts: tuple[UnreadPart, ...] = ()
    invalid_files: tuple[InvalidFile, ...] = ()
    conflicts: tuple[MergeConflict, ...] = ()
    invalid_requirements: tuple[InvalidRequirement, ...] = ()
    removed_blocks: tuple[RemovedBlock, ...] = ()
    unread_declarations: tuple[UnreadPart, ...] = ()
    """The entries of `required_providers` that are computed or have an unknown argument."""
    unassigned_constraints: tuple[tuple[str, UnknownConstraint], ...] = ()

    @property
    def calls(self) -> tuple[str, ...]:
        """Relative paths of the local modules it calls."""
        return tuple(dict.fromkeys(child.source for child in self.children if child.is_local))

    def list_call_gaps(self, installed: Collection[ChildModule] = ()) -> tuple[str, ...]:
        """Return the reasons why calls remain unread after local and installed modules are read."""
        unread = (child for child in self.children if not child.is_local and child not in installed)
        sources = sorted({child.source for child in unread if child.source})
        gaps = []
        if not all(child.source for child in self.children):
            gaps.append("a module's `source` is missing or not a literal string")
        if len(sources) == 1:
            gaps.append(f"the remote module {redact_committed_source(sources[0])} is not installed")
        elif sources:
            gaps.append(
                f"the remote module {redact_committed_source(sources[0])} and {len(sources) - 1} more are not installed"
            )
        return tuple(gaps)


class _Use(NamedTuple):
    """A place that declares or uses a provider's local name."""

    name: str
    versions: Sequence[Value]
    file: SourceFile
    line: int
    version_offset: int = 0
    is_evaluated: bool = False
    syntax_error: Rejection | None = None
    uses_variable: bool = False
    default_variables: frozenset[str] = frozenset()
    own_sources: Collection[str] = ()
    """The sources of an entry whose name is computed. All such entries have the same placeholder as their name."""

    def iter_rejections(self) -> Iterator[Rejection]:
        if self.syntax_error is not None:
            yield self.syntax_error
        for value in self.versions:
            if is_known(value) and (rejection := check_constraint(value.value)):
                yield rejection


def build_module(files: Iterable[SourceFile], client: Client = Client.OPENTOFU, inputs: Inputs | None = None) -> Module:
    """Merge the files of one directory into a module. All variables are unknown if `inputs` is None."""
    files = list(files)
    ordered = _sort_files(files)
    scope = ConstantScope(ordered, client, inputs)
    declarations = read_declarations(ordered, scope)
    gaps: list[str] = []
    declared: dict[str, set[str]] = {}
    invalid: list[InvalidRequirement] = []
    unassigned = []
    for declaration in declarations:
        gaps += declaration.list_gaps()
        declared.setdefault(declaration.name, set()).update(declaration.sources or ())
        invalid += _check_sources(declaration, client)
        if constraint := declaration.find_unassigned_constraint(client):
            unassigned.append((declaration.name, constraint))
    uses = list(map(_convert_declaration, declarations))
    if client is Client.TERRAFORM:
        invalid += _check_references(declarations, ordered)
    blocks = _merge_blocks(ordered)
    names = set(declared)
    for use in _iter_uses(blocks, client):
        if use.versions or use.name not in names:
            names.add(use.name)
            uses.append(use)
    invalid += (item for use in uses for item in _check_constraints(use))
    requirements = frozenset(
        requirement
        for use in uses
        for source in sorted({*(use.own_sources or declared.get(use.name, {use.name}))} - {_BUILTIN_NAME})
        if (requirement := _build_requirement(source, use, gaps, is_implied=use.name not in declared)) is not None
    )
    if doubtful := _select_possibly_declared(requirements, declarations):
        requirements = (requirements - doubtful) | {replace(item, is_certain=False) for item in doubtful}
        gaps.append(_COMPUTED_PROVIDER)
    children = tuple(evaluate_call(call, scope) for call in extract_calls(files))
    settings = (block.body for file, block in blocks if block.type == "terraform" and not file.is_generated)
    return Module(
        requirements=requirements,
        children=children,
        own_gaps=tuple(dict.fromkeys(gaps)),
        has_backend=any(
            body.get_blocks(name) or body.get_values(name) for body in settings for name in ("backend", "cloud")
        ),
        remote_backend=find_remote_backend(block.body for _, block in blocks if block.type == "terraform"),
        configures_providers=any(
            block.type == "provider" and not file.test and not block.body.get_values("alias") for file, block in blocks
        ),
        has_tests=any(file.test for file in files),
        has_language_block=any(block.type == "language" for _, block in blocks),
        invalid_requirements=tuple(invalid),
        removed_blocks=tuple(_iter_removed_blocks(blocks)),
        unread_declarations=tuple(filter(None, (item.describe_unread(scope) for item in declarations))),
        unassigned_constraints=tuple(unassigned),
    )


def _select_possibly_declared(
    requirements: Collection[ProviderRequirement], declarations: Iterable[Declaration]
) -> set[ProviderRequirement]:
    """Return the requirements that seem to be implied, but that an entry with a computed name may declare."""
    computed = [declaration for declaration in declarations if declaration.has_computed_name]
    if not computed:
        return set()
    implied = {item for item in requirements if item.is_implied}
    types = {source.rpartition("/")[2].lower() for item in computed for source in item.sources or (UNKNOWN_TEXT,)}
    # An entry is nearly always named after its provider's type. If that explains all of them, they declare no other.
    if types <= {item.local_name for item in implied}:
        return {item for item in implied if item.local_name in types}
    return implied


def _sort_files(files: Iterable[SourceFile]) -> list[SourceFile]:
    return sorted(files, key=lambda file: (file.test, file.override))


def _merge_blocks(files: Sequence[SourceFile]) -> list[tuple[SourceFile, Block]]:
    """Return the top-level blocks. An override replaces single arguments of the block that it matches."""
    blocks: list[tuple[SourceFile, Block]] = []
    indexes: dict[object, int] = {}
    # A generated file can have a million blocks, so only those that an override names are indexed.
    overridden = {block.labels for file in files if file.override for block in file.body.blocks}
    for file in files:
        for block in file.body.blocks:
            key = block.type, block.labels, block.body.get_values("alias") if block.type == "provider" else ()
            if file.override and block.labels and not file.test and key in indexes:
                base_file, base = blocks[indexes[key]]
                arguments = {argument.name: argument for argument in (*base.body.attributes, *block.body.attributes)}
                body = Body(tuple(arguments.values()), base.body.blocks)
                origin, line = (file, block.line) if block.body.get_values("version") else (base_file, base.line)
                blocks[indexes[key]] = origin, Block(base.type, base.labels, body, line)
            else:
                if block.labels in overridden:
                    indexes[key] = len(blocks)
                blocks.append((file, block))
    return blocks


def _get_string(value: Value) -> str | None:
    return value.value if isinstance(value, Text) else None


def _convert_declaration(declaration: Declaration) -> _Use:
    return _Use(
        name=declaration.name,
        versions=declaration.versions,
        file=declaration.file,
        line=declaration.entry.line,
        version_offset=declaration.version_offset,
        is_evaluated=declaration.has_evaluated_version,
        syntax_error=declaration.check_syntax(),
        uses_variable=declaration.uses_variable,
        default_variables=declaration.default_variables,
        own_sources=(declaration.sources or ()) if declaration.has_computed_name else (),
    )


def _check_sources(declaration: Declaration, client: Client) -> Iterator[InvalidRequirement]:
    for source, rejection in declaration.iter_invalid_sources(client):
        invalid = _locate(rejection, declaration.file, declaration.entry.line + declaration.find_offset("source"))
        yield replace(_note_variables(invalid, declaration), gap=_describe_invalid_source(source))


def _check_references(declarations: Iterable[Declaration], files: Sequence[SourceFile]) -> Iterator[InvalidRequirement]:
    for declaration in declarations:
        for name in declaration.list_arguments_with_references():
            from lockwarden.core.terraform.configuration.blocks.client_versions import (
                requires_client_before,  # Rarely needed.
            )

            if requires_client_before("1.17.0", files):
                rejection = Rejection(
                    f"`init` rejects the `{name}` of provider {declaration.name}. Variables and locals need "
                    "Terraform 1.17, which `required_version` excludes",
                    "write a literal string, or require Terraform 1.17 or later",
                )
                yield _locate(rejection, declaration.file, declaration.entry.line + declaration.find_offset(name))


def _check_constraints(use: _Use) -> Iterator[InvalidRequirement]:
    for rejection in use.iter_rejections():
        invalid = _locate(rejection, use.file, use.line + use.version_offset)
        yield _note_variables(invalid, use)


def _note_variables(invalid: InvalidRequirement, origin: Declaration | _Use) -> InvalidRequirement:
    # A pipeline can replace a default with `-var`.
    is_mistake = invalid.is_mistake and not origin.default_variables
    return replace(invalid, uses_variable=origin.uses_variable, is_mistake=is_mistake)


def _locate(rejection: Rejection, file: SourceFile, line: int) -> InvalidRequirement:
    return InvalidRequirement(
        path=file.path,
        line=file.line_offset + line,
        message=rejection.message,
        hint=rejection.hint,
        is_mistake=rejection.is_mistake,
    )


def _describe_invalid_source(source: str) -> str:
    if UNKNOWN_TEXT in source:
        return _COMPUTED_PROVIDER
    return f"invalid provider address “{source}”"


def _iter_uses(blocks: Sequence[tuple[SourceFile, Block]], client: Client) -> Iterator[_Use]:
    """Yield the providers that blocks use, whether declared or not."""
    resources = {block.labels for _, block in blocks if block.type == "resource"}
    for file, block in blocks:
        if block.type == "provider" and (not file.test or client is Client.OPENTOFU):
            line = (block.body.get_attribute("version") or block).line
            yield from (_Use(name.lower(), block.body.get_values("version"), file, line) for name in block.labels[:1])
        elif not file.test:
            yield from (_Use(name, (), file, block.line) for name in _iter_block_providers(block, resources, client))


def _iter_block_providers(block: Block, resources: Collection[tuple[str, ...]], client: Client) -> Iterator[str]:
    if block.type in _RESOURCE_BLOCKS:
        yield from _iter_resource_providers(block)
    elif block.type == "check":
        yield from (name for data in block.body.blocks for name in _iter_resource_providers(data))
    elif block.type == "import":
        yield from _iter_resource_providers(
            Block(block.type, _find_import_labels(block, resources, client), block.body)
        )


def _find_import_labels(block: Block, resources: Collection[tuple[str, ...]], client: Client) -> tuple[str, ...]:
    """Return the labels of an `import` block's target, if its type implies a provider in this module."""
    attribute = block.body.get_attribute("to")
    if attribute is None:
        return ()
    target = parse_resource_address(attribute)
    # Terraform leaves the choice to the target's own block. OpenTofu always infers a provider from the type too.
    is_declared = target.is_in_module or target.labels in resources
    if is_declared and client is Client.TERRAFORM:
        return ()
    return target.labels


def _iter_removed_blocks(blocks: Iterable[tuple[SourceFile, Block]]) -> Iterator[RemovedBlock]:
    for file, block in blocks:
        if block.type == "removed" and (attribute := block.body.get_attribute("from")):
            resource_type = "".join(parse_resource_address(attribute).labels[:1])
            line = file.line_offset + block.line
            yield RemovedBlock(provider_name=_infer_provider_name(resource_type), path=file.path, line=line)


def _iter_resource_providers(block: Block) -> Iterator[str]:
    explicit = [name for value in block.body.get_values("provider") for name in _split_reference(value)[:1]]
    yield from explicit or (_infer_provider_name(label) for label in block.labels[:1])


def _split_reference(value: Value) -> tuple[str, ...]:
    if isinstance(value, Reference):
        return value.names
    return tuple(value.value.partition("[")[0].split(".")) if isinstance(value, Text) else ()


def _infer_provider_name(type_: str) -> str:
    return type_.partition("_")[0].lower()


@lru_cache(maxsize=1024)
def _parse_constraints(texts: frozenset[str]) -> VersionConstraints | None:
    try:
        return VersionConstraints.parse(", ".join(texts))
    except InvalidVersionError:
        return None


@lru_cache(maxsize=1024)
def _parse_addresses(source: str) -> frozenset[ProviderAddress]:
    return frozenset(ProviderAddress.parse(source, default_registry=host) for host in DEFAULT_REGISTRIES)


def _build_requirement(source: str, use: _Use, gaps: list[str], *, is_implied: bool) -> ProviderRequirement | None:
    """Build a requirement, or return None for a built-in provider or an invalid address."""
    try:
        addresses = _parse_addresses(source)
    except InvalidAddressError:
        gaps.append(_describe_invalid_source(source))
        return None
    builtin = {address.namespace for address in addresses} == {BUILTIN_NAMESPACE}
    if builtin and all(address.hostname.ascii in BUILTIN_HOSTS for address in addresses):
        return None
    versions = [_get_string(version) for version in use.versions]
    return ProviderRequirement(
        addresses=addresses,
        constraints=None if None in versions else frozenset(filter(None, versions)),
        path=use.file.path,
        line=use.file.line_offset + use.line,
        is_implied=is_implied,
        local_name=use.name,
        lacks_source="/" not in source,
        version_offset=use.version_offset,
        rejection=next(use.iter_rejections(), None),
        is_evaluated=use.is_evaluated,
        uses_variable=use.uses_variable,
        default_variables=use.default_variables,
        is_generated_once=use.file.is_generated_once,
    )
