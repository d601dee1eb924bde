"""`lock` refuses swapped mirror packages, and adds platforms without false alarms."""

from dataclasses import replace
from pathlib import Path

import pytest
from builders.cosign import P256, fingerprint, pem
from builders.reviews import HEADER, entry_text
from builders.three_providers import MIRROR, ThreeProviders, another_package
from end_to_end.support.mirrors.oci_mirrors import http_source_args
from servers.https import HttpsServer, make_world_handler
from servers.installed import Lockwarden
from servers.oci_registry import Registry

from lockwarden.core.values.hashes import Hash
from lockwarden.demo.releases import HashesShape, Release, build_registry_sites
from lockwarden.demo.world import World

LINUX, DARWIN = "linux_amd64", "darwin_arm64"
ACCEPT = "--accept-unmatched-mirror"


@pytest.fixture
def release(three_providers: ThreeProviders) -> Release:
    return three_providers.releases[0]


def write_lock_file(directory: Path, release: Release, *hashes: str) -> Path:
    path = directory / ".terraform.lock.hcl"
    path.write_text(HEADER + entry_text(*map(Hash, hashes), address=release.address, version=release.version))
    return path


@pytest.mark.usefixtures("served")
def test_swapped_package_needs_the_flag(release: Release, lockwarden: Lockwarden, tmp_path: Path) -> None:
    path = write_lock_file(tmp_path, release, another_package(release, LINUX).h1)
    original = path.read_text()
    options = ("--source", MIRROR, "--platform", LINUX)
    assert "lockwarden lock" not in lockwarden.run("check", *options, folder=tmp_path, expected=1).out
    assert ACCEPT in lockwarden.run("lock", *options, folder=tmp_path, expected=1).err
    assert path.read_text() == original
    lockwarden.run("lock", *options, ACCEPT, folder=tmp_path, expected=3)
    assert release.packages[LINUX].h1 in path.read_text()
    assert release.packages[DARWIN].h1 not in path.read_text()


@pytest.mark.parametrize("rule", ["signed = true", 'signatures = ["cosign-key"]'])
def test_flag_does_not_override_the_policy(
    rule: str, registry: Registry, release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    path = write_lock_file(tmp_path, release, another_package(release, LINUX).h1)
    original = path.read_text()
    (tmp_path / "key.pub").write_bytes(pem(P256))
    (tmp_path / ".lockwarden.hcl").write_text(
        f'signing_key "{fingerprint(P256)}" {{\nscheme = "cosign-key"\npublic_key = "key.pub"\n'
        f'providers = ["*/*/*"]\n}}\nrequire {{\nproviders = ["*/*/*"]\nplatforms = ["{LINUX}"]\n{rule}\n}}\n'
    )
    options = (*http_source_args(registry), "--platform", LINUX)
    assert "lockwarden lock" not in lockwarden.run("check", *options, folder=tmp_path, expected=1).out
    lockwarden.run("lock", *options, ACCEPT, folder=tmp_path, expected=1)
    assert path.read_text() == original


@pytest.mark.usefixtures("served")
@pytest.mark.parametrize(("source", "scheme"), [("direct", "h1"), (MIRROR, "h1"), (MIRROR, "zh")])
def test_adding_a_platform_exits_0(
    source: str, scheme: str, release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    path = write_lock_file(tmp_path, release, getattr(release.packages[LINUX], scheme))
    lockwarden.run("lock", "--source", source, "--platform", DARWIN, folder=tmp_path, expected=0)
    assert release.packages[DARWIN].h1 in path.read_text()
    assert release.packages["windows_amd64"].h1 not in path.read_text()


def test_hashes_reported_by_the_registry_are_verified(
    https_server: HttpsServer, release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    release = replace(release, address="registry.opentofu.org/acme/one", extra_hashes=HashesShape.PACKAGES)
    https_server.serve(make_world_handler(World.from_sites(build_registry_sites([release]))))
    path = write_lock_file(tmp_path, release, release.packages[LINUX].h1)
    lockwarden.run("lock", "--platform", DARWIN, folder=tmp_path, expected=0)
    assert all(package.h1 in path.read_text() for package in release.packages.values())
