"""Determine which installation methods apply to a provider."""

from collections.abc import Callable, Iterable
from pathlib import Path, PurePath

from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment, list_implied_mirrors
from lockwarden.core.sources.cli_config.parser.settings import (
    CliConfig,
    Direct,
    FilesystemMirror,
    Method,
    ProviderInstallation,
)
from lockwarden.core.system.on_demand import demand
from lockwarden.core.values import Client, ProviderAddress, Version
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.origins import BY_DEFAULT

ContainsProvider = Callable[[str, ProviderAddress], bool]
"""Tests whether a directory contains any package of a provider."""


def resolve_installation(config: CliConfig, client_env: ClientEnvironment) -> ProviderInstallation:
    """Return the configured installation methods, or else the implied defaults. Performs blocking I/O."""
    if config.provider_installation is not None:
        return config.provider_installation
    return build_implied_installation(path for path in list_implied_mirrors(client_env) if _is_directory(path))


def build_implied_installation(directories: Iterable[PurePath]) -> ProviderInstallation:
    """Return the implied mirrors, followed by `direct` for providers that none of them contains."""
    paths = tuple(str(directory) for directory in directories)
    mirrors = (FilesystemMirror(origin=BY_DEFAULT, path=path) for path in paths)
    direct = Direct(origin=BY_DEFAULT, unless_in=paths)
    return ProviderInstallation(methods=(*mirrors, direct), origin=BY_DEFAULT, implied=True)


def list_local_versions(directory: str, address: ProviderAddress) -> frozenset[Version]:
    """Return the provider's versions in a directory. As in the clients, an unreadable directory has none."""
    try:
        from lockwarden.core.sources.local.layout import find_provider

        return frozenset(package.version for package in find_provider(Path(directory), address).packages)
    except SourceError:
        return frozenset()


def contains_provider(directory: str, address: ProviderAddress) -> bool:
    return bool(list_local_versions(directory, address))


def serves_provider(
    method: Method,
    address: ProviderAddress,
    *,
    reader: Client | None = None,
    contains: ContainsProvider = contains_provider,
) -> bool:
    """Return whether the method applies to the provider for `reader`, or for either client if None. May block."""
    if not method.selects(address, reader):
        return False
    return not (isinstance(method, Direct) and any(contains(directory, address) for directory in method.unless_in))


def _is_directory(path: PurePath) -> bool:
    demand(Path(path))
    try:
        return Path(path).is_dir()
    except OSError, ValueError:
        return False
