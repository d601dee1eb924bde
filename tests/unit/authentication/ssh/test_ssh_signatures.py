"""Parsing and verification of SSH signatures."""

import hashlib
import re
from pathlib import Path

import pytest
from builders.document_signing import (
    NAMESPACE,
    Signer,
    all_signers,
    armored,
    ecdsa,
    ed25519,
    number,
    rsa,
    security_key,
    stable_id,
    string,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.ssh_keys import parse_ssh_key, parse_ssh_key_fields
from lockwarden.core.authentication.ssh.ssh_signature import read_ssh_blob, read_ssh_signature
from lockwarden.core.authentication.ssh.verification import has_user_presence, is_good_ssh

DOCUMENT = b"hello\n"
KINDS = pytest.mark.parametrize("signer", all_signers(), ids=lambda signer: signer.name)


def test_known_vector() -> None:
    signer = ed25519()
    assert signer.fingerprint == "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
    fields = signer.fields(DOCUMENT, namespace="approved-hashes@example.test")
    assert len(fields) == 198
    assert hashlib.sha256(fields).hexdigest() == "1b23c247e7d49dc2fe43af2ff03ca8eadba3d3f88b175fd597ef37278f67739b"
    signature = read_ssh_blob(fields)
    assert signature.key.fingerprint == signer.fingerprint
    assert is_good_ssh(signature, DOCUMENT)


@KINDS
@pytest.mark.parametrize("hash_name", ["sha256", "sha512"])
def test_signature_verifies_only_signed_document(signer: Signer, hash_name: str) -> None:
    signature = read_ssh_signature(signer.over(DOCUMENT, hash_name=hash_name))
    assert (signature.namespace, signature.key.fingerprint) == (NAMESPACE, signer.fingerprint)
    assert is_good_ssh(signature, DOCUMENT)
    assert not is_good_ssh(signature, b"hallo\n")
    assert has_user_presence(signature)


@KINDS
def test_signature_is_bound_to_namespace(signer: Signer) -> None:
    signature = read_ssh_signature(signer.over(DOCUMENT, namespace="git"))
    assert is_good_ssh(signature, DOCUMENT)
    assert not is_good_ssh(replace(signature, namespace=NAMESPACE), DOCUMENT)


def test_substituted_key_fails() -> None:
    for signer, other in ((ed25519(), ed25519(bytes(32))), (ecdsa("nistp256"), ecdsa("nistp256"))):
        signature = read_ssh_signature(signer.over(DOCUMENT))
        assert not is_good_ssh(replace(signature, key=parse_ssh_key(other.blob)), DOCUMENT)


def test_missing_user_presence_is_detected() -> None:
    signature = read_ssh_signature(security_key("sk-ssh-ed25519@openssh.com", flags=0).over(DOCUMENT))
    assert is_good_ssh(signature, DOCUMENT)
    assert not has_user_presence(signature)


ED = ed25519()
GOOD = ED.fields(DOCUMENT)


@table(
    ("text", "message"),
    [
        ("", "BEGIN SSH SIGNATURE"),
        (ED.over(DOCUMENT)[1:], "BEGIN SSH SIGNATURE"),
        (ED.over(DOCUMENT) + "x", "BEGIN SSH SIGNATURE"),
        (ED.over(DOCUMENT) * 2, "BEGIN SSH SIGNATURE"),
        (" " + ED.over(DOCUMENT), "BEGIN SSH SIGNATURE"),
        (ED.over(DOCUMENT).replace("U1NI", "U1N ", 1), "BEGIN SSH SIGNATURE"),
        (ED.over(DOCUMENT).replace("U1NI", "U1N=", 1), "base64"),
        (armored(b""), "BEGIN SSH SIGNATURE"),
        (armored(b"SSHSIX" + GOOD[6:]), "SSHSIG"),
        (armored(GOOD[:-1]), "truncated"),
        (armored(GOOD + b"\0"), "trailing data"),
        (armored(ED.fields(DOCUMENT, hash_name="sha1")), "sha1"),
        (armored(ED.fields(DOCUMENT, hash_name="")), "invalid name"),
        (armored(ED.fields(DOCUMENT, namespace="")), "invalid name"),
        (armored(ED.fields(DOCUMENT, namespace="a b")), "invalid name"),
        (armored(ED.fields(DOCUMENT, reserved=b"x")), "reserved"),
        (armored(replace(ED, blob=string(b"ssh-ed25519") + string(b"1" * 31)).fields(DOCUMENT)), "32 bytes"),
        (armored(replace(ED, blob=ED.blob + b"\0").fields(DOCUMENT)), "trailing data"),
        (armored(replace(ED, blob=b"\0" * 20_000).fields(DOCUMENT)), "16384 bytes"),
        (armored(replace(ED, sign=lambda _: string(b"ssh-ed25519") + string(b"1")).fields(DOCUMENT)), "64 bytes"),
    ],
)
def test_malformed_signature_is_rejected(text: str, message: str) -> None:
    with pytest.raises(MalformedError, match=message):
        read_ssh_signature(text)


@table(
    "numbers",
    [number(5) + string(b""), number(5) + string(b"\x80"), number(5) + string(b"\0\1"), number(5), string(b"\0") * 2],
)
def test_non_canonical_mpint_is_malformed(numbers: bytes) -> None:
    signer = ecdsa("nistp256")
    wrong = replace(signer, sign=lambda _: string(signer.name.encode()) + string(numbers))
    with pytest.raises(MalformedError, match=r"integer|truncated"):
        read_ssh_signature(wrong.over(DOCUMENT))


CURVE = ecdsa("nistp256")


@pytest.mark.parametrize(
    ("blob", "message"),
    [
        (CURVE.blob.replace(b"nistp256", b"nistp384", 1), "curve nistp256"),
        (CURVE.blob[:-65] + b"\x02" + CURVE.blob[-64:], "not a valid nistp256"),
        (string(b"ecdsa-sha2-nistp256") + string(b"nistp256") + string(b"\4" * 64), "not a valid nistp256"),
    ],
    ids=stable_id,
)
def test_ecdsa_key_must_match_named_curve(blob: bytes, message: str) -> None:
    with pytest.raises(MalformedError, match=message):
        parse_ssh_key(blob)


@table(
    ("signer", "message"),
    [
        (replace(ED, blob=string(b"ssh-ed25519-cert-v01@openssh.com") + ED.blob), "certificate"),
        (replace(ED, blob=string(b"ssh-dss") + ED.blob), "ssh-dss"),
        (replace(ED, blob=string(b"ecdsa-sha2-nistp224") + ED.blob), "nistp224"),
        (rsa("ssh-rsa"), "SHA-1"),
        (rsa("rsa-sha2-1024"), "rsa-sha2-1024"),
        (rsa(bits=1024), "1024-bit"),
        (replace(ED, sign=lambda data: rsa().sign(data)), "rsa-sha2-512"),
        (replace(CURVE, sign=lambda data: string(b"webauthn-" + CURVE.name.encode()) + string(b"")), "webauthn"),
    ],
    ids=stable_id,
)
def test_unsupported_algorithm_is_reported(signer: Signer, message: str) -> None:
    with pytest.raises(UnsupportedError, match=message):
        read_ssh_signature(signer.over(DOCUMENT))


def test_another_version_is_unsupported() -> None:
    with pytest.raises(UnsupportedError, match="version 2"):
        read_ssh_blob(GOOD.replace(b"SSHSIG\0\0\0\1", b"SSHSIG\0\0\0\2", 1))


def test_invalid_public_key_fails() -> None:
    off_curve = replace(CURVE, blob=CURVE.blob[:-64] + b"\1" * 64)
    assert not is_good_ssh(read_ssh_signature(off_curve.over(DOCUMENT)), DOCUMENT)
    bad_exponent = replace(rsa(), blob=string(b"ssh-rsa") + number(2) + number(1 << 2048 | 1))
    assert not is_good_ssh(read_ssh_signature(bad_exponent.over(DOCUMENT)), DOCUMENT)


def test_crlf_line_endings_are_accepted() -> None:
    text = ED.over(DOCUMENT)
    assert read_ssh_signature(text.replace("\n", "\r\n")) == read_ssh_signature(text)


def test_key_must_match_declared_type() -> None:
    kind, blob = ED.public.split()
    assert parse_ssh_key_fields(kind, blob).fingerprint == ED.fingerprint
    with pytest.raises(MalformedError, match="ssh-rsa"):
        parse_ssh_key_fields("ssh-rsa", blob)


def test_ssh_keygen_is_used_only_for_signing() -> None:
    """`find-principals` does not verify the signature, so its output proves nothing."""
    root = Path(__file__).parents[4]
    paths = [path for folder in ("cli", "core", "tui") for path in (root / folder).rglob("*.py")]
    texts = [path.read_text(encoding="utf-8") for path in paths]
    operations = {operation for text in texts for operation in re.findall(r'"-Y",\s*"([\w-]+)"', text)}
    assert operations == {"sign"}
    assert not any("find-principals" in text for text in texts)
