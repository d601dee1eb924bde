"""Checks that a cosign payload refers to the expected document.

Supports legacy simple signing payloads and in-toto statements. Both are parsed from the exact bytes that are verified.
"""

from __future__ import annotations

import json
from typing import Any, Final

from msgspec import Struct

from lockwarden.core.signing.cosign.strict_json import EvidenceError, member, object_in, read_object
from lockwarden.core.values.signature_schemes import EvidenceState

MAX_PAYLOAD: Final = 64 * 1024
IN_TOTO: Final = "application/vnd.in-toto+json"
SIGNATURE_PREDICATE: Final = "https://sigstore.dev/cosign/sign/v1"
PROVENANCE: Final = frozenset({"https://slsa.dev/provenance/v1", "https://slsa.dev/provenance/v0.2"})
"""SLSA provenance types. The certificate identifies the attester, but the build claims are not verified."""
_STATEMENTS: Final = frozenset({"https://in-toto.io/Statement/v1", "https://in-toto.io/Statement/v0.1"})
_SIMPLE_TYPE: Final = "cosign container image signature"
_MOST_CLAIMS: Final = 16
_LONGEST_CLAIM: Final = 256


class Stated(Struct, frozen=True, kw_only=True):
    """The state that a signature gets from its payload, provided that it verifies."""

    state: EvidenceState
    detail: str = ""
    claims: tuple[tuple[str, str], ...] = ()
    """Additional unverified claims by the signer."""


def simple_signing(payload: bytes, digest: str) -> Stated:
    """Check that a simple signing payload refers to `digest` (`sha256:HEX`)."""
    try:
        return _simple_signing(read_object(_bounded(payload)), digest)
    except EvidenceError as error:
        return Stated(state=EvidenceState.MALFORMED, detail=f"the signed payload {error}")


def _simple_signing(payload: dict[str, Any], digest: str) -> Stated:
    critical = object_in(payload, "critical")
    image = object_in(critical, "image")
    claims = tuple(_simple_claims(payload, critical))
    signed_digest = member(image, "docker-manifest-digest")
    if not isinstance(signed_digest, str):
        raise EvidenceError("has no manifest digest")
    kind = member(critical, "type")
    if signed_digest != digest:
        return _else(f"the signature is for a different digest: {_shown(signed_digest)}", claims)
    if kind != _SIMPLE_TYPE:
        return _else(f"the payload type is {_shown(kind)}, expected “{_SIMPLE_TYPE}”", claims)
    return Stated(state=EvidenceState.GOOD, claims=claims)


def _simple_claims(payload: dict[str, Any], critical: dict[str, Any]) -> list[tuple[str, str]]:
    identity = member(critical, "identity")
    reference = member(identity, "docker-reference") if isinstance(identity, dict) else None
    optional = member(payload, "optional")
    claims = [("repository", reference)] if isinstance(reference, str) and reference else []
    claims += list(optional.items()) if isinstance(optional, dict) else []
    return [(name[:_LONGEST_CLAIM], _text(value)) for name, value in claims[:_MOST_CLAIMS]]


def statement(payload: bytes, payload_type: str, digest: str, *, provenance: bool = False) -> Stated:
    """Check that an in-toto statement signs `digest`. With `provenance`, also accept SLSA provenance."""
    if payload_type != IN_TOTO:
        return _else(f"the payload type is {_shown(payload_type)}, expected an in-toto statement")
    try:
        predicates = PROVENANCE if provenance else frozenset()
        return _statement(read_object(_bounded(payload)), digest, predicates | {SIGNATURE_PREDICATE})
    except EvidenceError as error:
        return Stated(state=EvidenceState.MALFORMED, detail=f"the signed payload {error}")


def _statement(said: dict[str, Any], digest: str, predicates: frozenset[str]) -> Stated:
    if said.get("_type") not in _STATEMENTS:
        return _else(f"the statement type is {_shown(said.get('_type'))}, expected an in-toto statement")
    predicate = said.get("predicateType")
    if not isinstance(predicate, str) or predicate not in predicates:
        return _else(f"the attestation is not a signature: its predicate type is {_shown(predicate)}")
    subject = subject_with(said, digest.removeprefix("sha256:"))
    if subject is None:
        return _else("none of the statement's subjects has the expected digest")
    attested = (("attests", predicate),) if predicate != SIGNATURE_PREDICATE else ()
    annotations = subject.get("annotations")
    claims = list(annotations.items()) if isinstance(annotations, dict) else []
    formatted = tuple((name[:_LONGEST_CLAIM], _text(value)) for name, value in claims[:_MOST_CLAIMS])
    return Stated(state=EvidenceState.GOOD, claims=(*attested, *formatted))


def subject_with(said: dict[str, Any], sha256: str) -> dict[str, Any] | None:
    """Find the subject with this lower-case SHA-256. Names and other digest algorithms are ignored."""
    subjects = said.get("subject")
    for subject in subjects if isinstance(subjects, list) else ():
        fields: dict[str, Any] = subject if isinstance(subject, dict) else {}
        digests = fields.get("digest")
        if isinstance(digests, dict) and digests.get("sha256") == sha256:
            return fields
    return None


def _bounded(payload: bytes) -> bytes:
    if len(payload) > MAX_PAYLOAD:
        raise EvidenceError(f"is larger than {MAX_PAYLOAD} bytes")
    return payload


def _else(detail: str, claims: tuple[tuple[str, str], ...] = ()) -> Stated:
    return Stated(state=EvidenceState.SOMETHING_ELSE, detail=detail, claims=claims)


def _text(value: object) -> str:
    return (value if isinstance(value, str) else json.dumps(value))[:_LONGEST_CLAIM]


def _shown(value: object) -> str:
    return f"“{value[:_LONGEST_CLAIM]}”" if isinstance(value, str) else "missing or invalid"
