"""`lockwarden fill-mirror`, and the clients that install from its result."""

import errno
import json
import os
import shutil
from pathlib import Path

import pytest
from builders.document_signing import ed25519
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, render_configuration, render_header
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_H1,
    REMOTE_MODULE,
    Project,
    drop_zh,
    render_rule,
    require_widget,
)
from servers.terraform import Workspace, render_mirror_config

from lockwarden import api
from lockwarden.core.sources.local.writing import MirroredProvider, lock_mirror
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.demo.world import Response


@pytest.fixture
def mirror(tmp_path: Path) -> Path:
    return tmp_path / "mirror"


@pytest.fixture(autouse=True)
def _run_on_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.commands.mirrors.fill_mirror.current_platform", lambda: Platform.parse(LINUX))


def run_for_report(project: Project, mirror: Path, *arguments: str, expected: int = 0):
    project.server.journal.clear()
    result = project.lockwarden.run(
        "fill-mirror", "-o", mirror, "--format=json", *arguments, folder=project.directory, expected=expected
    )
    return json.loads(result.out)


def list_findings(report) -> list[tuple[str, str]]:
    return sorted((finding["code"], finding["severity"]) for finding in report["findings"])


def list_failed(report) -> dict[str, list[str]]:
    return {item["platform"]: item["paths"] for item in report["still_in_mirror"]}


def read_text_report(project: Project, mirror: Path, *arguments: str, expected: int = 1) -> str:
    return project.lockwarden.run(
        "fill-mirror", "-o", mirror, *arguments, folder=project.directory, expected=expected
    ).out


def fill(project: Project, mirror: Path, *arguments: str, expected: int = 0):
    """Run the command, and return each platform's status and the codes of the errors."""
    report = run_for_report(project, mirror, *arguments, expected=expected)
    errors = {finding["code"] for finding in report["findings"] if finding["severity"] == "error"}
    return {package["platform"]: package["status"] for package in report["packages"]}, errors


def archive(mirror: Path, platform: str, version: str = "1.0.0") -> Path:
    return mirror / ADDRESS / f"terraform-provider-widget_{version}_{platform}.zip"


def published(project: Project, platform: str, name: str = "old") -> bytes:
    return project.releases[name].packages[platform].archive


def read_json(mirror: Path, name: str):
    return json.loads((mirror / ADDRESS / name).read_text())


def snapshot(directory: Path) -> dict[str, bytes]:
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def both(status: str) -> dict[str, str]:
    return {LINUX: status, DARWIN: status}


def test_copies_each_locked_package_once_and_keeps_other_versions(project: Project, mirror: Path) -> None:
    project.write({f"a/{LOCK_FILE}": project.render("old"), f"b/{LOCK_FILE}": project.render("old", platforms=[LINUX])})
    project.require("2.0.0")  # A stale lock file is no obstacle.
    lock_files = snapshot(project.directory)

    assert fill(project, mirror, "-r", "--no-cache") == (both("copied"), set())
    assert len(project.list_downloads()) == 2
    assert archive(mirror, DARWIN).read_bytes() == published(project, DARWIN)
    packages = project.releases["old"].packages
    assert read_json(mirror, "1.0.0.json") == {
        "archives": {
            name: {"hashes": [packages[name].h1], "url": archive(mirror, name).name} for name in (LINUX, DARWIN)
        }
    }
    assert snapshot(project.directory) == lock_files

    before = snapshot(mirror)
    assert fill(project, mirror, "-r", "--no-cache") == (both("present"), set())
    assert project.list_downloads() == []
    assert snapshot(mirror) == before

    project.lock_file.write_text(project.render("new", platforms=[DARWIN]))
    assert fill(project, mirror, "--platform", DARWIN) == ({DARWIN: "copied"}, set())
    assert read_json(mirror, "index.json") == {"versions": {"1.0.0": {}, "1.1.0": {}}}
    assert read_json(mirror, "1.0.0.json") == json.loads(before[f"{ADDRESS}/1.0.0.json"])


