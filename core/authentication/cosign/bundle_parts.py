"""Validates the structure of a keyless Sigstore bundle before it is verified.

The sigstore library reports failures only as text, so errors are classified here wherever possible.
"""

from typing import Any, Final

from msgspec import Struct

from lockwarden.core.authentication.cosign.strict_json import EvidenceError, decode_any_base64

MAX_PROOF_HASHES: Final = 64
"""Maximum hashes in an inclusion proof. A log with a billion entries needs 30."""
MAX_TIMESTAMPS: Final = 32
_KINDS: Final = frozenset({("hashedrekord", "0.0.1"), ("hashedrekord", "0.0.2"), ("dsse", "0.0.1")})
_MAX_UNIX_TIME: Final = 2**40
_MAX_INDEX: Final = 2**63


class BundleParts(Struct, frozen=True, kw_only=True):
    """The verification material of a bundle."""

    certificate: bytes = b""
    """The DER-encoded leaf certificate."""
    log_id: bytes = b""
    integrated_time: int | None = None
    """The Unix time in the log's inclusion promise. Untrusted until the promise is verified."""
    unsupported_reason: str = ""
    unproven_reason: str = ""
    """Why inclusion in a transparency log cannot be proven."""


def parse_bundle_parts(bundle: dict[str, Any]) -> BundleParts:
    """Extract the verification material of a bundle whose signature has been parsed. Raises EvidenceError."""
    material = bundle["verificationMaterial"]
    certificate = _read_leaf_certificate(material)
    timestamp_data = material.get("timestampVerificationData")
    timestamps = timestamp_data.get("rfc3161Timestamps") if isinstance(timestamp_data, dict) else None
    count = len(timestamps) if isinstance(timestamps, list) else 0
    if count > MAX_TIMESTAMPS:
        raise EvidenceError(f"has {count} timestamps (the limit is {MAX_TIMESTAMPS})")
    entries = material.get("tlogEntries")
    if not entries:
        return BundleParts(
            certificate=certificate,
            unproven_reason="the Sigstore bundle has no transparency log entry, which a keyless signature requires",
        )
    if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
        raise EvidenceError("has transparency log entries that are not JSON objects")
    if len(entries) > 1:
        return BundleParts(
            certificate=certificate,
            unsupported_reason="Sigstore bundles with more than one transparency log entry are not supported",
        )
    return _parse_log_entry(certificate, entries[0], count)


def _read_leaf_certificate(material: dict[str, Any]) -> bytes:
    """Return the signing certificate. The rest of a chain is untrusted and ignored."""
    leaf = material.get("certificate")
    if leaf is None:
        chain = material["x509CertificateChain"]
        certificates = chain.get("certificates") if isinstance(chain, dict) else None
        leaf = certificates[0] if isinstance(certificates, list) and certificates else None
    if not isinstance(leaf, dict):
        raise EvidenceError("has an invalid certificate")
    return decode_any_base64(leaf.get("rawBytes"), "certificate")


def _parse_log_entry(certificate: bytes, entry: dict[str, Any], timestamp_count: int) -> BundleParts:
    kind = entry.get("kindVersion")
    kind_version = (kind.get("kind"), kind.get("version")) if isinstance(kind, dict) else (None, None)
    if kind_version not in _KINDS:
        return BundleParts(
            certificate=certificate,
            unsupported_reason=f"unsupported type of transparency log entry: {kind_version[0]} {kind_version[1]}",
        )
    log = entry.get("logId")
    log_id = decode_any_base64(log.get("keyId") if isinstance(log, dict) else None, "log ID")
    _read_integer(entry, "logIndex", _MAX_INDEX)
    integrated_time = _read_integer(entry, "integratedTime", _MAX_UNIX_TIME)
    proof, promise = entry.get("inclusionProof"), entry.get("inclusionPromise")
    if not isinstance(proof, dict):
        return BundleParts(
            certificate=certificate,
            unproven_reason="the Sigstore bundle has no proof of inclusion in the transparency log",
        )
    for name in ("logIndex", "treeSize"):
        _read_integer(proof, name, _MAX_INDEX)
    hashes = proof.get("hashes")
    if isinstance(hashes, list) and len(hashes) > MAX_PROOF_HASHES:
        raise EvidenceError(f"has a transparency log proof with {len(hashes)} hashes (the limit is {MAX_PROOF_HASHES})")
    if not promise and not timestamp_count:
        return BundleParts(
            certificate=certificate,
            unproven_reason="the Sigstore bundle has no signed timestamp, so the time of signing cannot be verified",
        )
    return BundleParts(
        certificate=certificate,
        log_id=log_id,
        integrated_time=integrated_time if promise else None,
    )


def _read_integer(parent: dict[str, Any], name: str, limit: int) -> int:
    """Read an integer, which protobuf JSON encodes as a string and omits when zero."""
    value = parent.get(name, 0)
    if isinstance(value, str) and value.isascii() and value.isdigit() and len(value) < 20:
        value = int(value)
    if type(value) is not int or not 0 <= value < limit:
        raise EvidenceError(f"has an invalid “{name}” field in its transparency log entry")
    return value
