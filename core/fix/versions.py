"""Select provider versions as `init` does."""

from typing import Final

from lockwarden.core.fix.model import FixIncompleteError, FixRefusedError, FixTarget
from lockwarden.core.fix.releases import Releases
from lockwarden.core.review.repair_rules import may_allow
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.constraints import VersionConstraints

_MODULES_HINT: Final = "if modules are missing, install them with `terraform get` or `tofu get` and try again"
_UNIT_HINT: Final = (
    "run `terragrunt init -upgrade` in the Terragrunt unit to select the versions, then check the lock file"
)


async def select_version(
    address: ProviderAddress, target: FixTarget, releases: Releases, *, upgrade: bool
) -> tuple[Version, str]:
    """Return the version and constraints to lock. Raises FixRefusedError.

    A locked version is kept if the configuration allows it, unless `upgrade` is set.
    """
    entry, requirements = target.lock_file.entry(address), target.requirements
    known = requirements.group_by_provider(target.client).get(address, ())
    constraints = requirements.get_constraints(address) if known else None
    if constraints is None:
        unused = not known and requirements.has_configuration and requirements.is_complete
        if entry and (unused or not upgrade) and may_allow(requirements, target.client, address, entry.version):
            return entry.version, entry.constraints
        raise build_incomplete_error(requirements)
    allowed = VersionConstraints.parse(constraints)
    if entry and not upgrade and allowed.allows(entry.version):
        return entry.version, constraints
    versions = await releases.list_versions(address)
    if version := next(filter(allowed.allows, versions), None):
        return version, constraints
    if not versions:
        raise FixRefusedError(
            "no registry or mirror in use has this provider",
            hint="check the provider's `source` address in `required_providers`",
        )
    raise FixRefusedError(
        f"no available version matches “{constraints}”"
        if constraints
        else "only pre-releases are available, and they need an exact version constraint",
        hint=f"check the version constraints of each module. The latest version is {versions[0]}",
    )


def build_incomplete_error(requirements: ConfigurationRequirements) -> FixIncompleteError:
    if not requirements.has_configuration:
        return FixIncompleteError("the directory has no configuration files to read the version constraints from")
    reason = next(iter(requirements.gaps), "a version constraint is invalid or not a constant")
    return FixIncompleteError(
        f"some provider requirements could not be read ({reason})",
        hint=_UNIT_HINT if requirements.is_unit else _MODULES_HINT,
    )
