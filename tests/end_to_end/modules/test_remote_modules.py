"""`check` and `fix` in a fresh checkout whose roots call remote modules."""

import shutil
from collections import Counter

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.modules.remote_modules import (
    GIT_MODULE,
    MODULE_HOST,
    REGISTRY_MODULE,
    build_module_site,
    render_call,
)
from end_to_end.support.repositories.fix_project import REMOTE_MODULE, UPGRADE, Project, list_codes, require_widget
from fakes.driver import Driver, drive
from fakes.git_commands import git

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.fix_preview import FixScreen

VERSIONS = {
    "1.0.0": {"main.tf": require_widget("< 2.0")},
    "2.0.0": {"main.tf": render_call("./child"), "child/main.tf": require_widget("1.1.0")},
    "3.0.0": {"main.tf": render_call(REGISTRY_MODULE, "2.0.0")},
    "4.0.0": {"main.tf": render_call("../../project")},
}
NEEDS_NEW = {
    "registry": render_call(REGISTRY_MODULE, "2.0.0"),
    "git": render_call(f"{GIT_MODULE}?ref=v2.0.0"),
    "archive": render_call(f"https://{MODULE_HOST}/2.0.0.zip//ch*"),
    "nested": render_call(f"{GIT_MODULE}?ref=v3.0.0"),
}


@pytest.fixture(scope="module")
def module_directory(tmp_path_factory):
    return tmp_path_factory.mktemp("modules") / "net"


@pytest.fixture(scope="module")
def module_site(module_directory):
    return build_module_site(VERSIONS, module_directory)


@pytest.fixture
def world(project: Project, module_site):
    return project.publish("old", "new", "newest", sites=[module_site])


pytestmark = [pytest.mark.for_coverage, pytest.mark.usefixtures("world")]


def count_requests(project: Project) -> Counter:
    return Counter(request.path for request in project.server.journal.to(MODULE_HOST))


def test_failure_of_the_temporary_repository_does_not_blame_the_remote(project: Project, tmp_path) -> None:
    wrapper = tmp_path / "bin/git"
    wrapper.parent.mkdir()
    wrapper.write_text(f'#!/bin/sh\ncase " $* " in *" init "*) exit 128 ;; esac\nexec "{shutil.which("git")}" "$@"\n')
    wrapper.chmod(0o755)
    project.require("", NEEDS_NEW["git"])
    path = f"{wrapper.parent}:{project.lockwarden.environment['PATH']}"
    result = project.lockwarden.run("modules", "--resolve", folder=project.directory, expected=3, PATH=path)
    assert "TMPDIR" in result.out
    assert not count_requests(project)


@pytest.mark.parametrize("kind", ["archive", "nested", "registry", "git"])
def test_constraint_in_a_remote_module_is_checked_and_fixed(project: Project, kind: str) -> None:
    project.require("", NEEDS_NEW[kind])
    assert "1 root was only partly read" in project.check().out
    assert not count_requests(project)
    (problem,) = project.check("--fetch-modules", "--format=json", expected=1).report["lock_files"][0]["problems"]
    assert (problem["code"], problem["path"], problem["line"]) == ("version-not-allowed", "main.tf", 6)
    project.assert_fixed(project.render("new", constraints="1.1.0"))
    assert sorted(path.name for path in project.directory.iterdir()) == [LOCK_FILE, "main.tf"]
    assert project.lockwarden.leftovers() == []


@pytest.mark.parametrize("source", [f"{GIT_MODULE}//child?ref=v2.0.0", f"tfr://{REGISTRY_MODULE}?version=2.0.0"])
def test_remote_terragrunt_source_is_read(project: Project, source: str) -> None:
    (project.directory / "main.tf").unlink()
    project.write({"terragrunt.hcl": f'terraform {{\n  source = "{source}"\n}}\n'})
    project.assert_fixed(project.render("new", constraints="1.1.0"))


@pytest.mark.parametrize("installed", ["terraform", "tofu"])
def test_unit_starts_from_the_lock_file_of_its_remote_source(project: Project, tmp_path, installed: str) -> None:
    programs = tmp_path / "programs"
    programs.mkdir()
    (programs / installed).touch(mode=0o755)
    project.lockwarden.environment["PATH"] += f":{programs}"
    files = {"main.tf": require_widget(), LOCK_FILE: project.render("old")}
    project.publish("old", "new", sites=[build_module_site({"1.0.0": files}, tmp_path / "locked")])
    project.write({"unit/terragrunt.hcl": f'terraform {{\n  source = "{GIT_MODULE}?ref=v1.0.0"\n}}\n'})
    output = project.run("fix", "-r").out
    assert project.read_lock("unit") == project.render("old")
    assert "Created from the lock file of the unit's source module (unit)" in output
    assert "Reformatted" not in output


