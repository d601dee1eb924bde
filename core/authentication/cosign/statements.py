"""Checks that a cosign payload refers to the expected document.

Supports legacy simple signing payloads and in-toto statements. Both are parsed from the exact bytes that are verified.
"""

import json
from typing import Any, Final

from msgspec import Struct

from lockwarden.core.authentication.cosign.strict_json import EvidenceError, get_member, get_object_member, read_object
from lockwarden.core.authentication.keys.schemes import EvidenceState

MAX_PAYLOAD_BYTES: Final = 64 * 1024
IN_TOTO: Final = "application/vnd.in-toto+json"
SIGNATURE_PREDICATE: Final = "https://sigstore.dev/cosign/sign/v1"
PROVENANCE: Final = frozenset({"https://slsa.dev/provenance/v1", "https://slsa.dev/provenance/v0.2"})
"""SLSA provenance types. The certificate identifies the attester, but the build claims are not verified."""
_STATEMENTS: Final = frozenset({"https://in-toto.io/Statement/v1", "https://in-toto.io/Statement/v0.1"})
_SIMPLE_TYPE: Final = "cosign container image signature"
_MAX_CLAIMS: Final = 16
_MAX_CLAIM_LENGTH: Final = 256


class PayloadResult(Struct, frozen=True, kw_only=True):
    """The state that a signature gets from its payload, provided that it verifies."""

    state: EvidenceState
    detail: str = ""
    claims: tuple[tuple[str, str], ...] = ()
    """Additional unverified claims by the signer."""


def check_simple_signing(payload: bytes, digest: str) -> PayloadResult:
    """Check that a simple signing payload refers to `digest` (`sha256:HEX`)."""
    try:
        return _check_simple_signing(read_object(_check_size(payload)), digest)
    except EvidenceError as error:
        return PayloadResult(state=EvidenceState.MALFORMED, detail=f"the signed payload {error}")


def _check_simple_signing(payload: dict[str, Any], digest: str) -> PayloadResult:
    critical = get_object_member(payload, "critical")
    image = get_object_member(critical, "image")
    claims = tuple(_read_simple_claims(payload, critical))
    signed_digest = get_member(image, "docker-manifest-digest")
    if not isinstance(signed_digest, str):
        raise EvidenceError("does not say which artifact was signed (no manifest digest)")
    kind = get_member(critical, "type")
    if signed_digest != digest:
        return _build_mismatch(
            f"the signature is for a different artifact, with digest {_quote(signed_digest)}", claims
        )
    if kind != _SIMPLE_TYPE:
        return _build_mismatch(f"the signed payload's type is {_quote(kind)}, expected “{_SIMPLE_TYPE}”", claims)
    return PayloadResult(state=EvidenceState.GOOD, claims=claims)


def _read_simple_claims(payload: dict[str, Any], critical: dict[str, Any]) -> list[tuple[str, str]]:
    identity = get_member(critical, "identity")
    reference = get_member(identity, "docker-reference") if isinstance(identity, dict) else None
    optional = get_member(payload, "optional")
    claims = [("repository", reference)] if isinstance(reference, str) and reference else []
    claims += list(optional.items()) if isinstance(optional, dict) else []
    return [(name[:_MAX_CLAIM_LENGTH], _format_claim(value)) for name, value in claims[:_MAX_CLAIMS]]


def check_statement(payload: bytes, payload_type: str, digest: str, *, provenance: bool = False) -> PayloadResult:
    """Check that an in-toto statement signs `digest`. With `provenance`, also accept SLSA provenance."""
    if payload_type != IN_TOTO:
        return _build_mismatch(
            f"the signed data is not an in-toto attestation: its payload type is {_quote(payload_type)}"
        )
    try:
        predicates = PROVENANCE if provenance else frozenset()
        return _check_statement(read_object(_check_size(payload)), digest, predicates | {SIGNATURE_PREDICATE})
    except EvidenceError as error:
        return PayloadResult(state=EvidenceState.MALFORMED, detail=f"the signed payload {error}")


def _check_statement(document: dict[str, Any], digest: str, predicates: frozenset[str]) -> PayloadResult:
    if document.get("_type") not in _STATEMENTS:
        return _build_mismatch(
            "the signed data is not a supported in-toto attestation: its statement type is "
            f"{_quote(document.get('_type'))}"
        )
    predicate = document.get("predicateType")
    if not isinstance(predicate, str) or predicate not in predicates:
        return _build_mismatch(
            f"this kind of attestation is not accepted as a signature (its predicate type is {_quote(predicate)})"
        )
    subject = find_subject(document, digest.removeprefix("sha256:"))
    if subject is None:
        return _build_mismatch("the signature does not cover this artifact: none of the signed digests matches")
    attested = (("attests", predicate),) if predicate != SIGNATURE_PREDICATE else ()
    annotations = subject.get("annotations")
    claims = list(annotations.items()) if isinstance(annotations, dict) else []
    formatted = tuple((name[:_MAX_CLAIM_LENGTH], _format_claim(value)) for name, value in claims[:_MAX_CLAIMS])
    return PayloadResult(state=EvidenceState.GOOD, claims=(*attested, *formatted))


def find_subject(document: dict[str, Any], sha256: str) -> dict[str, Any] | None:
    """Find the subject with this lower-case SHA-256. Names and other digest algorithms are ignored."""
    subjects = document.get("subject")
    for subject in subjects if isinstance(subjects, list) else ():
        fields: dict[str, Any] = subject if isinstance(subject, dict) else {}
        digests = fields.get("digest")
        if isinstance(digests, dict) and digests.get("sha256") == sha256:
            return fields
    return None


def _check_size(payload: bytes) -> bytes:
    if len(payload) > MAX_PAYLOAD_BYTES:
        raise EvidenceError(f"is larger than {MAX_PAYLOAD_BYTES} bytes")
    return payload


def _build_mismatch(detail: str, claims: tuple[tuple[str, str], ...] = ()) -> PayloadResult:
    return PayloadResult(state=EvidenceState.SOMETHING_ELSE, detail=detail, claims=claims)


def _format_claim(value: object) -> str:
    return (value if isinstance(value, str) else json.dumps(value))[:_MAX_CLAIM_LENGTH]


def _quote(value: object) -> str:
    return f"“{value[:_MAX_CLAIM_LENGTH]}”" if isinstance(value, str) else "missing or invalid"
