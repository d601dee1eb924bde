"""Interpret lock files as a specific client does, including OpenTofu's address mapping."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.lockfile.migration import as_it_stands, as_opentofu_reads
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.read import client_named_in, parse
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.workspace.files.lock_file_reading import read

if TYPE_CHECKING:
    from lockwarden.core.tfconfig.requirements import Required


def read_for_client(path: Path, second_reader: SecondReader, *, client: Client | None = None) -> LockFile:
    """Read a lock file, or the one in a directory, for `client` or the client in its header. Raises LockFileError."""
    return as_client_reads(read(path, second_reader, client=client), second_reader, client=client)


def as_client_reads(
    lock_file: LockFile,
    second_reader: SecondReader,
    *,
    client: Client | None,
    required: Callable[[], Required] | None = None,
) -> LockFile:
    """Reinterpret a parsed lock file for `client` or the client in its header. Performs blocking I/O.

    OpenTofu maps Terraform registry entries to its own registry. No mapping applies if the client is unknown.
    `required` loads the provider requirements, by default from the lock file's directory. Raises LockFileInvalidError
    if the client rejects the file.
    """
    known_client = client or client_named_in(lock_file.data)
    effective_client = known_client or Client.OPENTOFU
    if lock_file.client is not effective_client:
        lock_file = parse(lock_file.data, path=lock_file.path, second_reader=second_reader, client=effective_client)
    is_mapped = bool(lock_file.moved) or any(provider.read_as is not None for provider in lock_file.providers)
    if known_client is not Client.OPENTOFU:
        return as_it_stands(lock_file) if is_mapped else lock_file
    needs = _Needs(required or _beside(lock_file))
    return lock_file if is_mapped else as_opentofu_reads(lock_file, needed=needs, both=needs.both)


class _Needs:
    """Tests whether a configuration may require a provider, reading it on first use."""

    def __init__(self, required: Callable[[], Required]) -> None:
        self._required = cache(required)

    def __call__(self, address: ProviderAddress) -> bool:
        required = self._required()
        return not required.found or bool(required.open) or required.requires(address)

    def both(self, old: ProviderAddress, new: ProviderAddress) -> bool:
        """Return whether the configuration requires `new`, and also `old` with an explicit host."""
        required = self._required()
        return required.requires(new) and not required.leaves_host_open(old)


def _beside(lock_file: LockFile) -> Callable[[], Required]:

    def load_requirements() -> Required:
        from lockwarden.core.system.configuration_files import required_on_disk  # Rarely needed.

        directory = Path(os.path.realpath(Path(lock_file.path).parent))
        within = folder_with_git(directory / "any") or directory
        return required_on_disk(directory, within=within, client=Client.OPENTOFU)

    return load_requirements
