"""Tests for client certificates, protocol probing and rate limits."""

import ssl
from pathlib import Path

import pytest
import trustme
from builders.three_providers import ThreeProviders
from servers.authority import NAMES
from servers.https import HttpsServer, make_world_handler, run_server
from servers.installed import Lockwarden
from servers.proxy import run_proxy

from lockwarden.demo.world import Response

LOCK_FILE = 'provider "registry.example.test/acme/one" {\n  version = "1.4.0"\n  hashes = [\n    "zh:' + "ab" * 32
LOCK_FILE += '",\n  ]\n}\n'


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    directory = tmp_path / "configuration"
    directory.mkdir()
    (directory / ".terraform.lock.hcl").write_text(LOCK_FILE)
    return directory


@pytest.mark.parametrize("command", ["check", "lock", "keys"])
@pytest.mark.parametrize("content", [None, "no certificate"])
def test_unusable_client_certificate_is_a_usage_error(
    lockwarden: Lockwarden, folder: Path, tmp_path: Path, command: str, content: str | None
) -> None:
    path = tmp_path / "client.pem"
    if content is not None:
        path.write_text(content)
    result = lockwarden.run(command, folder=folder, expected=2, LOCKWARDEN_CLIENT_CERT=str(path))
    assert "LOCKWARDEN_CLIENT_CERT" in result.err
    assert str(path) in result.err
    assert "hint: " in result.err
    assert (folder / ".terraform.lock.hcl").read_text() == LOCK_FILE


def test_audits_registry_that_requires_client_certificate(
    lockwarden: Lockwarden, three_providers: ThreeProviders, folder: Path, tmp_path: Path
) -> None:
    authority = trustme.CA(organization_name="Corp Inc.")
    authority.cert_pem.write_to_path(str(tmp_path / "ca.pem"))
    client = tmp_path / "client.pem"
    authority.issue_cert("someone@example.test").private_key_and_cert_chain_pem.write_to_path(str(client))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert(*NAMES).configure_cert(context)
    authority.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED
    with (
        run_server(make_world_handler(three_providers.world()), context=context) as server,
        run_proxy(server.address, hosts=NAMES) as proxy,
    ):
        env = {"HTTPS_PROXY": proxy.url, "SSL_CERT_FILE": str(tmp_path / "ca.pem")}
        without_cert = lockwarden.run("check", folder=folder, expected=3, **env)
        assert server.journal.requests == ()
        assert "LOCKWARDEN_CLIENT_CERT" in without_cert.out
        with_cert = lockwarden.run("check", folder=folder, expected=1, **env, LOCKWARDEN_CLIENT_CERT=str(client))
        assert "disowned" in with_cert.out
        assert server.journal.requests


def test_host_is_probed_once_per_audit(lockwarden: Lockwarden, https_server: HttpsServer, folder: Path) -> None:
    https_server.serve(lambda host, path, headers: Response.from_status(404))
    mirrors = [arg for name in "abc" for arg in ("--source", f"https://mirror.example.test/{name}/")]
    result = lockwarden.run("check", *mirrors, "--format", "json", folder=folder, expected=3)
    outcomes = {finding["outcome"] for finding in result.provider("one")["findings"]}
    assert outcomes == {"not there"}
    paths = [request.path for request in https_server.journal.requests]
    assert len([path for path in paths if path.endswith("/index.json")]) == 3
    assert [path for path in paths if not path.endswith(("/index.json", "/1.4.0.json"))] == [
        "/.well-known/terraform.json"
    ]


def test_rate_limit_is_reported_once_and_offline_is_not_a_server_failure(
    lockwarden: Lockwarden, https_server: HttpsServer, folder: Path
) -> None:
    body = b'{"errors": ["slow \\u001b[31mdown, ::error::friend"]}'
    response = Response(status=429, headers=(("Retry-After", "7"), ("Content-Type", "application/json")), body=body)
    https_server.serve(lambda host, path, headers: response)
    file = folder / ".terraform.lock.hcl"
    file.write_text(LOCK_FILE + LOCK_FILE.replace("acme/one", "acme/two"))
    result = lockwarden.run("check", folder=folder, expected=3)
    (warning,) = (line for line in result.out.splitlines() if "429 Too Many Requests" in line)
    assert all(value in warning for value in ("[http-status]", "7 seconds", "“slow "))
    assert "\x1b" not in result.out
    assert "--jobs" in result.out
    one, two = (f"registry.example.test/acme/{name} 1.4.0" for name in ("one", "two"))
    assert f"2 providers: {one}, {two}\n" in result.out
    offline = lockwarden.run("check", "--offline", folder=folder, expected=3)
    assert "--offline" in offline.out
    assert [line.partition(":")[0] for line in offline.out.splitlines() if "warning[" in line] == ["warning[unchecked]"]
    assert "failed" not in offline.out
