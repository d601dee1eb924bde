"""Rules for following redirects and forwarding credentials."""

from __future__ import annotations

import httpx
import pytest

from lockwarden.core.http.redirect_policy import (
    can_send_secrets,
    check_redirect_count,
    filter_headers,
    resolve_redirect,
)
from lockwarden.core.values.errors import NoAnswerError, Stage

HOSTS = frozenset({"registry.example.test", "registry.example.test:80", "localhost:80"})


def led(url: str, location: str) -> str:
    return str(
        resolve_redirect(httpx.URL(url), location, stage=Stage.VERSIONS, insecure_hosts=frozenset({"plain.test"}))
    )


def test_a_redirect_is_followed_within_https_and_its_fragment_is_dropped() -> None:
    assert led("https://registry.example.test/a/b", "../c?x=1#part") == "https://registry.example.test/c?x=1"
    assert led("https://registry.example.test/", "https://cdn.example.test/") == "https://cdn.example.test/"
    assert led("http://plain.test/", "http://plain.test/b") == "http://plain.test/b"


@pytest.mark.parametrize(
    ("url", "location", "reason"),
    [
        ("https://registry.example.test/", "http://plain.test/", "downgrade"),
        ("https://registry.example.test/", "https://127.0.0.1/", "loopback"),
        ("https://registry.example.test/", "ftp://example.test/", "ftp"),
        ("https://registry.example.test/", "/" + "a" * 20_000, "too long"),
    ],
)
def test_a_redirect_that_leads_where_it_must_not_is_refused_with_the_reason(
    url: str, location: str, reason: str
) -> None:
    with pytest.raises(NoAnswerError, match=reason) as caught:
        led(url, location)
    assert caught.value.code == "redirect-refused"


def test_one_redirect_more_than_the_most_is_too_many() -> None:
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
def test_secrets_go_to_their_own_host_over_https_and_never_again_once_they_were_held_back(
    url: str, plain: bool, trusted: bool, allowed: bool
) -> None:
    assert can_send_secrets(httpx.URL(url), hosts=HOSTS, allow_loopback_http=plain, chain_trusted=trusted) is allowed


def test_secrets_go_over_plain_http_to_this_machine_where_that_is_allowed() -> None:
    url = httpx.URL("http://localhost/")
    assert can_send_secrets(url, hosts=HOSTS, allow_loopback_http=True, chain_trusted=True)
    assert not can_send_secrets(url, hosts=HOSTS, allow_loopback_http=False, chain_trusted=True)


def test_only_the_headers_that_hold_secrets_are_held_back() -> None:
    headers = {"Accept": "a", "authorization": "Bearer t", "Cookie": "c", "Proxy-Authorization": "p"}
    assert filter_headers(headers, secrets=True) == headers
    assert filter_headers(headers, secrets=False) == {"Accept": "a"}
