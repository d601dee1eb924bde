"""`check --changed-only` and download counts, against a signed registry with 14 platforms."""

import subprocess
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from builders.audits import h1
from builders.three_providers import HOST, ThreeProviders
from servers.https import HttpsServer, make_world_handler
from servers.installed import Lockwarden

from lockwarden import api
from lockwarden.core.values.platforms import POPULARITY
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import build_provider_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import World

PLATFORMS = (*POPULARITY, "freebsd_386", "freebsd_arm", "openbsd_386", "openbsd_amd64")
LOCKED_PLATFORMS = ("linux_amd64", "darwin_arm64", "darwin_amd64")
LOCK_FILE = ".terraform.lock.hcl"
CHECK = ("check", "--base=HEAD", "--changed-only")


@pytest.fixture(scope="module")
def releases(key_maker: KeyMaker, three_providers: ThreeProviders) -> list[Release]:
    """Twenty providers, followed by an upgrade of the first."""
    key, now = three_providers.key, datetime.now(UTC)

    def build(name: str, version: str) -> Release:
        packages = {
            target: build_provider_package(name, version, target, size=1000, modified=now) for target in PLATFORMS
        }
        release = Release(address=f"{HOST}/acme/{name}", version=version, packages=packages, offered=(key,))
        return sign_release(release, maker=key_maker, key=key, at=now)

    return [*(build(f"p{number:02}", "1.0.0") for number in range(20)), build("p00", "1.1.0")]


@pytest.fixture
def root(releases: list[Release], https_server: HttpsServer, tmp_path: Path) -> Path:
    https_server.serve(make_world_handler(World.from_sites(build_registry_sites(releases))))
    directory = tmp_path / "repository"
    directory.mkdir()
    write_lock_file(directory, releases[:20])
    for command in ("init -q", "add .", "-c user.name=Test -c user.email=test@example.test commit -qm Base"):
        subprocess.run(["git", *command.split()], cwd=directory, check=True)
    return directory


def write_lock_file(root: Path, releases: Sequence[Release]) -> None:
    text = ""
    for release in releases:
        hashes = [release.packages[platform].h1 for platform in LOCKED_PLATFORMS]
        hashes += [package.zh for package in release.packages.values()]
        lines = "".join(f'    "{hash_}",\n' for hash_ in sorted(hashes))
        text += f'provider "{release.address}" {{\n  version = "{release.version}"\n  hashes = [\n{lines}  ]\n}}\n'
    (root / LOCK_FILE).write_text(text)


def require_provider(root: Path, release: Release) -> None:
    requirement = f'{release.name} = {{ source = "{release.address}", version = "{release.version}" }}'
    (root / "main.tf").write_text(f"terraform {{\n  required_providers {{\n    {requirement}\n  }}\n}}\n")


def count_downloads(server: HttpsServer) -> int:
    return sum(request.path.endswith(".zip") for request in server.journal.requests)


def test_upgrade_downloads_only_the_locked_packages(
    root: Path, releases: list[Release], lockwarden: Lockwarden, https_server: HttpsServer
) -> None:
    write_lock_file(root, releases[1:])
    report = lockwarden.run(*CHECK, "--format=json", folder=root, expected=0).report
    (file,) = report["lock_files"]
    assert [provider["version"] for provider in file["providers"]] == ["1.1.0"]
    assert file["skipped_providers"] == [release.address for release in releases[1:20]]
    assert report["skipped_entries"] == 19
    assert count_downloads(https_server) == 3


def test_full_check_downloads_at_most_80_packages(
    root: Path, lockwarden: Lockwarden, https_server: HttpsServer
) -> None:
    assert "skipped" not in lockwarden.run("check", "--base=HEAD", folder=root, expected=0).out
    assert 60 <= count_downloads(https_server) <= 80


def test_planted_h1_is_checked_against_every_platform(
    root: Path, lockwarden: Lockwarden, https_server: HttpsServer
) -> None:
    path = root / LOCK_FILE
    path.write_text(path.read_text().replace("[\n", f'[\n    "{h1("planted")}",\n', 1))
    assert str(h1("planted")) in lockwarden.run(*CHECK, folder=root, expected=1).out
    assert count_downloads(https_server) == 14


@pytest.mark.parametrize("output_format", ["text", "markdown", "sarif", "junit"])
def test_skipped_entries_are_counted_and_not_confirmed(
    root: Path, lockwarden: Lockwarden, https_server: HttpsServer, output_format: str
) -> None:
    output = lockwarden.run(*CHECK, "-v", f"--format={output_format}", folder=root, expected=0).out
    assert "20 unchanged providers skipped" in output
    assert "confirmed" not in output
    assert not https_server.journal.requests
    if output_format == "junit":
        assert ET.fromstring(output).get("skipped") == "20"


def test_removing_a_required_entry_fails(root: Path, releases: list[Release], lockwarden: Lockwarden) -> None:
    write_lock_file(root, releases[1:20])
    require_provider(root, releases[0])
    assert "acme/p00" in lockwarden.run(*CHECK, "-q", folder=root, expected=1).out


def test_policy_applies_to_unchanged_entries(root: Path, lockwarden: Lockwarden) -> None:
    policy = root.parent / "policy.hcl"
    policy.write_text(f'require {{\n  providers = ["{HOST}/acme/p03"]\n  namespaces = ["other"]\n}}\n')
    assert "namespace-not-allowed" in lockwarden.run(*CHECK, f"--policy={policy}", folder=root, expected=1).out


@pytest.mark.parametrize("arguments", [(), ("--base=HEAD", "--explain=acme/p00")])
def test_invalid_option_combinations(root: Path, lockwarden: Lockwarden, arguments: tuple[str, ...]) -> None:
    assert "--changed-only" in lockwarden.run("check", "--changed-only", *arguments, folder=root, expected=2).err


def test_api_counts_skipped_entries(root: Path, lockwarden: Lockwarden, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in lockwarden.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(root)
    result = api.check(base="HEAD", changed_only=True)
    assert (result.passed, result.skipped_entries, result.hashes) == (True, 20, ())


@pytest.mark.parametrize("output_format", ["text", "markdown", "json", "sarif", "junit"])
def test_unchanged_entry_is_checked_against_the_configuration(
    root: Path, releases: list[Release], lockwarden: Lockwarden, https_server: HttpsServer, output_format: str
) -> None:
    require_provider(root, releases[-1])
    assert "main.tf" in lockwarden.run(*CHECK, f"--format={output_format}", folder=root, expected=1).out
    assert count_downloads(https_server) == 0
