"""The mirror packages that fail a check because they differ from the publisher's, until someone approves them."""

from datetime import date

from msgspec import Struct

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version


class MismatchedBuild(Struct, frozen=True):
    address: ProviderAddress
    version: Version
    platform: Platform
    hash: Hash

    def is_approved(self, approvals: Approvals, today: date) -> bool:
        platforms = frozenset({self.platform})
        return approvals.find_valid(self.address, self.version, self.hash, today=today, platforms=platforms) is not None
