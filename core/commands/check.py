"""The steps of a check. `lockwarden check` and `lockwarden.api.check` both start here."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from msgspec.structs import replace

from lockwarden.core.audit import release_queue
from lockwarden.core.audit.audit_log import log_run_problems
from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.loading import (
    LoadedState,
    Selection,
    add_configurations,
    list_roots_needing_modules,
    load_state,
    mark_other_registries,
    open_change,
)
from lockwarden.core.commands.partial_check import PartialCheck, ProblemGroup
from lockwarden.core.evidence.events import AuditEvent, EventCallback, RequestSent
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.constraint_conflicts import RootConstraints
from lockwarden.core.system.blocking import run_in_thread, run_stoppable
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.lock_files import LoadedFiles, LoadedLockFile

if TYPE_CHECKING:
    from lockwarden.core.module_audit.check import LoadedModules
    from lockwarden.core.workspace.context_finder import ContextFinder

_Result = TypeVar("_Result")


class StepRunner(Protocol):
    """Runs an asynchronous step. The CLI's runner adds progress output and signal handling."""

    def __call__(self, step: Callable[[Runtime], Coroutine[Any, Any, _Result]], runtime: Runtime, /) -> _Result:
        """Block until the step has finished, and return its result."""


class CheckObserver(Protocol):
    """Shows findings before the check has finished."""

    def start(self, check: PartialCheck) -> None:
        """Called before the audit. `check` can list the findings so far at any later time."""

    def show_errors(self, errors: Sequence[ProblemGroup]) -> None:
        """Called during a slow audit, with the new errors that no download can change."""


def _run_silently(step: Callable[[Runtime], Coroutine[Any, Any, _Result]], runtime: Runtime) -> _Result:
    return asyncio.run(step(runtime))


def run_check(
    paths: tuple[str, ...],
    options: AuditOptions,
    runtime: Runtime,
    *,
    recursive: bool = False,
    with_modules: bool = False,
    on_loaded: Callable[[LoadedFiles], None] = lambda _: None,
    run_step: StepRunner = _run_silently,
    observer: CheckObserver | None = None,
) -> RunResult:
    """Verify the lock files at `paths`. They are read first, so that invalid input fails before any request.

    Unreadable lock files and unreachable sources are reported in the result. Raises InputError for an unusable policy,
    approvals file, base revision or evidence bundle, and ToolError if git or gpg is needed but missing.
    """
    # 1. Read each lock file with its policy, approvals and base revision.
    if with_modules:
        options = replace(options, fetch_modules=True)
    finder = create_checking_loader(options, runtime)
    selection = Selection(paths=paths, recursive=recursive, base=options.base, affected_only=options.affected_only)
    load = partial(_load_input, selection, finder, with_modules=with_modules)
    state, modules = load()
    on_loaded(LoadedFiles(files=state.files, skipped=state.skipped))
    if runtime.evidence is not None:
        runtime.evidence.check_lock_files(file.lock_file for file in state.files if file.lock_file is not None)
    rules = None
    if state.affected is not None and not options.is_hook:
        from lockwarden.core.commands.rule_edits import find_rule_edits

        lock_files = (file.path for file in state.files)
        rules = find_rule_edits(lock_files, selection.searched_paths, finder, state.affected.find_governing_files)

    # 2. Download the remote modules, whose requirements count too.
    fetched = None
    if options.fetch_modules and not options.offline and finder.configurations is not None:
        from lockwarden.core.module_audit.downloads import download_modules

        roots = list_roots_needing_modules(state, finder, changed_only=options.changed_only)
        fetched = run_step(partial(download_modules, finder.configurations.model, roots, options), runtime)
        if finder.configurations.model.downloads.has_results:
            state, modules = load()

    # 3. Query the sources once per provider release, and give each hash a verdict.
    if options.changed_only:
        state = mark_other_registries(state, finder)
    compare_configurations = cache(partial(add_configurations, state, finder))  # A slow run does step 4 early.
    audit = _WatchedAudit(state, finder, options, runtime, compare_configurations, observer)
    result = run_step(lambda watched: audit.run(watched.report), runtime)

    # 4. Compare each lock file with its configuration, and look for roots that have none.
    state = compare_configurations()
    files = tuple(map(partial(_apply_context, state), result.files, state.files))
    result = replace(result, files=files, unlocked_roots=state.unlocked_roots).with_left_out(state.skipped)
    if state.affected is not None:
        skipped_roots = len(state.affected.skipped)
        result = replace(result, skipped_roots=skipped_roots, is_partial=skipped_roots > 0)

    # 5. Resolve the module sources and compare them with the module locks.
    if modules is not None:
        from lockwarden.core.commands.source_lines import read_error_lines
        from lockwarden.core.module_audit.check import review_modules

        review = run_step(partial(review_modules, modules, fetched, options), runtime)
        result = replace(result, modules=review, error_lines=read_error_lines(review.listings))

    # 6. If the change edits the rules, check the roots that they govern under the old and the new rules.
    if rules is not None:
        from lockwarden.core.commands.rule_comparison import add_outcomes

        result = result.with_rules(run_step(partial(add_outcomes, rules, selection, finder, options), runtime))
    log_run_problems(result)
    return result


