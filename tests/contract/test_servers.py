"""Self-tests for the test servers: TLS, HTTP, request logging and network isolation."""

import json
import socket
import ssl
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import httpx
import pytest
from servers.authority import Authority
from servers.faults import STAGES, with_fault
from servers.golden import RECORDINGS, GoldenWorld
from servers.https import ConnectionFault, FaultMode, HttpsServer, run_server
from servers.proxy import Proxy
from servers.terraform import Workspace, render_mirror_config

from lockwarden.demo.world import Response

REGISTRY = "https://registry.example.test"


@pytest.fixture
def client(authority: Authority, proxy: Proxy) -> httpx.Client:
    return httpx.Client(verify=authority.client_context(), proxy=proxy.url, trust_env=False, timeout=60)


def echo(host: str, path: str, headers: Mapping[str, str]) -> Response:
    return Response.from_json({"host": host, "path": path, "accept": headers.get("accept")})


def test_proxy_tunnels_test_hosts_over_tls(client: httpx.Client, https_server: HttpsServer) -> None:
    https_server.serve(echo)
    with client:
        for host in ("registry.opentofu.org", "registry.example.test", "mirror.example.test"):
            response = client.get(f"https://{host}/some/path?x=1", headers={"Accept": "text/x"}).json()
            assert response == {"host": host, "path": "/some/path?x=1", "accept": "text/x"}


def test_journal_records_request_details(client: httpx.Client, https_server: HttpsServer) -> None:
    https_server.serve(echo)
    with client:
        client.get(f"{REGISTRY}/a", headers={"Authorization": "Bearer secret", "User-Agent": "agent/1"})
        client.head(f"{REGISTRY}/b")
    first, second = https_server.journal.requests
    assert (first.scheme, first.method, first.host, first.path) == ("https", "GET", "registry.example.test", "/a")
    assert (first.authorization, first.user_agent) == ("Bearer secret", "agent/1")
    assert (second.method, second.authorization) == ("HEAD", None)
    assert https_server.journal.to("registry.example.test", "/b") == (second,)


def test_connection_is_reused(client: httpx.Client, proxy: Proxy, https_server: HttpsServer) -> None:
    https_server.serve(echo)
    with client:
        for number in range(5):
            client.get(f"{REGISTRY}/{number}")
    assert len(https_server.journal.requests) == 5
    assert len(proxy.connects.requests) == 1


@pytest.mark.parametrize("url", ["https://example.com/", "https://registry.example.test:8443/"])
def test_proxy_rejects_other_hosts_and_ports(client: httpx.Client, proxy: Proxy, url: str) -> None:
    with client, pytest.raises(httpx.ProxyError):
        client.get(url)
    assert [request.path for request in proxy.refused.requests] == [
        f"{httpx.URL(url).host}:{httpx.URL(url).port or 443}"
    ]


def test_proxy_rejects_and_logs_plain_http(client: httpx.Client, proxy: Proxy, https_server: HttpsServer) -> None:
    with client:
        assert client.get("http://registry.example.test/x").status_code == 403
    assert [request.path for request in proxy.refused.requests] == ["http://registry.example.test/x"]
    assert https_server.journal.requests == ()


def test_server_is_untrusted_without_test_ca(proxy: Proxy, https_server: HttpsServer) -> None:
    with (
        httpx.Client(verify=ssl.create_default_context(), proxy=proxy.url, trust_env=False) as default_client,
        pytest.raises(httpx.ConnectError, match="CERTIFICATE_VERIFY_FAILED"),
    ):
        default_client.get(f"{REGISTRY}/x")
    assert https_server.journal.requests == ()


def test_excess_content_length_simulates_truncation(client: httpx.Client, https_server: HttpsServer) -> None:
    https_server.serve(lambda host, path, headers: Response(headers=(("Content-Length", "100"),), body=b"short"))
    with client, pytest.raises(httpx.RemoteProtocolError):
        client.get(f"{REGISTRY}/x")


def test_chunked_body_has_no_content_length(client: httpx.Client, https_server: HttpsServer) -> None:
    https_server.serve(lambda host, path, headers: Response(headers=(("Transfer-Encoding", "chunked"),), body=b"whole"))
    with client:
        response = client.get(f"{REGISTRY}/x")
        assert (response.content, "content-length" in response.headers) == (b"whole", False)
        assert client.get(f"{REGISTRY}/y").content == b"whole"


@pytest.mark.parametrize("breakage", [FaultMode.CLOSE, FaultMode.RESET])
@pytest.mark.parametrize("after", [None, 3])
def test_close_and_reset_faults_break_connection(
    client: httpx.Client, https_server: HttpsServer, breakage: FaultMode, after: int | None
) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if after is None:
            raise ConnectionFault(breakage)
        response = Response(headers=(("Content-Length", "6"),), body=b"abcdef")
        raise ConnectionFault(breakage, response=response, after=after)

    https_server.serve(respond)
    with client, pytest.raises((httpx.RemoteProtocolError, httpx.ReadError)):
        client.get(f"{REGISTRY}/x")


def test_stall_fault_causes_read_timeout(client: httpx.Client, https_server: HttpsServer) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.STALL)

    https_server.serve(respond)
    with client, pytest.raises(httpx.ReadTimeout):
        client.get(f"{REGISTRY}/x", timeout=0.2)


