"""The steps of `fix`, shared by the CLI, the TUI and the public API."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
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
from lockwarden.core.fix.entries import (
    complete_entry,
    extend_plan,
    find_committed_entry,
    list_platforms_to_audit,
    plan_entry,
)
from lockwarden.core.fix.hints import remove_fix_hints
from lockwarden.core.fix.model import (
    EntryFix,
    EntryPlan,
    FixedFile,
    FixRefusedError,
    FixResult,
    FixTarget,
    Hold,
    Upgrade,
)
from lockwarden.core.fix.releases import AuditRequest, Releases
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.fix.targets import load_targets, match_upgrades
from lockwarden.core.fix.versions import build_incomplete_error, find_hold, select_version
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.reports.model.result import FileProblem, FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import LockwardenError, SaveError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots


class _Job(Struct, kw_only=True):
    """The progress of one lock file."""

    target: FixTarget
    platforms: PlatformChoice
    releases: Releases
    guard: TamperingGuard
    plans: list[EntryPlan] = field(default_factory=list)
    fixes: list[EntryFix] = field(default_factory=list)
    holds: list[Hold] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)


async def fix_lock_files(
    paths: Sequence[str],
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    recursive: bool = False,
    upgrade: Sequence[str] = (),
    drop_platforms: Sequence[str] = (),
    dry_run: bool = False,
) -> FixResult:
    """Repair or create the lock files at `paths`. An entry or file that cannot be fixed does not stop the others.

    Raises InputError for an unusable policy or an unknown provider in `upgrade`, and ToolError if gpg is missing.
    """
    dropped = frozenset(map(Platform.parse, drop_platforms))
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
    targets = [replace(target, dropped_platforms=dropped) for target in targets if _is_in_scope(target, upgrades)]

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
        await _fix_entries(jobs, upgrades, finder)
        files = [FixedFile(result=result) for result in unreadable]
        files += [await _finish_file(job, finder) for job in jobs]

    run = build_run_result(groups, (file.result for file in files), options, runtime)
    run = replace(run, left_out=skipped)
    if recursive:
        # `fix` creates no lock file that Git ignores. If the policy requires one, `check` would still fail.
        unlocked = check_unlocked_roots(paths, (file.result.path for file in files), finder, base=options.base)
        run = replace(run, unlocked_roots=tuple(root for root in unlocked if root.exit_code is ExitCode.FINDINGS))
    result = FixResult(run=run, files=tuple(files))
    return result if dry_run else save_fixes(result)


def _is_in_scope(target: FixTarget, upgrades: Collection[ProviderAddress]) -> bool:
    """An upgrade creates no lock file for a root that does not use the provider, unless the policy requires one."""
    if target.original is not None or not upgrades or _uses_any(target, upgrades):
        return True
    policy = target.context.policy
    return any(block.lock_file for layer in policy.layers for block in layer.requirements)


def _uses_any(target: FixTarget, providers: Collection[ProviderAddress]) -> bool:
    return any(address in providers for address in target.addresses)


async def _fix_entries(
    jobs: Sequence[_Job], upgrades: Mapping[ProviderAddress, Upgrade], finder: ContextFinder
) -> None:
    """Finish each step for all files before the next, so that the result does not depend on their order."""
    # 1. Audit what is locked now, and what was committed. This reveals tampering, and the platforms to keep.
    await _audit(jobs, _list_locked_entries)

    # 2. Select each provider's version, and inspect its current entry.
    for job in jobs:
        target = job.target
        if target.original is None and not target.requirements.is_complete:
            job.problems.append(build_incomplete_error(target.requirements).to_problem("the missing lock file"))
        elif not _is_bystander(job, upgrades, finder):
            await _plan_entries(job, upgrades)

    # 3. Audit the selected releases, once for all files. The result shows whether more packages are needed.
    await _audit(jobs, lambda job: ((plan.draft, plan.platforms) for plan in job.plans))
    for job in jobs:
        job.plans = [extend_plan(plan, job.target, job.releases) for plan in job.plans]
    await _audit(
        jobs, lambda job: ((plan.draft, list_platforms_to_audit(plan, job.target, job.releases)) for plan in job.plans)
    )

    # 4. Add their hashes, and pass each new entry through the gate.
    for job in jobs:
        for plan in job.plans:
            try:
                if fix := complete_entry(plan, job.target, job.releases, job.guard):
                    job.fixes.append(fix)
            except FixRefusedError as error:
                job.problems.append(error.to_problem(plan.draft.address))


def _list_locked_entries(job: _Job) -> Iterator[AuditRequest]:
    for entry in job.target.lock_file.entries:
        yield entry, job.platforms
    for address in job.target.addresses:
        if committed := find_committed_entry(address, job.target):
            yield committed, PlatformChoice(requested=frozenset())


def _is_bystander(job: _Job, upgrades: Collection[ProviderAddress], finder: ContextFinder) -> bool:
    """Return whether an upgrade leaves the file alone, because it passes and does not use the provider."""
    target = job.target
    if not upgrades or _uses_any(target, upgrades) or target.lock_file.data != target.original:
        return False
    return _review_file(job, target.lock_file, finder).exit_code is not ExitCode.FINDINGS


async def _plan_entries(job: _Job, upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
    for address in job.target.addresses:
        try:
            selection = await select_version(address, job.target, job.releases, upgrades.get(address))
            job.plans.append(await plan_entry(address, selection, job.target, job.platforms, job.releases, job.guard))
            entry = job.target.lock_file.entry(address)
            wants_newest = upgrades.get(address) == Upgrade()
            if wants_newest and entry is not None and entry.version == selection.version:
                hold = await find_hold(entry, job.target, job.releases)
                job.holds += [hold] if hold else []
        except FixRefusedError as error:
            job.problems.append(error.to_problem(address))


async def _audit(jobs: Sequence[_Job], select: Callable[[_Job], Iterable[AuditRequest]]) -> None:
    requests: defaultdict[Releases, list[AuditRequest]] = defaultdict(list)
    for job in jobs:
        requests[job.releases] += select(job)
    for releases, batch in requests.items():
        await releases.audit(batch)


async def _finish_file(job: _Job, finder: ContextFinder) -> FixedFile:
    """Apply the fixes in memory and review the result."""
    target, releases = job.target, job.releases
    lock_file = target.lock_file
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
    review = _review_file(job, lock_file, None if stays_missing else finder)
    if target.original is None:
        is_changed = bool(lock_file.providers) and not stays_missing
    else:
        is_changed = lock_file.data != target.original
    return FixedFile(
        result=FileResult(path=lock_file.path, review=remove_fix_hints(review) if job.problems else review),
        before=target.original,
        after=lock_file.data if is_changed else None,
        fixes=tuple(fixes),
        holds=tuple(job.holds),
    )


def _review_file(job: _Job, lock_file: LockFile, finder: ContextFinder | None) -> Review:
    """Review a lock file as `check` would. Without `finder`, it is not compared with the configuration."""
    context, releases = job.target.context, job.releases
    if finder is not None and finder.configurations is not None:
        context = finder.configurations.add_problems(lock_file, context)
    context = replace(context, problems=(*job.problems, *context.problems))
    return build_review(
        lock_file, releases.audits, releases.settings, job.platforms, context, shared_evaluator=releases.evaluator
    )


def save_fixes(result: FixResult, is_interrupted: Callable[[], bool] = lambda: False) -> FixResult:
    """Write the changed files. The result's `changed` are those that were written.

    A file that cannot be written is reported in the result, and does not stop the others.
    """
    files = []
    for file in result.files:
        try:
            if file.after is not None and is_interrupted():
                raise SaveError("the lock file was not written, because `fix` was interrupted", hint="run it again")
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
