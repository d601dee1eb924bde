"""Validate the demo data with the real sha256sum, gpg and Terraform."""

import asyncio
import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx
import pytest
from builders.reading import parse
from builders.schema import find_schema_errors
from servers.https import HttpsServer
from servers.processes import find_processes
from servers.terraform import Workspace, render_mirror_config

from lockwarden.cli.interactive.demo import build_demo_options, build_demo_runtime
from lockwarden.cli.shared.audits import run_audits
from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.authentication.archives.go_build_info import read_go_build
from lockwarden.core.reports.json.explanation import render_explanation_json
from lockwarden.core.reports.json.keys import render_keys_json
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.text.explain import explain_provider
from lockwarden.core.review.contents.build_comparison import compare_builds
from lockwarden.core.review.signers.key_use import collect_key_uses, find_unknown_issuers
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import ToolError
from lockwarden.core.workspace.discovery.lock_files import load_lock_file
from lockwarden.demo.builder import RECORD, DemoWorld, build_demo, build_servers
from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import HashesShape, Release, sign_release
from lockwarden.demo.scenario import DemoScenario
from lockwarden.demo.transport import WorldTransport

VERDICTS = {"confirmed", "disowned", "unexplained", "unchecked", "new", "offered"}
NOW = datetime(2026, 11, 1, 12, 0, tzinfo=UTC)
MakeEnvironment = Callable[..., dict[str, str]]


def get_scenario(demo: DemoWorld, name: str) -> DemoScenario:
    return next(scenario for scenario in demo.scenarios if scenario.address.endswith(f"/{name}"))


def sha256sum(content: bytes) -> str:
    result = subprocess.run(["sha256sum", "-"], input=content, capture_output=True, check=True)
    return result.stdout.split()[0].decode()


def gpg_status(home: Path, armor: str, signature: bytes, document: bytes) -> str:
    home.mkdir(mode=0o700)
    (home / "document").write_bytes(document)
    (home / "signature").write_bytes(signature)
    gpg = ["gpg", "--homedir", str(home), "--batch", "--no-autostart", "--status-fd", "1"]
    subprocess.run([*gpg, "--import"], input=armor.encode(), capture_output=True, check=True)
    verify = [*gpg, "--verify", str(home / "signature"), str(home / "document")]
    return subprocess.run(verify, capture_output=True, text=True, check=False).stdout


def test_scenarios_cover_every_verdict(demo_world: DemoWorld) -> None:
    assert {verdict for scenario in demo_world.scenarios for verdict in scenario.verdicts.values()} == VERDICTS


def test_lock_file_matches_scenarios(demo_world: DemoWorld) -> None:
    text = demo_world.lock_file.read_text(encoding="utf-8")
    for scenario in demo_world.scenarios:
        assert f'provider "{scenario.address}" {{' in text
        for hash_text, verdict in scenario.verdicts.items():
            assert (hash_text in scenario.lock.hashes) == (verdict not in {"new", "offered"})
            assert hash_text not in scenario.lock.hashes or f'"{hash_text}",' in text


def test_served_files_match_sha256sums(demo_world: DemoWorld) -> None:
    for scenario in demo_world.scenarios:
        release = scenario.release
        for line in release.sums.decode().splitlines():
            digest, name = line.split("  ")
            path = release.file_path(name)
            if path not in scenario.overrides:
                assert sha256sum(demo_world.world.respond(release.host, path).body) == digest


@pytest.mark.parametrize(
    "name",
    [
        "relay",
        "beacon",
        "widget",
        "compass",
        "anvil",
        "ledger",
    ],
)
def test_gpg_verifies_checksums_with_last_key(demo_world: DemoWorld, name: str, tmp_path: Path) -> None:
    release = get_scenario(demo_world, name).release
    key = release.offered[-1]
    served = demo_world.world.respond(release.host, release.signature_path).body
    status = gpg_status(tmp_path / "gpg", key.armor, served, release.sums)
    line = next(line for line in status.splitlines() if " VALIDSIG " in line)
    assert "GOODSIG" in status
    assert line.split()[2] == key.signing_fingerprint
    assert line.split()[-1] == key.fingerprint
    assert (key.signing_fingerprint != key.fingerprint) == (name == "beacon")


def test_first_relay_key_is_expired_and_not_the_signer(demo_world: DemoWorld, tmp_path: Path) -> None:
    release = get_scenario(demo_world, "relay").release
    retired = release.offered[0]
    status = gpg_status(tmp_path / "gpg", retired.armor, release.signature, release.sums)
    assert "NO_PUBKEY" in status
    listing = subprocess.run(
        ["gpg", "--homedir", str(tmp_path / "gpg"), "--with-colons", "--list-keys"], capture_output=True, text=True
    ).stdout
    assert next(line for line in listing.splitlines() if line.startswith("pub:")).split(":")[1] == "e"