def test_server_uses_plain_http_without_tls_context() -> None:
    with run_server(echo, context=None) as server, httpx.Client(trust_env=False) as client:
        assert client.get(f"{server.url}x").json()["host"] == "localhost"
        assert server.journal.requests[0].scheme == "http"


def test_shutdown_closes_listener_and_connections(authority: Authority) -> None:
    with run_server(echo, context=authority.server_context) as server:
        raw = socket.create_connection(server.address)
        connection = authority.client_context().wrap_socket(raw, server_hostname="localhost")
        connection.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert connection.recv(4096).startswith(b"HTTP/1.1 200 ")
    with connection:
        connection.settimeout(10)
        remaining = b""
        while chunk := connection.recv(4096):
            remaining += chunk
    assert remaining == b"" or remaining.startswith(b"{")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(server.address)


def test_subprocess_environment_is_isolated(
    program_environment: Callable[..., dict[str, str]], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("TF_LOG", "trace")
    monkeypatch.setenv("SSL_CERT_DIR", "/etc/ssl/certs")
    result = subprocess.run(["env"], env=program_environment(EXTRA="yes"), capture_output=True, text=True, check=True)
    variables = dict(line.split("=", 1) for line in result.stdout.splitlines())
    assert "TF_LOG" not in variables
    assert "SSL_CERT_DIR" not in variables
    assert variables["HOME"] == str(tmp_path / "home")
    assert variables["EXTRA"] == "yes"
    assert Path(variables["TF_CLI_CONFIG_FILE"]).read_bytes() == b""


def load_recording(name: str) -> dict[str, Any]:
    document: dict[str, Any] = json.loads((RECORDINGS / name).read_text(encoding="utf-8"))
    return document


@pytest.mark.parametrize("case", ["plain", "ed", "subkey", "zip-folders", "sums-twice-right-first"])
def test_terraform_lock_matches_recording(
    https_server: HttpsServer, program_environment: Callable[..., dict[str, str]], tmp_path: Path, case: str
) -> None:
    https_server.serve(GoldenWorld().respond)
    workspace = Workspace.make(tmp_path / "w", program_environment(), {f"example.test/acme/{case}": "1.2.3"})
    output = workspace.run("providers", "lock", "-platform=linux_amd64")
    result = load_recording("recorded_terraform.json")["registry"][case]["example.test"]
    assert list(workspace.locked_hashes) == result["hashes"]
    assert f"({result['summary']}, key ID {result['key_id']})" in output


def test_terraform_mirror_install_matches_recording(
    https_server: HttpsServer, program_environment: Callable[..., dict[str, str]], tmp_path: Path
) -> None:
    https_server.serve(GoldenWorld().respond)
    environment = program_environment()
    mirror = render_mirror_config("network_mirror", "https://mirror.example.test/mirror/both/")
    Path(environment["TF_CLI_CONFIG_FILE"]).write_text(mirror, encoding="utf-8")
    workspace = Workspace.make(tmp_path / "w", environment, {"example.test/acme/plain": "1.2.3"})
    workspace.run("init")
    result = load_recording("recorded_terraform.json")["network_mirror"]["both"]["example.test init"]
    assert list(workspace.locked_hashes) == result["hashes"]


@pytest.mark.parametrize(
    ("stage", "fault"),
    [
        ("versions", "s404"),
        ("versions", "trailing"),
        ("metadata", "html"),
        ("metadata", "uppercasekeys"),
        ("sums", "truncated"),
        ("sums", "gzip"),
        ("signature", "redirect"),
        ("signature", "redirectloop"),
        ("package", "longer"),
        ("package", "redirectother"),
        ("package", "reset"),
    ],
)
def test_terraform_exit_code_on_fault_matches_opentofu_recording(
    https_server: HttpsServer,
    program_environment: Callable[..., dict[str, str]],
    tmp_path: Path,
    stage: str,
    fault: str,
) -> None:
    https_server.serve(with_fault(GoldenWorld().respond, stage=stage, fault=fault))
    workspace = Workspace.make(
        tmp_path / "w",
        program_environment(TF_PROVIDER_DOWNLOAD_RETRY="1"),
        {"example.test/acme/plain": "1.2.3"},
    )
    workspace.run("init", expected=load_recording("recorded_faults.json")["faults"][stage][fault]["exit"])


def test_every_recorded_fault_can_be_injected() -> None:
    faults = load_recording("recorded_faults.json")["faults"]
    assert {stage: len(results) for stage, results in faults.items()} == dict.fromkeys(STAGES, 32)
    normal = Response.from_json({"versions": []})
    for fault in faults["versions"]:
        respond = with_fault(lambda host, path, headers: normal, stage="versions", fault=fault)
        try:
            response = respond("example.test", "/v1/providers/acme/plain/versions", {})
        except ConnectionFault:
            continue
        assert response != normal
        assert respond("example.test", "/.well-known/terraform.json", {}) == normal


def test_path_traversal_and_unknown_paths_return_404() -> None:
    world = GoldenWorld()
    assert world.respond("example.test", "/.well-known/terraform.json?x", {}).status == 200
    for path in ("/mirror/../cases.json", "/../cases.json", "/v1", "/nothing"):
        assert world.respond("example.test", path, {}).status == 404