def test_replaces_a_damaged_package_but_not_another_build(project: Project, mirror: Path) -> None:
    fill(project, mirror)
    intact = snapshot(mirror)
    archive(mirror, LINUX).write_bytes(published(project, LINUX)[:-30])
    (mirror / ADDRESS / "index.json").write_text("{")
    (mirror / ADDRESS / "index.json.0123456789abcdef.tmp").write_text("left by a killed run")
    assert fill(project, mirror) == ({LINUX: "replaced", DARWIN: "present"}, set())
    assert snapshot(mirror) == intact

    other_build = published(project, LINUX, "linux replaced")
    archive(mirror, LINUX).write_bytes(other_build)
    assert fill(project, mirror, expected=1) == ({LINUX: "conflict", DARWIN: "present"}, {"other-bytes"})
    assert archive(mirror, LINUX).read_bytes() == other_build


def test_skips_a_package_that_matches_no_locked_hash(project: Project, mirror: Path) -> None:
    project.publish("linux replaced")
    statuses, errors = fill(project, mirror, "--platform", LINUX, expected=1)
    assert statuses == {LINUX: "skipped", DARWIN: "copied"}
    assert "disowned" in errors
    assert list(read_json(mirror, "1.0.0.json")["archives"]) == [DARWIN]
    assert not archive(mirror, LINUX).exists()


def test_copies_nothing_of_a_release_that_fails_the_policy(project: Project, mirror: Path) -> None:
    project.write({".lockwarden.hcl": render_rule("require", 'namespaces = ["hashicorp"]')})
    assert fill(project, mirror, expected=1) == (both("skipped"), {"namespace-not-allowed"})
    assert snapshot(mirror) == {}


def test_reads_the_origin_unless_a_source_is_named(project: Project, mirror: Path, home: Path) -> None:
    project.publish("old", mirrored=["old"])
    (home / ".terraformrc").write_text(render_mirror_config("filesystem_mirror", str(mirror)))
    assert fill(project, mirror, "--dry-run") == (both("copied"), set())
    assert not mirror.exists()

    # Only the origin can confirm the hash of this release's manifest, so the check is incomplete.
    arguments = ("--source", MIRROR_URL, "--platform=all", "--no-cache")
    assert set(fill(project, mirror, *arguments, expected=3)[0].values()) == {"copied"}
    assert {request.host for request in project.server.journal.requests} == {"mirror.example.test"}
    assert set(fill(project, mirror, *arguments, expected=3)[0].values()) == {"present"}
    assert project.list_downloads() == []

    with_other_timestamp = bytearray(published(project, LINUX))
    with_other_timestamp[12] ^= 1
    archive(mirror, LINUX).write_bytes(with_other_timestamp)
    assert fill(project, mirror, *arguments, expected=3)[0][LINUX] == "replaced"


def test_full_disk_leaves_a_usable_mirror(project: Project, mirror: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(project, mirror)
    before = snapshot(mirror)

    def fail(_: int) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "fsync", fail)
    statuses, errors = fill(project, mirror, "--platform", WINDOWS, expected=2)
    assert (statuses, errors) == (both("present") | {WINDOWS: "failed"}, {"not-written"})
    assert snapshot(mirror) == before


def test_never_writes_outside_the_mirror(project: Project, mirror: Path, tmp_path: Path) -> None:
    (tmp_path / "outside").mkdir()
    mirror.mkdir()
    (mirror / "registry.terraform.io").symlink_to(tmp_path / "outside")
    assert fill(project, mirror, expected=2) == (both("failed"), {"not-written"})
    assert list((tmp_path / "outside").iterdir()) == []

    directory = MirroredProvider(mirror, ProviderAddress.parse(ADDRESS))
    with pytest.raises(OSError, match="platform"):
        directory.get_package_path(Version.parse("1.0.0"), Platform.parse("x/../../../../../y_z"))


