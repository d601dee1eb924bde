"""A write keeps the platforms that a team has chosen, and a new root gets them too."""

import os
import shutil
import subprocess

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, make_key, make_release
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import ADDRESS, LOCKED, list_codes, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

from lockwarden.core.values.platforms import current_platform

pytestmark = pytest.mark.for_coverage

MANY = (*PLATFORMS, "linux_arm64", "darwin_amd64", "windows_arm64", "freebsd_amd64", "freebsd_386")
ROOT = BACKEND + require_widget()


@pytest.fixture(scope="module")
def wide_releases(key_maker):
    key = make_key(key_maker, "wide")
    return {
        "wide": make_release(key_maker, key, ADDRESS, "1.0.0", platforms=MANY),
        "wide, no Mac": make_release(key_maker, key, ADDRESS, "1.1.0", platforms=set(MANY) - {DARWIN}),
    }


@pytest.fixture
def wide(project, wide_releases):
    project.releases = project.releases | wide_releases
    project.publish("wide", "wide, no Mac")
    return project


@pytest.mark.parametrize(("count", "is_refused"), [(1, False), (2, True), (6, True), (7, False)])
def test_upgrade_keeps_a_chosen_platform(wide, count, is_refused):
    before = wide.render("wide", platforms=MANY[:count])
    wide.lock_file.write_text(before)
    output = wide.run("upgrade", "--all", "--platform=auto", expected=int(is_refused)).out
    assert ("fix-refused" in list_codes(output)) is is_refused
    assert (wide.read_lock(".") == before) is is_refused


def test_drop_platform_is_the_way_out(wide):
    wide.lock_file.write_text(wide.render("wide"))
    assert f"--drop-platform {DARWIN}" in wide.run("upgrade", "--all", expected=1).out
    wide.run("upgrade", "--all", "--drop-platform", DARWIN)
    assert wide.read_lock(".") == wide.render("wide, no Mac", platforms=[LINUX])


@pytest.mark.parametrize("options", [(), ("--drop-platform", WINDOWS)])
def test_entry_with_every_published_platform_shows_no_choice(project, options):
    project.publish("old", "linux only")
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    project.run("upgrade", "--all", *options)
    assert project.read_lock(".") == project.render("linux only", platforms=[LINUX])


@pytest.mark.needs("terraform")
@pytest.mark.parametrize(("release", "has_package"), [("old", True), ("linux only", False)])
def test_terraform_has_no_package_for_the_refused_platform(project, tmp_path, release, has_package):
    project.publish("old", "linux only")
    project.run("upgrade", "--all", expected=1)
    for name in ("old", "linux only"):
        for platform in project.releases[name].packages:
            project.copy_package(name, tmp_path / "mirror", platform)
    if release != "old":
        project.run("upgrade", "--all", "--drop-platform", DARWIN)
    command = [shutil.which("terraform"), "providers", "lock", f"-fs-mirror={tmp_path}/mirror", f"-platform={DARWIN}"]
    environment = {**project.lockwarden.environment, "PATH": os.environ["PATH"], "CHECKPOINT_DISABLE": "1"}
    judged = subprocess.run(command, cwd=project.directory, env=environment, capture_output=True, check=False)
    assert (judged.returncode == 0) is has_package


@pytest.mark.skipif(str(current_platform()) != LINUX, reason="the release lacks only linux_amd64")
def test_team_that_only_checks_here_is_told_to_name_its_platforms(project):
    team = Team.create(project, app="old")
    project.publish("old", "new, darwin only")
    team.merge({f"app/{LOCK_FILE}": project.render("old", platforms=[DARWIN])})
    assert "requires your `platforms`" in team.run("upgrade", "--all", "app", expected=1).out
    team.run("upgrade", "--all", "app", f"--platform={DARWIN}")
    assert "requires your `platforms`" in team.review(expected=1).out
    assert "requires your `platforms`" not in team.review(f"--platform={LINUX}", expected=1).out

    team.git("restore", "app")
    team.merge({POLICY: render_rule("require", f'platforms = ["{DARWIN}"]')})
    team.run("upgrade", "--all", "app")
    assert '"1.1.0"' in project.read_lock("app")
    team.review()


