"""Select provider versions as `init` does, or from what is known if some requirements cannot be read.

Unlike `init -upgrade`, `fix` lowers a version only if the user names the older one or the locked one is excluded, by a
constraint or by a `deny` rule. A source that lacks the locked version is no reason, because going back could undo a
security fix, and the state may already need the locked version.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import NamedTuple

from lockwarden.core.fix.candidates import MAX_SKIPPED, DeniedVersions, select_candidate
from lockwarden.core.fix.missing_versions import (
    NoMatchingVersionError,
    blame_lagging_mirror,
    build_all_denied_error,
    build_denied_error,
    build_downgrade_error,
    build_forbidden_error,
    build_no_match_error,
    build_unavailable_error,
    name_hidden_directory,
)
from lockwarden.core.fix.model import FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.fix.releases import Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.edits import Hold
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.checks.configuration_rules import list_unread_parts
from lockwarden.core.review.repair_rules import may_allow
from lockwarden.core.tfconfig.requirements import ProviderRequirement
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.constraints import Term, VersionConstraints


class Selection(NamedTuple):
    version: Version
    constraints: str
    too_new: tuple[Version, ...] = ()
    """The versions that would have been selected if they were old enough."""
    same_major: Version | None = None
    """If leaving a denied version changes the major version, the best version that would not."""

    def create_draft(self, address: ProviderAddress) -> LockedProvider:
        """Return an entry that has no hashes yet."""
        return LockedProvider(address=address, version=self.version, constraints=self.constraints, hashes=(), line=0)


async def select_version(
    address: ProviderAddress, target: FixTarget, releases: Releases, upgrade: Upgrade | None
) -> Selection:
    """Return the version and constraints to lock. Raises FixRefusedError."""
    entry = target.lock_file.entry(address)
    denied = DeniedVersions(address, target, releases)
    selector = _Selector(address, target, upgrade, denied)

    # 1. No root selects a version of an unused provider, so its entry stays as it is.
    if entry is not None and _is_unused(address, target):
        return Selection(entry.version, entry.constraints)

    # 2. Without an upgrade, `init` keeps a locked version that the configuration allows. `fix` leaves a denied one.
    is_denied = selector.previous is not None and await denied.find(selector.previous.version) is not None
    if entry is not None and upgrade is None and selector.may_allow(entry.version) and not is_denied:
        return Selection(entry.version, selector.format_constraints(entry.version))

    # 3. No version helps if the provider itself is denied, so no source is queried.
    if denial := denied.get_provider_denial():
        raise FixRefusedError(denial.message, hint=denial.hint)

    # 4. Otherwise choose from the versions that the sources have.
    try:
        version, too_new = await select_candidate(address, selector.choose, selector.previous, denied, target, releases)
    except NoMatchingVersionError as error:
        refusal = await blame_lagging_mirror(error, address, upgrade, selector.choose, releases, entry)
        raise name_hidden_directory(refusal, address, releases) from None
    except FixIncompleteError as error:
        raise name_hidden_directory(error, address, releases) from None
    selection = Selection(version, selector.format_constraints(version), too_new)

    # 5. The user did not ask for a major upgrade, so name the way to avoid it.
    if is_denied and upgrade is None and entry is not None and version.major != entry.version.major:

        def choose_same_major(listed: Sequence[Version]) -> Version:
            return selector.choose([other for other in listed if other.major == entry.version.major])

        with suppress(FixRefusedError):
            candidate = await select_candidate(address, choose_same_major, entry, denied, target, releases)
            return selection._replace(same_major=candidate.version)
    return selection


class _Selector:
    """The rules for one provider of one lock file."""

    def __init__(
        self, address: ProviderAddress, target: FixTarget, upgrade: Upgrade | None, denied: DeniedVersions
    ) -> None:
        self._address = address
        self._denied = denied
        self._target = target
        self._upgrade = upgrade
        self._readable = VersionConstraints.from_terms(_collect_terms(target.list_requirements(address)))
        self._knows_all_constraints = target.requirements.get_constraints(address) is not None
        self.previous = target.lock_file.entry(address) or find_equivalent_entry(address, target)
        """The entry that is replaced, which may be for the other default registry."""

    def may_allow(self, version: Version) -> bool:
        return may_allow(self._target.requirements, self._target.client, self._address, version)

    def choose(self, listed: Sequence[Version]) -> Version:
        """Select from the versions, which are sorted newest first. Raises FixRefusedError."""
        denials = {version: denial for version in listed if (denial := self._denied.get_known(version))}
        available = [version for version in listed if version not in denials]

        # The user may name any version that `init` would accept, including an older one.
        if self._upgrade is not None and self._upgrade.version is not None:
            if denial := denials.get(self._upgrade.version):
                raise build_denied_error(self._address, denial)
            self._check_requested(self._upgrade.version, available)
            return self._upgrade.version

        allowed = [version for version in available if self._readable.allows(version)]
        if not allowed:
            if denied := [version for version in denials if self._readable.allows(version)]:
                raise build_all_denied_error(self._address, self._target, denials[denied[0]], available)
            raise build_no_match_error(self._address, self._target, available)
        if self.previous is None:
            return allowed[0]

        version = self._choose_replacement(self.previous, allowed)
        could_stay = self.may_allow(self.previous.version) and not self._is_denied(self.previous)
        if version < self.previous.version and could_stay:
            raise build_downgrade_error(self._address, self.previous.version, version)
        return version

    def _is_denied(self, previous: LockedProvider) -> bool:
        return self._denied.get_known(previous.version) is not None

    def _choose_replacement(self, previous: LockedProvider, allowed: Sequence[Version]) -> Version:
        # A move between registries should not also change the version.
        is_plain_move = previous.address != self._address and self._upgrade is None
        if is_plain_move and previous.version in allowed:
            return previous.version
        if self._knows_all_constraints:
            return allowed[0]
        return self._choose_despite_unread_modules(previous, allowed)

    def _choose_despite_unread_modules(self, previous: LockedProvider, allowed: Sequence[Version]) -> Version:
        probable = self._list_probable_terms(previous)
        preferred = [version for version in allowed if _allow(probable, version)]
        if self._upgrade is not None:
            if preferred:
                return preferred[0]
            # Every available version probably violates an unread constraint, so the locked one is the best guess.
            can_stay = previous.address == self._address and _allow(self._readable.terms, previous.version)
            if can_stay and not self._is_denied(previous):
                return previous.version

        # The smallest step is the least likely to violate a constraint that could not be read.
        candidates = preferred or allowed
        newer = [version for version in candidates if version >= previous.version]
        if newer:
            return newer[-1]
        return candidates[0]

    def _list_probable_terms(self, previous: LockedProvider) -> list[Term]:
        """Return the terms that may still apply. One that excludes the locked version is outdated."""
        # The recorded constraints are what `init` saw last time, including the parts that cannot be read now.
        recorded = VersionConstraints.parse(previous.constraints).terms
        # These include the requirements that an unread file may replace.
        requirements = self._target.requirements.requirements
        declared = _collect_terms(item for item in requirements if self._address in item.addresses)
        return [term for term in (*recorded, *declared) if term.allows(previous.version)]

    def _check_requested(self, version: Version, available: Sequence[Version]) -> None:
        if not self.may_allow(version):
            raise build_forbidden_error(self._address, self._target, version, available)
        if version not in available:
            raise build_unavailable_error(version, available)

        # The recorded constraints may come from the module that could not be read. Ignoring them could break `init`.
        if self.previous is None or not self._target.has_failed_download:
            return
        recorded = self.previous.constraints
        if not _allow(VersionConstraints.parse(recorded).terms, version):
            raise FixIncompleteError(
                f"version {version} violates the recorded constraints `{recorded}`, which may come from a module "
                f"that was not read ({list_unread_parts(self._target.requirements)[0]})",
                hint="restore access to the module, then try again. If you know that the module allows this version, "
                "add `--no-fetch-modules`",
            )

    def format_constraints(self, version: Version) -> str:
        """Return the `constraints` to write for the selected version."""
        if self._knows_all_constraints or self.previous is None:
            return str(self._readable)

        # The recorded terms replace the unread ones. A term that excludes the selected version is outdated.
        recorded = VersionConstraints.parse(self.previous.constraints).terms
        kept = [term for term in recorded if term.allows(version)]
        is_unchanged = version == self.previous.version and len(kept) == len(recorded)
        if is_unchanged:
            return self.previous.constraints
        return str(VersionConstraints.from_terms((*kept, *self._readable.terms)))


async def find_hold(entry: LockedProvider, target: FixTarget, releases: Releases) -> Hold | None:
    """Return the constraint that kept an upgrade at the locked version, or None if there is no newer release."""
    if _is_unused(entry.address, target):
        return None
    available = await releases.list_versions(entry.address)
    newer = [version for version in available if version > entry.version and not version.prerelease]
    # No constraint is to blame for a denied version, and the report must not offer one.
    denied = DeniedVersions(entry.address, target, releases)
    newer = [version for version in newer if denied.get_known(version) is None]
    newest, next_step = await _find_undenied(newer, denied), await _find_undenied(newer[::-1], denied)
    if newest is None or next_step is None:
        return None
    constraint, location = _find_excluding_constraint(entry, target, next_step)
    return Hold(address=entry.address, version=entry.version, newest=newest, constraint=constraint, location=location)


async def _find_undenied(versions: Sequence[Version], denied: DeniedVersions) -> Version | None:
    for version in versions[:MAX_SKIPPED]:
        if await denied.find(version) is None:
            return version
    return None


def _find_excluding_constraint(entry: LockedProvider, target: FixTarget, version: Version) -> tuple[str, str]:
    """Return a constraint that excludes the version, and its location."""
    # The certain requirements come first, because an unread file may replace the others.
    for requirement in (*target.list_requirements(entry.address), *target.requirements.requirements):
        excludes_version = not _allow(_collect_terms([requirement]), version)
        if entry.address in requirement.addresses and excludes_version:
            location = requirement.format_location(target.format_path, at_version=True)
            return str(requirement.parse_constraints()), location
    # No readable requirement does, so it was the lock file's record of the unread ones.
    return entry.constraints, f"{target.lock_file.path}:{entry.line}"


def find_equivalent_entry(address: ProviderAddress, target: FixTarget) -> LockedProvider | None:
    """Return the provider's entry for the other default registry, unless the configuration needs both."""
    for other in iter_equivalent_addresses(address):
        if not target.list_requirements(other):
            return target.lock_file.provider(other)
    return None


def _is_unused(address: ProviderAddress, target: FixTarget) -> bool:
    """Only a root that was read in full is known not to require a provider."""
    return target.is_leftover or (target.requirements.is_complete and not target.list_requirements(address))


def _collect_terms(requirements: Iterable[ProviderRequirement]) -> list[Term]:
    parsed = (requirement.parse_constraints() for requirement in requirements)
    return [term for constraints in parsed if constraints is not None for term in constraints.terms]


def _allow(terms: Iterable[Term], version: Version) -> bool:
    return all(term.allows(version) for term in terms)
