"""Loads cosign public keys and verifies signatures. The key type determines the algorithm.

Follows cosign's "Signature Specification" and the behaviour of cosign 3.1.3. A good signature proves that the key's
holder signed the bytes, not who the holder is.
"""

from __future__ import annotations

from enum import Enum, auto
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes

MIN_RSA_BITS: Final = 2_048
"""Shorter keys are too weak to trust."""
MAX_RSA_BITS: Final = 16_384
"""Longer keys are too slow to verify."""
_SUPPORTED_KEYS_HINT: Final = "use an ECDSA (P-256, P-384 or P-521), RSA (2048 to 16384 bits) or Ed25519 key"


class VerificationResult(Enum):
    """The result of verifying a signature with one key."""

    GOOD = auto()
    WRONG = auto()
    NOT_AS_PURE_ED25519 = auto()
    """The signature may use Ed25519ph, which cosign produces and Lockwarden does not support."""


@lru_cache(maxsize=64)
def load_key(spki: bytes) -> PublicKeyTypes:
    """Load a DER-encoded public key. Raises InputError if it is invalid or unsupported."""
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, SECP384R1, SECP521R1, EllipticCurvePublicKey
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
    from cryptography.hazmat.primitives.serialization import load_der_public_key

    try:
        key = load_der_public_key(spki)
    except (ValueError, UnsupportedAlgorithm) as error:
        raise InputError(
            "the cosign public key is corrupt or uses an unsupported algorithm", hint=_SUPPORTED_KEYS_HINT
        ) from error
    match key:
        case EllipticCurvePublicKey():
            if isinstance(key.curve, SECP256R1 | SECP384R1 | SECP521R1):
                return key
            key_type = f"ECDSA with curve {key.curve.name}"
        case RSAPublicKey():
            if MIN_RSA_BITS <= key.key_size <= MAX_RSA_BITS:
                return key
            key_type = f"{key.key_size}-bit RSA"
        case Ed25519PublicKey():
            return key
        case _:
            key_type = "not ECDSA, RSA or Ed25519"
    raise InputError(f"unsupported cosign key type ({key_type})", hint=_SUPPORTED_KEYS_HINT)


@lru_cache(maxsize=4_096)
def verify_cosign_signature(spki: bytes, signed: bytes, signature: bytes) -> VerificationResult:
    """Verify a signature over `signed`. Raises InputError for an unsupported key."""
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePublicKey
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
    from cryptography.hazmat.primitives.hashes import SHA256, SHA384, SHA512, HashAlgorithm

    key = load_key(spki)
    try:
        if isinstance(key, EllipticCurvePublicKey):
            digests: dict[int, HashAlgorithm] = {256: SHA256(), 384: SHA384(), 521: SHA512()}
            key.verify(signature, signed, ECDSA(digests[key.curve.key_size]))
        elif isinstance(key, RSAPublicKey):
            key.verify(signature, signed, PKCS1v15(), SHA256())
        else:
            assert isinstance(key, Ed25519PublicKey)  # noqa: S101
            key.verify(signature, signed)
    except InvalidSignature:
        return VerificationResult.NOT_AS_PURE_ED25519 if isinstance(key, Ed25519PublicKey) else VerificationResult.WRONG
    return VerificationResult.GOOD
