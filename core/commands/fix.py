"""The `fix` command, shared by the CLI, the TUI and the public API."""

import asyncio
from collections.abc import Callable, Collection, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import LockedRelease
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.plan import build_run_result, open_runners, plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.audit.requested_platforms import add_policy_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.evidence.events import EventCallback, ignore_event
from lockwarden.core.fix.editing import write_entries
from lockwarden.core.fix.hints import remove_fix_hints
from lockwarden.core.fix.model import (
    FixedFile,
    FixResult,
    FixTarget,
)
from lockwarden.core.fix.releases import Releases
from lockwarden.core.fix.steps import FixJob, fix_entries, review_file, uses_any
from lockwarden.core.fix.tampering import TamperingGuard
from lockwarden.core.fix.targets import load_targets, match_upgrades
from lockwarden.core.reports.model.result import FileProblem, FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import LockwardenError, SaveError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots


async def fix_lock_files(
    paths: Sequence[str],
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    recursive: bool = False,
    upgrade: Sequence[str] = (),
    drop_platforms: Sequence[str] = (),
    requires_modules: bool = False,
    dry_run: bool = False,
) -> FixResult:
    """Repair or create the lock files at `paths`. An entry or file that cannot be fixed does not stop the others.

    With `requires_modules`, any failed module download makes the result incomplete, not only that of a changed call.
    Raises InputError for an unusable policy or an unknown provider in `upgrade`, and ToolError if gpg is missing.
    """
    dropped = frozenset(map(Platform.parse, drop_platforms))
    options = replace(options, read_configuration=True)
    finder = create_checking_loader(options, runtime, fetches_by_default=not requires_modules)
    load = partial(load_targets, paths, finder, recursive=recursive, base=options.base)
    targets, unreadable, skipped = await asyncio.to_thread(load)
    fetched = None
    # The lock file of a downloaded Terragrunt source can select the other client, which takes a second round.
    while options.fetch_modules and not options.offline and _has_pending_downloads(targets):
        from lockwarden.core.module_audit.downloads import download_modules

        assert finder.model is not None  # noqa: S101 - `fix` always reads the configuration
        roots = [(root, target.client) for target in targets for root in target.roots]
        fetched = await download_modules(finder.model, roots, options, replace(runtime, report=report), fetched)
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
            jobs.append(FixJob(target=target, platforms=platforms, releases=releases, guard=guard))
        await fix_entries(jobs, upgrades, finder)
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


def _has_pending_downloads(targets: Sequence[FixTarget]) -> bool:
    return any(not unread.failure for target in targets for unread in target.requirements.unread_calls)


def _is_in_scope(target: FixTarget, upgrades: Collection[ProviderAddress]) -> bool:
    """An upgrade creates no lock file for a root that does not use the provider, unless the policy requires one."""
    if target.original is not None or not upgrades or uses_any(target, upgrades):
        return True
    policy = target.context.policy
    return any(block.lock_file for layer in policy.layers for block in layer.requirements)


async def _finish_file(job: FixJob, finder: ContextFinder) -> FixedFile:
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
            await releases.audit(map(job.request, lock_file.moved))
    except LockwardenError as error:
        return _report_not_written(lock_file.path, error)
    review = review_file(job, lock_file, None if stays_missing else finder)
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
        too_new=job.too_new,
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
