"""Read a repository's lock files from Git objects, ignoring the working tree."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Mapping
from datetime import datetime
from functools import partial
from threading import Lock
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.git.clones import open_clone
from lockwarden.core.git.executable import Git
from lockwarden.core.git.listing import ListedFile, list_commit_files
from lockwarden.core.git.model import Commit, GitLimits, ObjectKind
from lockwarden.core.git.revisions import resolve_commit
from lockwarden.core.git.trees import format_git_path, read_tree_file
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.read import MAX_BYTES, parse_lock_file
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.organisation.committed_context import OrganisationPolicy, RepositoryContextLoader
from lockwarden.core.organisation.reports.result import RepositoryProblem
from lockwarden.core.organisation.repositories import RepositoryRef
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.values import Client, ProblemCode, Severity
from lockwarden.core.values.errors import GitError, LockFileError, UnknownRevisionError
from lockwarden.core.workspace.baseline.committed_configuration import read_committed_requirements
from lockwarden.core.workspace.files.client_lock_files import reinterpret_for_client
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.lock_files import LoadedLockFile, capture_load_errors

HEAD: Final = "HEAD"
MAX_REPOSITORY_FILES: Final = 2_000
"""Lock files beyond this limit are skipped and reported."""
_LIMITS: Final = GitLimits(listing_bytes=64 * 1024 * 1024)
"""Kept low because several repositories are read concurrently."""


class CommittedFile(Struct, frozen=True, kw_only=True):
    path: str
    """POSIX path relative to the repository root."""
    loaded: LoadedLockFile


class CommittedState(Struct, frozen=True, kw_only=True):
    ref: RepositoryRef
    commit: str = ""
    files: tuple[CommittedFile, ...] = ()
    problems: tuple[RepositoryProblem, ...] = ()


class LockFileReader:
    """Parses lock files. Identical files share their entries, so they are parsed and evaluated once."""

    def __init__(self, second_reader: SecondReader, client: Client | None) -> None:
        self._second_reader = second_reader
        self._client = client
        self._cache: dict[bytes, LockFile] = {}
        self._lock = Lock()

    def read(self, data: bytes, *, label: str, git: Git, commit: str, directory: bytes) -> LockFile:
        """Parse a lock file under its client's rules, with `label` as its path. Raises LockFileError."""
        with self._lock:  # All threads share one parser.
            parsed = self._cache.get(data)
            if parsed is None:
                parsed = parse_lock_file(data, path=label, second_reader=self._second_reader, client=self._client)
                self._cache[data] = parsed
            required = partial(read_committed_requirements, git, commit, directory)
            lock_file = replace(parsed, path=label)
            return reinterpret_for_client(lock_file, self._second_reader, client=self._client, required=required)

    def forget(self, data: bytes) -> None:
        """Evict a parsed file to free memory."""
        with self._lock:
            self._cache.pop(data, None)


