"""Check the signature on a repository's approvals against the organisation's policy and the repository's own."""

from datetime import datetime

from msgspec import Struct

from lockwarden.core.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.approvals.signature_problems import report_approval_signature
from lockwarden.core.approvals.signed_approvals import verify_approvals_signature
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import Policy
from lockwarden.core.values.signature_schemes import EvidenceState


class CheckedSignature(Struct, frozen=True, kw_only=True):
    approvals: Approvals
    """A record is marked as signed only if every policy trusts the key."""
    verdict: DocumentVerdict | None = None
    """None without a signature."""
    problems: tuple[Problem, ...] = ()


def check_committed_signature(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> CheckedSignature:
    """Report what `check` would report under each policy. `now` is used to check key expiry."""
    if not approvals.path:
        return CheckedSignature(approvals=approvals)
    marked, common_verdict = verify_approvals_signature(approvals, signature, policy, now)

    # The common verdict is the first rejection, so a policy that lacks the key could hide one that revokes it.
    verdicts = []
    for layer in policy.layers:
        _, verdict = verify_approvals_signature(approvals, signature, layer, now)
        if verdict is not None:
            verdicts.append((layer, verdict))

    # An organisation's policy rarely lists a repository's approvers. The key is unknown only if no policy has it,
    # and then the repository's own policy, which is the last, is the one to edit.
    knowing = [(layer, verdict) for layer, verdict in verdicts if verdict.state is not EvidenceState.NO_KNOWN_KEY]
    reported = knowing or verdicts[-1:]
    problems = (
        problem for layer, verdict in reported for problem in report_approval_signature(verdict, approvals, layer)
    )
    rejections = (verdict for _, verdict in knowing if not verdict.is_accepted)
    return CheckedSignature(
        approvals=marked, verdict=next(rejections, common_verdict), problems=tuple(dict.fromkeys(problems))
    )
