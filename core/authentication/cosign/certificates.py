"""Extracts the claimed identity from a Fulcio certificate, without verifying it.

See Fulcio's "Sigstore OID information". Only the newer, DER-encoded extensions are read.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final

from lockwarden.core.authentication.cosign.strict_json import EvidenceError
from lockwarden.core.authentication.keys.schemes import SignatureScheme, Signer

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

_FULCIO_OID: Final = "1.3.6.1.4.1.57264.1"
_ISSUER, _OTHER_NAME, _REPOSITORY, _REF = 8, 7, 12, 14
_UTF8_STRING_TAG: Final = 0x0C
_LONG_LENGTH_FLAG: Final = 0x80
_MAX_STRING_LENGTH: Final = 2_048


@lru_cache(maxsize=256)
def read_certificate_identity(der: bytes) -> Signer:
    """Return a certificate's unverified identity.

    Raises EvidenceError if the certificate is invalid or does not have exactly one identity.
    """
    from cryptography import x509

    try:
        certificate = x509.load_der_x509_certificate(der)
        names = _read_alternative_names(certificate)
        extensions = {extension.oid.dotted_string: extension.value for extension in certificate.extensions}
    except Exception as error:  # malformed DER can raise many exception types
        raise EvidenceError("has a certificate that cannot be read") from error
    if len(names) != 1:
        raise EvidenceError(f"has a certificate with {len(names)} signer identities instead of one")
    texts = {
        number: _decode_utf8_string(custom.value)
        for number in (_ISSUER, _REPOSITORY, _REF)
        if isinstance(custom := extensions.get(f"{_FULCIO_OID}.{number}"), x509.UnrecognizedExtension)
    }
    return Signer(
        scheme=SignatureScheme.SIGSTORE,
        issuer=texts.get(_ISSUER, ""),
        subject=names[0],
        source_repository=texts.get(_REPOSITORY, ""),
        source_ref=texts.get(_REF, ""),
    )


def _read_alternative_names(certificate: Certificate) -> list[str]:
    from cryptography import x509

    alternative_names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    identities: list[str] = []
    for name in alternative_names:
        if isinstance(name, x509.RFC822Name | x509.UniformResourceIdentifier):
            identities.append(name.value)
        elif isinstance(name, x509.OtherName) and name.type_id.dotted_string == f"{_FULCIO_OID}.{_OTHER_NAME}":
            identities.append(_decode_utf8_string(name.value))
        else:
            identities.append("")
    if not all(0 < len(identity) <= _MAX_STRING_LENGTH for identity in identities):
        raise EvidenceError("has a certificate with an unsupported signer identity (subject alternative name)")
    return identities


def _decode_utf8_string(der: bytes) -> str:
    """Decode a DER UTF8String. Raises EvidenceError for anything else."""
    if len(der) < 2 or der[0] != _UTF8_STRING_TAG:
        raise EvidenceError("has a certificate field that is not a string")
    length, start = der[1], 2
    if length & _LONG_LENGTH_FLAG:
        count = length & ~_LONG_LENGTH_FLAG
        length, start = int.from_bytes(der[2 : 2 + count]), 2 + count
    if not 0 < length <= _MAX_STRING_LENGTH or len(der) != start + length:
        raise EvidenceError("has a certificate field with an invalid length")
    try:
        return der[start:].decode("utf-8")
    except UnicodeDecodeError as error:
        raise EvidenceError("has a certificate field that is not valid UTF-8") from error
