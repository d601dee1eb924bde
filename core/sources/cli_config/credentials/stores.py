"""Create credential stores backed by the installed helper programs."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.sources.cli_config.credentials.tokens import TokenStore
from lockwarden.core.sources.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.sources.cli_config.parser.locations import (
    ClientEnvironment,
    list_container_auth_files,
    list_helper_directories,
)
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential, CliConfig
from lockwarden.core.values.secret import Secret

if TYPE_CHECKING:
    from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits
    from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore
    from lockwarden.core.sources.cli_config.credentials.service_helpers import HelperProgram


def create_token_store(
    config: CliConfig, client_env: ClientEnvironment, *, limits: HelperLimits | None = None
) -> TokenStore:
    """Create the registry token store. The helper is located now and run on demand."""
    program = find_helper(config, client_env)
    if program is None:
        return TokenStore(config, client_env.environ)

    def query_helper(host: str) -> Secret | None:
        from lockwarden.core.sources.cli_config.credentials.service_helpers import query_service_helper

        directory = _get_helper_cwd(client_env)
        return query_service_helper(program, host, environ=client_env.environ, directory=directory, limits=limits)

    return TokenStore(config, client_env.environ, query_helper=query_helper)


def find_helper(config: CliConfig, client_env: ClientEnvironment) -> HelperProgram | None:
    """Locate the configured credentials helper. As in the clients, a missing helper is not an error."""
    helper = config.credentials_helper
    if helper is None:
        return None
    from lockwarden.core.sources.cli_config.credentials.service_helpers import find_service_helper

    return find_service_helper(helper, list_helper_directories(client_env))


def create_oci_credential_store(
    config: CliConfig,
    client_env: ClientEnvironment,
    *,
    limits: HelperLimits | None = None,
    files: ConfigFiles = ON_DISK,
) -> OciCredentialStore:
    """Create the OCI credential store. Files are read and helpers run on demand."""

    def query_helper(name: str, domain: str) -> BasicCredential | None:
        from lockwarden.core.sources.cli_config.credentials.docker_helpers import query_docker_helper

        return query_docker_helper(
            name,
            domain,
            environ=client_env.environ,
            directory=_get_helper_cwd(client_env),
            windows=client_env.is_windows,
            limits=limits,
        )

    from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore

    return OciCredentialStore(config, list_container_auth_files(client_env), query_helper, config_files=files)


def _get_helper_cwd(client_env: ClientEnvironment) -> Path:
    """Prefer the home directory, so that helpers do not run in the audited directory."""
    return Path(client_env.home or client_env.directory)
