"""Rules for following redirects and forwarding credentials."""

import httpx
import pytest

from lockwarden.core.sources.http.redirect_policy import (
    can_send_secrets,
    check_redirect_count,
    filter_headers,
    resolve_redirect,
)
from lockwarden.core.values.errors import NoAnswerError, Stage

HOSTS = frozenset({"registry.example.test", "registry.example.test:80", "localhost:80"})


def follow(url: str, location: str) -> str:
    return str(
        resolve_redirect(httpx.URL(url), location, stage=Stage.VERSIONS, insecure_hosts=frozenset({"plain.test"}))
    )


def test_redirect_is_resolved_without_fragment() -> None:
    assert follow("https://registry.example.test/a/b", "../c?x=1#part") == "https://registry.example.test/c?x=1"
    assert follow("https://registry.example.test/", "https://cdn.example.test/") == "https://cdn.example.test/"
    assert follow("http://plain.test/", "http://plain.test/b") == "http://plain.test/b"


@pytest.mark.parametrize(
    ("url", "location", "reason"),
    [
        ("https://registry.example.test/", "http://plain.test/", "downgrade"),
        ("https://registry.example.test/", "https://127.0.0.1/", "loopback"),
        ("https://registry.example.test/", "ftp://example.test/", "ftp"),
        ("https://registry.example.test/", "/" + "a" * 20_000, "too long"),
    ],
)
def test_unsafe_redirect_is_rejected(url: str, location: str, reason: str) -> None:
    with pytest.raises(NoAnswerError, match=reason) as caught:
        follow(url, location)
    assert caught.value.code == "redirect-refused"


def test_redirect_limit() -> None:
    check_redirect_count(("https://a.test/",) * 2, 2, stage=Stage.VERSIONS)
    with pytest.raises(NoAnswerError, match=r"b\.test") as caught:
        check_redirect_count(("https://a.test/", "https://a.test/", "https://b.test/"), 2, stage=Stage.VERSIONS)
    assert caught.value.code == "too-many-redirects"


@pytest.mark.parametrize(
    ("url", "plain", "trusted", "allowed"),
    [
        ("https://registry.example.test/", False, True, True),
        ("https://other.example.test/", False, True, False),
        ("http://registry.example.test/", True, True, False),
        ("https://registry.example.test/", False, False, False),
    ],
)
def test_secrets_require_own_host_https_and_trusted_chain(url: str, plain: bool, trusted: bool, allowed: bool) -> None:
    assert can_send_secrets(httpx.URL(url), hosts=HOSTS, allow_loopback_http=plain, chain_trusted=trusted) is allowed


def test_secrets_over_loopback_http_require_opt_in() -> None:
    url = httpx.URL("http://localhost/")
    assert can_send_secrets(url, hosts=HOSTS, allow_loopback_http=True, chain_trusted=True)
    assert not can_send_secrets(url, hosts=HOSTS, allow_loopback_http=False, chain_trusted=True)


def test_only_secret_headers_are_removed() -> None:
    headers = {"Accept": "a", "authorization": "Bearer t", "Cookie": "c", "Proxy-Authorization": "p"}
    assert filter_headers(headers, secrets=True) == headers
    assert filter_headers(headers, secrets=False) == {"Accept": "a"}
