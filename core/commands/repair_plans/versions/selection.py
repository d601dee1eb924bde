"""Select provider versions as `init` does, or from what is known if some requirements cannot be read.

Unlike `init -upgrade`, `fix` lowers a version only if the user names the older one or the locked one is excluded, by a
constraint or by a `deny` rule. A source that lacks the locked version is no reason, because going back could undo a
security fix, and the state may already need the locked version.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from itertools import filterfalse, takewhile
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.model import FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.commands.repair_plans.versions.candidates import DeniedVersions, select_candidate
from lockwarden.core.commands.repair_plans.versions.missing_versions import (
    NoMatchingVersionError,
    blame_lagging_mirror,
    build_all_denied_error,
    build_default_error,
    build_denied_error,
    build_downgrade_error,
    build_forbidden_error,
    build_level_error,
    build_no_match_error,
    build_nothing_newer_error,
    build_recorded_bound_error,
    build_unavailable_error,
    build_unknown_constraint_error,
    name_hidden_directory,
)
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_equivalent_entry, find_starting_version
from lockwarden.core.review.checks.configuration_rules import list_unread_parts
from lockwarden.core.review.hints.version_advice import read_recorded_bounds
from lockwarden.core.review.model.constraint_conflicts import can_edit_all
from lockwarden.core.review.repairs.floating_copies import (
    describe_downgrade,
    find_excluding_copy,
    omit_floating_copies,
    suggest_module_update,
)
from lockwarden.core.review.repairs.repair_rules import may_allow
from lockwarden.core.terraform.configuration.requirements import ProviderRequirement
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.candidate_versions import list_allowed, list_candidates
from lockwarden.core.values.constraints import Term, VersionConstraints
from lockwarden.core.values.levels import Level
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import LockVersion


class Selection(NamedTuple):
    version: Version
    constraints: str
    too_new: tuple[Version, ...] = ()
    """The versions that would have been selected if they were old enough."""
    same_major: Version | None = None
    """If leaving a denied version changes the major version, the best version that would not."""
    denied: tuple[Version, ...] = ()
    """The newer versions that an upgrade would have preferred if they were not denied."""
    warnings: tuple[str, ...] = ()
    is_optional: bool = False
    """Whether the user has named no version, and the locked one is still allowed."""

    def create_draft(self, address: ProviderAddress) -> LockedProvider:
        """Return an entry that has no hashes yet."""
        return LockedProvider(address=address, version=self.version, constraints=self.constraints, hashes=(), line=0)


async def select_version(
    address: ProviderAddress,
    target: FixTarget,
    releases: Releases,
    upgrade: Upgrade | None,
    allows: Callable[[Version], bool] | None = None,
) -> Selection:
    """Return the version and constraints to lock. Raises FixRefusedError.

    `allows` replaces the configuration's constraints, for an upgrade that may edit them.
    """
    entry = target.lock_file.entry(address)
    denied = DeniedVersions(address, target, releases)
    selector = _Selector(address, target, upgrade, denied, allows, releases=releases)

    # 1. No root selects a version of an unused provider, so its entry stays as it is.
    if entry is not None and target.is_unused(address):
        return Selection(entry.version, entry.constraints)

    # 2. Without an upgrade, `init` keeps a locked version that the configuration allows. `fix` leaves a denied one.
    is_denied = selector.previous is not None and await denied.find(selector.previous.version) is not None
    may_stay = entry is not None and selector.may_allow(entry.version) and not is_denied
    if entry is not None and may_stay:
        if upgrade is None:
            return Selection(entry.version, selector.format_constraints(entry.version))
        if upgrade.version is None and target.follows_callers(address):
            return Selection(entry.version, entry.constraints)

    # 3. No version helps if the provider itself is denied, so no source is queried.
    if denial := denied.get_provider_denial():
        raise FixRefusedError(denial.message, hint=denial.hint)

    # 4. Otherwise choose from the versions that the sources have.
    try:
        version, too_new = await select_candidate(address, selector.choose, selector.previous, denied, target, releases)
    except NoMatchingVersionError as error:
        refusal = await blame_lagging_mirror(error, address, upgrade, selector.choose, releases, target)
        raise name_hidden_directory(refusal, address, selector.choose, releases) from None
    except FixIncompleteError as error:
        raise name_hidden_directory(error, address, selector.choose, releases) from None
    selection = Selection(
        version,
        selector.format_constraints(version),
        too_new,
        denied=selector.list_denied_above(version, await releases.list_versions(address)),
        warnings=selector.warn_about_unknown(version),
        is_optional=may_stay and upgrade is not None and upgrade.version is None,
    )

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
        self,
        address: ProviderAddress,
        target: FixTarget,
        upgrade: Upgrade | None,
        denied: DeniedVersions,
        allows: Callable[[Version], bool] | None,
        *,
        releases: Releases,
    ) -> None:
        self._address = address
        self._releases = releases
        self._denied = denied
        self._target = target
        self._upgrade = upgrade
        self._start = find_starting_version(address, target)
        self._readable = VersionConstraints.from_terms(collect_terms(target.list_requirements(address), self._start))
        self._knows_all_constraints = target.knows_all_constraints(address)
        self._unknown = target.requirements.find_unknown_constraint(address)
        self._allows = allows or self._readable.allows
        self._may_edit_constraints = allows is not None
        self._allows_named = allows or self.may_allow
        self._level = (upgrade or Upgrade()).level
        self.previous = target.lock_file.entry(address) or find_equivalent_entry(address, target)
        """The entry that is replaced, which may be for the other default registry."""

    def may_allow(self, version: Version) -> bool:
        return may_allow(self._target.requirements, self._target.client, self._address, version, self._start)

    def choose(self, listed: Sequence[Version]) -> Version:
        """Select from the versions, which are sorted newest first. Raises FixRefusedError."""
        denied = self._denied.list_known(listed)
        available = list(filterfalse(frozenset(denied).__contains__, listed))

        self._require_known_constraints(available)

        # The user may name any version that `init` would accept, including an older one.
        if self._upgrade is not None and self._upgrade.version is not None:
            if self._upgrade.version in denied and (denial := self._denied.get_known(self._upgrade.version)):
                raise self._explain_denied(denial, available)
            self._check_requested(self._upgrade.version, available)
            return self._upgrade.version

        self._refuse_downgrade_to_default(available)
        allowed = self._list_allowed(available, self._level)
        if not allowed:
            raise self._explain_no_candidate(available, denied)
        self._refuse_downgrade_for_installed_copy(allowed[0], available)
        if self.previous is None:
            return allowed[0]

        version = self._choose_replacement(self.previous, allowed)
        could_stay = self.may_allow(self.previous.version) and not self._is_denied(self.previous)
        if version < self.previous.version and could_stay:
            raise build_downgrade_error(self._address, self.previous.version, version)
        if version < self.previous.version:
            self._refuse_downgrade_for_conditional_copy(self.previous, version)
        if version != self.previous.version and could_stay:
            self._require_modules(version)
        # A Stack that must move needs at least the smallest step, whatever its components allow.
        if version > self.previous.version and (could_stay or version != allowed[-1]):
            self._require_components(version)
        self._require_recorded_bounds(self.previous, version)
        return version

    def _explain_denied(self, denial: Problem, available: Sequence[Version]) -> FixRefusedError:
        """Suggest an upgrade if a newer version exists. That command also names a pin that excludes the version."""
        entry = self._target.lock_file.entry(self._address)
        if entry is not None and available and entry.version == available[0] and self.may_allow(entry.version):
            return build_nothing_newer_error(denial, entry, self._target, self._releases)
        return build_denied_error(self._address, denial)

    def _require_modules(self, version: Version) -> None:
        """The user asked for the modules' constraints, so an optional upgrade must not rely on the recorded ones."""
        is_module_missing = self._target.requires_modules and self._target.has_failed_download
        if self._upgrade is not None and is_module_missing:
            raise FixIncompleteError(
                f"a module that could not be downloaded may forbid version {version}",
                hint="restore access to the module, then try again",
            )

    def _require_components(self, version: Version) -> None:
        """A Stack's lock file records no constraints that could take the place of an unread component's."""
        is_component_missing = self._target.requirements.is_terraform_stack and self._target.has_failed_download
        if self._upgrade is not None and is_component_missing:
            raise FixIncompleteError(
                f"a component that could not be downloaded may forbid version {version}",
                hint="restore access to the component, or add `--no-fetch-modules`. If it allows this version, "
                + LockVersion(self._address, version).offer(),
            )

    def _list_allowed(self, versions: Iterable[Version], level: Level = Level.MAJOR) -> list[Version]:
        candidates = self._list_candidates(versions, level)
        if self._may_edit_constraints:
            return list(filter(self._allows, candidates))
        return list_allowed(candidates, self._readable)

    def _list_candidates(self, versions: Iterable[Version], level: Level) -> list[Version]:
        is_denied = self._start is not None and self._denied.get_known(self._start) is not None
        return list_candidates(versions, self._start, level=level, terms=self._readable.terms, may_go_back=is_denied)

    def _explain_no_candidate(self, available: Sequence[Version], denied: Sequence[Version]) -> FixRefusedError:
        if beyond_level := self._list_allowed(available):
            return build_level_error(self._address, self._upgrade or Upgrade(), beyond_level[-1])
        if denial := next(map(self._denied.get_known, self._list_allowed(denied)), None):
            return build_all_denied_error(self._address, self._target, denial, available, self._upgrade)
        return build_no_match_error(self._address, self._target, available)

    def _require_known_constraints(self, available: Sequence[Version]) -> None:
        """An unknown constraint probably excludes some versions, so any choice would be a guess."""
        if self._unknown is None:
            return
        if self._upgrade is None:
            # A move between registries that keeps the version chooses nothing.
            previous = self.previous
            if previous is not None and previous.version in available and self._allows(previous.version):
                return
        elif self._upgrade.version is not None and self._unknown.is_computed:
            return  # The user may know its value.
        raise build_unknown_constraint_error(self._address, self._target, self._unknown)

    def warn_about_unknown(self, version: Version) -> tuple[str, ...]:
        if self._unknown is None or self._upgrade is None:
            return ()
        reason = self._unknown.describe(self._target.format_path)
        return (f"{reason}, so `init` may reject version {version}. Test it with `init -lockfile=readonly`",)

    def _refuse_downgrade_to_default(self, available: Sequence[Version]) -> None:
        """A pipeline can override a default with `-var`, and the newer locked version suggests that it does."""
        if self._start is None:
            return
        variables: set[str] = set()
        for requirement in self._target.list_requirements(self._address):
            if not _allow(collect_terms([requirement], self._start), self._start):
                variables |= requirement.default_variables
        if not variables:
            return
        allowed = self._list_allowed(available)
        if allowed and allowed[0] < self._start:
            raise build_default_error(self._address, self._start, allowed[0], sorted(variables))

    def _refuse_downgrade_for_conditional_copy(self, previous: LockedProvider, older: Version) -> None:
        """A downgrade is still made if a ban, or a copy that is certain to run, excludes the locked version."""
        conditional = self._target.requirements.conditional_requirements
        requirements = self._target.list_requirements(self._address)
        excluding = {item for item in requirements if not _allow(collect_terms([item]), previous.version)}
        if excluding and excluding <= conditional and not self._is_denied(previous):
            raise FixRefusedError(
                f"only a copy of the unit with a computed `enabled` excludes version {previous.version}. That copy "
                f"may never run, so the downgrade to {older} needs a review",
                hint="if that copy is retired, write `enabled = false`. If you accept the downgrade, "
                + LockVersion(self._address, older).offer(),
            )

    def _refuse_downgrade_for_installed_copy(self, best: Version, available: Sequence[Version]) -> None:
        """A downgrade is still made if the other constraints, or a ban, lead to the same version."""
        required, client = self._target.requirements, self._target.client
        if self._start is None or best >= self._start or not required.floating_copies:
            return
        # A source that lacks the locked version is no reason to go back.
        if self._denied.get_known(self._start) is None:
            available = [self._start, *available]

        edits_constraints = self._upgrade is not None and self._upgrade.edits_constraints
        others = replace(self._target.context.hints.constraints, required=omit_floating_copies(required))
        constraints = others.locate(self._address)
        higher = (version for version in self._list_candidates(available, self._level) if version > best)
        for version in higher:
            is_reachable = all(located.allows(version) for located in constraints)
            if edits_constraints:
                is_reachable = can_edit_all(constraints, version)
            if is_reachable and (copy := find_excluding_copy(required, client, self._address, version)):
                downgrade = LockVersion(self._address, best, edits_constraints=edits_constraints).offer()
                raise FixIncompleteError(
                    describe_downgrade(copy, self._start, best),
                    hint=suggest_module_update(client, downgrade),
                )

    def _require_recorded_bounds(self, previous: LockedProvider, version: Version) -> None:
        """An upgrade obeys the bounds that may come from an unread part. A repair follows the readable ones."""
        is_bound = self._upgrade is not None and not self._knows_all_constraints and not self._target.skips_modules
        if not is_bound or version == previous.version:
            return
        if not _allow(self._list_recorded_bounds(previous), version):
            raise build_recorded_bound_error(self._target, previous, version)

    def _list_recorded_bounds(self, previous: LockedProvider) -> set[Term]:
        recorded = set(read_recorded_bounds(previous).terms)
        # The unread part may repeat an edited term. That risk is taken only if the locked version cannot stay.
        if self.may_allow(previous.version) and not self._is_denied(previous):
            return recorded
        return recorded.difference(self._target.replaced_terms.get(self._address, ()))

    def list_denied_above(self, selected: Version, listed: Sequence[Version]) -> tuple[Version, ...]:
        """Return the newer versions that only a ban kept an upgrade from selecting. `listed` is newest first."""
        if self._upgrade is None or self._upgrade.version is not None:
            return ()
        newer = takewhile(lambda version: version > selected, listed)
        allowed = self._list_allowed((version for version in newer if version != self._start), self._level)
        return tuple(self._denied.list_known(allowed))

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
        if self._upgrade is not None and not self._target.follows_callers(self._address):
            if preferred:
                return preferred[0]
            # Every available version probably violates an unread constraint, so the locked one is the best guess.
            can_stay = previous.address == self._address and _allow(self._readable.terms, previous.version)
            if can_stay and not self._is_denied(previous):
                return previous.version
            bounds = self._list_recorded_bounds(previous)
            preferred = [version for version in allowed if _allow(bounds, version)]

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
        declared = collect_terms(item for item in requirements if self._address in item.addresses)
        return [term for term in (*recorded, *declared) if term.allows(previous.version)]

    def _check_requested(self, version: Version, available: Sequence[Version]) -> None:
        if not self._allows_named(version):
            raise build_forbidden_error(self._address, self._target, version, available, self._upgrade)
        if version not in available:
            raise build_unavailable_error(version, available)

        # The recorded constraints may come from the module that could not be read. Ignoring them could break `init`.
        if self.previous is None or not self._target.has_failed_download:
            return
        recorded = self.previous.constraints
        if not _allow(self._list_recorded_bounds(self.previous), version):
            reason = list_unread_parts(self._target.requirements, self._target.format_path)[0]
            raise FixIncompleteError(
                f"version {version} violates the recorded constraints `{recorded}`, which may come from a module "
                f"that was not read ({reason})",
                hint="restore access to the module, then try again. If you know that the module allows this version, "
                "add `--no-fetch-modules`",
            )

    def format_constraints(self, version: Version) -> str:
        """Return the `constraints` to write for the selected version."""
        lacks_constraints = self.previous is not None and not self.previous.constraints
        if lacks_constraints and self._target.requirements.is_terraform_stack:
            return ""  # `terraform stacks providers-lock` writes none.
        readable = collect_terms(self._target.list_requirements(self._address), version)
        if self._knows_all_constraints or self.previous is None:
            return str(VersionConstraints.from_terms(readable))

        # The recorded terms replace the unread ones. A term that excludes the selected version is outdated.
        recorded = VersionConstraints.parse(self.previous.constraints).terms
        kept = [term for term in recorded if term.allows(version)]
        is_unchanged = version == self.previous.version and len(kept) == len(recorded)
        if is_unchanged:
            return self.previous.constraints
        return str(VersionConstraints.from_terms((*kept, *readable)))


def collect_terms(requirements: Iterable[ProviderRequirement], locked: Version | None = None) -> list[Term]:
    parsed = (requirement.read_constraints(locked) for requirement in requirements)
    return [term for constraints in parsed if isinstance(constraints, VersionConstraints) for term in constraints.terms]


def _allow(terms: Iterable[Term], version: Version) -> bool:
    return all(term.allows(version) for term in terms)
