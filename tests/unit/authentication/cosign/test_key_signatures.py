"""Verification of cosign key signatures over an OCI index."""

import base64
import hashlib
from collections.abc import Callable
from functools import cache

import pytest
from builders.cosign import (
    DIGEST,
    DOCUMENT,
    ED25519,
    P256,
    STRANGER,
    PrivateKey,
    b64,
    bundle,
    bundled,
    evaluate_with_keys,
    fingerprint,
    layer,
    payload,
    sign,
    spki,
)
from builders.tables import table
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa

from lockwarden.core.authentication.cosign.keys import VerificationResult, load_key, verify_cosign_signature
from lockwarden.core.authentication.cosign.parsing import encode_dsse_pae, parse_signature_layer
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme
from lockwarden.core.values.errors import InputError

GOOD = EvidenceState.GOOD
UNRELATED = EvidenceState.SOMETHING_ELSE
MALFORMED = EvidenceState.MALFORMED
UNKNOWN = EvidenceState.NO_KNOWN_KEY
BAD = EvidenceState.BAD
UNSUPPORTED = EvidenceState.UNSUPPORTED


@cache
def rsa_key() -> rsa.RSAPrivateKey:
    return rsa.generate_private_key(public_exponent=65537, key_size=2048)


def make_keys() -> list[PrivateKey]:
    return [
        P256,
        ec.derive_private_key(5, ec.SECP384R1()),
        ec.derive_private_key(5, ec.SECP521R1()),
        rsa_key(),
        ED25519,
    ]


@table("make", [lambda key: layer(payload(), key), lambda key: bundled(bundle(key))], ids=["old", "new"])
@table("key", make_keys, ids=["P-256", "P-384", "P-521", "RSA", "Ed25519"])
def test_all_key_types_verify_in_both_layouts(make: Callable[[PrivateKey], SeenSignature], key: PrivateKey) -> None:
    result = evaluate_with_keys(make(key), key)
    assert (result.state, result.signer.fingerprint, result.rule) == (GOOD, fingerprint(key), "policy.hcl line 1")
    assert result.log is LogState.NONE
    assert evaluate_with_keys(make(key), STRANGER).state is UNKNOWN


def test_known_vectors() -> None:
    signed = encode_dsse_pae("http://example.com/HelloWorld", b"hello world")
    assert signed == b"DSSEv1 29 http://example.com/HelloWorld 11 hello world"
    expected = "FDBuhhGZHrQaLnHA+xYDozNBKtORTT3EFhGJXczChh8PCqB471sDESzy2zguMGQOk8D+Ij2hb/eoUkqxc/qgCg=="
    assert b64(ED25519.sign(signed)) == expected
    assert verify_cosign_signature(spki(ED25519), signed, base64.b64decode(expected)) is VerificationResult.GOOD
    assert fingerprint(ED25519) == "sha256:a050837d85070582ccf7394b0988847cc312cb88259b894899f6f239cf1791a5"


def test_pae_length_is_in_bytes() -> None:
    assert encode_dsse_pae("é", b"x") == "DSSEv1 2 é 1 x".encode()


BAD_PAYLOADS: dict[str, tuple[bytes, EvidenceState, str]] = {
    "another digest inside": (payload("sha256:" + "0" * 64), UNRELATED, "“sha256:0000"),
    "another type": (payload(kind="atomic container signature"), UNRELATED, "“atomic"),
    "no type": (payload().replace(b"type", b"kind"), UNRELATED, "type is missing"),
    "two spellings of the digest": (
        payload().replace(b'"docker-m', f'"Docker-Manifest-Digest":"{DIGEST}","docker-m'.encode()),
        MALFORMED,
        "only in case",
    ),
    "the digest twice": (
        payload().replace(b'"docker-m', f'"docker-manifest-digest":"{DIGEST}","docker-m'.encode()),
        MALFORMED,
        "duplicate key",
    ),
    "another key twice": (payload().replace(b'"optional"', b'"x":1,"x":1,"optional"'), MALFORMED, "duplicate key"),
    "no digest": (payload().replace(b"docker-manifest-digest", b"digest"), MALFORMED, "no manifest digest"),
    "no image": (payload().replace(b'"image"', b'"picture"'), MALFORMED, "“image”"),
    "no object": (b"[]", MALFORMED, "not a JSON object"),
    "not JSON": (b"{", MALFORMED, "not valid JSON"),
    "something behind it": (payload() + b"{}", MALFORMED, "not valid JSON"),
    "no UTF-8": (b"\xff", MALFORMED, "UTF-8"),
    "a byte order mark": (b"\xef\xbb\xbf" + payload(), MALFORMED, "not valid JSON"),
    "no number": (payload().replace(b"null", b"NaN"), MALFORMED, "NaN"),
    "nested too deep": (payload().replace(b"null", b"[" * 40 + b"]" * 40), MALFORMED, "nested too deep"),
    "nested without end": (b'{"a":' * 9_000, MALFORMED, "is "),
    "too many values": (b'{"a":[' + b"1," * 21_000 + b"1]}", MALFORMED, "20000"),
    "too large": (payload() + b" " * 65_536, MALFORMED, "65536 bytes"),
}


