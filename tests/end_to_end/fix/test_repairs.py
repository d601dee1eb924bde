"""`fix` repairs damaged entries and leaves evidence of tampering in place."""

import asyncio
import re
import shlex
from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from subprocess import CalledProcessError

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    list_hashes,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.registries.incidents import pin_publisher, run_after_pin
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    LOCKED,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    REMOTE_MODULE,
    UPGRADE,
    Project,
    drop_zh,
    list_codes,
    render_rule,
    require_widget,
)
from fakes.driver import Driver, drive
from fakes.git_commands import git
from servers.https import make_world_handler

from lockwarden.cli.interactive.read_only import make_read_only
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.values.errors import FileChangedError
from lockwarden.core.values.remedies import REVIEW_HINT
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response, World
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen

pytestmark = pytest.mark.for_coverage


def test_verbose_dry_run_prints_the_diff(project: Project) -> None:
    assert '\n+  version = "1.1.0"\n' in project.assert_unchanged("--dry-run", "-v", *UPGRADE, expected=0)


@pytest.mark.parametrize(("before", "after"), [("1.0.0", "1.1.0"), ("1.0.0", ""), ("", "1.1.0")])
def test_upgrade_keeps_comments_and_line_endings(project: Project, before: str, after: str) -> None:
    def annotate(text: str) -> str:
        return text.replace("version     =", "version =").replace("{\n", "{\n  # Reviewed\n").replace("\n", "\r\n")

    project.require(after)
    project.lock_file.write_text(annotate(project.render("old", constraints=before)))
    project.assert_fixed(annotate(project.render("new", constraints=after)), *UPGRADE)


def test_constraints_that_the_client_rejects_are_normalised(project: Project) -> None:
    project.require("", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old", constraints="<2,>= 1.0"))
    project.assert_fixed(project.render("old", constraints=">= 1.0.0, < 2.0.0"))


def test_surplus_hashes_are_removed_and_unchecked_ones_kept(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH, PLANTED_H1, "h9:future"))
    project.commit()
    project.assert_unchanged("--offline", expected=3)
    output = project.run("fix", expected=3).out
    assert project.lock_file.read_text() == project.render("old", "h9:future")
    assert f"{PLANTED_ZH} (disowned" in output
    assert f"{PLANTED_H1} (unexplained" in output


@pytest.mark.parametrize("h1_only", [False, True])
def test_hashes_of_another_version_are_replaced(project: Project, h1_only: bool) -> None:
    text = project.render("old").replace('"1.0.0"', '"1.1.0"')
    project.lock_file.write_text(drop_zh(text) if h1_only else text)
    project.assert_fixed(project.render("new"))


@pytest.mark.parametrize("name", ["all replaced", "darwin replaced", "windows replaced"])
def test_replaced_release_is_left_alone_until_it_is_upgraded(project: Project, name: str) -> None:
    project.publish(name, "new")
    output = project.assert_unchanged()
    assert "fix-refused" in output
    assert "may have been republished" in run_after_pin(project, "fix", *UPGRADE)
    assert "New hashes" not in output


def test_replaced_release_is_left_alone_without_zh(project: Project) -> None:
    project.lock_file.write_text(drop_zh(project.render("old")))
    project.publish("darwin replaced", "new")
    assert "fix-refused" in project.assert_unchanged()


@pytest.mark.parametrize("witness", ["git", "cache"])
def test_replacement_is_found_after_its_hashes_were_added(project: Project, witness: str) -> None:
    if witness == "git":
        project.commit()
    else:
        project.run("fix")
    project.publish("darwin replaced", "new")
    project.lock_file.write_text(project.render("old", *list_hashes(project.releases["darwin replaced"], LOCKED)))
    output = project.assert_unchanged()
    assert "fix-refused" in output
    assert "`lockwarden fix`" not in output


def test_new_signer_must_be_pinned(project: Project) -> None:
    project.publish("old", "new, other key")
    assert "fix-refused" in project.assert_unchanged(*UPGRADE)
    old, new = (
        f'signing_key "{project.releases[name].offered[0].fingerprint}" {{\n  providers = ["*/*/*"]\n}}\n'
        for name in ("old", "new, other key")
    )
    (project.directory / ".lockwarden.hcl").write_text(old)
    output = project.assert_unchanged(*UPGRADE)
    assert "fix-refused" in output
    assert REVIEW_HINT not in output, "the TUI would show the old version"
    (project.directory / ".lockwarden.hcl").write_text(old + new)
    project.assert_fixed(project.render("new"), *UPGRADE)


