"""Problem descriptions for non-GPG signatures."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

_SEVERITY_NOTE: Final = (
    "A note if the policy lists no signer for the provider, or if a listed signer also signed the document."
)
_CONTACT_SIGNER: Final = "Contact the signer through a channel other than the registry, and ask for a new signature."

OTHER_SIGNATURES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.SIGNATURES_UNASKED: ProblemDescription(
        "signature lookup failed",
        "A signature lookup failed or returned invalid data. This does not mean that the release is unsigned.",
        "Run the check again when the registry is available.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_UNKNOWN: ProblemDescription(
        "signer not in policy",
        "The signature does not match any key in the policy and was ignored.",
        "To trust the key, get it from its owner through a channel other than the registry, and add it to the policy.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_BAD: ProblemDescription(
        "bad non-GPG signature",
        "Signature verification failed. The content does not match what the key signed.",
        "Do not use the release until the publisher has explained the mismatch.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_MALFORMED: ProblemDescription(
        "malformed signature",
        "The signature, its bundle or its payload cannot be parsed.",
        _CONTACT_SIGNER,
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_UNSUPPORTED: ProblemDescription(
        "unsupported signature",
        "Lockwarden cannot verify this type of signature.",
        "Install the dependency given in the message, or ask the publisher for a supported signature.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_OF_SOMETHING_ELSE: ProblemDescription(
        "signature for different content",
        "The signature is valid but signs something other than the OCI index or package being checked.",
        _CONTACT_SIGNER,
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_KEY_NOT_VALID: ProblemDescription(
        "key not valid",
        "The signing key is expired, revoked or not yet valid.",
        "Ask the publisher to sign with a current key, and add that key to the policy.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_CERTIFICATE: ProblemDescription(
        "certificate not valid at signing",
        "No verified timestamp shows that the signature was made while its certificate was valid.",
        _CONTACT_SIGNER,
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_IDENTITY: ProblemDescription(
        "identity not in policy",
        "The signature is valid, but the policy does not list its identity for this provider.",
        "Compare the signature's issuer and subject with those in the policy.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_LOG: ProblemDescription(
        "no transparency log proof",
        "The signature has no proof of inclusion in a trusted transparency log, so its signing time is unverified.",
        "Ask the publisher for an inclusion proof, or update the trusted root.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
}
