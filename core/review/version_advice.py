"""Name the version to lock or the constraint to edit, once both the audit and the configuration are known."""

from collections.abc import Collection, Sequence
from functools import partial

from msgspec.structs import replace

from lockwarden.core.evidence.platform_names import suggest_platform
from lockwarden.core.evidence.source_answers import Audit, Outcome, Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.branch_advice import rewrite_hints
from lockwarden.core.review.constraint_conflicts import (
    explain_conflict,
    is_contradictory,
    select_allowed,
    suggest_editing,
)
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Platform, ProblemCode, Version
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.hints import (
    ADD_TO_MIRROR_HINT,
    suggest_adding_directory,
    suggest_unhiding,
    suggest_version,
    suggests,
)


def advise_on_forbidden_version(problem: Problem, audit: Audit, context: ReviewContext) -> Problem:
    """Replace the advice to run `fix` if the sources have no version that it could lock."""
    # `fix` removes the hint if its own refusal explains the problem.
    if not problem.hint:
        return problem
    if hint := _explain_missing_version(audit, context):
        return replace(problem, hint=hint, facts=(*problem.facts[:1], hint))
    return problem


def _explain_missing_version(audit: Audit, context: ReviewContext) -> str:
    constraints = context.hints.constraints.locate(audit.address)
    hiding = audit.hiding_results
    results = hiding or audit.source_answers
    if any(result.versions is None for result in results):
        return ""
    listed = {version for result in results for version, _ in result.versions or ()}
    available = {version for version in listed if not context.policy.find_denial(audit.address, version)}
    if select_allowed(constraints, available):
        return ""
    if hiding and not is_contradictory(constraints):
        return suggest_unhiding(audit.address, [result.source.location for result in hiding])
    # A mirror may only be out of date. `fix` finds out, and says how to update it.
    if audit.origin is None:
        return ""
    return explain_conflict(constraints, available)


def advise_from_configuration(provider: ProviderReview, context: ReviewContext) -> ProviderReview:
    """Improve the hints that depend on the root's requirements. It runs again once those have been read."""
    provider = advise_on_missing_platforms(provider, context)
    audit = provider.audit
    # The other hints are for a release that one of the sources could not supply.
    if audit is None or all(result.outcome is Outcome.ANSWERED for result in audit.source_answers):
        return provider
    if any(result.outcome is Outcome.NOT_THERE for result in audit.source_answers):
        provider = rewrite_hints(provider, partial(name_mirrored_version, provider=provider, context=context))
    return _name_requiring_modules(_name_hidden_directory(provider, audit), context)


def name_mirrored_version(hint: str, provider: ProviderReview, context: ReviewContext) -> str:
    """If a directory has replaced the locked version with a newer one, it may hold builds that cannot be copied."""
    audit, address = provider.audit, provider.address
    if audit is None or not suggests(hint, Action.FILL_MIRROR, Action.ADD_TO_MIRROR) or suggests(hint, Action.UPGRADE):
        return hint
    # `fill-mirror` can copy a confirmed package. Without the configuration, no version is known to be allowed.
    if provider.counts.get(Verdict.CONFIRMED) or not context.hints.constraints.required.requirements:
        return hint
    lacking = (result for result in audit.source_answers if result.outcome is Outcome.NOT_THERE)
    listed = (version for result in lacking if not result.source.is_origin for version, _ in result.versions or ())
    newer = [item for item in listed if item > audit.version and not context.policy.find_denial(address, item)]
    allowed = select_allowed(context.hints.constraints.locate(address), newer)
    if not allowed:
        return hint
    upgrade = f"the mirror has version {allowed[0]}, which is allowed. To lock it, " + suggest_version(
        address, allowed[0]
    )
    return upgrade + f". To keep {audit.version}, " + ADD_TO_MIRROR_HINT


def _name_hidden_directory(provider: ProviderReview, audit: Audit) -> ProviderReview:
    is_found = any(result.outcome is Outcome.ANSWERED for result in audit.source_answers)
    if is_found or not audit.hidden_mirrors:
        return provider
    advice = suggest_adding_directory(audit.address, audit.hidden_mirrors[0])
    problems = []
    for problem in provider.problems:
        # A ban or an edit to the entry keeps its own hint.
        if problem.source or problem.code is ProblemCode.INSTALL_FAILS:
            problems.append(replace(problem, hint=advice))
        else:
            problems.append(problem)
    return replace(rewrite_hints(provider, lambda _: advice), problems=tuple(problems))


def _name_requiring_modules(provider: ProviderReview, context: ReviewContext) -> ProviderReview:
    """If the registry no longer has a provider, the `source` to edit is often in a nested module."""
    problems = []
    for problem in provider.problems:
        places = ""
        if problem.code is ProblemCode.NOT_AT_ORIGIN:
            places = context.hints.constraints.list_locations(provider.address)
        if places and not problem.hint.endswith(places):
            hint = problem.hint + f". The provider is required at {places}"
            problems.append(replace(problem, hint=hint, facts=(problem.message, hint)))
        else:
            problems.append(problem)
    return replace(provider, problems=tuple(problems))


def advise_on_missing_platforms(provider: ProviderReview, context: ReviewContext) -> ProviderReview:
    """Give each platform that the release was not built for a hint that names a version that was."""
    codes = {problem.code for problem in provider.problems}
    if provider.audit is None or ProblemCode.PLATFORM_MISSING not in codes:
        return provider
    missing = (problem for problem in provider.problems if problem.code is ProblemCode.PLATFORM_MISSING)
    names = {problem.subject for problem in missing if problem.subject}
    # One version must serve them all, so they share a hint.
    hint = suggest_version_for(frozenset(map(Platform.parse, names)), provider.entry, provider.audit, context)

    def advise(problem: Problem) -> Problem:
        is_about_platform = problem.code in {ProblemCode.PLATFORM_MISSING, ProblemCode.INSTALL_FAILS}
        # With other sources, `init` may fail for another reason than the origin's missing package.
        has_other_cause = problem.code is ProblemCode.INSTALL_FAILS and bool(problem.source)
        if hint and is_about_platform and problem.subject in names and not has_other_cause:
            return replace(problem, hint=hint, facts=(problem.message, hint))
        return problem

    return replace(provider, problems=tuple(map(advise, provider.problems)))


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
        version = _prefer_recorded_constraints(allowed, entry)
        return f"version {version} is allowed and supports {names}. To lock it, " + suggest_version(
            entry.address, version
        )

    # 2. Listing platforms is optional for a registry. Publishers usually add them, so a newer version is worth a try.
    unknown = [version for version, listed in others.items() if not listed and version > entry.version]
    if allowed := select_allowed(constraints, unknown):
        reason = f"the registry does not say which versions support {names}. To try the newest allowed one, "
        return reason + suggest_version(entry.address, allowed[0])

    # 3. Only the user can decide to allow another version.
    if releases := select_allowed((), suitable):
        excluding = [str(located) for located in constraints if not located.allows(releases[0])]
        return f"no allowed version supports {names}, but {releases[0]} does. To use it, {suggest_editing(excluding)}"
    return (
        f"the registry lists no release of this provider for {names}. Replace the provider, run `init` on a platform "
        "that it supports, or build it yourself"
    )


def _prefer_recorded_constraints(allowed: Sequence[Version], entry: LockedProvider) -> Version:
    """The lock file also records the constraints of modules that were not read."""
    recorded = VersionConstraints.parse(entry.constraints)
    return next(filter(recorded.allows, allowed), allowed[0])