def test_signer_change_at_the_same_version_is_refused_on_every_run(project: Project) -> None:
    project.run("fix")
    project.publish("old, other key", "new, other key")
    for _ in range(2):
        assert "fix-refused" in project.assert_unchanged(*UPGRADE, "--platform", WINDOWS)


def test_failed_download_prevents_an_upgrade(project: Project) -> None:
    release = project.releases["new"]
    failure = {release.package_path(DARWIN): Response.from_status(503)}
    project.server.serve(make_world_handler(project.publish("old", "new").with_responses(release.host, failure)))
    assert "fix-incomplete" in project.assert_unchanged(*UPGRADE, expected=3)


def test_discontinued_platform_is_reported(project: Project) -> None:
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    project.publish("old", "linux only")
    project.assert_unchanged(*UPGRADE, "--platform", DARWIN)
    assert DARWIN in project.assert_fixed(project.render("linux only", platforms=[LINUX]), *UPGRADE)


def test_withdrawn_version_needs_an_upgrade(project: Project) -> None:
    project.publish("new")
    project.assert_unchanged()
    pin_publisher(project)
    project.assert_fixed(project.render("new", platforms=[LINUX]), *UPGRADE)


def test_provider_that_the_policy_forbids_is_not_added(project: Project) -> None:
    (project.directory / ".lockwarden.hcl").write_text(
        'require {\n  providers = ["*/*/*"]\n  namespaces = ["other"]\n}\n'
    )
    project.lock_file.write_text(render_header())
    assert "fix-refused" in project.assert_unchanged()


@pytest.mark.parametrize("source", ["./mirror", "https://mirror.example.test/"])
def test_upgrade_from_a_mirror_follows_the_policy(project: Project, source: str) -> None:
    pair = (project.releases["old"], project.releases["new"])
    mirrored = [
        MirroredRelease(address=ADDRESS, version=release.version, packages=release.packages) for release in pair
    ]
    write_packed(project.directory / "mirror", mirrored)
    project.server.serve(
        make_world_handler(World.from_sites([build_mirror_site("https://mirror.example.test/", mirrored)]))
    )
    policy = project.directory / ".lockwarden.hcl"
    policy.write_text('require {\n  providers = ["*/*/*"]\n  signed = true\n}\n')
    assert "fix-refused" in project.assert_unchanged(*UPGRADE, "--source", source)
    policy.unlink()
    output = project.assert_fixed(drop_zh(project.render("new")), *UPGRADE, "--source", source)
    assert "[mirror-only]" in output
    assert f"only on {DARWIN}, {LINUX}" in output


@pytest.mark.parametrize(
    "arguments",
    [
        ("--upgrade", "gadget"),
        ("--upgrade=widget", "--upgrade=widget=1.1.0"),
        ("--drop-platform=mac",),
        ("missing",),
        ("main.tf",),
        ("..",),
    ],
)
def test_bad_input_exits_2(project: Project, arguments: tuple[str, ...]) -> None:
    project.assert_unchanged(*arguments, expected=2)


def test_recursive_fix_creates_lock_files_for_roots_only(project: Project) -> None:
    project.lock_file.unlink()
    project.require("", 'provider "widget" {}\nmodule "child" {\n  source = "./child"\n}\n')
    (project.directory / "child").mkdir()
    (project.directory / "child/main.tf").write_text(render_configuration({"acme/widget": "1.0.0"}))
    (project.directory / ".terraform-version").write_text("1.15.0\n")
    project.assert_fixed(project.render("old", constraints="1.0.0", platforms=[LINUX]), "-r")
    assert not (project.directory / "child" / LOCK_FILE).exists()


@pytest.mark.parametrize("paths", [(), ("lib", "modules")])
def test_recursive_fix_skips_modules_that_resemble_roots(project: Project, paths: tuple[str, ...]) -> None:
    project.require("", 'module "called" {\n  source = "./lib/called"\n}\n')
    for name, block in {
        "lib/called": 'provider "widget" {}\n',
        "lib/proxy": 'provider "widget" {\n  alias = "west"\n}\n',
        "modules/legacy": 'provider "widget" {}\n',
        "modules/for_terragrunt": 'terraform {\n  backend "s3" {}\n}\n',
    }.items():
        (project.directory / name).mkdir(parents=True)
        (project.directory / name / "main.tf").write_text(render_configuration({"acme/widget": ""}) + block)
    project.commit()
    project.run("fix", "-r", *paths, expected=2 if paths else 0)
    assert list(project.directory.rglob(LOCK_FILE)) == [project.lock_file]