def test_tui_says_that_a_unit_gets_the_lock_file_of_its_source(project: Project, tmp_path) -> None:
    files = {"main.tf": require_widget(), LOCK_FILE: project.render("old")}
    world = project.publish("old", "new", sites=[build_module_site({"1.0.0": files}, tmp_path / "locked")])
    source = f'terraform {{\n  source = "{GIT_MODULE}?ref=v1.0.0"\n}}\n'
    project.write({"unit/terragrunt.hcl": f'terraform_binary = "terraform"\n{source}'})

    async def scenario(driver: Driver) -> None:
        await driver.press("f")
        await driver.reach(FixScreen)
        assert "create the lock file from" in driver.prose
        assert "standard format" not in driver.prose

    setup = project.build_setup(world, paths=[project.directory / "unit"], recursive=True, platform=(LINUX,))
    drive(LockwardenApp(setup), scenario)


def test_module_cannot_read_outside_its_package(project: Project) -> None:
    project.require("", render_call(REGISTRY_MODULE, "4.0.0"))
    assert "outside the module's package" in project.check("--fetch-modules").out


@pytest.mark.parametrize("option", ["--fetch-modules", "--modules"])
def test_each_revision_is_downloaded_once(project: Project, option: str) -> None:
    for name, version in {"a": "1.0.0", "b": "1.0.0", "c": "~> 1.0"}.items():
        project.write({f"{name}/main.tf": render_call(REGISTRY_MODULE, version)})
        project.write({f"{name}/{LOCK_FILE}": project.render("old")})
    project.lockwarden.run("check", "a", "b", "c", "--no-cache", option, folder=project.directory)
    assert sum(count for path, count in count_requests(project).items() if path.endswith(".pack")) == 1


def test_commit_is_cached_and_a_forged_entry_is_ignored(project: Project, module_directory, home) -> None:
    commit = git(module_directory, "rev-parse", "v2.0.0").strip()
    project.require("", render_call(f"{GIT_MODULE}?ref={commit}"))
    project.check("--fetch-modules", expected=1)
    project.server.journal.clear()
    project.check("--fetch-modules", expected=1)
    assert not count_requests(project)
    (entry,) = home.parent.rglob("lockwarden/modules/*")
    entry.write_bytes(entry.read_bytes().replace(b"1.1.0", b"1.0.0"))
    project.check("--fetch-modules", expected=1)
    assert count_requests(project)


@pytest.mark.parametrize("option", ["--no-fetch-modules", "--offline"])
def test_fix_can_leave_modules_unread(project: Project, option: str) -> None:
    project.require("", NEEDS_NEW["registry"])
    project.assert_unchanged(option, expected=3 if option == "--offline" else 0)
    assert not count_requests(project)


@pytest.mark.parametrize("source", ["git::https://down.invalid/{}.git", "down.invalid/acme/{}/cloud"])
def test_unreachable_host_is_tried_once(project: Project, proxy, source: str) -> None:
    def count_attempts(modules: int) -> int:
        calls = (render_call(source.format(f"m{index}"), name=f"m{index}") for index in range(modules))
        project.require("1.1.0", "".join(calls))
        proxy.refused.clear()
        assert list_codes(project.run("fix").out) == ["requirements-incomplete"]
        return sum(request.host.startswith("down.") for request in proxy.refused.requests)

    assert count_attempts(12) == count_attempts(1) > 0
    assert project.lock_file.read_text() == project.render("new", constraints="1.1.0")


def test_changed_only_fetches_for_affected_roots(project: Project) -> None:
    project.require("", render_call(REGISTRY_MODULE, "1.0.0"))
    project.write({"other/main.tf": NEEDS_NEW["archive"], f"other/{LOCK_FILE}": project.render("old")})
    project.commit()
    check = ("-r", "--changed-only", "--base=HEAD")
    assert list_codes(project.check(*check, "--fetch-modules").out) == []
    project.require("", NEEDS_NEW["registry"])
    output = project.check(*check, "--no-modules").out
    assert list_codes(output) == ["module-change-unchecked"]
    assert "`--fetch-modules`" in output
    assert list_codes(project.check(*check, "--fetch-modules", expected=1).out) == ["version-not-allowed"]
    assert not project.server.journal.to(MODULE_HOST, "/2.0.0.zip")


