"""Find and load a command's lock files. An invalid file does not prevent the others from loading."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.lockfile.summaries import LockFileSummary
from lockwarden.core.reports.model.result import FileProblem, LeftOut
from lockwarden.core.review.changes.other_versions import locked_in_run
from lockwarden.core.review.context import NO_STANDARDS, Standards
from lockwarden.core.values.clients import Client
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import GitError, InputError, LockFileError, LockFileInvalidError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.context_finder import StandardsFinder
from lockwarden.core.workspace.files.client_lock_files import read_for_client
from lockwarden.core.workspace.files.lock_file_reading import is_folder

if TYPE_CHECKING:
    from lockwarden.core.workspace.removed_lock_files import BaseFiles, Displaced  # Only needed with --base.

MAX_HASHES: Final = 40_000
"""Limit on distinct hashes per run. An entry without hashes counts as one. Large repositories have about 4,000."""
_ANEW: Final = "fix the file, or regenerate it with `terraform init` or `tofu init`"


class Loaded(Struct, frozen=True, kw_only=True):
    """The result of loading a lock file. If `lock_file` is None, `problems` explains why."""

    path: str
    lock_file: LockFile | None
    problems: tuple[FileProblem, ...]
    standards: Standards = NO_STANDARDS


class LoadedFiles(Struct, frozen=True, kw_only=True):
    """A run's lock files, and notes about skipped paths."""

    files: tuple[Loaded, ...]
    left_out: tuple[LeftOut, ...] = ()


class Search(Struct, frozen=True, kw_only=True):
    """The lock files that the requested paths select."""

    in_sight: tuple[str | LockFileError, ...]
    """Lock file paths and search errors."""
    displaced: tuple[Displaced, ...]
    """Base lock files that the change removed or hid."""
    order: tuple[str, ...]
    """The distinct paths in both lists, in discovery order."""
    left_out: tuple[LeftOut, ...]


def search(
    paths: Iterable[str], finder: StandardsFinder, base_files: BaseFiles | None, *, recursive: bool = False
) -> Search:
    """Find the lock files at `paths`, or in the current directory. Raises GitError or ToolError.

    With `base_files`, also find those that the change removed or hid.
    """
    by_path: dict[str, str | LockFileError | Displaced] = {}
    skipped: list[LeftOut] = []
    for path in tuple(paths) or (".",):
        for entry in _searched(path, finder, base_files, skipped, recursive=recursive):
            by_path.setdefault(entry if isinstance(entry, str) else entry.path, entry)
    return Search(
        in_sight=tuple(entry for entry in by_path.values() if isinstance(entry, str | LockFileError)),
        displaced=tuple(entry for entry in by_path.values() if not isinstance(entry, str | LockFileError)),
        order=tuple(by_path),
        left_out=tuple(skipped),
    )


def load_all(
    paths: Iterable[str],
    finder: StandardsFinder,
    *,
    base: str = "",
    recursive: bool = False,
    client: Client | None = None,
) -> LoadedFiles:
    """Load every lock file that `search_lock_files` finds, with its review context.

    Raises InputError for an unusable policy, approvals file or base, or too many hashes. Raises ToolError if Git is
    missing.
    """
    base_files = _base_files(finder, base) if base else None
    result = search(paths, finder, base_files, recursive=recursive)
    counter = _Total()
    loaded: dict[str, Loaded] = {}
    for entry in result.in_sight:
        name = entry if isinstance(entry, str) else entry.path
        file = load(entry, finder.second_reader, client=client) if isinstance(entry, str) else _unreadable(entry)
        file = held(file, finder, base=base)
        if file.lock_file is not None:
            counter.add(file.lock_file)
        loaded[name] = file
    if base_files is not None:
        loaded |= load_displaced(result.displaced, base_files, loaded.values(), finder.second_reader, client=client)
    files = tuple(loaded[path] for path in result.order if path in loaded)
    return LoadedFiles(files=_held_against_each_other(files), left_out=result.left_out)


def _base_files(finder: StandardsFinder, base: str) -> BaseFiles:
    from lockwarden.core.workspace.removed_lock_files import BaseFiles

    return BaseFiles(finder, base)


class _Total:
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


def _held_against_each_other(files: tuple[Loaded, ...]) -> tuple[Loaded, ...]:
    """Add to each file's context the hashes that this run's files lock for other provider versions."""
    in_run = locked_in_run(file.lock_file for file in files if file.lock_file is not None)
    return tuple(replace(file, standards=file.standards.with_run(in_run)) for file in files) if in_run else files


def load_displaced(
    displaced: Iterable[Displaced],
    base_files: BaseFiles,
    others: Iterable[Loaded],
    second_reader: SecondReader,
    *,
    client: Client | None = None,
) -> dict[str, Loaded]:
    """Load the removed or hidden lock files with their problems, omitting those that merely moved."""
    from lockwarden.core.workspace.removed_lock_files import moved_places

    moved = moved_places(file.standards for file in others)
    read = partial(load, second_reader=second_reader)
    by_path = {
        file.path: _displaced(file, base_files, read, moved=file.place in moved, given=client) for file in displaced
    }
    return {path: file for path, file in by_path.items() if file is not None}


