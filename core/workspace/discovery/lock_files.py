"""Find and load a command's lock files. An invalid file does not prevent the others from loading."""

from __future__ import annotations

import itertools
import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.limits import shorten_source_line
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.review.changes.other_versions import index_locked_versions
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.values import Action, Client, ProblemCode, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import GitError, InputError, LockFileError, LockFileInvalidError
from lockwarden.core.values.hints import suggest_fix, suggests
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.client_lock_files import read_for_client
from lockwarden.core.workspace.files.lock_file_reading import is_directory
from lockwarden.core.workspace.lock_file_search import find_lookalike_lock_files

if TYPE_CHECKING:
    from lockwarden.core.workspace.discovery.removed_lock_files import BaseFiles, RemovedLockFile

MAX_HASHES: Final = 40_000
"""Limit on distinct hashes per run. An entry without hashes counts as one. Large repositories have about 4,000."""
_REGENERATE_HINT: Final = (
    "correct the lock file, or delete it and run `terraform init` or `tofu init`, which may select newer "
    "provider versions"
)


class LoadedLockFile(Struct, frozen=True, kw_only=True):
    """The result of loading a lock file. If `lock_file` is None, `problems` explains why."""

    path: str
    lock_file: LockFile | None
    problems: tuple[Problem, ...]
    context: ReviewContext = EMPTY_CONTEXT
    is_comparison_deferred: bool = False
    """Whether `context` still lacks the problems that `ContextFinder.compare_with_configuration` adds."""
    is_deleted: bool = False
    """Whether the base has the file and the change deletes it. `lock_file` is then empty."""


class LoadedFiles(Struct, frozen=True, kw_only=True):
    """A run's lock files, and notes about skipped paths."""

    files: tuple[LoadedLockFile, ...]
    skipped: tuple[SkippedPaths, ...] = ()
    unread: tuple[str, ...] = ()
    """The paths that were left when the load was stopped."""


class LoadProgress(Struct, frozen=True, kw_only=True):
    done: int
    total: int
    latest: LoadedLockFile


class SearchResult(Struct, frozen=True, kw_only=True):
    """The lock files that the requested paths select."""

    present: tuple[str | LockFileError, ...]
    """Lock file paths and search errors."""
    removed: tuple[RemovedLockFile, ...]
    """Base lock files that the change removed or hid."""
    order: tuple[str, ...]
    """The distinct paths in both lists, in discovery order."""
    skipped: tuple[SkippedPaths, ...]


def search_lock_files(
    paths: Iterable[str], finder: ContextFinder, base_files: BaseFiles | None, *, recursive: bool = False
) -> SearchResult:
    """Find the lock files at `paths`, or in the current directory. Raises GitError or ToolError.

    With `base_files`, also find those that the change removed or hid.
    """
    by_path: dict[str, str | LockFileError | RemovedLockFile] = {}
    skipped: list[SkippedPaths] = []
    paths = tuple(paths) or (".",)
    if not recursive:
        skipped += _note_roots_below(paths, finder)
    for path in paths:
        for entry in _search_path(path, finder, base_files, skipped, recursive=recursive, named=paths):
            by_path.setdefault(entry if isinstance(entry, str) else entry.path, entry)
    return SearchResult(
        present=tuple(entry for entry in by_path.values() if isinstance(entry, str | LockFileError)),
        removed=tuple(entry for entry in by_path.values() if not isinstance(entry, str | LockFileError)),
        order=tuple(by_path),
        skipped=tuple(skipped),
    )


def load_lock_files(
    paths: Iterable[str],
    finder: ContextFinder,
    *,
    recursive: bool = False,
    client: Client | None = None,
    defer_comparison: bool = False,
    on_progress: Callable[[LoadProgress], bool] | None = None,
    is_selected: Callable[[Path], bool] | None = None,
) -> LoadedFiles:
    """Load every lock file that `search_lock_files` finds, with its review context.

    With `defer_comparison`, the caller must compare the files that say so with their configurations.
    `on_progress` is called after each file, and returns whether to go on. `is_selected` can leave out lock files.
    Raises InputError for an unusable policy, approvals file or base, or too many hashes. Raises ToolError if Git is
    missing.
    """
    base_files = None
    if finder.base:
        from lockwarden.core.workspace.discovery.removed_lock_files import BaseFiles

        base_files = BaseFiles(finder)
    result = search_lock_files(paths, finder, base_files, recursive=recursive)
    if is_selected is not None:
        result = replace(result, present=tuple(_select_entries(result.present, is_selected)))
    counter = _HashCounter()
    loaded: dict[str, LoadedLockFile] = {}
    present_finder = replace(finder, configurations=None) if defer_comparison else finder
    for entry in result.present:
        name = entry if isinstance(entry, str) else entry.path
        file = _name_calling_root(load_search_entry(entry, finder.second_reader, client=client), finder)
        file = attach_context(file, present_finder)
        if file.lock_file is not None:
            counter.add(file.lock_file)
        loaded[name] = replace(file, is_comparison_deferred=defer_comparison)
        progress = LoadProgress(done=len(loaded), total=len(result.present), latest=file)
        if on_progress is not None and not on_progress(progress):
            unread = tuple(path for path in result.order if path not in loaded)
            return LoadedFiles(files=tuple(loaded.values()), skipped=result.skipped, unread=unread)
    if base_files is not None:
        loaded |= load_removed_lock_files(
            result.removed, base_files, loaded.values(), finder.second_reader, client=client
        )
    files = tuple(loaded[path] for path in result.order if path in loaded)
    return LoadedFiles(files=cross_reference(files), skipped=result.skipped)


