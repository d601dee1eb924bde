"""Sigstore bundles signed with a cosign key: required content and malformed input."""

import hashlib
from typing import Any

import pytest
from builders.cosign import (
    BUNDLE_TYPE,
    DIGEST,
    ED25519,
    IN_TOTO,
    P256,
    STRANGER,
    Json,
    b64,
    bundle,
    bundled,
    evaluate_with_keys,
    fingerprint,
    layer,
    message_bundle,
    pae,
    payload,
    sign,
    spki,
    statement,
    text,
)
from builders.tables import table

from lockwarden.core.authentication.cosign.parsing import is_bundle
from lockwarden.core.authentication.cosign.strict_json import (
    EvidenceError,
    decode_any_base64,
    decode_standard_base64,
    read_object,
)
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme

UNRELATED = EvidenceState.SOMETHING_ELSE
MALFORMED = EvidenceState.MALFORMED
UNSUPPORTED = EvidenceState.UNSUPPORTED
BAD_STATEMENTS: dict[str, tuple[Json, EvidenceState, str]] = {
    "a scan": (
        bundle(data=statement(predicateType="https://cosign.sigstore.dev/attestation/vuln/v1")),
        UNRELATED,
        "“https://cosign",
    ),
    "no predicate type": (bundle(data=statement(predicateType=None)), UNRELATED, "predicate type is missing"),
    "nonsense for a type": (
        bundle(data=statement(_type="https://example.test/x")),
        UNRELATED,
        "statement type is “https://example.test/x”",
    ),
    "another payload type": (bundle(payload_type="text/plain"), UNRELATED, "payload type is “text/plain”"),
    "another subject": (bundle(data=statement("0" * 64)), UNRELATED, "signed digests"),
    "upper case": (bundle(data=statement(DIGEST[7:].upper())), UNRELATED, "signed digests"),
    "called sha512": (
        bundle(data=statement(subject=[{"digest": {"sha512": DIGEST[7:]}}])),
        UNRELATED,
        "signed digests",
    ),
    "our name, another digest": (
        bundle(data=statement(subject=[{"name": "index", "digest": {"sha256": "0" * 64}}])),
        UNRELATED,
        "none of",
    ),
    "no subject": (bundle(data=statement(subject=None)), UNRELATED, "signed digests"),
    "a subject that is none": (bundle(data=statement(subject=[7, {"digest": 7}])), UNRELATED, "signed digests"),
    "a payload that is none": (bundle(data=b"[]"), MALFORMED, "JSON object"),
    "a payload with a name twice": (
        bundle(data=statement().replace(b'"predicate"', b'"_type":1,"predicate"')),
        MALFORMED,
        "duplicate key",
    ),
    "a payload without end": (bundle(data=statement() + b" " * 65_536), MALFORMED, "65536 bytes"),
}


@table(("value", "state", "message"), BAD_STATEMENTS.values(), ids=BAD_STATEMENTS.keys())
def test_statement_must_sign_this_index(value: Json, state: EvidenceState, message: str) -> None:
    result = evaluate_with_keys(bundled(value), P256)
    assert result.state is state
    assert message in result.detail
    assert not result.counts


@pytest.mark.parametrize(
    "data",
    [
        statement(subject=[{"digest": {"sha256": "0" * 64}}, {"digest": {"sha256": DIGEST[7:]}}]),
        statement(_type="https://in-toto.io/Statement/v0.1"),
    ],
    ids=["our digest second", "the older statement"],
)
def test_accepts_second_subject_and_v01_statement(data: bytes) -> None:
    assert evaluate_with_keys(bundled(bundle(data=data)), P256).counts


def test_subject_annotations_become_claims() -> None:
    subject = [{"digest": {"sha256": DIGEST[7:]}, "annotations": {"release": "1.2.3"}}]
    assert evaluate_with_keys(bundled(bundle(data=statement(subject=subject))), P256).claims == (("release", "1.2.3"),)


def with_fields(**overrides: Any) -> Json:
    return {**bundle(), **overrides}


def with_material(**overrides: Any) -> Json:
    return with_fields(verificationMaterial=overrides)


def with_envelope(**overrides: Any) -> Json:
    document = bundle()
    return {**document, "dsseEnvelope": {**document["dsseEnvelope"], **overrides}}


SIG = {"sig": b64(sign(P256, pae(IN_TOTO, statement())))}
BROKEN: dict[str, tuple[Json | bytes, EvidenceState, str]] = {
    "both kinds of signature": (with_fields(messageSignature={}), MALFORMED, "exactly one of “dsseEnvelope”"),
    "neither": (with_fields(dsseEnvelope=None), MALFORMED, "exactly one of “dsseEnvelope”"),
    "an envelope that is a list": (with_fields(dsseEnvelope=[]), MALFORMED, "“dsseEnvelope” field"),
    "a message signature that is a list": (
        with_fields(dsseEnvelope=None, messageSignature=[]),
        MALFORMED,
        "JSON object",
    ),
    "no material": (with_fields(verificationMaterial=None), MALFORMED, "verificationMaterial"),
    "an empty material": (with_material(), MALFORMED, "exactly one"),
    "a key and a certificate": (
        with_material(publicKey={}, certificate={}),
        MALFORMED,
        "exactly one",
    ),
    "two kinds of certificates": (with_material(certificate={}, x509CertificateChain={}), MALFORMED, "exactly one"),
    "a key that is a text": (with_material(publicKey="x"), MALFORMED, "public key that is not"),
    "no signature": (with_envelope(signatures=[]), MALFORMED, "exactly one signature"),
    "two signatures": (with_envelope(signatures=[SIG, SIG]), MALFORMED, "exactly one signature"),
    "a signature that is a text": (with_envelope(signatures=["x"]), MALFORMED, "exactly one signature"),
    "an empty signature": (with_envelope(signatures=[{"sig": ""}]), MALFORMED, "empty or too long"),
    "a signature that is no base64": (with_envelope(signatures=[{"sig": "?"}]), MALFORMED, "base64"),
    "a payload that is not base64": (with_envelope(payload=7), MALFORMED, "payload"),
    "a payload without a type": (with_envelope(payloadType=None), MALFORMED, "payloadType"),
    "the payload twice": (
        text(bundle()).replace(b'"payload":', b'"payload":"","payload":'),
        MALFORMED,
        "duplicate key",
    ),
    "too large": (text(bundle()) + b" " * 1024 * 1024, MALFORMED, "1048576 bytes"),
    "not JSON": (b"<html>", MALFORMED, "not valid JSON"),
    "a version to come": (with_fields(mediaType=BUNDLE_TYPE.replace("0.3", "0.4")), UNSUPPORTED, "version"),
    "no version": (with_fields(mediaType=7), UNSUPPORTED, "version"),
}


