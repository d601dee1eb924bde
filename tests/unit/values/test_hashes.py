"""Hash parsing and the `h1` and `zh` schemes, checked against independently computed values."""

import base64
import hashlib

import pytest
from builders.tables import table

from lockwarden.core.values.errors import InvalidHashError
from lockwarden.core.values.hashes import Hash, compute_h1, zh_of_digest

LICENSE = ("LICENSE.txt", b"example licence\n")
PROGRAM = ("terraform-provider-demo_v1.2.3", b"not a real binary\n")


def members(*files: tuple[str, bytes]) -> list[tuple[bytes, bytes]]:
    return [(name.encode(), hashlib.sha256(content).digest()) for name, content in files]


def test_h1_of_empty_package() -> None:
    # printf '' | openssl sha256 -binary | base64
    assert compute_h1([]).text == "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="


def test_h1_of_two_files_ignores_order() -> None:
    # sha256sum LICENSE.txt terraform-provider-demo_v1.2.3 | openssl sha256 -binary | base64
    expected = "h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE="
    assert compute_h1(members(LICENSE, PROGRAM)).text == expected
    assert compute_h1(members(PROGRAM, LICENSE)).text == expected


def test_directory_entry_changes_h1() -> None:
    expected = "h1:O8d2ciR7AMTVRiBzDLdW0AwdgPbDtuXBL2sOg7HKqvQ="
    assert compute_h1(members(LICENSE, PROGRAM, ("docs/", b""))).text == expected


def test_h1_sorts_names_bytewise() -> None:
    upper, lower, accented = members(("Z", b"1"), ("a", b"2"), ("é", b"3"))
    listing = b"".join(digest.hex().encode() + b"  " + name + b"\n" for name, digest in (upper, lower, accented))
    actual = compute_h1([accented, lower, upper])
    assert actual == compute_h1([upper, lower, accented])
    assert actual.value.endswith("=")
    assert hashlib.sha256(listing).digest() == base64.b64decode(actual.value)


def test_name_with_newline_is_rejected() -> None:
    with pytest.raises(ValueError, match="newline"):
        compute_h1([(b"a\nb", hashlib.sha256(b"").digest())])


def test_zh_is_lowercase_hex() -> None:
    # printf abc | sha256sum
    digest = bytes.fromhex("BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD")
    assert zh_of_digest(digest).text == "zh:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"


@table("text", ["h1:abc", "zh:", "sha256:1", "h9:a:b", "ZH:AB"])
def test_any_scheme_and_any_value_parses(text: str) -> None:
    hash_ = Hash.parse(text)
    assert f"{hash_.scheme}:{hash_.value}" == str(hash_) == text


@pytest.mark.parametrize("text", ["", ":abc", "abc"])
def test_hash_without_scheme_is_rejected_with_hint(text: str) -> None:
    with pytest.raises(InvalidHashError, match="scheme prefix") as caught:
        Hash.parse(text)
    assert "h1:" in caught.value.hint


@table(
    ("text", "reason"),
    [
        ("h2:abc", "scheme"),
        ("ZH:" + "a" * 64, "scheme"),
        ("zh:" + "A" * 64, "lower-case"),
        ("zh:" + "a" * 63, "64"),
        ("zh:" + "a" * 65, "64"),
        ("zh:" + "a" * 64 + "\n", "64"),
        ("zh:" + "１" * 64, "64"),
        ("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU", "base64"),
        ("h1:47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU=", "base64"),
        ("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFV=", "base64"),
        ("h1:é", "base64"),
        ("h1:", "base64"),
    ],
)
def test_unusable_hash_has_reason(text: str, reason: str) -> None:
    hash_ = Hash.parse(text)
    assert reason in hash_.flaw
    assert not hash_.usable


@pytest.mark.parametrize("text", ["zh:" + "0" * 64, "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="])
def test_well_formed_hash_is_usable(text: str) -> None:
    assert Hash.parse(text).usable
