"""Read a lock file's base version and the client in its header."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.changes.client_changes import check_client_change
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.registry_moves import find_registry_moves
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.read import client_named_in
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Client, ProblemCode, Severity
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.history import parse_base_lock_file
from lockwarden.core.workspace.baseline.moved_roots import read_earlier_lock_file
from lockwarden.core.workspace.git.model import Commit, FileAtRevision

_SUBMODULE: Final = "submodule"
UNREADABLE_FILE_CODES: Final = frozenset(
    {
        _SUBMODULE,
        ProblemCode.BASE_UNREADABLE,
        "too-large",
        "not-a-file",
        "folder",
        "broken-symlink",
        "symlink-outside",
        "lfs-pointer",
    }
)
"""Error codes for an unusable committed file, as opposed to a Git failure."""


def load_sides(baseline: Baseline, lock_file: LockFile, second_reader: SecondReader) -> tuple[BaseSide, ...]:
    """Return the lock file on each side of the base. Raises GitError if Git fails."""
    return tuple(
        _load_side(baseline, lock_file, revision, second_reader, name=name) for name, revision in baseline.sides
    )


def detect_client(baseline: Baseline, lock_file: LockFile) -> Client | None:
    """Return the client in the base lock file's header, preferring our side, or None. Raises GitError."""
    files = (_read_file(baseline, revision, lock_file) for _, revision in baseline.sides)
    clients = (client_named_in(file.data) for file in files if isinstance(file, FileAtRevision))
    return next((client for client in clients if client is not None), None)


def _load_side(
    baseline: Baseline, lock_file: LockFile, revision: Commit, second_reader: SecondReader, *, name: str
) -> BaseSide:
    """Load one side. An unreadable file is recorded instead of raised, since the change did not cause it."""
    side = BaseSide(name=name, commit=revision.id, ref=revision.ref, lock_file=None)
    base_file = _read_file(baseline, revision, lock_file)
    if base_file is None:
        return side
    if isinstance(base_file, GitError):
        return replace(side, unreadable=base_file.message, in_removed_repository=base_file.code == _SUBMODULE)
    side = replace(
        side,
        client=client_named_in(base_file.data),
        renamed_from=base_file.renamed_from or "",
        is_relinked=base_file.is_relinked,
    )
    path, client = lock_file.path, lock_file.client
    try:
        earlier = (
            replace(lock_file, path=f"{path} at {name}")  # Most lock files are unchanged, so skip parsing.
            if base_file.data == lock_file.data
            else parse_base_lock_file(
                base_file.data, second_reader, path=side.renamed_from or path, name=name, client=client
            )
        )
    except GitError as error:
        return replace(side, unreadable=error.message)
    return replace(side, lock_file=earlier, moved=find_registry_moves(earlier, lock_file))


def _read_file(baseline: Baseline, revision: Commit, lock_file: LockFile) -> FileAtRevision | GitError | None:
    """Return the file at a revision, the error that makes it unusable, or None if it is missing."""
    key = (revision.id, lock_file.path, lock_file.data)
    if key not in baseline.lock_files:
        try:
            baseline.lock_files[key] = read_earlier_lock_file(baseline, revision, Path(lock_file.path), lock_file.data)
        except GitError as error:
            if error.code not in UNREADABLE_FILE_CODES:
                raise
            baseline.lock_files[key] = error
    return baseline.lock_files[key]


def build_unreadable_base_problem(side: BaseSide) -> Problem:
    return Problem(
        code=ProblemCode.BASE_UNREADABLE,
        severity=Severity.WARNING,
        message=side.unreadable,
        hint="review every provider as if it were new, because the lock file could not be compared with the base "
        "revision",
    )


def warn_writer_if_unreadable(context: ReviewContext, side: BaseSide | None) -> ReviewContext:
    """Say what a write was not compared with. `side` comes from `GitHistory.load_committed_side`."""
    if side is None or not side.unreadable or side.in_removed_repository:
        return context
    comparison = "No readable version was found to compare signers and packages with"
    if side.lock_file is not None:
        comparison = "Only its last readable version was compared. After a bad merge, that leaves out the merged branch"
    warning = Problem(
        code=ProblemCode.BASE_UNREADABLE,
        severity=Severity.WARNING,
        message=f"the lock file is unreadable at {side.name}. {comparison}",
        hint="before you commit, review each provider's version and signer as if it were new",
    )
    # With a base, the context has a warning that no comparison was made.
    others = (problem for problem in context.problems if problem.code is not ProblemCode.BASE_UNREADABLE)
    return replace(context, problems=(*others, warning))


def check_file_changes(
    sides: Sequence[BaseSide], lock_file: LockFile, *, explicit_client: Client | None
) -> Iterator[Problem]:
    """Yield problems for an unreadable, new or renamed lock file, or a change of client."""
    for side in sides:
        if side.in_removed_repository:
            yield Problem(
                code=ProblemCode.LOCK_FILE_NOT_LOOKED_AT,
                severity=Severity.WARNING,
                message=f"{side.unreadable}. The submodule's previous lock file and policy could not be read",
                hint="manually compare the lock file with the one in the submodule's repository. When a change "
                "converts a submodule to regular files, Lockwarden always reports the comparison as "
                "incomplete",
            )
        elif side.unreadable:
            yield build_unreadable_base_problem(side)
        elif side.lock_file is None:
            yield Problem(
                code=ProblemCode.LOCK_FILE_NEW,
                severity=Severity.NOTE,
                message=f"the lock file does not exist in {side.name}, so every provider is new",
            )
        elif side.renamed_from:
            yield Problem(
                code=ProblemCode.LOCK_FILE_RENAMED,
                severity=Severity.NOTE,
                message=f"the lock file was moved from {side.renamed_from}, its path in {side.name}",
            )
    yield from check_client_change(sides, lock_file, override=explicit_client)
