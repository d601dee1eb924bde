"""Derive sources, credentials and HTTP settings from the CLI configuration."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from threading import Lock
from typing import TYPE_CHECKING, Final, Self, assert_never

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.configured_sources import configured_sources
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.cli_config.base_guards import out_of_reach, refuse_helper
from lockwarden.core.cli_config.credentials.netrc import Netrc, load_netrc
from lockwarden.core.cli_config.credentials.stores import find_helper, oci_credential_store, token_store
from lockwarden.core.cli_config.credentials.tokens import TokenStore
from lockwarden.core.cli_config.loading import load_cli_config
from lockwarden.core.cli_config.method_selection import effective_installation
from lockwarden.core.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.cli_config.parser.locations import Surroundings
from lockwarden.core.cli_config.parser.settings import BasicCredential, CliConfig, ProviderInstallation, TokenCredential
from lockwarden.core.git.untrusted_paths import NO_REACH, Reach
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.values.clients import Client

if TYPE_CHECKING:
    from lockwarden.core.cli_config.credentials.oci_credentials import OciCredentialStore
    from lockwarden.core.oci.credentials import OciCredential

_MOST_RETRIES: Final = 100
_LONGEST_TIMEOUT: Final = 86_400


class Configured(Struct, frozen=True, kw_only=True, dict=True):
    """A loaded Terraform or OpenTofu CLI configuration and its credential stores."""

    surroundings: Surroundings
    config: CliConfig
    installation: ProviderInstallation
    """The effective installation methods, including implied defaults."""
    tokens: TokenStore
    netrc: Netrc
    files: ConfigFiles = ON_DISK
    passed_over: tuple[str, ...] = ()
    """Mirrors that are not queried because the change under review can modify them."""
    _once: Lock = msgspec.field(default_factory=Lock)

    @classmethod
    def of(cls, surroundings: Surroundings, reach: Reach = NO_REACH, files: ConfigFiles = ON_DISK) -> Self:
        """Load the configuration without running credentials helpers. Performs blocking I/O.

        Mirrors in `untrusted` are skipped, and a helper there raises InputError. Configuration files are read through
        `files`. Call `config.raise_for_errors` to detect unreadable files.
        """
        config = load_cli_config(surroundings, files)
        installation, skipped_mirrors = out_of_reach(effective_installation(config, surroundings), surroundings, reach)
        refuse_helper(find_helper(config, surroundings), surroundings, reach)
        return cls(
            surroundings=surroundings,
            config=config,
            installation=installation,
            tokens=token_store(config, surroundings),
            # A change under review can name any host, which would then receive the password of a "default" entry.
            netrc=load_netrc(surroundings, files, allow_default=not reach.roots),
            files=files,
            passed_over=skipped_mirrors,
        )

    @property
    def oci_credentials(self) -> OciCredentialStore:
        """The OCI credential store, shared by all threads so that files are read and helpers run only once."""
        with self._once:  # cached_property is not thread-safe since Python 3.12.
            return self._oci_credentials

    @cached_property
    def _oci_credentials(self) -> OciCredentialStore:
        return oci_credential_store(self.config, self.surroundings, files=self.files)

    @property
    def sources(self) -> tuple[SourceSpec, ...]:
        """The default sources, in the order that `init` uses them."""
        return configured_sources(self.installation, self.surroundings)

    @property
    def used(self) -> UsedConfiguration:
        """A summary of the configuration for reports."""
        return UsedConfiguration(files=self.config.used, replaced_hosts=tuple(sorted(self.services(Client.OPENTOFU))))

    def services(self, client: Client) -> Mapping[str, Mapping[str, str | None]]:
        """Return the services in `host` blocks as `client` reads them. The last block for a host wins."""
        blocks = (block for block in self.config.hosts if block.hostname is not None)
        return {block.hostname.ascii: block.services_to(client) for block in blocks if block.hostname is not None}

    def http(self, settings: HttpSettings) -> HttpSettings:
        """Apply the configured retry count and timeout. Environment precedence is already resolved in `config`."""
        protocols = self.config.registry_protocols
        retries, seconds = protocols.retry_count, protocols.request_timeout_seconds
        if retries is not None:
            settings = replace(settings, metadata_retries=within(retries.value))
        if seconds is not None and seconds.value > 0:
            settings = replace(settings, metadata_timeout=float(min(seconds.value, _LONGEST_TIMEOUT)))
        return settings


def within(retries: int) -> int:
    return max(0, min(retries, _MOST_RETRIES))


class ConfiguredOciCredentials(Struct, frozen=True):
    """Adapter that supplies configured credentials to the OCI client."""

    configured: Configured

    def lookup(self, domain: str, repository: str) -> OciCredential | None:
        """Return the repository's credentials, or None for anonymous access. May block. Raises NoAnswerError."""
        from lockwarden.core.oci.credentials import OciCredential

        result = self.configured.oci_credentials.find(domain, repository)
        match result.credential:
            case None:
                return None
            case BasicCredential(username=username, password=password):
                return OciCredential(origin=result.shown, username=username, password=password.expose())
            case TokenCredential(access_token=token):
                return OciCredential(origin=result.shown, access_token=token.expose())
            case _:
                assert_never(result.credential)