def _name_calling_root(file: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    """If a missing lock file would belong to a called module, send the user to the root that `init` runs in."""
    path = Path(file.path)
    advises_fix = any(suggests(problem.hint, Action.FIX) for problem in file.problems)
    if not advises_fix or os.path.lexists(path):
        return file
    from lockwarden.core.workspace.discovery.unlocked_roots import suggest_calling_root

    hint = suggest_calling_root(path.parent, finder.get_model())
    if not hint:
        return file
    hint += ". If you also run `init` in the module, " + suggest_fix("create the lock file")
    return build_failed_result(LockFileError(f"lock file not found: {path}", path=file.path, hint=hint))


def _select_entries(
    entries: Iterable[str | LockFileError], is_selected: Callable[[Path], bool]
) -> Iterator[str | LockFileError]:
    """A search error or a mistyped path is reported in any case."""
    for entry in entries:
        if isinstance(entry, LockFileError):
            yield entry
            continue
        path = Path(entry)
        if is_directory(entry):
            path /= LOCK_FILE_NAME
        if not os.path.lexists(path) or is_selected(path):
            yield entry


def load_search_entry(
    entry: str | LockFileError, second_reader: SecondReader, *, client: Client | None
) -> LoadedLockFile:
    """Load a lock file that the search found, or convert the search's error."""
    return load_lock_file(entry, second_reader, client=client) if isinstance(entry, str) else build_failed_result(entry)


class _HashCounter:
    """Counts distinct hashes per provider version across lock files."""

    def __init__(self) -> None:
        self._seen: set[object] = set()

    def add(self, lock_file: LockFile) -> None:
        """Add a lock file's hashes. Raises InputError past MAX_HASHES."""
        for entry in lock_file.entries:
            self._seen.update((entry.address, entry.version, hash_) for hash_ in entry.hash_set or (None,))
            if len(self._seen) > MAX_HASHES:
                raise InputError(
                    f"the lock files exceed the limit of {MAX_HASHES} distinct hashes per run",
                    hint=f"check fewer lock files at a time. The limit was reached at {lock_file.path}",
                )


def cross_reference(files: tuple[LoadedLockFile, ...]) -> tuple[LoadedLockFile, ...]:
    """Add to each file's context the hashes that this run's files lock for other provider versions."""
    in_run = index_locked_versions(file.lock_file for file in files if file.lock_file is not None)
    return tuple(replace(file, context=file.context.with_run(in_run)) for file in files) if in_run else files


def load_removed_lock_files(
    removed: Iterable[RemovedLockFile],
    base_files: BaseFiles,
    others: Iterable[LoadedLockFile],
    second_reader: SecondReader,
    *,
    client: Client | None = None,
) -> dict[str, LoadedLockFile]:
    """Load the removed or hidden lock files with their problems, omitting those that merely moved."""
    from lockwarden.core.workspace.discovery.removed_lock_files import collect_moved_paths

    moved = collect_moved_paths(file.context for file in others)
    read = partial(load_lock_file, second_reader=second_reader)
    by_path = {
        file.path: _load_removed(file, base_files, read, moved=file.git_path in moved, explicit_client=client)
        for file in removed
    }
    return {path: file for path, file in by_path.items() if file is not None}


def _search_path(
    path: str,
    finder: ContextFinder,
    base_files: BaseFiles | None,
    skipped: list[SkippedPaths],
    *,
    recursive: bool,
    named: Sequence[str],
) -> Iterator[str | LockFileError | RemovedLockFile]:
    if recursive and is_directory(path):
        yield from _search_directory(Path(path), finder, base_files, skipped, named)
        return
    removed = None if base_files is None else base_files.find_removed_file(path)
    missing = () if base_files is None or not recursive else base_files.find_in_deleted_directory(path)
    yield from missing or (removed or _follow_inheritance(path, finder),)
    if "\0" not in path:
        yield from map(str, find_lookalike_lock_files(Path(path)))


def _search_directory(
    top: Path, finder: ContextFinder, base_files: BaseFiles | None, skipped: list[SkippedPaths], named: Sequence[str]
) -> Iterator[str | LockFileError | RemovedLockFile]:
    from lockwarden.core.workspace.discovery.search_boundary import SearchBoundary
    from lockwarden.core.workspace.discovery.unlocked_roots import find_lock_files_used_from
    from lockwarden.core.workspace.files.tracked_lock_files import search_tree

    tree = search_tree(top, finder.repositories.open, named, finder.reads.unrelated_directories or ())
    skipped += tree.skipped
    hidden = () if base_files is None else tuple(base_files.find_removed(tree))
    if base_files is not None:
        skipped += map(_note_unchecked_submodule, sorted(set(base_files.find_unchecked_submodules(top))))
    hidden_paths = {hidden_file.path for hidden_file in hidden}
    found: list[str | LockFileError | RemovedLockFile] = [file for file in tree.files if file not in hidden_paths]
    found += hidden
    if finder.model is not None:
        found += find_lock_files_used_from(top, finder, finder.model)

    boundary = SearchBoundary([top], finder)
    reached = [entry for entry in found if not (isinstance(entry, str) and boundary.excludes(Path(entry)))]
    if len(reached) < len(found):
        skipped.append(boundary.describe_skipped(len(found) - len(reached)))
    yield from reached
    if reached:
        return
    if found:
        message = f"every lock file under {top} is in another Git repository"
        yield LockFileError(message, path=str(top), hint="run the command in that repository, or pass its path")
    elif tree.empty_error is not None:
        yield _explain_empty_tree(tree.empty_error, finder)


def _note_unchecked_submodule(path: Path) -> SkippedPaths:
    message = (
        f"the submodule {path} has changed but was not checked, because it is not checked out. "
        "If it has lock files, run `git submodule update --init --recursive` and check again"
    )
    return SkippedPaths(count=1, message=message, submodule=str(path))


def _note_roots_below(paths: Sequence[str], finder: ContextFinder) -> Iterator[SkippedPaths]:
    """If the top of a repository is itself a root, its path means only that root. The user may expect all of them."""
    tops = [Path(path) for path in paths if is_directory(path) and os.path.lexists(Path(path, ".git"))]
    for top in tops:
        from lockwarden.core.workspace.discovery.unlocked_roots import find_ignored
        from lockwarden.core.workspace.layout.roots_below import list_roots_below

        model = finder.get_model()
        named = {model.files.resolve(Path(path.removesuffix(LOCK_FILE_NAME))) for path in paths if "\0" not in path}
        if count := len(list_roots_below(top, model, partial(find_ignored, finder=finder)) - named):
            message = f"left out {format_count(count, 'root')} in subdirectories. Add `-r` to include every root"
            yield SkippedPaths(count=count, message=message, needs_recursion=True)


def _explain_empty_tree(error: LockFileError, finder: ContextFinder) -> LockFileError:
    """Advise `fix` rather than `init`, which does nothing in a directory that is not a root."""
    from lockwarden.core.workspace.discovery.unlocked_roots import suggest_first_lock_files

    if suggests(error.hint, Action.TRACK_LOCK_FILE):
        return error
    hint = suggest_first_lock_files(Path(error.path), finder)
    return LockFileError(error.message, path=error.path, hint=hint or error.hint)


def _follow_inheritance(path: str, finder: ContextFinder) -> str:
    """Replace a Terragrunt unit that has no lock file with the one that it inherits."""
    inherited = finder.model.find_inherited_lock_file(Path(path)) if finder.model else None
    if inherited is None:
        return path
    from lockwarden.core.workspace.layout.roots import format_path_from

    return format_path_from(Path(path), inherited)


def _load_removed(
    removed: RemovedLockFile,
    base_files: BaseFiles,
    read: Callable[..., LoadedLockFile],
    *,
    moved: bool,
    explicit_client: Client | None,
) -> LoadedLockFile | None:
    """Load a removed or hidden lock file. Return None if it moved and is not needed at its old path."""
    from lockwarden.core.review.changes.removal_rules import ABSENCE_CODES
    from lockwarden.core.workspace.discovery.removed_lock_files import RemovalKind

    path = removed.path
    try:
        sides = base_files.load_sides(removed)
        base_client = next((side.client for side in sides if side.client is not None), None)
        loaded = read(path, client=explicit_client or base_client) if removed.kind.readable else None
        if loaded is not None and loaded.lock_file is None:
            return loaded
        client = explicit_client or base_client or Client.OPENTOFU
        empty = LockFile(path=path, data=b"", providers=(), warnings=(), client=client)
        lock_file = empty if loaded is None or loaded.lock_file is None else loaded.lock_file
        context = base_files.load_context(removed, lock_file, moved=moved)
    except GitError as error:
        problem = Problem(
            code=ProblemCode.BASE_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint
        )
        return LoadedLockFile(path=path, lock_file=None, problems=(problem,))
    if (
        moved
        and removed.kind is RemovalKind.DELETED
        and not any(finding.code in ABSENCE_CODES for finding in context.problems)
    ):
        return None
    problems = () if loaded is None else loaded.problems
    is_deleted = removed.kind is RemovalKind.DELETED
    return LoadedLockFile(path=path, lock_file=lock_file, problems=problems, context=context, is_deleted=is_deleted)


def load_lock_file(path: str, second_reader: SecondReader, *, client: Client | None = None) -> LoadedLockFile:
    """Load a lock file, or the one in a directory, for `client` or the client in its header.

    Errors are returned as problems, not raised.
    """
    return capture_load_errors(lambda: read_for_client(Path(path), second_reader, client=client))


def attach_context(loaded: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    """Apply the client's rules to a loaded file and add its review context. Raises InputError or ToolError."""
    lock_file = loaded.lock_file
    if lock_file is None:
        return _name_obstacle(loaded, finder)
    result = capture_load_errors(lambda: finder.apply_client_rules(lock_file))
    if result.lock_file is None:
        return result
    return replace(result, context=finder.load_context(result.lock_file))


def _name_obstacle(loaded: LoadedLockFile, finder: ContextFinder) -> LoadedLockFile:
    """Advise `fix` for a missing lock file only if the configuration lets `fix` create it."""
    advises_fix = any(suggests(problem.hint, Action.FIX) for problem in loaded.problems)
    if finder.model is None or not advises_fix or os.path.lexists(loaded.path):
        return loaded
    from lockwarden.core.review.hints.planner import plan_first_lock_file
    from lockwarden.core.workspace.discovery.unlocked_roots import find_root_obstacle

    obstacle = find_root_obstacle(Path(loaded.path).parent, finder.model)
    return replace(loaded, problems=tuple(plan_first_lock_file(item, obstacle) for item in loaded.problems))


def capture_load_errors(read: Callable[[], LockFile]) -> LoadedLockFile:
    """Call `read` and convert its warnings or LockFileError to problems."""
    try:
        lock_file = read()
    except LockFileError as error:
        return build_failed_result(error)
    return LoadedLockFile(
        path=lock_file.path, lock_file=lock_file, problems=tuple(map(_convert_diagnostic, lock_file.warnings))
    )


def build_failed_result(error: LockFileError) -> LoadedLockFile:
    return LoadedLockFile(path=error.path, lock_file=None, problems=convert_lock_file_error(error))


def _select_lines(text: str, numbers: set[int]) -> dict[int, str]:
    """Splitting the text would double the memory that a huge file takes."""
    lines = itertools.islice(re.finditer(r"^.*", text, re.MULTILINE), max(numbers))
    return {number: line[0] for number, line in enumerate(lines, start=1) if number in numbers}


def convert_lock_file_error(error: LockFileError) -> tuple[Problem, ...]:
    """Convert an error to problems, with line numbers where known."""
    if isinstance(error, LockFileInvalidError):
        lines = _select_lines(error.text, {diagnostic.line for diagnostic in error.diagnostics})
        return tuple(_convert_diagnostic(item, lines.get(item.line, "")) for item in error.diagnostics)
    return (
        Problem(code=ProblemCode.LOCK_FILE_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint),
    )


def check_hash_limit(files: Iterable[LoadedLockFile]) -> None:
    """Raise InputError if the files exceed MAX_HASHES."""
    counter = _HashCounter()
    for file in files:
        if file.lock_file is not None:
            counter.add(file.lock_file)


def _convert_diagnostic(diagnostic: Diagnostic, source_line: str = "") -> Problem:
    return Problem(
        code=LockFileSummary(diagnostic.summary).code,
        severity=Severity(diagnostic.severity.value),
        message=diagnostic.message,
        hint=diagnostic.hint or (_REGENERATE_HINT if diagnostic.severity.value == Severity.ERROR else ""),
        line=diagnostic.line,
        source_line=shorten_source_line(source_line),
    )
