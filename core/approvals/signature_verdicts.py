"""Result type for the signature check in `signed_approvals`."""

from msgspec import Struct

from lockwarden.core.values.signature_schemes import EvidenceState, SignatureScheme


class DocumentVerdict(Struct, frozen=True, kw_only=True):
    """The result of verifying the signature on an approvals file."""

    state: EvidenceState
    scheme: SignatureScheme | None = None
    """None if the signature could not be parsed."""
    signer: str = ""
    """The fingerprint or full public key, or the key ID of an unknown key. May be empty."""
    owner: str = ""
    """The key's owner according to the policy or allowed signers file."""
    detail: str = ""
    """Short reason for the state. Empty for a good signature."""
    serial: int = 0
    replayed: str = ""
    """Why the file is considered a replay of an older version. If set, even a good signature is rejected."""
    age_unknown: str = ""
    """Why a replay cannot be ruled out. Treated like a replay."""

    @property
    def is_accepted(self) -> bool:
        """Whether the signature is good, every applicable policy trusts the key, and a replay is ruled out."""
        return self.state is EvidenceState.GOOD and not self.replayed and not self.age_unknown

    @property
    def signer_label(self) -> str:
        """The signer's display name, or an empty string if unknown."""
        return f"{self.owner} ({self.signer})" if self.owner else self.signer
