"""Problem descriptions for GPG signatures from origin registries."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

SIGNATURES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.SIGNING_SKIPPED: ProblemDescription(
        "signature check skipped",
        "The registry has no signing key for the provider, so OpenTofu accepts its checksums without a signature.",
        "Compare with a registry that has the publisher's key. Set `OPENTOFU_ENFORCE_GPG_VALIDATION=true` "
        "to reject unsigned releases.",
    ),
    ProblemCode.SIGNING_KEY_MISSING: ProblemDescription(
        "signing key missing",
        "The registry has no signing key for the provider, so `init` rejects it.",
        "Ask the registry operator to add the publisher's public key.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SIGNATURE_BAD: ProblemDescription(
        "bad signature",
        "The signature on SHA256SUMS failed verification. The file may have been modified or may belong to another "
        "version. A signature that uses an unsupported feature also fails.",
        "Do not use the release until the publisher has explained the failure.",
        severity=Severity.ERROR,
        severity_note="Lowered to a warning if another key's signature is accepted.",
    ),
    ProblemCode.SIGNING_KEY_REVOKED: ProblemDescription(
        "signing key revoked",
        "SHA256SUMS is signed by a revoked key.",
        "Ask the publisher for a release signed with their current key.",
        severity=Severity.ERROR,
        severity_note="Lowered to a warning if another key's signature is accepted.",
    ),
    ProblemCode.SIGNING_KEY_EXPIRED: ProblemDescription(
        "signing key expired",
        "The key or the signature has expired. The registry may serve an outdated copy of the key.",
        "Set `public_key` in the policy's `signing_key` block to the renewed key, or ask the publisher to upload the "
        "renewed key to the registry.",
        severity_note="An error with `unexpired_keys` or "
        "`OPENTOFU_ENFORCE_GPG_EXPIRATION`, unless another key is valid.",
    ),
    ProblemCode.SIGNED_OUTSIDE_VALIDITY: ProblemDescription(
        "invalid signature date",
        "The key or the signature is dated in the future, or the signature predates its key.",
        "Check this machine's clock. If it is correct, ask the publisher to sign the release again.",
        severity=Severity.ERROR,
        severity_note="Lowered to a warning if another key's signature is accepted.",
    ),
    ProblemCode.SIGNATURE_UNDECODABLE: ProblemDescription(
        "malformed GPG signature",
        "The signature cannot be decoded.",
        "Ask the publisher for a binary detached signature (`gpg --detach-sign` without `--armor`).",
        severity=Severity.ERROR,
        severity_note="Lowered to a warning if another key's signature is accepted.",
    ),
    ProblemCode.SIGNING_KEY_UNDECODABLE: ProblemDescription(
        "malformed signing key",
        "A signing key from the registry cannot be decoded. `init` fails unless a key listed before it verifies the "
        "signature.",
        "Ask the registry operator to replace the key.",
        severity_note="An error if `init` would fail.",
    ),
    ProblemCode.SIGNATURE_UNKNOWN_ISSUER: ProblemDescription(
        "signed by an unknown key",
        "SHA256SUMS is signed by a key that the registry does not list. The key was rotated, or someone "
        "else made the release.",
        "Ask the publisher to confirm the fingerprint.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SIGNATURE_WEAK_DIGEST: ProblemDescription(
        "weak signature",
        "The signature uses a hash algorithm that is vulnerable to forgery.",
        "Ask the publisher to sign with SHA-256 or stronger.",
    ),
    ProblemCode.CLIENT_REFUSES_SIGNATURE: ProblemDescription(
        "signature rejected by init",
        "The signature is valid, but `init` will reject the release because of another key that the registry lists.",
        "Ask the registry operator to remove the failing key.",
    ),
    ProblemCode.SIGNATURE_NOT_CHECKED: ProblemDescription(
        "signature not checked",
        "The signature could not be verified on this machine, for example because `gpg` is not installed.",
        "Install GnuPG, or fix the cause given in the message, and run the check again.",
    ),
    ProblemCode.GPG_TIME_SPENT: ProblemDescription(
        "gpg timed out",
        "`gpg` reached the time limit for this release, so some keys and signatures were not checked.",
        "Ask the registry operator why the release has so many keys or signatures.",
    ),
}
