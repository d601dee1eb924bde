"""A called module is a root if it has test files and a tracked lock file, which `terraform test` uses."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import UPGRADE, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND
from fakes.git_commands import git

MODULE = "modules/network"
MODULE_LOCK = f"{MODULE}/{LOCK_FILE}"
REMOTE_SETUP = 'run "setup" {\n  module {\n    source = "s3::https://bucket.example.test/setup.zip"\n  }\n}\n'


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
        project.write({f"{MODULE}/setup.tftest.hcl": REMOTE_SETUP})
    project.commit()
    project.run("upgrade", "--all", "--edit-constraints")
    assert not git(project.directory, "diff")

    project.run("upgrade", "--all", "--edit-constraints", "-r")
    assert project.read_lock(".") == project.read_lock(MODULE) == project.render("new", constraints="1.1.0")


def test_module_calls_are_still_checked_through_the_caller(project):
    add_module(project)
    project.write({f"{MODULE}/setup.tftest.hcl": REMOTE_SETUP})
    project.commit()
    assert "module-not-locked" not in list_codes(project.check("-r", "--modules").out)