class StateReader:
    """Thread-safe repository reader. An error in one repository is recorded and does not stop the others."""

    def __init__(
        self,
        *,
        environ: Mapping[str, str],
        files: LockFileReader,
        policy: OrganisationPolicy,
        now: datetime,
        standards_at: str = HEAD,
    ) -> None:
        """`now` is used to check key expiry."""
        self._now = now
        self._environ = environ
        self._files = files
        self._policy = policy
        self._standards_at = standards_at

    def read(self, ref: RepositoryRef) -> CommittedState:
        """Read all lock files at the requested revision. Raises ToolError if Git is missing."""
        if ref.directory is None:
            return CommittedState(ref=ref, problems=() if ref.problem is None else (ref.problem,))
        try:
            git = open_clone(ref.directory, self._environ, limits=_LIMITS)
            commit = resolve_commit(git, ref.revision or HEAD)
            trusted = commit if commit.name == self._standards_at else resolve_commit(git, self._standards_at)
            listed = list_commit_files(git, commit.id, is_lock_file)
        except UnknownRevisionError as error:
            return _build_failed_state(ref, ProblemCode.REVISION_UNKNOWN, error.message, error.hint)
        except GitError as error:
            return _build_failed_state(ref, ProblemCode.REPOSITORY_UNREADABLE, error.message, error.hint)
        lock_entries = [
            entry for entry in listed if is_lock_file(entry.path) and entry.kind is not ObjectKind.SUBMODULE
        ]
        loader = RepositoryContextLoader(git, trusted, self._policy, now=self._now)
        budget = _SizeBudget()
        files = [
            self._load_file(git, commit, entry, loader, ref, budget) for entry in lock_entries[:MAX_REPOSITORY_FILES]
        ]
        return CommittedState(
            ref=ref, commit=commit.id, files=tuple(files), problems=tuple(_find_problems(ref, listed, lock_entries))
        )

    def forget(self, state: CommittedState) -> None:
        """Evict the lock files of a state that is no longer needed."""
        for file in state.files:
            if file.loaded.lock_file is not None:
                self._files.forget(file.loaded.lock_file.data)

    def _load_file(
        self,
        git: Git,
        commit: Commit,
        listed: ListedFile,
        loader: RepositoryContextLoader,
        ref: RepositoryRef,
        budget: _SizeBudget,
    ) -> CommittedFile:
        path = os.fsdecode(listed.path)
        label = f"{format_repository_label(ref)}:{path}"
        loaded = capture_load_errors(partial(self._read, git, commit, listed.path, label, budget))
        if loaded.lock_file is None:
            return CommittedFile(path=path, loaded=replace(loaded, path=label))
        try:
            committed = loader.load(listed.path)
        except GitError as error:
            unreadable = LockFileError(error.message, path=label, hint=error.hint)
            return CommittedFile(path=path, loaded=capture_load_errors(partial(_raise, unreadable)))
        context = ReviewContext(
            policy=committed.policy,
            approvals=committed.approvals,
            policy_files=committed.policy_files,
            approval_files=committed.approval_files,
            problems=committed.problems,
            now=self._now,
        )
        return CommittedFile(path=path, loaded=replace(loaded, context=context))

    def _read(self, git: Git, commit: Commit, path: bytes, label: str, budget: _SizeBudget) -> LockFile:
        try:
            blob = read_tree_file(git, commit.id, path)
        except GitError as error:
            raise LockFileError(error.message, path=label, hint=error.hint) from error
        data = b"" if blob is None else blob[1]
        budget.take(data, label)
        return self._files.read(data, label=label, git=git, commit=commit.id, directory=path.rpartition(b"/")[0])


class _SizeBudget:
    """Limits the total size of a repository's distinct lock files."""

    def __init__(self) -> None:
        self._remaining = MAX_BYTES
        self._seen: set[bytes] = set()

    def take(self, data: bytes, label: str) -> None:
        """Count a file against the budget. Raises LockFileError if it does not fit."""
        digest = hashlib.sha256(data).digest()
        if digest in self._seen:
            return
        if len(data) > self._remaining:
            message = f"the repository's lock files exceed the total size limit of {MAX_BYTES} bytes"
            raise LockFileError(message, path=label, hint="check the repository for oversized lock files")
        self._remaining -= len(data)
        self._seen.add(digest)


def format_repository_label(ref: RepositoryRef) -> str:
    return f"{ref.name}@{ref.revision}" if ref.revision else ref.name


def _raise(error: LockFileError) -> LockFile:
    raise error


def _build_failed_state(ref: RepositoryRef, code: ProblemCode, message: str, hint: str) -> CommittedState:
    problem = RepositoryProblem(code=code, severity=Severity.ERROR, message=message, hint=hint)
    return CommittedState(ref=ref, problems=(problem,))


def _find_problems(
    ref: RepositoryRef, listed: tuple[ListedFile, ...], lock_entries: list[ListedFile]
) -> list[RepositoryProblem]:
    """Report skipped lock files, skipped submodules and repositories without a lock file."""
    problems = []
    if len(lock_entries) > MAX_REPOSITORY_FILES:
        problems.append(
            RepositoryProblem(
                code=ProblemCode.REPOSITORY_TOO_LARGE,
                severity=Severity.ERROR,
                message=f"only the first {MAX_REPOSITORY_FILES} of {len(lock_entries)} lock files were checked",
                hint="run `lockwarden check --recursive` in a checkout of this repository to check all its lock files",
            )
        )
    if not lock_entries:
        problems.append(
            RepositoryProblem(
                code=ProblemCode.REPOSITORY_WITHOUT_LOCK_FILE,
                severity=Severity.NOTE,
                message=f"no lock file found at {ref.revision or HEAD}",
            )
        )
    submodules = [entry for entry in listed if entry.kind is ObjectKind.SUBMODULE]
    if submodules:
        more = f" and {len(submodules) - 1} more" if len(submodules) > 1 else ""
        problems.append(
            RepositoryProblem(
                code=ProblemCode.SUBMODULE_NOT_LOOKED_AT,
                severity=Severity.NOTE,
                message=f"skipped submodule {format_git_path(submodules[0].path)}{more}",
                hint="to audit the submodule, clone it and pass it as a separate repository",
            )
        )
    return problems
