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

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.approvals.signature_verdicts import DocumentVerdict
from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy
from lockwarden.core.review.changes.other_versions import LockedElsewhere
from lockwarden.core.review.context import NOWHERE, Standards
from lockwarden.core.review.lock_file_names import name_problems
from lockwarden.core.system.project_files import save_own_file, upwards
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.files.approvals_files import (
    approvals_path,
    read_approvals_file,
    read_signature_file,
    save_approvals,
)
from lockwarden.core.workspace.files.client_lock_files import as_client_reads
from lockwarden.core.workspace.files.effective_approvals import approvals_on_disk
from lockwarden.core.workspace.files.policy_files import FoundPolicy, find_policy, load_policy, named_policy
from lockwarden.core.workspace.files.working_tree_context import StandardsOnDisk, on_disk

if TYPE_CHECKING:  # Imported lazily, because only runs that use Git need them.
    from lockwarden.core.git.model import PastRevision, Suggestion
    from lockwarden.core.git.repository import Repository
    from lockwarden.core.workspace.baseline.baselines import Ground, KnownGrounds
    from lockwarden.core.workspace.baseline.history import KnownHistories
    from lockwarden.core.workspace.baseline.lock_files import KnownSides
    from lockwarden.core.workspace.baseline.policies import Readings


class ReleaseHistory(Protocol):
    """The releases that earlier runs recorded."""

    def of(self, lock_file: LockFile) -> Mapping[ProviderAddress, tuple[LockedElsewhere, ...]]:
        """Return the matching releases of each provider that locks a hash of another version."""