@table(("data", "state", "message"), BAD_PAYLOADS.values(), ids=BAD_PAYLOADS.keys())
def test_legacy_payload_must_sign_this_index(data: bytes, state: EvidenceState, message: str) -> None:
    result = evaluate_with_keys(layer(data), P256)
    assert result.state is state
    assert message in result.detail
    assert not result.counts


@pytest.mark.parametrize(
    "data",
    [
        payload().replace(b"docker-manifest-digest", b"Docker-manifest-digest"),
        payload().replace(b",", b" ,\n  "),
    ],
    ids=["the specification's own spelling", "other blanks"],
)
def test_payload_case_and_whitespace_are_ignored(data: bytes) -> None:
    assert evaluate_with_keys(layer(data), P256).counts


def test_claims_do_not_affect_verification() -> None:
    data = payload(reference="elsewhere.example.test/x", optional={"build": 7, "who": "ci", "long": "x" * 500})
    result = evaluate_with_keys(layer(data), P256)
    assert result.counts
    assert result.claims[:3] == (("repository", "elsewhere.example.test/x"), ("build", "7"), ("who", "ci"))
    assert len(result.claims[3][1]) == 256
    assert evaluate_with_keys(layer(payload(reference="")), P256).claims == ()
    no_identity = payload().replace(b'{"docker-reference":"registry.example.test/acme/widget"}', b"null")
    assert evaluate_with_keys(layer(no_identity), P256).counts


@table(
    ("signature", "message"),
    [
        ("", "empty or too long"),
        (" " + b64(sign(P256, payload())), "base64"),
        (b64(sign(P256, payload())).rstrip("=") + "===", "base64"),
        ("AAA", "base64"),
        ("A_-A", "base64"),
        ("AAAA" * 4_000, "empty or too long"),
    ],
    ids=["empty", "a blank", "other padding", "cut", "of URLs", "too long"],
)
def test_legacy_signature_requires_standard_base64(signature: str, message: str) -> None:
    result = parse_signature_layer(
        payload(), {"dev.cosignproject.cosign/signature": signature}, DOCUMENT, found_at="here"
    )
    assert (result.state, message in result.detail) == (MALFORMED, True)


def test_layer_without_signature_is_malformed() -> None:
    assert parse_signature_layer(payload(), {}, DOCUMENT, found_at="here").state is MALFORMED


def test_legacy_certificate_and_log_entry_are_not_verified() -> None:
    certified = layer(payload(), extra={"dev.sigstore.cosign/certificate": "-----BEGIN CERTIFICATE-----"})
    assert (certified.state, certified.scheme) == (UNSUPPORTED, SignatureScheme.SIGSTORE)
    assert evaluate_with_keys(certified, P256).state is UNSUPPORTED
    logged = evaluate_with_keys(layer(payload(), extra={"dev.sigstore.cosign/bundle": "{}"}), P256)
    assert (logged.counts, logged.log) == (True, LogState.NOT_CHECKED)


def test_two_signers_give_distinct_signatures() -> None:
    both = [layer(payload(), key) for key in (P256, STRANGER)]
    assert both[0].material != both[1].material
    assert [evaluate_with_keys(signature, P256).state for signature in both] == [GOOD, UNKNOWN]


def test_signature_is_bad_only_if_hint_names_trusted_key() -> None:
    """An unknown key is only a note. A bad signature from a known key is serious."""
    hint = b64(hashlib.sha256(spki(P256)).digest())
    broken = evaluate_with_keys(bundled(bundle(STRANGER, hint=hint)), P256)
    assert broken.state is BAD
    unknown = evaluate_with_keys(bundled(bundle(STRANGER)), P256)
    assert (unknown.state, unknown.signer.fingerprint) == (UNKNOWN, fingerprint(STRANGER))
    assert "the cosign key" in unknown.detail
    assert "2 cosign keys" in evaluate_with_keys(layer(payload(), STRANGER), P256, rsa_key()).detail
    assert "no cosign public key" in evaluate_with_keys(layer(payload(), STRANGER)).detail


def test_wrong_padding_digest_or_encoding_fails() -> None:
    data = payload()
    pss = rsa_key().sign(data, padding.PSS(padding.MGF1(hashes.SHA256()), 32), hashes.SHA256())
    p384 = ec.derive_private_key(5, ec.SECP384R1())
    short = p384.sign(data, ec.ECDSA(hashes.SHA256()))
    assert verify_cosign_signature(spki(rsa_key()), data, pss) is VerificationResult.WRONG
    assert verify_cosign_signature(spki(p384), data, short) is VerificationResult.WRONG
    assert verify_cosign_signature(spki(P256), data, b"no DER") is VerificationResult.WRONG


@table(
    ("make", "message"),
    [
        (lambda: spki(rsa.generate_private_key(public_exponent=65537, key_size=1024)), "1024-bit RSA"),
        (lambda: spki(ec.derive_private_key(5, ec.SECP256K1())), "secp256k1"),
        (lambda: b"no key", "public key is corrupt"),
        (
            lambda: base64.b64decode("MCowBQYDK2VuAyEAA6EHv/POEL4dcN0Y50vAmWfk1jCbpQ1fHdyGZBJVMbg="),
            "unsupported cosign key type",
        ),
    ],
    ids=["short RSA", "secp256k1", "garbage", "X25519"],
)
def test_unsupported_key_is_rejected(make: Callable[[], bytes], message: str) -> None:
    with pytest.raises(InputError, match=message):
        load_key(make())
