"""Describe an evidence bundle: its age, its signer and what was re-verified."""

from typing import Self

from msgspec import Struct

from lockwarden.core.authentication.evidence.recorded import RecordedEvidence
from lockwarden.core.reports.model.json_values import Time, encode_time

_DIGITS = 12
_PROVEN = (
    "GPG signatures were re-verified. Package hashes and server responses come from the evidence bundle and "
    "were not checked again"
)
_UNPROVEN = (
    "The evidence bundle is not trusted, so it confirms only hashes that a publisher signed with a key "
    "pinned in your policy"
)


def describe_evidence(recorded: RecordedEvidence) -> str:
    """Describe the bundle. The result contains unescaped names and versions."""
    signer = f"signed by {recorded.signer}, {recorded.fingerprint}" if recorded.vouched else recorded.doubt
    queried = (
        f"Queried only {' and '.join(recorded.live_sources)}" if recorded.live_sources else "No source was queried"
    )
    return (
        f"recorded on {recorded.when}, by lockwarden {recorded.tool}, sha256 {recorded.digest[:_DIGITS]}, "
        f"{signer}. {queried}. {_describe_proof(recorded)}"
    )


def _describe_proof(recorded: RecordedEvidence) -> str:
    if recorded.is_too_old:
        return "The evidence bundle is too old, so no provider can pass"
    if recorded.vouched:
        return _PROVEN
    return _UNPROVEN


class EvidenceJson(Struct, frozen=True, kw_only=True):
    """The evidence bundle used instead of querying the sources."""

    sha256: str
    """The digest of the bundle file."""
    made: Time
    """When the bundle was created, according to the bundle itself."""
    age_seconds: int
    """The bundle's age. Negative if its creation time is in the future."""
    tool: str
    """The Lockwarden version that created the bundle, according to the bundle itself."""
    vouched: bool
    """Whether an allowed signer signed the bundle.

    If not, only valid signatures by keys pinned in the policy are accepted.
    """
    signer: str
    """The signer's name in the allowed signers file. Empty if no allowed signer signed the bundle."""
    fingerprint: str
    """The fingerprint of the SSH signing key. Empty if the bundle is unsigned."""
    doubt: str
    """Why the bundle is not trusted. Empty if it is."""
    live_sources: list[str]
    """IDs of the sources that were queried and checked against the bundle."""

    @classmethod
    def from_evidence(cls, recorded: RecordedEvidence) -> Self:
        return cls(
            sha256=recorded.digest,
            made=encode_time(recorded.made),
            age_seconds=int(recorded.age.total_seconds()),
            tool=recorded.tool,
            vouched=recorded.vouched,
            signer=recorded.signer,
            fingerprint=recorded.fingerprint,
            doubt=recorded.doubt,
            live_sources=list(recorded.live_sources),
        )
