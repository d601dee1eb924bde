"""Value types for signature schemes. See `lockwarden.core.authentication.keys.signing_keys` for GPG results."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.values.text.labels import LabelledEnum


class SignatureScheme(StrEnum):
    """A signature format, which determines how the signer is identified."""

    GPG = "gpg"
    COSIGN_KEY = "cosign-key"
    SIGSTORE = "sigstore"
    NOTATION = "notation"
    SSHSIG = "sshsig"
    MINISIGN = "minisign"
    SIGNIFY = "signify"


MINISIGN_SCHEMES: Final = frozenset({SignatureScheme.MINISIGN, SignatureScheme.SIGNIFY})
"""Schemes without key fingerprints, for which a policy lists the full public key."""
DOCUMENT_SCHEMES: Final = MINISIGN_SCHEMES | {SignatureScheme.SSHSIG}
"""Schemes that can sign approvals. They do not need a separate key file."""
KEY_SCHEMES: Final = DOCUMENT_SCHEMES | {SignatureScheme.COSIGN_KEY}
"""Non-GPG schemes whose keys can be pinned in a policy."""
SUPPORTED_SCHEMES: Final = KEY_SCHEMES | {SignatureScheme.GPG, SignatureScheme.SIGSTORE}
"""Schemes whose signatures a policy can require."""


class SignedKind(StrEnum):
    SHA256SUMS = "sha256sums"
    OCI_INDEX = "oci-index"
    OCI_MANIFEST = "oci-manifest"
    PACKAGE = "package"
    STATEMENT = "statement"
    APPROVALS = "approvals"


class EvidenceState(LabelledEnum):
    """The result of verifying a non-GPG signature."""

    GOOD = "good", "good"
    NO_KNOWN_KEY = "no known key", "unknown key"
    """The signature does not verify with any key in the policy."""
    BAD = "bad signature", "bad signature"
    """The signature does not verify with the key it claims to be from."""
    MALFORMED = "malformed", "malformed"
    UNSUPPORTED = "unsupported", "unsupported"
    SOMETHING_ELSE = "of something else", "for different content"
    """The signature is valid, but does not cover the document it is attached to."""
    KEY_EXPIRED = "key expired", "key expired"
    KEY_NOT_YET_VALID = "key not yet valid", "key not yet valid"
    KEY_REVOKED = "key revoked", "key revoked"
    CERTIFICATE_NOT_VALID = "certificate not valid at signing", "certificate not valid at signing time"
    IDENTITY_MISMATCH = "identity mismatch", "identity mismatch"
    LOG_PROOF_MISSING = "log proof missing", "transparency log proof missing"
    LOG_UNKNOWN = "log unknown", "unknown transparency log"


class LogState(LabelledEnum):
    """Whether a signature's inclusion in a transparency log was verified."""

    VERIFIED = "verified", "verified"
    NONE = "none", "none"
    NOT_CHECKED = "not checked", "not checked"
    """The signature has a log entry that was not verified."""


class Signer(Struct, frozen=True, kw_only=True, order=True):
    """A signing key or a certified identity. The policy decides whether it is trusted."""

    scheme: SignatureScheme
    fingerprint: str = ""
    """The key fingerprint in the scheme's native format: `sha256:HEX` or `SHA256:BASE64`."""
    issuer: str = ""
    subject: str = ""
    """The certified email address or workflow URL."""
    source_repository: str = ""
    source_ref: str = ""

    @property
    def name(self) -> str:
        """The full name, which uniquely identifies the signer in JSON reports."""
        return self._format(f"by {self.issuer}")

    @property
    def label(self) -> str:
        """The full name for use in a sentence."""
        return self._format(f"(issuer {self.issuer})")

    def _format(self, issuer: str) -> str:
        if self.fingerprint:
            return self.fingerprint
        if not self.subject:
            return ""
        built = f", built from {self.source_repository}" if self.source_repository else ""
        ref = f" at {self.source_ref}" if self.source_ref else ""
        return f"{self.subject} {issuer}{built}{ref}"

    @property
    def short(self) -> str:
        """An abbreviation of up to 16 characters, which is not unique."""
        prefix = self.scheme.partition("-")[0]
        value = self.fingerprint.rpartition(":")[2] or self.subject.rpartition("/")[2]
        return f"{prefix} {value}"[:16]


class SignedDocument(Struct, frozen=True, kw_only=True):
    kind: SignedKind
    digest: str
    """In the format `sha256:HEX`."""
    name: str = ""
    """The display name."""