def _searched(
    path: str, finder: StandardsFinder, base_files: BaseFiles | None, left_out: list[LeftOut], *, recursive: bool
) -> Iterator[str | LockFileError | Displaced]:
    if recursive and is_folder(path):
        from lockwarden.core.workspace.files.tracked_lock_files import tree_of

        tree = tree_of(Path(path), finder.opened)
        left_out += tree.left_out
        hidden = () if base_files is None else tuple(base_files.out_of_sight(tree))
        paths = {hidden_file.path for hidden_file in hidden}
        yield from (file for file in tree.files if isinstance(file, LockFileError) or file not in paths)
        yield from hidden
        if tree.nothing is not None and not hidden:
            yield tree.nothing
        return
    removed = None if base_files is None else base_files.named(path)
    missing = () if base_files is None or not recursive else base_files.below_missing(path)
    yield from missing or (removed or path,)
    if "\0" not in path:
        from lockwarden.core.system.lock_file_search import beside

        yield from map(str, beside(Path(path)))


def _displaced(
    displaced: Displaced, base_files: BaseFiles, read: Callable[..., Loaded], *, moved: bool, given: Client | None
) -> Loaded | None:
    """Load a removed or hidden lock file. Return None if it moved and is not needed at its old path."""
    from lockwarden.core.review.changes.removal_rules import ABSENCE_CODES
    from lockwarden.core.workspace.removed_lock_files import How

    path = displaced.path
    try:
        sides = base_files.sides(displaced)
        base_client = next((side.client for side in sides if side.client is not None), None)
        loaded = read(path, client=given or base_client) if displaced.how.readable else None
        if loaded is not None and loaded.lock_file is None:
            return loaded
        client = given or base_client or Client.OPENTOFU
        empty = LockFile(path=path, data=b"", providers=(), warnings=(), client=client)
        lock_file = empty if loaded is None or loaded.lock_file is None else loaded.lock_file
        context = base_files.standards(displaced, lock_file, moved=moved)
    except GitError as error:
        problem = FileProblem(
            code=ProblemCode.BASE_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint
        )
        return Loaded(path=path, lock_file=None, problems=(problem,))
    if moved and displaced.how is How.GONE and not any(finding.code in ABSENCE_CODES for finding in context.problems):
        return None
    problems = () if loaded is None else loaded.problems
    return Loaded(path=path, lock_file=lock_file, problems=problems, standards=context)


def load(path: str, second_reader: SecondReader, *, client: Client | None = None) -> Loaded:
    """Load a lock file, or the one in a directory, for `client` or the client in its header.

    Errors are returned as problems, not raised.
    """
    return loaded_by(lambda: read_for_client(Path(path), second_reader, client=client))


def held(loaded: Loaded, finder: StandardsFinder, *, base: str = "") -> Loaded:
    """Apply the client's rules to a loaded file and add its review context. Raises InputError or ToolError."""
    lock_file = loaded.lock_file
    if lock_file is None:
        return loaded
    result = loaded_by(lambda: finder.as_judged(lock_file, base=base))
    if result.lock_file is None:
        return result
    return replace(result, standards=finder.standards(result.lock_file, base=base))


def loaded_by(read: Callable[[], LockFile]) -> Loaded:
    """Call `read` and convert its warnings or LockFileError to problems."""
    try:
        lock_file = read()
    except LockFileError as error:
        return _unreadable(error)
    return Loaded(path=lock_file.path, lock_file=lock_file, problems=tuple(map(_of_diagnostic, lock_file.warnings)))


def _unreadable(error: LockFileError) -> Loaded:
    return Loaded(path=error.path, lock_file=None, problems=problems_of(error))


def problems_of(error: LockFileError) -> tuple[FileProblem, ...]:
    """Convert an error to problems, with line numbers where known."""
    if isinstance(error, LockFileInvalidError):
        return tuple(map(_of_diagnostic, error.diagnostics))
    return (
        FileProblem(
            code=ProblemCode.LOCK_FILE_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint
        ),
    )


def within_limits(files: Iterable[Loaded]) -> None:
    """Raise InputError if the files exceed MAX_HASHES."""
    counter = _Total()
    for file in files:
        if file.lock_file is not None:
            counter.add(file.lock_file)


def _of_diagnostic(diagnostic: Diagnostic) -> FileProblem:
    return FileProblem(
        code=LockFileSummary(diagnostic.summary).code,
        severity=Severity(diagnostic.severity.value),
        message=diagnostic.message,
        hint=diagnostic.hint or (_ANEW if diagnostic.severity.value == Severity.ERROR else ""),
        line=diagnostic.line,
    )
