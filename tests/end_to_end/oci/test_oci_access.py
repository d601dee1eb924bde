"""Tests for which hosts receive credentials during OCI registry authentication."""

import json
import socket
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from contract.oci.harness import ScriptedRegistry
from contract.oci.kinds import MemoryRepository, entry, index
from end_to_end.support.mirrors.oci_mirrors import (
    HOST,
    ON_LINUX,
    PATTERN,
    PLATFORM_ARGS,
    assert_no_secret,
    get_only_finding,
    http_source_args,
    https_source_args,
    push_providers,
    write_oci_credentials,
)
from servers.https import HttpsServer, run_server
from servers.installed import CommandResult, Lockwarden
from servers.oci_registry import OCI_INDEX, PASSWORD, USER, Registry, TokenGate, basic, running_registry

from lockwarden.demo.world import Response

AUTH = "auth.example.test"
CHECK_OPTIONS = (*PLATFORM_ARGS, "--format", "json")


def get_auth_headers(server: HttpsServer, host: str = "") -> set[str | None]:
    """Return the Authorization headers that the server received, optionally for one host only."""
    return {request.authorization for request in server.journal.requests if not host or request.host == host}


def get_problem_codes(result: CommandResult) -> list[str]:
    return [problem["code"] for problem in result.provider("one")["problems"]]


@dataclass(kw_only=True)
class SplitRegistry:
    """A local registry and its token server, on different addresses and without TLS."""

    front: HttpsServer
    tokens: HttpsServer
    gate: TokenGate

    @property
    def registry(self) -> str:
        return f"127.0.0.1:{self.front.port}"

    @property
    def token_host(self) -> str:
        return f"localhost:{self.tokens.port}"

    @property
    def options(self) -> tuple[str, ...]:
        return ("--source", f"oci://{self.registry}/{PATTERN}", "--insecure-http", self.registry)

    def get_received_auth(self) -> tuple[set[str | None], set[str | None]]:
        """Return the Authorization headers received by the registry and by the token server."""
        return get_auth_headers(self.front), get_auth_headers(self.tokens)


@pytest.fixture
def split_registry(registry: Registry) -> Iterator[SplitRegistry]:
    def not_found(*_: object) -> Response:
        return Response.from_status(404)

    with run_server(not_found, context=None) as front, run_server(not_found, context=None) as tokens:
        gate = TokenGate(behind=registry.respond, realm=f"http://localhost:{tokens.port}/token")
        front.serve(gate.respond)
        tokens.serve(gate.respond)
        yield SplitRegistry(front=front, tokens=tokens, gate=gate)


def test_password_is_withheld_from_other_token_host_with_hint(
    split_registry: SplitRegistry, folder: Path, lockwarden: Lockwarden
) -> None:
    file = write_oci_credentials(lockwarden, split_registry.registry, PASSWORD)
    for options in (ON_LINUX, ON_LINUX[:2]):
        result = lockwarden.run("check", *split_registry.options, *options, folder=folder, expected=3)
        assert f"--token-host {split_registry.token_host}" in result.out
        assert str(file) in result.out
        assert_no_secret(result)
    assert split_registry.get_received_auth() == ({None}, {None})


def test_password_is_withheld_when_token_host_does_not_match(
    split_registry: SplitRegistry, folder: Path, lockwarden: Lockwarden
) -> None:
    write_oci_credentials(lockwarden, split_registry.registry, PASSWORD)
    for host in ("localhost", f"127.0.0.1:{split_registry.tokens.port}", "localhost:1", "other.example.test"):
        other = ("--token-host", host)
        result = lockwarden.run("check", *split_registry.options, *other, *ON_LINUX, folder=folder, expected=3)
        assert get_problem_codes(result) == ["credentials-withheld"], host
        assert split_registry.get_received_auth() == ({None}, {None}), host


def test_allowed_token_host_gets_password_and_registry_gets_tokens(
    split_registry: SplitRegistry, folder: Path, lockwarden: Lockwarden
) -> None:
    write_oci_credentials(lockwarden, split_registry.registry, PASSWORD)
    allowed = ("--token-host", "other.example.test", "--token-host", split_registry.token_host)
    result = lockwarden.run("check", *split_registry.options, *allowed, *CHECK_OPTIONS, folder=folder, expected=0)
    tokens = [token for token, _ in split_registry.gate.issued]
    assert len(tokens) == 3
    assert_no_secret(result, *tokens)
    registry, token_server = split_registry.get_received_auth()
    assert registry == {None, *(f"Bearer {token}" for token in tokens)}
    assert token_server == {basic()}
    assert get_only_finding(result)["outcome"] == "answered"


def test_only_allowed_token_host_gets_password_over_https(
    registry: Registry, https_server: HttpsServer, folder: Path, lockwarden: Lockwarden
) -> None:
    write_oci_credentials(lockwarden, HOST, PASSWORD)
    gate = TokenGate(behind=registry.respond, realm=f"https://{AUTH}/token")
    https_server.serve(gate.respond)
    result = lockwarden.run(
        "check", *https_source_args(), "--token-host", AUTH, *CHECK_OPTIONS, folder=folder, expected=0
    )
    assert_no_secret(result, *(token for token, _ in gate.issued))
    assert get_auth_headers(https_server, AUTH) == {basic()}
    assert get_auth_headers(https_server, HOST) == {None, *(f"Bearer {token}" for token, _ in gate.issued)}

    other_gate = TokenGate(behind=registry.respond, realm="https://elsewhere.example.test/token")
    https_server.serve(other_gate.respond)
    result = lockwarden.run("check", *https_source_args(), "--token-host", AUTH, *ON_LINUX, folder=folder, expected=3)
    assert get_problem_codes(result) == ["credentials-withheld"]
    assert get_auth_headers(https_server) == {None}


