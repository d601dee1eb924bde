"""Tests for audits through a real OCI registry, over plain HTTP and over HTTPS."""

import json
import socket
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from contract.oci.kinds import KINDS, MemoryRepository
from end_to_end.support.mirrors.oci_mirrors import (
    HOST,
    ON_LINUX,
    PATTERN,
    PLATFORM_ARGS,
    assert_no_secret,
    create_locked_project,
    get_only_finding,
    http_source_args,
    https_source_args,
    write_oci_credentials,
)
from servers.https import ConnectionFault, FaultMode, HttpsServer
from servers.installed import COMMAND_TIMEOUT, CommandResult, Lockwarden
from servers.oci_registry import OCI_INDEX, PASSWORD, Registry, TokenGate, basic

from lockwarden.demo.world import Response


def test_oci_and_filesystem_mirrors_give_same_verdicts(
    folder: Path, registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    three_providers.write_folder(tmp_path / "mirror")
    through_oci = lockwarden.run(
        "check", *http_source_args(registry), *PLATFORM_ARGS, "--format", "json", folder=folder, expected=0
    )
    through_folder = lockwarden.run(
        "check", "--source", tmp_path / "mirror", *PLATFORM_ARGS, "--format", "json", folder=folder, expected=0
    )
    for release in three_providers.releases:
        all_hashes = {hash_ for package in release.packages.values() for hash_ in package.hashes}
        verdicts = through_oci.verdicts(release.name)
        assert set(verdicts) == all_hashes
        assert verdicts == through_folder.verdicts(release.name)


def test_oci_and_filesystem_mirrors_give_same_lock_file(
    registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    three_providers.write_folder(tmp_path / "mirror")
    sources = {"oci": http_source_args(registry), "folder": ("--source", str(tmp_path / "mirror"))}
    files = {}
    for name, source in sources.items():
        directory = create_locked_project(tmp_path / name, three_providers.releases, with_hashes=False)
        lockwarden.run("lock", *source, *PLATFORM_ARGS, folder=directory, expected=0)
        files[name] = (directory / ".terraform.lock.hcl").read_text()
    assert files["oci"] == files["folder"]
    for release in three_providers.releases:
        for package in release.packages.values():
            assert all(f'"{hash_}",' in files["oci"] for hash_ in package.hashes)


@pytest.mark.parametrize("gated", [False, True], ids=["open", "behind a token server"])
def test_anonymous_audit_over_https(
    folder: Path, registry: Registry, https_server: HttpsServer, lockwarden: Lockwarden, gated: bool
) -> None:
    gate = TokenGate(behind=registry.respond, realm=f"https://{HOST}/token", anonymous=True)
    https_server.serve(gate.respond if gated else registry.respond)
    result = lockwarden.run(
        "check", *https_source_args(), *PLATFORM_ARGS, "--format", "json", folder=folder, expected=0
    )
    assert result.report["sources"] == [{"id": HOST, "kind": "OCI mirror", "location": f"oci://{HOST}/{PATTERN}"}]
    assert {chain["credentials"] for chain in get_only_finding(result)["chains"]} == {"anonymous"}
    tokens = [token for token, _ in gate.issued]
    assert len(tokens) == (3 if gated else 0)
    sent = {request.authorization for request in https_server.journal.requests} - {None}
    assert sent == {f"Bearer {token}" for token in tokens}
    assert not any(token in result.out + result.err for token in tokens)


def test_report_includes_digest_chain_from_tag_to_package(
    folder: Path, registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", *http_source_args(registry), *ON_LINUX, folder=folder)
    release = three_providers.releases[0]
    chain = next(item for item in get_only_finding(result)["chains"] if item["platform"] == "linux_amd64")
    assert (chain["repository"], chain["tag"]) == (f"{registry.address}/providers/acme/one", "1.4.0")
    zh = release.packages["linux_amd64"].zh
    assert chain["layers"] == [{"digest": zh.replace("zh:", "sha256:"), "zh": zh}]
    index = registry.request("GET", "/v2/providers/acme/one/manifests/1.4.0", headers={"Accept": OCI_INDEX})
    assert ("Docker-Content-Digest", chain["index_digest"]) in index.headers
    assert chain["manifest_digest"] in {item["digest"] for item in json.loads(index.body)["manifests"]}
    output = lockwarden.run("check", "--verbose", *http_source_args(registry), *ON_LINUX[:2], folder=folder).out
    for step in (chain["index_digest"], chain["manifest_digest"], f"layer = zh {chain['layers'][0]['digest']}"):
        assert step in output


def test_module_artifact_is_reported_as_wrong_kind(folder: Path, registry: Registry, lockwarden: Lockwarden) -> None:
    shelf = MemoryRepository()
    KINDS["module"](shelf)
    shelf.tags = dict.fromkeys(["1.4.0"], shelf.tags["1.2.3"])
    shelf.push(registry, "modules/acme/one")
    source = http_source_args(registry, "modules/{namespace}/{type}")
    result = lockwarden.run("check", *source, *ON_LINUX, folder=folder, expected=3)
    (problem,) = result.provider("one")["problems"]
    assert (problem["code"], problem["severity"]) == ("oci-wrong-kind", "warning")
    assert "selected OCI artifact is an OpenTofu module package, not a provider package" in problem["message"]
    assert problem["hint"]
    assert [chain["tag"] for chain in get_only_finding(result)["chains"]] == ["1.4.0"]
    assert "module package, not a provider package" in lockwarden.run("check", *source, folder=folder, expected=3).out


def test_unreachable_registry_leaves_hashes_unchecked(
    folder: Path, https_server: HttpsServer, lockwarden: Lockwarden
) -> None:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))  # bound but not listening, so connections are refused
        address = f"127.0.0.1:{reserved.getsockname()[1]}"
        source = ("--source", f"oci://{address}/{PATTERN}", "--insecure-http", "127.0.0.1")
        assert_unreachable(lockwarden.run("check", *source, *ON_LINUX, folder=folder, expected=3))

    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.CLOSE)

    https_server.serve(down)
    assert_unreachable(lockwarden.run("check", *https_source_args(), *ON_LINUX, folder=folder, expected=3))


