"""Resolve the providers that the user names on the command line."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.values import Client, ProviderAddress, Version
from lockwarden.core.values.errors import InputError, InvalidVersionError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.files.lock_file_reading import locate_lock_file


def match_providers(name: str, addresses: Iterable[ProviderAddress]) -> set[ProviderAddress]:
    """Return the addresses that a type, `NAMESPACE/TYPE` or full address refers to."""
    return {address for address in addresses if f"/{address}".endswith(f"/{name.lower()}")}


def substitute_releases(
    files: Sequence[LoadedLockFile], arguments: Iterable[str], finder: ContextFinder
) -> list[LoadedLockFile]:
    """Return the files as if they locked only the `PROVIDER=VERSION` arguments. Raises InputError.

    A release is shown under the policy of each file that locks its provider, or else under that of the first file.
    """
    readable = [file for file in files if file.lock_file is not None]
    if not readable:  # The user may be about to create the first lock file.
        path = locate_lock_file(Path(files[0].path if files else LOCK_FILE_NAME))
        empty = LockFile(path=str(path), data=b"", providers=(), warnings=(), client=finder.client or Client.OPENTOFU)
        readable = [LoadedLockFile(path=empty.path, lock_file=empty, problems=(), context=finder.load_context(empty))]
    lock_files = [file.lock_file for file in readable if file.lock_file is not None]
    releases = [entry for argument in arguments for entry in _parse_release(argument, lock_files, finder.client)]

    substituted = []
    for entry in releases:
        users = [file for file in readable if file.lock_file and file.lock_file.entry(entry.address)]
        for file in users or readable[:1]:
            assert file.lock_file is not None  # noqa: S101 - only readable files remain
            substituted.append(replace(file, lock_file=replace(file.lock_file, providers=(entry,), moved=())))
    return substituted


def _parse_release(argument: str, lock_files: Collection[LockFile], client: Client | None) -> Iterator[LockedProvider]:
    name, _, version_text = argument.replace("@", "=").partition("=")
    try:
        version = Version.parse(version_text)
    except InvalidVersionError as error:
        raise InputError(
            f"the release “{argument}” has no valid version", hint="use PROVIDER=VERSION, such as hashicorp/aws=6.0.0"
        ) from error
    addresses = match_providers(name, (entry.address for file in lock_files for entry in file.entries))
    if not addresses:
        # Without a lock file, nothing says which client's registry is meant.
        registries = {file.client.default_registry for file in lock_files if file.data or client is not None}
        if name.count("/") < (1 if registries else 2):
            raise InputError(f"no provider named “{name}” is locked", hint="use its full address, HOST/NAMESPACE/TYPE")
        hosts = registries or {Client.OPENTOFU.default_registry}
        addresses = {ProviderAddress.parse(name, default_registry=host) for host in hosts}
    for address in sorted(addresses, key=str):
        yield LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
