"""Explain why no version can be locked, and name the way forward."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Final

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.commands.repair_plans.mirror_filling import suggest_filling_mirror
from lockwarden.core.commands.repair_plans.model import (
    FixIncompleteError,
    FixRefusedError,
    FixTarget,
    MirrorLag,
    Upgrade,
)
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_starting_version
from lockwarden.core.review.checks.configuration_rules import list_unread_parts
from lockwarden.core.review.checks.requirement_hints import (
    find_intended_source,
    lacks_source,
    suggest_correction,
    suggest_declaration,
)
from lockwarden.core.review.hints.version_advice import suggest_lifting_pins, warn_about_downgrade
from lockwarden.core.review.model.constraint_conflicts import (
    LocatedConstraint,
    can_edit_all,
    can_offer_edit,
    explain_conflict,
    is_contradictory,
    list_locations,
    list_other_roots,
    select_allowed,
    suggest_editing_all,
)
from lockwarden.core.review.model.remote_modules import suggest_other_module_version
from lockwarden.core.review.own_builds.locked_builds import find_patched_builds
from lockwarden.core.review.own_builds.publisher_or_stranger import (
    UNKNOWN_PUBLISHER_HINT,
    has_unknown_publisher,
    was_approved_as_in_house,
)
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.terraform.configuration.unknowns.unknown_constraints import UnknownConstraint
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Action, Hint, ProviderAddress, Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.constraint_edits import exceeds_ceiling
from lockwarden.core.values.constraints import Operator, VersionConstraints
from lockwarden.core.values.hints import add_roots, join_sentences, quote_command, record_plan
from lockwarden.core.values.levels import Level
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import (
    ANY_VERSION,
    NO_RELEASE_HINT,
    LockVersion,
    suggest_adding_directory,
    suggest_unhiding,
)
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.values.urls.source_redaction import redact_source

_MODULES_HINT: Final = "run `terraform init` or `tofu init` in the root module to create the lock file"
_STRANGER_HINT: Final = (
    f"the mirror's provider looks like your own, so the registry's may be a stranger's: {UNKNOWN_PUBLISHER_HINT}"
)
_UNIT_HINT: Final = "run `terragrunt init` in the unit to create the lock file"


class NoMatchingVersionError(FixRefusedError):
    """None of the available versions can be selected, but another source may have one."""

    def __init__(self, wanted: str, message: str, *, hint: str) -> None:
        """`wanted` completes "the mirror has no …"."""
        super().__init__(message, hint=hint)
        self.wanted = wanted


class ExcludedError(FixRefusedError):
    """Constraints exclude the wanted version. The report has one block for all roots, which must name them all."""

    def __init__(self, message: str, constraints: Sequence[LocatedConstraint], advice: str) -> None:
        hint = join_sentences(suggest_editing_all(constraints), add_roots(advice, list_other_roots(constraints)))
        # Roots with other advice need their own block, or the command would name a root that it cannot move.
        super().__init__(message, hint=record_plan(hint, offer=advice))
        self.constraints = constraints
        self.advice = advice


def merge_exclusions(errors: Iterable[tuple[ProviderAddress, ExcludedError]]) -> dict[ExcludedError, ExcludedError]:
    """Map each error to one that names the constraints of all the roots that have the same error."""
    groups: defaultdict[tuple[ProviderAddress, str, str], list[ExcludedError]] = defaultdict(list)
    for address, error in errors:
        groups[address, error.message, error.advice].append(error)
    merged: dict[ExcludedError, ExcludedError] = {}
    for (_, message, advice), group in groups.items():
        constraints = [located for error in group for located in error.constraints]
        merged |= dict.fromkeys(group, ExcludedError(message, constraints, advice))
    return merged


def select_blocking(
    excluding: list[LocatedConstraint], versions: Sequence[Version], upgrade: Upgrade | None
) -> list[LocatedConstraint]:
    """Leave out the constraints that this run would have edited, if the others had allowed one of the versions."""
    if upgrade is None or not upgrade.edits_constraints:
        return excluding
    fixed = [located for located in excluding if not all(can_edit_all([located], version) for version in versions)]
    return fixed or excluding


def may_offer_edit(address: ProviderAddress, target: FixTarget, version: Version, upgrade: Upgrade | None) -> bool:
    if upgrade is None or target.original is None or not target.knows_all_constraints(address):
        return False
    excluding = [located for located in target.locate_constraints(address) if not located.allows(version)]
    # A run that could not edit is worth repeating only with more roots.
    if upgrade.edits_constraints and not list_other_roots(excluding):
        return False
    return can_offer_edit(excluding, version)


def build_unknown_constraint_error(
    address: ProviderAddress, target: FixTarget, unknown: UnknownConstraint
) -> FixIncompleteError:
    hint = unknown.hint
    if unknown.is_computed:
        hint = "to lock a version that you know the constraint allows, " + LockVersion(address, ANY_VERSION).offer()
    return FixIncompleteError(unknown.describe(target.format_path), hint=hint)


def build_recorded_bound_error(target: FixTarget, locked: LockedProvider, version: Version) -> FixIncompleteError:
    """Explain why an upgrade does not follow the readable constraints of a partly read root."""
    reasons = [*list_unread_parts(target.requirements, target.format_path), "no configuration was found"]
    fix = Hint("run " + quote_command("fix"), Action.FOLLOW_CONSTRAINTS)
    return FixIncompleteError(
        f"version {version} violates the recorded constraints `{locked.constraints}`, which may come from a part of "
        f"the root that was not read ({reasons[0]})",
        hint="if they are out of date, " + fix + ", which follows the readable constraints",
    )


def build_level_error(address: ProviderAddress, upgrade: Upgrade, nearest: Version) -> FixRefusedError:
    lock = LockVersion(address, nearest, upgrade.edits_constraints).offer()
    return FixRefusedError(
        f"no available version within a {upgrade.level} step is allowed", hint="to take a larger step, " + lock
    )


def build_incomplete_error(target: FixTarget) -> FixIncompleteError:
    """Explain why a missing lock file is not created: it might lack providers, or have forbidden versions."""
    required = target.requirements
    if required.invalid_requirements:  # `init` would fail too.
        invalid = required.invalid_requirements[0]
        return FixIncompleteError(invalid.message, hint=suggest_correction(invalid, target.format_path))
    message = f"some provider requirements could not be read ({list_unread_parts(required, target.format_path)[0]})"
    if required.is_unit:
        return FixIncompleteError(message, hint=_UNIT_HINT)
    return FixIncompleteError(message, hint=_MODULES_HINT)


def build_no_match_error(address: ProviderAddress, target: FixTarget, available: Sequence[Version]) -> FixRefusedError:
    """Explain why the configuration allows none of the available versions."""
    constraints = target.locate_constraints(address)
    combined = VersionConstraints.from_terms(term for located in constraints for term in located.constraints.terms)
    wanted = "release of this provider"
    if constraints:
        wanted = f"version that matches `{combined}`"

    if not available:
        return _build_unknown_provider_error(address, target, wanted)
    if not constraints:
        editable = (requirement for requirement in target.list_requirements(address) if not requirement.is_remote)
        place = "in the root module's `required_providers`"
        if locations := list_locations(editable, target.format_path):
            place = f"at {locations}"
        return NoMatchingVersionError(
            wanted,
            "only pre-releases are available, and they need an exact version constraint",
            hint=f'to use the latest one, require `version = "{available[0]}"` {place}',
        )

    message, hint = f"no available version matches “{combined}”", explain_conflict(constraints, available)
    if is_contradictory(constraints):  # No other source can help.
        if locked := find_starting_version(address, target):
            edit = suggest_lifting_pins(address, locked, available, target.context.hints.constraints)
            hint = join_sentences(hint, edit)
        return FixRefusedError(message, hint=hint)
    return NoMatchingVersionError(wanted, message, hint=hint)


def _build_unknown_provider_error(address: ProviderAddress, target: FixTarget, wanted: str) -> FixRefusedError:
    message = "no registry or mirror in use has this provider"
    requirements = target.list_requirements(address)
    locked = (entry.address for entry in target.lock_file.providers)

    # Another module names the real source, so a mirror is not to blame.
    if intended := find_intended_source(requirements, target.requirements, target.client, locked):
        return FixRefusedError(message, hint=suggest_declaration(requirements, intended, target.format_path))

    hint = "check the provider's `source` address in `required_providers`"
    if lacks_source(requirements):
        hint = suggest_declaration(requirements, "", target.format_path)
    elif requirements:
        hint += f" at {list_locations(requirements, target.format_path)}"
        hint += suggest_other_module_version(requirements, target.format_path)
    # A mirror that only the policy saves supplies packages, but no list of versions.
    if target.context.policy.find_in_house_rule(address):
        message = "no mirror in use lists this in-house provider"
        hint = "add its mirror to your CLI configuration, or pass the mirror with `--source`"
    elif was_approved_as_in_house(address, target.context):
        hint = "this provider was approved as your own. Add its mirror to your CLI configuration"
    return NoMatchingVersionError(wanted, message, hint=hint)


def build_forbidden_error(
    address: ProviderAddress, target: FixTarget, version: Version, available: Sequence[Version], upgrade: Upgrade | None
) -> FixRefusedError:
    """Explain why the version that the user named is not allowed."""
    constraints = target.locate_constraints(address)
    advice = ""
    if allowed := select_allowed(constraints, available):
        advice = f"The newest allowed provider version is {allowed[0]}"

    excluding = select_blocking([located for located in constraints if not located.allows(version)], [version], upgrade)
    if not excluding:
        return FixRefusedError(
            f"version {version} is not allowed, because a pre-release needs an exact version constraint",
            hint=join_sentences(f'require `version = "{version}"` in `required_providers`', advice),
        )
    if version in available and may_offer_edit(address, target, version, upgrade):
        edit = LockVersion(address, version, edits_constraints=True).offer()
        advice = join_sentences("To let Lockwarden do that, " + edit, advice)
    message = f"version {version} is not allowed, because the configuration requires `{excluding[0].constraints}`"
    return ExcludedError(message, excluding, advice)


def build_denied_error(address: ProviderAddress, denial: Problem) -> FixRefusedError:
    """Explain why the version that the user named is not locked."""
    upgrade = LockVersion(address).offer_to("lock", "the newest allowed version that is not denied")
    return FixRefusedError(denial.message, hint=upgrade)


def build_nothing_newer_error(
    denial: Problem, entry: LockedProvider, target: FixTarget, releases: Releases
) -> FixRefusedError:
    """Refuse a denied version that the user named, if an upgrade would keep the locked one."""
    scope, hint = "newest version", f"stay on version {entry.version}"
    sources = releases.list_installation_sources(entry.address)
    lists_origin = any(source.kind is SourceKind.DIRECT for source in sources)
    if not lists_origin:
        scope = "mirror's newest version"
        hint += " until the mirror has a newer one"
        # `upgrade` does not list the origin's versions of an in-house or a vendored provider.
        is_vendored = any(source.is_vendored for source in sources)
        can_list_origin = not is_vendored and not _has_no_registry(entry.address, target)
        if can_list_origin and releases.queries_origin(entry.address):
            hint += ". To look for one at the origin registry, " + LockVersion(entry.address).offer()
        elif can_list_origin:
            hint += ". The origin registry was not queried, and may have one"
    # Reports merge the refusals that have the same message, and this hint may be wrong for another root.
    message = f"{denial.message}. The locked {entry.version} is the {scope} that this policy does not deny"
    return FixRefusedError(message, hint=hint)


def build_all_denied_error(
    address: ProviderAddress,
    target: FixTarget,
    newest_denial: Problem,
    undenied: Sequence[Version],
    upgrade: Upgrade | None,
) -> FixRefusedError:
    """Explain that the configuration allows only denied versions."""
    message = f"every allowed version is denied ({newest_denial.message})"
    constraints = target.locate_constraints(address)

    # The hint names no version, because a denied key may have signed those outside the constraints too.
    locked = find_starting_version(address, target)
    others = list_candidates(undenied, locked, may_go_back=locked not in undenied)
    wanted = "allowed version that is not denied"
    entry = target.lock_file.entry(address)
    nearby = [version for version in others if entry is not None and version.major == entry.version.major]
    best = (nearby or others)[:1]
    excluding = [located for located in constraints if not all(map(located.allows, best))]
    if not excluding:
        return NoMatchingVersionError(wanted, message, hint=NO_RELEASE_HINT)

    advice = ""
    if may_offer_edit(address, target, best[0], upgrade):
        level = Level.MAJOR
        if nearby:
            level = Level.MINOR
        advice = "To let Lockwarden do that, " + LockVersion(address, edits_constraints=True, level=level).offer()
    if advice and entry is not None:
        advice = join_sentences(advice, warn_about_downgrade(best[0], entry.version, others))
    error = ExcludedError(message, select_blocking(excluding, best, upgrade), advice)

    # No other source can have a second version that matches an exact constraint.
    is_exact = any(term.operator is Operator.EQUAL for located in constraints for term in located.constraints.terms)
    if is_exact:
        return error
    return NoMatchingVersionError(wanted, message, hint=error.hint)


def build_unavailable_error(version: Version, available: Sequence[Version]) -> NoMatchingVersionError:
    hint = "check the version"
    if available:
        hint += f". The latest version is {available[0]}"
    return NoMatchingVersionError(
        f"version {version}", f"no registry or mirror in use has version {version}", hint=hint
    )


def build_downgrade_error(address: ProviderAddress, locked: Version, older: Version) -> NoMatchingVersionError:
    """Explain that the best available version is older than the locked one."""
    wanted = f"allowed version newer than {older}, although {locked} is locked"
    return NoMatchingVersionError(
        wanted,
        f"{address.hostname} has no {wanted}",
        hint="if you accept a downgrade, " + LockVersion(address, older).offer(),
    )


def build_ceiling_error(address: ProviderAddress, locked: Version, older: Version, level: Level) -> FixRefusedError:
    upgrade = LockVersion(address, edits_constraints=True, level=level).offer()
    downgrade = LockVersion(address, older, edits_constraints=True).offer()
    return FixRefusedError(
        f"version {locked} is denied, and a `<` bound leaves only a downgrade to {older}",
        hint="to lift the bound, " + upgrade + ". If you accept the downgrade, " + downgrade,
    )


def build_default_error(
    address: ProviderAddress, locked: Version, older: Version, variables: Sequence[str]
) -> FixRefusedError:
    """Explain why a constraint that depends on the defaults of root variables does not lower the version."""
    names = " and ".join(f"`var.{name}`" for name in variables)
    settings = " and ".join(f"`TF_VAR_{name}`" for name in variables)
    return FixRefusedError(
        f"the default of {names} would require a downgrade from {locked} to {older}",
        hint=f"if your pipeline overrides the default, set {settings} to any value for Lockwarden. "
        "If you accept the downgrade, " + LockVersion(address, older).offer(),
    )


async def blame_lagging_mirror(
    error: NoMatchingVersionError,
    address: ProviderAddress,
    upgrade: Upgrade | None,
    choose: Callable[[Sequence[Version]], Version],
    releases: Releases,
    target: FixTarget,
) -> FixRefusedError:
    """Return the error to report. If `init` installs only from mirrors, the constraints may be fine.

    `fix` does not lock the origin's version by itself, because `init` could not install it.
    """
    sources = releases.list_installation_sources(address)
    if not sources or any(source.kind is SourceKind.DIRECT for source in sources):
        return error
    hiding = releases.list_hiding_mirrors(address)
    mirror = (hiding or sources)[0]
    message = f"the mirror {redact_source(mirror.location)} has no {error.wanted}"

    # The user never configured this directory, and may not know that `init` prefers it to the registry.
    if hiding:
        return FixRefusedError(message, hint=suggest_unhiding(address, [source.location for source in hiding]))
    if _has_no_registry(address, target):
        return FixRefusedError(message, hint="add the provider's package to the mirror, or change the constraint")

    way_forward = _suggest_lock_and_fill(address, upgrade, mirror, target)
    origin_versions = await releases.list_origin_versions(address)
    if origin_versions is None:
        return FixRefusedError(message, hint="if the origin registry has it, " + way_forward)
    with suppress(FixRefusedError):
        version = choose(origin_versions)
        entry = target.lock_file.entry(address)
        if await _may_be_strangers(origin_versions, address, target, releases):
            way_forward = _STRANGER_HINT
        elif entry is not None and entry.version == version:
            way_forward = suggest_filling_mirror(address, mirror, target)
        return FixRefusedError(f"{message}, but the origin registry has {version}", hint=way_forward)
    return error


def name_hidden_directory(
    error: FixRefusedError, address: ProviderAddress, choose: Callable[[Sequence[Version]], Version], releases: Releases
) -> FixRefusedError:
    """If no source knows the provider, suggest a plugin directory that has a version which `choose` accepts."""
    if releases.has_listed(address):
        return error
    for directory, versions in releases.list_hidden_versions(address).items():
        try:
            choose(versions)
        except FixRefusedError:
            continue
        hint = suggest_adding_directory(address, directory)
        if isinstance(error, FixIncompleteError):
            return FixIncompleteError(error.message, hint=hint)
        return FixRefusedError(error.message, hint=hint)
    return error


async def find_mirror_lag(
    address: ProviderAddress, selected: Version, target: FixTarget, releases: Releases, upgrade: Upgrade
) -> MirrorLag | None:
    """Return None if the mirrors hide no version that is newer than `selected`."""
    sources = releases.list_installation_sources(address)
    is_mirrored = bool(sources) and all(source.kind is not SourceKind.DIRECT for source in sources)
    if not is_mirrored or _has_no_registry(address, target):
        return None
    if not releases.queries_origin(address):
        hint = ""
        if not any(audit.is_offline for audit in releases.audits.values()):
            hint = Hint("add `--with-origin` to ask the origin registry too", Action.ADD_ORIGIN)
        return MirrorLag(message="only the mirror was asked for newer versions", hint=hint)
    published = await releases.list_origin_versions(address)
    if published is None:
        return MirrorLag(message="only the mirror listed versions, and the origin registry did not", hint="")

    mirrored = await releases.list_versions(address)
    newer = list_candidates(published, selected, level=upgrade.level, above=selected)
    newer = [item for item in newer if item not in mirrored and not target.context.policy.find_denial(address, item)]
    if not newer:
        return None
    constraints = target.locate_constraints(address)
    hint = _suggest_lock_and_fill(address, upgrade, sources[0], target)
    allowed = select_allowed(constraints, newer)
    terms = (term for located in constraints for term in located.constraints.terms)
    is_kept = upgrade.keeps_ceilings and exceeds_ceiling(terms, newer[0])
    will_edit = upgrade.edits_constraints and not is_kept and can_edit_all(constraints, newer[0])
    if not allowed and not will_edit:
        hint = suggest_editing_all([item for item in constraints if not item.allows(newer[0])]) + ". Then " + hint
    if await _may_be_strangers(published, address, target, releases):
        hint = _STRANGER_HINT
    best = (allowed or newer)[0]
    return MirrorLag(message=f"the origin registry has {best}, which the mirror lacks", hint=hint, newest=newer[0])


def _has_no_registry(address: ProviderAddress, target: FixTarget) -> bool:
    is_declared = target.context.policy.find_in_house_rule(address) is not None
    return is_declared or is_placeholder_host(address.hostname.ascii)


async def _may_be_strangers(
    published: Sequence[Version], address: ProviderAddress, target: FixTarget, releases: Releases
) -> bool:
    """Return whether the origin's versions may have nothing to do with the provider on the mirror."""
    if not has_unknown_publisher(address, target.context.policy):
        return False
    mirrored = set(await releases.list_versions(address))
    has_only_own_versions = bool(mirrored) and mirrored.isdisjoint(published)
    return has_only_own_versions or was_approved_as_in_house(address, target.context)


