"""Problem descriptions for non-GPG signatures."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

_SEVERITY_NOTE: Final = (
    "The severity drops to a note if the policy names no cosign or Sigstore signer for the provider, or if "
    "a trusted signer also signed the same content."
)

OTHER_SIGNATURES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.SIGNATURES_UNASKED: ProblemDescription(
        "signature lookup failed",
        "Lockwarden could not finish looking for cosign or Sigstore signatures in the registry. This does not "
        "mean that the release is unsigned.",
        "Run the check again when the registry is available.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_UNKNOWN: ProblemDescription(
        "signer not in policy",
        "A cosign or Sigstore signature was ignored because the policy does not list its signer.",
        "To trust the signer, get their public key from them directly, not from the registry. Then add a "
        "`signing_key` block for it to the policy.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_BAD: ProblemDescription(
        "bad non-GPG signature",
        "A cosign or Sigstore signature failed verification. The release or its signature may have been altered.",
        "Ask the publisher why the signature fails verification, and do not use the release until you know the cause.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_MALFORMED: ProblemDescription(
        "malformed signature",
        "A cosign or Sigstore signature is malformed, so Lockwarden cannot verify it.",
        "Ask the publisher to sign the release again and replace the malformed signature.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_UNSUPPORTED: ProblemDescription(
        "unsupported signature",
        "Lockwarden cannot verify a cosign or Sigstore signature because its format is unsupported or an optional "
        "dependency is missing.",
        "To verify keyless signatures, install Lockwarden with the `sigstore` extra. If the signature is still "
        "unsupported, ask the publisher to sign with a cosign key.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_OF_SOMETHING_ELSE: ProblemDescription(
        "signature for different content",
        "A cosign or Sigstore signature is valid, but it was made for something other than the release being checked.",
        "Contact the publisher directly, not through the registry. Ask them to confirm that the release is theirs "
        "and to sign it.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_KEY_NOT_VALID: ProblemDescription(
        "key not valid",
        "The release has a cosign signature from a key that is expired, revoked or not yet valid.",
        "Ask the publisher to sign with a current key, and add that key to the policy.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_CERTIFICATE: ProblemDescription(
        "certificate not valid at signing",
        "A Sigstore signature was rejected because no verified timestamp shows that it was made while the "
        "signer's certificate was valid.",
        "Ask the publisher to sign the release again and to include a trusted timestamp with the signature.",
        severity=Severity.ERROR,
        severity_note=_SEVERITY_NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_IDENTITY: ProblemDescription(
        "identity not in policy",
        "A Sigstore signature is valid, but it was ignored because the policy does not trust its signer for this "
        "provider.",
        "If you trust the signer, make sure that `issuer` and `subject` in the policy's `signing_identity` block "
        "match the signature exactly.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OTHER_SIGNATURE_LOG: ProblemDescription(
        "no transparency log proof",
        "Lockwarden cannot verify when a Sigstore signature was made, because there is no proof that a trusted "
        "transparency log recorded it.",
        "Ask the publisher for a Sigstore bundle that includes a transparency log proof. If the bundle already "
        "has one, update the `trusted_root` file named in the policy.",
        severity=Severity.WARNING,
        severity_note=_SEVERITY_NOTE,
    ),
}