def assert_unreachable(result: CommandResult) -> None:
    assert get_only_finding(result)["outcome"] == "no answer"
    assert set(result.verdicts("one").values()) == {"unchecked"}


def test_missing_repository_is_reported_as_not_found(folder: Path, registry: Registry, lockwarden: Lockwarden) -> None:
    result = lockwarden.run(
        "check", *http_source_args(registry, "nowhere/{type}"), *ON_LINUX, folder=folder, expected=3
    )
    assert get_only_finding(result)["outcome"] == "not there"
    assert "nowhere/one" in get_only_finding(result)["detail"]


def test_plain_http_requires_matching_insecure_http_option(
    folder: Path, registry: Registry, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", *http_source_args(registry)[:2], *ON_LINUX, folder=folder, expected=3)
    assert get_only_finding(result)["outcome"] == "no answer"
    other = ("--insecure-http", "127.0.0.1:1")
    result = lockwarden.run("check", *http_source_args(registry)[:2], *other, *ON_LINUX, folder=folder, expected=3)
    assert get_only_finding(result)["outcome"] == "no answer"


def test_offline_sends_no_requests(folder: Path, https_server: HttpsServer, lockwarden: Lockwarden) -> None:
    https_server.journal.clear()
    result = lockwarden.run("check", "--offline", *https_source_args(), *ON_LINUX, folder=folder, expected=3)
    assert get_only_finding(result)["outcome"] == "not asked"
    assert https_server.journal.requests == ()


def test_missing_credentials_are_reported(folder: Path, password_registry: Registry, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("check", *http_source_args(password_registry), *ON_LINUX, folder=folder, expected=3)
    (problem,) = result.provider("one")["problems"]
    assert problem["code"] == "credentials-required"
    assert "oci_credentials" in problem["hint"]


@pytest.mark.parametrize("options", [("--format", "json"), ("--verbose",)], ids=["json", "text"])
def test_configured_password_is_used_and_not_printed(
    folder: Path, password_registry: Registry, lockwarden: Lockwarden, options: tuple[str, ...]
) -> None:
    file = write_oci_credentials(lockwarden, password_registry.address, PASSWORD)
    result = lockwarden.run(
        "check", *http_source_args(password_registry), *PLATFORM_ARGS, *options, folder=folder, expected=0
    )
    assert str(file) in result.out
    assert_no_secret(result)


def test_rejected_password_is_not_printed(folder: Path, password_registry: Registry, lockwarden: Lockwarden) -> None:
    file = write_oci_credentials(lockwarden, password_registry.address, f"wrong-{PASSWORD}")
    for options in (("--format", "json"), ("--verbose",)):
        result = lockwarden.run("check", *http_source_args(password_registry), *options, folder=folder, expected=3)
        assert "rejected the given authentication credentials" in result.out
        assert str(file) in result.out
        assert_no_secret(result)


def test_password_is_sent_only_to_registry_host(
    folder: Path, registry: Registry, https_server: HttpsServer, lockwarden: Lockwarden
) -> None:
    write_oci_credentials(lockwarden, HOST, PASSWORD)
    gate = TokenGate(behind=registry.respond, realm=f"https://{HOST}/token")
    https_server.serve(gate.respond)
    result = lockwarden.run(
        "check", *https_source_args(), *PLATFORM_ARGS, "--format", "json", folder=folder, expected=0
    )
    assert_no_secret(result, *(token for token, _ in gate.issued))
    seen = {(request.host, request.authorization) for request in https_server.journal.requests}
    tokens = {(HOST, f"Bearer {token}") for token, _ in gate.issued}
    assert seen == {(HOST, None), (HOST, basic()), *tokens}

    other_gate = TokenGate(behind=registry.respond, realm="https://elsewhere.example.test/token")
    https_server.serve(other_gate.respond)
    result = lockwarden.run("check", *https_source_args(), *ON_LINUX, folder=folder, expected=3)
    assert [problem["code"] for problem in result.provider("one")["problems"]] == ["credentials-withheld"]
    assert_no_secret(result)
    assert {request.authorization for request in https_server.journal.requests} == {None}


def test_invalid_template_is_rejected_without_leaking_password(folder: Path, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("check", "--source", f"oci://auditor:{PASSWORD}@{HOST}/{{type}}", folder=folder, expected=2)
    assert "oci_credentials" in result.err
    assert PASSWORD not in result.out + result.err
    result = lockwarden.run("check", "--source", f"oci://{HOST}/${{type}}", folder=folder, expected=2)
    assert "CLI configuration" in result.err


def test_source_picker_lists_registry_repositories(folder: Path, registry: Registry, lockwarden: Lockwarden) -> None:
    with lockwarden.in_terminal("--no-cache", *http_source_args(registry), ".", folder=folder) as terminal:
        terminal.wait_for(b"confirmed", seconds=COMMAND_TIMEOUT)
        terminal.press(b"s")
        summary = f"{registry.address} lists 3 matching repositories, covering 3 of 3 locked provider"
        terminal.wait_for(summary.encode(), seconds=COMMAND_TIMEOUT)
        for name in ("one", "two", "three"):
            terminal.wait_for(f" providers/acme/{name}".encode(), seconds=COMMAND_TIMEOUT)
        terminal.press(b"\x11")  # ctrl+q
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) in {0, 3}
    assert b"Traceback" not in terminal.shown
    assert lockwarden.leftovers() == []
