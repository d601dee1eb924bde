"""Parsing of OpenSSH `allowed_signers` files."""

from datetime import UTC, datetime, timedelta, timezone

import pytest
from builders.document_signing import NAMESPACE, ed25519, rsa, stable_id, string
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.ssh.allowed_signers import (
    MAX_BYTES,
    AllowedSigners,
    matches_patterns,
    read_allowed_signers,
)
from lockwarden.core.authentication.ssh.errors import MalformedError
from lockwarden.core.authentication.ssh.ssh_keys import parse_ssh_key

ED, OTHER = ed25519(), ed25519(bytes(32))
NAMESPACES = f'namespaces="{NAMESPACE}"'


def read(text: str) -> AllowedSigners:
    return read_allowed_signers(text.encode(), path="keys/allowed_signers", zone=timezone(timedelta(hours=2)))


def test_parses_principals_namespace_and_key() -> None:
    allowed = read(f"# ours\n\n  ada@example.test,*@ops.example.test {NAMESPACES} {ED.public} Ada's laptop\r\n")
    assert allowed.ignored == ()
    (signer,) = allowed.find_by_key(parse_ssh_key(ED.blob))
    assert signer.line == 3
    assert signer.matches_principal("ada@example.test")
    assert signer.matches_principal("bob@ops.example.test")
    assert not signer.matches_principal("bob@example.test")
    assert signer.allows_namespace(NAMESPACE)
    assert not signer.allows_namespace("git")
    assert allowed.find_by_key(parse_ssh_key(OTHER.blob)) == ()


def test_line_without_namespaces_allows_none() -> None:
    (signer,) = read(f"ada@example.test {ED.public}").signers
    assert not signer.allows_namespace(NAMESPACE)
    assert not signer.allows_namespace("git")


def test_principals_may_be_quoted() -> None:
    (signer,) = read(f'"ada@example.test,eve@example.test" {NAMESPACES} {ED.public}').signers
    assert signer.principals == ("ada@example.test", "eve@example.test")


def test_parses_validity_period() -> None:
    text = f'a {NAMESPACES},valid-after="20260101",VALID-BEFORE="202701312359Z" {ED.public}'
    (signer,) = read(text).signers
    assert signer.valid_after == datetime(2025, 12, 31, 22, tzinfo=UTC), "without a Z it is of this machine's zone"
    assert signer.valid_before == datetime(2027, 1, 31, 23, 59, tzinfo=UTC)
    (signer,) = read(f'a {NAMESPACES},valid-before="20270131235958Z" {ED.public}').signers
    assert (signer.valid_after, signer.valid_before) == (None, datetime(2027, 1, 31, 23, 59, 58, tzinfo=UTC))


def test_validity_period_is_inclusive() -> None:
    (signer,) = read(f'a {NAMESPACES},valid-after="20260101Z",valid-before="20270101Z" {ED.public}').signers
    first, last, second = datetime(2026, 1, 1, tzinfo=UTC), datetime(2027, 1, 1, tzinfo=UTC), timedelta(seconds=1)
    assert not signer.is_not_yet_valid(first)
    assert signer.is_not_yet_valid(first - second)
    assert not signer.has_expired(last)
    assert signer.has_expired(last + second)
    (always,) = read(f"a {NAMESPACES} {ED.public}").signers
    assert not always.is_not_yet_valid(first)
    assert not always.has_expired(last)


def test_timestamp_defaults_to_local_time() -> None:
    allowed = read_allowed_signers(f'a valid-after="20260101" {ED.public}'.encode(), path="l")
    assert allowed.signers[0].valid_after == datetime(2026, 1, 1).astimezone(UTC)


@table(
    ("line", "message"),
    [
        (f"a cert-authority {ED.public}", "authority"),
        (f"a cert-authority,{NAMESPACES} {ED.public}", "authority"),
        (f'a made-up="x" {ED.public}', "made-up"),
        (f"a no-touch-required {ED.public}", "no-touch-required"),
        (f"a namespaces {ED.public}", "namespaces"),
        (f"a {NAMESPACES},{NAMESPACES} {ED.public}", "duplicate"),
        (f'a namespaces="git {ED.public}', "invalid signer options"),
        (f"a namespaces=git {ED.public}", "invalid signer options"),
        (f"a {NAMESPACES}, {ED.public}", "invalid signer options"),
        (f'a valid-after="2026" {ED.public}', "timestamp"),
        (f'a valid-after="20261301" {ED.public}', "timestamp"),
        (f'a valid-before="20260101",valid-after="20260101" {ED.public}', "later than"),
        ("a", "not followed by an SSH public key"),
        (f"a {NAMESPACES}", "not followed by an SSH public key"),
        (f"a {NAMESPACES} what is this", "SSH public key|base64"),
        (f"a {ED.public[:-4]}", "truncated|base64"),
        (f"a ssh-rsa {ED.public.split()[1]}", "ssh-rsa"),
        (f"a {replace(ED, blob=string(b'ssh-ed25519-cert-v01@openssh.com')).public}", "certificate"),
        (f"a {rsa(bits=1024).public}", "1024-bit"),
    ],
    ids=stable_id,
)
def test_invalid_line_is_ignored_and_reported(line: str, message: str) -> None:
    allowed = read(f"b {NAMESPACES} {OTHER.public}\n{line}\n")
    assert [signer.line for signer in allowed.signers] == [1]
    ((number, reason),) = [(ignored.line, ignored.reason) for ignored in allowed.ignored]
    assert number == 2
    assert any(part in reason for part in message.split("|")), reason


def test_binary_or_oversized_file_is_rejected() -> None:
    for data in (b"\xff", b"#" * (MAX_BYTES + 1)):
        with pytest.raises(MalformedError):
            read_allowed_signers(data, path="l")


@table(
    ("text", "patterns", "expected"),
    [
        ("ada", ("ada",), True),
        ("ada", ("adam", "ad", "Ada", ""), False),
        ("ada", ("*",), True),
        ("ada", ("a?a",), True),
        ("ada", ("a??a",), False),
        ("ada@x", ("*@x",), True),
        ("ada@y", ("*@x",), False),
        ("ada", ("a*a*a",), False),
        ("adada", ("a*d*a",), True),
        ("abc", ("a*d*c",), False),
        ("aXbYc", ("a*?b*c",), True),
        ("ada", ("*", "!ada"), False),
        ("ada", ("!ada", "*"), False),
        ("ada", ("!eve",), False),
        ("ada", (), False),
        ("aaa", ("aa*aa",), False),
    ],
)
def test_pattern_matching_follows_openssh(text: str, patterns: tuple[str, ...], expected: bool) -> None:
    assert matches_patterns(text, patterns) is expected


def test_pattern_matching_avoids_exponential_backtracking() -> None:
    assert not matches_patterns("a" * 5_000, ("*a" * 40 + "b",))


@pytest.mark.parametrize("encoding", ["utf-16", "utf-8-sig"])
def test_file_saved_on_windows_is_read(encoding: str) -> None:
    text = f"ada {NAMESPACES} {ED.public}\r\n# retired\rbob {NAMESPACES} {OTHER.public}\r\n"
    assert [signer.principals for signer in read_allowed_signers(text.encode(encoding), path="l").signers] == [("ada",)]
