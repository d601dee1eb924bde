"""Determine which approvals apply to a lock file. See `baseline.approvals` for runs with a base revision."""

from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.files.approvals_files import LoadedApprovals

_Verdicts = list[tuple[Policy, DocumentVerdict]]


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


def evaluate_approvals(loaded: LoadedApprovals, policy: Policy, now: datetime) -> EvaluatedApprovals:
    """Evaluate approvals that are not under review. All apply unless the policy requires signatures."""
    evaluated, verdict = evaluate_optional_signature(loaded.approvals, loaded.signature, policy, now)
    problems: tuple[Problem, ...] = ()
    if verdict is not None and loaded.error is None:
        verdict, problems = _report_signature(loaded, verdict, policy, now)
    effective, unsigned = enforce_signed_approvals(evaluated, loaded, policy, now)
    return EvaluatedApprovals(effective=effective, files=loaded.describe(verdict), problems=(*problems, *unsigned))


def _report_signature(
    loaded: LoadedApprovals, common: DocumentVerdict, policy: Policy, now: datetime
) -> tuple[DocumentVerdict, tuple[Problem, ...]]:
    """Return the verdict to show, and what each policy alone would report."""
    from lockwarden.core.trust.approvals.signature_problems import report_approval_signature

    # The common verdict is a single rejection, so a policy that lacks the key could hide another one's reason.
    verdicts = _verify_for_each_layer(loaded, policy, now)

    # An organisation's policy rarely lists a repository's approvers. The key is unknown only if no policy has it,
    # and then the repository's own policy, which is the last, is the one to edit.
    knowing = _select_knowing(verdicts)
    problems: list[Problem] = []
    for layer, verdict in knowing or verdicts[-1:]:
        problems += report_approval_signature(verdict, loaded.approvals, layer)
    rejections = (verdict for _, verdict in knowing if not verdict.is_accepted)
    return next(rejections, common), tuple(dict.fromkeys(problems))


def _verify_for_each_layer(loaded: LoadedApprovals, policy: Policy, now: datetime) -> _Verdicts:
    verdicts = []
    for layer in policy.layers:
        _, verdict = evaluate_optional_signature(loaded.approvals, loaded.signature, layer, now)
        if verdict is not None:
            verdicts.append((layer, verdict))
    return verdicts


def _select_knowing(verdicts: _Verdicts) -> _Verdicts:
    return [(layer, verdict) for layer, verdict in verdicts if verdict.state is not EvidenceState.NO_KNOWN_KEY]


def enforce_signed_approvals(
    approvals: Approvals, loaded: LoadedApprovals, policy: Policy, now: datetime
) -> tuple[Approvals, list[Problem]]:
    """Drop unsigned approvals, with a warning, if any policy requires signatures. `approvals` have been evaluated."""
    if not any(layer.approvals_signed for layer in policy.layers):
        # Without a signature, nothing would show that a revoked key made the approvals.
        if not any(layer.revoked_signers for layer in policy.layers):
            return approvals, []
        # A revocation names no approvers, so only the policies that know the key have to trust it.
        verdicts = _select_knowing(_verify_for_each_layer(loaded, policy, now))
        if any(verdict.is_revoked for _, verdict in verdicts):
            return approvals, []  # That is an error of its own. With a base, the hashes in use stay approved.
        knowing = combine_policies(layer for layer, _ in verdicts)
        approvals, _ = evaluate_optional_signature(loaded.approvals, loaded.signature, knowing, now)
    signed = tuple(record for record in approvals.records if record.signature is not None)
    ignored = len(approvals.records) - len(signed)
    if not ignored:
        return approvals, []  # With a copy, each root would build its own index of the records.
    from lockwarden.core.trust.approvals.signature_problems import report_unsigned_approvals

    return replace(approvals, records=signed), [report_unsigned_approvals(approvals, ignored, policy)]


def evaluate_optional_signature(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> tuple[Approvals, DocumentVerdict | None]:
    """Evaluate the signature if there is one, importing the verification code lazily."""
    if signature is None:
        return approvals, None
    from lockwarden.core.trust.approvals.signed_approvals import verify_approvals_signature

    return verify_approvals_signature(approvals, signature, policy, now)
