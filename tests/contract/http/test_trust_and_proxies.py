"""Tests for CA trust and client certificates, with and without a proxy."""

import asyncio
import os
import ssl
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.request import getproxies

import pytest
import trustme
import truststore
from contract.http_world import JSON
from servers.https import HttpsServer, run_server
from servers.proxy import Proxy, run_proxy

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.http.transport.tls import create_tls_context
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage
from lockwarden.demo.world import Response

CORP = "mirror.corp.invalid"
"""A host that is reachable only through the test proxy."""
Environment = Callable[[Path, Path, pytest.MonkeyPatch], dict[str, str]]


def use_system_store(ca_file: Path, directory: Path, patch: pytest.MonkeyPatch) -> dict[str, str]:
    """Replace OpenSSL's default bundle through the process environment."""
    patch.setenv("SSL_CERT_FILE", str(ca_file))
    return {}


def use_ca_file(ca_file: Path, directory: Path, patch: pytest.MonkeyPatch) -> dict[str, str]:
    return {"SSL_CERT_FILE": str(ca_file)}


def use_ca_directory(ca_file: Path, directory: Path, patch: pytest.MonkeyPatch) -> dict[str, str]:
    (directory / "corp").write_bytes(ca_file.read_bytes())
    return {"SSL_CERT_DIR": str(directory)}


def use_file_and_directories(ca_file: Path, directory: Path, patch: pytest.MonkeyPatch) -> dict[str, str]:
    """Put an unrelated CA in the file and the correct CA in the second directory."""
    other = directory / "other.pem"
    trustme.CA().cert_pem.write_to_path(str(other))
    (directory / "empty").mkdir()
    (directory / "right").mkdir()
    (directory / "right" / "corp.crt").write_bytes(ca_file.read_bytes())
    directories = os.pathsep.join([str(directory / "empty"), str(directory / "right")])
    return {"SSL_CERT_FILE": str(other), "SSL_CERT_DIR": directories}


TRUST = [use_system_store, use_ca_file, use_ca_directory, use_file_and_directories]


@pytest.fixture(scope="module")
def corp() -> trustme.CA:
    return trustme.CA(organization_name="Corp Inc.")


@pytest.fixture
def ca_file(corp: trustme.CA, tmp_path: Path) -> Path:
    path = tmp_path / "corp-ca.pem"
    corp.cert_pem.write_to_path(str(path))
    return path


@pytest.fixture
def ca_directory(tmp_path: Path) -> Path:
    directory = tmp_path / "certificates"
    directory.mkdir()
    return directory


def respond(host: str, path: str, headers: object) -> Response:
    return Response(headers=tuple(JSON.items()), body=b"{}")


@pytest.fixture
def server(corp: trustme.CA) -> Iterator[HttpsServer]:
    """A server that does not request a client certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    corp.issue_cert(CORP, "localhost").configure_cert(context)
    with run_server(respond, context=context) as running:
        yield running


@pytest.fixture(params=[ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3], ids=["TLS 1.2", "TLS 1.3"])
def mtls_server(corp: trustme.CA, request: pytest.FixtureRequest) -> Iterator[HttpsServer]:
    """A server that requires a client certificate from its own CA."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    corp.issue_cert(CORP, "localhost").configure_cert(context)
    context.minimum_version = context.maximum_version = request.param
    corp.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED
    with run_server(respond, context=context) as running:
        yield running


@pytest.fixture
def corp_proxy(server: HttpsServer) -> Iterator[Proxy]:
    with run_proxy(server.address, hosts=(CORP,)) as running:
        yield running


def get(environ: dict[str, str], url: str) -> int:
    async def main() -> int:
        async with HttpClient(HttpSettings.from_environment(environ, proxies=getproxies()), now=time.time) as client:
            return (await client.get_document(url, stage=Stage.INDEX, limit=1000, retries=0)).status

    return asyncio.run(main())


def expect_error(environ: dict[str, str], url: str) -> SourceError:
    with pytest.raises(NoAnswerError) as caught:
        get(environ, url)
    return caught.value


