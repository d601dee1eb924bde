"""SOCKS proxies, proxies that fail or hang, and the intermediate CA of a proxy that inspects TLS."""

import asyncio
import socket
import ssl
import time
from pathlib import Path
from typing import Any

import httpx
import pytest
import trustme
from servers.authority import Authority
from servers.https import run_server
from servers.in_process import skip_retry_delays
from servers.proxy import LOST_HANDSHAKE, run_proxy
from servers.socks import CONNECTED, run_socks_proxy

from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.sources.http.transport.errors import explain_transport_error
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import SourceError
from lockwarden.demo.world import Response

URL = "https://mirror.example.test/a.zip"


def serve_package(*_: object) -> Response:
    return Response.from_bytes(b"package")


def try_download(url: str, retries: int = 0, **overrides: Any) -> str:
    """Return "ok" or the problem code."""

    async def fetch() -> None:
        settings = HttpSettings(package_retries=retries, **overrides)
        async with HttpClient(settings, now=time.time) as client, PackageStore(None, now=time.time) as store:
            assert (await download(client, url, store)).size == len(b"package")

    try:
        asyncio.run(asyncio.wait_for(fetch(), 60))
    except SourceError as error:
        return str(error.code)
    return "ok"


@pytest.mark.parametrize(
    ("prefix", "login", "reply", "expected"),
    [
        ("socks5://", b"", CONNECTED, "ok"),
        ("socks5h://", b"", b"\x05\x00\x00\x03\x05proxy\x00\x00", "ok"),
        ("socks5://", b"", b"\x05\x00\x00\x04" + bytes(18), "ok"),
        ("socks5://user:p%40ss@", b"user:p@ss", CONNECTED, "ok"),
        ("socks5://user:unneeded@", b"", CONNECTED, "ok"),
        ("socks5://user:wrong@", b"user:pass", CONNECTED, "proxy-refused"),
        pytest.param(f"socks5://user:{'x' * 256}@", b"user:pass", CONNECTED, "proxy-refused", id="long password"),
        ("socks5://", b"user:pass", CONNECTED, "proxy-refused"),
        ("socks5://", b"", b"\x05\x04\x00\x01" + bytes(6), "proxy-refused"),
        ("socks5://", b"", b"\x05\xf0\x00\x01", "proxy-refused"),
        ("socks5://", b"", b"HTTP/1.1 400", "proxy-refused"),
        ("socks5://", b"", b"", "proxy-refused"),
    ],
)
def test_socks(authority: Authority, prefix: str, login: bytes, reply: bytes, expected: str) -> None:
    with (
        run_server(serve_package, context=authority.server_context) as server,
        run_socks_proxy(server.address, login=login, reply=reply) as proxy,
    ):
        assert try_download(URL, ca_file=str(authority.ca_file), proxies={"https": prefix + proxy}) == expected


@pytest.mark.parametrize("scheme", ["http", "socks5"])
def test_tunnel_does_not_get_the_long_wait_for_a_package(scheme: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        proxy = f"{scheme}://127.0.0.1:{silent.getsockname()[1]}"
        assert try_download(URL, proxies={"https": proxy}, package_stall=0.2) == "timeout"


@pytest.mark.parametrize(
    ("issuer", "name", "expected"),
    [
        ("trusted", "localhost", "ok"),
        ("trusted", "other.example.test", "tls-certificate"),
        ("sibling", "localhost", "tls-certificate"),
        ("root", "localhost", "tls-certificate"),
    ],
)
def test_intermediate_ca_covers_only_its_own_certificates(
    tmp_path: Path, issuer: str, name: str, expected: str
) -> None:
    root = trustme.CA()
    issuers = {"root": root, "trusted": root.create_child_ca(), "sibling": root.create_child_ca()}
    ca_file = str(tmp_path / "ca.pem")
    issuers["trusted"].cert_pem.write_to_path(ca_file)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    issuers[issuer].issue_cert(name).configure_cert(context)
    with run_server(serve_package, context=context) as server:
        assert try_download(server.url, ca_file=ca_file) == expected


@pytest.mark.parametrize(
    ("failures", "expected", "tunnels"),
    [
        ((LOST_HANDSHAKE,), "ok", 2),
        ((LOST_HANDSHAKE,) * 3, "tls-failure", 3),
        ((500, 504), "ok", 3),
        ((503,) * 3, "proxy-refused", 3),
        ((403,), "proxy-refused", 1),
        ((407,), "proxy-refused", 1),
    ],
)
def test_retries_of_a_failed_tunnel(
    authority: Authority, failures: tuple[int, ...], expected: str, tunnels: int
) -> None:
    with (
        skip_retry_delays(),
        run_server(serve_package, context=authority.server_context) as server,
        run_proxy(server.address, hosts=("mirror.example.test",), failures=failures) as proxy,
    ):
        assert try_download(URL, retries=2, ca_file=str(authority.ca_file), proxies={"https": proxy.url}) == expected
        assert len(proxy.connects.requests) == tunnels


@pytest.mark.parametrize(
    ("cause", "is_retried"), [(ssl.SSLEOFError, True), (ssl.SSLZeroReturnError, True), (ssl.SSLError, False)]
)
def test_lost_handshake_is_retried_on_every_python(cause: type[ssl.SSLError], is_retried: bool) -> None:
    error = httpx.ConnectError("")
    error.__cause__ = cause()
    assert explain_transport_error(error, host="a.test", in_body=False).retryable is is_retried
