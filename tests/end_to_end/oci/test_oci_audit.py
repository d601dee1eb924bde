"""Tests for audits through a real OCI registry, over plain HTTP and over HTTPS."""

from __future__ import annotations

import json
import socket
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from contract.oci.kinds import KINDS, Shelf
from end_to_end.oci_mirrors import (
    ASKED,
    HOST,
    ON_LINUX,
    PATTERN,
    assert_no_secret,
    configured,
    over_https,
    plain,
    said,
    written,
)
from servers.https import Breakage, Broken, HttpsServer
from servers.installed import PATIENCE, Ended, Lockwarden
from servers.oci_registry import OCI_INDEX, PASSWORD, Registry, TokenGate, basic

from lockwarden.demo.world import Response


def test_the_mirror_and_a_folder_of_the_same_packages_give_the_same_hashes(
    folder: Path, registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    three_providers.write_folder(tmp_path / "mirror")
    through_oci = lockwarden.run("check", *plain(registry), *ASKED, "--format", "json", folder=folder, expected=0)
    through_folder = lockwarden.run(
        "check", "--source", tmp_path / "mirror", *ASKED, "--format", "json", folder=folder, expected=0
    )
    for release in three_providers.releases:
        all_hashes = {hash_ for package in release.packages.values() for hash_ in package.hashes}
        verdicts = through_oci.verdicts(release.name)
        assert set(verdicts) == all_hashes
        assert verdicts == through_folder.verdicts(release.name)


def test_lock_writes_the_same_file_through_the_mirror_and_a_folder(
    registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    three_providers.write_folder(tmp_path / "mirror")
    sources = {"oci": plain(registry), "folder": ("--source", str(tmp_path / "mirror"))}
    files = {}
    for name, source in sources.items():
        directory = written(tmp_path / name, three_providers.releases, known=False)
        lockwarden.run("lock", *source, *ASKED, folder=directory, expected=0)
        files[name] = (directory / ".terraform.lock.hcl").read_text()
    assert files["oci"] == files["folder"]
    for release in three_providers.releases:
        for package in release.packages.values():
            assert all(f'"{hash_}",' in files["oci"] for hash_ in package.hashes)


@pytest.mark.parametrize("gated", [False, True], ids=["open", "behind a token server"])
def test_a_registry_over_https_is_audited_anonymously(
    folder: Path, registry: Registry, https_server: HttpsServer, lockwarden: Lockwarden, gated: bool
) -> None:
    gate = TokenGate(behind=registry.respond, realm=f"https://{HOST}/token", anonymous=True)
    https_server.serve(gate.respond if gated else registry.respond)
    result = lockwarden.run("check", *over_https(), *ASKED, "--format", "json", folder=folder, expected=0)
    assert result.report["sources"] == [{"id": HOST, "kind": "OCI mirror", "location": f"oci://{HOST}/{PATTERN}"}]
    assert {chain["credentials"] for chain in said(result)["chains"]} == {"anonymous"}
    tokens = [token for token, _ in gate.given]
    assert len(tokens) == (3 if gated else 0)
    sent = {request.authorization for request in https_server.journal.requests} - {None}
    assert sent == {f"Bearer {token}" for token in tokens}
    assert not any(token in result.out + result.err for token in tokens)


def test_the_report_has_the_chain_from_the_tag_to_the_package(
    folder: Path, registry: Registry, three_providers: ThreeProviders, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", *plain(registry), *ON_LINUX, folder=folder)
    release = three_providers.releases[0]
    chain = next(item for item in said(result)["chains"] if item["platform"] == "linux_amd64")
    assert (chain["repository"], chain["tag"]) == (f"{registry.address}/providers/acme/one", "1.4.0")
    zh = release.packages["linux_amd64"].zh
    assert chain["layers"] == [{"digest": zh.replace("zh:", "sha256:"), "zh": zh}]
    index = registry.request("GET", "/v2/providers/acme/one/manifests/1.4.0", headers={"Accept": OCI_INDEX})
    assert ("Docker-Content-Digest", chain["index_digest"]) in index.headers
    assert chain["manifest_digest"] in {item["digest"] for item in json.loads(index.body)["manifests"]}
    output = lockwarden.run("check", "--verbose", *plain(registry), *ON_LINUX[:2], folder=folder).out
    for step in (chain["index_digest"], chain["manifest_digest"], f"layer = zh {chain['layers'][0]['digest']}"):
        assert step in output


def test_a_module_in_the_place_of_a_provider_is_called_one(
    folder: Path, registry: Registry, lockwarden: Lockwarden
) -> None:
    shelf = Shelf()
    KINDS["module"](shelf)
    shelf.tags = dict.fromkeys(["1.4.0"], shelf.tags["1.2.3"])
    shelf.push(registry, "modules/acme/one")
    source = plain(registry, "modules/{namespace}/{type}")
    result = lockwarden.run("check", *source, *ON_LINUX, folder=folder, expected=3)
    (problem,) = result.provider("one")["problems"]
    assert (problem["code"], problem["severity"]) == ("oci-wrong-kind", "warning")
    assert "selected OCI artifact is an OpenTofu module package, not a provider package" in problem["message"]
    assert problem["hint"]
    assert [chain["tag"] for chain in said(result)["chains"]] == ["1.4.0"]
    assert "module package, not a provider package" in lockwarden.run("check", *source, folder=folder, expected=3).out


def test_a_registry_that_is_down_could_not_be_asked(
    folder: Path, https_server: HttpsServer, lockwarden: Lockwarden
) -> None:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))  # bound but not listening, so connections are refused
        address = f"127.0.0.1:{reserved.getsockname()[1]}"
        source = ("--source", f"oci://{address}/{PATTERN}", "--insecure-http", "127.0.0.1")
        assert_unanswered(lockwarden.run("check", *source, *ON_LINUX, folder=folder, expected=3))

    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise Broken(Breakage.CLOSE)

    https_server.serve(down)
    assert_unanswered(lockwarden.run("check", *over_https(), *ON_LINUX, folder=folder, expected=3))


def assert_unanswered(done: Ended) -> None:
    assert said(done)["outcome"] == "no answer"
    assert set(done.verdicts("one").values()) == {"unchecked"}


def test_a_registry_without_the_provider_is_an_answer(folder: Path, registry: Registry, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("check", *plain(registry, "nowhere/{type}"), *ON_LINUX, folder=folder, expected=3)
    assert said(result)["outcome"] == "not there"
    assert "nowhere/one" in said(result)["detail"]


def test_a_registry_on_this_machine_is_not_spoken_to_without_tls_unless_it_is_named(
    folder: Path, registry: Registry, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", *plain(registry)[:2], *ON_LINUX, folder=folder, expected=3)
    assert said(result)["outcome"] == "no answer"
    other = ("--insecure-http", "127.0.0.1:1")
    result = lockwarden.run("check", *plain(registry)[:2], *other, *ON_LINUX, folder=folder, expected=3)
    assert said(result)["outcome"] == "no answer"


def test_offline_no_registry_is_asked(folder: Path, https_server: HttpsServer, lockwarden: Lockwarden) -> None:
    https_server.journal.clear()
    result = lockwarden.run("check", "--offline", *over_https(), *ON_LINUX, folder=folder, expected=3)
    assert said(result)["outcome"] == "not asked"
    assert https_server.journal.requests == ()


def test_a_registry_that_wants_a_password_is_told_of_without_one(
    folder: Path, password_registry: Registry, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", *plain(password_registry), *ON_LINUX, folder=folder, expected=3)
    (problem,) = result.provider("one")["problems"]
    assert problem["code"] == "credentials-required"
    assert "oci_credentials" in problem["hint"]


@pytest.mark.parametrize("options", [("--format", "json"), ("--verbose",)], ids=["json", "text"])
def test_the_configured_password_opens_the_registry_and_shows_nowhere(
    folder: Path, password_registry: Registry, lockwarden: Lockwarden, options: tuple[str, ...]
) -> None:
    file = configured(lockwarden, password_registry.address, PASSWORD)
    result = lockwarden.run("check", *plain(password_registry), *ASKED, *options, folder=folder, expected=0)
    assert str(file) in result.out
    assert_no_secret(result)


def test_a_password_that_is_rejected_shows_nowhere(
    folder: Path, password_registry: Registry, lockwarden: Lockwarden
) -> None:
    file = configured(lockwarden, password_registry.address, f"wrong-{PASSWORD}")
    for options in (("--format", "json"), ("--verbose",)):
        result = lockwarden.run("check", *plain(password_registry), *options, folder=folder, expected=3)
        assert "rejected the given authentication credentials" in result.out
        assert str(file) in result.out
        assert_no_secret(result)


def test_over_https_the_password_goes_to_the_registry_and_its_token_server_only(
    folder: Path, registry: Registry, https_server: HttpsServer, lockwarden: Lockwarden
) -> None:
    configured(lockwarden, HOST, PASSWORD)
    gate = TokenGate(behind=registry.respond, realm=f"https://{HOST}/token")
    https_server.serve(gate.respond)
    result = lockwarden.run("check", *over_https(), *ASKED, "--format", "json", folder=folder, expected=0)
    assert_no_secret(result, *(token for token, _ in gate.given))
    seen = {(request.host, request.authorization) for request in https_server.journal.requests}
    tokens = {(HOST, f"Bearer {token}") for token, _ in gate.given}
    assert seen == {(HOST, None), (HOST, basic()), *tokens}

    other_gate = TokenGate(behind=registry.respond, realm="https://elsewhere.example.test/token")
    https_server.serve(other_gate.respond)
    result = lockwarden.run("check", *over_https(), *ON_LINUX, folder=folder, expected=3)
    assert [problem["code"] for problem in result.provider("one")["problems"]] == ["credentials-withheld"]
    assert_no_secret(result)
    assert {request.authorization for request in https_server.journal.requests} == {None}


def test_a_template_that_cannot_be_used_ends_with_the_form_and_without_its_password(
    folder: Path, lockwarden: Lockwarden
) -> None:
    result = lockwarden.run("check", "--source", f"oci://auditor:{PASSWORD}@{HOST}/{{type}}", folder=folder, expected=2)
    assert "oci_credentials" in result.err
    assert PASSWORD not in result.out + result.err
    result = lockwarden.run("check", "--source", f"oci://{HOST}/${{type}}", folder=folder, expected=2)
    assert "CLI configuration" in result.err


def test_on_a_terminal_the_source_picker_lists_the_repositories_of_the_registry(
    folder: Path, registry: Registry, lockwarden: Lockwarden
) -> None:
    with lockwarden.in_terminal("--no-cache", *plain(registry), ".", folder=folder) as terminal:
        terminal.wait_for(b"confirmed", seconds=PATIENCE)
        terminal.press(b"s")
        summary = f"{registry.address} lists 3 matching repositories, covering 3 of 3 locked provider"
        terminal.wait_for(summary.encode(), seconds=PATIENCE)
        for name in ("one", "two", "three"):
            terminal.wait_for(f" providers/acme/{name}".encode(), seconds=PATIENCE)
        terminal.press(b"\x11")  # ctrl+q
        assert terminal.process.wait(timeout=PATIENCE) in {0, 3}
    assert b"Traceback" not in terminal.shown
    assert lockwarden.leftovers() == []
