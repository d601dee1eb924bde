"""Report a locked patched build that `init` cannot get from the sources in use."""

from collections.abc import Collection, Iterator, Sequence

from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.review.model.context import RequiredPlatforms, ReviewContext
from lockwarden.core.review.own_builds.locked_builds import find_patched_builds
from lockwarden.core.review.own_builds.patch_only import find_patch_only_platforms
from lockwarden.core.review.own_builds.publisher_or_stranger import collect_origin_hashes
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.urls.mirror_locations import comparable_location


def check_missing_builds(
    entry: LockedProvider, mirrors: Sequence[SourceResult], evidence: Evidence, context: ReviewContext
) -> Iterator[Problem]:
    """`mirrors` are those in use."""
    patch_only = find_patch_only_platforms(entry, evidence, context)
    if mirrors:
        others = entry.hash_set | collect_origin_hashes(evidence)
        missing = {
            platform
            for platform, build in find_patched_builds(entry, context.approvals).items()
            if all(_lacks_build(mirror, platform, build, others) for mirror in mirrors)
        }
    elif context.required_platforms is None:
        return  # The command installs nothing from its sources. `fill-mirror` does not even use the configured ones.
    else:
        # No write adds the publisher's hashes beside a patch, so say why `init` fails on this machine.
        missing = {current_platform()} & patch_only
    if not missing:
        return

    way_out = _suggest_giving_up(sorted(missing & patch_only), has_mirror=bool(mirrors))
    yield Problem(
        code=ProblemCode.APPROVED_BUILD_MISSING,
        severity=Severity.ERROR if _must_have_build(missing, mirrors, evidence, context) else Severity.WARNING,
        message=f"no mirror in use serves the approved build of {evidence.release} for "
        f"{format_platforms(missing)}, so `init` installs the publisher's package or fails",
        hint="put your build back on the mirror. If another mirror has it, save that mirror in the policy. "
        "If you no longer use the build, " + way_out,
    )


def _suggest_giving_up(patch_only: Sequence[Platform], *, has_mirror: bool) -> str:
    if not patch_only:
        return "remove its hash from the lock file"
    lock = "run " + quote_command("lock", platforms=patch_only)
    # Beside a patch, `lock` adds the publisher's hashes only if a mirror serves that package again.
    if has_mirror:
        return lock + " once the mirror has the publisher's package. Then remove the build's hash from the lock file"
    return "remove its hash from the lock file. Then " + lock


def _must_have_build(
    missing: Collection[Platform], mirrors: Sequence[SourceResult], evidence: Evidence, context: ReviewContext
) -> bool:
    """A mirror that only this machine uses may be a plain copy of the registry, while another one has the build."""
    recorded = evidence.audit.recorded
    is_live_beside_bundle = recorded is not None and bool(recorded.live_sources) and bool(mirrors)
    if is_live_beside_bundle and not all(_is_left_out(item, mirrors, evidence.audit, context) for item in missing):
        return True
    saved = set(map(comparable_location, context.policy.list_saved_mirrors(evidence.audit.address)))
    queried = {comparable_location(mirror.source.location) for mirror in mirrors}
    return bool(saved) and saved <= queried


def _is_left_out(platform: Platform, live: Sequence[SourceResult], audit: Audit, context: ReviewContext) -> bool:
    """A job's own copy of a mirror may have only the job's platforms. The recorded mirror itself must have them all."""
    required = context.required_platforms or RequiredPlatforms()
    is_needed = required.all_published or platform in (required.named or {current_platform()})
    superseded = audit.recorded.superseded_sources if audit.recorded else frozenset()
    is_recorded = any(result.source.id in superseded for result in audit.source_answers)
    are_partial_copies = all(
        not mirror.source.kind.traits.is_remote and mirror.lacks_package(platform) for mirror in live
    )
    return are_partial_copies and not is_recorded and not is_needed


def _lacks_build(mirror: SourceResult, platform: Platform, build: set[Hash], others: frozenset[Hash]) -> bool:
    """Return whether the mirror certainly has no package for the platform, or the publisher's or another locked one."""
    if mirror.lacks_package(platform):
        return True
    package = mirror.package(platform)
    # Any other package is reported as a swap.
    return package is not None and bool(package.hashes & others) and package.hashes.isdisjoint(build)
