"""Immutable model of a CLI configuration, with the origin of each value."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Final, Self

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import CliConfigError
from lockwarden.core.values.origins import Origin, UsedFile
from lockwarden.core.values.secret import Secret

if TYPE_CHECKING:
    from lockwarden.core.sources.cli_config.parser.diagnostics import IgnoredSetting
    from lockwarden.core.sources.cli_config.parser.repositories import RepositoryPrefix
    from lockwarden.core.sources.cli_config.parser.templates import RepositoryTemplate
    from lockwarden.core.values.provider_patterns import ProviderPattern

_NO_OVERRIDES: Final[Mapping[ProviderAddress, Setting[str]]] = MappingProxyType({})


class Setting[T](Struct, frozen=True):
    """A value and where it is set."""

    value: T
    origin: Origin


def get_effective_base_url(url: str) -> str:
    """Return the base URL that the clients use, dropping everything after the last slash of the path."""
    url = url.partition("#")[0].partition("?")[0]
    head, slash, _ = url.rpartition("/")
    return f"{url}/" if head.endswith(":/") else head + slash


class InstallationMethod(Struct, frozen=True, kw_only=True):
    origin: Origin
    include: tuple[ProviderPattern, ...] = ()
    """Empty to include all providers."""
    exclude: tuple[ProviderPattern, ...] = ()

    def selects(self, address: ProviderAddress, reader: Client | None = None) -> bool:
        """Return whether the patterns match the provider for `reader`, or for either client if None.

        A match does not mean that the source has the provider.
        """
        from lockwarden.core.values.provider_patterns import filter_patterns_for_client, is_provider_selected

        include, exclude = (filter_patterns_for_client(patterns, reader) for patterns in (self.include, self.exclude))
        return is_provider_selected(address, include=include, exclude=exclude)


class Direct(InstallationMethod, frozen=True, kw_only=True):
    """Installs each provider from its origin registry."""

    download_retry_count: int | None = None
    unless_in: tuple[str, ...] = ()
    """Implied mirrors that take precedence. Providers with any package in them are excluded."""


class FilesystemMirror(InstallationMethod, frozen=True, kw_only=True):
    """Installs providers from a local directory."""

    path: str
    """As configured. May be relative to the working directory."""


class NetworkMirror(InstallationMethod, frozen=True, kw_only=True):
    """Installs providers using the provider network mirror protocol."""

    url: str
    """As configured. May contain a username and password."""
    redacted_url: str
    """The URL without userinfo, query and fragment."""
    download_retry_count: int | None = None
    trust_all_hashes: bool = False

    def __repr__(self) -> str:
        """Omit `url`, which may contain secrets."""
        return f"NetworkMirror(shown={self.redacted_url!r}, origin={self.origin!r})"

    @property
    def base_url(self) -> str:
        """The URL against which the clients resolve requests."""
        return get_effective_base_url(self.url)


class OciMirror(InstallationMethod, frozen=True, kw_only=True):
    template: RepositoryTemplate


type Method = Direct | FilesystemMirror | NetworkMirror | OciMirror


class ProviderInstallation(Struct, frozen=True, kw_only=True):
    """Installation methods, in order of precedence."""

    methods: tuple[Method, ...]
    origin: Origin
    implied: bool = False
    """True if these are the defaults used without a `provider_installation` block."""
    dev_overrides: Mapping[ProviderAddress, Setting[str]] = msgspec.field(default_factory=lambda: _NO_OVERRIDES)
    """Directories of development builds, which bypass the lock file."""


class HostServices(Struct, frozen=True, kw_only=True):
    """A `host` block, which overrides service discovery."""

    label: str
    hostname: Hostname | None
    """None if the label is invalid, in which case the block has no effect."""
    services: Mapping[str, str | None]
    """URLs by service ID, which may contain secrets. None for a non-string value, which disables the service."""
    terraform_services: Mapping[str, str | None]
    """Terraform's view of `services`. It uses only a file's last block for a host."""
    origin: Origin

    def get_services(self, client: Client) -> Mapping[str, str | None]:
        return self.terraform_services if client is Client.TERRAFORM else self.services

    def __repr__(self) -> str:
        return f"HostServices(label={self.label!r}, origin={self.origin!r})"


class ServiceCredentials(Struct, frozen=True, kw_only=True):
    """A `credentials` block."""

    label: str
    hostname: Hostname | None
    token: Secret | None
    """None if the block has no usable token. The lookup still stops here."""
    origin: Origin


class CredentialsHelper(Struct, frozen=True, kw_only=True):
    """A `credentials_helper` block."""

    name: str
    arguments: tuple[Secret, ...]
    origin: Origin


class RegistryProtocols(Struct, frozen=True, kw_only=True):
    """A `registry_protocols` block. Unset values are None."""

    retry_count: Setting[int] | None = None
    request_timeout_seconds: Setting[int] | None = None


class BasicCredential(Struct, frozen=True, kw_only=True):
    """A user name and a password."""

    username: str
    password: Secret


class TokenCredential(Struct, frozen=True, kw_only=True):
    """An access token that is sent unchanged. The refresh token is never used."""

    access_token: Secret
    refresh_token: Secret


class HelperCredential(Struct, frozen=True, kw_only=True):
    """A reference to a Docker credential helper."""

    name: str


class InvalidCredential(Struct, frozen=True, kw_only=True):
    """A credentials entry with unusable contents."""

    message: str


type UsableCredential = BasicCredential | TokenCredential | HelperCredential
type ConfiguredCredential = UsableCredential | InvalidCredential


class OciCredentials(Struct, frozen=True, kw_only=True):
    """An `oci_credentials` block."""

    label: str
    prefix: RepositoryPrefix
    credential: ConfiguredCredential
    origin: Origin


class OciDefaults(Struct, frozen=True, kw_only=True):
    """The `oci_default_credentials` block."""

    origin: Origin
    discover_ambient_credentials: bool = True
    docker_style_config_files: tuple[str, ...] | None = None
    """Absolute paths, or None for the default locations."""
    docker_credentials_helper: str = ""


class FileSettings(Struct, frozen=True, kw_only=True):
    path: str
    plugin_cache_dir: Setting[str] | None = None
    plugin_cache_may_break_dependency_lock_file: Setting[bool] | None = None
    hosts: tuple[HostServices, ...] = ()
    credentials: tuple[ServiceCredentials, ...] = ()
    credentials_helpers: tuple[CredentialsHelper, ...] = ()
    registry_protocols: RegistryProtocols | None = None
    provider_installations: tuple[ProviderInstallation, ...] = ()
    oci_defaults: tuple[OciDefaults, ...] = ()
    oci_credentials: tuple[OciCredentials, ...] = ()


class CliConfig(Struct, frozen=True, kw_only=True):
    """The merged settings of all configuration files and the environment."""

    files: tuple[str, ...]
    """Paths of the loaded files, in merge order."""
    used: tuple[UsedFile, ...] = ()
    """The loaded files with their digests."""
    plugin_cache_dir: Setting[str] | None
    plugin_cache_may_break_dependency_lock_file: Setting[bool] | None
    hosts: tuple[HostServices, ...]
    """Unique by label."""
    credentials: tuple[ServiceCredentials, ...]
    """Unique by label."""
    credentials_helper: CredentialsHelper | None
    registry_protocols: RegistryProtocols
    provider_installation: ProviderInstallation | None
    """None if there is no block, so the implied defaults apply."""
    oci_defaults: OciDefaults | None
    oci_credentials: tuple[OciCredentials, ...]
    diagnostics: tuple[Diagnostic, ...]
    ignored: tuple[IgnoredSetting, ...]

    def with_diagnostics(self, diagnostics: Iterable[Diagnostic]) -> Self:
        return replace(self, diagnostics=(*self.diagnostics, *diagnostics))

    def raise_for_errors(self) -> Self:
        """Raise CliConfigError if a file was unreadable. Otherwise return `self`."""
        unreadable = tuple(diagnostic for diagnostic in self.diagnostics if diagnostic.unreadable)
        if unreadable:
            raise CliConfigError(diagnostics=unreadable)
        return self
