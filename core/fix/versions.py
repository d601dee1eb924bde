"""Select provider versions as `init` does, or from what is known if some requirements cannot be read."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final, NamedTuple, NoReturn

from lockwarden.core.fix.missing_versions import NoMatchingVersionError, blame_lagging_mirror
from lockwarden.core.fix.model import FixIncompleteError, FixRefusedError, FixTarget, Hold, Upgrade
from lockwarden.core.fix.release_age import select_old_enough
from lockwarden.core.fix.releases import Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.checks.configuration_rules import list_unread_parts
from lockwarden.core.review.repair_rules import may_allow
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.constraints import Term, VersionConstraints
from lockwarden.core.workspace.roots import format_path_from

_MODULES_HINT: Final = "run `terraform init` or `tofu init` in the root module to create the lock file"
_UNIT_HINT: Final = "run `terragrunt init` in the unit to create the lock file"


class Selection(NamedTuple):
    version: Version
    constraints: str
    too_new: tuple[Version, ...] = ()
    """The versions that would have been selected if they were old enough."""

    def create_draft(self, address: ProviderAddress) -> LockedProvider:
        """Return an entry that has no hashes yet."""
        return LockedProvider(address=address, version=self.version, constraints=self.constraints, hashes=(), line=0)


async def select_version(
    address: ProviderAddress, target: FixTarget, releases: Releases, upgrade: Upgrade | None
) -> Selection:
    """Return the version and constraints to lock. Raises FixRefusedError.

    Without an upgrade, a locked version is kept if the configuration allows it.
    """
    entry = target.lock_file.entry(address)
    required = target.requirements
    known = required.group_by_provider(target.client).get(address, [])
    is_unused = target.is_leftover or (required.is_complete and not known)
    if entry is not None and is_unused:
        return Selection(entry.version, entry.constraints)

    readable = VersionConstraints.from_terms(_collect_terms(known))
    is_complete = required.get_constraints(address) is not None
    if entry is not None and upgrade is None and may_allow(required, target.client, address, entry.version):
        return _record(entry.version, entry, readable, is_complete=is_complete)

    # Each registry has its own entry. A move between registries should not also change the version.
    previous = entry or find_equivalent_entry(address, target)

    def choose(available: Sequence[Version]) -> Version:
        if upgrade is not None and upgrade.version is not None:
            is_allowed = may_allow(required, target.client, address, upgrade.version)
            _check_requested(upgrade.version, readable, available, is_allowed=is_allowed)
            if previous is not None and target.has_failed_download:
                _check_recorded_constraints(upgrade.version, previous, required)
            return upgrade.version
        allowed = [version for version in available if readable.allows(version)]
        if entry is None and upgrade is None and previous is not None and previous.version in allowed:
            return previous.version
        if previous is not None and not is_complete:
            selected = _select_from_partial(address, previous, readable, allowed, target, upgrade)
            return selected or _refuse(readable, available)
        return allowed[0] if allowed else _refuse(readable, available)

    try:
        version, too_new = await select_old_enough(address, choose, previous, target, releases)
    except NoMatchingVersionError as error:
        raise await blame_lagging_mirror(error, address, upgrade, choose, releases) from None
    return _record(version, previous, readable, is_complete=is_complete)._replace(too_new=too_new)


async def find_hold(entry: LockedProvider, target: FixTarget, releases: Releases) -> Hold | None:
    """Return the constraint that kept an upgrade at the locked version, or None if there is no newer release."""
    known = target.requirements.group_by_provider(target.client).get(entry.address, [])
    if target.is_leftover or (target.requirements.is_complete and not known):
        return None
    available = await releases.list_versions(entry.address)
    newer = [version for version in available if version > entry.version and not version.prerelease]
    if not newer:
        return None
    # If no readable requirement excludes the next version, the lock file's record of the unread ones does.
    constraint, location = entry.constraints, f"{target.lock_file.path}:{entry.line}"
    for requirement in (*known, *target.requirements.requirements):
        if entry.address in requirement.addresses and not _allow(_collect_terms([requirement]), newer[-1]):
            constraint = str(requirement.parse_constraints())
            path = format_path_from(Path(target.lock_file.path).parent, Path(requirement.path))
            location = f"{path}:{requirement.line}"
            break
    return Hold(address=entry.address, version=entry.version, newest=newer[0], constraint=constraint, location=location)


def find_equivalent_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the provider's entry for the other default registry, unless the configuration needs both."""
    required = target.requirements.group_by_provider(target.client)
    entries = (target.lock_file.provider(other) for other in iter_equivalent_addresses(address))
    return next((entry for entry in entries if entry is not None and entry.address not in required), None)


