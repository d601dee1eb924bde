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
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.workspace.lock_files import LoadedFiles, load_lock_files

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
    """Verify the lock files at `paths`. Local input is read first, so invalid input fails before any request.

    Unreadable lock files and unreachable sources are reported in the result. Raises InputError for an unusable policy,
    approvals file, base revision or evidence bundle, and ToolError if git or gpg is needed but missing.
    """
    # 1. Read each lock file with its policy, approvals and base revision, and compare it with its configuration.
    if with_modules:
        options = replace(options, fetch_modules=True)
    finder = create_checking_loader(options, runtime)
    load = partial(_load_input, paths, options, finder, recursive=recursive, with_modules=with_modules)
    local = load()
    on_loaded(local.loaded)
    if runtime.evidence is not None:
        runtime.evidence.check_lock_files(file.lock_file for file in local.loaded.files if file.lock_file is not None)

    # 2. Download the remote modules, and compare the lock files with their requirements too.
    fetched = None
    if options.fetch_modules and not options.offline and finder.configurations is not None:
        from lockwarden.core.module_audit.downloads import download_modules

        roots = _select_roots(local, finder, finder.configurations, changed_only=options.changed_only)
        fetched = run_step(partial(download_modules, finder.configurations.model, roots, options), runtime)
        if finder.configurations.model.downloads.has_results:
            local = load()

    # 3. Query the sources once per provider release, and give each hash a verdict.
    result = run_step(lambda watched: audit_files(local.loaded.files, options, runtime, watched.report), runtime)
    result = replace(result, left_out=local.loaded.skipped, unlocked_roots=local.unlocked_roots)

    # 4. Resolve the module sources and compare them with the module locks.
    if local.modules is not None:
        from lockwarden.core.commands.source_lines import read_error_lines
        from lockwarden.core.module_audit.check import review_modules

        review = run_step(partial(review_modules, local.modules, fetched, options), runtime)
        result = replace(result, modules=review, error_lines=read_error_lines(review.listings))
    return result


class _LocalInput(Struct, frozen=True, kw_only=True):
    loaded: LoadedFiles
    unlocked_roots: tuple[FileResult, ...]
    modules: LoadedModules | None
    """None without `--modules`."""


def _load_input(
    paths: tuple[str, ...],
    options: AuditOptions,
    finder: ContextFinder,
    *,
    recursive: bool,
    with_modules: bool,
) -> _LocalInput:
    modules = None
    if with_modules:
        loaded, modules = _load_with_modules(paths, options, finder, recursive=recursive)
    else:
        loaded = load_lock_files(paths, finder, base=options.base, recursive=recursive, client=options.client)
    unlocked: tuple[FileResult, ...] = ()
    if recursive and options.read_configuration:
        from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots

        unlocked = check_unlocked_roots(paths, (file.path for file in loaded.files), finder, base=options.base)
    return _LocalInput(loaded=loaded, unlocked_roots=unlocked, modules=modules)


def _load_with_modules(
    paths: tuple[str, ...], options: AuditOptions, finder: ContextFinder, *, recursive: bool
) -> tuple[LoadedFiles, LoadedModules]:
    """With `--modules`, a path can also name a configuration file or a module lock."""
    from lockwarden.core.module_audit.check import load_modules
    from lockwarden.core.module_audit.roots import allow_missing_lock_files, classify_path_arguments

    base, client = options.base, options.client
    targets = classify_path_arguments(paths)
    loaded = LoadedFiles(files=())
    if targets.lock_files is not None:
        loaded = load_lock_files(targets.lock_files, finder, base=base, recursive=recursive, client=client)
    loaded, targets = allow_missing_lock_files(loaded, targets, finder, recursive=recursive)
    return loaded, load_modules(targets, loaded.files, finder, base=base, recursive=recursive)


def _select_roots(
    local: _LocalInput, finder: ContextFinder, checker: ConfigurationChecker, *, changed_only: bool
) -> list[tuple[Path, Client]]:
    """Return the roots whose remote modules are needed, each with its client."""
    roots = []
    for file in local.loaded.files:
        if file.lock_file is None:
            continue
        repository = finder.find_repository(Path(file.path)) if changed_only else None
        if repository is None or checker.is_affected(file.lock_file, file.context, repository):
            roots += checker.model.list_roots(file.lock_file)
    if not changed_only:  # Whether a root needs a lock file can depend on its modules.
        directories = (Path(root.path).parent.resolve() for root in local.unlocked_roots)
        roots += ((directory, checker.model.guess_client(directory)) for directory in directories)
    return roots
