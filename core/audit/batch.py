"""Audit a batch of lock files, querying each provider version only once."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from itertools import product

from msgspec.structs import replace

from lockwarden.core.audit.audit_log import log_file_problems
from lockwarden.core.audit.installed_copies import Installation
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.other_releases import add_alternatives
from lockwarden.core.audit.plan import SourceGroup, build_run_result, open_runners, plan_audit
from lockwarden.core.audit.registry_trust import decide_registry_trust
from lockwarden.core.audit.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.runner import AuditRunner
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import OpenedOrigins, PlatformChoice, RegistryTrust, ReleasePlan
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.events import AuditEvent, EarlierAudited, EventCallback, ProviderAudited, ignore_event
from lockwarden.core.evidence.recorded import RecordedEvidence
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.reports.model.file_results import build_file_result, collect_evidence
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.misplaced_hashes import annotate_misplaced_hashes
from lockwarden.core.review.review import Review
from lockwarden.core.review.unchanged_entries import find_skippable_providers
from lockwarden.core.values import ClientSettings, Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.hashes import H1
from lockwarden.core.workspace.lock_files import LoadedLockFile

LockedRelease = tuple[ProviderAddress, Version]
FurtherPlatforms = Mapping[LockedRelease, frozenset[Platform]]


async def audit_files(
    loaded: Sequence[LoadedLockFile],
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback,
    list_further_platforms: Callable[[Sequence[Review]], FurtherPlatforms] = lambda _: {},
) -> RunResult:
    """Audit every readable lock file. Raises ToolError if a required program is missing.

    `list_further_platforms` can request more packages once the verdicts are known. The lock files need not cover them.
    """
    readable = [(file.lock_file, file.context) for file in loaded if file.lock_file is not None]
    groups = plan_audit(readable, options, runtime)
    skipped = _find_skipped(groups, options) if options.changed_only else {}
    finished: list[Review] = []
    uses_bundle = runtime.recorder is not None or runtime.evidence is not None
    if options.changed_only and not uses_bundle and _are_all_skipped(readable, skipped):
        # Loading the HTTP client would take longer than the rest of such a run.
        for group in groups:
            finished += _build_reviews(group, options, skipped, earlier=(), current=())
    else:
        async with open_runners(groups, options, report) as runners:
            for group, runner in runners:
                origins: OpenedOrigins = {}
                earlier, current = await audit_group(runner, group, options.platforms, report, skipped, origins=origins)
                reviewed = _build_reviews(group, options, skipped, earlier=earlier, current=current)
                if further := list_further_platforms(reviewed):
                    current += await _audit_again(runner, group, options.platforms, further, origins)
                    reviewed = _build_reviews(group, options, skipped, earlier=earlier, current=current)
                finished += reviewed

    # By identity, because the sides of a merge conflict share a path.
    reviews = {id(review.lock_file): review for review in finished}
    results = [build_file_result(file.path, reviews.get(id(file.lock_file)), file.problems) for file in loaded]
    run = build_run_result(groups, _with_other_providers(results), options, runtime)
    log_file_problems(run.files)
    return replace(run, evidence=_summarize_evidence(run.evidence, run.reviews))


async def audit_group(
    runner: AuditRunner,
    group: SourceGroup,
    platforms: PlatformChoice,
    report: EventCallback,
    skipped: Mapping[str, frozenset[ProviderAddress]] | None = None,
    *,
    is_urgent: bool = False,
    origins: OpenedOrigins | None = None,
) -> tuple[tuple[Audit, ...], tuple[Audit, ...]]:
    """Return the audits of the versions that the base locked, and of the current ones."""
    plans = [replace(plan, is_urgent=is_urgent) for plan in plan_releases(group.files, skipped, platforms)]
    earlier = await audit_previous_versions(runner, group.files, plans, specs=group.sources, settings=group.settings)
    if earlier:
        report(EarlierAudited(audits=earlier))
    paths = frozenset(lock_file.path for lock_file, _ in group.files)

    def report_for_group(event: AuditEvent) -> None:
        report(replace(event, paths=paths) if isinstance(event, ProviderAudited) else event)

    current = await runner.audit(
        plans,
        specs=group.sources,
        platforms=add_policy_platforms(platforms, (context for _, context in group.files)),
        settings=group.settings,
        report=report_for_group,
        origins=origins,
    )
    entries = ((entry, context) for lock_file, context in group.files for entry in lock_file.entries)
    advised = await add_alternatives(entries, index_by_release(current), runner, group.sources, group.settings)
    for audit in advised.values():
        report_for_group(ProviderAudited(audit=audit))
    return earlier, tuple(advised.get((audit.address, audit.version), audit) for audit in current)


async def audit_changes_first(
    runners: Sequence[tuple[SourceGroup, AuditRunner]],
    platforms: PlatformChoice,
    report: Callable[[ClientSettings, AuditEvent], None],
    skipped: Mapping[str, frozenset[ProviderAddress]],
) -> None:
    """Audit the releases that the change edits, and then the others, for a user who watches the results arrive."""
    files = [pair for group, _ in runners for pair in group.files]
    changed = {
        (entry.address, entry.version)
        for lock_file, context in files
        for entry in lock_file.entries
        if context.has_changed(entry)
    }
    for is_changed in (True, False):
        left_out = {}
        for lock_file, _ in files:
            others = (entry for entry in lock_file.entries if ((entry.address, entry.version) in changed) != is_changed)
            left_out[lock_file.path] = skipped[lock_file.path].union(entry.address for entry in others)
        for group, runner in runners:
            if not _are_all_skipped(group.files, left_out):
                report_for_group = partial(report, group.settings)
                await audit_group(runner, group, platforms, report_for_group, left_out, is_urgent=is_changed)


async def _audit_again(
    runner: AuditRunner, group: SourceGroup, choice: PlatformChoice, further: FurtherPlatforms, origins: OpenedOrigins
) -> tuple[Audit, ...]:
    """Repeat the audits of some releases with more platforms. The origins' signatures are not read again."""
    choice = add_policy_platforms(choice, (context for _, context in group.files))
    plans = [
        replace(plan, platforms=replace(choice, requested=choice.requested | further[plan.address, plan.version]))
        for plan in plan_releases(group.files, choice=choice)
        if (plan.address, plan.version) in further
    ]
    return await runner.audit(plans, specs=group.sources, platforms=choice, settings=group.settings, origins=origins)


