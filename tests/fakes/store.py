"""An in-memory store for the policy, approvals and base revisions."""

from dataclasses import dataclass, field
from datetime import UTC, date, datetime, time
from pathlib import Path

from builders.review_contexts import build_context

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.approvals.model import NO_APPROVALS, Approvals
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.model import NO_POLICY, KeyExport, Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.errors import LockwardenError, UnknownRevisionError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.git.model import PastRevision, Suggestion


@dataclass
class MemoryStore:
    """Stores the policy and approvals as bytes, and base lock files by revision name."""

    policy: bytes = b""
    approvals: bytes = b""
    bases: dict[str, LockFile | None] = field(default_factory=dict)
    unreadable: str = ""
    """If set, the reason that the base lock file cannot be read."""
    who: str = "Ada Example <ada@example.test>"
    past: tuple[PastRevision, ...] = ()
    suggested: tuple[Suggestion, ...] = ()
    problems: tuple[Problem, ...] = ()
    """Policy, approval and base problems to report when a base is selected."""
    today: date = date(2026, 6, 1)
    refusal: LockwardenError | None = None
    """If set, the error that loading and saving raise."""
    new_files: dict[Path, bytes] = field(default_factory=dict)

    def load_context(self, lock_file: LockFile, *, base: str) -> ReviewContext:
        self._raise_if_failing()
        sides: tuple[BaseSide, ...] = ()
        if base and base not in self.bases:
            raise UnknownRevisionError(f"there is no revision {base} in this repository", code="unknown-revision")
        if base:
            sides = (BaseSide(name=base, commit="0" * 40, lock_file=self.bases[base], unreadable=self.unreadable),)
        return build_context(
            policy=read_policy(self.policy, path=".lockwarden.hcl", folder=Path("/")) if self.policy else NO_POLICY,
            approvals=read_approvals(self.approvals, path=".lockwarden/approvals.hcl")
            if self.approvals
            else NO_APPROVALS,
            sides=sides,
            problems=self.problems if base else (),
            today=self.today,
            now=datetime.combine(self.today, time(12), UTC),
        )

    def get_policy_path(self, lock_file: LockFile) -> Path:
        return Path("repository/.lockwarden.hcl")

    def save_policy(self, lock_file: LockFile, data: bytes, *, before: Policy) -> None:
        self._raise_if_failing()
        assert before.data == self.policy
        self.policy = data

    def get_approvals_path(self, lock_file: LockFile) -> Path:
        return Path("repository/.lockwarden/approvals.hcl")

    def save_approvals(self, lock_file: LockFile, data: bytes, *, before: Approvals) -> None:
        self._raise_if_failing()
        assert before.data == self.approvals
        self.approvals = data

    def save_new(self, path: Path, data: bytes) -> None:
        self._raise_if_failing()
        assert path not in self.new_files
        self.new_files[path] = data

    def read_public_keys(self, path: Path) -> dict[str, bytes]:
        raise LockwardenError(f"cannot read {path}: this store has no key files")

    def prepare_key_export(self, lock_file: LockFile, keys: object, fingerprint: str, *, policy: Policy) -> KeyExport:
        raise LockwardenError("this store has no key files")

    def save_key_export(self, export: KeyExport) -> None:
        self.save_new(export.path, export.after)

    def get_identity(self, lock_file: LockFile) -> str:
        return self.who

    def list_revisions(self, lock_file: LockFile) -> tuple[tuple[Suggestion, ...], tuple[PastRevision, ...]]:
        self._raise_if_failing()
        return self.suggested, self.past

    def _raise_if_failing(self) -> None:
        if self.refusal is not None:
            raise self.refusal
