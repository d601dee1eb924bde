"""Load the working tree's policy and approvals, which apply when there is no base revision."""

import hashlib
from collections.abc import Callable, Iterator
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.paths import trace_path
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.line_ends import convert_crlf_to_lf
from lockwarden.core.values.shell_words import quote_word
from lockwarden.core.workspace.files.approvals_files import locate_approvals, read_approvals_file, read_signature_file
from lockwarden.core.workspace.files.policy_files import (
    FoundPolicy,
    PolicySearchResult,
    build_missing_policy_error,
    read_explicit_policy,
    resolve_policy_path,
    search_policy,
)


def compute_sha256_hex(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class WorkingTreeContext(Struct, frozen=True, kw_only=True):
    """The policy and approvals on disk for one lock file."""

    policy_file: FoundPolicy | None
    policy: Policy
    approvals: Approvals
    approvals_path: Path
    signature: bytes | None
    """The approvals file's detached signature, or None if either is missing."""
    problems: tuple[Problem, ...]

    def with_approvals_of(self, root: Path, lock_path: Path) -> "WorkingTreeContext":
        """Keep the policy, but read the approvals of another repository. Raises ApprovalsError."""
        approvals, path = read_approvals_file(lock_path, root=root), locate_approvals(lock_path, root=root)
        signature = None
        if approvals.path:
            signature = read_signature_file(path)
        return replace(self, approvals=approvals, approvals_path=path, signature=signature)

    @property
    def has_external_policy(self) -> bool:
        """Whether the user selected a policy that no change to the repository can modify."""
        return self.policy_file is not None and not self.policy_file.untrusted

    @property
    def policy_key(self) -> tuple[Path, bytes] | None:
        """The policy's path and normalized contents, or None."""
        return None if self.policy_file is None else (self.policy_file.path, convert_crlf_to_lf(self.policy_file.data))

    @property
    def approvals_key(self) -> tuple[Path, bytes] | None:
        """The approvals file's path and normalized contents, or None."""
        return (self.approvals_path, convert_crlf_to_lf(self.approvals.data)) if self.approvals.path else None

    @property
    def policy_files(self) -> tuple[ContextFile, ...]:
        """The policy's report entry, if any."""
        policy_file = self.policy_file
        if policy_file is None:
            return ()
        return (
            ContextFile(
                path=policy_file.name, digest=compute_sha256_hex(policy_file.data), outside=not policy_file.untrusted
            ),
        )


def load_working_tree_context(
    lock_path: Path,
    root: Path | None,
    explicit_policy: tuple[str, str] | None,
    directory: Path,
    *,
    read: Callable[[FoundPolicy], Policy],
    lenient: bool,
) -> WorkingTreeContext:
    """Load a lock file's policy and approvals from disk. Raises PolicyError or ApprovalsError.

    A missing explicit policy is an error, unless `lenient` is set and its path is inside the repository.
    """
    if explicit_policy is None:
        result = search_policy(lock_path, root=root)
    else:
        text, chosen_by = explicit_policy
        path = resolve_policy_path(directory, text)
        untrusted = root is not None and trace_path(path, root).enters
        result = PolicySearchResult(policy_file=read_explicit_policy(path, text, chosen_by, untrusted=untrusted))
        if result.policy_file is None and not (lenient and untrusted):
            raise build_missing_policy_error(text, chosen_by)
    policy_file = result.policy_file
    approvals = read_approvals_file(lock_path, root=root)
    approvals_file = locate_approvals(lock_path, root=root)
    return WorkingTreeContext(
        policy_file=policy_file,
        policy=NO_POLICY if policy_file is None else read(policy_file),
        approvals=approvals,
        approvals_path=approvals_file,
        signature=read_signature_file(approvals_file) if approvals.path else None,
        problems=tuple(_report_skipped(result)),
    )


def _report_skipped(result: PolicySearchResult) -> Iterator[Problem]:
    for path in result.skipped:
        yield Problem(
            code=ProblemCode.POLICY_OF_ANOTHER_USER,
            severity=Severity.WARNING,
            message=f"the policy {path} was not enforced because another user owns it",
            hint=Hint(
                f"if you trust the policy, make yourself its owner or use `--policy {quote_word(str(path))}`",
                Action.SELECT_POLICY,
            ),
        )
