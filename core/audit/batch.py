"""Audit a batch of lock files, querying each provider version only once."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.runner import AuditRunner, open_audit_runner
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice, ReleasePlan
from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.evidence.events import Report, ignore_event
from lockwarden.core.evidence.recorded import RecordedEvidence
from lockwarden.core.evidence.source_answers import Audit, SourceRef
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult, UsedConfiguration
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.misplaced_hashes import annotate_misplaced_hashes
from lockwarden.core.review.review import Review
from lockwarden.core.review.unchanged_entries import find_skippable_providers
from lockwarden.core.review.verdicts.recorded_evidence import TRUST_BUNDLE_HINT
from lockwarden.core.values import ClientSettings, Hash, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.workspace.lock_files import LoadedLockFile

LockedRelease = tuple[ProviderAddress, Version]


async def audit_files(
    loaded: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, report: Report
) -> RunResult:
    """Audit every readable lock file. Raises ToolError if a required program is missing."""
    run = await _audit_by_client(loaded, options, runtime, report)
    files = _with_other_providers(run.files)
    evidence = _summarize_evidence(run.evidence, (file.review for file in files if file.review is not None))
    return replace(run, files=files, evidence=evidence)


async def _audit_by_client(
    loaded: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, report: Report
) -> RunResult:
    """Audit each lock file with the sources and credentials of its own client."""
    clients = dict.fromkeys(file.lock_file.client for file in loaded if file.lock_file is not None)
    if runtime.configured is None or runtime.load_configuration is None or not clients:
        return await _audit_with(runtime.resolve_sources(options), loaded, options, runtime, report)
    results = {file.path: FileResult(path=file.path, problems=file.problems) for file in loaded}
    sources: dict[str, SourceRef] = {}
    used = UsedConfiguration(settings=options.settings)
    for client in clients:
        selected = runtime.select_client(client)
        specs = _avoid_id_clashes(selected.resolve_sources(options), sources)
        files = [file for file in loaded if file.lock_file is not None and file.lock_file.client is client]
        run = await _audit_with(specs, files, options, selected, report)
        results |= {file.path: file for file in run.files}
        sources |= {source.id: source for source in run.sources}
        used = _merge_configurations(used, run.configuration or UsedConfiguration())
    return RunResult(
        sources=tuple(sources.values()), files=tuple(results[file.path] for file in loaded), configuration=used
    )


def _avoid_id_clashes(specs: Sequence[SourceSpec], taken: Mapping[str, SourceRef]) -> tuple[SourceSpec, ...]:
    """Name a source by its location if another client or policy has a different source with the same short ID."""
    pairs = zip(specs, name_sources(specs), strict=True)
    return tuple(spec if taken.get(ref.id, ref) == ref else replace(spec, id=spec.location) for spec, ref in pairs)


def _merge_configurations(first: UsedConfiguration, second: UsedConfiguration) -> UsedConfiguration:
    return replace(
        first,
        files=tuple(dict.fromkeys((*first.files, *second.files))),
        replaced_hosts=tuple(sorted({*first.replaced_hosts, *second.replaced_hosts})),
    )


async def _audit_with(
    specs: Sequence[SourceSpec],
    loaded: Sequence[LoadedLockFile],
    options: AuditOptions,
    runtime: Runtime,
    report: Report,
) -> RunResult:
    """Audit lock files that share one CLI configuration."""
    groups: defaultdict[tuple[ClientSettings, tuple[SourceSpec, ...]], list[LoadedLockFile]] = defaultdict(list)
    sources = {ref.id: ref for ref in name_sources(specs)}
    for loaded_file in loaded:
        if loaded_file.lock_file is not None:
            file_specs = runtime.add_policy_sources(specs, options, loaded_file.context.policy)
            groups[runtime.get_client_settings(loaded_file.lock_file), file_specs].append(loaded_file)
    results: dict[str, FileResult] = {}
    default_results = (FileResult(path=loaded_file.path, problems=loaded_file.problems) for loaded_file in loaded)
    used = runtime.summarize_configuration(options)
    evidence = None if runtime.evidence is None else runtime.evidence.recorded
    if not groups:
        return RunResult(
            sources=name_sources(specs), files=tuple(default_results), configuration=used, evidence=evidence
        )
    async with open_audit_runner(options, runtime, report) as runner:
        for (settings, file_specs), files in groups.items():
            group_specs = _avoid_id_clashes(file_specs, sources)
            sources |= {ref.id: ref for ref in name_sources(group_specs)}
            pairs = [(file.lock_file, file.context) for file in files if file.lock_file is not None]
            choice = add_policy_platforms(options.platforms, (context for _, context in pairs))
            skipped = {
                lock_file.path: find_skippable_providers(lock_file, context, settings)
                for lock_file, context in pairs
                if options.changed_only
            }
            audits = index_by_release(
                await runner.audit(
                    plan_releases(pairs, skipped), specs=group_specs, platforms=choice, settings=settings
                )
            )
            evaluator = BatchEvaluator(settings)
            earlier = await audit_previous_versions(runner, pairs, specs=group_specs, settings=settings)
            for loaded_file, (lock_file, context) in zip(files, pairs, strict=True):
                file_platforms = add_policy_platforms(options.platforms, [context])
                review = build_review(
                    lock_file,
                    audits,
                    settings,
                    file_platforms,
                    context.with_audits(earlier),
                    shared_evaluator=evaluator,
                    skipped=skipped.get(lock_file.path, frozenset()),
                )
                problems = (*loaded_file.problems, *_check_evidence_signed(review))
                results[loaded_file.path] = FileResult(path=loaded_file.path, review=review, problems=problems)
    audited = tuple(results.get(file.path, file) for file in default_results)
    return RunResult(sources=tuple(sources.values()), files=audited, configuration=used, evidence=evidence)


def _with_other_providers(files: Iterable[FileResult]) -> tuple[FileResult, ...]:
    results = tuple(files)
    reviews = iter(annotate_misplaced_hashes(file.review for file in results if file.review is not None))
    return tuple(file if file.review is None else replace(file, review=next(reviews)) for file in results)


def _check_evidence_signed(review: Review) -> tuple[FileProblem, ...]:
    """Return a warning if the review relies on an unauthenticated evidence bundle."""
    recorded = next((evidence for evidence in _collect_evidence(review) if not evidence.vouched), None)
    if recorded is None:
        return ()
    message = (
        f"the evidence bundle is not authenticated: {recorded.doubt}. A provider's hashes can be confirmed "
        "only if the policy pins that provider's signing key"
    )
    code = ProblemCode.EVIDENCE_UNSIGNED
    return (FileProblem(code=code, severity=Severity.WARNING, message=message, hint=TRUST_BUNDLE_HINT),)


def _collect_evidence(*reviews: Review) -> tuple[RecordedEvidence, ...]:
    """Return the evidence bundle behind each provider's audit, as evaluated under the policy."""
    audits = (provider.audit for review in reviews for provider in review.providers)
    return tuple(audit.recorded for audit in audits if audit is not None and audit.recorded is not None)