def test_lantern_has_no_signing_keys(demo_world: DemoWorld) -> None:
    release = get_scenario(demo_world, "lantern").release
    document = json.loads(demo_world.world.respond(release.host, release.metadata_path("linux_amd64")).body)
    assert document["signing_keys"] == {"gpg_public_keys": []}


def read_locked_hashes(workspace: Workspace, address: str) -> tuple[str, ...]:
    entry = parse(workspace.lock_file.read_bytes(), path="locked").provider(ProviderAddress.parse(address))
    assert entry is not None, address
    return tuple(hash_.hash.text for hash_ in entry.hashes)


def test_terraform_locks_expected_hashes(
    demo_world: DemoWorld, program_environment: MakeEnvironment, tmp_path: Path
) -> None:
    names = ("widget", "relay", "beacon", "compass", "ferry", "kiln", "anvil", "gauge", "ledger")
    releases = [get_scenario(demo_world, name).release for name in names]
    required = {release.address: release.version for release in releases}
    workspace = Workspace.make(tmp_path / "w", program_environment(), required)
    output = workspace.run("providers", "lock", "-platform=linux_amd64")
    for release in releases:
        listed = [f"zh:{line.split()[0]}" for line in release.sums.decode().splitlines()]
        assert read_locked_hashes(workspace, release.address) == tuple(
            sorted([*listed, release.packages["linux_amd64"].h1])
        )
        provider_output = output.partition(f"{release.address} ")[2].partition("- Obtained")[0]
        assert release.offered[-1].key_id in provider_output, output


def test_terraform_fails_on_unavailable_or_unsigned_packages(
    demo_world: DemoWorld, program_environment: MakeEnvironment, tmp_path: Path
) -> None:
    def run_lock(name: str) -> str:
        release = get_scenario(demo_world, name).release
        workspace = Workspace.make(tmp_path / name, environment, {release.address: release.version})
        return workspace.run("providers", "lock", "-platform=darwin_arm64", expected=1)

    environment = program_environment(TF_PROVIDER_DOWNLOAD_RETRY="1")
    assert "is not available for darwin_arm64" in run_lock("anvil")
    assert "bad response code: 503" in run_lock("signal")
    assert "unknown issuer" in run_lock("lantern")


def test_terraform_init_rejects_only_two_demo_providers(
    demo_world: DemoWorld, program_environment: MakeEnvironment, tmp_path: Path
) -> None:
    required = {scenario.address: scenario.release.version for scenario in demo_world.scenarios}
    workspace = Workspace.make(tmp_path / "w", program_environment(), required)
    workspace.lock_file.write_bytes(demo_world.lock_file.read_bytes())
    output = workspace.run("init", "-lockfile=readonly", expected=1)
    # lantern has no signing keys, and the republished ledger matches no locked hash.
    failed = re.findall(r"Error while installing (\S+)", output)
    assert sorted(failed) == ["registry.example.test/acme/ledger", "registry.opentofu.org/acme/lantern"]
    assert workspace.lock_file.read_bytes() == demo_world.lock_file.read_bytes()


def test_demo_json_reports_match_schemas(demo_world: DemoWorld) -> None:
    runtime = build_demo_runtime(demo_world, latency=0.0)
    lock_file = load_lock_file(str(demo_world.lock_file), runtime.second_reader)
    result = run_audits([lock_file], build_demo_options(demo_world), runtime)
    (review,) = result.reviews
    audits = collect_audits(review).values()
    explanations = {
        provider.address: {str(lock_file.path): tuple(explain_provider(review, provider.address))}
        for provider in review.providers
    }
    assert find_schema_errors(render_json_report(result, version="1")) == ()
    assert (
        find_schema_errors(
            render_keys_json(result, collect_key_uses(audits), result.exit_code, find_unknown_issuers(audits))
        )
        == ()
    )
    for address, lines in explanations.items():
        assert find_schema_errors(render_explanation_json(lines, address, result.exit_code, version="1")) == ()


def test_terraform_installs_from_network_mirror(
    demo_world: DemoWorld, program_environment: MakeEnvironment, tmp_path: Path, https_server: HttpsServer
) -> None:
    scenarios = [get_scenario(demo_world, name) for name in ("widget", "relay", "ferry", "kiln")]
    environment = program_environment()
    Path(environment["TF_CLI_CONFIG_FILE"]).write_text(render_mirror_config("network_mirror", demo_world.mirror_url))
    workspace = Workspace.make(
        tmp_path / "w", environment, {scenario.address: scenario.release.version for scenario in scenarios}
    )
    workspace.run("init")
    platform = terraform_platform(workspace)
    for scenario in scenarios:
        assert scenario.mirrored is not None
        assert read_locked_hashes(workspace, scenario.address) == (scenario.mirrored.packages[platform].h1,)
    assert {request.host for request in https_server.journal.requests} == {"mirror.example.test"}


