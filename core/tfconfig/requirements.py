"""Determine the providers that a module requires and the modules that it calls."""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.tfconfig.syntax import Block, Body, Reference, Table, Text, Value
from lockwarden.core.values.addresses import BUILTIN_HOSTS, BUILTIN_NAMESPACE, ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidAddressError, InvalidVersionError
from lockwarden.core.values.source_redaction import redact_source

_BUILTIN_NAME: Final = "terraform"
"""The built-in provider's local name, unless the configuration redeclares it."""
_RESOURCE_BLOCKS: Final = ("resource", "data", "ephemeral", "action", "list")
"""Blocks whose first label starts with a provider's local name."""
_LOCAL_PREFIXES: Final = ("./", "../", ".\\", "..\\")


class ProviderRequirement(Struct, frozen=True, kw_only=True):
    """A required provider. A source without a host has one address per default registry."""

    addresses: frozenset[ProviderAddress]
    constraints: frozenset[str] | None = frozenset()
    """Version constraints as written, or None if any is not a constant."""

    @property
    def has_implicit_host(self) -> bool:
        return len(self.addresses) > 1


class ConfigurationRequirements(Struct, frozen=True, kw_only=True):
    requirements: frozenset[ProviderRequirement] = frozenset()
    gaps: tuple[str, ...] = ()
    """Reasons why the requirements may be incomplete."""
    has_configuration: bool = False

    def requires(self, address: ProviderAddress) -> bool:
        """Return whether a provider is required. A source without a host matches either default registry.

        False is conclusive only if there are no `gaps`.
        """
        return any(address in requirement.addresses for requirement in self.requirements)

    def get_constraints(self, address: ProviderAddress) -> str | None:
        """Return a provider's version constraints in lock file format, or an empty string if it has none.

        Returns None if the provider is not required, a constraint is computed or invalid, or there are `gaps`.
        """
        constraint_sets = [
            requirement.constraints for requirement in self.requirements if address in requirement.addresses
        ]
        if not constraint_sets or not self.has_configuration or self.gaps:
            return None
        texts: set[str] = set()
        for constraints in constraint_sets:
            if constraints is None:
                return None
            texts |= constraints
        try:
            return str(VersionConstraints.parse(", ".join(sorted(texts))))
        except InvalidVersionError:
            return None

    def has_implicit_host(self, address: ProviderAddress) -> bool:
        """Return whether every source address for the provider omits the host."""
        return all(
            requirement.has_implicit_host for requirement in self.requirements if address in requirement.addresses
        )


NOTHING_REQUIRED: Final = ConfigurationRequirements()


class SourceFile(Struct, frozen=True, kw_only=True):
    """A parsed file of a module."""

    body: Body
    override: bool = False
    test: bool = False
    """Whether this is a test file. `init` also installs the providers that tests need."""


class Module(Struct, frozen=True, kw_only=True):
    requirements: frozenset[ProviderRequirement]
    calls: tuple[str, ...]
    """Relative paths of the local modules it calls."""
    gaps: tuple[str, ...]
    """Reasons why the requirements may be incomplete."""


def build_module(files: Iterable[SourceFile]) -> Module:
    """Merge the files of one directory into a module."""
    all_files = tuple(files)
    gaps: list[str] = []
    declared: dict[str, set[str]] = {}
    constraints: dict[str, set[str | None]] = {}
    for is_override in (False, True):
        for file in all_files:
            if file.override is is_override and not file.test:
                versions = _read_declared_versions(file.body)
                for name, sources in _read_declared_sources(file.body, gaps).items():
                    declared[name] = sources if is_override else declared.get(name, set()) | sources
                    constraints[name] = versions.get(name, set()) | (
                        set() if is_override else constraints.get(name, set())
                    )
    for file in all_files:
        for name, version in () if file.test else _iter_legacy_versions(file.body):
            constraints.setdefault(name, set()).add(version)
    by_source: dict[str, set[str | None]] = {}
    names = {
        name
        for file in all_files
        for name in (_iter_test_providers(file.body) if file.test else _iter_used_providers(file.body))
    }
    implied = {name: {name} for name in names if name not in declared and name != _BUILTIN_NAME}
    for name, sources in (declared | implied).items():
        for source in sources:
            by_source.setdefault(source, set()).update(constraints.get(name, set()))
    requirements = frozenset(
        requirement
        for source in sorted(by_source)
        if (requirement := _build_requirement(source, by_source[source], gaps)) is not None
    )
    module_sources = tuple(call for file in all_files for call in _iter_module_sources(file))
    calls = tuple(
        dict.fromkeys(call for call in module_sources if call is not None and call.startswith(_LOCAL_PREFIXES))
    )
    if any(call is None for call in module_sources):
        gaps.append("a module's `source` is missing or not a constant")
    remote_sources = sorted(
        {call for call in module_sources if call is not None and not call.startswith(_LOCAL_PREFIXES)}
    )
    if remote_sources:
        more = f" and {len(remote_sources) - 1} more" if len(remote_sources) > 1 else ""
        gaps.append(f"the remote module {redact_source(remote_sources[0])}{more} may require other providers")
    return Module(requirements=requirements, calls=calls, gaps=tuple(dict.fromkeys(gaps)))