def test_air_gap(project: Project, mirror: Path, tmp_path: Path) -> None:
    """Follow docs/air-gap.md."""
    key, signers, bundle = tmp_path / "id", tmp_path / "signers", tmp_path / "evidence.tar"
    key.write_bytes(ed25519().private)
    key.chmod(0o600)
    key.with_suffix(".pub").write_text(ed25519().public + "\n")
    signers.write_text(f'alice@example.test namespaces="evidence@lockwarden" {ed25519().public}\n')

    def run(*arguments: str | Path, expected: int):
        return project.lockwarden.run(*arguments, folder=project.directory, expected=expected)

    run("fill-mirror", "-r", "--output", mirror, expected=0)
    run("bundle", "-r", "-o", bundle, "--sign-key", key, expected=0)

    project.publish()
    project.server.journal.clear()
    shutil.rmtree(project.lockwarden.environment["XDG_CACHE_HOME"])
    without_bundle = run("check", "--source", mirror, "--offline", expected=3).out
    assert "lockwarden bundle" in without_bundle
    assert "--with-origin" not in without_bundle

    check = ("check", "-r", "--evidence", bundle, "--evidence-signers", signers, "--source", mirror)
    run(*check, expected=0)
    for platform in (LINUX, DARWIN):
        archive(mirror, platform).write_bytes(published(project, platform, "all replaced"))
        assert "error[other-bytes]" in run(*check, expected=1).out
        archive(mirror, platform).write_bytes(published(project, platform))
    assert project.server.journal.requests == ()


def test_downloads_a_package_whose_hashes_are_cached(project: Project, mirror: Path) -> None:
    project.check()
    project.lockwarden.run("cache", "--clear-packages", folder=project.directory, expected=0)
    assert fill(project, mirror, "--trust-registry-hashes") == (both("copied"), set())
    shutil.rmtree(mirror)
    assert fill(project, mirror) == (both("copied"), set())
    assert project.list_downloads() == []


def test_cache_smaller_than_the_mirror(project: Project, mirror: Path) -> None:
    project.lockwarden.run(
        "fill-mirror", "-o", mirror, folder=project.directory, expected=0, LOCKWARDEN_CACHE_SIZE="0.1kB"
    )
    assert archive(mirror, LINUX).read_bytes() == published(project, LINUX)
    assert not list(Path(project.lockwarden.environment["XDG_CACHE_HOME"]).rglob("*.zip"))


def test_planted_hash_fails_but_genuine_packages_are_copied(project: Project, mirror: Path) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_H1))
    assert fill(project, mirror, expected=1) == (both("copied"), {"unexplained"})


def test_entry_without_h1(project: Project, mirror: Path) -> None:
    project.lock_file.write_text(project.render("old", platforms=[]))
    assert fill(project, mirror, "--platform", "plan9_arm", expected=1) == ({"plan9_arm": "skipped"}, {"install-fails"})
    assert fill(project, mirror, "--platform", DARWIN) == ({DARWIN: "copied"}, set())
    assert fill(project, mirror) == ({LINUX: "copied", DARWIN: "present"}, set())


def test_entry_without_hashes(project: Project, mirror: Path) -> None:
    """It gets no package of its own, but `init` accepts those that were copied for another root."""
    project.write({f"open/{LOCK_FILE}": f'{render_header()}provider "{ADDRESS}" {{\n  version = "1.0.0"\n}}\n'})
    assert fill(project, mirror, "open", expected=1)[0] == {}
    assert run_for_report(project, mirror, "-r", expected=1)["installable_platforms"] == [LINUX, DARWIN]


