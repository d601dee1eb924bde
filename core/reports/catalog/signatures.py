"""Problem descriptions for GPG signatures from origin registries."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

SIGNATURES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.SIGNING_SKIPPED: ProblemDescription(
        "signature check skipped",
        "The registry has no signing key for the provider, so OpenTofu accepts its checksums without a signature.",
        "Get the key from the publisher, and run `lockwarden pin PROVIDER FINGERPRINT --public-key FILE`. Or compare "
        "the hashes with those from a registry that has the publisher's signing key. To reject unsigned "
        "releases, set `OPENTOFU_ENFORCE_GPG_VALIDATION=true`.",
    ),
    ProblemCode.SIGNING_KEY_MISSING: ProblemDescription(
        "signing key missing",
        "The registry has no signing key for the provider, so `init` rejects it.",
        "Ask the registry administrator to add the publisher's public key.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SIGNATURE_BAD: ProblemDescription(
        "bad signature",
        "The signature on SHA256SUMS failed verification. The file may have been modified or may belong to another "
        "version. A signature that uses an unsupported feature also fails.",
        "Ask the publisher why the signature fails verification, and do not use the release until you know the cause.",
        severity=Severity.ERROR,
        severity_note="This error becomes a warning if another of the registry's keys verifies the release.",
    ),
    ProblemCode.SIGNING_KEY_REVOKED: ProblemDescription(
        "signing key revoked",
        "SHA256SUMS is signed by a revoked key.",
        "Ask the publisher for a release signed with their current key.",
        severity=Severity.ERROR,
        severity_note="This error becomes a warning if another of the registry's keys verifies the release.",
    ),
    ProblemCode.SIGNING_KEY_EXPIRED: ProblemDescription(
        "signing key expired",
        "The release's GPG signing key or signature has expired. If the publisher renewed the key, the registry "
        "may still serve the old copy.",
        "Set `public_key` in the policy's `signing_key` block to the renewed key, or ask the publisher to upload the "
        "renewed key to the registry.",
        severity_note="If no unexpired key signed the release, this warning becomes an error with `unexpired_keys "
        "= true` in the policy, or `OPENTOFU_ENFORCE_GPG_EXPIRATION=true` with OpenTofu.",
    ),
    ProblemCode.UNOFFICIAL_KEY: ProblemDescription(
        "not the official key",
        "HashiCorp or OpenTofu builds this provider, but the release is signed by a key other than their official "
        "one. The key's user ID proves nothing.",
        "Look for the key's fingerprint on the publisher's website. If it is there, or if your own proxy signs with "
        "this key, run `lockwarden pin PROVIDER FINGERPRINT`.",
    ),
    ProblemCode.SIGNED_OUTSIDE_VALIDITY: ProblemDescription(
        "invalid signature date",
        "The release's signing key or signature is dated in the future, or the signature is older than the key.",
        "Check this machine's clock. If it is correct, ask the publisher to sign the release again.",
        severity=Severity.ERROR,
        severity_note="This error becomes a warning if another of the registry's keys verifies the release.",
    ),
    ProblemCode.SIGNATURE_UNDECODABLE: ProblemDescription(
        "malformed GPG signature",
        "The GPG signature on SHA256SUMS is malformed, so it cannot be verified.",
        "Ask the publisher for a binary detached signature (`gpg --detach-sign` without `--armor`).",
        severity=Severity.ERROR,
        severity_note="This error becomes a warning if another of the registry's keys verifies the release.",
    ),
    ProblemCode.SIGNING_KEY_UNDECODABLE: ProblemDescription(
        "malformed signing key",
        "One of the signing keys that the registry lists is malformed. `init` fails unless an earlier key in the "
        "list verifies the signature.",
        "Ask the registry administrator to replace the malformed signing key.",
        severity_note="This warning becomes an error if the malformed key would make `init` fail.",
    ),
    ProblemCode.SIGNATURE_UNKNOWN_ISSUER: ProblemDescription(
        "signed by an unknown key",
        "SHA256SUMS is signed by a key that the registry does not list. The key was rotated, or someone "
        "else made the release.",
        "Ask the publisher whether the signing key is theirs. If it is, they must add it to the registry.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SIGNATURE_WEAK_DIGEST: ProblemDescription(
        "weak signature",
        "The signature on SHA256SUMS uses a weak hash algorithm, so it could be forged.",
        "Ask the publisher to sign with SHA-256 or stronger.",
    ),
    ProblemCode.CLIENT_REFUSES_SIGNATURE: ProblemDescription(
        "signature rejected by init",
        "The registry lists several signing keys. One verifies the release's signature, but another causes "
        "an error in `init`, so the provider cannot be installed.",
        "Ask the registry administrator to remove the signing key that makes `init` fail.",
    ),
    ProblemCode.SIGNATURE_NOT_CHECKED: ProblemDescription(
        "signature not checked",
        "The signature on SHA256SUMS could not be checked on this machine, for example because `gpg` is not installed.",
        "Install GnuPG and make sure that `gpg --version` works, then run the check again.",
    ),
    ProblemCode.GPG_TIME_SPENT: ProblemDescription(
        "gpg timed out",
        "`gpg` reached the time limit for this release, so some keys and signatures were not checked.",
        "Ask the registry administrator why the release has so many keys or signatures.",
    ),
}
