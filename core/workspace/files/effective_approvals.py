"""Determine which approvals apply to a lock file. See `baseline.approvals` for runs with a base revision."""

from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import Policy
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.files.working_tree_context import WorkingTreeContext, compute_sha256_hex


class EvaluatedApprovals(Struct, frozen=True, kw_only=True):
    """The effective approvals, with their files and problems."""

    effective: Approvals
    proposed: Approvals | None = None
    """The approvals that would apply once the change is merged, or None if they are the same."""
    self_approved: bool = False
    """Whether the base policy accepts the change's own approvals, regardless of author."""
    base_path: str = ""
    """The base's approvals file, or empty."""
    files: tuple[ContextFile, ...] = ()
    problems: tuple[Problem, ...] = ()
    unreadable: tuple[InputError, ...] = ()
    """Errors for base approvals that could not be applied."""


def evaluate_local_approvals(disk: WorkingTreeContext, now: datetime) -> EvaluatedApprovals:
    """Evaluate the working tree's approvals. All apply unless the policy requires signatures."""
    evaluated, verdict = evaluate_optional_signature(disk.approvals, disk.signature, disk.policy, now)
    problems: list[Problem] = []
    if verdict is not None:
        from lockwarden.core.approvals.signature_problems import report_approval_signature

        problems += report_approval_signature(verdict, disk.approvals, disk.policy)
    effective, unsigned = enforce_signed_approvals(evaluated, disk.policy)
    return EvaluatedApprovals(
        effective=effective, files=describe_approvals_file(disk, verdict), problems=(*problems, *unsigned)
    )


def enforce_signed_approvals(approvals: Approvals, policy: Policy) -> tuple[Approvals, list[Problem]]:
    """Drop unsigned approvals, with a warning, if any policy requires signatures."""
    if not any(member.approvals_signed for member in policy.layers):
        return approvals, []
    signed = tuple(record for record in approvals.records if record.signature is not None)
    ignored = len(approvals.records) - len(signed)
    if not ignored:
        return approvals, []  # With a copy, each root would build its own index of the records.
    from lockwarden.core.approvals.signature_problems import report_unsigned_approvals

    return replace(approvals, records=signed), [report_unsigned_approvals(approvals, ignored, policy)]


def evaluate_optional_signature(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> tuple[Approvals, DocumentVerdict | None]:
    """Evaluate the signature if there is one, importing the verification code lazily."""
    if signature is None:
        return approvals, None
    from lockwarden.core.approvals.signed_approvals import verify_approvals_signature

    return verify_approvals_signature(approvals, signature, policy, now)


def describe_approvals_file(disk: WorkingTreeContext, verdict: DocumentVerdict | None) -> tuple[ContextFile, ...]:
    """Return the report entry for the working tree's approvals file, if it exists."""
    approvals = disk.approvals
    if not approvals.path:
        return ()
    return (ContextFile(path=approvals.path, digest=compute_sha256_hex(approvals.data), signature=verdict),)
