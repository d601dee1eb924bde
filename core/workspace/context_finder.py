"""Load a lock file's review context: its policy, approvals and base revision."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy
from lockwarden.core.review.changes.other_versions import VersionHashes
from lockwarden.core.review.checks.lock_file_names import check_lock_file_name, report_unknown_name
from lockwarden.core.review.context import EMPTY_VERSION_INDEX, RequiredPlatforms, ReviewContext
from lockwarden.core.system.project_files import save_project_file, walk_up
from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.files.approvals_files import (
    locate_approvals,
    read_approvals_file,
    read_signature_file,
    save_approvals,
)
from lockwarden.core.workspace.files.client_lock_files import reinterpret_for_client
from lockwarden.core.workspace.files.effective_approvals import evaluate_local_approvals
from lockwarden.core.workspace.files.policy_files import FoundPolicy, find_policy, get_explicit_policy, load_policy
from lockwarden.core.workspace.files.working_tree_context import WorkingTreeContext, load_working_tree_context

if TYPE_CHECKING:  # Imported lazily, because only runs that use Git need them.
    from lockwarden.core.git.model import PastRevision, Suggestion
    from lockwarden.core.git.repository import Repository
    from lockwarden.core.workspace.baseline.baselines import Baseline, BaselineCache
    from lockwarden.core.workspace.baseline.history import HistoryCache
    from lockwarden.core.workspace.baseline.lock_files import BaseLockFileCache
    from lockwarden.core.workspace.baseline.policies import BaseFileCache
    from lockwarden.core.workspace.configuration_checks import ConfigurationChecker
    from lockwarden.core.workspace.roots import RepositoryModel


class ReleaseHistory(Protocol):
    """The releases that earlier runs recorded."""

    def find_other_versions(self, lock_file: LockFile) -> Mapping[ProviderAddress, tuple[VersionHashes, ...]]:
        """Return the matching releases of each provider that locks a hash of another version."""


class ContextFinder(Struct, frozen=True, kw_only=True, dict=True):
    """Loads review contexts from disk and Git. Methods block but never use the network.

    Each repository is opened once and each policy is parsed once.
    """

    environ: Mapping[str, str]
    directory: Path
    """The base for relative paths."""
    now: Callable[[], datetime]
    second_reader: SecondReader
    """Independent parser that cross-checks lock files that are not in canonical format."""
    policy: str | None = None
    """An explicit policy path, or None to search for one."""
    client: Client | None = None
    """The client whose rules apply, or None to use each lock file's header."""
    _repositories: dict[Path, Repository] = msgspec.field(default_factory=dict)
    """Keyed by working tree root."""
    _policies: dict[FoundPolicy, Policy] = msgspec.field(default_factory=dict)
    release_history: ReleaseHistory | None = None
    """None if the cache is disabled or bypassed."""
    model: RepositoryModel | None = None
    """None with `--no-config`."""
    configurations: ConfigurationChecker | None = None
    """None to leave lock files unchecked against their configuration."""
    required_platforms: RequiredPlatforms | None = None
    allowed_removals: frozenset[ProviderAddress] = frozenset()

    @cached_property
    def _baselines(self) -> BaselineCache:
        from lockwarden.core.workspace.baseline.baselines import BaselineCache

        return BaselineCache()

    @cached_property
    def _sides(self) -> BaseLockFileCache:
        from lockwarden.core.workspace.baseline.lock_files import BaseLockFileCache

        return BaseLockFileCache()

    @cached_property
    def _histories(self) -> HistoryCache:
        from lockwarden.core.workspace.baseline.history import HistoryCache

        return HistoryCache()

    @cached_property
    def _base_files(self) -> BaseFileCache:
        from lockwarden.core.workspace.baseline.policies import BaseFileCache

        return BaseFileCache()

    def load_context(self, lock_file: LockFile, *, base: str = "") -> ReviewContext:
        """Load a lock file's review context, comparing with `base` unless it is empty.

        With a base, its policy and approvals apply and the working tree's are only proposals. Raises InputError for an
        unreadable policy, approvals file, base or repository, and ToolError if Git is missing.
        """
        context = self._load_context(lock_file, base)
        if self.required_platforms is not None:
            proposed = context.proposed and replace(context.proposed, required_platforms=self.required_platforms)
            context = replace(context, required_platforms=self.required_platforms, proposed=proposed)
        if self.configurations is not None:
            repository = self.find_repository(Path(lock_file.path)) if base else None
            context = self.configurations.add_problems(lock_file, context, repository)
        path = Path(lock_file.path)
        filename_problems = (*check_lock_file_name(path.name),)
        if self.configurations is not None and self.configurations.model.find_use(path).has_unknown_name:
            filename_problems += (report_unknown_name(path.name),)
        return replace(context, problems=(*filename_problems, *context.problems)) if filename_problems else context

    def _load_context(self, lock_file: LockFile, base: str) -> ReviewContext:
        path = Path(lock_file.path)
        repository = self.find_repository(path, required=bool(base))
        now = self.now().astimezone(UTC)
        today = now.date()
        seen = (
            EMPTY_VERSION_INDEX if self.release_history is None else self.release_history.find_other_versions(lock_file)
        )
        if not base or repository is None:
            disk = self._load_working_tree(path, None if repository is None else repository.root)
            approvals = evaluate_local_approvals(disk, now)
            return ReviewContext(
                policy=disk.policy,
                approvals=approvals.effective,
                today=today,
                now=now,
                cached_releases=seen,
                problems=(*disk.problems, *approvals.problems),
                policy_files=disk.policy_files,
                approval_files=approvals.files,
                approvals_on_disk=disk.approvals,
            )
        context = self._load_with_base(lock_file, repository, base, now)
        proposed = None if context.proposed is None else replace(context.proposed, cached_releases=seen, now=now)
        return replace(context, cached_releases=seen, now=now, proposed=proposed)

    def load_merge_context(self, lock_file: LockFile, *, unfinished: bool) -> ReviewContext:
        """Load the context for a conflicted lock file from HEAD. Raises like `load_context`.

        The working tree contains the incoming side's files, which must not control their own review. Files on disk are
        used outside a repository or merge, unless `unfinished` says that the lock file is unmerged.
        """
        path = Path(lock_file.path)
        repository = self.find_repository(path)
        if repository is None or not (unfinished or repository.find_merge_sides()):
            return self.load_context(lock_file)
        from lockwarden.core.workspace.baseline.baselines import HEAD

        now = self.now().astimezone(UTC)
        head_context = self._load_base_rules(lock_file, self.resolve_baselines(path, repository, HEAD), now)
        common_fields = {
            "today": now.date(),
            "now": now,
            "cached_releases": EMPTY_VERSION_INDEX
            if self.release_history is None
            else self.release_history.find_other_versions(lock_file),
        }
        proposed = None if head_context.proposed is None else replace(head_context.proposed, **common_fields)
        return replace(head_context, proposed=proposed, **common_fields)

    def _load_base_rules(self, lock_file: LockFile, baselines: Sequence[Baseline], now: datetime) -> ReviewContext:
        from lockwarden.core.workspace.baseline.context import load_base_context

        return load_base_context(
            baselines,
            lock_file,
            self._load_working_tree(Path(lock_file.path), baselines[0].repository.root, has_base=True),
            self._base_files,
            explicit_policy=get_explicit_policy(self.policy, self.environ),
            directory=self.directory,
            now=now,
        )

    def _load_with_base(self, lock_file: LockFile, repository: Repository, base: str, now: datetime) -> ReviewContext:
        from lockwarden.core.workspace.baseline.history import find_previous_locks
        from lockwarden.core.workspace.baseline.lock_files import check_file_changes
        from lockwarden.core.workspace.baseline.removed_entries import check_removed_entries

        baselines = self.resolve_baselines(Path(lock_file.path), repository, base)
        baseline = baselines[-1]
        base_context = self._load_base_rules(lock_file, baselines, now)
        sides = self._sides.load_sides(baseline, lock_file, self.second_reader)
        today = now.date()
        context = replace(
            base_context,
            sides=sides,
            history=find_previous_locks(baseline, lock_file, sides, self._histories, self.second_reader),
            today=today,
            problems=(
                *check_file_changes(sides, lock_file, explicit_client=self.client),
                *check_removed_entries(
                    baseline.repository,
                    lock_file,
                    sides,
                    allowed=self.allowed_removals,
                    model=self.model,
                ),
                *base_context.problems,
            ),
        )
        proposed = context.proposed
        return (
            context
            if proposed is None
            else replace(context, proposed=replace(proposed, sides=sides, history=context.history, today=today))
        )

    def apply_client_rules(self, lock_file: LockFile, *, base: str = "") -> LockFile:
        """Reinterpret a lock file under the applicable client's rules.

        The client comes from `--client`, the base's header, the root's settings or the file's own header, in that
        order, so a change cannot choose its rules. Raises LockFileError if that client rejects the file, and otherwise
        like `load_context`.
        """
        client = self.client
        if client is None and base:
            path = Path(lock_file.path)
            repository = self.find_repository(path, required=True)
            assert repository is not None  # noqa: S101 - guaranteed by required=True
            baseline = self.resolve_baselines(path, repository, base)[-1]
            client = self._sides.detect_client(baseline, lock_file)
        if client is None and self.model is not None:
            client = self.model.find_declared_client(Path(lock_file.path))
        return reinterpret_for_client(lock_file, self.second_reader, client=client)

    def read_committed(self, lock_file: LockFile, base: str) -> LockFile | None:
        """Return the lock file at a revision, or None if it has none or Git cannot say."""
        path = Path(lock_file.path)
        try:
            repository = self.find_repository(path)
            if repository is None:
                return None
            baseline = self.resolve_baselines(path, repository, base)[-1]
            return self._sides.load_sides(baseline, lock_file, self.second_reader)[0].lock_file
        except GitError:
            return None  # For example, there is no commit yet.

    def resolve_baselines(self, path: Path, repository: Repository, base: str) -> tuple[Baseline, ...]:
        """Return a file's baselines, outermost first. Raises GitError."""
        from lockwarden.core.workspace.baseline.baselines import resolve_baselines

        repositories = tuple(self._iter_repositories(path, repository))
        cwd = Path(os.path.realpath(self.directory))
        return resolve_baselines(repositories, base, path=path, directory=cwd, cache=self._baselines)

    def clear_base_cache(self) -> None:
        """Discard cached baselines and configurations, so that they are read again."""
        if self.model is not None:
            self.model.refresh()
        self._baselines.clear()
        self._sides.clear()

    def _load_working_tree(self, path: Path, root: Path | None, *, has_base: bool = False) -> WorkingTreeContext:
        return load_working_tree_context(
            path,
            root,
            get_explicit_policy(self.policy, self.environ),
            self.directory,
            read=self._load_policy,
            lenient=has_base,
        )

    def _iter_repositories(self, path: Path, repository: Repository) -> Iterator[Repository]:
        """Yield the repositories that contain a file, innermost first.

        Raises GitError if a symlink, which a change could control, redirects the path out of its apparent repository.
        """
        lexical_root = _find_lexical_root(path)
        reached_root = lexical_root is None
        inner: Repository | None = repository
        while inner is not None:
            reached_root = reached_root or inner.root == lexical_root
            yield inner
            inner = None if inner.root.parent == inner.root else self._find_enclosing(inner.root.parent)
        if not reached_root:
            raise GitError(
                f"{path} goes through a symlink that points outside the repository {lexical_root}",
                code="outside",
                hint="specify the lock file's real path, without symlinks",
            )

    def get_policy_path(self, lock_file: LockFile) -> Path:
        """Return the policy's path. A new policy goes in the repository root, or else next to the lock file."""
        path = Path(lock_file.path)
        root = self._find_root(path)
        policy_file = find_policy(path, root=root, option=self.policy, environ=self.environ, directory=self.directory)
        return (root or path.parent.resolve()) / POLICY_FILE_NAME if policy_file is None else policy_file.path

    def save_policy(self, lock_file: LockFile, data: bytes, *, before: Policy) -> None:
        """Write the policy. Raises FileChangedError if it changed since it was read, or SaveError."""
        save_project_file(self.get_policy_path(lock_file), data, expected=before.data if before.path else None)

    def get_approvals_path(self, lock_file: LockFile) -> Path:
        """Return the path of the approvals file, which may not exist."""
        path = Path(lock_file.path)
        return locate_approvals(path, root=self._find_root(path))

    def load_signed_approvals(self, lock_file: LockFile) -> tuple[Approvals, DocumentVerdict | None]:
        """Read the approvals and evaluate their signature without a policy. Raises ApprovalsError."""
        from lockwarden.core.approvals.signed_approvals import verify_approvals_signature

        path = Path(lock_file.path)
        approvals = read_approvals_file(path, root=self._find_root(path))
        signature = read_signature_file(self.get_approvals_path(lock_file)) if approvals.path else None
        return verify_approvals_signature(approvals, signature, NO_POLICY, self.now().astimezone(UTC))

    def save_approvals(self, lock_file: LockFile, data: bytes, *, before: Approvals) -> None:
        """Write the approvals. Raises FileChangedError if they changed since they were read, or SaveError."""
        save_approvals(self.get_approvals_path(lock_file), data, before=before)

    def save_new(self, path: Path, data: bytes) -> None:
        """Create a file. Raises FileChangedError if it already exists, or SaveError."""
        save_project_file(path, data, expected=None)

    def get_identity(self, lock_file: LockFile) -> str:
        """Return the user's Git identity, or an empty string if it is not configured."""
        from lockwarden.core.git.identity import read_git_identity

        return read_git_identity(Path(lock_file.path).parent.resolve(), self.environ)

    def list_revisions(self, lock_file: LockFile) -> tuple[tuple[Suggestion, ...], tuple[PastRevision, ...]]:
        """Return suggested base branches and the lock file's history. Raises GitError or ToolError."""
        path = Path(lock_file.path)
        repository = self.find_repository(path, required=True)
        assert repository is not None  # noqa: S101 - guaranteed by required=True
        return repository.suggest_base_branches(), repository.list_recent_revisions(path, current_data=lock_file.data)

    def _find_root(self, lock_file: Path) -> Path | None:
        repository = self.find_repository(lock_file, required=False)
        return None if repository is None else repository.root

    def find_repository(self, lock_file: Path, *, required: bool = False) -> Repository | None:
        """Return a file's repository, or None. Falls back to the unresolved path if a symlink leaves a repository.

        Raises ToolError if Git is missing and GitError if it rejects the repository, because the policy is then
        unknown.
        """
        repository = self._find_enclosing(lock_file)
        if repository is None and (lexical_root := _find_lexical_root(lock_file)) is not None:
            repository = self._find_enclosing(lexical_root)
        if repository is None and required:
            raise GitError(
                f"cannot compare with a base revision: {lock_file} is not in a Git repository",
                code="not-a-repository",
                hint="omit the base revision, or check a lock file that is inside a Git repository",
            )
        return repository

    def _find_enclosing(self, path: Path) -> Repository | None:
        directory = find_git_root(path)
        if directory is None:
            return None
        return self.open_repository(directory)

    def open_repository(self, directory: Path) -> Repository:
        """Open and cache the repository rooted at `directory`. Raises ToolError or GitError."""
        if directory not in self._repositories:
            from lockwarden.core.git.repository import open_repository

            self._repositories[directory] = open_repository(directory, self.environ)
        return self._repositories[directory]

    def _load_policy(self, policy_file: FoundPolicy) -> Policy:
        if policy_file not in self._policies:
            self._policies[policy_file] = load_policy(policy_file)
        return self._policies[policy_file]


def _find_lexical_root(path: Path) -> Path | None:
    """Return the real path of the nearest lexical ancestor that contains `.git`, or None."""
    directory = Path(os.path.abspath(path)).parent  # noqa: PTH100 - do not follow symlinks
    root = next((parent for parent in walk_up(directory) if os.path.lexists(parent / ".git")), None)
    return None if root is None else Path(os.path.realpath(root))
