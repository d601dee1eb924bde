"""OpenTofu's implicit migration of `hashicorp` providers that Terraform locked.

Follows `internal/depsfile/locks.go` and `internal/command/meta_dependencies.go` in OpenTofu 1.10 and later.
"""

from collections.abc import Callable, Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.addresses import DEFAULT_NAMESPACE, Hostname
from lockwarden.core.values.clients import OPENTOFU_REGISTRY, TERRAFORM_REGISTRY


def moved_entries(providers: Iterable[LockedProvider]) -> tuple[LockedProvider, ...]:
    """Return the entries that `tofu init`, `tofu providers lock` and `tofu providers mirror` add.

    Each `registry.terraform.io/hashicorp` provider without a `registry.opentofu.org` counterpart gets one with the same
    version and constraints. It has no hashes, so its package is trusted on first use. The original entry remains. Other
    namespaces are not migrated, and neither Terraform nor OpenTofu's run-time commands migrate anything.
    """
    return tuple(
        replace(provider, address=moved, hashes=(), moved_from=provider.address)
        for provider, moved in _find_migrations(tuple(providers))
    )


def apply_opentofu_migration(
    lock_file: LockFile,
    *,
    needed: Callable[[ProviderAddress], bool],
    both: Callable[[ProviderAddress, ProviderAddress], bool],
) -> LockFile:
    """Add the entries that OpenTofu migrates, except those the configuration is known not to require.

    `needed` checks whether an address may be required, and `both` whether two addresses are definitely required. An
    entry that is not required is never installed, but it still changes the provider set, which `read_as` records on the
    original. If both addresses are required, the set is already correct.
    """
    read_as = {provider.address: moved for provider, moved in _find_migrations(lock_file.providers)}
    if not read_as:
        return lock_file
    both_required = {old for old, moved in read_as.items() if both(old, moved)}
    return replace(
        lock_file,
        providers=tuple(
            replace(provider, read_as=None if provider.address in both_required else read_as.get(provider.address))
            for provider in lock_file.providers
        ),
        moved=tuple(
            replace(provider, beside_old=provider.moved_from in both_required)
            for provider in moved_entries(lock_file.providers)
            if needed(provider.address)
        ),
    )


def undo_opentofu_migration(lock_file: LockFile) -> LockFile:
    return replace(
        lock_file, providers=tuple(replace(provider, read_as=None) for provider in lock_file.providers), moved=()
    )


def _find_migrations(providers: tuple[LockedProvider, ...]) -> Iterator[tuple[LockedProvider, ProviderAddress]]:
    present = {provider.address for provider in providers}
    host = Hostname.parse(OPENTOFU_REGISTRY)
    for provider in providers:
        address = provider.address
        if address.hostname.ascii == TERRAFORM_REGISTRY and address.namespace == DEFAULT_NAMESPACE:
            moved = ProviderAddress(host, address.namespace, address.type)
            if moved not in present:
                yield provider, moved