@pytest.mark.parametrize("count", [1, 4])
def test_suggested_command_fixes_other_directories(project: Project, count: int) -> None:
    lock_files = [project.directory / f"my roots/{number}" / LOCK_FILE for number in range(count)]
    for path in lock_files:
        path.parent.mkdir(parents=True)
        path.write_text(project.render("old", PLANTED_ZH))
    (command,) = re.findall(r"`lockwarden (fix.*?)`", project.run("check", "-r", expected=1).out)
    project.run(*shlex.split(command))
    assert {path.read_text() for path in lock_files} == {project.render("old")}


def test_upgrade_of_100_roots_fetches_each_file_once(project: Project) -> None:
    for number in range(99):
        root = project.directory / str(number)
        root.mkdir()
        (root / "main.tf").write_text(render_configuration({"acme/widget": ""}))
        (root / LOCK_FILE).write_text(project.render("old"))
    project.run("fix", "-r", "--no-cache", *UPGRADE)
    assert [path.read_text() for path in project.directory.rglob(LOCK_FILE)] == [project.render("new")] * 100
    requests = Counter(request.path for request in project.server.journal.to("registry.terraform.io", "/releases/"))
    assert set(requests.values()) == {1}
    assert sum(path.endswith(".zip") for path in requests) == 4


@pytest.mark.parametrize(("constraint", "name", "code"), [("", "old", 0), ("1.1.0", "new", 0), ("2.0.0", "old", 1)])
def test_resolve_merges_a_downgrade_with_a_new_platform(
    project: Project, constraint: str, name: str, code: int
) -> None:
    project.require(constraint)
    project.lock_file.write_text(project.render("new", platforms=[LINUX]))
    project.commit()
    git(project.directory, "checkout", "-b", "downgrade")
    project.lock_file.write_text(project.render("old", platforms=[LINUX]))
    project.commit()
    git(project.directory, "checkout", "-")
    project.lock_file.write_text(project.render("new"))
    project.commit()
    with pytest.raises(CalledProcessError):
        git(project.directory, "merge", "downgrade")
    project.run("resolve", "--write", "--platform", "auto", expected=code)
    assert project.lock_file.read_text() == project.render(name, constraints=constraint)


@pytest.mark.parametrize(("name", "is_fixable"), [("old", True), ("darwin replaced", False)])
def test_check_recommends_fix_only_for_surplus_hashes(project: Project, name: str, is_fixable: bool) -> None:
    project.publish(name)
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    assert ("`lockwarden fix " in project.run("check", expected=1).out) is is_fixable


def test_approved_hash_is_kept(project: Project) -> None:
    now = datetime.now(UTC)
    (project.directory / ".lockwarden").mkdir()
    (project.directory / ".lockwarden/approvals.hcl").write_text(
        f'approval "{ADDRESS}" {{\nversion = "1.0.0"\nhashes = ["{PLANTED_H1}"]\nverdict = "unexplained"\nby = "Ada"\n'
        f'at = "{now:%Y-%m-%dT00:00:00Z}"\nreason = "Patched"\nuntil = "{now + timedelta(days=7):%Y-%m-%d}"\n}}\n'
    )
    project.lock_file.write_text(project.render("old", PLANTED_ZH, PLANTED_H1))
    project.assert_fixed(project.render("old", PLANTED_H1))


@pytest.mark.parametrize("read_only", [False, True])
def test_tui_previews_and_writes_the_fix(project: Project, read_only: bool) -> None:
    project.require("1.1.0")
    setup = project.build_setup(project.publish("old", "new"))

    async def scenario(driver: Driver) -> None:
        await driver.press("f")
        await driver.reach(FileDiffScreen)
        assert project.lock_file.read_text() == project.render("old")
        await driver.press("right", "enter")
        await driver.settle()
        assert driver.app.files.exit_code == (1 if read_only else 0)

    drive(LockwardenApp(make_read_only(setup) if read_only else setup), scenario)
    expected = project.render("old") if read_only else project.render("new", constraints="1.1.0")
    assert project.lock_file.read_text() == expected


@pytest.mark.parametrize("comment", ["", "# Reviewed\n"])
def test_migration_to_opentofu_replaces_the_entry(project: Project, comment: str) -> None:
    release = replace(project.releases["new"], address="registry.opentofu.org/acme/widget")
    project.releases = {**project.releases, "opentofu": release}
    project.publish("old", "opentofu")
    project.lock_file.write_text(project.render("old") + comment)
    expected = render_header("tofu") + comment + render_entry(release, list_hashes(release, LOCKED))
    project.assert_fixed(expected, "--client", "opentofu")


