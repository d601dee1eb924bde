"""Parses cosign signatures from OCI registries, as legacy signature layers or Sigstore bundles.

Format errors are reported immediately. A well-formed signature stays in the NO_KNOWN_KEY state until it is verified
against a policy's keys.
"""

from collections.abc import Mapping
from typing import Any, Final

from msgspec.structs import replace

from lockwarden.core.authentication.cosign.bundle_parts import parse_bundle_parts
from lockwarden.core.authentication.cosign.statements import PayloadResult, check_simple_signing, check_statement
from lockwarden.core.authentication.cosign.strict_json import (
    EvidenceError,
    decode_any_base64,
    decode_standard_base64,
    read_object,
)
from lockwarden.core.authentication.evidence.seen_signatures import MaterialKind, SeenSignature, SignatureMaterial
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme, SignedDocument, Signer

SIMPLE_SIGNING: Final = "application/vnd.dev.cosign.simplesigning.v1+json"
BUNDLE: Final = "application/vnd.dev.sigstore.bundle.v0.3+json"
BUNDLES: Final = frozenset({BUNDLE, *(f"application/vnd.dev.sigstore.bundle+json;version=0.{n}" for n in (1, 2, 3))})
MAX_BUNDLE_BYTES: Final = 1024 * 1024
SIGNATURE_ANNOTATION: Final = "dev.cosignproject.cosign/signature"
_LEGACY_ANNOTATION_PREFIX: Final = "dev.sigstore.cosign/"
_MAX_SIGNATURE_BYTES: Final = 8 * 1024
_SHA256_BYTES: Final = 32


def is_bundle(media_type: str) -> bool:
    """Check whether a media type is that of a known Sigstore bundle version."""
    return media_type.replace(" ", "") in BUNDLES


def parse_signature_layer(
    payload: bytes, annotations: Mapping[str, str], document: SignedDocument, *, found_at: str
) -> SeenSignature:
    """Parse a legacy layer. The signature is in its annotations, which are not authenticated."""
    record = _build_unverified(SignatureScheme.COSIGN_KEY, document, found_at)
    log = LogState.NOT_CHECKED if annotations.get(f"{_LEGACY_ANNOTATION_PREFIX}bundle") else LogState.NONE
    record = replace(record, log=log)
    if annotations.get(f"{_LEGACY_ANNOTATION_PREFIX}certificate"):
        return replace(
            record,
            scheme=SignatureScheme.SIGSTORE,
            signer=Signer(scheme=SignatureScheme.SIGSTORE),
            state=EvidenceState.UNSUPPORTED,
            detail="keyless signatures in cosign's legacy format are not supported. Ask the publisher to sign with "
            "cosign 3",
        )
    try:
        signature = _check_signature_size(decode_standard_base64(annotations.get(SIGNATURE_ANNOTATION), "signature"))
    except EvidenceError as error:
        return _mark_malformed(record, f"the cosign signature layer {error}")
    return _attach_key_material(record, payload, signature, check_simple_signing(payload, document.digest))


def parse_sigstore_bundle(
    data: bytes, document: SignedDocument, *, signed: bytes | None, found_at: str
) -> SeenSignature:
    """Parse a Sigstore bundle for `document`. `signed` is the document's content, if available."""
    record = _build_unverified(SignatureScheme.COSIGN_KEY, document, found_at)
    try:
        if len(data) > MAX_BUNDLE_BYTES:
            raise EvidenceError(f"is larger than {MAX_BUNDLE_BYTES} bytes")
        return _parse_bundle(read_object(data), data, record, signed)
    except EvidenceError as error:
        return _mark_malformed(record, f"the Sigstore bundle {error}")


def _parse_bundle(bundle: dict[str, Any], data: bytes, record: SeenSignature, signed: bytes | None) -> SeenSignature:
    media_type = bundle.get("mediaType")
    envelope, message_signature = bundle.get("dsseEnvelope"), bundle.get("messageSignature")
    if (envelope is None) == (message_signature is None):
        raise EvidenceError("must have exactly one of “dsseEnvelope” and “messageSignature”")
    material = bundle.get("verificationMaterial")
    if not isinstance(material, dict):
        raise EvidenceError("has no key or certificate information (“verificationMaterial”)")
    key = material.get("publicKey")
    certificate_fields = [name for name in ("certificate", "x509CertificateChain") if material.get(name) is not None]
    if (key is None) is not bool(certificate_fields) or len(certificate_fields) > 1:
        raise EvidenceError("must identify its signer by exactly one public key or certificate")
    if certificate_fields:
        record = replace(record, scheme=SignatureScheme.SIGSTORE, signer=Signer(scheme=SignatureScheme.SIGSTORE))
    if not isinstance(media_type, str) or not is_bundle(media_type):
        return replace(
            record,
            state=EvidenceState.UNSUPPORTED,
            detail="the signature uses an unsupported version of the Sigstore bundle format",
        )
    record = replace(record, log=LogState.NOT_CHECKED if material.get("tlogEntries") else LogState.NONE)
    signature, signed_bytes, checked = _extract_signature(
        envelope, message_signature, record.document, signed, provenance=bool(certificate_fields)
    )
    if certificate_fields:
        return _attach_identity_material(record, data, signature, checked, bundle)
    if signed_bytes is None:
        return replace(
            record,
            state=EvidenceState.UNSUPPORTED,
            detail="verifying this cosign signature requires the signed file's contents, but Lockwarden has only "
            "its digest",
        )
    if not isinstance(key, dict):
        raise EvidenceError("has a public key that is not a JSON object")
    return _attach_key_material(record, signed_bytes, signature, checked, hint=_parse_key_hint(key.get("hint")))


