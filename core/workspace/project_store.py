"""Edit the policy and the approvals in the working tree, for the TUI and `init`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.policy.model import NO_POLICY, KeyExport, Policy
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.approvals_files import load_local_approvals, locate_approvals, save_approvals
from lockwarden.core.workspace.files.effective_approvals import evaluate_optional_signature

if TYPE_CHECKING:
    from lockwarden.core.workspace.git.model import PastRevision, Suggestion


class ProjectStore:
    """Implements the TUI's `ContextStore`. Methods block."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder

    def list_revisions(self, lock_file: LockFile) -> tuple[tuple[Suggestion, ...], tuple[PastRevision, ...]]:
        """Return suggested base branches and the lock file's history. Raises GitError or ToolError."""
        path = Path(lock_file.path)
        repository = self._finder.repositories.require(path)
        return repository.suggest_base_branches(), repository.list_recent_revisions(path, current_data=lock_file.data)

    def get_identity(self, lock_file: LockFile) -> str:
        """Return the user's Git identity, or an empty string if it is not configured."""
        from lockwarden.core.workspace.git.identity import read_git_identity

        return read_git_identity(Path(lock_file.path).parent.resolve(), self._finder.environ)

    def get_policy_path(self, lock_file: LockFile) -> Path:
        return self._finder.rules.locate_policy(Path(lock_file.path))

    def save_policy(self, lock_file: LockFile, data: bytes, *, before: Policy) -> None:
        """Write the policy. Raises FileChangedError if it changed since it was read, or SaveError."""
        expected = before.data if before.path else None
        save_project_file(self.get_policy_path(lock_file), data, expected=expected)

    def read_public_keys(self, path: Path) -> Mapping[str, bytes]:
        """Return the armored keys in a file, by fingerprint. Raises InputError."""
        from lockwarden.core.workspace.files.key_exports import read_public_keys

        return read_public_keys(path)

    def prepare_key_export(
        self, lock_file: LockFile, keys: Mapping[str, bytes], fingerprint: str, *, policy: Policy
    ) -> KeyExport:
        """Return the key file for a pin in the lock file's policy. Raises InputError or ToolError."""
        from lockwarden.core.workspace.files.key_exports import prepare_key_export

        return prepare_key_export(keys, fingerprint, policy, self.get_policy_path(lock_file), self._finder.environ)

    def save_key_export(self, export: KeyExport) -> None:
        """Raises FileChangedError if the file changed since it was read, or SaveError."""
        from lockwarden.core.workspace.files.key_exports import save_key_export

        save_key_export(export)

    def get_approvals_path(self, lock_file: LockFile) -> Path:
        """Return the path of the approvals file, which may not exist."""
        path = Path(lock_file.path)
        return locate_approvals(path, root=self._finder.repositories.find_root(path))

    def load_signed_approvals(self, lock_file: LockFile) -> tuple[Approvals, DocumentVerdict | None]:
        """Read the approvals and evaluate their signature without a policy. Raises ApprovalsError."""
        path = Path(lock_file.path)
        loaded = load_local_approvals(path, root=self._finder.repositories.find_root(path))
        return evaluate_optional_signature(loaded.approvals, loaded.signature, NO_POLICY, self._finder.get_utc_now())

    def save_approvals(self, lock_file: LockFile, data: bytes, *, before: Approvals) -> None:
        """Write the approvals. Raises FileChangedError if they changed since they were read, or SaveError."""
        save_approvals(self.get_approvals_path(lock_file), data, before=before)

    def save_new(self, path: Path, data: bytes) -> None:
        """Create a file. Raises FileChangedError if it already exists, or SaveError."""
        save_project_file(path, data, expected=None)
