"""The text report of `lockwarden config`. It contains no secrets."""

from collections.abc import Iterator
from itertools import groupby
from typing import Final

from msgspec import Struct

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.sources.cli_config.describe import DescribedLine, MethodMatch
from lockwarden.core.sources.cli_config.parser.settings import Setting
from lockwarden.core.values import ProviderAddress

_MAX_REPOSITORIES: Final = 50


class ServedProvider(Struct, frozen=True, kw_only=True):
    address: ProviderAddress
    methods: tuple[MethodMatch, ...]
    override: Setting[str] | None
    """The `dev_overrides` directory, which takes precedence over all methods."""

    @property
    def is_installable(self) -> bool:
        return self.override is not None or any(method.serves for method in self.methods)


class RegistryListing(Struct, frozen=True, kw_only=True):
    """The result of listing the repositories of an OCI mirror."""

    template: str
    offered: bool
    """Whether the registry returned a repository list."""
    answered: bool
    """False if the registry could not be queried."""
    detail: str
    hint: str = ""
    repositories: tuple[str, ...] = ()
    """Repositories that match the template."""


class ConfigReport(Struct, frozen=True, kw_only=True):
    lines: tuple[DescribedLine, ...]
    providers: tuple[ServedProvider, ...]
    registries: tuple[RegistryListing, ...]
    exit_code: ExitCode


def format_config_report(report: ConfigReport) -> Iterator[str]:
    """Yield the settings by section, each followed by its origin."""
    for number, (section, described) in enumerate(groupby(report.lines, key=lambda line: line.section)):
        yield from ("",) if number else ()
        yield _capitalize(section.label)
        for line in described:
            location = f"  [{line.origin}]" if line.origin is not None else ""
            yield f"  {line.name}: {line.value}{location}"
            yield from (f"    → {line.hint}",) if line.hint else ()
    if report.providers:
        yield from ("", "Installation methods by provider")
    for provider in report.providers:
        yield f"  {provider.address}"
        yield from (f"    {line}" for line in _format_provider(provider))
    if report.registries:
        yield from ("", "Matching repositories")
    for registry in report.registries:
        yield from _format_registry(registry)


def _capitalize(section: str) -> str:
    return section[:1].upper() + section[1:]


def _format_provider(provider: ServedProvider) -> Iterator[str]:
    if provider.override is not None:
        yield f"! dev_overrides: {provider.override.value}, bypasses the lock file  [{provider.override.origin}]"
    for method in provider.methods:
        yield f"✓ {method.description}" if method.serves else f"· not used: {method.description}"
    if not provider.is_installable:
        yield "✗ no installation method matches, so `init` cannot install this provider"


def _format_registry(registry: RegistryListing) -> Iterator[str]:
    glyph = "✓" if registry.offered else "·" if registry.answered else "?"
    yield f"  {glyph} oci://{registry.template}: {registry.detail}"
    yield from (f"    → {registry.hint}",) if registry.hint else ()
    yield from (f"      {name}" for name in registry.repositories[:_MAX_REPOSITORIES])
    if len(registry.repositories) > _MAX_REPOSITORIES:
        yield f"      and {len(registry.repositories) - _MAX_REPOSITORIES} more (see `--format json`)"