def _load_input(
    selection: Selection, finder: ContextFinder, *, with_modules: bool
) -> tuple[LoadedState, LoadedModules | None]:
    if not with_modules:
        return load_state(selection, finder, defer_configurations=True), None
    from lockwarden.core.module_audit.check import load_modules
    from lockwarden.core.module_audit.roots import allow_missing_lock_files, classify_path_arguments

    # With `--modules`, a path can also name a configuration file or a module lock.
    targets = classify_path_arguments(selection.paths)
    state = LoadedState(selection=selection, files=(), affected=open_change(selection, finder))
    if targets.lock_files is not None:
        state = load_state(replace(selection, paths=targets.lock_files), finder, defer_configurations=True)
    loaded = LoadedFiles(files=state.files, skipped=state.skipped)
    loaded, targets = allow_missing_lock_files(loaded, targets, finder, recursive=selection.recursive)
    modules = load_modules(
        targets, loaded.files, finder, recursive=selection.recursive, is_selected=state.is_selected_for_modules
    )
    return replace(state, selection=selection, files=loaded.files, skipped=loaded.skipped), modules


class _WatchedAudit:
    """Audits the files. While the sources respond, it parses the configurations and passes on the final errors."""

    def __init__(
        self,
        state: LoadedState,
        finder: ContextFinder,
        options: AuditOptions,
        runtime: Runtime,
        compare_configurations: Callable[[], LoadedState],
        observer: CheckObserver | None,
    ) -> None:
        self._files = state.files
        self._model = finder.model
        self._options = options
        self._runtime = runtime
        self._compare_configurations = compare_configurations
        self._observer = observer
        self._partial = PartialCheck(state, options, runtime)
        self._may_parse = asyncio.Event()
        self._is_slow = asyncio.Event()

    async def run(self, report: EventCallback) -> RunResult:
        def record_and_report(event: AuditEvent) -> None:
            if isinstance(event, RequestSent):
                self._may_parse.set()
            self._partial.record(event)
            report(event)

        reading = asyncio.create_task(self._read_configurations())
        read_constraints = partial(self._wait_for_constraints, reading)
        tasks = [reading]
        if self._observer is not None:
            self._observer.start(self._partial)
            tasks.append(asyncio.create_task(self._show_errors(self._observer)))
        try:
            result = await audit_files(
                self._files, self._options, self._runtime, record_and_report, read_constraints=read_constraints
            )
        finally:
            for task in tasks:
                task.cancel()  # What is left is parsed on demand, and the report has every error.
            await asyncio.wait(tasks)
        for task in tasks:
            if not task.cancelled():
                task.result()  # Raises if the task has failed.
        return result

    async def _read_configurations(self) -> None:
        if self._model is not None:
            # Before the first request, parsing would delay it.
            await self._may_parse.wait()
            directories = [Path(file.path).parent for file in self._files if file.lock_file is not None]
            await run_stoppable(partial(self._model.preload, directories))
        await self._is_slow.wait()
        with suppress(LockwardenError):  # Step 4 raises it again.
            self._partial.add_configurations(await run_in_thread(self._compare_configurations))

    async def _wait_for_constraints(self, reading: asyncio.Task[None]) -> dict[str, RootConstraints]:
        self._may_parse.set()
        self._is_slow.set()
        await asyncio.shield(reading)
        with suppress(LockwardenError):  # Step 4 raises it again.
            return {file.path: file.context.constraints for file in self._compare_configurations().files}
        return {}

    async def _show_errors(self, observer: CheckObserver) -> None:
        await asyncio.sleep(release_queue.SLOW_RUN_SECONDS)
        self._may_parse.set()  # Directory sources send no request.
        self._is_slow.set()
        await self._partial.report_errors(observer.show_errors)


def _apply_context(state: LoadedState, file: FileResult, loaded: LoadedLockFile) -> FileResult:
    """Give an audited file the problems of its configuration. They do not change the verdicts."""
    file = replace(file, is_unaffected=loaded.path in state.unaffected)
    if file.review is None:
        return file
    context = loaded.context.with_audits_from(file.review.context)
    return replace(file, review=file.review.with_configuration(context))
