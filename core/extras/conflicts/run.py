"""The steps of `resolve`: merge conflicting lock files, keeping only confirmed or approved hashes."""

import os
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import chain
from pathlib import Path
from typing import Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.process_runtime import build_guarded_runtime, create_checking_loader, create_context_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import StepRunner
from lockwarden.core.extras.conflicts.auditing import audit_sides
from lockwarden.core.extras.conflicts.configuration_files import Objections, settle_shared_files
from lockwarden.core.extras.conflicts.loading import (
    find_conflict,
    load_conflict_sides,
    resolve_lock_file,
    save_resolved,
)
from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import ResolvedFile, validate_merge_choices
from lockwarden.core.reports.model.result import RunResult, SkippedPaths
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import GitError, LockFileEditError, LockFileError, LockwardenError, ToolError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.cached_lock_files import CachedCopy, find_cached_copies
from lockwarden.core.workspace.discovery.lock_files import check_hash_limit, convert_lock_file_error, search_lock_files
from lockwarden.core.workspace.files.approvals_files import find_approval_conflicts
from lockwarden.core.workspace.files.lock_file_reading import locate_lock_file
from lockwarden.core.workspace.git.paths import find_git_root
from lockwarden.core.workspace.git.sharing import share_git_results
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths
from lockwarden.core.workspace.layout.roots import RepositoryModel


class MergedFile(Struct, kw_only=True):
    """A lock file, or an approvals file that is in conflict. The steps fill in its fields."""

    path: str
    conflict: ConflictedLockFile | None = None
    resolution: ResolvedFile | None = None
    roots: Sequence[Path] = ()
    written: bool = False
    problems: tuple[Problem, ...] = ()

    @property
    def exit_code(self) -> ExitCode:
        unusable = select_exit_code(unusable=bool(self.problems))
        return unusable if self.resolution is None else combine_exit_codes((unusable, self.resolution.exit_code))

    @property
    def has_nothing_to_resolve(self) -> bool:
        return self.resolution is None and not self.problems


class ResolveObserver(Protocol):
    """Hears of each event at once, because a later step may fail or be interrupted."""

    def on_skipped(self, skipped: Iterable[SkippedPaths], /) -> None:
        """The search has left out these paths."""

    def on_unreadable(self, file: MergedFile, /) -> None:
        """The file's `problems` say why it could not be read."""

    def on_note(self, note: str, /) -> None:
        """A setting of the working tree does not apply during the merge."""

    def on_merged(self, file: MergedFile, /) -> None:
        """The file has its `resolution`, or the `problems` that prevent one."""


def resolve_conflicts(
    paths: tuple[str, ...],
    choices: MergeChoices,
    options: AuditOptions,
    runtime: Runtime,
    *,
    recursive: bool,
    checkouts: UntrustedPaths,
    observer: ResolveObserver,
    run_step: StepRunner,
) -> tuple[list[MergedFile], RunResult, Runtime]:
    """Return the files, the audit of their sides, and the runtime that it used. Nothing is written yet.

    Raises InputError for an invalid `--take`, policy or approvals file.
    """
    with share_git_results():
        # 1. Read both sides of each conflict.
        files = [*_find_conflicts(paths, options, runtime, observer, recursive=recursive)]
        validate_merge_choices(choices, (file.conflict for file in files if file.conflict is not None))

        # 2. Audit the sides.
        runtime = _use_head_configuration(files, options, runtime, checkouts, observer)
        result = _audit_sides(files, options, runtime, run_step)
        reviews = {file.path: file.review for file in result.files if file.review is not None}

        # 3. Every conflict is resolved before the first write, so they can share one reading of the repository.
        finder = create_checking_loader(options, runtime, reads=SharedReads())
        evaluators = cache(BatchEvaluator)
        for file in files:
            if file.conflict is None:
                continue
            sides = [reviews[name] for name in _list_side_names(file.conflict)]
            try:
                file.resolution = resolve_lock_file(file.conflict, sides, choices, options, finder, evaluators)
            except (LockFileEditError, LockFileError) as error:
                file.problems = (_convert_error(error),)
            file.roots = finder.get_model().list_users([file.path])

        # 4. The roots that share a configuration file must agree on its lines.
        def resolve_again(file: ResolvedFile, objections: Objections) -> ResolvedFile:
            conflict, sides = file.resolution.conflict, file.resolution.reviews
            return resolve_lock_file(conflict, sides, choices, options, finder, evaluators, objections)

        resolved = [file.resolution for file in files if file.resolution is not None]
        settled = {file.path: file for file in settle_shared_files(resolved, resolve_again)}
        for file in files:
            if file.conflict is not None:
                file.resolution = settled.get(file.conflict.path)
                observer.on_merged(file)
    return files, result, runtime