def _find_skipped(groups: Iterable[SourceGroup], options: AuditOptions) -> dict[str, frozenset[ProviderAddress]]:
    """Return the providers that `--changed-only` does not authenticate, by lock file path."""
    skipped = {}
    for group in groups:
        evaluator = BatchEvaluator(group.settings)
        for lock_file, context in group.files:
            skipped[lock_file.path] = find_skippable_providers(
                lock_file, context, evaluator, despite_new_rules=options.affected_only or options.is_hook
            )
    return skipped


def _are_all_skipped(
    files: Iterable[tuple[LockFile, ReviewContext]], skipped: Mapping[str, frozenset[ProviderAddress]]
) -> bool:
    return all(entry.address in skipped[lock_file.path] for lock_file, _ in files for entry in lock_file.entries)


def _build_reviews(
    group: SourceGroup,
    options: AuditOptions,
    skipped: Mapping[str, frozenset[ProviderAddress]],
    *,
    earlier: Sequence[Audit],
    current: Sequence[Audit],
) -> list[Review]:
    audits = index_by_release(current)
    evaluator = BatchEvaluator(group.settings)
    return [
        build_review(
            lock_file,
            audits,
            group.settings,
            add_policy_platforms(options.platforms, [context]),
            context.with_audits(earlier),
            shared_evaluator=evaluator,
            skipped=skipped.get(lock_file.path, frozenset()),
        )
        for lock_file, context in group.files
    ]


def _with_other_providers(files: Iterable[FileResult]) -> tuple[FileResult, ...]:
    results = tuple(files)
    reviews = iter(annotate_misplaced_hashes(file.review for file in results if file.review is not None))
    return tuple(file if file.review is None else replace(file, review=next(reviews)) for file in results)


def _summarize_evidence(evidence: RecordedEvidence | None, reviews: Iterable[Review]) -> RecordedEvidence | None:
    """Return the evaluated evidence if it is authenticated for every provider, otherwise `evidence`."""
    evaluated = collect_evidence(*reviews)
    return evaluated[0] if evaluated and all(recorded_evidence.vouched for recorded_evidence in evaluated) else evidence


def index_by_release(audits: Iterable[Audit]) -> dict[LockedRelease, Audit]:
    return {(audit.address, audit.version): audit for audit in audits}


