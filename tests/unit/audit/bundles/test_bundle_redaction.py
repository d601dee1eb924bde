"""Redacting secrets and local paths from URLs, responses and errors."""

import json
from unittest.mock import patch

import pytest
from builders.tables import table

from lockwarden.core.audit.bundles import redaction
from lockwarden.core.audit.bundles.redaction import (
    SecretMatcher,
    assign_redacted_urls,
    extract_url_secrets,
    redact_body,
    redact_local_paths,
    redact_reference,
    strip_url_secrets,
)

BASE = "https://registry.example.test/v1/one/download?token=s3cret-value"


@table(
    ("url", "expected"),
    [
        ("https://host.example.test/path?sig=abc#part", "https://host.example.test/path"),
        ("https://ann:pw@host.example.test/path?x", "https://user@host.example.test/path"),
        ("packages/one.zip?sig=abc", "packages/one.zip"),
        ("https://host.example.test/a@b", "https://host.example.test/a@b"),
    ],
)
def test_url_credentials_query_and_fragment_are_stripped(url: str, expected: str) -> None:
    assert strip_url_secrets(url) == expected


def test_colliding_urls_are_numbered_by_content() -> None:
    assert assign_redacted_urls({"https://h/a?x=2": "B", "https://h/a?x=1": "A", "https://h/b?y": "C"}) == {
        "https://h/a?x=1": "https://h/a?1",
        "https://h/a?x=2": "https://h/a?2",
        "https://h/b?y": "https://h/b",
    }
    assert set(assign_redacted_urls({"https://h/a?x=2": "A", "https://h/a?x=1": "A", "https://h/a": "A"}).values()) == {
        "https://h/a"
    }


@table(
    ("text", "expected"),
    [
        ("plain words? yes", "plain words? yes"),
        ("C#", "C#"),
        ("what?", "what?"),
        ("../one.zip?sig=abc", "../one.zip?2"),
        ("https://registry.example.test/v1/one.zip?sig=abc", "https://registry.example.test/v1/one.zip?2"),
        ("https://other.example.test/x?sig=abc#f", "https://other.example.test/x"),
        ("see https://other.example.test/x?sig=abc or ask", "see https://other.example.test/x or ask"),
        ("https://ann:pw@other.example.test/x", "https://user@other.example.test/x"),
        ("ann@example.test", "ann@example.test"),
        ("http://[bad?x=1", "http://[bad"),
    ],
)
def test_urls_in_text_are_redacted(text: str, expected: str) -> None:
    names = {"https://registry.example.test/v1/one.zip?sig=abc": "https://registry.example.test/v1/one.zip?2"}
    assert redact_reference(text, BASE, names) == expected


TOKEN = "Zm9vYmFyMTIzNDU2Nzg5MGFiY2RlZkFCQ0RFRg"


@table(
    "body",
    [
        '{"download_url": "https://h.example.test/TOKEN/a.zip"}',
        '{"archives": {"linux_amd64": {"URL"\n:\n"../TOKEN/a.zip"}}}',
        '{"providers.v1": "/TOKEN/providers/"}',
        '{"versions": [], "warnings": ["See https://h.example.test/a?sig=TOKEN"]}',
        '{"versions": [], "next": "/page#TOKEN"}',
        '["https://me:TOKEN@h.example.test/a"]',
        r'{"link": "https:\/\/h.example.test\/v1\/object\/TOKEN"}',
        r'{"link": "https://h.example.test/a\u003fsig=TOKEN"}',
        r'{"link": "https://me:TOKEN\u0040h.example.test/a"}',
    ],
    ids=["link", "relative link", "service", "query", "fragment", "login", "object", "escaped query", "escaped login"],
)
def test_one_secret_in_a_document_is_enough_to_redact_it(body: str) -> None:
    redacted = redact_body(body.replace("TOKEN", TOKEN).encode(), BASE, {}, has_links=True)
    assert TOKEN.encode() not in redacted
    assert json.loads(redacted)


