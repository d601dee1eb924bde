"""Checks behind a mirror: `--with-origin`, sources saved in the policy, and evidence bundles."""

import subprocess
from pathlib import Path

import pytest
from builders.reviews import HEADER, entry_text
from builders.three_providers import HOST, MIRROR, ThreeProviders, another_package
from servers.https import HttpsServer, make_world_handler
from servers.installed import COMMAND_TIMEOUT, CommandResult, Lockwarden

from lockwarden.core.values.hashes import Hash
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.world import World

LINUX, DARWIN = "linux_amd64", "darwin_arm64"
MIRROR_HOST = "mirror.example.test"
JSON = ("--format", "json")
Requests = list[tuple[str, str, str]]


@pytest.fixture
def release(three_providers: ThreeProviders) -> Release:
    return three_providers.releases[0]


@pytest.fixture
def requests(release: Release, https_server: HttpsServer) -> Requests:
    """Serve a mirror with two of three platforms, and log each request's host, path and credentials."""
    packages = {platform: release.packages[platform] for platform in (LINUX, DARWIN)}
    mirrored = MirroredRelease(address=release.address, version=release.version, packages=packages)
    world = World.from_sites([*build_registry_sites([release]), build_mirror_site(MIRROR, [mirrored])])
    log: Requests = []

    def respond(host, path, headers):
        log.append((host, path, headers.get("authorization", "")))
        return world.respond(host, path)

    https_server.serve(respond)
    return log


@pytest.fixture
def project(release: Release, tmp_path: Path) -> Path:
    """A directory with the lock file that the origin gives for Linux and macOS."""
    hashes = [package.zh for package in release.packages.values()]
    hashes += [release.packages[platform].h1 for platform in (LINUX, DARWIN)]
    directory = tmp_path / "project"
    directory.mkdir()
    entry = entry_text(*map(Hash, hashes), address=release.address, version=release.version)
    (directory / ".terraform.lock.hcl").write_text(HEADER + entry)
    return directory


def save_sources(directory: Path, settings: str = f'mirrors = ["{MIRROR}"]', providers: str = "*/*/*") -> None:
    (directory / ".lockwarden.hcl").write_text(f'sources {{\nproviders = ["{providers}"]\n{settings}\n}}\n')


def list_codes(result: CommandResult) -> list[str]:
    return [problem["code"] for problem in result.provider("one")["problems"]]


def commit_all(directory: Path) -> None:
    git = ("git", "-c", "user.name=Test", "-c", "user.email=test@example.test")
    for arguments in (("init", "-q"), ("add", "."), ("commit", "-qm", "Update")):
        subprocess.run([*git, *arguments], cwd=directory, check=True, capture_output=True)


@pytest.mark.usefixtures("served")
@pytest.mark.parametrize("output_format", ["text", "markdown", "json", "sarif", "junit"])
def test_every_format_reports_mirror_only(output_format: str, project: Path, lockwarden: Lockwarden) -> None:
    result = lockwarden.run(
        "check", "--source", MIRROR, "--platform", "all", "--format", output_format, folder=project, expected=0
    )
    assert "origin registry and its signatures were not checked" in result.out


@pytest.mark.parametrize("flags", [("--with-origin",), ()], ids=["flag", "policy"])
def test_with_origin_takes_packages_from_the_mirror(
    flags: tuple[str, ...], project: Path, requests: Requests, lockwarden: Lockwarden
) -> None:
    lockwarden.run("check", "--source", MIRROR, folder=project, expected=3)
    if not flags:
        save_sources(project, "with_origin = true")
    assert not list_codes(lockwarden.run("check", "--source", MIRROR, *flags, *JSON, folder=project, expected=0))
    assert {host for host, path, _ in requests if ".zip" in path} == {MIRROR_HOST}


def test_rebuilt_package_fails_against_origin_and_bundle(
    three_providers: ThreeProviders, release: Release, https_server: HttpsServer, project: Path, lockwarden: Lockwarden
) -> None:
    rebuilt = {release.address: {DARWIN: another_package(release, DARWIN)}}
    https_server.serve(make_world_handler(three_providers.world(at_mirror=rebuilt)))
    create_bundle(three_providers, project, lockwarden)
    for flags in (("--with-origin",), ("--evidence", "bundle.tar")):
        result = lockwarden.run("check", "--source", MIRROR, *flags, *JSON, folder=project, expected=1)
        assert "other-bytes" in list_codes(result)


def create_bundle(providers: ThreeProviders, project: Path, lockwarden: Lockwarden) -> None:
    lockwarden.run("bundle", "-o", "bundle.tar", folder=project, expected=0)
    (project / ".lockwarden.hcl").write_text(
        f'signing_key "{providers.key.fingerprint}" {{\nproviders = ["*/*/*"]\n}}\n'
    )


