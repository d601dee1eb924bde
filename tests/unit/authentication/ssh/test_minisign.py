"""Signatures and keys in the minisign and signify formats."""

import base64

import pytest
from builders.document_signing import Minisigner
from builders.tables import table

from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.minisign import read_minisign_key, read_minisign_signature
from lockwarden.core.authentication.ssh.verification import is_good_minisign

DOCUMENT = b"hello\n"
SIGNER = Minisigner()
KEY = read_minisign_key(SIGNER.public)
KNOWN_SIGNATURE = "RUQAAQIDBAUGB5W9EkMWxs6buKMtyf9iQstZnl/JVX6bcNnk6YHUtSNV2t+uis8Y6wBHAirrTCY2AaaAft2KdItK60I8DOSfeAk="


def test_known_vector() -> None:
    text = SIGNER.over(DOCUMENT)
    assert text.split("\n")[1] == KNOWN_SIGNATURE
    assert is_good_minisign(read_minisign_signature(text), DOCUMENT, KEY)
    assert KEY.display_id == "0706050403020100"


@pytest.mark.parametrize("hashed", [True, False])
def test_signature_verifies_only_signed_document(hashed: bool) -> None:
    signature = read_minisign_signature(SIGNER.over(DOCUMENT, hashed=hashed))
    assert (signature.scheme, signature.id) == ("minisign", KEY.id)
    assert is_good_minisign(signature, DOCUMENT, KEY)
    assert not is_good_minisign(signature, b"hallo\n", KEY)


def test_signify_has_no_trusted_comment() -> None:
    signature = read_minisign_signature(SIGNER.by_signify(DOCUMENT))
    assert (signature.scheme, signature.comment) == ("signify", None)
    assert is_good_minisign(signature, DOCUMENT, KEY)
    assert not is_good_minisign(signature, b"hallo\n", KEY)


def test_other_key_with_same_id_fails() -> None:
    other = read_minisign_key(Minisigner(bytes(32)).public)
    assert other.id == KEY.id
    assert not is_good_minisign(read_minisign_signature(SIGNER.over(DOCUMENT)), DOCUMENT, other)


def test_modified_trusted_comment_fails() -> None:
    text = SIGNER.over(DOCUMENT, comment="serial 7").replace("serial 7", "serial 8")
    assert not is_good_minisign(read_minisign_signature(text), DOCUMENT, KEY)


def test_invalid_curve_point_fails() -> None:
    off_curve = read_minisign_key(base64.b64encode(b"Ed" + KEY.id + b"\xff" * 32).decode())
    assert not is_good_minisign(read_minisign_signature(SIGNER.over(DOCUMENT)), DOCUMENT, off_curve)


GOOD = SIGNER.over(DOCUMENT)
LINES = GOOD.split("\n")


def with_line(number: int, data: bytes) -> str:
    lines = [*LINES]
    lines[number] = base64.b64encode(data).decode()
    return "\n".join(lines)


@table(
    ("text", "message"),
    [
        ("", "format"),
        (GOOD + "x", "format"),
        (GOOD.removeprefix("un"), "format"),
        ("\n".join(LINES[:3]), "format"),
        (GOOD.replace(LINES[1], LINES[1] + "="), "base64"),
        (GOOD.replace(LINES[1], "ü" * 8), "base64"),
        (GOOD.replace(LINES[3], LINES[3][:-3] + chr(ord(LINES[3][-3]) + 1) + "=="), "non-canonical"),
        (with_line(1, b"ED" + bytes(8 + 63)), "length"),
        (with_line(3, bytes(63)), "length"),
    ],
)
def test_malformed_signature_is_rejected(text: str, message: str) -> None:
    with pytest.raises(MalformedError, match=message):
        read_minisign_signature(text)


def test_unknown_algorithm_is_unsupported() -> None:
    with pytest.raises(UnsupportedError):
        read_minisign_signature(with_line(1, b"XX" + bytes(72)))
    with pytest.raises(UnsupportedError):
        read_minisign_signature("\n".join([LINES[0], LINES[1], ""]))
    with pytest.raises(UnsupportedError):
        read_minisign_key(base64.b64encode(b"Ex" + bytes(40)).decode())


@pytest.mark.parametrize("text", ["", "RWQ", base64.b64encode(b"Ed" + bytes(39)).decode()])
def test_truncated_key_is_malformed(text: str) -> None:
    with pytest.raises(MalformedError):
        read_minisign_key(text)


def test_crlf_line_endings_are_accepted() -> None:
    assert read_minisign_signature(GOOD.replace("\n", "\r\n")) == read_minisign_signature(GOOD)