def save_file(file: MergedFile) -> None:
    """Write a resolved lock file. Set its `written`, or its `problems` if that fails."""
    assert file.resolution is not None  # noqa: S101 - checked by the caller
    try:
        save_resolved(file.resolution)
    except LockwardenError as error:
        file.problems = (_convert_error(error),)
    else:
        file.written = True


def find_outdated_copies(files: Iterable[MergedFile], runtime: Runtime) -> Iterator[CachedCopy]:
    """Yield Terragrunt's cached copies of the written lock files."""
    roots = [root for file in files if file.written for root in file.roots]
    return find_cached_copies(roots, RepositoryModel(runtime.environ, None), runtime.environ)


def find_conflicted_approvals(files: Iterable[MergedFile], options: AuditOptions, runtime: Runtime) -> list[MergedFile]:
    """The merge cannot be committed with these conflicts, even if every lock file is resolved."""
    finder = create_context_loader(options, runtime)
    paths = set()
    for file in files:
        with suppress(GitError, ToolError):  # A lock file without a conflict does not need Git.
            if repository := finder.repositories.find(Path(file.path)):
                paths.add(repository.root / APPROVALS_FILE)

    conflicted = []
    for path, conflict in chain.from_iterable(map(find_approval_conflicts, sorted(paths))):
        problem = Problem(
            code=ProblemCode.UNRESOLVED_MERGE_CONFLICT,
            severity=Severity.ERROR,
            message=conflict.message,
            hint=conflict.hint,
            line=conflict.line,
        )
        conflicted.append(MergedFile(path=os.path.relpath(path), problems=(problem,)))
    return conflicted


def find_conflicted_module_locks(files: Iterable[MergedFile]) -> Iterator[tuple[str, Diagnostic]]:
    """Yield the path and the conflict of each repository's module lock, which `resolve` does not merge."""
    from lockwarden.core.audit.modules.lock_store import find_module_lock_conflict

    tops = {find_git_root(Path(os.path.realpath(file.path))) for file in files}
    for top in sorted(filter(None, tops)):
        if conflict := find_module_lock_conflict(top):
            yield os.path.relpath(top / MODULE_LOCK), conflict


def _find_conflicts(
    paths: tuple[str, ...], options: AuditOptions, runtime: Runtime, observer: ResolveObserver, *, recursive: bool
) -> Iterator[MergedFile]:
    """Yield each lock file with its conflict, if any. Report unreadable files and continue."""
    finder = create_context_loader(options, runtime).for_writing(is_recursion_implied=options.is_recursion_implied)
    discovered = search_lock_files(paths, finder, None, recursive=recursive)
    observer.on_skipped(discovered.skipped)
    seen: set[str] = set()
    for entry in discovered.present:
        file = MergedFile(path=entry if isinstance(entry, str) else entry.path)
        try:
            if not isinstance(entry, str):
                raise entry
            file.conflict = find_conflict(
                Path(entry), runtime.second_reader, repositories=finder.repositories, client=options.client
            )
            file.path = str(locate_lock_file(Path(entry)))
            if (real := os.path.realpath(file.path)) in seen:
                continue  # Same file through a different path.
            seen.add(real)
        except LockFileError as error:
            file.path, file.problems = error.path, convert_lock_file_error(error)
            observer.on_unreadable(file)
        yield file


def _use_head_configuration(
    files: Iterable[MergedFile],
    options: AuditOptions,
    runtime: Runtime,
    checkouts: UntrustedPaths,
    observer: ResolveObserver,
) -> Runtime:
    """During a merge, read configuration from HEAD so that incoming changes cannot affect the audit.

    Raises InputError in the same cases as `--base`.
    """
    unfinished = [file.path for file in files if file.conflict is not None and file.conflict.is_unfinished]
    if not unfinished:
        return runtime
    guarded = build_guarded_runtime(options.with_base(HEAD), unfinished, untrusted_programs=checkouts)
    for note in guarded.notes:
        observer.on_note(note)
    usable = None if runtime.cache_dir is None else guarded.cache_dir
    return replace(guarded, second_reader=runtime.second_reader, cache_dir=usable)


def _audit_sides(
    files: Iterable[MergedFile], options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> RunResult:
    """Review both sides of every conflict, auditing each release once."""
    finder = create_context_loader(options, runtime, reads=SharedReads())
    loaded = [
        side for file in files if file.conflict is not None for side in load_conflict_sides(file.conflict, finder)
    ]
    check_hash_limit(loaded)
    return run_step(lambda running: audit_sides(loaded, options, running, running.report), runtime)


def _list_side_names(conflict: ConflictedLockFile) -> list[str]:
    return [f"{conflict.path} ({side.name})" for side in conflict.sides]


def _convert_error(error: LockwardenError) -> Problem:
    return Problem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message=error.message, hint=error.hint)
