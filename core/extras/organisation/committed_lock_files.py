"""Read a repository's lock files and configurations from Git objects, ignoring the working tree."""

import hashlib
import os
import posixpath
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from threading import Lock
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.extras.organisation.committed_configurations import CommittedConfigurations
from lockwarden.core.extras.organisation.committed_context import OrganisationPolicy, RepositoryContextLoader
from lockwarden.core.extras.organisation.committed_tree import CommittedTree
from lockwarden.core.extras.organisation.repositories import RepositoryRef
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.checks.lock_file_names import check_lock_file_name
from lockwarden.core.review.model.context import RequiredPlatforms
from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.read import MAX_BYTES, parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.trust.policy.default_host import mark_idle_rules
from lockwarden.core.values import Client, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.errors import GitError, LockFileError, UnknownRevisionError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.baseline.committed_configuration import read_committed_requirements
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, build_failed_result, capture_load_errors
from lockwarden.core.workspace.files.client_lock_files import reinterpret_for_client
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file
from lockwarden.core.workspace.git.clones import open_clone
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import ListedFile, list_commit_files
from lockwarden.core.workspace.git.model import GitLimits, ObjectKind
from lockwarden.core.workspace.git.revisions import resolve_commit
from lockwarden.core.workspace.git.trees import format_git_path, read_tree_file
from lockwarden.core.workspace.layout.roots import RepositoryModel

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
    problems: tuple[Problem, ...] = ()
    unlocked_roots: tuple[FileResult, ...] = ()
    """Roots without a lock file. Their paths are relative to the repository root."""


class LockFileReader:
    """Parses lock files. Identical files share their entries, so they are parsed and evaluated once."""

    def __init__(self, second_reader: SecondReader, client: Client | None) -> None:
        self._second_reader = second_reader
        self.client = client
        self._cache: dict[bytes, LockFile] = {}
        self._lock = Lock()

    def parse(self, data: bytes, *, label: str) -> LockFile:
        """Parse a lock file, with `label` as its path. Raises LockFileError."""
        with self._lock:  # All threads share one parser.
            parsed = self._cache.get(data)
            if parsed is None:
                parsed = parse_lock_file(data, path=label, second_reader=self._second_reader, client=self.client)
                self._cache[data] = parsed
        return replace(parsed, path=label)

    def apply_client_rules(
        self, lock_file: LockFile, implied: Client | None, required: Callable[[], ConfigurationRequirements]
    ) -> LockFile:
        """Reinterpret a lock file for `--client`, or else the client that its roots imply. Raises LockFileError."""
        with self._lock:
            return reinterpret_for_client(
                lock_file, self._second_reader, client=self.client or implied, required=required
            )

    def forget(self, data: bytes) -> None:
        """Evict a parsed file to free memory."""
        with self._lock:
            self._cache.pop(data, None)