@pytest.mark.parametrize("layout", ["packed", "unpacked"])
def test_terraform_installs_from_filesystem_mirror(
    demo_world: DemoWorld, layout: str, program_environment: MakeEnvironment, tmp_path: Path
) -> None:
    directory = demo_world.filesystem_mirror if layout == "packed" else demo_world.unpacked_mirror
    environment = program_environment()
    Path(environment["TF_CLI_CONFIG_FILE"]).write_text(render_mirror_config("filesystem_mirror", str(directory)))
    release = get_scenario(demo_world, "widget").release
    workspace = Workspace.make(tmp_path / "w", environment, {release.address: release.version})
    workspace.run("init")
    assert workspace.locked_hashes == (release.packages[terraform_platform(workspace)].h1,)


def terraform_platform(workspace: Workspace) -> str:
    """Return the platform of the local Terraform binary."""
    version: dict[str, str] = json.loads(workspace.run("version", "-json"))
    return version["platform"]


@pytest.fixture(scope="module")
def built_demo(tmp_path_factory: pytest.TempPathFactory) -> DemoWorld:
    """Build the demo at a fixed time. Tests must copy its directory before rebuilding."""
    return build_demo(tmp_path_factory.mktemp("built"), now=NOW)


def test_rebuild_from_existing_directory_is_identical(built_demo: DemoWorld, tmp_path: Path) -> None:
    again = build_demo(Path(shutil.copytree(built_demo.directory, tmp_path / "same")), now=NOW + timedelta(days=90))
    assert again.world == built_demo.world
    assert again.scenarios == built_demo.scenarios


def test_new_directory_gets_new_keys_and_same_packages(built_demo: DemoWorld, tmp_path: Path) -> None:
    second = build_demo(tmp_path / "b", now=NOW)
    assert built_demo.lock_file.read_bytes() == second.lock_file.read_bytes()
    for scenario, other in zip(built_demo.scenarios, second.scenarios, strict=True):
        assert scenario.release.packages == other.release.packages
        assert not {key.fingerprint for key in scenario.release.offered} & {
            key.fingerprint for key in other.release.offered
        }


