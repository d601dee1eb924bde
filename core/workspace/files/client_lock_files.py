"""Interpret lock files as a specific client does, including OpenTofu's address mapping."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.terraform.lockfile.migration import apply_opentofu_migration, undo_opentofu_migration
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.read import client_named_in, parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_path
from lockwarden.core.workspace.git.paths import find_git_root

if TYPE_CHECKING:
    from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements


def read_for_client(path: Path, second_reader: SecondReader, *, client: Client | None = None) -> LockFile:
    """Read a lock file, or the one in a directory, for `client` or the client in its header. Raises LockFileError."""
    return reinterpret_for_client(read_lock_file_path(path, second_reader, client=client), second_reader, client=client)


def reinterpret_for_client(
    lock_file: LockFile,
    second_reader: SecondReader,
    *,
    client: Client | None,
    required: Callable[[], ConfigurationRequirements] | None = None,
) -> LockFile:
    """Reinterpret a parsed lock file for `client` or the client in its header. Performs blocking I/O.

    OpenTofu maps Terraform registry entries to its own registry. No mapping applies if the client is unknown.
    `required` loads the provider requirements, by default from the lock file's directory. Raises LockFileInvalidError
    if the client rejects the file.
    """
    known_client = client or client_named_in(lock_file.data)
    effective_client = known_client or Client.OPENTOFU
    if lock_file.client is not effective_client:
        lock_file = parse_lock_file(
            lock_file.data, path=lock_file.path, second_reader=second_reader, client=effective_client
        )
    is_mapped = bool(lock_file.moved) or any(provider.read_as is not None for provider in lock_file.providers)
    if known_client is not Client.OPENTOFU:
        return undo_opentofu_migration(lock_file) if is_mapped else lock_file
    needs = _LazyRequirements(required or partial(_read_requirements_beside, lock_file))
    return lock_file if is_mapped else apply_opentofu_migration(lock_file, needed=needs, both=needs.requires_both)


class _LazyRequirements:
    """Tests whether a configuration may require a provider, reading it on first use."""

    def __init__(self, required: Callable[[], ConfigurationRequirements]) -> None:
        self._required = cache(required)

    def __call__(self, address: ProviderAddress) -> bool:
        required = self._required()
        return not required.has_configuration or bool(required.gaps) or required.requires(address)

    def requires_both(self, old: ProviderAddress, new: ProviderAddress) -> bool:
        """Return whether the configuration requires `new`, and also `old` with an explicit host."""
        required = self._required()
        return required.requires(new) and not required.has_implicit_host(old)


def _read_requirements_beside(lock_file: LockFile) -> ConfigurationRequirements:
    from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk  # Rarely needed.

    directory = Path(os.path.realpath(Path(lock_file.path).parent))
    within = find_git_root(directory / "any") or directory
    return read_requirements_from_disk(directory, within=within, client=Client.OPENTOFU)