class TestPlatforms:
    def lock_two_providers(self, project: Project, gadget: str) -> None:
        project.publish("old", "old gadget")
        project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
        project.lock_file.write_text(gadget + project.render("old", platforms=[DARWIN]).removeprefix(render_header()))

    def test_this_machine_and_those_of_the_other_providers(self, project: Project, mirror: Path) -> None:
        self.lock_two_providers(project, project.render("old gadget", platforms=[WINDOWS]))
        report = run_for_report(project, mirror, "--fresh")
        assert (report["installable_platforms"], report["missing"]) == ([LINUX, DARWIN, WINDOWS], [])
        assert list_findings(report) == []
        assert len(list(mirror.rglob("*.zip"))) == len(project.list_downloads()) == 6

    def test_named_platforms_get_no_additions(self, project: Project, mirror: Path) -> None:
        self.lock_two_providers(project, project.render("old gadget", platforms=[WINDOWS]))
        report = run_for_report(project, mirror, "--platform", DARWIN)
        assert report["installable_platforms"] == [DARWIN]
        assert report["missing"] == [
            {"provider": ADDRESS, "version": "1.0.0", "platform": WINDOWS, "paths": [LOCK_FILE]}
        ]
        assert len(list(mirror.rglob("*.zip"))) == 3

    def test_platform_that_no_hash_covers_is_named(self, project: Project, mirror: Path) -> None:
        project.write({f"mac/{LOCK_FILE}": drop_zh(project.render("old", platforms=[DARWIN]))})
        report = run_for_report(project, mirror, "-r")
        assert report["installable_platforms"] == [DARWIN]
        assert [(item["platform"], item["paths"]) for item in report["missing"]] == [(LINUX, [f"mac/{LOCK_FILE}"])]
        assert list_findings(report) == [("platform-not-copied", "warning")]
        output = project.lockwarden.run("fill-mirror", "-r", "-o", mirror, folder=project.directory, expected=0).out
        missing, complete = output.splitlines()[-2:]
        assert all(word in missing for word in (LINUX, ADDRESS, "mac/"))
        assert complete.endswith(f" on {DARWIN}.")

    def test_failed_download_of_an_added_platform_is_incomplete(self, project: Project, mirror: Path) -> None:
        self.lock_two_providers(project, project.render("old gadget", platforms=[WINDOWS]))
        world = project.publish("old", "old gadget")

        def respond(host, path, headers) -> Response:
            if path.endswith(archive(mirror, WINDOWS).name):
                return Response(status=403)
            return world.respond(host, path)

        project.server.serve(respond)
        assert run_for_report(project, mirror, expected=3)["installable_platforms"] == [LINUX, DARWIN]


class TestRoots:
    def test_root_without_a_lock_file(self, project: Project, mirror: Path) -> None:
        project.write({"data/main.tf": require_widget() + 'terraform {\n  backend "local" {}\n}\n'})
        assert run_for_report(project, mirror)["installable_platforms"] == [LINUX, DARWIN]
        report = run_for_report(project, mirror, "-r")
        assert (list_findings(report), report["installable_platforms"]) == ([("lock-file-missing", "warning")], [])
        project.write({".lockwarden.hcl": render_rule("require", "lock_file = true")})
        assert fill(project, mirror, "-r", expected=1) == (both("present"), {"lock-file-missing"})

    def test_required_provider_without_an_entry(self, project: Project, mirror: Path) -> None:
        project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
        assert fill(project, mirror, expected=1) == (both("copied"), {"provider-not-locked"})
        assert run_for_report(project, mirror, expected=1)["installable_platforms"] == []

    def test_forbidden_version(self, project: Project, mirror: Path) -> None:
        project.require("2.0.0")
        report = run_for_report(project, mirror)
        assert (list_findings(report), report["installable_platforms"]) == ([("version-not-allowed", "warning")], [])

    def test_unread_module_limits_the_claim_and_a_leftover_does_not(self, project: Project, mirror: Path) -> None:
        project.require("", REMOTE_MODULE + 'module "child" {\n  source = "./child"\n}\n')
        leftover = drop_zh(project.render("old", platforms=[DARWIN]))
        project.write({"child/main.tf": require_widget(), f"child/{LOCK_FILE}": leftover})
        report = run_for_report(project, mirror, "-r")
        assert (report["partly_read"], report["installable_platforms"]) == ([LOCK_FILE], [LINUX, DARWIN])