def test_tui_fetches_modules_with_one_key(project: Project, world) -> None:
    project.require("", NEEDS_NEW["registry"])

    async def scenario(driver: Driver) -> None:
        assert driver.app.files.exit_code == 0
        await driver.press("F")
        await driver.until(lambda: driver.app.files.exit_code == 1)

    drive(LockwardenApp(project.build_setup(world, platform=(LINUX, "auto"))), scenario)


@pytest.mark.parametrize(
    ("readable", "locked", "recorded", "upgrade", "expected", "constraints"),
    [
        ("1.1.0", "old", ">= 1.0.0, 1.0.0", "", "new", ">= 1.0.0, 1.1.0"),
        ("", "old", "< 2.0.0", "widget=1.1.0", "new", "< 2.0.0"),
        (">= 1.0", "old", "< 2.0.0", "widget", "new", ">= 1.0.0, < 2.0.0"),
        ("", "old", "", "widget", "newest", ""),
        ("", "old", "1.0.0", "widget", "old", "1.0.0"),
        ("> 1.0", "old", "", "", "new", "> 1.0.0"),
        ("> 1.0", "old", "!= 1.1.0", "", "newest", "> 1.0.0, != 1.1.0"),
        ("< 2.0", "newest", "~> 2.0", "", "new", "< 2.0.0"),
        (">= 1.0", "new", "~> 2.0", "", "new", ">= 1.0.0"),
    ],
)
def test_version_is_selected_from_what_is_known(
    project: Project, readable: str, locked: str, recorded: str, upgrade: str, expected: str, constraints: str
) -> None:
    project.require(readable, REMOTE_MODULE)
    project.lock_file.write_text(project.render(locked, constraints=recorded))
    output = project.assert_fixed(
        project.render(expected, constraints=constraints), *(["--upgrade", upgrade] * bool(upgrade))
    )
    assert list_codes(output) == ["requirements-incomplete"]


@pytest.mark.parametrize(("argument", "code"), [("widget=2.0.0", 1), ("widget=1.5.0", 1), ("widget=latest", 2)])
def test_requested_version_must_be_allowed_and_available(project: Project, argument: str, code: int) -> None:
    project.require("< 2.0", REMOTE_MODULE)
    project.assert_unchanged("--upgrade", argument, expected=code)


def test_no_lock_file_is_created_from_partial_requirements(project: Project) -> None:
    project.require("", REMOTE_MODULE)
    project.lock_file.unlink()
    assert list_codes(project.run("fix", *UPGRADE, expected=3).out) == ["fix-incomplete"]
    assert not project.lock_file.exists()


S3_MODULE = render_call("s3::https://s3.example.test/modules/net.zip")


@pytest.mark.parametrize(
    ("call", "is_changed", "option", "expected"),
    [
        (REMOTE_MODULE, False, (), 0),
        (REMOTE_MODULE, False, ("--fetch-modules",), 3),
        (REMOTE_MODULE, True, (), 3),
        (REMOTE_MODULE, True, ("--no-fetch-modules",), 0),
        (S3_MODULE, True, (), 3),
        (S3_MODULE, False, ("--fetch-modules",), 0),
    ],
)
def test_other_repairs_are_written_after_a_failed_download(project: Project, call, is_changed, option, expected):
    project.require("", "" if is_changed else call)
    project.commit()
    project.require("1.1.0", call)
    project.run("fix", *option, expected=expected)
    assert project.lock_file.read_text() == project.render("new", constraints="1.1.0")


def test_committed_call_is_compared_with_the_base(project: Project) -> None:
    project.commit()
    project.require("", REMOTE_MODULE)
    project.commit()
    project.assert_unchanged(expected=0)
    assert list_codes(project.assert_unchanged("--base=HEAD~1", expected=3)) == ["module-not-read"]


@pytest.mark.parametrize(
    ("call", "is_changed", "option", "is_upgraded"),
    [
        (REMOTE_MODULE, False, (), False),
        (REMOTE_MODULE, True, ("--no-fetch-modules",), True),
        (S3_MODULE, True, (), False),
        (S3_MODULE, False, (), True),
    ],
)
def test_upgrade_respects_the_recorded_constraints(project: Project, call, is_changed, option, is_upgraded) -> None:
    project.lock_file.write_text(project.render("old", constraints="< 2.0.0"))
    project.require("", "" if is_changed else call)
    project.commit()
    project.require("", call)
    if is_upgraded:
        project.assert_fixed(project.render("newest"), "--upgrade=widget=2.0.0", *option)
    else:
        assert "fix-incomplete" in list_codes(project.assert_unchanged("--upgrade=widget=2.0.0", *option, expected=3))