class StandardsFinder(Struct, frozen=True, kw_only=True, dict=True):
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
    seen: ReleaseHistory | None = None
    """None if the cache is disabled or bypassed."""

    @cached_property
    def _grounds(self) -> KnownGrounds:
        from lockwarden.core.workspace.baseline.baselines import KnownGrounds

        return KnownGrounds()

    @cached_property
    def _sides(self) -> KnownSides:
        from lockwarden.core.workspace.baseline.lock_files import KnownSides

        return KnownSides()

    @cached_property
    def _histories(self) -> KnownHistories:
        from lockwarden.core.workspace.baseline.history import KnownHistories

        return KnownHistories()

    @cached_property
    def _readings(self) -> Readings:
        from lockwarden.core.workspace.baseline.policies import Readings

        return Readings()

    def standards(self, lock_file: LockFile, *, base: str = "") -> Standards:
        """Load a lock file's review context, comparing with `base` unless it is empty.

        With a base, its policy and approvals apply and the working tree's are only proposals. Raises InputError for an
        unreadable policy, approvals file, base or repository, and ToolError if Git is missing.
        """
        context = self._standards(lock_file, base)
        filename_problems = (*name_problems(Path(lock_file.path).name),)
        return replace(context, problems=(*filename_problems, *context.problems)) if filename_problems else context

    def _standards(self, lock_file: LockFile, base: str) -> Standards:
        path = Path(lock_file.path)
        repository = self.repository(path, needed=bool(base))
        now = self.now().astimezone(UTC)
        today = now.date()
        seen = NOWHERE if self.seen is None else self.seen.of(lock_file)
        if not base or repository is None:
            disk = self._on_disk(path, None if repository is None else repository.root)
            approvals = approvals_on_disk(disk, now)
            return Standards(
                policy=disk.policy,
                approvals=approvals.counting,
                today=today,
                now=now,
                seen=seen,
                problems=(*disk.problems, *approvals.problems),
                policy_files=disk.policy_files,
                approval_files=approvals.files,
                approvals_on_disk=disk.approvals,
            )
        context = self._at_base(lock_file, repository, base, now)
        proposed = None if context.proposed is None else replace(context.proposed, seen=seen, now=now)
        return replace(context, seen=seen, now=now, proposed=proposed)

    def of_this_side(self, lock_file: LockFile, *, unfinished: bool) -> Standards:
        """Load the context for a conflicted lock file from HEAD. Raises like `load_context`.

        The working tree contains the incoming side's files, which must not control their own review. Files on disk are
        used outside a repository or merge, unless `unfinished` says that the lock file is unmerged.
        """
        path = Path(lock_file.path)
        repository = self.repository(path)
        if repository is None or not (unfinished or repository.sides()):
            return self.standards(lock_file)
        from lockwarden.core.workspace.baseline.baselines import HEAD

        now = self.now().astimezone(UTC)
        head_context = self._judged(lock_file, self.grounds(path, repository, HEAD), now)
        common_fields = {
            "today": now.date(),
            "now": now,
            "seen": NOWHERE if self.seen is None else self.seen.of(lock_file),
        }
        proposed = None if head_context.proposed is None else replace(head_context.proposed, **common_fields)
        return replace(head_context, proposed=proposed, **common_fields)

    def _judged(self, lock_file: LockFile, grounds: Sequence[Ground], now: datetime) -> Standards:
        from lockwarden.core.workspace.baseline.context import judged_by

        return judged_by(
            grounds,
            lock_file,
            self._on_disk(Path(lock_file.path), grounds[0].repository.root, has_base=True),
            self._readings,
            named=named_policy(self.policy, self.environ),
            directory=self.directory,
            now=now,
        )

    def _at_base(self, lock_file: LockFile, repository: Repository, base: str, now: datetime) -> Standards:
        from lockwarden.core.workspace.baseline.history import locked_before
        from lockwarden.core.workspace.baseline.lock_files import about_the_file
        from lockwarden.core.workspace.baseline.removed_entries import about_absence

        baselines = self.grounds(Path(lock_file.path), repository, base)
        baseline = baselines[-1]
        base_context = self._judged(lock_file, baselines, now)
        sides = self._sides.of(baseline, lock_file, self.second_reader)
        today = now.date()
        context = replace(
            base_context,
            sides=sides,
            before=locked_before(baseline, lock_file, sides, self._histories, self.second_reader),
            today=today,
            problems=(
                *about_the_file(sides, lock_file, given=self.client),
                *about_absence(baseline.repository, lock_file, sides),
                *base_context.problems,
            ),
        )
        proposed = context.proposed
        return (
            context
            if proposed is None
            else replace(context, proposed=replace(proposed, sides=sides, before=context.before, today=today))
        )

    def as_judged(self, lock_file: LockFile, *, base: str = "") -> LockFile:
        """Reinterpret a lock file under the applicable client's rules.

        The client comes from `--client`, then the base's header, then the file's own header, so a change cannot choose
        its rules. Raises LockFileError if that client rejects the file, and otherwise like `load_context`.
        """
        client = self.client
        if client is None and base:
            path = Path(lock_file.path)
            repository = self.repository(path, needed=True)
            assert repository is not None  # noqa: S101 - guaranteed by required=True
            baseline = self.grounds(path, repository, base)[-1]
            client = self._sides.client(baseline, lock_file)
        return as_client_reads(lock_file, self.second_reader, client=client)

    def grounds(self, place: Path, repository: Repository, base: str) -> tuple[Ground, ...]:
        """Return a file's baselines, outermost first. Raises GitError."""
        from lockwarden.core.workspace.baseline.baselines import grounds_of

        repositories = tuple(self._around(place, repository))
        cwd = Path(os.path.realpath(self.directory))
        return grounds_of(repositories, base, path=place, directory=cwd, known=self._grounds)

    def look_anew(self) -> None:
        """Discard cached baselines so that revisions are resolved again."""
        self._grounds.forget()
        self._sides.forget()

    def _on_disk(self, place: Path, root: Path | None, *, has_base: bool = False) -> StandardsOnDisk:
        return on_disk(
            place, root, named_policy(self.policy, self.environ), self.directory, read=self._policy, lenient=has_base
        )

    def _around(self, place: Path, repository: Repository) -> Iterator[Repository]:
        """Yield the repositories that contain a file, innermost first.

        Raises GitError if a symlink, which a change could control, redirects the path out of its apparent repository.
        """
        lexical_root = _named_folder(place)
        reached_root = lexical_root is None
        inner: Repository | None = repository
        while inner is not None:
            reached_root = reached_root or inner.root == lexical_root
            yield inner
            inner = None if inner.root.parent == inner.root else self._repository(inner.root.parent)
        if not reached_root:
            raise GitError(
                f"a symlink redirects {place} out of the repository {lexical_root}",
                code="outside",
                hint="specify the file's real path",
            )

    def policy_path(self, lock_file: LockFile) -> Path:
        """Return the policy's path. A new policy goes in the repository root, or else next to the lock file."""
        path = Path(lock_file.path)
        root = self._root(path)
        policy_file = find_policy(path, root=root, option=self.policy, environ=self.environ, directory=self.directory)
        return (root or path.parent.resolve()) / POLICY_FILE_NAME if policy_file is None else policy_file.path

    def save_policy(self, lock_file: LockFile, data: bytes, *, before: Policy) -> None:
        """Write the policy. Raises FileChangedError if it changed since it was read, or SaveError."""
        save_own_file(self.policy_path(lock_file), data, expected=before.data if before.path else None)

    def approvals_path(self, lock_file: LockFile) -> Path:
        """Return the path of the approvals file, which may not exist."""
        path = Path(lock_file.path)
        return approvals_path(path, root=self._root(path))

    def signed_approvals(self, lock_file: LockFile) -> tuple[Approvals, DocumentVerdict | None]:
        """Read the approvals and evaluate their signature without a policy. Raises ApprovalsError."""
        from lockwarden.core.approvals.signed_approvals import judge_signature

        path = Path(lock_file.path)
        approvals = read_approvals_file(path, root=self._root(path))
        signature = read_signature_file(self.approvals_path(lock_file)) if approvals.path else None
        return judge_signature(approvals, signature, NO_POLICY, self.now().astimezone(UTC))

    def save_approvals(self, lock_file: LockFile, data: bytes, *, before: Approvals) -> None:
        """Write the approvals. Raises FileChangedError if they changed since they were read, or SaveError."""
        save_approvals(self.approvals_path(lock_file), data, before=before)

    def save_new(self, path: Path, data: bytes) -> None:
        """Create a file. Raises FileChangedError if it already exists, or SaveError."""
        save_own_file(path, data, expected=None)

    def identity(self, lock_file: LockFile) -> str:
        """Return the user's Git identity, or an empty string if it is not configured."""
        from lockwarden.core.git.identity import identity

        return identity(Path(lock_file.path).parent.resolve(), self.environ)

    def revisions(self, lock_file: LockFile) -> tuple[tuple[Suggestion, ...], tuple[PastRevision, ...]]:
        """Return suggested base branches and the lock file's history. Raises GitError or ToolError."""
        path = Path(lock_file.path)
        repository = self.repository(path, needed=True)
        assert repository is not None  # noqa: S101 - guaranteed by required=True
        return repository.suggestions(), repository.recent_revisions(path, now=lock_file.data)

    def _root(self, lock_file: Path) -> Path | None:
        repository = self.repository(lock_file, needed=False)
        return None if repository is None else repository.root

    def repository(self, lock_file: Path, *, needed: bool = False) -> Repository | None:
        """Return a file's repository, or None. Falls back to the unresolved path if a symlink leaves a repository.

        Raises ToolError if Git is missing and GitError if it rejects the repository, because the policy is then
        unknown.
        """
        repository = self._repository(lock_file)
        if repository is None and (lexical_root := _named_folder(lock_file)) is not None:
            repository = self._repository(lexical_root)
        if repository is None and needed:
            raise GitError(
                f"cannot compare with a base revision: {lock_file} is not in a Git repository",
                code="not-a-repository",
                hint="check the lock file without a base revision, or use one inside a Git repository",
            )
        return repository

    def _repository(self, path: Path) -> Repository | None:
        directory = folder_with_git(path)
        if directory is None:
            return None
        return self.opened(directory)

    def opened(self, folder: Path) -> Repository:
        """Open and cache the repository rooted at `directory`. Raises ToolError or GitError."""
        if folder not in self._repositories:
            from lockwarden.core.git.repository import open_repository

            self._repositories[folder] = open_repository(folder, self.environ)
        return self._repositories[folder]

    def _policy(self, found: FoundPolicy) -> Policy:
        if found not in self._policies:
            self._policies[found] = load_policy(found)
        return self._policies[found]


def _named_folder(path: Path) -> Path | None:
    """Return the real path of the nearest lexical ancestor that contains `.git`, or None."""
    directory = Path(os.path.abspath(path)).parent  # noqa: PTH100 - do not follow symlinks
    root = next((parent for parent in upwards(directory) if os.path.lexists(parent / ".git")), None)
    return None if root is None else Path(os.path.realpath(root))