def _summarize_evidence(evidence: RecordedEvidence | None, reviews: Iterable[Review]) -> RecordedEvidence | None:
    """Return the evaluated evidence if it is authenticated for every provider, otherwise `evidence`."""
    evaluated = _collect_evidence(*reviews)
    return evaluated[0] if evaluated and all(recorded_evidence.vouched for recorded_evidence in evaluated) else evidence


def index_by_release(audits: Iterable[Audit]) -> dict[LockedRelease, Audit]:
    return {(audit.address, audit.version): audit for audit in audits}


async def audit_previous_versions(
    runner: AuditRunner,
    pairs: Iterable[tuple[LockFile, ReviewContext]],
    *,
    specs: Sequence[SourceSpec],
    settings: ClientSettings,
) -> tuple[Audit, ...]:
    """Audit the previously locked version of each provider whose version changed. Fetches metadata only."""
    releases = {
        (before.address, before.version): ReleasePlan(
            address=before.address, version=before.version, locked=frozenset()
        )
        for lock_file, context in pairs
        for side in context.sides
        for entry in lock_file.providers
        if (before := side.get_entry(entry.address)) is not None and before.version != entry.version
    }
    if not releases:
        return ()
    no_platforms = PlatformChoice(requested=frozenset())
    return await runner.audit(
        tuple(releases.values()), specs=specs, platforms=no_platforms, settings=settings, report=ignore_event
    )


def plan_releases(
    pairs: Iterable[tuple[LockFile, ReviewContext]], skipped: Mapping[str, frozenset[ProviderAddress]] | None = None
) -> tuple[ReleasePlan, ...]:
    """Return one plan per provider version, covering every hash that the lock files contain or the change removed.

    `skipped` lists the providers to leave out, by lock file path.
    """
    locked: dict[LockedRelease, frozenset[Hash]] = {}
    for lock_file, context in pairs:
        for entry in lock_file.entries:
            if skipped and entry.address in skipped[lock_file.path]:
                continue
            release = (entry.address, entry.version)
            existing = locked.get(release, frozenset())
            locked[release] = existing | entry.hash_set | context.find_removed_hashes(entry)
    return tuple(
        ReleasePlan(address=address, version=version, locked=hashes) for (address, version), hashes in locked.items()
    )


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
