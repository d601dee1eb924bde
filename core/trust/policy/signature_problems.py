"""Problems reported for non-GPG signatures.

Anyone with push access can attach a signature. An invalid one is therefore only a note if a trusted signer also signed
the document, or if the policy lists no signer for the provider.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature, describe_other_signature
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult, format_source
from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

_CODES: Final[Mapping[EvidenceState, tuple[ProblemCode, Severity]]] = {
    EvidenceState.NO_KNOWN_KEY: (ProblemCode.OTHER_SIGNATURE_UNKNOWN, Severity.NOTE),
    EvidenceState.IDENTITY_MISMATCH: (ProblemCode.OTHER_SIGNATURE_IDENTITY, Severity.NOTE),
    EvidenceState.BAD: (ProblemCode.OTHER_SIGNATURE_BAD, Severity.ERROR),
    EvidenceState.MALFORMED: (ProblemCode.OTHER_SIGNATURE_MALFORMED, Severity.ERROR),
    EvidenceState.SOMETHING_ELSE: (ProblemCode.OTHER_SIGNATURE_OF_SOMETHING_ELSE, Severity.ERROR),
    EvidenceState.KEY_EXPIRED: (ProblemCode.OTHER_SIGNATURE_KEY_NOT_VALID, Severity.ERROR),
    EvidenceState.KEY_NOT_YET_VALID: (ProblemCode.OTHER_SIGNATURE_KEY_NOT_VALID, Severity.ERROR),
    EvidenceState.KEY_REVOKED: (ProblemCode.OTHER_SIGNATURE_KEY_NOT_VALID, Severity.ERROR),
    EvidenceState.CERTIFICATE_NOT_VALID: (ProblemCode.OTHER_SIGNATURE_CERTIFICATE, Severity.ERROR),
    EvidenceState.UNSUPPORTED: (ProblemCode.OTHER_SIGNATURE_UNSUPPORTED, Severity.WARNING),
    EvidenceState.LOG_PROOF_MISSING: (ProblemCode.OTHER_SIGNATURE_LOG, Severity.WARNING),
    EvidenceState.LOG_UNKNOWN: (ProblemCode.OTHER_SIGNATURE_LOG, Severity.WARNING),
}
_HINTS: Final[Mapping[ProblemCode, str]] = {
    ProblemCode.OTHER_SIGNATURE_UNKNOWN: (
        "to trust this key, get it from its owner (not from the registry) and add it to the policy"
    ),
    ProblemCode.OTHER_SIGNATURE_UNSUPPORTED: "ask the signer for a signature in a supported format",
    ProblemCode.OTHER_SIGNATURE_IDENTITY: (
        "compare the signer's issuer, subject, repository and ref with the policy's `signing_identity` block"
    ),
    ProblemCode.OTHER_SIGNATURE_LOG: (
        "ask the signer for a Sigstore bundle with a transparency log proof, or update the policy's `trusted_root` file"
    ),
}
_DEFAULT_HINT: Final = "ask the signer to confirm this signature, through a channel other than the registry"


def report_other_signatures(audit: Audit, *, ruled: bool) -> Iterator[Problem]:
    """Yield problems for an evaluated audit. `ruled` is whether the policy lists signers for the provider."""
    for result in audit.source_answers:
        signed = {signature.document.digest for signature in result.other_signatures if signature.counts}
        for signature in result.other_signatures:
            yield from _report_signature(result, signature, enforced=ruled and signature.document.digest not in signed)
        for gap in result.signature_gaps:
            yield Problem(
                code=ProblemCode.SIGNATURES_UNASKED,
                severity=Severity.WARNING if ruled and not signed else Severity.NOTE,
                message="could not finish looking for signatures (such as cosign's) on "
                f"{format_source(result.source.id)}: {gap}",
                hint="run the check again when the registry is reachable, to find out whether the package is signed",
                source=result.source.id,
            )


def _report_signature(result: SourceResult, signature: SeenSignature, *, enforced: bool) -> Iterator[Problem]:
    if signature.state is EvidenceState.GOOD:
        return
    code, severity = _CODES[signature.state]
    yield Problem(
        code=code,
        severity=severity if enforced else Severity.NOTE,
        message=f"{format_source(result.source.id)}: {describe_other_signature(signature)}",
        hint=_HINTS.get(code, _DEFAULT_HINT),
        source=result.source.id,
    )
