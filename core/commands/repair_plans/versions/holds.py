"""Explain why an upgrade did not select the newest release."""

from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.model import FixTarget, Upgrade
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.commands.repair_plans.versions.candidates import DeniedVersions
from lockwarden.core.commands.repair_plans.versions.missing_versions import may_offer_edit, select_blocking
from lockwarden.core.reports.model.edits import Hold
from lockwarden.core.review.model.constraint_conflicts import LocatedConstraint, list_other_roots, locate_constraints
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.constraint_edits import exceeds_ceiling
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.levels import Level

KEPT_CEILING: Final = "a `<` bound that is kept unless you name the provider"


async def find_hold(
    entry: LockedProvider, selected: Version, upgrade: Upgrade, target: FixTarget, releases: Releases
) -> Hold | None:
    """Return the constraints that exclude the newer releases within the level, or None if there is no such release."""
    # No constraint is to blame for a denied version, and the report must not offer one.
    denied = DeniedVersions(entry.address, target, releases)
    newer = await _list_newer(entry, selected, target, releases, upgrade.level)
    newest, next_step = await denied.find_first_undenied(newer), await denied.find_first_undenied(newer[::-1])
    if newest is None or next_step is None:
        return None

    constraints = _list_excluding(entry, target, next_step) + _list_excluding(entry, target, newest)
    has_ceiling = any(exceeds_ceiling(located.constraints.terms, next_step) for located in constraints)
    if upgrade.keeps_ceilings:
        constraints = [_mark_ceiling(located, newest) for located in constraints]
    is_deliberate = has_ceiling and upgrade.keeps_ceilings
    options = None
    if not is_deliberate and may_offer_edit(entry.address, target, next_step, upgrade):
        # Advice stays within the locked major version if that has a newer release.
        level = upgrade.level
        if level is Level.MAJOR and next_step.major == entry.version.major != newest.major:
            level = Level.MINOR
        options = Upgrade(level=level, edits_constraints=True).options
    return Hold(
        address=entry.address,
        path=target.lock_file.path,
        version=selected,
        newest=newest,
        constraints=tuple(select_blocking(list(dict.fromkeys(constraints)), [next_step, newest], upgrade)),
        edit_options=options,
        has_ceiling=has_ceiling,
        is_partly_read_module=target.follows_callers(entry.address),
        other_roots=frozenset(list_other_roots(located for located in constraints if not located.allows(next_step))),
    )


def _mark_ceiling(located: LocatedConstraint, version: Version) -> LocatedConstraint:
    if located.obstacle or not exceeds_ceiling(located.constraints.terms, version):
        return located
    return replace(located, obstacle=KEPT_CEILING)


async def find_beyond_level(
    entry: LockedProvider, upgrade: Upgrade, target: FixTarget, releases: Releases
) -> Version | None:
    """Return the newest release that `--level` has ruled out."""
    newer = await _list_newer(entry, entry.version, target, releases)
    beyond = [version for version in newer if not upgrade.level.allows(entry.version, version)]
    return await DeniedVersions(entry.address, target, releases).find_first_undenied(beyond)


async def _list_newer(
    entry: LockedProvider, than: Version, target: FixTarget, releases: Releases, level: Level = Level.MAJOR
) -> list[Version]:
    if target.is_unused(entry.address):
        return []
    available = await releases.list_versions(entry.address)
    return list_candidates(available, entry.version, level=level, above=than)


def _list_excluding(entry: LockedProvider, target: FixTarget, version: Version) -> list[LocatedConstraint]:
    # The certain requirements come first, because an unread file may replace the others.
    uncertain = [
        item for item in target.requirements.requirements if entry.address in item.addresses and not item.is_certain
    ]
    uncertain.sort(key=lambda item: (item.path, item.line))
    constraints = (*target.locate_constraints(entry.address), *locate_constraints(uncertain, target.format_path))
    if excluding := [located for located in constraints if not located.allows(version)]:
        return excluding
    location = f"{target.lock_file.path}:{entry.line}"
    if target.follows_callers(entry.address):
        locked = VersionConstraints.parse(str(entry.version))
        return [LocatedConstraint(locked, location, "kept because this tested module was only partly read")]
    # No readable requirement excludes it, so it was the lock file's record of the unread ones.
    return [LocatedConstraint(VersionConstraints.parse(entry.constraints), location, "recorded for a partly read root")]
