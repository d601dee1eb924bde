"""A called module is a root if it has test files and a tracked lock file, which `terraform test` uses."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.registries.incidents import deny_versions
from end_to_end.support.repositories.fix_project import UPGRADE, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

MODULE = "modules/network"
MODULE_LOCK = f"{MODULE}/{LOCK_FILE}"
BUCKET = "s3::https://bucket.example.test/setup.zip"


def render_setup(source):
    return f'run "setup" {{\n  module {{\n    source = "{source}"\n  }}\n}}\n'


def add_module(project, test_file="tests/unit.tftest.hcl"):
    project.write(
        {
            "calls.tf": BACKEND + render_call(f"./{MODULE}"),
            f"{MODULE}/main.tf": require_widget(),
            f"{MODULE}/{test_file}": 'run "plans" {\n  command = plan\n}\n',
            MODULE_LOCK: project.render("old"),
        }
    )


@pytest.mark.parametrize("test_file", ["unit.tftest.hcl", "tests/unit.tftest.hcl"])
def test_stale_lock_file_fails_and_is_repaired(project, test_file):
    add_module(project, test_file)
    project.commit()
    assert list_codes(project.check("-r").out) == []

    current = project.render("new", constraints="1.1.0")
    project.write({f"{MODULE}/main.tf": require_widget("1.1.0"), LOCK_FILE: current})
    assert list_codes(project.check("-r", "--base=HEAD", "--affected-only", expected=1).out) == ["version-not-allowed"]
    project.run("fix", "-r")
    assert project.read_lock(MODULE) == current


@pytest.mark.parametrize("reason", ["no tests", "untracked", "no repository", "source of a unit"])
def test_other_lock_file_stays_unused(project, reason):
    add_module(project, "tests/notes.txt" if reason == "no tests" else "unit.tftest.hcl")
    if reason == "source of a unit":
        unit = f'terraform {{\n  source = "../{MODULE}"\n}}\n'
        project.write({"app/terragrunt.hcl": unit, f"app/{LOCK_FILE}": project.render("old")})
    if reason != "no repository":
        project.commit()
    if reason == "untracked":
        git(project.directory, "rm", "--cached", MODULE_LOCK)
    assert list_codes(project.check("-r").out) == ["lock-file-unused"]
    project.run("fix", "-r", *UPGRADE)
    assert project.read_lock(MODULE) == project.render("old")


def test_ignored_lock_file_changes_nothing(project):
    add_module(project)
    project.write({".gitignore": f"{MODULE_LOCK}\n"})
    project.commit()
    assert list_codes(project.check("-r").out) == []


@pytest.mark.parametrize("is_staged", [False, True])
def test_deletion_is_a_warning(project, is_staged):
    add_module(project)
    project.commit()
    (project.directory / MODULE_LOCK).unlink()
    if is_staged:
        git(project.directory, "add", "--all")
    assert "warning[lock-file-unused]" in project.check("-r", "--base=HEAD").out


@pytest.mark.parametrize("is_partly_read", [False, True])
def test_shared_pin_moves_only_together_with_the_module(project, is_partly_read):
    add_module(project)
    pinned = project.render("old", constraints="1.0.0")
    project.write({f"{MODULE}/main.tf": require_widget("1.0.0"), LOCK_FILE: pinned, MODULE_LOCK: pinned})
    if is_partly_read:
        project.write({f"{MODULE}/setup.tftest.hcl": render_setup(BUCKET)})
    project.commit()
    project.run("upgrade", "--all", "--edit-constraints")
    assert not git(project.directory, "diff")

    project.run("upgrade", "--all", "--edit-constraints", "-r")
    assert project.read_lock(".") == project.read_lock(MODULE) == project.render("new", constraints="1.1.0")


def test_module_calls_are_still_checked_through_the_caller(project):
    add_module(project)
    project.write({f"{MODULE}/setup.tftest.hcl": render_setup(BUCKET)})
    project.commit()
    assert "module-not-locked" not in list_codes(project.check("-r", "--modules").out)


@pytest.mark.parametrize(("place", "code"), [("old test", 0), ("new test", 0), ("module", 3)])
def test_failed_download_is_incomplete_only_if_a_caller_needs_it(project, place, code):
    source = "registry.terraform.io/acme/private/aws"
    add_module(project)
    project.commit()
    if place == "module":
        project.write({f"{MODULE}/calls.tf": render_call(source)})
    else:
        project.write({f"{MODULE}/setup.tftest.hcl": render_setup(source)})
    if place != "new test":
        project.commit()
    assert "partly read" in project.check("-r", "--fetch-modules", expected=code).out
    codes = list_codes(project.check("-r", "--fetch-modules", "--base=HEAD", expected=code).out)
    assert ("module-change-unchecked" in codes) is (place == "new test")


def add_partly_read_module(project):
    add_module(project)
    project.write({f"{MODULE}/setup.tftest.hcl": render_setup("registry.terraform.io/acme/private/aws")})
    project.commit()


@pytest.mark.parametrize("options", [(), ("--edit-constraints",), ("--fetch-modules",)])
def test_partly_read_module_is_not_upgraded_with_its_caller(project, options):
    add_partly_read_module(project)
    output = project.run("upgrade", "--all", "-r", *options).out
    assert project.read_lock(".") == project.render("new")
    assert project.read_lock(MODULE) == project.render("old")
    assert f"`1.0.0` at {MODULE_LOCK}" in output
    project.lockwarden.run("list", "-r", folder=project.directory, expected=0)


def test_partly_read_module_is_an_ordinary_root_if_it_is_named(project):
    add_partly_read_module(project)
    project.run("fix", "--fetch-modules", MODULE, expected=3)
    project.run("upgrade", "--all", MODULE)
    assert project.read_lock(MODULE) == project.render("new")


@pytest.mark.parametrize(
    "files",
    [{f"{MODULE}/main.tf": require_widget(">= 1.1.0")}, {POLICY: deny_versions("1.0.0")}],
    ids=["constraint", "ban"],
)
def test_partly_read_module_takes_the_smallest_step_if_it_must_move(project, files):
    add_partly_read_module(project)
    project.publish("old", "new", "newest")
    project.write(files)
    project.run("upgrade", "--all", "-r")
    assert project.releases["new"].packages[LINUX].h1 in project.read_lock(MODULE)


@pytest.mark.parametrize(("locked", "code"), [("old", 1), ("new", 0)])
def test_hook_checks_the_module_that_gains_its_first_test(project, locked, code):
    add_module(project, "unit.txt")
    project.write({f"{MODULE}/main.tf": require_widget("1.1.0"), MODULE_LOCK: project.render(locked)})
    project.lock_file.write_text(project.render("new", constraints="1.1.0"))
    project.commit()
    git(project.directory / MODULE, "mv", "unit.txt", "unit.tftest.hcl")
    project.check("--base=HEAD", "--names-follow", "--", expected=code)


def test_untracked_test_does_not_block_an_unrelated_commit(project):
    add_module(project, "unit.txt")
    project.write({f"{MODULE}/main.tf": require_widget("1.1.0"), LOCK_FILE: project.render("new", constraints="1.1.0")})
    project.commit()
    project.write({f"{MODULE}/tests/unit.tftest.hcl": 'run "plans" {}\n', "README.md": "Text\n"})
    git(project.directory, "add", "README.md")
    project.check("--base=HEAD", "--names-follow", "--", "README.md", expected=0)


def test_partly_read_module_takes_a_named_version(project):
    add_partly_read_module(project)
    assert "may exclude" in project.run("upgrade", "--all", "-r", MODULE).out
    project.run("upgrade", "acme/widget@1.1.0", "-r")
    assert project.read_lock(MODULE) == project.render("new")


@pytest.mark.parametrize(("does_caller_need_it", "code"), [(False, 0), (True, 3)])
def test_shared_lock_file_waits_only_for_the_callers_downloads(project, does_caller_need_it, code):
    add_partly_read_module(project)
    (project.directory / MODULE_LOCK).unlink()
    (project.directory / MODULE_LOCK).symlink_to(f"../../{LOCK_FILE}")
    if does_caller_need_it:
        project.write({f"{MODULE}/calls.tf": render_call("registry.terraform.io/acme/private/aws")})
    project.commit()
    project.run("upgrade", "--all", "--fetch-modules", expected=code)
    assert (project.read_lock(".") == project.render("old")) is does_caller_need_it


def test_named_version_must_meet_the_recorded_constraints_of_a_partly_read_module(project):
    add_partly_read_module(project)
    capped = project.render("old", constraints="< 1.1.0")
    project.write({MODULE_LOCK: capped})
    project.commit()
    project.run("upgrade", "acme/widget@1.1.0", "-r", expected=3)
    assert project.read_lock(MODULE) == capped


def test_fully_read_module_is_upgraded_like_any_root(project):
    add_module(project)
    project.commit()
    project.run("upgrade", "--all", "-r")
    assert project.read_lock(MODULE) == project.render("new")


def test_fix_can_take_the_module_past_its_caller_until_a_version_is_named(project):
    project.publish("old", "new", "newest")
    add_module(project)
    project.require("< 2.0")
    project.write({f"{MODULE}/main.tf": require_widget(">= 1.1")})
    project.commit()

    project.run("fix", "-r")
    assert '"1.1.0"' in project.read_lock(".")
    assert '"2.0.0"' in project.read_lock(MODULE)

    project.run("upgrade", "acme/widget@1.1.0", MODULE)
    assert project.read_lock(MODULE) == project.render("new", constraints=">= 1.1.0")
