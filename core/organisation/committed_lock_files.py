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
from lockwarden.core.git.listing import Listed, files_of
from lockwarden.core.git.model import Commit, GitLimits, ObjectKind
from lockwarden.core.git.revisions import commit_at
from lockwarden.core.git.trees import read_file, shown
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.read import MAX_BYTES, parse
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.organisation.committed_configuration import required_at
from lockwarden.core.organisation.committed_context import OrganisationPolicy, RepositoryStandards
from lockwarden.core.organisation.reports.result import RepositoryProblem
from lockwarden.core.organisation.repositories import RepositoryRef
from lockwarden.core.review.context import Standards
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import GitError, LockFileError, UnknownRevisionError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.files.client_lock_files import as_client_reads
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.lock_files import Loaded, loaded_by

HEAD: Final = "HEAD"
MOST_FILES: Final = 2_000
"""Lock files beyond this limit are skipped and reported."""
_LIMITS: Final = GitLimits(listing_bytes=64 * 1024 * 1024)
"""Kept low because several repositories are read concurrently."""


class CommittedFile(Struct, frozen=True, kw_only=True):
    path: str
    """POSIX path relative to the repository root."""
    loaded: Loaded


class CommittedState(Struct, frozen=True, kw_only=True):
    """The lock files and problems of one repository at one revision."""

    place: RepositoryRef
    commit: str = ""
    files: tuple[CommittedFile, ...] = ()
    problems: tuple[RepositoryProblem, ...] = ()


class LockFileReader:
    """Parses lock files. Identical files share their entries, so they are parsed and evaluated once."""

    def __init__(self, second_reader: SecondReader, client: Client | None) -> None:
        self._second_reader = second_reader
        self._client = client
        self._known: dict[bytes, LockFile] = {}
        self._lock = Lock()

    def read(self, data: bytes, *, label: str, git: Git, commit: str, folder: bytes) -> LockFile:
        """Parse a lock file under its client's rules, with `label` as its path. Raises LockFileError."""
        with self._lock:  # All threads share one parser.
            parsed = self._known.get(data)
            if parsed is None:
                parsed = parse(data, path=label, second_reader=self._second_reader, client=self._client)
                self._known[data] = parsed
            required = partial(required_at, git, commit, folder)
            lock_file = replace(parsed, path=label)
            return as_client_reads(lock_file, self._second_reader, client=self._client, required=required)

    def forget(self, data: bytes) -> None:
        """Evict a parsed file to free memory."""
        with self._lock:
            self._known.pop(data, None)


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

    def read(self, place: RepositoryRef) -> CommittedState:
        """Read all lock files at the requested revision. Raises ToolError if Git is missing."""
        if place.folder is None:
            return CommittedState(place=place, problems=() if place.problem is None else (place.problem,))
        try:
            git = open_clone(place.folder, self._environ, limits=_LIMITS)
            commit = commit_at(git, place.revision or HEAD)
            trusted = commit if commit.name == self._standards_at else commit_at(git, self._standards_at)
            listed = files_of(git, commit.id, is_lock_file)
        except UnknownRevisionError as error:
            return _refused(place, ProblemCode.REVISION_UNKNOWN, error.message, error.hint)
        except GitError as error:
            return _refused(place, ProblemCode.REPOSITORY_UNREADABLE, error.message, error.hint)
        lock_entries = [
            entry for entry in listed if is_lock_file(entry.path) and entry.kind is not ObjectKind.SUBMODULE
        ]
        loader = RepositoryStandards(git, trusted, self._policy, now=self._now)
        budget = _Room()
        files = [self._file(git, commit, entry, loader, place, budget) for entry in lock_entries[:MOST_FILES]]
        return CommittedState(
            place=place, commit=commit.id, files=tuple(files), problems=tuple(_about(place, listed, lock_entries))
        )

    def forget(self, state: CommittedState) -> None:
        """Evict the lock files of a state that is no longer needed."""
        for file in state.files:
            if file.loaded.lock_file is not None:
                self._files.forget(file.loaded.lock_file.data)

    def _file(
        self,
        git: Git,
        commit: Commit,
        listed: Listed,
        standards: RepositoryStandards,
        place: RepositoryRef,
        room: _Room,
    ) -> CommittedFile:
        path = os.fsdecode(listed.path)
        label = f"{repository_label(place)}:{path}"
        loaded = loaded_by(partial(self._read, git, commit, listed.path, label, room))
        if loaded.lock_file is None:
            return CommittedFile(path=path, loaded=replace(loaded, path=label))
        try:
            committed = standards.of(listed.path)
        except GitError as error:
            unreadable = LockFileError(error.message, path=label, hint=error.hint)
            return CommittedFile(path=path, loaded=loaded_by(partial(_raise, unreadable)))
        context = Standards(
            policy=committed.policy,
            approvals=committed.approvals,
            policy_files=committed.policy_files,
            approval_files=committed.approval_files,
            problems=committed.problems,
            now=self._now,
        )
        return CommittedFile(path=path, loaded=replace(loaded, standards=context))

    def _read(self, git: Git, commit: Commit, place: bytes, label: str, room: _Room) -> LockFile:
        try:
            blob = read_file(git, commit.id, place)
        except GitError as error:
            raise LockFileError(error.message, path=label, hint=error.hint) from error
        data = b"" if blob is None else blob[1]
        room.take(data, label)
        return self._files.read(data, label=label, git=git, commit=commit.id, folder=place.rpartition(b"/")[0])


