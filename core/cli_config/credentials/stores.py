"""Create credential stores backed by the installed helper programs."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.cli_config.credentials.tokens import TokenStore
from lockwarden.core.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.cli_config.parser.locations import Surroundings, container_auth_files, helper_folders
from lockwarden.core.cli_config.parser.settings import BasicCredential, CliConfig
from lockwarden.core.values.secret import Secret

if TYPE_CHECKING:
    from lockwarden.core.cli_config.credentials.helper_programs import HelperLimits
    from lockwarden.core.cli_config.credentials.oci_credentials import OciCredentialStore
    from lockwarden.core.cli_config.credentials.service_helpers import HelperProgram


def token_store(config: CliConfig, surroundings: Surroundings, *, limits: HelperLimits | None = None) -> TokenStore:
    """Create the registry token store. The helper is located now and run on demand."""
    program = find_helper(config, surroundings)
    if program is None:
        return TokenStore(config, surroundings.environ)

    def query_helper(host: str) -> Secret | None:
        from lockwarden.core.cli_config.credentials.service_helpers import ask_service_helper

        directory = _home(surroundings)
        return ask_service_helper(program, host, environ=surroundings.environ, folder=directory, limits=limits)

    return TokenStore(config, surroundings.environ, ask_helper=query_helper)


def find_helper(config: CliConfig, surroundings: Surroundings) -> HelperProgram | None:
    """Locate the configured credentials helper. As in the clients, a missing helper is not an error."""
    helper = config.credentials_helper
    if helper is None:
        return None
    from lockwarden.core.cli_config.credentials.service_helpers import find_service_helper

    return find_service_helper(helper, helper_folders(surroundings))


def oci_credential_store(
    config: CliConfig,
    surroundings: Surroundings,
    *,
    limits: HelperLimits | None = None,
    files: ConfigFiles = ON_DISK,
) -> OciCredentialStore:
    """Create the OCI credential store. Files are read and helpers run on demand."""

    def query_helper(name: str, domain: str) -> BasicCredential | None:
        from lockwarden.core.cli_config.credentials.docker_helpers import ask_docker_helper

        return ask_docker_helper(
            name,
            domain,
            environ=surroundings.environ,
            folder=_home(surroundings),
            windows=surroundings.windows,
            limits=limits,
        )

    from lockwarden.core.cli_config.credentials.oci_credentials import OciCredentialStore

    return OciCredentialStore(config, container_auth_files(surroundings), query_helper, where=files)


def _home(surroundings: Surroundings) -> Path:
    """Prefer the home directory, so that helpers do not run in the audited directory."""
    return Path(surroundings.home or surroundings.directory)