def test_reported_h1_hashes_are_verified_and_locked_like_opentofu_1_12(project: Project) -> None:
    release = replace(
        project.releases["new"], address="registry.opentofu.org/acme/widget", extra_hashes=HashesShape.PACKAGES
    )
    project.releases = {"opentofu": release}
    project.publish("opentofu")
    project.lock_file.write_text(render_header("tofu"))
    project.assert_fixed(render_header("tofu") + render_entry(release, list_hashes(release, PLATFORMS)))
    assert sum(request.path.endswith(".zip") for request in project.server.journal.requests) == len(PLATFORMS)


def test_only_the_named_provider_is_upgraded(project: Project) -> None:
    project.publish("old", "new", "old gadget", "new gadget")
    gadget = project.render("old gadget")
    old, new = (gadget + project.render(name).removeprefix(render_header()) for name in ("old", "new"))
    project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""}), LOCK_FILE: old})
    project.assert_fixed(new, *UPGRADE)


def test_edit_between_preview_and_save_survives(project: Project) -> None:
    project.require("1.1.0")
    setup = project.build_setup(project.publish("old", "new"))
    (file,) = asyncio.run(
        setup.fixes.preview(Selection(paths=(str(project.lock_file),)), setup.sources, setup.platforms)
    ).files
    edited = project.render("old") + "# Edited\n"
    project.lock_file.write_text(edited)
    with pytest.raises(FileChangedError):
        setup.fixes.save([file])
    assert project.lock_file.read_text() == edited


def test_platform_that_the_policy_requires_is_locked(project: Project) -> None:
    project.write({".lockwarden.hcl": render_rule("require", f'platforms = ["{WINDOWS}"]')})
    project.assert_fixed(project.render("old", platforms=PLATFORMS), "--platform=auto")


def test_saved_sources_apply(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "new, other key"])
    project.write({".lockwarden.hcl": render_rule("sources", f'mirrors = ["{MIRROR_URL}"]', "with_origin = true")})
    project.assert_unchanged(expected=0)
    assert project.server.journal.to("mirror.example.test", "/")
    project.assert_fixed(project.render("new"), *UPGRADE, "--source", MIRROR_URL)  # Only the origin has zh hashes.


@pytest.mark.parametrize("other", ["a", "z"])
def test_release_refused_in_one_root_is_not_locked_in_another(project: Project, other: str) -> None:
    project.publish("all replaced")
    project.write({f"m/{LOCK_FILE}": project.render("old")})
    project.write({f"{other}/{LOCK_FILE}": render_header(), f"{other}/main.tf": require_widget()})
    project.run("fix", *sorted(("m", other)), expected=1)
    assert project.read_lock(other) == render_header()


@pytest.mark.parametrize(("status", "code", "expected"), [(403, 3, "fix-incomplete"), (404, 1, "fix-refused")])
def test_version_list_is_needed_for_a_new_provider(project: Project, status: int, code: int, expected: str) -> None:
    failure = {"/v1/providers/acme/widget/versions": Response.from_status(status)}
    project.server.serve(make_world_handler(project.publish("old").with_responses("registry.terraform.io", failure)))
    project.lock_file.write_text(render_header())
    assert expected in list_codes(project.assert_unchanged(expected=1))
    project.lock_file.unlink()
    assert list_codes(project.run("fix", expected=code).out) == [expected]


def test_prerelease_needs_an_exact_constraint(project: Project) -> None:
    project.releases = {"candidate": replace(project.releases["new"], version="1.1.0-rc1")}
    project.publish("candidate")
    project.lock_file.unlink()
    for arguments in ((), ("--upgrade", "widget=1.1.0-rc1")):
        assert list_codes(project.run("fix", *arguments, expected=1).out) == ["fix-refused"]


def test_recorded_pin_holds_a_withdrawn_version(project: Project) -> None:
    project.publish("new")
    project.require("", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    project.assert_unchanged(*UPGRADE)


def test_other_entries_and_comments_survive_in_a_repository_without_commits(project: Project) -> None:
    project.publish("old", "old gadget")
    git(project.directory, "init")
    gadget = project.render("old gadget") + "# Reviewed\n"
    clean, planted = (project.render("old", *extra).removeprefix(render_header()) for extra in ((), (PLANTED_ZH,)))
    project.lock_file.write_text(gadget + planted)
    project.assert_fixed(gadget + clean)


def test_faulty_edit_is_not_written(project: Project, monkeypatch) -> None:
    monkeypatch.setattr("lockwarden.core.commands.repair_plans.entries.editing._plan_arguments", lambda *_: ())
    project.lock_file.write_text(project.render("old") + "# Reviewed\n")
    assert list_codes(project.assert_unchanged(*UPGRADE, expected=2)) == ["not-written"]
