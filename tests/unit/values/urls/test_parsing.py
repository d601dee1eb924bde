"""Host normalization, resolution and redaction of untrusted URLs."""

from collections.abc import Callable
from functools import partial

import httpx
import pytest
from builders.tables import table

from lockwarden.core.sources.http.redirect_policy import resolve_redirect
from lockwarden.core.values.errors import BadAnswerError, InvalidAddressError, Stage
from lockwarden.core.values.urls.parsing import (
    get_url_host,
    is_host_listed,
    join_url,
    normalise_host,
    redact_url,
    resolve_url,
    validate_request_url,
)


@table(
    ("url", "host"),
    [
        ("https://Example.TEST/a", "example.test"),
        ("https://example.test:443/", "example.test"),
        ("https://example.test:8443/", "example.test:8443"),
        ("http://example.test/", "example.test:80"),
        ("https://bücher.test/", "xn--bcher-kva.test"),
        ("https://[::1]:8443/", "[::1]:8443"),
        ("https://[0:0::1]/", "[::1]"),
        ("http://[2001:DB8::1]/", "[2001:db8::1]:80"),
    ],
)
def test_url_host_is_normalized(url: str, host: str) -> None:
    assert get_url_host(httpx.URL(url)) == host


@table(
    ("text", "host"),
    [
        ("Mirror.Example.test", "mirror.example.test"),
        ("mirror.example.test:443", "mirror.example.test"),
        ("mirror.example.test:08080", "mirror.example.test:8080"),
        ("bücher.test:8443", "xn--bcher-kva.test:8443"),
        ("XN--bcher-kva.test", "xn--bcher-kva.test"),
        ("xn--bcher-kva.test:443", "xn--bcher-kva.test"),
        ("127.0.0.1:5000", "127.0.0.1:5000"),
        ("[::1]", "[::1]"),
        ("[::1]:443", "[::1]"),
        ("[0:0::1]:8080", "[::1]:8080"),
        ("[2001:DB8::1]", "[2001:db8::1]"),
    ],
)
def test_user_supplied_host_is_normalized(text: str, host: str) -> None:
    assert normalise_host(text) == host


@table(
    "text",
    [
        "",
        "a b",
        "https://mirror.example.test",
        "user@mirror.example.test",
        "mirror.example.test/path",
        "mirror.example.test:",
        "mirror.example.test:a",
        "mirror.example.test:65536",
        "xn--bcher-kva.test:65536",
        "::1",
        "::1:8080",
        "[::1",
        "[::1]:",
        "[::1]:65536",
        "[::1]8080",
        "[1.2.3.4]",
        "[::1::2]",
        "[fe80::1%eth0]",
    ],
)
def test_invalid_host_is_rejected(text: str) -> None:
    with pytest.raises(InvalidAddressError):
        normalise_host(text)


@table(
    ("host", "expected"),
    [
        ("a.test:80", True),
        ("a.test", True),
        ("a.test.evil.test:80", False),
        ("b.test:8080", True),
        ("b.test:80", False),
        ("b.test", False),
        ("[::1]:5000", True),
        ("[::2]:8080", True),
        ("[::2]", False),
        ("[::2]:80", False),
    ],
)
def test_listed_host_without_port_matches_any_port(host: str, expected: bool) -> None:
    assert is_host_listed(host, frozenset({"a.test", "b.test:8080", "[::1]", "[::2]:8080"})) is expected


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("https://user:s3cret@example.test/a?token=s3cret#s3cret", "https://example.test/a"),
        ("https://example.test:8443/" + "a/" * 200, "https://example.test:8443/" + "a/" * 137 + "…"),
        ("https://example.test:port/s3cret", "(invalid URL)"),
    ],
)
def test_redact_url_removes_secrets(url: str, expected: str) -> None:
    assert redact_url(url) == expected


@table(
    ("reference", "url"),
    [
        ("SHA256SUMS", "https://example.test/v1/SHA256SUMS"),
        ("/releases/a.zip#part", "https://example.test/releases/a.zip"),
        ("//cdn.example.test/a.zip", "https://cdn.example.test/a.zip"),
        ("../../../a.zip", "https://example.test/a.zip"),
        ("http://plain.example.test/", "http://plain.example.test/"),
        ("?page=2", "https://example.test/v1/doc?page=2"),
    ],
)
def test_reference_is_relative_to_document(reference: str, url: str) -> None:
    assert resolve_url("https://example.test/v1/doc", reference, stage=Stage.METADATA) == url


@pytest.mark.parametrize("reference", ["../" * 400_000, "https://example.test:port/", "a\x00b"])
def test_overlong_or_invalid_reference_is_rejected(reference: str) -> None:
    with pytest.raises(BadAnswerError) as caught:
        resolve_url("https://example.test/v1/doc", reference, stage=Stage.METADATA)
    assert (caught.value.code, caught.value.stage) == ("url-refused", Stage.METADATA)
    assert len(caught.value.message) < 200


