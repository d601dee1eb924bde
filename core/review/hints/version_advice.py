"""Name the version to lock or the constraint to edit, once both the audit and the configuration are known."""

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.platform_names import suggest_platform
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.checks.this_machine import has_install_error_here, may_require_this_machine
from lockwarden.core.review.model.constraint_conflicts import (
    LocatedConstraint,
    RootConstraints,
    can_offer_edit,
    describe_constraints,
    explain_conflict,
    is_contradictory,
    list_other_roots,
    select_allowed,
)
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.candidate_versions import list_candidates, rank_release
from lockwarden.core.values.constraint_edits import is_below
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.hints import add_roots, join_sentences
from lockwarden.core.values.levels import Level
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import ADD_TO_MIRROR_HINT, LockVersion, suggest_unhiding

_MAX_NAMED: Final = 3
_MAX_PREFERRED: Final = 3
"""A search tries few versions, and must reach the next major version if all of this one are bad."""


def explain_missing_version(audit: Audit, context: ReviewContext) -> str:
    """Return what to do if the sources have no version that `fix` could lock, or else an empty string."""
    constraints = context.hints.constraints.locate(audit.address)
    hiding = audit.hiding_results
    results = hiding or audit.source_answers
    if any(result.versions is None for result in results):
        return ""
    listed = [version for result in results for version, _ in result.versions or ()]

    def is_available(version: Version) -> bool:
        return not context.policy.find_denial(audit.address, version)

    if any(map(is_available, select_allowed(constraints, listed))):
        return ""
    if hiding and not is_contradictory(constraints):
        return suggest_unhiding(audit.address, [result.source.location for result in hiding])
    # A mirror may only be out of date. `fix` finds out, and says how to update it.
    if audit.origin is None:
        return ""
    available = set(filter(is_available, listed))
    edit = suggest_lifting_pins(audit.address, audit.version, available, context.hints.constraints)
    return join_sentences(explain_conflict(constraints, available), edit)


def suggest_lifting_pins(
    address: ProviderAddress, locked: Version, available: Iterable[Version], root: RootConstraints
) -> str:
    """If one constraint needs a newer version than the others allow, offer the upgrade that edits those."""
    constraints = root.locate(address)

    def is_too_old(version: Version) -> bool:
        return any(is_below(str(located.constraints), version) for located in constraints)

    def list_excluding(version: Version) -> list[LocatedConstraint]:
        return [located for located in constraints if not located.allows(version)]

    if not is_contradictory(constraints) or not is_too_old(locked) or not root.may_edit(address):
        return ""
    candidates = list_candidates(available, locked)
    reachable = [version for version in candidates if not is_too_old(version) and can_offer_edit(constraints, version)]
    if not reachable:
        return ""

    # The best version is the newest of those that take the smallest major step and the fewest edits.
    best = min(reachable, key=lambda version: (version.major, len(list_excluding(version))))
    level = Level.MAJOR
    if best.major == locked.major:
        level = Level.MINOR
    upgrade = LockVersion(address, best, edits_constraints=True)
    # Without a version, the command also skips the releases that are too new or that a denied key signed.
    if best == list_candidates(reachable, locked, level=level)[0]:
        upgrade = LockVersion(address, edits_constraints=True, level=level)
    return "To edit the constraints and upgrade, " + add_roots(upgrade.offer(), list_other_roots(list_excluding(best)))


def suggest_mirrored_version(provider: ProviderReview, context: ReviewContext) -> str:
    """If a directory has replaced the locked version with a newer one, it may hold builds that cannot be copied."""
    audit, address = provider.audit, provider.address
    # `fill-mirror` can copy a confirmed package. Without the configuration, no version is known to be allowed.
    if audit is None or provider.counts.get(Verdict.CONFIRMED) or not context.hints.constraints.required.requirements:
        return ""
    lacking = (result for result in audit.source_answers if result.outcome is Outcome.NOT_THERE)
    listed = (version for result in lacking if not result.source.is_origin for version, _ in result.versions or ())
    newer = [item for item in listed if item > audit.version and not context.policy.find_denial(address, item)]
    allowed = select_allowed(context.hints.constraints.locate(address), newer)
    if not allowed:
        return ""
    lock = context.hints.constraints.suggest_locking(address, allowed[0])
    keep = f". To keep {audit.version}, " + ADD_TO_MIRROR_HINT
    return f"the mirror has version {allowed[0]}. " + lock + keep


def explain_missing_platform(problem: Problem, provider: ProviderReview, context: ReviewContext) -> str:
    """If the problem is a platform that the release was not built for, name a version that was."""
    # With other sources, `init` may fail for another reason than the origin's missing package.
    fails_at_origin = problem.code is ProblemCode.INSTALL_FAILS and not problem.source
    if not (fails_at_origin or problem.code is ProblemCode.PLATFORM_MISSING):
        return ""
    return _explain_unpublished(problem.subject, provider, context)