def _read_declared_sources(body: Body, gaps: list[str]) -> dict[str, set[str]]:
    """Return a file's provider sources by local name. A missing `source` implies `hashicorp/NAME`."""
    by_name: dict[str, set[str]] = {}
    blocks = (
        inner for terraform in body.get_blocks("terraform") for inner in terraform.body.get_blocks("required_providers")
    )
    for block in blocks:
        for attribute in block.body.attributes:
            name = attribute.name.lower()
            sources = _read_sources(name, attribute.value)
            if sources is None:
                gaps.append(f"the `source` of provider {name} is not a constant")
            by_name.setdefault(name, set()).update(sources or ())
    return by_name


def _read_declared_versions(body: Body) -> dict[str, set[str | None]]:
    """Return a file's version constraints by local name, with None for a computed one."""
    by_name: dict[str, set[str | None]] = {}
    blocks = (
        inner for terraform in body.get_blocks("terraform") for inner in terraform.body.get_blocks("required_providers")
    )
    for block in blocks:
        for attribute in block.body.attributes:
            versions = by_name.setdefault(attribute.name.lower(), set())
            if isinstance(attribute.value, Table):
                versions.update(_get_string(value) for key, value in attribute.value.entries if key == "version")
            else:
                versions.add(_get_string(attribute.value))
    return by_name


def _iter_legacy_versions(body: Body) -> Iterator[tuple[str, str | None]]:
    """Yield the deprecated `version` arguments of `provider` blocks."""
    for block in body.get_blocks("provider"):
        for name in block.labels[:1]:
            yield from ((name.lower(), _get_string(value)) for value in block.body.get_values("version"))


def _get_string(value: Value) -> str | None:
    return value.value if isinstance(value, Text) else None


def _read_sources(name: str, value: Value) -> set[str] | None:
    """Return the sources in a `required_providers` entry, or None if any is not a constant."""
    if isinstance(value, Text):
        return {name}  # The legacy syntax has only a version.
    if not isinstance(value, Table) or any(key is None for key, _ in value.entries):
        return None
    values = [source for key, source in value.entries if key == "source"]
    sources = {source.value for source in values if isinstance(source, Text)}
    return None if len(sources) < len(set(values)) else sources or {name}


def _iter_used_providers(body: Body) -> Iterator[str]:
    """Yield the local names of the providers that blocks use, whether declared or not."""
    for block in body.get_blocks("provider"):
        yield from (label.lower() for label in block.labels[:1])
    for block in (
        *body.get_blocks(*_RESOURCE_BLOCKS),
        *(inner for check in body.get_blocks("check") for inner in check.body.blocks),
    ):
        yield from _iter_resource_providers(block)
    for block in body.get_blocks("import"):
        for value in (*block.body.get_values("provider"), *block.body.get_values("to")):
            # An import into a child module is that module's requirement.
            yield from (_infer_provider_name(name) for name in _split_reference(value)[:1] if name != "module")


def _iter_resource_providers(block: Block) -> Iterator[str]:
    explicit = [name for value in block.body.get_values("provider") for name in _split_reference(value)[:1]]
    yield from explicit or (_infer_provider_name(label) for label in block.labels[:1])


def _split_reference(value: Value) -> tuple[str, ...]:
    if isinstance(value, Reference):
        return value.names
    return tuple(value.value.split(".")) if isinstance(value, Text) else ()


def _infer_provider_name(type_: str) -> str:
    return type_.partition("_")[0].lower()


def _iter_test_providers(body: Body) -> Iterator[str]:
    for block in body.get_blocks("provider", "mock_provider"):
        yield from (label.lower() for label in block.labels[:1])


def _iter_module_sources(file: SourceFile) -> Iterator[str | None]:
    runs = (inner for run in file.body.get_blocks("run") for inner in run.body.get_blocks("module"))
    for block in runs if file.test else file.body.get_blocks("module"):
        values = block.body.get_values("source")
        yield from (value.value if isinstance(value, Text) else None for value in values or (None,))


def _build_requirement(source: str, versions: set[str | None], gaps: list[str]) -> ProviderRequirement | None:
    """Build a requirement, or return None for a built-in provider or an invalid address."""
    try:
        addresses = frozenset(ProviderAddress.parse(source, default_registry=host) for host in DEFAULT_REGISTRIES)
    except InvalidAddressError:
        gaps.append(f"invalid provider address “{source}”")
        return None
    builtin = {address.namespace for address in addresses} == {BUILTIN_NAMESPACE}
    if builtin and all(address.hostname.ascii in BUILTIN_HOSTS for address in addresses):
        return None
    constants = frozenset(version for version in versions if version is not None)
    return ProviderRequirement(addresses=addresses, constraints=constants if len(constants) == len(versions) else None)