class TestUnselectedPackages:
    @pytest.fixture(autouse=True)
    def _add_windows(self, project: Project, mirror: Path) -> None:
        fill(project, mirror, "--platform", WINDOWS)

    def test_package_that_a_zh_covers(self, project: Project, mirror: Path) -> None:
        assert fill(project, mirror, "--no-cache") == (both("present") | {WINDOWS: "present"}, set())
        assert project.list_downloads() == []
        archive(mirror, WINDOWS).write_bytes(b"damaged")
        assert fill(project, mirror)[0][WINDOWS] == "replaced"
        archive(mirror, WINDOWS).write_bytes(published(project, WINDOWS, "windows replaced"))
        assert fill(project, mirror, expected=1) == (both("present") | {WINDOWS: "conflict"}, {"other-bytes"})

    def test_package_that_no_hash_covers(self, project: Project, mirror: Path) -> None:
        project.lock_file.write_text(drop_zh(project.render("old")))
        assert fill(project, mirror) == (both("present"), set())
        archive(mirror, WINDOWS).write_bytes(published(project, WINDOWS, "windows replaced"))
        assert fill(project, mirror, expected=1) == (both("present") | {WINDOWS: "conflict"}, {"other-bytes"})

    def test_mismatch_is_reported_once_and_names_the_file(self, project: Project, mirror: Path) -> None:
        archive(mirror, WINDOWS).write_bytes(published(project, WINDOWS, "windows replaced"))
        report = run_for_report(project, mirror, expected=1)
        assert list_findings(report) == [("other-bytes", "error")]
        assert str(archive(mirror, WINDOWS)) in report["findings"][0]["message"]

    def test_build_that_another_root_locks_gets_that_root_s_verdict(self, project: Project, mirror: Path) -> None:
        rebuilt = project.releases["windows replaced"].packages[WINDOWS]
        archive(mirror, WINDOWS).write_bytes(rebuilt.archive)
        project.write({f"other/{LOCK_FILE}": drop_zh(project.render("old", rebuilt.h1))})
        assert fill(project, mirror, "-r", expected=1) == (both("present") | {WINDOWS: "skipped"}, {"unexplained"})
        assert list_failed(run_for_report(project, mirror, "-r", expected=1)) == {WINDOWS: [f"other/{LOCK_FILE}"]}

    def test_release_that_fails_the_policy_is_not_compared(self, project: Project, mirror: Path) -> None:
        project.lock_file.write_text(drop_zh(project.render("old", platforms=[LINUX])))
        project.write({".lockwarden.hcl": render_rule("require", 'namespaces = ["hashicorp"]')})
        assert fill(project, mirror, expected=1) == ({LINUX: "skipped"}, {"namespace-not-allowed"})

    def test_unpacked_package_and_unpublished_platform(self, project: Project, mirror: Path) -> None:
        archive(mirror, WINDOWS).rename(archive(mirror, "plan9_arm"))
        program = mirror / ADDRESS / "1.0.0" / WINDOWS / "terraform-provider-widget_v1.0.0"
        program.parent.mkdir(parents=True)
        program.write_text("another build")
        archive(mirror, "plan9_arm").write_bytes(published(project, WINDOWS, "windows replaced"))
        statuses, errors = fill(project, mirror, expected=1)
        assert (statuses, errors) == (both("present") | {WINDOWS: "conflict", "plan9_arm": "conflict"}, {"other-bytes"})


