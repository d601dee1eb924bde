"""Query two origin registries for the same provider versions and compare the results."""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import ORIGINS
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.extras.compare.registry_comparison import ComparedFile, compare_registries
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import OPENTOFU_REGISTRY, TERRAFORM_REGISTRY
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile

_MAX_HOSTS: Final = 2


class ComparedRegistries(Struct, frozen=True, kw_only=True):
    first: Hostname | None
    """None means each provider's own registry."""
    second: Hostname
    include_all: bool = False
    """Whether to also compare providers locked under other registries."""

    def resolve_addresses(self, address: ProviderAddress) -> tuple[ProviderAddress, ProviderAddress] | None:
        """Return the provider's address at each registry, or None to skip it."""
        first = address.hostname if self.first is None else self.first
        if first == self.second or not (self.include_all or address.hostname in {first, self.second}):
            return None
        return replace(address, hostname=first), replace(address, hostname=self.second)


def parse_registries(hosts: Sequence[str]) -> ComparedRegistries:
    """Select the registries to compare. Raises InputError.

    No host selects both default registries. A single host is compared with each provider's own registry.
    """
    hostnames = [Hostname.parse(host) for host in hosts]
    if len(hostnames) > _MAX_HOSTS:
        raise InputError(
            f"cannot compare {len(hostnames)} registries at once (the limit is {_MAX_HOSTS})",
            hint="specify one or two registries",
        )
    if not hostnames:
        return ComparedRegistries(first=Hostname.parse(OPENTOFU_REGISTRY), second=Hostname.parse(TERRAFORM_REGISTRY))
    if len(hostnames) == 1:
        return ComparedRegistries(first=None, second=hostnames[0])
    if hostnames[0] == hostnames[1]:
        raise InputError(f"cannot compare {hostnames[0]} with itself", hint="specify two different registries")
    return ComparedRegistries(first=hostnames[0], second=hostnames[1], include_all=True)


async def compare_files(
    files: Iterable[tuple[LockFile, ReviewContext]],
    registries: ComparedRegistries,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback,
) -> tuple[ComparedFile, ...]:
    """Compare every locked provider at both registries, ignoring mirrors. A policy only excludes its in-house ones.

    Raises ToolError if a required executable is missing.
    """
    lock_files, in_house = [], []
    for original, context in files:
        declared = tuple(entry.address for entry in original.providers if _is_declared(entry.address, context))
        published = tuple(entry for entry in original.providers if entry.address not in declared)
        lock_files.append(replace(original, providers=published))
        in_house.append(declared)

    sides: list[LoadedLockFile] = []
    for number, lock_file in enumerate(lock_files):
        pairs = [(entry, registries.resolve_addresses(entry.address)) for entry in lock_file.providers]
        for side in (0, 1):
            entries = tuple(_replace_address(entry, pair[side]) for entry, pair in pairs if pair is not None)
            sides.append(
                LoadedLockFile(
                    path=f"{number} {side}", lock_file=replace(lock_file, providers=entries, moved=()), problems=()
                )
            )
    origin_options = replace(options.with_base(""), sources=(ORIGINS,))
    result = await audit_files(sides, origin_options, runtime, report)
    reviews = {file.path: file.review for file in result.files}
    compared = []
    for number, lock_file in enumerate(lock_files):
        first, second = (reviews[f"{number} {side}"] for side in (0, 1))
        both = zip(first.providers if first else (), second.providers if second else (), strict=True)
        locked = [
            provider.address
            for provider in lock_file.providers
            if registries.resolve_addresses(provider.address) is not None
        ]
        compared.append(
            ComparedFile(
                path=lock_file.path,
                comparisons=tuple(
                    compare_registries(provider, other, address)
                    for (provider, other), address in zip(both, locked, strict=True)
                ),
                skipped=tuple(provider.address for provider in lock_file.providers if provider.address not in locked),
                in_house=in_house[number],
            )
        )
    return tuple(compared)


def _is_declared(address: ProviderAddress, context: ReviewContext) -> bool:
    """A name stays private until the removal of its declaration is merged."""
    return any(policy.find_in_house_rule(address) for policy in (context.policy, *context.other_side_policies))


def _replace_address(entry: LockedProvider, address: ProviderAddress) -> LockedProvider:
    return replace(entry, address=address, read_as=None, moved_from=None, beside_old=False)