def explain_failing_platform(platform: Platform, provider: ProviderReview, context: ReviewContext) -> str:
    """Like `explain_missing_platform`, for a platform on which `init` is predicted to fail."""
    # If a mirror has the team's own build, `init` fails for another reason.
    if provider.audit is None or any(platform in (result.platforms or ()) for result in provider.audit.source_answers):
        return ""
    return _explain_unpublished(str(platform), provider, context)


def _explain_unpublished(platform: str, provider: ProviderReview, context: ReviewContext) -> str:
    names = {other.subject for other in provider.problems if other.code is ProblemCode.PLATFORM_MISSING} - {""}
    if provider.audit is None or platform not in names:
        return ""
    # One version must serve them all, so they share a hint.
    hint = suggest_version_for(frozenset(map(Platform.parse, names)), provider.entry, provider.audit, context)
    # A team that only runs its checks on this platform needs no other version.
    if hint and has_install_error_here(provider.problems) and may_require_this_machine(provider.entry, context):
        return hint + ". If you never run `init` on this platform, first merge a policy that requires your `platforms`"
    return hint


def suggest_version_for(
    platforms: Collection[Platform], entry: LockedProvider, audit: Audit, context: ReviewContext
) -> str:
    """Say which version has packages for the platforms. Return an empty string if the origin registry cannot tell."""
    origin = audit.origin
    if not platforms or origin is None or origin.versions is None:
        return ""
    if not all(map(audit.is_unpublished, platforms)):
        return ""  # The package was published, so the version is not the problem.
    if any(suggest_platform(platform, audit) for platform in platforms):
        return ""  # The name is probably mistyped.
    names = " and ".join(sorted(map(str, platforms)))
    constraints = context.hints.constraints.locate(entry.address)
    others = {
        version: listed
        for version, listed in origin.versions
        if version != entry.version and not context.policy.find_denial(entry.address, version)
    }
    suitable = [version for version, listed in others.items() if listed.issuperset(platforms)]

    # 1. The configuration allows a version that has the packages.
    if allowed := select_allowed(constraints, suitable):
        version = _prefer_recorded_constraints(prefer_locked_major(allowed, entry.version), entry)
        return f"version {version} supports {names}. " + context.hints.constraints.suggest_locking(
            entry.address, version
        )

    # 2. Listing platforms is optional for a registry. Publishers usually add them, so a newer version is worth a try.
    unknown = [version for version, listed in others.items() if not listed and version > entry.version]
    if allowed := select_allowed(constraints, unknown):
        reason = f"the registry does not say which versions support {names}. To try the newest allowed one, "
        return reason + LockVersion(entry.address, allowed[0]).offer()

    # 3. Only the user can decide to allow another version.
    if releases := list_candidates(suitable, entry.version):
        version = prefer_locked_major(releases, entry.version)[0]
        excluding = [located for located in constraints if not located.allows(version)]
        places = describe_constraints(excluding, _MAX_NAMED)
        finding = f"version {version} supports {names}, but is excluded by {places}. "
        return finding + context.hints.constraints.suggest_locking(entry.address, version)
    return (
        f"the registry lists no release of this provider for {names}. Replace the provider, run `init` on a platform "
        "that it supports, or build it yourself"
    )


def prefer_locked_major(versions: Sequence[Version], locked: Version) -> list[Version]:
    """Put the best upgrades within the locked major version first, because another one may break the configuration."""
    upgrades = [version for version in versions if version.major == locked.major and version > locked]
    return list(dict.fromkeys([*upgrades[:_MAX_PREFERRED], *versions]))


def warn_about_downgrade(version: Version, locked: Version, undenied: Iterable[Version]) -> str:
    """Return the sentences that must follow advice to lock an older version, or an empty string."""
    if rank_release(version) >= rank_release(locked):
        return ""
    warning = "That is a downgrade, and existing state may need the newer provider"
    newer = [other for other in undenied if rank_release(other) > rank_release(locked)]
    if not newer:
        return warning
    nearest_major = min(newer).major
    upgrade = max(other for other in newer if other.major == nearest_major)
    return f"{warning}. To upgrade instead, try version {upgrade}"


def _prefer_recorded_constraints(allowed: Sequence[Version], entry: LockedProvider) -> Version:
    """The lock file also records the constraints of modules that were not read."""
    recorded = read_recorded_bounds(entry)
    return next(filter(recorded.allows, allowed), allowed[0])


def read_recorded_bounds(entry: LockedProvider) -> VersionConstraints:
    """Return the recorded terms that may still apply. One that excludes the locked version is outdated.

    Renovate leaves such terms behind, as in `>= 2.0.0, < 2.0.0`. `init` ignores them.
    """
    recorded = VersionConstraints.parse(entry.constraints).terms
    return VersionConstraints.from_terms(term for term in recorded if term.allows(entry.version))
