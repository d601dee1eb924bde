"""The steps of `fix`, shared by the CLI, the TUI and the public API."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path

from msgspec import Struct, field
from msgspec.structs import replace

from lockwarden.core.audit.batch import LockedRelease, build_review
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.plan import build_run_result, open_runners, plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.audit.requested_platforms import add_policy_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.evidence.events import EventCallback, ignore_event
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.fix.editing import write_entries
from lockwarden.core.fix.entries import EntryPlan, complete_entry, needs_all_platforms, plan_entry
from lockwarden.core.fix.hints import remove_fix_hints
from lockwarden.core.fix.model import EntryFix, FixedFile, FixRefusedError, FixResult, FixTarget, Upgrade
from lockwarden.core.fix.releases import AuditRequest, Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.fix.targets import load_targets, match_upgrades
from lockwarden.core.fix.versions import build_incomplete_error
from lockwarden.core.reports.model.result import FileProblem, FileResult
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file


class _Job(Struct, kw_only=True):
    """The progress of one lock file."""

    target: FixTarget
    platforms: PlatformChoice
    releases: Releases
    guard: TamperingGuard
    plans: list[EntryPlan] = field(default_factory=list)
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
    load = partial(load_targets, paths, finder, recursive=recursive, base=options.base)
    targets, unreadable, skipped = await asyncio.to_thread(load)
    if options.fetch_modules and not options.offline and any(target.requirements.unread_calls for target in targets):
        from lockwarden.core.module_audit.downloads import download_modules

        assert finder.model is not None  # noqa: S101 - `fix` always reads the configuration
        roots = [(root, target.client) for target in targets for root in target.roots]
        await download_modules(finder.model, roots, options, replace(runtime, report=report))
        targets, unreadable, skipped = await asyncio.to_thread(load)
    upgrades = match_upgrades(upgrade, targets) if targets else {}

    groups = plan_audit(((target.lock_file, target.context) for target in targets), options, runtime)
    history = CachedReleaseHistory.open(runtime.cache_dir, runtime.state_dir) if options.use_cache else None
    replaced: dict[LockedRelease, str] = {}
    async with open_runners(groups, options, report) as runners:
        tools: dict[str, tuple[Releases, TamperingGuard]] = {}
        for group, runner in runners:
            releases = Releases(runner, group.sources, group.settings)
            guard = TamperingGuard(releases, finder, history, replaced)
            tools |= {lock_file.path: (releases, guard) for lock_file, _ in group.files}
        jobs = []
        for target in targets:
            releases, guard = tools[target.lock_file.path]
            platforms = add_policy_platforms(options.platforms, [target.context])
            jobs.append(_Job(target=target, platforms=platforms, releases=releases, guard=guard))
        await _fix_entries(jobs, upgrades)
        files = [FixedFile(result=result) for result in unreadable]
        files += [await _finish_file(job, finder) for job in jobs]

    run = build_run_result(groups, (file.result for file in files), options, runtime)
    result = FixResult(run=replace(run, left_out=skipped), files=tuple(files))
    return result if dry_run else save_fixes(result)


async def _fix_entries(jobs: Sequence[_Job], upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
    """Finish each step for all files before the next, so that the result does not depend on their order."""
    # 1. Audit what is locked now. This reveals tampering, and the platforms to keep.
    await _audit(jobs, lambda job: ((entry, job.platforms) for entry in job.target.lock_file.entries))

    # 2. Select each provider's version.
    for job in jobs:
        target = job.target
        if target.original is None and not target.requirements.is_complete:
            job.problems.append(build_incomplete_error(target.requirements).to_problem("the missing lock file"))
            continue
        for address in target.addresses:
            try:
                plan = await plan_entry(address, target, job.platforms, job.releases, job.guard, upgrades.get(address))
                job.plans.append(plan)
            except FixRefusedError as error:
                job.problems.append(error.to_problem(address))

    # 3. Audit the selected releases, once for all files.
    await _audit(jobs, lambda job: ((plan.draft, plan.platforms) for plan in job.plans))
    await _audit(
        jobs,
        lambda job: (
            (plan.draft, replace(plan.platforms, all_platforms=True))
            for plan in job.plans
            if needs_all_platforms(plan, job.target, job.releases)
        ),
    )

    # 4. Add their hashes.
    for job in jobs:
        for plan in job.plans:
            try:
                if fix := complete_entry(plan, job.target, job.releases, job.guard):
                    job.fixes.append(fix)
            except FixRefusedError as error:
                job.problems.append(error.to_problem(plan.draft.address))


async def _audit(jobs: Sequence[_Job], select: Callable[[_Job], Iterable[AuditRequest]]) -> None:
    requests: defaultdict[Releases, list[AuditRequest]] = defaultdict(list)
    for job in jobs:
        requests[job.releases] += select(job)
    for releases, batch in requests.items():
        await releases.audit(batch)


async def _finish_file(job: _Job, finder: ContextFinder) -> FixedFile:
    """Apply the fixes in memory and review the result."""
    target, releases = job.target, job.releases
    lock_file, context = target.lock_file, target.context
    # `init` can create a missing lock file, but `init -lockfile=readonly` fails on one that lacks a provider.
    stays_missing = target.original is None and bool(job.problems)
    superseded = {fix.replaces for fix in job.fixes if fix.replaces}
    fixes = [] if stays_missing else [fix for fix in job.fixes if fix.after.address not in superseded]
    try:
        if fixes:
            edited = write_entries(lock_file, [fix.after for fix in fixes], superseded, finder.second_reader)
            lock_file = finder.apply_client_rules(edited)
            await releases.audit((entry, job.platforms) for entry in lock_file.moved)
    except LockwardenError as error:
        return _report_not_written(lock_file.path, error)
    if finder.configurations is not None and not stays_missing:
        context = finder.configurations.add_problems(lock_file, context)
    context = replace(context, problems=(*job.problems, *context.problems))
    review = build_review(
        lock_file, releases.audits, releases.settings, job.platforms, context, shared_evaluator=releases.evaluator
    )
    if target.original is None:
        is_changed = bool(lock_file.providers) and not stays_missing
    else:
        is_changed = lock_file.data != target.original
    return FixedFile(
        result=FileResult(path=lock_file.path, review=remove_fix_hints(review) if job.problems else review),
        before=target.original,
        after=lock_file.data if is_changed else None,
        fixes=tuple(fixes),
    )


def save_fixes(result: FixResult) -> FixResult:
    """Write the changed files. One that cannot be written is reported in the result, and does not stop the others."""
    files = []
    for file in result.files:
        try:
            save_fixed_file(file)
            files.append(file)
        except LockwardenError as error:
            files.append(_report_not_written(file.result.path, error))
    return FixResult(run=replace(result.run, files=tuple(file.result for file in files)), files=tuple(files))


def _report_not_written(path: str, error: LockwardenError) -> FixedFile:
    problem = FileProblem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message=error.message, hint=error.hint)
    return FixedFile(result=FileResult(path=path, problems=(problem,)))


def save_fixed_file(file: FixedFile) -> None:
    """Write the file atomically, unless it changed since it was read. Raises FileChangedError or SaveError."""
    if file.after is None:
        return
    if file.before is None:
        save_project_file(Path(file.result.path), file.after, expected=None)
    else:
        save_lock_file(Path(file.result.path), file.after, expected=file.before)
