"""Derive sources, credentials and HTTP settings from the CLI configuration."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from functools import cached_property
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING, Final, Self, assert_never

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.settings.base_guards import check_helper_path, remove_untrusted_mirrors
from lockwarden.core.audit.source_selection.configured_sources import list_configured_sources
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.sources.cli_config.credentials.netrc import Netrc, load_netrc
from lockwarden.core.sources.cli_config.credentials.stores import (
    create_oci_credential_store,
    create_token_store,
    find_helper,
)
from lockwarden.core.sources.cli_config.credentials.tokens import TokenStore
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.method_selection import resolve_installation
from lockwarden.core.sources.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment, list_implied_mirrors
from lockwarden.core.sources.cli_config.parser.settings import (
    BasicCredential,
    CliConfig,
    ProviderInstallation,
    TokenCredential,
)
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values import Client
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.workspace.git.untrusted_paths import NO_UNTRUSTED_PATHS, UntrustedPaths
from lockwarden.core.workspace.installed_providers import VENDORED_MIRROR

if TYPE_CHECKING:
    from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore
    from lockwarden.core.sources.oci.credentials import OciCredential

_MAX_RETRIES: Final = 100
_MAX_TIMEOUT_SECONDS: Final = 86_400


class ClientConfiguration(Struct, frozen=True, kw_only=True, dict=True):
    """A loaded Terraform or OpenTofu CLI configuration and its credential stores."""

    client_env: ClientEnvironment
    config: CliConfig
    installation: ProviderInstallation
    """The effective installation methods, including implied defaults."""
    tokens: TokenStore
    netrc: Netrc
    files: ConfigFiles = ON_DISK
    skipped_mirrors: tuple[str, ...] = ()
    """Mirrors that are not queried because the change under review can modify them."""
    _lock: Lock = msgspec.field(default_factory=Lock)

    @classmethod
    def load(
        cls, client_env: ClientEnvironment, untrusted: UntrustedPaths = NO_UNTRUSTED_PATHS, files: ConfigFiles = ON_DISK
    ) -> Self:
        """Load the configuration without running credentials helpers. Performs blocking I/O.

        Mirrors in `untrusted` are skipped, and a helper there raises InputError. Configuration files are read through
        `files`. Call `config.raise_for_errors` to detect unreadable files.
        """
        config = load_cli_config(client_env, files)
        installation, skipped_mirrors = remove_untrusted_mirrors(
            resolve_installation(config, client_env), client_env, untrusted
        )
        check_helper_path(find_helper(config, client_env), client_env, untrusted)
        return cls(
            client_env=client_env,
            config=config,
            installation=installation,
            tokens=create_token_store(config, client_env),
            # A change under review can name any host, which would then receive the password of a "default" entry.
            netrc=load_netrc(client_env, files, allow_default=not untrusted.roots),
            files=files,
            skipped_mirrors=skipped_mirrors,
        )

    @property
    def oci_credentials(self) -> OciCredentialStore:
        """The OCI credential store, shared by all threads so that files are read and helpers run only once."""
        with self._lock:  # cached_property is not thread-safe.
            return self._oci_credentials

    @cached_property
    def _oci_credentials(self) -> OciCredentialStore:
        return create_oci_credential_store(self.config, self.client_env, files=self.files)

    @property
    def sources(self) -> tuple[SourceSpec, ...]:
        """The default sources, in the order that `init` uses them."""
        return list_configured_sources(self.installation, self.client_env)

    def list_hidden_directories(self, roots: Iterable[Path]) -> list[str]:
        """Return the plugin directories that `provider_installation` turns off, also those of `roots`. Blocks."""
        if self.installation.implied:
            return []
        configured = {*(spec.location for spec in self.sources), *self.skipped_mirrors}
        vendored = (os.path.abspath(root / VENDORED_MIRROR) for root in roots)  # noqa: PTH100 - keeps symlinks
        directories = dict.fromkeys((*map(str, list_implied_mirrors(self.client_env)), *vendored))
        return [directory for directory in directories if directory not in configured and os.path.lexists(directory)]

    @property
    def used(self) -> UsedConfiguration:
        """A summary of the configuration for reports."""
        return UsedConfiguration(
            files=self.config.used, replaced_hosts=tuple(sorted(self.get_service_overrides(Client.OPENTOFU)))
        )

    def get_service_overrides(self, client: Client) -> Mapping[str, Mapping[str, str | None]]:
        """Return the services in `host` blocks as `client` reads them. The last block for a host wins."""
        blocks = (block for block in self.config.hosts if block.hostname is not None)
        return {block.hostname.ascii: block.get_services(client) for block in blocks if block.hostname is not None}

    @cached_property
    def proxied_registries(self) -> frozenset[str]:
        """The public registries that a `host` block replaces with another server."""
        proxied = (host for client in Client for host in find_proxies(self.get_service_overrides(client)))
        return DEFAULT_REGISTRIES.intersection(proxied)

    @property
    def hosts_with_provider_service(self) -> frozenset[str]:
        """The hosts whose `host` block sets `providers.v1`."""
        overrides = self.get_service_overrides(self.client_env.client)
        return frozenset(host for host, services in overrides.items() if "providers.v1" in services)

    @property
    def installs_only_from_mirrors(self) -> bool:
        return all(source.kind is not SourceKind.DIRECT for source in self.sources)

    @property
    def registries_installed_by_proxy(self) -> frozenset[str]:
        """The public registries whose proxy `init` installs from. Saving `with_origin` would make checks skip it."""
        if self.installs_only_from_mirrors:
            return frozenset()
        return self.proxied_registries

    def apply_http_settings(self, settings: HttpSettings) -> HttpSettings:
        """Apply the configured retry count and timeout. Environment precedence is already resolved in `config`."""
        protocols = self.config.registry_protocols
        retries, seconds = protocols.retry_count, protocols.request_timeout_seconds
        if retries is not None:
            settings = replace(settings, metadata_retries=clamp_retries(retries.value))
        if seconds is not None and seconds.value > 0:
            settings = replace(settings, metadata_timeout=float(min(seconds.value, _MAX_TIMEOUT_SECONDS)))
        return settings


def find_proxies(overrides: Mapping[str, Mapping[str, str | None]]) -> dict[str, str]:
    """Map each registry host to the other host that its `host` block sends provider requests to."""
    proxies = {}
    for host, services in overrides.items():
        _, _, location = (services.get("providers.v1") or "").partition("//")
        authority = re.split("[/?#]", location, maxsplit=1)[0].rpartition("@")[2].lower().removesuffix(":443")
        if authority not in {"", host}:
            proxies[host] = authority
    return proxies


def clamp_retries(retries: int) -> int:
    return max(0, min(retries, _MAX_RETRIES))


class ConfiguredOciCredentials(Struct, frozen=True):
    """Adapter that supplies configured credentials to the OCI client."""

    configured: ClientConfiguration
    catch_all: bool = True
    """Whether to use helpers that are not configured for a specific registry."""

    def lookup(self, domain: str, repository: str) -> OciCredential | None:
        """Return the repository's credentials, or None for anonymous access. May block. Raises NoAnswerError."""
        from lockwarden.core.sources.oci.credentials import OciCredential

        result = self.configured.oci_credentials.find(domain, repository, catch_all=self.catch_all)
        match result.credential:
            case None:
                return None
            case BasicCredential(username=username, password=password):
                return OciCredential(origin=result.description, username=username, password=password.expose())
            case TokenCredential(access_token=token):
                return OciCredential(origin=result.description, access_token=token.expose())
            case _:
                assert_never(result.credential)