class TestPackagesThatDidNotPass:
    BAN = render_rule("deny", 'versions = "1.0.0"', 'reason = "advisory"')

    @pytest.fixture(autouse=True)
    def _fill(self, project: Project, mirror: Path) -> None:
        fill(project, mirror)

    def test_banned_package_is_missing_only_if_it_is_gone(self, project: Project, mirror: Path) -> None:
        project.write({".lockwarden.hcl": self.BAN})
        archive(mirror, DARWIN).unlink()
        report = run_for_report(project, mirror, expected=1)
        assert (list_failed(report), report["installable_platforms"]) == ({LINUX: [LOCK_FILE]}, [])
        assert [item["platform"] for item in report["missing"]] == [DARWIN]
        assert all("version-denied" in package["reason"] for package in report["packages"])

        output = read_text_report(project, mirror)
        assert output.splitlines()[-1].startswith(f"Still in the mirror: {ADDRESS} 1.0.0 for {LINUX}.")
        assert not any(claim in output for claim in ("checked root", "kept unverified", "Total size"))

    def test_unpacked_copy_and_unselected_platform(self, project: Project, mirror: Path) -> None:
        project.write({".lockwarden.hcl": self.BAN})
        archive(mirror, LINUX).unlink()
        project.copy_package("old", mirror, LINUX, is_unpacked=True)
        project.copy_package("old", mirror, WINDOWS)
        assert list(list_failed(run_for_report(project, mirror, expected=1))) == [LINUX, DARWIN, WINDOWS]

    @pytest.mark.parametrize("options", [(), ("--offline", "--no-cache")], ids=["online", "outage"])
    def test_ban_in_only_one_root(self, project: Project, mirror: Path, options) -> None:
        project.write({f"strict/{LOCK_FILE}": project.render("old"), "strict/.lockwarden.hcl": self.BAN})
        report = run_for_report(project, mirror, "-r", *options, expected=1)
        assert list_failed(report) == {platform: [f"strict/{LOCK_FILE}"] for platform in (LINUX, DARWIN)}
        assert (report["installable_platforms"], report["missing"]) == ([], [])
        assert "kept unverified" not in read_text_report(project, mirror, "-r", *options)

    def test_tampered_package_that_is_locked(self, project: Project, mirror: Path) -> None:
        project.copy_package("linux replaced", mirror)
        project.lock_file.write_text(project.render("old", project.releases["linux replaced"].packages[LINUX].h1))
        report = run_for_report(project, mirror, expected=1)
        assert (list_failed(report), report["installable_platforms"]) == ({LINUX: [LOCK_FILE]}, [DARWIN])
        assert archive(mirror, LINUX).name in report["packages"][0]["reason"]

    def test_tampered_package_that_init_rejects_is_missing(self, project: Project, mirror: Path) -> None:
        project.copy_package("linux replaced", mirror, is_unpacked=True)
        report = run_for_report(project, mirror, expected=1)
        assert (list_failed(report), [item["platform"] for item in report["missing"]]) == ({}, [LINUX])

    @pytest.mark.parametrize("platform", [LINUX, WINDOWS], ids=["selected", "unselected"])
    def test_unpacked_build_that_init_does_not_verify(self, project: Project, mirror: Path, platform: str) -> None:
        project.lock_file.write_text(project.render("old", platforms=[]))
        project.copy_package("all replaced", mirror, platform, is_unpacked=True)
        assert list(list_failed(run_for_report(project, mirror, expected=1))) == [platform]

    def test_failed_report_never_says_that_every_root_can_install(self, project: Project, mirror: Path) -> None:
        assert "Every checked root" in read_text_report(project, mirror, expected=0)
        project.lock_file.write_text(project.render("old", PLANTED_H1))
        assert "checked root" not in read_text_report(project, mirror)
        report = run_for_report(project, mirror, expected=1)
        assert (list_failed(report), report["installable_platforms"]) == ({}, [LINUX, DARWIN])


@pytest.mark.parametrize(
    ("with_h1", "installable"), [([DARWIN], [DARWIN]), ([LINUX, DARWIN], [LINUX, DARWIN]), ([], [LINUX, DARWIN])]
)
def test_unpacked_copy_needs_its_h1_if_any_is_locked(project: Project, mirror: Path, with_h1, installable) -> None:
    project.lock_file.write_text(project.render("old", platforms=with_h1))
    project.copy_package("old", mirror, is_unpacked=True)
    report = run_for_report(project, mirror, "--platform", LINUX, "--platform", DARWIN)
    assert report["installable_platforms"] == installable


