"""Resolve a `PROVIDER@VERSION` argument to a release, and to the root whose rules apply to it."""

from collections.abc import Sequence

from lockwarden.core.commands.packages.release_packages import ReleaseInRoot
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.values import Client, ProviderAddress, Version
from lockwarden.core.values.clients import TERRAFORM_REGISTRY
from lockwarden.core.values.errors import InputError, InvalidVersionError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.discovery.named_releases import match_providers


def resolve_release(
    argument: str, files: Sequence[LoadedLockFile], finder: ContextFinder, client: Client | None
) -> ReleaseInRoot:
    """Return the release without hashes. `client` is the user's choice, if any. Raises InputError."""
    name, _, version_text = argument.rpartition("@")
    try:
        version = Version.parse(version_text.removeprefix("v"))
    except InvalidVersionError as error:
        raise InputError(
            f"“{argument}” is not a file, and “{version_text}” is not a version",
            hint="pass a zip archive, or PROVIDER@VERSION such as hashicorp/aws@6.0.0",
        ) from error
    lock_files = [file.lock_file for file in files if file.lock_file is not None]
    address = _resolve_address(name, lock_files, client)
    entry = LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)

    for file in files:
        if file.lock_file is not None and file.lock_file.entry(address) is not None:
            return ReleaseInRoot(entry=entry, lock_file=file.lock_file, context=file.context)

    # No root locks the provider, so the policy of the current directory applies.
    if client is None and address.hostname.ascii == TERRAFORM_REGISTRY:
        client = Client.TERRAFORM
    client = client or _guess_client(lock_files)
    empty = LockFile(path=LOCK_FILE_NAME, data=b"", providers=(), warnings=(), client=client)
    return ReleaseInRoot(entry=entry, lock_file=empty, context=finder.load_context(empty))


def _resolve_address(name: str, lock_files: Sequence[LockFile], client: Client | None) -> ProviderAddress:
    default = ProviderAddress.parse(name, default_registry=(client or _guess_client(lock_files)).default_registry)
    locked = match_providers(name, (entry.address for file in lock_files for entry in file.entries))

    # `--client` chooses between the public registries, whichever of them the lock files use.
    if client is not None:
        locked = {address for address in locked if address.hostname.ascii != client.other.default_registry}
    if len(locked) > 1:
        raise InputError(
            f"“{name}” is ambiguous: it could mean {' or '.join(sorted(map(str, locked)))}",
            hint="use the full address of the provider, including its registry host",
        )
    return next(iter(locked), default)


def _guess_client(lock_files: Sequence[LockFile]) -> Client:
    """Follow the lock files if they agree. Otherwise assume OpenTofu, as for a lock file without a header."""
    if {file.client for file in lock_files} == {Client.TERRAFORM}:
        return Client.TERRAFORM
    return Client.OPENTOFU
