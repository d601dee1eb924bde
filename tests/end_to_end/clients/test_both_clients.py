"""A lock file has both clients' entries. Its header names only the last writer, so either may be in use."""

import json
import os
import shutil
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration, render_header
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_commands, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND

pytestmark = pytest.mark.for_coverage

TOFU_ADDRESS = "registry.opentofu.org/acme/widget"


def lock_for_both(project: Project, constraint: str, tofu_release: str = "old for tofu") -> None:
    project.publish("old", "new", "newest", "old for tofu", "new for tofu")
    project.require(constraint)
    project.lock_file.write_text(project.render(tofu_release) + project.render("old").removeprefix(render_header()))
    project.commit()


@pytest.mark.parametrize("backend", ["", BACKEND])
@pytest.mark.parametrize("options", [(), ("--client", "terraform")])
@pytest.mark.parametrize(("client", "kept"), [("opentofu", TOFU_ADDRESS), ("terraform", ADDRESS)])
def test_prune_is_offered_for_each_client(project: Project, backend: str, options, client: str, kept: str) -> None:
    lock_for_both(project, "1.0.0")
    project.write({"backend.tf": backend})
    commands = list_commands(project.check(*options).out)
    assert all(command.count("--client") == 1 for command in commands)
    (command,) = (command for command in commands if client in command)
    project.run(*command)
    assert [address for address in (ADDRESS, TOFU_ADDRESS) if address in project.read_lock(".")] == [kept]


@pytest.mark.parametrize(("base", "may_have_state"), [("HEAD", True), ("HEAD~", False)])
def test_new_root_needs_no_apply_before_pruning(project: Project, base: str, may_have_state: bool) -> None:
    lock_for_both(project, "1.0.0")
    project.write({f"new/{LOCK_FILE}": project.read_lock("."), "new/main.tf": require_widget("1.0.0") + BACKEND})
    project.commit()
    report = project.run("check", "new", f"--base={base}", "--platform=auto", "--format=json")
    (lock_file,) = json.loads(report.out)["lock_files"]
    (problem,) = (item for item in lock_file["problems"] if item["code"] == "provider-not-required")
    assert len(list_commands(problem["hint"], "fix")) == 2
    assert ("`apply`" in problem["hint"]) is may_have_state


def test_source_with_a_host_needs_no_choice_of_client(project: Project) -> None:
    lock_for_both(project, "1.0.0")
    project.write({"main.tf": render_configuration({ADDRESS: "1.0.0"})})
    (command,) = list_commands(project.check().out)
    assert "--client" not in command
    project.run("upgrade", ADDRESS, "--edit-constraints")
    assert "2.0.0" in (project.directory / "main.tf").read_text()


@pytest.mark.parametrize(
    ("constraint", "tofu_release", "is_edited"),
    [
        ("1.0.0", "old for tofu", False),
        ("~> 1.0", "old for tofu", False),
        ("1.0.0", "new for tofu", True),
        ("< 2.0.0", "old for tofu", True),
    ],
    ids=["pin", "range", "other entry is outdated", "edit still allows the other entry"],
)
def test_edit_keeps_the_other_entry_valid(project: Project, constraint, tofu_release, is_edited) -> None:
    lock_for_both(project, constraint, tofu_release)
    project.run("upgrade", "--all", "--edit-constraints")
    assert (f'"{constraint}"' not in (project.directory / "main.tf").read_text()) is is_edited
    assert ('"2.0.0"' in project.read_lock(".")) is is_edited


def test_edit_works_once_the_other_entry_is_pruned(project: Project) -> None:
    lock_for_both(project, "1.0.0")
    project.run("upgrade", f"{ADDRESS}=1.1.0", "--edit-constraints", expected=1)
    project.run("fix", "--prune", "--client=terraform")
    project.run("upgrade", f"{ADDRESS}=1.1.0", "--edit-constraints")
    assert project.read_lock(".") == project.render("new", constraints="1.1.0")


def test_entry_that_moves_to_the_other_client_does_not_hold_the_edit_back(project: Project) -> None:
    project.publish("old", "old for tofu", "new for tofu")
    project.require("1.0.0")
    project.commit()
    project.run("upgrade", "--all", "--edit-constraints", "--client=opentofu")
    assert '"1.1.0"' in (project.directory / "main.tf").read_text()
    assert ADDRESS not in project.read_lock(".")


@pytest.mark.needs("tofu")
@pytest.mark.parametrize(("constraint", "by_hand"), [("1.0.0", False), ("< 2.0.0", False), ("1.0.0", True)])
def test_tofu_fails_only_after_the_refused_edit(project: Project, tmp_path, constraint: str, by_hand: bool) -> None:
    lock_for_both(project, constraint)
    project.run("upgrade", "--all", "--edit-constraints")
    if by_hand:
        project.require("1.1.0")
    for release in ("old for tofu", "new for tofu"):
        project.copy_package(release, tmp_path / "mirror")
    command = [shutil.which("tofu"), "init", f"-plugin-dir={tmp_path}/mirror"]
    environment = {**project.lockwarden.environment, "PATH": os.environ["PATH"]}
    judged = subprocess.run(command, cwd=project.directory, env=environment, capture_output=True, check=False)
    assert bool(judged.returncode) is by_hand
