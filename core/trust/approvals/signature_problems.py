"""Problems reported for the signature on the approvals file."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, Approvals, DocumentVerdict
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.problem import Problem

SIGN_COMMAND: Final[str] = Hint("`lockwarden approve-sign`", Action.SIGN_APPROVALS)
_MAX_LISTED_LINES: Final = 3


def report_approval_signature(verdict: DocumentVerdict, approvals: Approvals, policy: Policy) -> Iterator[Problem]:
    """Yield the reason a signature was rejected, and any ignored allowed signers lines that may explain it."""
    path = approvals.path or APPROVALS_FILE
    if verdict.replayed:
        yield Problem(
            code=ProblemCode.APPROVALS_REPLAYED,
            severity=Severity.ERROR,
            message=f"the signature on {path} is not accepted: {verdict.replayed}",
            hint="merge the base branch, review the approvals, then sign them again with " + SIGN_COMMAND,
        )
    elif verdict.age_unknown:
        yield Problem(
            code=ProblemCode.APPROVALS_AGE_UNKNOWN,
            severity=Severity.WARNING,
            message=f"the signature on {path} is not accepted: {verdict.age_unknown}",
            hint="run `git fetch --unshallow`. In CI, check out the full history",
        )
    elif not verdict.is_accepted:
        yield _report_rejection(verdict, path)
    if not verdict.is_accepted:
        yield from _report_ignored_lines(policy)


def _report_rejection(verdict: DocumentVerdict, path: str) -> Problem:
    signer_suffix = f" (signer: {verdict.signer_label})" if verdict.signer_label else ""
    code, severity, summary, hint = _describe_rejection(verdict, path)
    return Problem(code=code, severity=severity, message=f"{summary}{signer_suffix}: {verdict.detail}", hint=hint)


def _describe_rejection(verdict: DocumentVerdict, path: str) -> tuple[ProblemCode, Severity, str, str]:
    match verdict.state:
        case EvidenceState.BAD:
            hint = "have a trusted signer review the approvals file and sign it again with " + SIGN_COMMAND
            return ProblemCode.APPROVALS_SIGNATURE_BAD, Severity.ERROR, f"bad signature on {path}", hint
        case EvidenceState.UNSUPPORTED:
            code = ProblemCode.APPROVALS_SIGNATURE_UNSUPPORTED
            hint = "sign the approvals file with a supported key, such as an Ed25519 SSH key"
            return code, Severity.WARNING, f"cannot verify the signature on {path}", hint
        case EvidenceState.NO_KNOWN_KEY:
            code = ProblemCode.APPROVALS_SIGNER_UNKNOWN
            hint = "if you trust this key, add it to the policy and merge that change first"
            return code, Severity.NOTE, f"an unknown key signed {path}", hint
        case EvidenceState.KEY_REVOKED:
            code = ProblemCode.APPROVALS_SIGNER_NOT_VALID
            hint = "sign the approvals file with a trusted key that is not revoked"
            return code, Severity.ERROR, f"a revoked key signed {path}", hint
        case EvidenceState.KEY_EXPIRED | EvidenceState.KEY_NOT_YET_VALID:
            code = ProblemCode.APPROVALS_SIGNER_NOT_VALID
            hint = "sign the approvals file with a trusted key that is valid today"
            return code, Severity.WARNING, f"a key that is expired or not yet valid signed {path}", hint
        case _:
            code = ProblemCode.APPROVALS_SIGNATURE_UNUSABLE
            hint = "sign the approvals again with " + SIGN_COMMAND
            return code, Severity.ERROR, f"unusable signature on {path}", hint


def _report_ignored_lines(policy: Policy) -> Iterator[Problem]:
    for layer in policy.layers:
        ignored = layer.allowed_signers.ignored
        if not ignored:
            continue
        details = "; ".join(f"line {line.line}: {line.reason}" for line in ignored[:_MAX_LISTED_LINES])
        more = f"; and {len(ignored) - _MAX_LISTED_LINES} more" if len(ignored) > _MAX_LISTED_LINES else ""
        yield Problem(
            code=ProblemCode.ALLOWED_SIGNERS_VOID,
            severity=Severity.NOTE,
            message=f"ignored lines in {layer.allowed_signers.path}: {details}{more}",
            hint="correct or remove these lines of the allowed signers file",
        )


def report_signed_approvals(verdict: DocumentVerdict, approvals: Approvals, base: str) -> Problem:
    """Report that the change's own approvals apply because a trusted key signed them."""
    return Problem(
        code=ProblemCode.APPROVALS_SIGNED,
        severity=Severity.NOTE,
        message=f"the approvals in this change already apply, because the policy at {base} trusts the signer. "
        f"{approvals.path} (`serial = {verdict.serial}`) is signed by {verdict.signer_label}",
        hint="review the approved hashes before you merge this change",
    )


def report_revoked_approvals(verdict: DocumentVerdict, base: str) -> Problem:
    """Only warn, so that the change that repairs the base can pass."""
    return Problem(
        code=ProblemCode.APPROVALS_SIGNER_NOT_VALID,
        severity=Severity.WARNING,
        message=f"a revoked key signed {APPROVALS_FILE} at {base} (signer: {verdict.signer_label}). Its approvals "
        "apply only to the hashes that this root already locked there",
        hint="have a trusted signer review every approval, and sign the file again with " + SIGN_COMMAND,
    )


def report_unsigned_approvals(approvals: Approvals, ignored: int, policy: Policy) -> Problem:
    """Report approvals that are ignored because the policy requires a signature."""
    requiring = [layer.path for layer in policy.layers if layer.approvals_signed]
    requiring += (f"`revoked` in {layer.path}" for layer in policy.layers if layer.revoked_signers)
    rule = next(iter(requiring), policy.path)
    records = "1 approval" if ignored == 1 else f"{ignored} approvals"
    return Problem(
        code=ProblemCode.APPROVALS_NOT_SIGNED,
        severity=Severity.WARNING,
        message=f"ignored {records} in {approvals.path}: {rule} requires a signature from a trusted key",
        hint="have a trusted signer sign the approvals file with " + SIGN_COMMAND,
    )