def _suggest_lock_and_fill(
    address: ProviderAddress, upgrade: Upgrade | None, mirror: SourceSpec, target: FixTarget
) -> str:
    # Locking the version from the origin registry would replace the root's patch with the publisher's package.
    entry = target.lock_file.entry(address)
    if entry is not None and (patched := find_patched_builds(entry, target.context.approvals)):
        return (
            f"add that version to the mirror, and try again. If you still need your {format_platforms(patched)} patch, "
            "add your own build of that version, and approve it first"
        )

    name, options = "fix", ["--source", "direct"]
    if upgrade is not None:
        release = str(address) if upgrade.version is None else f"{address}={upgrade.version}"
        if upgrade.options:  # `fix` does not have them.
            name, options = "upgrade", [quote_word(release), *upgrade.options, *options]
        else:
            options += ["--upgrade", quote_word(release)]
    names_each_root = upgrade is not None and upgrade.version is not None
    lock = Hint("run " + quote_command(name, *options, names_each_root=names_each_root), Action.ADD_DIRECT_SOURCE)
    # Locking it from the origin registry adds `zh` hashes, which the mirror alone cannot confirm.
    add = "add that version to the mirror, and try again. To copy it with Lockwarden, first "
    return add + lock + " to lock it. Then " + suggest_filling_mirror(address, mirror, target)
