"""Immutable model of a dependency lock file."""

from collections.abc import Mapping
from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.values import Client, Hash, ProviderAddress, Version
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.hashes import PREFERRED_SCHEMES

LOCK_FILE_NAME: Final = ".terraform.lock.hcl"


class LockedHash(Struct, frozen=True, kw_only=True):
    """An element of a provider's `hashes` list."""

    hash: Hash
    line: int


class LockedProvider(Struct, frozen=True, kw_only=True, dict=True):
    """One `provider` block."""

    address: ProviderAddress
    version: Version
    constraints: str
    """In canonical form, for information only; empty when there are none."""
    hashes: tuple[LockedHash, ...]
    """In file order, including duplicates, unknown schemes and malformed hashes."""
    line: int
    """The first line of the block."""
    read_as: ProviderAddress | None = None
    """The address to which OpenTofu migrates this entry, unless the configuration requires both addresses."""
    moved_from: ProviderAddress | None = None
    """The address from which OpenTofu migrated this entry. None for entries written in the file."""
    beside_old: bool = False
    """Whether both addresses are known to be required, so `init` and OpenTofu's provider set check accept both."""

    @property
    def protects(self) -> bool:
        """Whether `init` verifies packages against this entry, which requires a hash with a known scheme.

        A malformed hash also enables verification: on its own, it causes every package to be rejected.
        """
        return any(locked.hash.scheme in PREFERRED_SCHEMES for locked in self.hashes)

    @cached_property
    def hash_set(self) -> frozenset[Hash]:
        return frozenset(locked.hash for locked in self.hashes)


class LockFile(Struct, frozen=True, kw_only=True, dict=True):
    """A valid lock file and the bytes it was parsed from."""

    path: str
    data: bytes
    providers: tuple[LockedProvider, ...]
    """In file order."""
    warnings: tuple[Diagnostic, ...]
    """Warnings and notes; never errors."""
    client: Client
    """The tool that maintains the file, detected from the header comment unless overridden."""
    moved: tuple[LockedProvider, ...] = ()
    """The entries that OpenTofu implicitly migrates from Terraform addresses."""
    is_moving_to_opentofu: bool = False
    """Whether the header names OpenTofu, but Terraform's rules apply because the base revision's header names it."""

    @property
    def entries(self) -> tuple[LockedProvider, ...]:
        """The written and migrated entries."""
        return (*self.providers, *self.moved)

    def entry(self, address: ProviderAddress) -> LockedProvider | None:
        """Look up a written or migrated entry. `provider` returns only written entries."""
        written = self._by_address.get(address)
        if written is not None or not self.moved:
            return written
        return next((provider for provider in self.moved if provider.address == address), None)

    def provider(self, address: ProviderAddress) -> LockedProvider | None:
        return self._by_address.get(address)

    @cached_property
    def _by_address(self) -> Mapping[ProviderAddress, LockedProvider]:
        return {provider.address: provider for provider in reversed(self.providers)}
