"""The `lockwarden.config/1` JSON report. It contains no secrets."""

from typing import Literal, Self

from msgspec import Struct

from lockwarden.cli.config.text_report import ConfigReport, RegistryListing, ServedProvider
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.sources.cli_config.describe import DescribedLine, MethodMatch, Section
from lockwarden.core.sources.cli_config.parser.settings import Setting
from lockwarden.core.values.origins import Origin, OriginKind


class OriginJson(Struct, frozen=True, kw_only=True):
    """Where a setting is defined."""

    kind: OriginKind
    name: str
    """File path or environment variable name. Empty for a default."""
    line: int | None
    """Line number, starting at 1. Null for a whole file or an origin that is not a file."""

    @classmethod
    def from_origin(cls, origin: Origin) -> Self:
        return cls(kind=origin.kind, name=origin.name, line=origin.line or None)


class SettingJson(Struct, frozen=True, kw_only=True):
    """One human-readable configuration entry."""

    section: Section
    name: str
    """The label of the entry: a setting name, a host, a severity or the number of an installation method."""
    value: str
    """Display text. The wording may change between releases."""
    origin: OriginJson | None
    """Where the setting is defined. Null if `value` already gives the location."""
    hint: str
    """How to correct the setting. May be empty."""

    @classmethod
    def from_line(cls, line: DescribedLine) -> Self:
        return cls(
            section=line.section,
            name=line.name,
            value=line.value,
            origin=None if line.origin is None else OriginJson.from_origin(line.origin),
            hint=line.hint,
        )


class OverrideJson(Struct, frozen=True, kw_only=True):
    """An entry of `dev_overrides`."""

    folder: str
    origin: OriginJson

    @classmethod
    def from_setting(cls, override: Setting[str] | None) -> Self | None:
        return None if override is None else cls(folder=override.value, origin=OriginJson.from_origin(override.origin))


class MethodJson(Struct, frozen=True, kw_only=True):
    """An installation method and whether it matches the provider."""

    method: str
    """Description of the method and where it is defined."""
    origin: OriginJson
    serves: bool

    @classmethod
    def from_method(cls, served: MethodMatch) -> Self:
        return cls(method=served.description, origin=OriginJson.from_origin(served.method.origin), serves=served.serves)


class ServedProviderJson(Struct, frozen=True, kw_only=True):
    """How a provider is installed. It cannot be installed without a matching method or an override."""

    address: str
    dev_override: OverrideJson | None
    """Local build that takes precedence over all methods and the lock file."""
    methods: list[MethodJson]
    """All installation methods, in the order that `init` tries them."""

    @classmethod
    def from_provider(cls, provider: ServedProvider) -> Self:
        return cls(
            address=str(provider.address),
            dev_override=OverrideJson.from_setting(provider.override),
            methods=[MethodJson.from_method(method) for method in provider.methods],
        )


class RegistryJson(Struct, frozen=True, kw_only=True):
    """The result of listing the repositories of an OCI mirror."""

    template: str
    """The mirror's repository template, as configured."""
    answered: bool
    """False if the registry could not be queried."""
    offers_a_list: bool
    """Whether the registry returned a repository list. Many public registries do not."""
    detail: str
    """Human-readable description of the result."""
    hint: str
    """What to do if the query failed. May be empty."""
    repositories: list[str]
    """Repositories that match the template, as REGISTRY/PATH. The list may be incomplete."""

    @classmethod
    def from_registry(cls, registry: RegistryListing) -> Self:
        return cls(
            template=registry.template,
            answered=registry.answered,
            offers_a_list=registry.offered,
            detail=registry.detail,
            hint=registry.hint,
            repositories=list(registry.repositories),
        )


class ConfigJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden config --format json`.

    It contains no secrets. Within version 1, fields may be added but are never removed or redefined.
    """

    schema: Literal["lockwarden.config/1"] = "lockwarden.config/1"
    exit_code: ExitCode
    """0: passed. 1: configuration errors, or a provider has no installation method. 2: a file is unreadable. 3: a
    registry did not respond.
    """
    settings: list[SettingJson]
    """All settings, ordered by section."""
    providers: list[ServedProviderJson]
    """The requested providers, or those in the current directory's lock file."""
    registries: list[RegistryJson]
    """The repositories that each OCI mirror lists. Empty without --ask."""


def render_config_json(report: ConfigReport) -> str:
    """Render the report as indented ASCII JSON with a trailing newline."""
    document = ConfigJson(
        exit_code=report.exit_code,
        settings=[SettingJson.from_line(line) for line in report.lines],
        providers=[ServedProviderJson.from_provider(provider) for provider in report.providers],
        registries=[RegistryJson.from_registry(registry) for registry in report.registries],
    )
    return format_json(document)