@pytest.mark.parametrize(
    "damage",
    [
        "",
        "{}",
        '{"keys": {"releases": {}}, "signatures": {}}',
        "half",
    ],
)
def test_corrupt_key_record_is_regenerated(built_demo: DemoWorld, tmp_path: Path, damage: str) -> None:
    directory = Path(shutil.copytree(built_demo.directory, tmp_path / "damaged"))
    text = (directory / RECORD).read_text(encoding="utf-8")
    (directory / RECORD).write_text(text[: len(text) // 2] if damage == "half" else damage, encoding="utf-8")
    second = build_demo(directory, now=NOW)
    assert second.world != built_demo.world
    assert build_demo(directory, now=NOW).world == second.world


def test_building_leaves_no_private_key_and_no_agent(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    temporary = tmp_path_factory.mktemp("t")
    monkeypatch.setattr(tempfile, "tempdir", str(temporary))
    demo = build_demo(tmp_path / "demo", now=NOW)
    assert list(temporary.iterdir()) == []
    assert find_processes(str(temporary)) == []
    assert "PRIVATE KEY" not in "".join(
        path.read_text("latin-1") for path in demo.directory.rglob("*") if path.is_file()
    )


def test_missing_gpg_has_install_hint(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(ToolError, match="gpg") as caught:
        build_demo(tmp_path / "demo", now=NOW)
    assert "GnuPG" in caught.value.hint


def fetch(transport: WorldTransport, method: str, url: str) -> tuple[httpx.Response, list[int]]:
    async def run() -> tuple[httpx.Response, list[int]]:
        async with httpx.AsyncClient(transport=transport) as client, client.stream(method, url) as response:
            return response, [len(chunk) async for chunk in response.aiter_raw()]

    return asyncio.run(run())


def test_transport_streams_chunks_with_content_length(demo_world: DemoWorld) -> None:
    release = get_scenario(demo_world, "widget").release
    path = release.package_path("linux_amd64")
    response, chunk_sizes = fetch(WorldTransport(demo_world.world), "GET", f"https://{release.host}{path}")
    size = len(release.packages["linux_amd64"].archive)
    assert (response.status_code, int(response.headers["content-length"]), sum(chunk_sizes)) == (200, size, size)
    assert len(chunk_sizes) > 10


def test_transport_rejects_other_hosts_ports_and_schemes(demo_world: DemoWorld) -> None:
    transport = WorldTransport(demo_world.world)
    for url in ("https://example.com/", "http://registry.opentofu.org/", "https://registry.opentofu.org:8443/"):
        with pytest.raises(httpx.ConnectError):
            fetch(transport, "GET", url)


def test_transport_supports_error_statuses_and_head(demo_world: DemoWorld) -> None:
    transport = WorldTransport(demo_world.world, latency=0.001)
    release = get_scenario(demo_world, "signal").release
    assert (
        fetch(transport, "GET", f"https://{release.host}{release.package_path('darwin_arm64')}")[0].status_code == 503
    )
    assert fetch(transport, "GET", f"https://{release.host}/nothing?query=1")[0].status_code == 404
    assert fetch(transport, "POST", f"https://{release.host}/")[0].status_code == 405
    response, chunk_sizes = fetch(transport, "HEAD", f"https://{release.host}{release.versions_path}?x=1")
    assert (response.status_code, chunk_sizes, int(response.headers["content-length"]) > 0) == (200, [], True)


def test_unknown_host_returns_421(demo_world: DemoWorld) -> None:
    assert demo_world.world.hosts == ("mirror.example.test", "registry.example.test", "registry.opentofu.org")
    assert demo_world.world.respond("example.com", "/").status == 421


@pytest.fixture
def key(key_maker: KeyMaker) -> SigningKey:
    return key_maker.make("Somebody <somebody@example.test>", created=NOW - timedelta(days=10))


def make_release(maker: KeyMaker, key: SigningKey, shape: HashesShape) -> Release:
    packages = {
        platform: zip_package({"LICENSE": b"x\n", "terraform-provider-thing_v1.0.0": platform.encode()}, modified=NOW)
        for platform in ("linux_amd64", "darwin_arm64")
    }
    release = Release(
        address="registry.example.test/acme/thing",
        version="1.0.0",
        packages=packages,
        offered=(key,),
        extra_hashes=shape,
        download_host="downloads.example.test",
    )
    return sign_release(release, maker=maker, key=key, at=NOW)


def test_extra_hashes_use_requested_format(key_maker: KeyMaker, key: SigningKey) -> None:
    def extra(shape: HashesShape) -> dict[str, object]:
        document = make_release(key_maker, key, shape).metadata("linux_amd64")
        return {name: value for name, value in document.items() if name in {"packages", "hashes"}}

    linux, darwin = make_release(key_maker, key, HashesShape.NONE).packages.values()
    assert extra(HashesShape.NONE) == {}
    assert extra(HashesShape.LIST) == {"hashes": [linux.zh, linux.h1, darwin.zh, darwin.h1]}
    assert extra(HashesShape.MAP) == {"hashes": {linux.zh: [linux.h1], darwin.zh: [darwin.h1]}}
    assert extra(HashesShape.PACKAGES) == {
        "packages": {
            "linux_amd64": {"hashes": [linux.zh, linux.h1], "package_size": len(linux.archive)},
            "darwin_arm64": {"hashes": [darwin.zh, darwin.h1], "package_size": len(darwin.archive)},
        }
    }


def test_terraform_locks_release_with_separate_download_host(
    key_maker: KeyMaker,
    key: SigningKey,
    https_server: HttpsServer,
    program_environment: MakeEnvironment,
    demo_world: DemoWorld,
    tmp_path: Path,
) -> None:
    release = make_release(key_maker, key, HashesShape.NONE)
    world = build_servers([replace(demo_world.scenarios[0], release=release, mirrored=None, overrides={})])
    https_server.serve(lambda host, path, headers: world.respond(host, path))
    workspace = Workspace.make(tmp_path / "w", program_environment(), {release.address: "1.0.0"})
    workspace.run("providers", "lock", "-platform=darwin_arm64")
    zh = [package.zh for package in release.packages.values()]
    assert workspace.locked_hashes == tuple(sorted([*zh, release.packages["darwin_arm64"].h1]))
    assert {request.host for request in https_server.journal.requests} == {
        "registry.example.test",
        "downloads.example.test",
    }


def test_package_hashes_match_reference_values() -> None:
    package = zip_package(
        {"LICENSE.txt": b"example licence\n", "terraform-provider-demo_v1.2.3": b"not a real binary\n"}, modified=NOW
    )
    assert package.h1 == "h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE="
    assert package.zh == f"zh:{sha256sum(package.archive)}"


def test_upgrades_and_the_mismatched_mirror_package_have_builds_to_compare(demo_world: DemoWorld) -> None:
    def compare(before, after):
        files = (release.packages["linux_amd64"].files for release in (before, after))
        executables = (content for item in files for name, content in item.items() if name.startswith("terraform-"))
        return compare_builds(*(read_go_build([content]) for content in executables)).modules

    upgrades = [compare(item.previous, item.release) for item in demo_world.all_scenarios if item.previous]
    assert [bool(modules.added and modules.updated) for modules in upgrades] == [True] * 3
    ferry = get_scenario(demo_world, "ferry")
    assert compare(ferry.release, ferry.mirrored).replaced
