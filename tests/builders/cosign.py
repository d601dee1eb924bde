"""Build cosign signatures in the legacy and bundle formats without running cosign."""

import base64
import hashlib
import json
from collections.abc import Mapping
from datetime import UTC, datetime
from types import MappingProxyType
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from msgspec.structs import replace

from builders.audits import MIRROR, audit, make_source_result
from lockwarden.core.authentication.cosign.parsing import parse_signature_layer, parse_sigstore_bundle
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import SignatureScheme, SignedDocument, SignedKind
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.model import OtherKey, Policy, Rule
from lockwarden.core.values.provider_patterns import ProviderPattern

BUNDLE_TYPE = "application/vnd.dev.sigstore.bundle.v0.3+json"
SIMPLE_TYPE = "application/vnd.dev.cosign.simplesigning.v1+json"
SIGN = "https://sigstore.dev/cosign/sign/v1"
IN_TOTO = "application/vnd.in-toto+json"
INDEX_BYTES = b'{"an":"index"}'
DIGEST = f"sha256:{hashlib.sha256(INDEX_BYTES).hexdigest()}"
DOCUMENT = SignedDocument(kind=SignedKind.OCI_INDEX, digest=DIGEST, name="the index of 1.2.3")
PrivateKey = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey | ed25519.Ed25519PrivateKey
Json = dict[str, Any]

P256 = ec.derive_private_key(0x1234567, ec.SECP256R1())
STRANGER = ec.derive_private_key(0x7654321, ec.SECP256R1())
_NOW = datetime(2027, 1, 1, tzinfo=UTC)
ED25519 = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(range(32)))


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def spki(key: PrivateKey) -> bytes:
    """The public key in DER form."""
    return key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def pem(key: PrivateKey) -> bytes:
    """The public key in PEM format, as in `cosign.pub`."""
    return key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)


def fingerprint(key: PrivateKey) -> str:
    """The fingerprint that identifies the key in a policy."""
    return f"sha256:{hashlib.sha256(spki(key)).hexdigest()}"


def sign(key: PrivateKey, data: bytes) -> bytes:
    """Sign with the algorithm that cosign uses for this key type."""
    match key:
        case ec.EllipticCurvePrivateKey():
            digests: dict[int, hashes.HashAlgorithm] = {384: hashes.SHA384(), 521: hashes.SHA512()}
            return key.sign(data, ec.ECDSA(digests.get(key.curve.key_size, hashes.SHA256())))
        case rsa.RSAPrivateKey():
            return key.sign(data, padding.PKCS1v15(), hashes.SHA256())
        case ed25519.Ed25519PrivateKey():
            return key.sign(data)


def payload(
    digest: str = DIGEST,
    *,
    kind: str = "cosign container image signature",
    reference: str = "registry.example.test/acme/widget",
    optional: Json | None = None,
) -> bytes:
    """Return the simple signing payload of the legacy format."""
    document = {
        "critical": {
            "identity": {"docker-reference": reference},
            "image": {"docker-manifest-digest": digest},
            "type": kind,
        },
        "optional": optional,
    }
    return json.dumps(document, separators=(",", ":")).encode()


def layer_annotations(key: PrivateKey, over: bytes) -> dict[str, str]:
    """Return the annotations of a legacy signature layer."""
    return {"dev.cosignproject.cosign/signature": b64(sign(key, over))}


def statement(digest: str = DIGEST, **overrides: Any) -> bytes:
    """Return the in-toto statement that a bundle signs."""
    document = {
        "_type": "https://in-toto.io/Statement/v1",
        "subject": [{"digest": {"sha256": digest.removeprefix("sha256:")}, "annotations": {}}],
        "predicateType": SIGN,
        "predicate": {},
        **overrides,
    }
    return json.dumps(document, separators=(",", ":")).encode()


def pae(payload_type: str, data: bytes) -> bytes:
    """Return the DSSE pre-authentication encoding."""
    return b"DSSEv1 %d %s %d %s" % (len(payload_type), payload_type.encode(), len(data), data)


def envelope(key: PrivateKey, data: bytes, *, payload_type: str = IN_TOTO) -> Json:
    """A DSSE envelope with one signature."""
    signature = sign(key, pae(payload_type, data))
    return {"payload": b64(data), "payloadType": payload_type, "signatures": [{"sig": b64(signature)}]}


def bundle(
    key: PrivateKey = P256, data: bytes | None = None, *, payload_type: str = IN_TOTO, hint: str | None = ""
) -> Json:
    """Return a cosign 3 bundle. An empty `hint` is derived from the key, and None omits it."""
    default_hint = b64(hashlib.sha256(spki(key)).digest())
    material = {} if hint is None else {"hint": hint or default_hint}
    return {
        "mediaType": BUNDLE_TYPE,
        "verificationMaterial": {"publicKey": material},
        "dsseEnvelope": envelope(key, statement() if data is None else data, payload_type=payload_type),
    }


def message_bundle(key: PrivateKey = P256, over: bytes = INDEX_BYTES, digest: str = DIGEST) -> Json:
    """A bundle as `cosign sign-blob` writes it."""
    return {
        "mediaType": BUNDLE_TYPE,
        "verificationMaterial": {"publicKey": {"hint": ""}},
        "messageSignature": {
            "messageDigest": {
                "algorithm": "SHA2_256",
                "digest": b64(bytes.fromhex(digest.removeprefix("sha256:"))),
            },
            "signature": b64(sign(key, over)),
        },
    }


def cosign_policy(*keys: PrivateKey, providers: str = "*/*/*") -> Policy:
    """Return a policy that trusts these keys."""
    rules = tuple(
        OtherKey(
            rule=Rule("policy.hcl", 1),
            scheme=SignatureScheme.COSIGN_KEY,
            fingerprint=fingerprint(key),
            owner="",
            providers=(ProviderPattern.parse(providers),),
            public_key=pem(key),
        )
        for key in keys
    )
    return Policy(path="policy.hcl", other_keys=rules)


def text(value: Json) -> bytes:
    return json.dumps(value).encode()


def evaluate_with_keys(signature: SeenSignature, *keys: PrivateKey) -> SeenSignature:
    """Evaluate the signature under a policy that trusts these keys."""
    applied = apply_policy(
        cosign_policy(*keys), audit(replace(make_source_result(MIRROR), other_signatures=(signature,))), _NOW
    )
    return applied.audit.source_answers[0].other_signatures[0]


def layer(over: bytes, key: PrivateKey = P256, extra: Mapping[str, str] = MappingProxyType({})) -> SeenSignature:
    """Return a parsed legacy signature."""
    return parse_signature_layer(over, {**layer_annotations(key, over), **extra}, DOCUMENT, found_at="here")


def bundled(value: Json | bytes, signed: bytes | None = INDEX_BYTES) -> SeenSignature:
    """Return a parsed bundle signature."""
    data = value if isinstance(value, bytes) else text(value)
    return parse_sigstore_bundle(data, DOCUMENT, signed=signed, found_at="here")
