"""Proxy selection follows the rules of Go's `httpproxy` package."""

import asyncio
from collections.abc import Mapping

import httpx
import pytest
from builders.tables import table

from lockwarden.core.sources.http.transport.connections import TlsContexts, open_client
from lockwarden.core.sources.http.transport.proxies import select_proxy, uses_proxy
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.system import environment as surroundings
from lockwarden.core.values.errors import InputError

PROXY = "http://proxy.example.test:3128"
SOCKS = "socks5://proxy.example.test:1080"


@table(
    ("no_proxy", "host", "proxied"),
    [
        (" , ", "a.test", True),
        ("b.test, *", "a.test", False),
        ("A.Test", "a.test", False),
        ("a.test", "x.a.test:8443", False),
        ("a.test", "xa.test", True),
        (".a.test", "a.test", True),
        (".a.test", "x.a.test", False),
        ("*.a.test", "a.test", True),
        ("*.a.test", "x.y.a.test", False),
        ("*a.test", "xa.test", True),
        ("a.test:443", "a.test", False),
        ("a.test:443", "a.test:8443", True),
        ("bücher.test", "xn--bcher-kva.test", False),
        ("192.0.2.1", "192.0.2.1", False),
        ("192.0.2.1:80", "192.0.2.1", True),
        ("192.0.2.1/25", "192.0.2.127", False),
        ("192.0.2.1/25", "192.0.2.128", True),
        ("192.0.2.0/24,2001:db8::/32", "[2001:db8::5]", False),
        ("2001:db8:0::5", "[2001:db8::5]", False),
        ("[2001:db8::5]:443", "[2001:db8::5]", False),
        ("[2001:db8::5]:80", "[2001:db8::5]", True),
        ("[::1],fd00::/8,:443,a..b,<local>,https://a.test", "a.test", True),
        ("", "localhost", False),
        ("", "127.0.0.2", False),
        ("", "[::1]", False),
    ],
)
def test_no_proxy_matching(no_proxy: str, host: str, proxied: bool) -> None:
    assert uses_proxy({"https": PROXY, "no": no_proxy}, httpx.URL(f"https://{host}/")) is proxied


@table(
    ("proxies", "expected"),
    [
        ({}, None),
        ({"https": "", "http": PROXY}, None),
        ({"https": "proxy.example.test:3128"}, PROXY),
        ({"all": PROXY}, PROXY),
        ({"all": SOCKS}, None),
        ({"all": "http://[::1"}, None),
        ({"https": PROXY, "all": SOCKS}, PROXY),
    ],
)
def test_https_proxy_selection(proxies: Mapping[str, str], expected: str | None) -> None:
    proxy = select_proxy(proxies, "https")
    assert (proxy and str(proxy.url)) == expected


@pytest.mark.parametrize(
    "proxy", ["gopher://proxy.example.test", "http://[::1", "http://", "a.test:99999", "socks4://a.test"]
)
def test_invalid_https_proxy_is_an_input_error(proxy: str) -> None:
    with pytest.raises(InputError, match="HTTPS_PROXY"):
        select_proxy({"https": proxy}, "https")


def test_invalid_http_proxy_is_an_error_only_if_plain_http_is_allowed() -> None:
    asyncio.run(open_client(HttpSettings(proxies={"http": "ftp://a.test"}), None).aclose())
    with pytest.raises(InputError, match="HTTP_PROXY"):
        open_client(HttpSettings(proxies={"http": "ftp://a.test"}, insecure_http_hosts=frozenset({"a.test"})), None)


@pytest.mark.parametrize(("upper_case", "expected"), [(PROXY, PROXY), ("", SOCKS)])
def test_upper_case_variable_wins_unless_empty(monkeypatch: pytest.MonkeyPatch, upper_case: str, expected: str) -> None:
    monkeypatch.setenv("HTTPS_PROXY", upper_case)
    monkeypatch.setenv("https_proxy", SOCKS)
    assert surroundings.get_proxies()["https"] == expected


def test_clients_share_a_tls_context_only_if_they_name_the_same_files(tmp_path) -> None:
    contexts = TlsContexts()
    first = contexts.get(HttpSettings())
    assert contexts.get(HttpSettings(offline=True)) is first
    assert contexts.get(HttpSettings(ca_folders=str(tmp_path))) is not first
    with pytest.raises(InputError):
        contexts.get(HttpSettings(client_certificate=str(tmp_path / "missing.pem")))
