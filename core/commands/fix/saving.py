"""Write the result of `fix` or `upgrade`. Lock files and the constraints that they need change together."""

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.groups import group_by_shared_files
from lockwarden.core.commands.repair_plans.model import FixedFile, FixResult, list_configuration_edits
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import LockwardenError, RollbackError, SaveError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.cached_lock_files import CacheRefresh
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file, undo_save

_WRITERS: Final = 4


class _Write(NamedTuple):
    path: str
    save: Callable[[], None]
    undo: Callable[[], None]


def save_fixes(result: FixResult, is_interrupted: Callable[[], bool] = lambda: False) -> FixResult:
    """Write the changed files. The result's `changed` are those that were written.

    A group that cannot be written is reported in the result, and does not stop the others.
    """
    groups = group_by_shared_files(result.changed)
    save = partial(_try_saving, is_interrupted=is_interrupted)
    # Editing doubles the number of files, and each write mostly waits for the disk. Groups share no file.
    if len(list_configuration_edits(result.changed)) > _WRITERS:
        with ThreadPoolExecutor(_WRITERS) as pool:
            failures = list(pool.map(save, groups))
    else:
        failures = list(map(save, groups))
    failed = {file.result.path: file for group in failures for file in group}
    files = tuple(failed.get(file.result.path, file) for file in result.files)

    # A pull or a checkout also outdates Terragrunt's copy, so the unchanged files are included.
    cache_refresh = CacheRefresh()
    cache_refresh.update(copy for file in files for copy in file.cached_copies)
    run = replace(result.run, files=tuple(file.result for file in files))
    return replace(result, run=run, files=files, cache_refresh=cache_refresh)


def _try_saving(group: Sequence[FixedFile], is_interrupted: Callable[[], bool]) -> list[FixedFile]:
    """Return a report for each file if the group was not written."""
    try:
        save_group(group, is_interrupted)
    except LockwardenError as error:
        return [report_not_written(file.result.path, error) for file in group]
    return []


def report_not_written(path: str, error: LockwardenError) -> FixedFile:
    problem = Problem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message=error.message, hint=error.hint)
    return FixedFile(result=FileResult(path=path, problems=(problem,)))


def save_group(files: Sequence[FixedFile], is_interrupted: Callable[[], bool] = lambda: False) -> None:
    """Write all the files or none, unless one changed since it was read. Raises FileChangedError or SaveError."""
    written: list[_Write] = []
    try:
        for write in _iter_writes(files):
            if is_interrupted():
                raise SaveError(
                    "the lock file was not written, because the command was interrupted", hint="run it again"
                )
            write.save()
            written.append(write)
    except BaseException as error:
        if stuck := _undo(written):
            raise RollbackError(
                f"the upgrade was only partly written ({error}), and these files could not be restored: "
                + ", ".join(stuck),
                hint="review them with `git diff`, and undo the edits",
                paths=tuple(stuck),
            ) from error
        raise


def _iter_writes(files: Sequence[FixedFile]) -> Iterator[_Write]:
    # If the process is killed between the two kinds, plain `fix` completes the upgrade.
    for edit in list_configuration_edits(files):
        path = Path(edit.path)
        save = partial(save_project_file, path, edit.after, expected=edit.before)
        yield _Write(edit.path, save, partial(save_project_file, path, edit.before, expected=edit.after))
    for file in files:
        yield _Write(file.result.path, partial(_save_lock_file, file), partial(_restore_lock_file, file))


def _undo(written: Sequence[_Write]) -> list[str]:
    """Return the paths that could not be restored."""
    stuck = []
    for write in reversed(written):
        try:
            write.undo()
        except LockwardenError:
            stuck.append(write.path)
    return stuck


def _save_lock_file(file: FixedFile) -> None:
    assert file.after is not None  # noqa: S101 - only changed files are saved
    if file.before is None:
        save_project_file(Path(file.result.path), file.after, expected=None)
    else:
        save_lock_file(Path(file.result.path), file.after, expected=file.before)


def _restore_lock_file(file: FixedFile) -> None:
    """A new lock file is never restored, because it is alone in its group."""
    assert file.before is not None and file.after is not None  # noqa: S101, PT018
    undo_save(Path(file.result.path), file.before, saved=file.after)