async def audit_previous_versions(
    runner: AuditRunner,
    pairs: Iterable[tuple[LockFile, ReviewContext]],
    current: Iterable[ReleasePlan],
    *,
    specs: Sequence[SourceSpec],
    settings: ClientSettings,
) -> tuple[Audit, ...]:
    """Audit the previously locked release of each `current` one whose version or registry changed."""
    releases = {(plan.address, plan.version) for plan in current}
    to_explain: dict[LockedRelease, frozenset[Hash]] = {}
    for lock_file, context in pairs:
        for side, entry in product(context.sides, lock_file.providers):
            before = side.find_replaced_entry(entry)
            if before is None or (entry.address, entry.version) not in releases:
                continue
            release = before.address, before.version
            to_explain.setdefault(release, frozenset())
            # An evidence bundle has no packages of earlier versions.
            if _needs_old_packages(before, entry) and not runner.is_replayable:
                to_explain[release] |= before.hash_set
    if not to_explain:
        return ()
    plans = [ReleasePlan(address=address, version=old, locked=hashes) for (address, old), hashes in to_explain.items()]
    platforms = PlatformChoice(requested=frozenset(), explain=any(to_explain.values()))
    return await runner.audit(plans, specs=specs, platforms=platforms, settings=settings, report=ignore_event)


def _needs_old_packages(before: LockedProvider, entry: LockedProvider) -> bool:
    # The packages name the platforms that have lost their `h1`.
    if _count_h1(entry) < _count_h1(before):
        return True
    # After a move between registries, they show whether a removed `h1` belongs to the same release.
    has_only_h1 = _count_h1(before) == len(before.hash_set)
    return before.version == entry.version and has_only_h1 and not before.hash_set <= entry.hash_set


def _count_h1(entry: LockedProvider) -> int:
    return sum(hash_.scheme == H1 for hash_ in entry.hash_set)


def plan_releases(
    pairs: Iterable[tuple[LockFile, ReviewContext]],
    skipped: Mapping[str, frozenset[ProviderAddress]] | None = None,
    choice: PlatformChoice | None = None,
) -> tuple[ReleasePlan, ...]:
    """Return one plan per provider version, covering every hash that the lock files contain or the change removed.

    `skipped` lists the providers to leave out, by lock file path. Without the user's `choice`, the registry's hashes
    are not trusted.
    """
    plans: dict[LockedRelease, ReleasePlan] = {}
    installations: defaultdict[LockedRelease, list[Installation]] = defaultdict(list)
    for lock_file, context in pairs:
        for entry in lock_file.entries:
            if skipped and entry.address in skipped[lock_file.path]:
                continue
            locked = entry.hash_set | context.find_removed_hashes(entry)
            trust = RegistryTrust.UNAVAILABLE
            if choice is not None:
                trust = decide_registry_trust(entry.address, choice, context)
            needs_date = context.needs_release_date(entry)
            release = entry.address, entry.version
            installations[release] += (Installation(path, entry.hash_set) for path in context.installed_providers)
            if other := plans.get(release):
                # The files share one audit, so it must satisfy the strictest policy.
                locked, trust = locked | other.locked, min(trust, other.registry_trust)
                needs_date = needs_date or other.needs_date
            plans[release] = ReleasePlan(
                address=entry.address, version=entry.version, locked=locked, registry_trust=trust, needs_date=needs_date
            )
    return tuple(replace(plan, installations=tuple(installations[release])) for release, plan in plans.items())


def build_review(
    lock_file: LockFile,
    audits: Mapping[LockedRelease, Audit],
    settings: ClientSettings,
    choice: PlatformChoice,
    context: ReviewContext = EMPTY_CONTEXT,
    *,
    shared_evaluator: BatchEvaluator | None = None,
    skipped: frozenset[ProviderAddress] = frozenset(),
) -> Review:
    """Build the review of a lock file from completed audits of all its providers, except the `skipped` ones."""
    evaluator = shared_evaluator or BatchEvaluator(settings)
    audited_entries = (
        (entry, audits[entry.address, entry.version]) for entry in lock_file.entries if entry.address not in skipped
    )
    providers = tuple(
        evaluator.review(entry, audit, platforms=resolve_platforms(choice, audit), context=context)
        for entry, audit in audited_entries
    )
    return Review(
        lock_file=lock_file,
        settings=settings,
        platforms=choice.requested,
        providers=providers,
        skipped=tuple(entry for entry in lock_file.entries if entry.address in skipped),
        context=context,
    )


def collect_audits(*reviews: Review) -> dict[LockedRelease, Audit]:
    """Return the distinct audits in the reviews, in lock file order."""
    audits = (provider.audit for review in reviews for provider in review.providers)
    return index_by_release(audit for audit in audits if audit is not None)
