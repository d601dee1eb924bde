"""Tests for the proxy and CA environment variables against real servers."""

import asyncio
import os
import time
from pathlib import Path
from urllib.request import getproxies

import pytest
from contract.faulty_server import Reply
from contract.http_world import OK, Run, World
from servers.authority import Authority
from servers.https import HttpsServer
from servers.proxy import Proxy

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.http.transport.tls import create_tls_context
from lockwarden.core.values.errors import InputError, NoAnswerError, Stage

DISCOVERY = "https://example.test/.well-known/terraform.json"


async def get(environ: dict[str, str], url: str) -> HttpDocument:
    async with HttpClient(HttpSettings.from_environment(environ, proxies=getproxies()), now=time.time) as client:
        return await client.get_document(url, stage=Stage.DISCOVERY, limit=10_000, retries=0)


def test_https_proxy_and_ssl_cert_file_are_used(
    proxy: Proxy, https_server: HttpsServer, authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    document = asyncio.run(get({"SSL_CERT_FILE": str(authority.ca_file)}, "https://registry.opentofu.org/nothing"))
    assert document.status == 404


def test_proxy_rejection_is_reported(proxy: Proxy, authority: Authority, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    with pytest.raises(NoAnswerError) as caught:
        asyncio.run(get({"SSL_CERT_FILE": str(authority.ca_file)}, "https://elsewhere.invalid/"))
    assert caught.value.code == "proxy-refused"


def test_loopback_bypasses_proxy(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        for host in ("localhost", "127.0.0.1"):
            world.server.on("/a", OK)
            assert (await world.get(world.server.url("/a", host=host))).status == 200

    for name in ("HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"):
        monkeypatch.setenv(name, "http://127.0.0.1:9")
    run(scenario)


@pytest.mark.parametrize("value", ["socks4://127.0.0.1:1080", "gopher://proxy.example.test"])
def test_unsupported_proxy_scheme_is_input_error(value: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", value)
    with pytest.raises(InputError, match="HTTPS_PROXY"):
        asyncio.run(get({}, DISCOVERY))


def test_certificate_issuer_is_not_looked_up_behind_a_proxy(
    proxy: Proxy, https_server: HttpsServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    with pytest.raises(NoAnswerError) as caught:
        asyncio.run(get({}, DISCOVERY))
    assert caught.value.code == "tls-certificate"
    assert "issuer" not in caught.value.message


def test_ca_directory_accepts_any_filename(run: Run, authority: Authority, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        assert (await world.get(world.server.on("/a", OK))).status == 200

    (tmp_path / "ca").mkdir()
    (tmp_path / "empty").mkdir()
    (tmp_path / "ca" / "company").write_bytes(authority.ca_file.read_bytes())
    (tmp_path / "ca" / "readme.txt").write_text("not a certificate")
    (tmp_path / "ca" / "folder").mkdir()
    run(scenario, ca_file="", ca_folders=os.pathsep.join([str(tmp_path / "empty"), str(tmp_path / "ca")]))


def test_ca_file_and_directory_can_be_combined(run: Run, authority: Authority, tmp_path: Path) -> None:
    async def scenario(world: World) -> None:
        assert (await world.get(world.server.on("/a", Reply(status=404)))).status == 404

    run(scenario, ca_folders=str(tmp_path))


@pytest.mark.parametrize("content", [None, b"no certificate"])
def test_invalid_ca_file_is_input_error(content: bytes | None, tmp_path: Path) -> None:
    path = tmp_path / "ca.pem"
    if content is not None:
        path.write_bytes(content)
    with pytest.raises(InputError, match="SSL_CERT_FILE"):
        asyncio.run(get({"SSL_CERT_FILE": str(path)}, DISCOVERY))


def test_missing_ca_directory_is_input_error(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="SSL_CERT_DIR"):
        create_tls_context(ca_directories=str(tmp_path / "nothing"))
