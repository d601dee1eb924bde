"""The steps of a check. `lockwarden check` and `lockwarden.api.check` both start here."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.evidence.events import AuditEvent, EventCallback, RequestSent
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.system.blocking import run_stoppable
from lockwarden.core.workspace.lock_files import LoadedFiles, LoadedLockFile, load_lock_files

if TYPE_CHECKING:
    from lockwarden.core.module_audit.check import LoadedModules
    from lockwarden.core.values import Client
    from lockwarden.core.workspace.configuration_checks import ConfigurationChecker
    from lockwarden.core.workspace.context_finder import ContextFinder

_Result = TypeVar("_Result")


class StepRunner(Protocol):
    """Runs an asynchronous step. The CLI's runner adds progress output and signal handling."""

    def __call__(self, step: Callable[[Runtime], Coroutine[Any, Any, _Result]], runtime: Runtime, /) -> _Result:
        """Block until the step has finished, and return its result."""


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
) -> RunResult:
    """Verify the lock files at `paths`. They are read first, so that invalid input fails before any request.

    Unreadable lock files and unreachable sources are reported in the result. Raises InputError for an unusable policy,
    approvals file, base revision or evidence bundle, and ToolError if git or gpg is needed but missing.
    """
    # 1. Read each lock file with its policy, approvals and base revision.
    if with_modules:
        options = replace(options, fetch_modules=True)
    finder = create_checking_loader(options, runtime)
    load = partial(_load_input, paths, options, finder, recursive=recursive, with_modules=with_modules)
    local = load()
    on_loaded(local.loaded)
    if runtime.evidence is not None:
        runtime.evidence.check_lock_files(file.lock_file for file in local.loaded.files if file.lock_file is not None)

    # 2. Download the remote modules, whose requirements count too.
    fetched = None
    if options.fetch_modules and not options.offline and finder.configurations is not None:
        from lockwarden.core.module_audit.downloads import download_modules

        roots = _select_roots(local, finder, finder.configurations, changed_only=options.changed_only)
        if recursive and not options.changed_only:  # Whether a root needs a lock file can depend on its modules.
            roots += _list_unlocked_roots(paths, local, finder, finder.configurations)
        fetched = run_step(partial(download_modules, finder.configurations.model, roots, options), runtime)
        if finder.configurations.model.downloads.has_results:
            local = load()

    # 3. Query the sources once per provider release, and give each hash a verdict.
    result = run_step(lambda watched: _audit(local.loaded, finder, options, runtime, watched.report), runtime)
    result = replace(result, left_out=local.loaded.skipped)

    # 4. Compare each lock file with its configuration, and look for roots that have none.
    pairs = zip(local.loaded.files, result.files, strict=True)
    result = replace(result, files=tuple(_compare(loaded, file, finder, options.base) for loaded, file in pairs))
    if recursive and options.read_configuration:
        from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots

        lock_paths = (file.path for file in result.files)
        result = replace(result, unlocked_roots=check_unlocked_roots(paths, lock_paths, finder, base=options.base))

    # 5. Resolve the module sources and compare them with the module locks.
    if local.modules is not None:
        from lockwarden.core.commands.source_lines import read_error_lines
        from lockwarden.core.module_audit.check import review_modules

        review = run_step(partial(review_modules, local.modules, fetched, options), runtime)
        result = replace(result, modules=review, error_lines=read_error_lines(review.listings))
    return result


class _LocalInput(Struct, frozen=True, kw_only=True):
    loaded: LoadedFiles
    modules: LoadedModules | None = None
    """None without `--modules`."""


def _load_input(
    paths: tuple[str, ...], options: AuditOptions, finder: ContextFinder, *, recursive: bool, with_modules: bool
) -> _LocalInput:
    load = partial(
        load_lock_files,
        finder=finder,
        base=options.base,
        recursive=recursive,
        client=options.client,
        defer_comparison=True,
    )
    if not with_modules:
        return _LocalInput(loaded=load(paths))
    from lockwarden.core.module_audit.check import load_modules
    from lockwarden.core.module_audit.roots import allow_missing_lock_files, classify_path_arguments

    # With `--modules`, a path can also name a configuration file or a module lock.
    targets = classify_path_arguments(paths)
    loaded = LoadedFiles(files=()) if targets.lock_files is None else load(targets.lock_files)
    loaded, targets = allow_missing_lock_files(loaded, targets, finder, recursive=recursive)
    modules = load_modules(targets, loaded.files, finder, base=options.base, recursive=recursive)
    return _LocalInput(loaded=loaded, modules=modules)


def _select_roots(
    local: _LocalInput, finder: ContextFinder, checker: ConfigurationChecker, *, changed_only: bool
) -> list[tuple[Path, Client]]:
    """Return the roots with a lock file whose remote modules are needed, each with its client."""
    roots = []
    for file in local.loaded.files:
        if file.lock_file is None:
            continue
        repository = finder.find_repository(Path(file.path)) if changed_only else None
        if repository is None or checker.is_affected(file.lock_file, file.context, repository):
            roots += checker.model.list_roots(file.lock_file)
    return roots


def _list_unlocked_roots(
    paths: tuple[str, ...], local: _LocalInput, finder: ContextFinder, checker: ConfigurationChecker
) -> list[tuple[Path, Client]]:
    from lockwarden.core.workspace.unlocked_roots import find_unlocked_roots

    roots = find_unlocked_roots(paths, (file.path for file in local.loaded.files), finder, checker.model)
    directories = (root.file.parent.resolve() for root in roots)
    return [(directory, checker.model.guess_client(directory)) for directory in directories]


async def _audit(
    loaded: LoadedFiles, finder: ContextFinder, options: AuditOptions, runtime: Runtime, report: EventCallback
) -> RunResult:
    """Audit the files, and use the time that the sources take to respond to parse the configurations."""
    if finder.model is None:
        return await audit_files(loaded.files, options, runtime, report)
    directories = [Path(file.path).parent for file in loaded.files if file.lock_file is not None]
    model = finder.model
    has_started = asyncio.Event()

    def report_and_start(event: AuditEvent) -> None:
        if isinstance(event, RequestSent):
            has_started.set()
        report(event)

    async def parse() -> None:
        await has_started.wait()  # Before that, parsing would compete with the preparation of the first requests.
        await run_stoppable(partial(model.preload, directories))

    parsing = asyncio.create_task(parse())
    try:
        return await audit_files(loaded.files, options, runtime, report_and_start)
    finally:
        parsing.cancel()  # What is left is parsed on demand.
        await asyncio.wait([parsing])


def _compare(loaded: LoadedLockFile, file: FileResult, finder: ContextFinder, base: str) -> FileResult:
    if file.review is None or not loaded.is_comparison_deferred:
        return file
    context = finder.compare_with_configuration(file.review.lock_file, file.review.context, base=base)
    return replace(file, review=replace(file.review, context=context))
