"""Find out what the sources served when an existing bundle was recorded."""

from collections.abc import Sequence

from msgspec.structs import replace

from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.bundle.opening import open_unauthenticated_evidence
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import InputError


async def replay_recorded_releases(
    path: str, reviews: Sequence[Review], options: AuditOptions, runtime: Runtime
) -> list[Audit]:
    """Audit the bundle's own releases, since the lock files may have moved on. Sends no request.

    The bundle is not authenticated, so the audits must not decide any verdict.
    """
    try:
        evidence = open_unauthenticated_evidence(path, runtime)
    except InputError:
        return []  # Any other file says nothing about the sources.
    options = evidence.build_replay_options(options, platforms_named=False)
    runtime = replace(runtime, recorder=None).with_evidence(evidence)
    groups = plan_audit([(review.lock_file, review.context) for review in reviews], options, runtime)
    platforms = PlatformChoice(requested=frozenset(), explain=False, all_platforms=True)

    audits: list[Audit] = []
    async with open_runners(groups, options, runtime.report) as runners:
        for group, runner in runners:
            releases = [
                ReleasePlan(address=address, version=version, locked=frozenset())
                for client, address, version in evidence.replayer.plan.release_sources
                if client is group.settings.client
            ]
            audits += await runner.audit(releases, specs=group.sources, platforms=platforms, settings=group.settings)
    return audits
