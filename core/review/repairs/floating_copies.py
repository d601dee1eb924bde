"""Find out whether only an installed module that may be outdated excludes a provider version.

A colleague may have upgraded the provider with a newer release of that module. So `fix` and `resolve` lower no version
for a copy that was not compared with its source. That includes a call that the branch has edited: a wider range still
accepts the old copy, and a branch can be older than the module's latest release.
"""

from msgspec.structs import replace

from lockwarden.core.review.repairs.repair_rules import may_allow
from lockwarden.core.terraform.configuration.requirements import (
    ConfigurationRequirements,
    FloatingCopy,
    ProviderRequirement,
)
from lockwarden.core.values import Client, ProviderAddress, Version


def omit_floating_copies(required: ConfigurationRequirements) -> ConfigurationRequirements:
    """Return the requirements that a fresh `init` is sure to have too."""
    in_copies = {item for copy in required.floating_copies for item in required.requirements if copy.contains(item)}
    return _select(required, required.requirements - in_copies)


def find_excluding_copy(
    required: ConfigurationRequirements, client: Client, address: ProviderAddress, version: Version
) -> FloatingCopy | None:
    for copy in required.floating_copies:
        in_copy = _select(required, frozenset(filter(copy.contains, required.requirements)))
        if not may_allow(in_copy, client, address, version):
            return copy
    return None


def _select(required: ConfigurationRequirements, kept: frozenset[ProviderRequirement]) -> ConfigurationRequirements:
    """The result is incomplete, because a requirement that is left out could name a pre-release."""
    return replace(required, requirements=kept, gaps=("some modules are left out",))


def describe_downgrade(copy: FloatingCopy, higher: Version, lower: Version) -> str:
    return f"the installed copy of {copy} would require a downgrade from {higher} to {lower}, but may be outdated"


def suggest_module_update(client: Client, downgrade: str) -> str:
    """An update leaves no trace if the module still needs the older version, so the user must then name it."""
    update = f"`{client.command} get -update`"
    confirm = f"if you have just run {update}, the module needs the downgrade, so " + downgrade
    return confirm + f". Otherwise run {update} in the root module, then try again"
