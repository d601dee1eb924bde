"""Determine which approvals apply to a lock file. See `baseline.approvals` for runs with a base revision."""

from __future__ import annotations

from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.approvals.signature_verdicts import DocumentVerdict
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import Policy
from lockwarden.core.review.context import StandardFile
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.files.working_tree_context import StandardsOnDisk, sha256_of


class JudgedApprovals(Struct, frozen=True, kw_only=True):
    """The effective approvals, with their files and problems."""

    counting: Approvals
    proposed: Approvals | None = None
    """The approvals that would apply once the change is merged, or None if they are the same."""
    taken: bool = False
    """Whether the base policy accepts the change's own approvals, regardless of author."""
    before: str = ""
    """The base's approvals file, or empty."""
    files: tuple[StandardFile, ...] = ()
    problems: tuple[Problem, ...] = ()
    unreadable: tuple[InputError, ...] = ()
    """Errors for base approvals that could not be applied."""


def approvals_on_disk(disk: StandardsOnDisk, now: datetime) -> JudgedApprovals:
    """Evaluate the working tree's approvals. All apply unless the policy requires signatures."""
    evaluated, verdict = judged(disk.approvals, disk.signature, disk.policy, now)
    problems: list[Problem] = []
    if verdict is not None:
        from lockwarden.core.approvals.signature_problems import signature_problems

        problems += signature_problems(verdict, disk.approvals, disk.policy)
    effective, unsigned = as_wanted(evaluated, disk.policy)
    return JudgedApprovals(counting=effective, files=file_on_disk(disk, verdict), problems=(*problems, *unsigned))


def as_wanted(approvals: Approvals, policy: Policy) -> tuple[Approvals, list[Problem]]:
    """Drop unsigned approvals, with a warning, if any policy requires signatures."""
    if not any(member.approvals_signed for member in policy.each):
        return approvals, []
    signed = tuple(record for record in approvals.records if record.signature is not None)
    ignored = len(approvals.records) - len(signed)
    problems: list[Problem] = []
    if ignored:
        from lockwarden.core.approvals.signature_problems import unsigned_warning

        problems.append(unsigned_warning(approvals, ignored, policy))
    return replace(approvals, records=signed), problems


def judged(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> tuple[Approvals, DocumentVerdict | None]:
    """Evaluate the signature if there is one, importing the verification code lazily."""
    if signature is None:
        return approvals, None
    from lockwarden.core.approvals.signed_approvals import judge_signature

    return judge_signature(approvals, signature, policy, now)


def file_on_disk(disk: StandardsOnDisk, verdict: DocumentVerdict | None) -> tuple[StandardFile, ...]:
    """Return the report entry for the working tree's approvals file, if it exists."""
    approvals = disk.approvals
    if not approvals.path:
        return ()
    return (StandardFile(path=approvals.path, digest=sha256_of(approvals.data), signature=verdict),)