@pytest.mark.parametrize("trust", TRUST)
@pytest.mark.parametrize("proxied", [False, True], ids=["directly", "through a proxy"])
def test_private_ca_is_trusted_from_each_location(
    server: HttpsServer,
    corp_proxy: Proxy,
    ca_file: Path,
    ca_directory: Path,
    monkeypatch: pytest.MonkeyPatch,
    trust: Environment,
    proxied: bool,
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", corp_proxy.url)
    url = f"https://{CORP}/" if proxied else server.url
    assert expect_error({}, url).code == "tls-certificate"
    before = len(corp_proxy.connects.requests)
    assert get(trust(ca_file, ca_directory, monkeypatch), url) == 200
    assert len(corp_proxy.connects.requests) == before + proxied


def test_linux_ca_bundle_is_loaded_once(corp: trustme.CA, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.platform", "linux")
    with corp.cert_pem.tempfile() as bundle:
        monkeypatch.setenv("SSL_CERT_FILE", bundle)  # moves OpenSSL's default bundle
        context = create_tls_context()
    assert context.get_ca_certs(binary_form=True) == [ssl.PEM_cert_to_DER_cert(corp.cert_pem.bytes().decode())]
    assert (context.verify_mode, context.check_hostname) == (ssl.CERT_REQUIRED, True)


@pytest.mark.parametrize(
    ("platform", "bundle"), [("darwin", __file__), ("linux", "missing.pem")], ids=["macOS", "Linux"]
)
def test_other_system_stores_use_truststore(platform: str, bundle: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.platform", platform)
    monkeypatch.setenv("SSL_CERT_FILE", bundle)
    assert isinstance(create_tls_context(), truststore.SSLContext)


@pytest.mark.parametrize("trust", TRUST)
@pytest.mark.parametrize("together", [False, True], ids=["two files", "one file"])
def test_client_certificate_is_sent_when_required(
    corp: trustme.CA,
    mtls_server: HttpsServer,
    ca_file: Path,
    ca_directory: Path,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    trust: Environment,
    together: bool,
) -> None:
    environ = trust(ca_file, ca_directory, monkeypatch) | write_client_certificate(corp, tmp_path, together=together)
    assert get(environ, mtls_server.url) == 200


def test_unneeded_client_certificate_is_harmless(corp: trustme.CA, server: HttpsServer, tmp_path: Path) -> None:
    environ = {"SSL_CERT_FILE": str(tmp_path / "corp-ca.pem")} | write_client_certificate(corp, tmp_path)
    corp.cert_pem.write_to_path(environ["SSL_CERT_FILE"])
    assert get(environ, server.url) == 200


def test_client_certificate_works_through_proxy(
    corp: trustme.CA, mtls_server: HttpsServer, ca_file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with run_proxy(mtls_server.address, hosts=(CORP,)) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url)
        environ = {"SSL_CERT_FILE": str(ca_file)} | write_client_certificate(corp, tmp_path)
        assert get(environ, f"https://{CORP}/") == 200
        assert [request.host for request in proxy.connects.requests] == [CORP]


def write_client_certificate(authority: trustme.CA, directory: Path, *, together: bool = False) -> dict[str, str]:
    """Write a client certificate and return the environment variables that select it."""
    issued = authority.issue_cert("someone@corp.invalid")
    if together:
        issued.private_key_and_cert_chain_pem.write_to_path(str(directory / "client.pem"))
        return {"LOCKWARDEN_CLIENT_CERT": str(directory / "client.pem")}
    issued.cert_chain_pems[0].write_to_path(str(directory / "client.crt"))
    issued.private_key_pem.write_to_path(str(directory / "client.key"))
    return {
        "LOCKWARDEN_CLIENT_CERT": str(directory / "client.crt"),
        "LOCKWARDEN_CLIENT_KEY": str(directory / "client.key"),
    }


@pytest.mark.parametrize("no_proxy", ["invalid", ".corp.invalid", CORP, "*", f"elsewhere.invalid,{CORP}"])
def test_hosts_in_no_proxy_bypass_proxy(
    corp_proxy: Proxy, ca_file: Path, monkeypatch: pytest.MonkeyPatch, no_proxy: str
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", corp_proxy.url)
    monkeypatch.setenv("NO_PROXY", no_proxy)
    assert expect_error({"SSL_CERT_FILE": str(ca_file)}, f"https://{CORP}/").code == "dns-failure"
    assert corp_proxy.connects.requests == ()
    assert corp_proxy.refused.requests == ()


def test_hosts_not_in_no_proxy_use_proxy(corp_proxy: Proxy, ca_file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", corp_proxy.url)
    monkeypatch.setenv("NO_PROXY", "corp.test,other.corp.invalid")
    assert get({"SSL_CERT_FILE": str(ca_file)}, f"https://{CORP}/") == 200
    assert [request.host for request in corp_proxy.connects.requests] == [CORP]


@pytest.mark.parametrize("variable", ["https_proxy", "ALL_PROXY", "all_proxy"])
def test_alternative_proxy_variables_are_honoured(
    corp_proxy: Proxy, ca_file: Path, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    monkeypatch.setenv(variable, corp_proxy.url)
    assert get({"SSL_CERT_FILE": str(ca_file)}, f"https://{CORP}/") == 200


def test_https_proxy_with_a_private_ca_and_a_password(corp: trustme.CA, ca_file: Path) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    corp.issue_cert("127.0.0.1", CORP).configure_cert(context)
    requests: list[bytes] = []

    async def tunnel(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        requests.append(await reader.readuntil(b"\r\n\r\n"))
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        await writer.start_tls(context)
        requests.append(await reader.readuntil(b"\r\n\r\n"))
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        writer.transport.abort()

    async def fetch() -> int:
        async with await asyncio.start_server(tunnel, "127.0.0.1", 0, ssl=context) as proxy:
            url = f"https://ada:p%40ss@127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
            async with HttpClient(HttpSettings(proxies={"https": url}, ca_file=str(ca_file)), now=time.time) as client:
                return (await client.get_document(f"https://{CORP}/", stage=Stage.PACKAGE, limit=100)).status

    assert asyncio.run(fetch()) == 200
    assert [b"Proxy-Authorization: Basic YWRhOnBAc3M=" in request for request in requests] == [True, False]