def run_in_new_root(project, others, *options):
    """Commit roots with these lock files, and run `fix` for another one."""
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    for name, locked in others.items():
        project.write({f"{name}/main.tf": ROOT if name != "module" else "", f"{name}/{LOCK_FILE}": locked})
    project.commit()
    project.write({"new/main.tf": ROOT})
    return project.run("fix", "new", "--client=terraform", *options)


def lock_new_root(project, others, *options):
    run_in_new_root(project, others, *options)
    return project.read_lock("new")


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ([("new", LOCKED), ("new", LOCKED)], LOCKED),
        ([("old", LOCKED), ("new", PLATFORMS)], LOCKED),
        ([("old gadget", PLATFORMS)], PLATFORMS),
        ([("old", LOCKED), ("old", [LINUX, WINDOWS])], [LINUX]),
        ([("old", PLATFORMS), ("new", PLATFORMS), ("old gadget", PLATFORMS), ("old", [LINUX])], [LINUX]),
        ([("new gadget", LOCKED)], [LINUX]),
        ([("new gadget", LOCKED), ("old", LOCKED), ("old", [])], LOCKED),
    ],
    ids=["same", "common", "other provider", "disjoint", "many roots", "withdrawn", "unknown ones are skipped"],
)
def test_new_root_gets_the_platforms_of_all_other_roots(project, others, expected):
    project.publish("old", "new", "old gadget")
    files = {f"root{index}": project.render(name, platforms=locked) for index, (name, locked) in enumerate(others)}
    assert lock_new_root(project, files, "--platform=auto") == project.render("new", platforms=expected)


@pytest.mark.parametrize("options", [(), ("--platform=auto", "--drop-platform", DARWIN)])
def test_options_override_the_other_roots(project, options):
    project.publish("old")
    assert lock_new_root(project, {"app": project.render("old")}, *options) == project.render("old", platforms=[LINUX])


@pytest.mark.parametrize(("count", "expected"), [(6, 6), (7, 1)])
def test_new_root_does_not_copy_a_long_list(wide, count, expected):
    wide.publish("wide")
    locked = lock_new_root(wide, {"app": wide.render("wide", platforms=MANY[:count])}, "--platform=auto")
    assert locked == wide.render("wide", platforms=MANY[:expected])


def test_only_three_other_entries_are_looked_up(project):
    names = ("old", "newest", "old gadget", "new gadget")
    project.publish(*names)
    others = {f"root{index}": project.render(name) for index, name in enumerate(names)}
    assert lock_new_root(project, others, "--platform=auto") == project.render("newest")
    assert len({path for path in project.list_downloads() if DARWIN in path}) == 3


def test_lookup_ends_once_no_platform_is_left_to_add(project):
    project.publish("old", "old gadget", "new gadget")
    others = {name.replace(" ", "_"): project.render(name, platforms=[LINUX]) for name in ("old gadget", "new gadget")}
    assert lock_new_root(project, others, "--platform=auto") == project.render("old", platforms=[LINUX])
    assert len({path for path in project.list_downloads() if "gadget" in path}) == 1


@pytest.mark.parametrize("has_other_provider", [False, True])
def test_failed_lookup_is_not_repeated_or_silent(project, has_other_provider):
    fail_requests(project, project.publish("old", "old gadget", "new gadget"), "gadget.*_darwin", 503)
    others = {name.replace(" ", "_"): project.render(name) for name in ("old gadget", "new gadget")}
    if has_other_provider:
        others["app"] = project.render("old", platforms=PLATFORMS)
    output = run_in_new_root(project, others, "--platform=auto").out
    assert project.read_lock("new") == project.render("old", platforms=PLATFORMS if has_other_provider else [LINUX])
    assert ("lock --platform" in output) is not has_other_provider
    assert len({path for path in project.list_downloads() if "gadget" in path and LINUX in path}) == 1


def test_leftover_and_unreadable_lock_files_are_not_followed(project):
    project.publish("old")
    project.write({"app/calls.tf": 'module "m" {\n  source = "../module"\n}\n'})
    linux_only = project.render("old", platforms=[LINUX])
    others = {"app": project.render("old"), "module": linux_only, "broken": linux_only + "}"}
    assert lock_new_root(project, others, "--platform=auto") == project.render("old")
