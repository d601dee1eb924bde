"""The steps of a check. `lockwarden check` and `lockwarden.api.check` both start here."""

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, Protocol, TypeVar

from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.workspace.lock_files import LoadedFiles, load_lock_files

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
    # 1. Select the paths. With modules, a path can also name a configuration file or a module lock.
    lock_paths: tuple[str, ...] | None = paths
    if with_modules:
        from lockwarden.core.commands.source_lines import read_error_lines
        from lockwarden.core.module_audit.check import load_modules, review_modules
        from lockwarden.core.module_audit.roots import allow_missing_lock_files, classify_path_arguments

        targets = classify_path_arguments(paths)
        lock_paths = targets.lock_files

    # 2. Read each lock file with its policy, approvals and base revision, and compare it with its configuration.
    finder = create_checking_loader(options, runtime)
    loaded = LoadedFiles(files=())
    if lock_paths is not None:
        loaded = load_lock_files(lock_paths, finder, base=options.base, recursive=recursive, client=options.client)
    if with_modules:
        loaded, targets = allow_missing_lock_files(loaded, targets, recursive=recursive)
    on_loaded(loaded)
    unlocked: tuple[FileResult, ...] = ()
    if recursive and options.read_configuration:
        from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots

        unlocked = check_unlocked_roots(paths, (file.path for file in loaded.files), finder, base=options.base)

    # 3. Check the evidence bundle against the lock files, and read the module calls.
    if runtime.evidence is not None:
        runtime.evidence.check_lock_files(file.lock_file for file in loaded.files if file.lock_file is not None)
    if with_modules:
        modules = load_modules(
            targets, loaded.files, finder, runtime, base=options.base, recursive=recursive, client=options.client
        )

    # 4. Query the sources once per provider release, and give each hash a verdict.
    result = run_step(lambda watched: audit_files(loaded.files, options, runtime, watched.report), runtime)

    # 5. Resolve the module sources and compare them with the module locks.
    if with_modules:
        review = run_step(partial(review_modules, modules, options), runtime)
        result = replace(result, modules=review, error_lines=read_error_lines(review.listings))
    return replace(result, left_out=loaded.skipped, unlocked_roots=unlocked)