def test_catalog_query_respects_token_host(split_registry: SplitRegistry, folder: Path, lockwarden: Lockwarden) -> None:
    file = write_oci_credentials(lockwarden, split_registry.registry, PASSWORD)
    template = f"{split_registry.registry}/providers/${{namespace}}/${{type}}"
    mirror = f'repository_template = "{template}"\n    include = ["{HOST}/*/*"]'
    file.write_text(f"{file.read_text()}provider_installation {{\n  oci_mirror {{\n    {mirror}\n  }}\n}}\n")
    options = ("config", "--ask", "--insecure-http", split_registry.registry)
    result = lockwarden.run(*options, folder=folder, expected=3)
    assert f"? oci://{template}: " in result.out
    assert f"--token-host {split_registry.token_host}" in result.out
    assert split_registry.get_received_auth() == ({None}, {None})
    result = lockwarden.run(*options, "--token-host", split_registry.token_host, folder=folder, expected=0)
    for name in ("one", "two", "three"):
        assert f"      {split_registry.registry}/providers/acme/{name}\n" in result.out
    assert [scope for _, scope in split_registry.gate.issued] == ["registry:catalog:*"]
    assert split_registry.get_received_auth() == ({None, "Bearer token-0"}, {None, basic()})
    assert_no_secret(result, "token-0")


HELPER_OUTPUT = json.dumps({"ServerURL": "", "Username": USER, "Secret": PASSWORD})


def install_docker_helper(lockwarden: Lockwarden, registry: str, folder: Path, *lines: str) -> dict[str, str]:
    """Configure a Docker credential helper for a registry and return the environment variables to set."""
    docker = Path(lockwarden.environment["HOME"]) / ".docker"
    docker.mkdir()
    (docker / "config.json").write_text(json.dumps({"credHelpers": {registry: "vault"}}))
    program = folder / "docker-credential-vault"
    program.parent.mkdir()
    program.write_text("\n".join(("#!/bin/sh", *lines, "")))
    program.chmod(0o755)
    return {"PATH": f"{folder}:{lockwarden.environment['PATH']}"}


def test_authenticates_with_docker_credential_helper(
    password_registry: Registry, folder: Path, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    address = password_registry.address
    script = f'[ "$1 $(cat)" = "get https://{address}" ] && echo \'{HELPER_OUTPUT}\''
    path = install_docker_helper(lockwarden, address, tmp_path / "bin", script)
    result = lockwarden.run(
        "check", *http_source_args(password_registry), *CHECK_OPTIONS, folder=folder, expected=0, **path
    )
    assert {"vault" in chain["credentials"] for chain in get_only_finding(result)["chains"]} == {True}
    assert_no_secret(result)


def test_failing_docker_credential_helper_is_reported(
    password_registry: Registry, folder: Path, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    path = install_docker_helper(lockwarden, password_registry.address, tmp_path / "bin")
    for line, reason in (
        (f"echo '{HELPER_OUTPUT}'; exit 1", "failed with exit code 1"),
        (f"echo '{PASSWORD}'", "JSON object"),
        (f"yes '{PASSWORD}'", "65536 bytes"),
    ):
        (tmp_path / "bin" / "docker-credential-vault").write_text(f"#!/bin/sh\n{line}\n")
        result = lockwarden.run(
            "check", *http_source_args(password_registry), *ON_LINUX, folder=folder, expected=3, **path
        )
        assert get_only_finding(result)["outcome"] == "no answer"
        (problem,) = result.provider("one")["problems"]
        assert reason in problem["message"]
        assert "docker-credential-vault" in problem["message"]
        assert_no_secret(result)


def has_ipv6() -> bool:
    try:
        with socket.socket(socket.AF_INET6) as probe:
            probe.bind(("::1", 0))
    except OSError:
        return False
    return True


@pytest.mark.skipif(not has_ipv6(), reason="this machine has no IPv6, so registries at IPv6 addresses were NOT tested")
def test_insecure_http_accepts_ipv6_address(
    three_providers: ThreeProviders, folder: Path, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    directory = tmp_path / "registry"
    directory.mkdir()
    with running_registry(directory, password=True, host="[::1]") as running:
        push_providers(running, three_providers)
        assert running.address.startswith("[::1]:")
        write_oci_credentials(lockwarden, running.address, PASSWORD)
        source = ("--source", f"oci://{running.address}/{PATTERN}", *CHECK_OPTIONS)
        for host in ("[::1]", running.address, running.address.replace("::", "0:0::")):
            result = lockwarden.run("check", *source, "--insecure-http", host, folder=folder, expected=0)
            assert get_only_finding(result)["outcome"] == "answered"
            assert_no_secret(result)
        result = lockwarden.run("check", *source, "--insecure-http", "[::1]:1", folder=folder, expected=3)
        assert get_only_finding(result)["outcome"] == "no answer"


def test_bundle_omits_password_echoed_by_index(
    https_server: HttpsServer, folder: Path, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    release, bundle, shelf = three_providers.releases[0], tmp_path / "evidence.tar", MemoryRepository()
    entries = [entry(shelf.target(package.archive), name) for name, package in release.packages.items()]
    shelf.manifest(index(entries) | {"annotations": {"repeated": PASSWORD}}, OCI_INDEX, release.version)
    backend = ScriptedRegistry({"providers/acme/one": shelf})
    https_server.serve(TokenGate(behind=backend.respond, realm=f"https://{HOST}/token").respond)
    write_oci_credentials(lockwarden, HOST, PASSWORD)
    lockwarden.run("bundle", ".", "-o", bundle, *https_source_args(), *ON_LINUX[:2], folder=folder, expected=0)
    assert basic() in get_auth_headers(https_server)
    assert PASSWORD.encode() not in bundle.read_bytes()