def _select_from_partial(
    address: ProviderAddress,
    entry: LockedProvider,
    readable: VersionConstraints,
    allowed: Sequence[Version],
    target: FixTarget,
    upgrade: Upgrade | None,
) -> Version | None:
    """Select from the `allowed` versions, newest first, when unread modules may have more constraints."""
    # The recorded constraints are what `init` saw last time, including the parts that cannot be read now.
    recorded = VersionConstraints.parse(entry.constraints).terms
    # An unread file may replace some requirements. Like recorded terms, they are outdated if they exclude the entry.
    uncertain = _collect_terms(item for item in target.requirements.requirements if address in item.addresses)
    probable = [term for term in (*recorded, *uncertain) if term.allows(entry.version)]
    preferred = [version for version in allowed if _allow(probable, version)]
    is_locked_allowed = _allow(readable.terms, entry.version)
    if upgrade is not None and is_locked_allowed and not preferred and entry.address == address:
        return entry.version
    if upgrade is not None and preferred:
        return preferred[0]
    candidates = preferred or allowed
    # The smallest step is the least likely to violate a constraint that could not be read.
    newer = [version for version in candidates if version >= entry.version]
    return newer[-1] if newer else next(iter(candidates), None)


def _check_requested(
    version: Version, readable: VersionConstraints, available: Sequence[Version], *, is_allowed: bool
) -> None:
    if not is_allowed:
        reason = "a pre-release needs an exact version constraint"
        if not _allow(readable.terms, version):
            reason = f"the configuration requires `{readable}`"
        raise FixRefusedError(
            f"version {version} is not allowed, because {reason}",
            hint="change the `version` constraint in `required_providers`, or choose another version",
        )
    if version not in available:
        latest = f". The latest version is {available[0]}" if available else ""
        raise NoMatchingVersionError(
            f"version {version}",
            f"no registry or mirror in use has version {version}",
            hint=f"check the version{latest}",
        )


def _check_recorded_constraints(version: Version, entry: LockedProvider, required: ConfigurationRequirements) -> None:
    """The recorded constraints may come from the module that could not be read. Ignoring them could break `init`."""
    if not _allow(VersionConstraints.parse(entry.constraints).terms, version):
        raise FixIncompleteError(
            f"version {version} violates the recorded constraints `{entry.constraints}`, which may come from a module "
            f"that was not read ({list_unread_parts(required)[0]})",
            hint="restore access to the module, then try again. If you know that the module allows this version, add "
            "`--no-fetch-modules`",
        )


def _record(
    version: Version, entry: LockedProvider | None, readable: VersionConstraints, *, is_complete: bool
) -> Selection:
    """Add the `constraints` to write. Recorded terms replace the unread ones, unless they are outdated."""
    if is_complete or entry is None:
        return Selection(version, str(readable))
    recorded = VersionConstraints.parse(entry.constraints).terms
    kept = [term for term in recorded if term.allows(version)]
    if version == entry.version and len(kept) == len(recorded):
        return Selection(version, entry.constraints)
    return Selection(version, str(VersionConstraints.from_terms((*kept, *readable.terms))))


def _collect_terms(requirements: Iterable[ProviderRequirement]) -> list[Term]:
    parsed = (requirement.parse_constraints() for requirement in requirements)
    return [term for constraints in parsed if constraints is not None for term in constraints.terms]


def _allow(terms: Iterable[Term], version: Version) -> bool:
    return all(term.allows(version) for term in terms)


def _refuse(constraints: VersionConstraints, available: Sequence[Version]) -> NoReturn:
    wanted = f"version that matches `{constraints}`" if constraints.terms else "release of this provider"
    if not available:
        raise NoMatchingVersionError(
            wanted,
            "no registry or mirror in use has this provider",
            hint="check the provider's `source` address in `required_providers`",
        )
    message = "only pre-releases are available, and they need an exact version constraint"
    if constraints.terms:
        message = f"no available version matches “{constraints}”"
    raise NoMatchingVersionError(
        wanted, message, hint=f"check the version constraints of each module. The latest version is {available[0]}"
    )


def build_incomplete_error(requirements: ConfigurationRequirements) -> FixIncompleteError:
    """Explain why a missing lock file is not created: it might lack providers, or have forbidden versions."""
    return FixIncompleteError(
        f"some provider requirements could not be read ({list_unread_parts(requirements)[0]})",
        hint=_UNIT_HINT if requirements.is_unit else _MODULES_HINT,
    )