class _Room:
    """Limits the total size of a repository's distinct lock files."""

    def __init__(self) -> None:
        self._left = MAX_BYTES
        self._seen: set[bytes] = set()

    def take(self, data: bytes, label: str) -> None:
        """Count a file against the budget. Raises LockFileError if it does not fit."""
        digest = hashlib.sha256(data).digest()
        if digest in self._seen:
            return
        if len(data) > self._left:
            message = f"the repository's lock files exceed the total size limit of {MAX_BYTES} bytes"
            raise LockFileError(message, path=label, hint="check the repository for oversized lock files")
        self._left -= len(data)
        self._seen.add(digest)


def repository_label(place: RepositoryRef) -> str:
    return f"{place.name}@{place.revision}" if place.revision else place.name


def _raise(error: LockFileError) -> LockFile:
    raise error


def _refused(place: RepositoryRef, code: ProblemCode, message: str, hint: str) -> CommittedState:
    problem = RepositoryProblem(code=code, severity=Severity.ERROR, message=message, hint=hint)
    return CommittedState(place=place, problems=(problem,))


def _about(place: RepositoryRef, listed: tuple[Listed, ...], wanted: list[Listed]) -> list[RepositoryProblem]:
    """Report skipped lock files, skipped submodules and repositories without a lock file."""
    problems = []
    if len(wanted) > MOST_FILES:
        problems.append(
            RepositoryProblem(
                code=ProblemCode.REPOSITORY_TOO_LARGE,
                severity=Severity.ERROR,
                message=f"only the first {MOST_FILES} of {len(wanted)} lock files were checked",
                hint="run `lockwarden check --recursive` in a checkout to check the rest",
            )
        )
    if not wanted:
        problems.append(
            RepositoryProblem(
                code=ProblemCode.REPOSITORY_WITHOUT_LOCK_FILE,
                severity=Severity.NOTE,
                message=f"no lock file found at {place.revision or HEAD}",
            )
        )
    submodules = [entry for entry in listed if entry.kind is ObjectKind.SUBMODULE]
    if submodules:
        more = f" and {len(submodules) - 1} more" if len(submodules) > 1 else ""
        problems.append(
            RepositoryProblem(
                code=ProblemCode.SUBMODULE_NOT_LOOKED_AT,
                severity=Severity.NOTE,
                message=f"skipped submodule {shown(submodules[0].path)}{more}",
                hint="clone the submodule and pass it as a separate repository",
            )
        )
    return problems
