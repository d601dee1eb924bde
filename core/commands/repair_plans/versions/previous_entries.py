"""Find what a lock file had for a provider before the run."""

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress, Version


def find_starting_version(address: ProviderAddress, target: FixTarget) -> Version | None:
    """Return the version that `--level` measures the step from. Deleting an entry does not lift that limit."""
    entry = target.lock_file.entry(address) or find_equivalent_entry(address, target)
    if entry is None and target.committed is not None:
        entry = target.committed.provider(address)
    if entry is None:
        return None
    return entry.version


def find_equivalent_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the provider's entry for the other default registry, unless the configuration needs both."""
    for other in iter_equivalent_addresses(address):
        if not target.list_requirements(other):
            return target.lock_file.provider(other)
    return None
