"""Reading the signer identity from a certificate."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.sigstore import ISSUER, REF, SigstoreWorld
from builders.tables import table
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding

from lockwarden.core.authentication.cosign.certificates import read_certificate_identity
from lockwarden.core.authentication.cosign.strict_json import EvidenceError


@pytest.mark.parametrize(
    ("subject", "name"),
    [
        (x509.RFC822Name("ada@example.test"), "ada@example.test"),
        (x509.OtherName(x509.ObjectIdentifier("1.3.6.1.4.1.57264.1.7"), b"\x0c\x03ada"), "ada"),
    ],
    ids=["mail", "user name"],
)
def test_reads_email_and_username_identities(subject: x509.GeneralName, name: str) -> None:
    der = SigstoreWorld(subject=subject).leaf.public_bytes(Encoding.DER)
    assert read_certificate_identity(der).subject == name


USER_NAME = x509.ObjectIdentifier("1.3.6.1.4.1.57264.1.7")


@table(
    "subject",
    [
        x509.DNSName("example.test"),
        x509.OtherName(x509.ObjectIdentifier("1.2.3.4"), b"\x0c\x03ada"),
        x509.OtherName(USER_NAME, b"\x13\x03ada"),
        x509.OtherName(USER_NAME, b"\x0c\x00"),
        x509.OtherName(USER_NAME, b"\x0c\x01\xff"),
    ],
    ids=["a host", "another name", "no UTF8String", "an empty one", "no UTF-8"],
)
def test_unsupported_subject_name_is_malformed(subject: x509.GeneralName) -> None:
    der = SigstoreWorld(subject=subject).leaf.public_bytes(Encoding.DER)
    with pytest.raises(EvidenceError):
        read_certificate_identity(der)


def test_multiple_identities_are_malformed() -> None:
    def make_certificate(names: list[x509.GeneralName]) -> bytes:
        day = datetime(2026, 1, 1, tzinfo=UTC)
        key = ec.derive_private_key(3, ec.SECP256R1())
        builder = x509.CertificateBuilder().subject_name(x509.Name([])).issuer_name(x509.Name([])).serial_number(1)
        builder = builder.public_key(key.public_key()).not_valid_before(day).not_valid_after(day + timedelta(days=1))
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=True)
        return builder.sign(key, hashes.SHA256()).public_bytes(Encoding.DER)

    two: list[x509.GeneralName] = [x509.RFC822Name("a@example.test"), x509.RFC822Name("b@example.test")]
    with pytest.raises(EvidenceError, match="2 signer identities"):
        read_certificate_identity(make_certificate(two))


def test_reads_long_extension_value() -> None:
    long = f"https://git.example.test/{'x' * 200}"
    world = SigstoreWorld(extensions={8: ISSUER, 12: long, 14: REF})
    assert read_certificate_identity(world.leaf.public_bytes(Encoding.DER)).source_repository == long
