"""The remedies for a missing approval. Most lead to the TUI's mirror review, and name its default keys."""

from enum import Enum
from typing import Final

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hints import Action, Command, Hint, Remedy, quote_command
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

MAY_BE_OWN_VERSION: Final = "check whether the release was withdrawn. If it is your own build, it needs an approval: "
NAME_MIRROR_HINT: Final = Hint(
    "add `--source` with this provider's mirror. `check` also finds a mirror in your CLI configuration or policy",
    Action.ADD_IN_HOUSE_MIRROR,
)
RENEW_HASH_HINT: Final = Hint(
    "to renew the approval, run " + quote_command("") + ", select the hash and press `R`", Action.RENEW_HASH
)


class RenewApproval(Remedy, frozen=True):
    source: str
    platforms: frozenset[Platform]

    def describe(self) -> str:
        keys = ", select the provider and press `C`"
        return Hint("to renew the approval, run " + quote_command("") + keys, Action.RENEW_PACKAGE)


class Route(Enum):
    """The keys that open the review depend on what the root locks now."""

    LOCKED = "select the provider and press `C`"
    OTHER_VERSION = "select the provider, press `u` and choose that version"
    NO_ENTRY = "select the root and press `f`"
    NOT_LOCKED = f"{OTHER_VERSION}. If the root does not lock the provider yet, press `f` instead"


class ApproveVersion(Remedy, frozen=True):
    """Approve a mirror's packages of the release that a write was refused for."""

    address: ProviderAddress
    version: Version
    route: Route
    lacks_mirror: bool = False
    """Whether the run's sources do not include a mirror."""

    def describe(self) -> str:
        # `u` moves every open root that has the release, so the command must open no other.
        command = Command("", names_each_root=True, uses_default_sources=self.lacks_mirror).offer()
        purpose = f"to review and approve the mirror's packages of version {self.version}"
        text = f"{purpose}, run " + command + f", {self.route.value}"
        if self.lacks_mirror:
            return Hint(text, Action.ADD_OWN_MIRROR, version=self.version)
        if self.route is Route.LOCKED:
            return Hint(text, Action.COMPARE_MIRROR)
        return Hint(text, Action.APPROVE_VERSION, version=self.version)


class LockApprovedVersions(Remedy, frozen=True):
    """Lock the newest approved versions of the in-house providers that `fix` has refused."""

    approved: tuple[tuple[ProviderAddress, Version], ...] = ()
    requested: tuple[tuple[ProviderAddress, Version], ...] = ()
    """The versions that the refused run named for other providers. The command must repeat them."""

    def covers(self, subject: str) -> bool:
        return any(str(address) == subject for address, _ in self.approved)

    def describe(self) -> str:
        options: list[str] = []
        for address, version in sorted((*self.requested, *self.approved), key=lambda release: str(release[0])):
            options += ("--upgrade", f"{address.namespace}/{address.type}={version}")
        command = quote_command("fix", *options, names_each_root=True)
        return "To lock the newest approved version instead, run " + command
