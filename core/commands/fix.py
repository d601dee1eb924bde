"""The steps of `fix`, shared by the CLI, the TUI and the public API."""

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from msgspec import Struct, field
from msgspec.structs import replace

from lockwarden.core.audit.batch import build_review
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.audit.requested_platforms import add_policy_platforms
from lockwarden.core.audit.runner import open_audit_runner
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.evidence.events import EventCallback, ignore_event
from lockwarden.core.evidence.source_answers import Problem, SourceRef
from lockwarden.core.fix.editing import write_entries
from lockwarden.core.fix.entries import EntryPlan, complete_entry, needs_all_platforms, plan_entry
from lockwarden.core.fix.hints import remove_fix_hints
from lockwarden.core.fix.model import EntryFix, FixedFile, FixRefusedError, FixResult, FixTarget
from lockwarden.core.fix.releases import Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.fix.targets import load_targets, match_providers
from lockwarden.core.fix.versions import build_incomplete_error
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import ClientSettings, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file


class _Job(Struct):
    """The progress of one lock file."""

    target: FixTarget
    platforms: PlatformChoice
    fixes: list[EntryFix] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)


async def fix_lock_files(
    paths: Sequence[str],
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    recursive: bool = False,
    upgrade: Sequence[str] = (),
    dry_run: bool = False,
) -> FixResult:
    """Repair or create the lock files at `paths`. An entry or file that cannot be fixed does not stop the others.

    Raises InputError for an unusable policy or an unknown provider in `upgrade`, and ToolError if gpg is missing.
    """
    finder = create_checking_loader(replace(options, read_configuration=True), runtime)
    targets, unreadable, skipped = load_targets(paths, finder, recursive=recursive, base=options.base)
    upgraded = match_providers(upgrade, targets) if targets else frozenset()
    groups: defaultdict[tuple[ClientSettings, tuple[SourceSpec, ...]], list[_Job]] = defaultdict(list)
    for target in targets:
        job = _Job(target, add_policy_platforms(options.platforms, [target.context]))
        specs = runtime.select_client(target.lock_file.client).resolve_sources(options)
        specs = runtime.add_policy_sources(specs, options, target.context.policy)
        groups[runtime.get_client_settings(target.lock_file), specs].append(job)
    history = CachedReleaseHistory.open(runtime.cache_dir, runtime.state_dir) if options.use_cache else None
    files = [FixedFile(result=result) for result in unreadable]
    sources: list[SourceRef] = []
    for (settings, specs), jobs in groups.items():
        runtime = runtime.select_client(settings.client)
        sources += name_sources(specs)
        async with open_audit_runner(options, runtime, report) as runner:
            releases = Releases(runner, specs, settings)
            await _fix_entries(jobs, releases, TamperingGuard(releases, finder, history), upgraded)
            files += [await _finish_file(job, releases, finder, dry_run=dry_run) for job in jobs]
    run = RunResult(
        sources=tuple(dict.fromkeys(sources)),
        files=tuple(file.result for file in files),
        configuration=runtime.summarize_configuration(options),
        left_out=skipped,
    )
    return FixResult(run=run, files=tuple(files))


async def _fix_entries(
    jobs: Sequence[_Job], releases: Releases, guard: TamperingGuard, upgraded: frozenset[ProviderAddress]
) -> None:
    # 1. Audit what is locked now. This reveals tampering, and the platforms to keep.
    await releases.audit((entry, job.platforms) for job in jobs for entry in job.target.lock_file.entries)

    # 2. Select each provider's version.
    plans: list[tuple[_Job, EntryPlan]] = []
    for job in jobs:
        if job.target.original is None and not job.target.requirements.is_complete:
            job.problems.append(build_incomplete_error(job.target.requirements).to_problem("the missing lock file"))
            continue
        for address in job.target.addresses:
            try:
                plan = await plan_entry(
                    address, job.target, job.platforms, releases, guard, upgrade=address in upgraded
                )
                plans.append((job, plan))
            except FixRefusedError as error:
                job.problems.append(error.to_problem(address))

    # 3. Audit the selected releases, once for all files.
    await releases.audit((plan.draft, plan.platforms) for _, plan in plans)
    await releases.audit(
        (plan.draft, replace(plan.platforms, all_platforms=True))
        for job, plan in plans
        if needs_all_platforms(plan, job.target, releases)
    )

    # 4. Add their hashes.
    for job, plan in plans:
        try:
            if fix := complete_entry(plan, job.target, releases, guard):
                job.fixes.append(fix)
        except FixRefusedError as error:
            job.problems.append(error.to_problem(plan.draft.address))


async def _finish_file(job: _Job, releases: Releases, finder: ContextFinder, *, dry_run: bool) -> FixedFile:
    """Apply the fixes, review the result and save it."""
    lock_file, context, original = job.target.lock_file, job.target.context, job.target.original
    try:
        if job.fixes:
            superseded = {fix.replaces for fix in job.fixes if fix.replaces}
            job.fixes = [fix for fix in job.fixes if fix.after.address not in superseded]
            edited = write_entries(lock_file, [fix.after for fix in job.fixes], superseded, finder.second_reader)
            lock_file = finder.apply_client_rules(edited)
            await releases.audit((entry, job.platforms) for entry in lock_file.moved)
        if finder.configurations is not None:
            context = finder.configurations.add_problems(lock_file, context)
        context = replace(context, problems=(*job.problems, *context.problems))
        review = build_review(
            lock_file, releases.audits, releases.settings, job.platforms, context, shared_evaluator=releases.evaluator
        )
        changed = job.fixes or original not in {None, lock_file.data}
        file = FixedFile(
            result=FileResult(path=lock_file.path, review=remove_fix_hints(review) if job.problems else review),
            before=original,
            after=lock_file.data if changed else None,
            fixes=tuple(job.fixes),
        )
        if not dry_run:
            save_fixed_file(file)
    except LockwardenError as error:
        problem = FileProblem(
            code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message=error.message, hint=error.hint
        )
        return FixedFile(result=FileResult(path=lock_file.path, problems=(problem,)))
    return file


def save_fixed_file(file: FixedFile) -> None:
    """Write the file atomically, unless it changed since it was read. Raises FileChangedError or SaveError."""
    if file.after is None:
        return
    if file.before is None:
        save_project_file(Path(file.result.path), file.after, expected=None)
    else:
        save_lock_file(Path(file.result.path), file.after, expected=file.before)