def test_outage_is_incomplete(project: Project, mirror: Path) -> None:
    assert fill(project, mirror, "--offline", expected=3) == ({}, set())


def test_unpacked_copy_that_init_would_prefer_is_a_conflict(project: Project, mirror: Path) -> None:
    program = mirror / ADDRESS / "1.0.0" / LINUX / "terraform-provider-widget_v1.0.0"
    program.parent.mkdir(parents=True)
    program.write_text("another build")
    assert fill(project, mirror, expected=1) == ({LINUX: "conflict", DARWIN: "copied"}, {"other-bytes"})


def test_copies_from_a_directory(project: Project, mirror: Path, tmp_path: Path) -> None:
    fill(project, tmp_path / "first")
    assert fill(project, mirror, "--source", str(tmp_path / "first"), "--with-origin", "--no-cache")[0] == both(
        "copied"
    )
    assert project.list_downloads() == []
    assert snapshot(mirror) == snapshot(tmp_path / "first")


def test_unusable_output_is_rejected(project: Project, mirror: Path) -> None:
    for output in ("", project.lock_file, project.lock_file / "below"):
        assert "hint:" in project.lockwarden.run("fill-mirror", "-o", output, folder=project.directory, expected=2).err
    with lock_mirror(mirror):
        project.lockwarden.run("fill-mirror", "-o", mirror, folder=project.directory, expected=2)


def test_api(project: Project, mirror: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in project.lockwarden.environment.items():
        monkeypatch.setenv(name, value)
    result = api.fill_mirror(project.directory, output=mirror)
    assert result.passed
    assert list(map(str, result.installable_platforms)) == [LINUX, DARWIN]
    assert [(package.status, package.size) for package in result.packages] == [
        (api.FillStatus.COPIED, len(published(project, platform))) for platform in (LINUX, DARWIN)
    ]

    # The top of a repository stands for the roots below it.
    (project.directory / "prod").mkdir()
    for path in (project.lock_file, *project.directory.glob("*.tf")):
        path.rename(project.directory / "prod" / path.name)
    project.commit()
    assert api.fill_mirror(project.directory, output=mirror).passed


@pytest.mark.parametrize("client", ["terraform", "tofu"])
@pytest.mark.parametrize("kind", ["network_mirror", "filesystem_mirror"])
def test_real_client_installs_from_the_mirror(client: str, kind: str, project: Project, mirror: Path, tmp_path: Path):
    configuration = tmp_path / "mirror.tfrc"
    configuration.write_text(render_mirror_config(kind, MIRROR_URL if kind == "network_mirror" else str(mirror)))
    environment = {**project.lockwarden.environment, "TF_CLI_CONFIG_FILE": str(configuration)}
    workspace = Workspace.make(project.directory, environment, {ADDRESS: "1.0.0"}, client=client)
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    fill(project, mirror)

    def serve_files(host, path, headers) -> Response:
        file = mirror / path.lstrip("/")
        if host != "mirror.example.test" or not file.is_file():
            return Response(status=404)
        media_type = "application/json" if file.suffix == ".json" else "application/zip"
        return Response(headers=(("Content-Type", media_type),), body=file.read_bytes())

    project.server.serve(serve_files)
    workspace.run("init", "-lockfile=readonly")
    assert list((project.directory / ".terraform/providers" / ADDRESS / "1.0.0").iterdir())


def test_files_equal_those_of_terraform(project: Project, mirror: Path, tmp_path: Path) -> None:
    for name, version in (("old", "1.0.0"), ("new", "1.1.0")):
        workspace = Workspace.make(project.directory, project.lockwarden.environment, {ADDRESS: version})
        project.lock_file.write_text(project.render(name, constraints=version))
        workspace.run("providers", "mirror", f"-platform={LINUX}", f"-platform={DARWIN}", str(tmp_path / "expected"))
        fill(project, mirror)
    assert snapshot(mirror) == snapshot(tmp_path / "expected")