class StateReader(Struct, frozen=True, kw_only=True):
    """Thread-safe repository reader. An error in one repository is recorded and does not stop the others."""

    environ: Mapping[str, str]
    files: LockFileReader
    policy: OrganisationPolicy
    now: datetime
    """Used to check key expiry."""
    standards_at: str = HEAD
    read_configuration: bool = True
    required_platforms: RequiredPlatforms | None = None

    def read(self, ref: RepositoryRef) -> CommittedState:
        """Read all lock files and roots at the requested revision. Raises ToolError if Git is missing."""
        if ref.directory is None:
            return CommittedState(ref=ref, problems=() if ref.problem is None else (ref.problem,))
        try:
            git = open_clone(ref.directory, self.environ, limits=_LIMITS)
            commit = resolve_commit(git, ref.revision or HEAD)
            trusted = commit if commit.name == self.standards_at else resolve_commit(git, self.standards_at)
            listed = list_commit_files(git, commit.id, _is_relevant)
        except UnknownRevisionError as error:
            return _build_failed_state(ref, ProblemCode.REVISION_UNKNOWN, error.message, error.hint)
        except GitError as error:
            return _build_failed_state(ref, ProblemCode.REPOSITORY_UNREADABLE, error.message, error.hint)

        lock_entries = [
            entry for entry in listed if is_lock_file(entry.path) and entry.kind is not ObjectKind.SUBMODULE
        ]
        model = None
        if self.read_configuration:
            model = RepositoryModel(
                self.environ, self.files.client, CommittedTree(git, commit.id, listed, self.environ)
            )
        repository = _OpenRepository(
            ref=ref,
            git=git,
            commit=commit.id,
            contexts=RepositoryContextLoader(git, trusted, self.policy, now=self.now),
            configurations=CommittedConfigurations(model),
            budget=_SizeBudget(),
        )
        files = tuple(self._load_file(repository, entry.path) for entry in lock_entries[:MAX_REPOSITORY_FILES])
        files = tuple(self._mark_idle_rules(files, repository.contexts))
        lock_paths = [os.fsdecode(entry.path) for entry in lock_entries]
        unlocked_roots = repository.configurations.check_unlocked_roots(lock_paths, repository.contexts)
        problems = (*_find_problems(ref, listed, lock_entries), *repository.configurations.problems)
        return CommittedState(ref=ref, commit=commit.id, files=files, problems=problems, unlocked_roots=unlocked_roots)

    def forget(self, state: CommittedState) -> None:
        """Evict the lock files of a state that is no longer needed."""
        for file in state.files:
            if file.loaded.lock_file is not None:
                self.files.forget(file.loaded.lock_file.data)

    def _load_file(self, repository: _OpenRepository, git_path: bytes) -> CommittedFile:
        path = os.fsdecode(git_path)
        label = f"{format_repository_label(repository.ref)}:{path}"
        loaded = capture_load_errors(partial(self._read_lock_file, repository, git_path, label))
        if loaded.lock_file is None:
            return CommittedFile(path=path, loaded=replace(loaded, path=label))
        try:
            context = repository.contexts.load(path)
        except GitError as error:
            unreadable = LockFileError(error.message, path=label, hint=error.hint)
            return CommittedFile(path=path, loaded=build_failed_result(unreadable))
        problems = (*check_lock_file_name(posixpath.basename(path)), *context.problems)
        context = replace(context, problems=problems, required_platforms=self.required_platforms)
        context = repository.configurations.add_problems(replace(loaded.lock_file, path=path), context)
        return CommittedFile(path=path, loaded=replace(loaded, context=context))

    def _mark_idle_rules(
        self, files: Sequence[CommittedFile], contexts: RepositoryContextLoader
    ) -> Iterator[CommittedFile]:
        locked = {file.path: _list_addresses(file.loaded.lock_file) for file in files}
        everywhere = set[ProviderAddress]().union(*locked.values())
        for file in files:
            context, path = file.loaded.context, contexts.locate(file.path)
            policy = mark_idle_rules(context.policy, locked[file.path], path, self.now.date(), lambda: [everywhere])
            context = replace(context, rules=replace(context.rules, policy=policy))
            yield replace(file, loaded=replace(file.loaded, context=context))

    def _read_lock_file(self, repository: _OpenRepository, git_path: bytes, label: str) -> LockFile:
        try:
            blob = read_tree_file(repository.git, repository.commit, git_path)
        except GitError as error:
            raise LockFileError(error.message, path=label, hint=error.hint) from error
        data = b"" if blob is None else blob[1]
        repository.budget.take(data, label)
        lock_file = self.files.parse(data, label=label)
        implied = repository.configurations.find_client(replace(lock_file, path=os.fsdecode(git_path)))
        required = partial(read_committed_requirements, repository.git, repository.commit, posixpath.dirname(git_path))
        return self.files.apply_client_rules(lock_file, implied, required)


class _OpenRepository(Struct, frozen=True, kw_only=True):
    """State shared by the lock files of one repository while they are read."""

    ref: RepositoryRef
    git: Git
    commit: str
    contexts: RepositoryContextLoader
    configurations: CommittedConfigurations
    budget: _SizeBudget


def _list_addresses(lock_file: LockFile | None) -> list[ProviderAddress]:
    return [] if lock_file is None else [entry.address for entry in lock_file.entries]


def _is_relevant(git_path: bytes) -> bool:
    return is_lock_file(git_path) or may_define_root(os.fsdecode(posixpath.basename(git_path)))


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


def _build_failed_state(ref: RepositoryRef, code: ProblemCode, message: str, hint: str) -> CommittedState:
    problem = Problem(code=code, severity=Severity.ERROR, message=message, hint=hint)
    return CommittedState(ref=ref, problems=(problem,))


def _find_problems(ref: RepositoryRef, listed: tuple[ListedFile, ...], lock_entries: list[ListedFile]) -> list[Problem]:
    """Report skipped lock files, skipped submodules and repositories without a lock file."""
    problems = []
    if len(lock_entries) > MAX_REPOSITORY_FILES:
        problems.append(
            Problem(
                code=ProblemCode.REPOSITORY_TOO_LARGE,
                severity=Severity.ERROR,
                message=f"only the first {MAX_REPOSITORY_FILES} of {len(lock_entries)} lock files were checked",
                hint="run `lockwarden check --recursive` in a checkout of this repository to check all its lock files",
            )
        )
    if not lock_entries:
        problems.append(
            Problem(
                code=ProblemCode.REPOSITORY_WITHOUT_LOCK_FILE,
                severity=Severity.NOTE,
                message=f"no lock file found at {ref.revision or HEAD}",
            )
        )
    submodules = [entry for entry in listed if entry.kind is ObjectKind.SUBMODULE]
    if submodules:
        more = f" and {len(submodules) - 1} more" if len(submodules) > 1 else ""
        problems.append(
            Problem(
                code=ProblemCode.SUBMODULE_NOT_LOOKED_AT,
                severity=Severity.NOTE,
                message=f"skipped submodule {format_git_path(submodules[0].path)}{more}",
                hint="to audit the submodule, clone it and pass it as a separate repository",
            )
        )
    return problems