def _extract_signature(
    envelope: Any, message_signature: Any, document: SignedDocument, signed: bytes | None, *, provenance: bool
) -> tuple[bytes, bytes | None, PayloadResult]:
    """Return the signature, the exact bytes it covers, and the result of checking its subject."""
    if envelope is not None:
        return _parse_envelope(envelope, document, provenance=provenance)
    if not isinstance(message_signature, dict):
        raise EvidenceError("has a “messageSignature” field that is not a JSON object")
    signature = _check_signature_size(decode_any_base64(message_signature.get("signature"), "signature"))
    message_digest = message_signature.get("messageDigest")
    checked = PayloadResult(state=EvidenceState.GOOD)
    if isinstance(message_digest, dict) and message_digest.get("digest") is not None:
        digest = decode_any_base64(message_digest["digest"], "message digest").hex()
        if digest != document.digest.removeprefix("sha256:"):
            checked = PayloadResult(
                state=EvidenceState.SOMETHING_ELSE,
                detail=f"the signature is for a different artifact, with digest {digest}",
            )
    return signature, signed, checked


def _parse_envelope(envelope: Any, document: SignedDocument, *, provenance: bool) -> tuple[bytes, bytes, PayloadResult]:
    if not isinstance(envelope, dict):
        raise EvidenceError("has a “dsseEnvelope” field that is not a JSON object")
    payload = decode_any_base64(envelope.get("payload"), "payload")
    payload_type = envelope.get("payloadType")
    signatures = envelope.get("signatures")
    if not isinstance(payload_type, str):
        raise EvidenceError("has no valid “payloadType” in its “dsseEnvelope” field")
    if not isinstance(signatures, list) or len(signatures) != 1 or not isinstance(signatures[0], dict):
        raise EvidenceError("must have exactly one signature in its “dsseEnvelope” field")
    signature = _check_signature_size(decode_any_base64(signatures[0].get("sig"), "signature"))
    checked = check_statement(payload, payload_type, document.digest, provenance=provenance)
    return signature, encode_dsse_pae(payload_type, payload), checked


def encode_dsse_pae(payload_type: str, payload: bytes) -> bytes:
    """Return the DSSE pre-authentication encoding, which is what an envelope's signature covers."""
    kind = payload_type.encode("utf-8", "surrogatepass")
    return b"DSSEv1 %d %b %d %b" % (len(kind), kind, len(payload), payload)


def _attach_key_material(
    record: SeenSignature, signed: bytes, signature: bytes, checked: PayloadResult, *, hint: str = ""
) -> SeenSignature:
    if checked.state is EvidenceState.MALFORMED:
        return _mark_malformed(record, checked.detail)
    return replace(
        record,
        signer=replace(record.signer, fingerprint=hint),
        claims=checked.claims,
        material=SignatureMaterial(
            kind=MaterialKind.KEY,
            signed=signed,
            signature=signature,
            hint=hint,
            after=checked.state,
            after_detail=checked.detail,
        ),
    )


def _attach_identity_material(
    record: SeenSignature, data: bytes, signature: bytes, checked: PayloadResult, bundle: dict[str, Any]
) -> SeenSignature:
    """Attach a keyless bundle for later verification, unless it is malformed, unsupported or lacks a log proof."""
    if checked.state is EvidenceState.MALFORMED:
        return _mark_malformed(record, checked.detail)
    parts = parse_bundle_parts(bundle)
    if parts.unsupported_reason:
        return replace(record, state=EvidenceState.UNSUPPORTED, detail=parts.unsupported_reason)
    if parts.unproven_reason:
        return replace(record, state=EvidenceState.LOG_PROOF_MISSING, detail=parts.unproven_reason)
    material = SignatureMaterial(
        kind=MaterialKind.IDENTITY_BUNDLE,
        signed=data,
        signature=signature,
        after=checked.state,
        after_detail=checked.detail,
    )
    return replace(record, claims=checked.claims, material=material)


def _parse_key_hint(text: Any) -> str:
    """Convert a key hint to a fingerprint. An invalid hint is ignored, since hints are not trusted."""
    try:
        digest = decode_any_base64(text, "hint")
    except EvidenceError:
        return ""
    return f"sha256:{digest.hex()}" if len(digest) == _SHA256_BYTES else ""


def _check_signature_size(signature: bytes) -> bytes:
    if not 0 < len(signature) <= _MAX_SIGNATURE_BYTES:
        raise EvidenceError("has a signature that is empty or too long")
    return signature


def _build_unverified(scheme: SignatureScheme, document: SignedDocument, found_at: str) -> SeenSignature:
    return SeenSignature(
        scheme=scheme,
        signer=Signer(scheme=scheme),
        document=document,
        state=EvidenceState.NO_KNOWN_KEY,
        found_at=found_at,
    )


def _mark_malformed(record: SeenSignature, detail: str) -> SeenSignature:
    return replace(record, state=EvidenceState.MALFORMED, detail=detail)