@table("url", ["http://localhost:80/", "http://127.0.0.1/", "http://[::1]/", "https://[::2]/"])
def test_loopback_http_and_ip_literals_are_allowed(url: str) -> None:
    assert validate_request_url(url, stage=Stage.INDEX, insecure_hosts=frozenset()).host


def test_abbreviated_loopback_does_not_allow_http() -> None:
    with pytest.raises(BadAnswerError, match="plain HTTP"):
        validate_request_url("http://127.1/", stage=Stage.INDEX, insecure_hosts=frozenset())


@pytest.mark.parametrize("host", ["[2001:db8::1]", "[2001:db8::1]:8080"])
def test_http_to_ipv6_requires_listed_host(host: str) -> None:
    hosts = frozenset({host})
    assert validate_request_url("http://[2001:db8:0::1]:8080/", stage=Stage.INDEX, insecure_hosts=hosts).port == 8080
    with pytest.raises(BadAnswerError, match="plain HTTP"):
        validate_request_url("http://[2001:db8::2]:8080/", stage=Stage.INDEX, insecure_hosts=hosts)


@table(
    ("base", "reference", "url"),
    [
        ("https://a.test//x//doc.json", "p.zip", "https://a.test//x//p.zip"),
        ("https://a.test//x//doc.json?v=1", "sub/p.zip?q=2", "https://a.test//x//sub/p.zip?q=2"),
        ("https://a.test/x/y/doc.json", "../p.zip", "https://a.test/x/p.zip"),
        ("https://a.test//x/doc.json", "/p//z.zip", "https://a.test/p//z.zip"),
        ("https://a.test//x/doc.json", "https://b.test//p.zip", "https://b.test//p.zip"),
        ("https://a.test//x/doc.json", "//b.test//p.zip", "https://b.test//p.zip"),
        ("https://a.test//x/doc.json", "", "https://a.test//x/doc.json"),
    ],
)
def test_empty_path_segments_are_preserved(base: str, reference: str, url: str) -> None:
    assert resolve_url(base, reference, stage=Stage.ARCHIVES) == url
    if reference:
        target = resolve_redirect(httpx.URL(base), reference, stage=Stage.ARCHIVES, insecure_hosts=frozenset())
        assert str(target) == url


@pytest.mark.parametrize(
    ("url", "hint"),
    [
        ("https://user:geheim@a.test/", "`credentials`"),
        ("http://a.test/", "--insecure-http"),
        ("ftp://a.test/", "https://"),
    ],
)
def test_rejected_url_has_specific_hint(url: str, hint: str) -> None:
    with pytest.raises(BadAnswerError) as caught:
        validate_request_url(url, stage=Stage.INDEX, insecure_hosts=frozenset())
    assert hint in caught.value.hint
    assert "geheim" not in f"{caught.value} {caught.value.hint}"


BASES = (
    "https://example.test/a/b",
    "https://example.test:8443/a//b/",
    "https://user:pass@example.test/a?b=c#d",
    "http://[::1]:8080/x",
    "https://example.test",
    "https://bücher.test/ü",
)
REFERENCES = (
    "/v1/providers/",
    "//other.test/a",
    "/a//b",
    "/a/../b",
    "/a/.",
    "/.hidden",
    "/a.b/c",
    "/%zz/%7e~",
    "/a;b/c;",
    "/a?b",
    "/a?",
    "/a#b",
    "/ü",
    "?q",
    "https://other.test",
    "https://other.test/a/../b",
    "https://other.test/a;x?y=z",
    "https://other.test/a?y=z&",
    "https://other.test/a?",
    "https://other.test/a#f",
    "HTTPS://Other.TEST:443/A b",
    "http://other.test/a",
    "https://u@other.test/a",
    "https://[::2]/a",
    "https:///a",
    "https:a",
    "ftp://other.test/a",
)


@table("base", BASES)
def test_join_url_matches_httpx(base: str) -> None:
    """Compare the fast path for absolute paths and URLs with the RFC 3986 resolution in httpx."""
    start = httpx.URL(base)
    for reference in REFERENCES:
        assert try_join(partial(join_url, start), reference) == try_join(start.join, reference)


def try_join(join: Callable[[str], httpx.URL], reference: str) -> str:
    try:
        return str(join(reference))
    except (httpx.InvalidURL, ValueError) as error:
        return type(error).__name__


@table("url", [*BASES, *REFERENCES])
def test_redact_url_matches_httpx(url: str) -> None:
    expected = httpx.URL(url).copy_with(username=None, password=None, query=None, fragment=None)
    assert redact_url(url) == redact_url(httpx.URL(url)) == str(expected)