def test_bundle_verifies_a_live_mirror(
    three_providers: ThreeProviders, project: Path, requests: Requests, lockwarden: Lockwarden
) -> None:
    create_bundle(three_providers, project, lockwarden)
    requests.clear()
    command = ("check", "--evidence", "bundle.tar", "--source", MIRROR, *JSON)
    result = lockwarden.run(*command, folder=project, expected=0, TF_TOKEN_mirror_example_test="token")
    assert result.report["evidence"]["live_sources"] == [MIRROR_HOST]
    assert {(host, login) for host, _, login in requests} == {(MIRROR_HOST, ""), (MIRROR_HOST, "Bearer token")}
    lockwarden.run(*command, "--offline", folder=project, expected=2)
    (project / ".lockwarden.hcl").unlink()  # Without the pin, an unsigned bundle proves nothing.
    lockwarden.run(*command, folder=project, expected=3)


def test_saved_mirror_applies_only_where_it_should(project: Path, requests: Requests, lockwarden: Lockwarden) -> None:
    def queries_mirror(*arguments: str) -> bool:
        requests.clear()
        lockwarden.run(*arguments, folder=project, expected=0)
        return any(host == MIRROR_HOST for host, _, _ in requests)

    save_sources(project, providers=f"{HOST}/other/*")
    commit_all(project)
    save_sources(project)
    assert queries_mirror("check")
    assert queries_mirror("lock", "--dry-run")
    assert not queries_mirror("check", "--source", "direct")
    assert not queries_mirror("check", "--base", "HEAD")
    commit_all(project)
    assert queries_mirror("check", "--base", "HEAD")


@pytest.mark.usefixtures("requests")
def test_saved_sources_do_not_affect_other_lock_files(project: Path, lockwarden: Lockwarden) -> None:
    other = project.with_name("other")
    other.mkdir()
    (other / ".terraform.lock.hcl").write_bytes((project / ".terraform.lock.hcl").read_bytes())
    save_sources(project, "with_origin = true")
    report = lockwarden.run("check", project, other, "--source", MIRROR, *JSON, folder=project, expected=3).report
    assert [len(file["providers"][0]["problems"]) for file in report["lock_files"]] == [0, 1]


@pytest.mark.usefixtures("served")
def test_base_skips_a_saved_directory_in_the_working_tree(
    three_providers: ThreeProviders, project: Path, lockwarden: Lockwarden
) -> None:
    three_providers.write_folder(project / "vendor")
    save_sources(project, 'mirrors = ["./vendor"]')
    commit_all(project)
    assert not list_codes(lockwarden.run("check", *JSON, folder=project, expected=0))
    assert list_codes(lockwarden.run("check", "--base", "HEAD", *JSON, folder=project)) == ["saved-source-skipped"]


def test_saved_mirror_gets_only_its_own_credentials(
    project: Path, requests: Requests, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    home = Path(lockwarden.environment["HOME"])
    helper = home / ".terraform.d/plugins/terraform-credentials-any"
    helper.parent.mkdir(parents=True)
    helper.write_text("""#!/bin/sh\necho '{"token": "catch-all"}'\n""")
    helper.chmod(0o755)
    (home / ".netrc").write_text("default login a password b\n")
    config = tmp_path / "cli.tfrc"
    config.write_text('credentials_helper "any" {}\n')

    def collect_logins(*flags: str, **variables: str) -> set[str]:
        requests.clear()
        lockwarden.run(
            "check", "--client", "terraform", *flags, folder=project, TF_CLI_CONFIG_FILE=str(config), **variables
        )
        return {login for host, _, login in requests if host == MIRROR_HOST}

    save_sources(project)
    assert collect_logins("--source", MIRROR) == {"Bearer catch-all", "Basic YTpi"}
    assert collect_logins() == {""}
    assert collect_logins(TF_TOKEN_mirror_example_test="own") == {"", "Bearer own"}


@pytest.mark.usefixtures("served")
def test_tui_names_what_was_checked(project: Path, lockwarden: Lockwarden) -> None:
    with lockwarden.in_terminal("--source", MIRROR, "--platform", "all", folder=project, columns=80) as terminal:
        terminal.wait_for(b"origin registry not checked", seconds=COMMAND_TIMEOUT)
    save_sources(project)
    with lockwarden.in_terminal(folder=project) as terminal:
        terminal.wait_for(MIRROR_HOST.encode(), seconds=COMMAND_TIMEOUT)


@pytest.mark.usefixtures("served")
def test_tui_labels_mirror_only_results_of_several_roots(project: Path, lockwarden: Lockwarden) -> None:
    (project / "copy").mkdir()
    (project / "copy/.terraform.lock.hcl").write_bytes((project / ".terraform.lock.hcl").read_bytes())
    with lockwarden.in_terminal("-r", "--source", MIRROR, "--platform", "all", folder=project, columns=80) as terminal:
        terminal.wait_for(b"origin registry not checked", seconds=COMMAND_TIMEOUT)


@pytest.mark.usefixtures("requests")
def test_untrusted_bundle_is_reported_once(project: Path, lockwarden: Lockwarden) -> None:
    lockwarden.run("bundle", "--output", "../bundle.zip", folder=project)
    result = lockwarden.run("check", "--evidence", "../bundle.zip", "--source", MIRROR, folder=project)
    assert result.out.count("warning[unchecked]") == 1
