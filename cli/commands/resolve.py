"""`lockwarden resolve`: merge conflicting lock files, keeping only confirmed hashes."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import complain, out, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core import __version__
from lockwarden.core.audit.options import AuditOptions, GivenOptions
from lockwarden.core.audit.process_runtime import finder_for, guarded_runtime
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.conflicts.loading import find_conflict, resolved, save_resolved, sides_to_audit
from lockwarden.core.conflicts.merge import Choices, choices_from
from lockwarden.core.conflicts.resolution import ResolvedFile, refuse_unknown
from lockwarden.core.conflicts.text_report import resolution_lines
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.reports.model.limits import bounded_text
from lockwarden.core.reports.model.result import FileProblem, RunResult
from lockwarden.core.reports.text.report import MAX_SIZE
from lockwarden.core.review.exit_codes import ExitCode, code_for, worst
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import LockFileEditError, LockFileError, LockwardenError
from lockwarden.core.values.printable import printed
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.files.lock_file_reading import file_of
from lockwarden.core.workspace.lock_files import problems_of, search, within_limits

if TYPE_CHECKING:
    from lockwarden.core.conflicts.json_report import ResolvedFileJson


class _File(Struct, kw_only=True):
    """The progress of resolving one lock file."""

    path: str
    conflict: ConflictedLockFile | None = None
    made: ResolvedFile | None = None
    written: bool = False
    problems: tuple[FileProblem, ...] = ()

    @property
    def exit_code(self) -> ExitCode:
        unusable = code_for(unusable=bool(self.problems))
        return unusable if self.made is None else worst((unusable, self.made.exit_code))


def resolve(
    paths: tuple[str, ...],
    given: GivenOptions,
    *,
    take: Sequence[str],
    write: bool,
    form: str,
    recursive: bool = False,
) -> int:
    """Print or write the resolved files and return the exit code of `check` for them.

    Raises InputError for an invalid `--take`, policy or approvals file.
    """
    options = options_here(given, paths, recursive=recursive)
    choices = choices_from(take)
    runtime = process_runtime(options, paths, recursive=recursive)
    files = [*_found(paths, options, runtime, recursive=recursive)]
    refuse_unknown(choices, (file.conflict for file in files if file.conflict is not None))
    runtime = _held_to_head(files, options, runtime)
    result = _audited(files, options, runtime)
    reviews = {file.path: file.review for file in result.files if file.review is not None}
    for file in files:
        if file.conflict is not None:
            _resolve(file, [reviews[name] for name in _names(file.conflict)], choices, options, runtime)
    for file in files:
        if write and file.made is not None and file.made.after is not None:
            _write(file)
    code = worst(file.exit_code for file in files)
    lines = _lines(files, write=write)
    out(_json(files, result, code) if form == "json" else bounded_text(map(printed, lines), MAX_SIZE))
    return int(code)


def _found(paths: tuple[str, ...], options: AuditOptions, runtime: Runtime, *, recursive: bool) -> Iterator[_File]:
    """Yield each lock file with its conflict, if any. Report unreadable files and continue."""
    discovered = search(paths, finder_for(options, runtime), None, recursive=recursive)
    tell_left_out(discovered.left_out)
    seen: set[str] = set()
    for entry in discovered.in_sight:
        file = _File(path=entry if isinstance(entry, str) else entry.path)
        try:
            if not isinstance(entry, str):
                raise entry
            file.conflict = find_conflict(
                Path(entry), runtime.second_reader, environ=runtime.environ, client=options.client
            )
            file.path = str(file_of(Path(entry)))
            if (real := os.path.realpath(file.path)) in seen:
                continue  # Same file through a different path.
            seen.add(real)
        except LockFileError as error:
            file.path, file.problems = error.path, problems_of(error)
            for problem in file.problems:
                location = "lockwarden" if problem.line is None else f"{error.path}:{problem.line}"
                complain(problem.message, hint=problem.hint, prefix=f"{location}: {problem.severity}: ")
        yield file


def _held_to_head(files: Iterable[_File], options: AuditOptions, runtime: Runtime) -> Runtime:
    """During a merge, read configuration from HEAD so that incoming changes cannot affect the audit.

    Raises InputError in the same cases as `--base`.
    """
    unfinished = [file.path for file in files if file.conflict is not None and file.conflict.is_unfinished]
    if not unfinished:
        return runtime
    guarded = guarded_runtime(replace(options, base=HEAD), unfinished)
    for note in guarded.notes:
        complain(note, prefix="lockwarden: note: ")
    usable = None if runtime.cache_folder is None else guarded.cache_folder
    return replace(guarded, second_reader=runtime.second_reader, cache_folder=usable)


def _audited(files: Iterable[_File], options: AuditOptions, runtime: Runtime) -> RunResult:
    """Review both sides of every conflict, auditing each release once."""
    finder = finder_for(options, runtime)
    loaded = [side for file in files if file.conflict is not None for side in sides_to_audit(file.conflict, finder)]
    within_limits(loaded)
    return run_audits(loaded, options, runtime)


def _names(conflict: ConflictedLockFile) -> list[str]:
    return [f"{conflict.path} ({side.name})" for side in conflict.sides]


def _resolve(file: _File, reviews: Sequence[Review], choices: Choices, options: AuditOptions, runtime: Runtime) -> None:
    assert file.conflict is not None  # noqa: S101 - checked by the caller
    for problem in reviews[0].standards.problems:
        complain(problem.message, hint=problem.hint, prefix=f"{file.path}: {problem.severity}: ")
    try:
        file.made = resolved(file.conflict, reviews, choices, options, runtime.second_reader)
    except (LockFileEditError, LockFileError) as error:
        _refused(file, error)


def _write(file: _File) -> None:
    assert file.made is not None  # noqa: S101 - checked by the caller
    try:
        save_resolved(file.made)
    except LockwardenError as error:
        _refused(file, error)
    else:
        file.written = True


def _refused(file: _File, error: LockwardenError) -> None:
    complain(error.message, hint=error.hint)
    problem = FileProblem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message=error.message, hint=error.hint)
    file.problems = (*file.problems, problem)


def _lines(files: Iterable[_File], *, write: bool) -> Iterator[str]:
    for number, file in enumerate(files):
        if number:
            yield ""
        if file.made is None:
            yield f"{file.path}: {'cannot be resolved' if file.problems else 'nothing to resolve'}"
            continue
        yield from resolution_lines(file.made)
        if file.written:
            yield ""
            yield f"{file.path}: written. Run `git add` to mark it as resolved."
        elif not write and file.made.after is not None:
            yield ""
            yield "Nothing was written. Run again with `--write` to apply the changes."


def _json(files: Iterable[_File], result: RunResult, code: ExitCode) -> str:
    from lockwarden.core.conflicts.json_report import ResolvedFileJson, json_resolution

    by_path: dict[str, ResolvedFileJson] = {}
    for file in files:
        if file.made is None:
            by_path[file.path] = ResolvedFileJson.without(file.path, file.problems)
        else:
            by_path[file.path] = ResolvedFileJson.of(file.made, written=file.written, problems=file.problems)
    return json_resolution(result, by_path, code, version=__version__)
