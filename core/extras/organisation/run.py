"""Read many repositories, prepare their lock files for one audit and assemble the result."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import date
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.extras.organisation.committed_lock_files import (
    CommittedFile,
    CommittedState,
    StateReader,
    format_repository_label,
)
from lockwarden.core.extras.organisation.reports.result import OrganisationResult, RepositoryFile, RepositoryResult
from lockwarden.core.extras.organisation.repositories import RepositoryRef
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.changes.other_versions import index_locked_versions
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.discovery.lock_files import MAX_HASHES, LoadedLockFile

_READ_THREADS: Final = 4
"""Reading is I/O-bound, so threads help."""


def read_repositories(refs: Sequence[RepositoryRef], reader: StateReader) -> tuple[CommittedState, ...]:
    """Read the repositories in order, within the hash limit. Raises ToolError if Git is missing."""
    with ThreadPoolExecutor(max_workers=_READ_THREADS, thread_name_prefix="repositories") as pool:
        return tuple(apply_hash_limit(pool.map(reader.read, refs), reader.forget))


def apply_hash_limit(
    states: Iterable[CommittedState], forget: Callable[[CommittedState], None] = lambda _: None
) -> Iterator[CommittedState]:
    """Replace a repository's files with an error if they would exceed the run's hash limit.

    `forget` is called with each rejected state to free its memory.
    """
    budget = _HashBudget()
    for state in states:
        limited = budget.admit(state)
        if limited is not state:
            forget(state)
        yield limited


def prepare_states(
    states: Iterable[CommittedState], *, today: date, seen: CachedReleaseHistory | None
) -> tuple[CommittedState, ...]:
    """Give each file a unique name and add the other files' entries to its review context.

    `today` is used for approval expiry. `seen` holds releases from earlier runs.
    """
    renamed = _make_paths_unique(tuple(states))
    in_run = index_locked_versions(file for state in renamed for file in _iter_lock_files(state))

    def add_context(file: CommittedFile) -> CommittedFile:
        lock_file = file.loaded.lock_file
        context = replace(file.loaded.context.with_run(in_run), today=today)
        if seen is not None and lock_file is not None:
            # The earlier states tell a replaced release from an edited lock file, which needs another remedy.
            earlier_states = seen.index_states([entry.address for entry in lock_file.entries])
            other_versions = seen.find_other_versions(lock_file)
            context = replace(context, cached_releases=other_versions, earlier_states=earlier_states)
        return replace(file, loaded=replace(file.loaded, context=context))

    return tuple(replace(state, files=tuple(map(add_context, state.files))) for state in renamed)


def list_loaded_files(states: Iterable[CommittedState]) -> tuple[LoadedLockFile, ...]:
    """Return all lock files in the order that `assemble_result` expects."""
    return tuple(file.loaded for state in states for file in state.files)


def assemble_result(
    states: Sequence[CommittedState], run: RunResult, *, policy_files: tuple[ContextFile, ...], standards_at: str
) -> OrganisationResult:
    """Group the results by repository. They must be in the order of `list_loaded_files`."""
    results = iter(run.files)
    labels = _UniqueNames()
    return OrganisationResult(
        repositories=tuple(
            RepositoryResult(
                name=state.ref.name,
                label=labels.allocate(format_repository_label(state.ref)),
                revision=state.ref.revision,
                commit=state.commit,
                files=tuple(RepositoryFile(path=file.path, result=next(results)) for file in state.files),
                problems=state.problems,
                unlocked_roots=state.unlocked_roots,
            )
            for state in states
        ),
        run=run,
        policy_files=policy_files,
        standards_at=standards_at,
    )


class _HashBudget:
    """Counts distinct hashes across all lock files."""

    def __init__(self) -> None:
        self._seen: set[object] = set()
        self._files: set[int] = set()

    def admit(self, state: CommittedState) -> CommittedState:
        """Return the state unchanged if its hashes fit, or with an error instead of its files."""
        new_hashes: set[object] = set()
        for lock_file in _iter_lock_files(state):
            for entry in lock_file.entries:
                if id(entry) not in self._files:
                    new_hashes.update((entry.address, entry.version, hash_) for hash_ in entry.hash_set or (None,))
        if len(self._seen | new_hashes) > MAX_HASHES:
            problem = Problem(
                code=ProblemCode.REPOSITORY_TOO_LARGE,
                severity=Severity.ERROR,
                message=f"repository skipped: the run would exceed the limit of {MAX_HASHES} distinct hashes",
                hint="audit this repository separately, or audit fewer repositories per run",
            )
            return replace(state, files=(), problems=(*state.problems, problem))
        self._seen |= new_hashes
        self._files |= {id(entry) for lock_file in _iter_lock_files(state) for entry in lock_file.entries}
        return state


def _iter_lock_files(state: CommittedState) -> Iterator[LockFile]:
    yield from (file.loaded.lock_file for file in state.files if file.loaded.lock_file is not None)


def _make_paths_unique(states: tuple[CommittedState, ...]) -> tuple[CommittedState, ...]:
    names = _UniqueNames()

    def rename(file: CommittedFile) -> CommittedFile:
        loaded = file.loaded
        name = names.allocate(loaded.path)
        if name == loaded.path:
            return file
        lock_file = None if loaded.lock_file is None else replace(loaded.lock_file, path=name)
        return replace(file, loaded=replace(loaded, path=name, lock_file=lock_file))

    return tuple(replace(state, files=tuple(map(rename, state.files))) for state in states)


class _UniqueNames:
    """Allocates unique names. Repository and file names are untrusted and may collide."""

    def __init__(self) -> None:
        self._taken: set[str] = set()

    def allocate(self, preferred: str) -> str:
        """Return the name, with a numeric suffix if it is taken."""
        name, number = preferred, 1
        while name in self._taken:
            number += 1
            name = f"{preferred} ({number})"
        self._taken.add(name)
        return name
