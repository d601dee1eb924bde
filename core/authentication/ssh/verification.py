"""Verifies SSH and minisign signatures with `cryptography`, which is imported lazily."""

import hashlib
from typing import Final

from lockwarden.core.authentication.ssh.minisign import MinisignKey, MinisignSignature
from lockwarden.core.authentication.ssh.ssh_keys import ED25519, RSA, SK_ED25519, SshKey
from lockwarden.core.authentication.ssh.ssh_signature import SshSignature

_USER_PRESENT_FLAG: Final = 1


def has_user_presence(signature: SshSignature) -> bool:
    """Check that the user touched the security key. Always true for other key types."""
    return not signature.key.is_security_key or bool(signature.flags & _USER_PRESENT_FLAG)


def is_good_ssh(signature: SshSignature, document: bytes) -> bool:
    """Verify a signature with its embedded key and namespace.

    The caller must still check the key's owner, the namespace and user presence.
    """
    from cryptography.exceptions import InvalidSignature

    signed = signature.build_signed_data(document)
    if signature.key.is_security_key:
        fields = bytes([signature.flags]) + signature.counter.to_bytes(4)
        signed = _sha256(signature.key.application) + fields + _sha256(signed)
    try:
        _verify(signature, signed)
    except InvalidSignature, ValueError:  # ValueError: invalid curve point or RSA exponent
        return False
    return True


def is_good_minisign(signature: MinisignSignature, document: bytes, key: MinisignKey) -> bool:
    """Verify the signatures on the document and, if present, the trusted comment."""
    if not _is_good_ed25519(key.point, signature.raw, signature.build_signed_data(document)):
        return False
    return signature.comment is None or _is_good_ed25519(
        key.point, signature.comment_signature, signature.raw + signature.comment.encode("utf-8", "surrogateescape")
    )


def _verify(signature: SshSignature, signed: bytes) -> None:
    """Raise InvalidSignature for a bad signature, or ValueError for an invalid key."""
    key = signature.key
    if key.kind in {ED25519, SK_ED25519}:
        from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

        Ed25519PublicKey.from_public_bytes(key.point).verify(signature.raw, signed)
    elif key.kind == RSA:
        _verify_rsa(key, signature, signed)
    else:
        _verify_ecdsa(key, signature, signed)


def _verify_rsa(key: SshKey, signature: SshSignature, signed: bytes) -> None:
    from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicNumbers
    from cryptography.hazmat.primitives.hashes import SHA256, SHA512

    algorithm = SHA512() if signature.algorithm == "rsa-sha2-512" else SHA256()
    RSAPublicNumbers(key.exponent, key.modulus).public_key().verify(signature.raw, signed, PKCS1v15(), algorithm)


def _verify_ecdsa(key: SshKey, signature: SshSignature, signed: bytes) -> None:
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature
    from cryptography.hazmat.primitives.hashes import SHA256, SHA384, SHA512

    assert signature.numbers is not None  # noqa: S101 - always set for ECDSA signatures
    curve, algorithm = {
        "nistp256": (ec.SECP256R1(), SHA256()),
        "nistp384": (ec.SECP384R1(), SHA384()),
        "nistp521": (ec.SECP521R1(), SHA512()),
    }[key.curve]
    public = ec.EllipticCurvePublicKey.from_encoded_point(curve, key.point)
    public.verify(encode_dss_signature(*signature.numbers), signed, ec.ECDSA(algorithm))


def _is_good_ed25519(point: bytes, raw: bytes, signed: bytes) -> bool:
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

    try:
        Ed25519PublicKey.from_public_bytes(point).verify(raw, signed)
    except InvalidSignature, ValueError:
        return False
    return True


def _sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()
