"""Determine whether a release is signed."""

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.trust.policy.pins import has_checksum_documents
from lockwarden.core.values.text.labels import LabelledEnum


class Signing(LabelledEnum):
    """Whether the origin registry has an accepted signature for a release."""

    SIGNED = "signed", "signed"
    UNSIGNED = "unsigned", "unsigned"
    """The origin's checksums were read and have no accepted signature."""
    UNKNOWN = "not known", "unknown"
    """The origin was not queried, was unavailable or served no checksums."""


def get_signing_status(audit: Audit) -> Signing:
    """Return the signing status. Missing information gives UNKNOWN, never UNSIGNED."""
    if any(disposition.signed_by_fingerprints for disposition in audit.dispositions.values()):
        return Signing.SIGNED
    origin = audit.origin
    if origin is None or origin.outcome is not Outcome.ANSWERED or not has_checksum_documents(origin):
        return Signing.UNKNOWN
    return Signing.UNSIGNED