def test_list_of_versions_is_not_decoded() -> None:
    body = b'{"versions": [{"version": "1.0.0", "platforms": [{"os": "linux", "arch": "amd64"}]}]}'
    with patch.object(redaction, "_redact_document") as redact:
        assert redact_body(body, BASE, {}, has_links=True) == body
    redact.assert_not_called()


def test_body_redaction_changes_only_urls() -> None:
    body = (
        b'\xef\xbb\xbf{"a" : "x",\t"url":"https:\\/\\/h.example.test\\/p?sig=abc",'
        b' "\xc3\xa9": "\xc3\xa9?", "n": 1e3, "a":2}'
    )
    assert redact_body(body, BASE, {}) == body.replace(
        b'"https:\\/\\/h.example.test\\/p?sig=abc"', b'"https://h.example.test/p"'
    )
    same = b'{"no": "url"}'
    assert redact_body(same, BASE, {}) == same
    assert (
        redact_body(b'<a href="https://h.example.test/p?sig=abc">', BASE, {}) == b'<a href="https://h.example.test/p">'
    )
    assert redact_body(b'{"broken \xff ?": "\\x?"', BASE, {}) == b'{"broken \xff ?": "\\x?"'


def test_local_paths_are_redacted_except_in_server_message() -> None:
    roots = ("/home/ann/my mirror", "/home/ann")
    message = (
        "the folder /home/ann/my mirror/x cannot be read (/srv/y, ~/z, C:\\k) of https://h.example.test/path and/or"
    )
    assert redact_local_paths(message, roots) == (
        "the folder (a local path) cannot be read ((a local path), (a local path), (a local path)) of"
        " https://h.example.test/path and/or"
    )
    assert redact_local_paths("https://h.example.test/home/ann/x of file:/home/ann/y", roots) == (
        "https://h.example.test/home/ann/x of file:(a local path)"
    )
    server_error = "https://h.example.test/v2/ returned 404 (server message: “no /v2/x here”)"
    assert redact_local_paths(server_error, roots, "no /v2/x here") == server_error
    assert (
        redact_local_paths(f"{server_error} in /home/ann/x", roots, "no /v2/x here")
        == f"{server_error} in (a local path)"
    )


def test_secrets_are_extracted_from_url() -> None:
    assert set(extract_url_secrets("https://ann:longpassword@h/p?sig=0123456789&n=1")) == {
        "sig=0123456789&n=1",
        "0123456789",
        "ann:longpassword",
        "longpassword",
    }
    assert set(
        extract_url_secrets("https://h/p?file=terraform-provider-one_1.0.0_linux_amd64.zip&x=aB3aB3aB3aB3aB3aB3aB3")
    ) == {
        "file=terraform-provider-one_1.0.0_linux_amd64.zip&x=aB3aB3aB3aB3aB3aB3aB3",
        "aB3aB3aB3aB3aB3aB3aB3",
    }


@pytest.mark.parametrize("others", [0, 1000])
def test_secret_matches_at_any_offset(others: int) -> None:
    secrets = SecretMatcher(["0123456789", "n=1", *(f"01234567{number:06}x" for number in range(others))])
    for content in (b"0123456789", b"... 0123456789 ...", b"012345670123456789"):
        assert secrets.matches(content)
    for content in (b"", b"... n=1 ...", b"012345678", b"0123456 789"):
        assert not secrets.matches(content)


@table(
    "body",
    [
        b"?" + b"http" * 100_000,
        b'{"?' + b'\\"' * 200_000,
        b'{"?' + b'\\"' * 200_000 + b"\\\n",
        b'{"a": "' + b"a." * 200_000 + b' ?"}',
        b'{"a": "' + b"a" * 300_000 + b'?x y"}',
    ],
    ids=["a scheme without end", "no end of a text", "no end behind a line", "no reference", "no place"],
)
def test_pathological_input_does_not_hang(body: bytes) -> None:
    assert redact_body(body, BASE, {}) == body
    assert redact_body(body, BASE, {}, has_links=True) == body


def test_url_is_found_after_any_prefix() -> None:
    url = b"https://h.example.test/a"
    for prefix in (b"", b"1", b"z" * 100, b"1" * 100, b"+" * 100):
        assert redact_body(prefix + url + b"?sig=abc", BASE, {}) == prefix + url