@table(("value", "state", "message"), BROKEN.values(), ids=BROKEN.keys())
def test_invalid_bundle_is_rejected(value: Json | bytes, state: EvidenceState, message: str) -> None:
    result = bundled(value)
    assert result.state is state
    assert message in result.detail
    assert evaluate_with_keys(result, P256) == result


@table("hint", [b64(hashlib.sha256(spki(STRANGER)).digest()), None, "AAAA", "?"])
def test_key_hint_does_not_affect_verification(hint: str | None) -> None:
    assert evaluate_with_keys(bundled(bundle(hint=hint)), STRANGER, P256).counts
    assert evaluate_with_keys(bundled(bundle(hint=hint)), P256).counts
    keyed = with_envelope(signatures=[{**SIG, "keyid": fingerprint(STRANGER)}])
    assert evaluate_with_keys(bundled(keyed), P256).counts


def test_prehashed_ed25519_is_unsupported() -> None:
    pre_hashed = with_envelope(signatures=[{"sig": b64(bytes(64))}])
    pre_hashed["verificationMaterial"] = bundle(ED25519)["verificationMaterial"]
    result = evaluate_with_keys(bundled(pre_hashed), ED25519)
    assert result.state is UNSUPPORTED
    assert "Ed25519ph" in result.detail
    assert "Ed25519ph" in evaluate_with_keys(layer(payload(), STRANGER), ED25519, P256).detail


def test_message_signature_over_index() -> None:
    result = bundled(message_bundle())
    assert evaluate_with_keys(result, P256).counts
    other = evaluate_with_keys(bundled(message_bundle(digest="0" * 64)), P256)
    assert (other.state, "0000" in other.detail) == (UNRELATED, True)
    bare = message_bundle()
    del bare["messageSignature"]["messageDigest"]
    assert evaluate_with_keys(bundled(bare), P256).counts
    assert not evaluate_with_keys(bundled(message_bundle(over=b"other")), P256).counts
    assert bundled(message_bundle(), signed=None).state is UNSUPPORTED


def test_bundle_accepts_url_safe_unpadded_base64() -> None:
    document = bundle()
    for section, name in ((document["dsseEnvelope"], "payload"), (document["dsseEnvelope"]["signatures"][0], "sig")):
        section[name] = section[name].replace("+", "-").replace("/", "_").rstrip("=")
    assert evaluate_with_keys(bundled(document), P256).counts
    for bad_value in ("A A=", "AAAA=", "A===", "ä", "A", 7):
        with pytest.raises(EvidenceError):
            decode_any_base64(bad_value, "text")
    with pytest.raises(EvidenceError):
        decode_standard_base64(None, "text")


def test_log_entry_is_reported_as_not_checked() -> None:
    document = bundle()
    document["verificationMaterial"]["tlogEntries"] = [{}]
    assert evaluate_with_keys(bundled(document), P256).log is LogState.NOT_CHECKED


def test_key_rule_does_not_accept_certificate_bundle() -> None:
    document = with_material(certificate={"rawBytes": ""})
    result = bundled(document)
    assert result.scheme is SignatureScheme.SIGSTORE
    assert not evaluate_with_keys(result, P256).counts


def test_malformed_json_never_raises() -> None:
    encoded = text(bundle())
    for cut in range(0, len(encoded), 7):
        for data in (encoded[:cut], encoded[:cut] + b"\x00" + encoded[cut:], encoded[:cut] + b"[" * 50 + encoded[cut:]):
            assert evaluate_with_keys(bundled(data), P256).state in set(EvidenceState)
    bad_values: tuple[Any, ...] = (7, "x", [], None, True, {}, [[]], {"x": 1})
    for bad_value in bad_values:
        for name in bundle():
            assert bundled(with_fields(**{name: bad_value})).state in set(EvidenceState)
        for name in bundle()["dsseEnvelope"]:
            assert bundled(with_envelope(**{name: bad_value})).state in set(EvidenceState)


@pytest.mark.parametrize("version", ["0.1", "0.2", "0.3"])
def test_older_bundles_are_read(version: str) -> None:
    assert is_bundle(f"application/vnd.dev.sigstore.bundle+json; version={version}".replace(" ", ""))
    assert not is_bundle("application/json")


def test_read_object_parses_nested_json() -> None:
    assert read_object(b' {"a": [1, {"b": null}]} ') == {"a": [1, {"b": None}]}
