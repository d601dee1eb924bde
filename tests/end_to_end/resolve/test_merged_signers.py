"""`resolve` neither completes a release that the merged pins reject, nor takes a stranger's for an own build."""

import subprocess
from contextlib import suppress
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.registries.incidents import POLICY
from end_to_end.support.repositories.fix_project import Project, drop_zh, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import MAIN, Team

pytestmark = pytest.mark.for_coverage


@pytest.mark.parametrize("constraint", ["", "1.1.0"])
def test_release_that_the_merged_pins_reject_gains_no_hash(project: Project, constraint: str) -> None:
    project.publish("old", "new, other key")
    team = Team.create(project)
    team.lock("dev", "old", platforms=[LINUX])
    team.merge()
    team.git("branch", "bump")
    team.lock("dev", "old")
    team.merge({POLICY: team.render_pins("old")})
    team.git("checkout", "bump")
    team.lock("dev", "new, other key", platforms=[LINUX])
    project.write({"dev/main.tf": require_widget(constraint)})
    project.commit()
    with suppress(subprocess.CalledProcessError):
        team.git("merge", MAIN)

    output = team.run("resolve", "--write", "dev", expected=1).out
    assert "key-changed" in list_codes(output)
    assert ("--take" in output) is not bool(constraint)
    assert project.releases["new, other key"].packages[DARWIN].h1 not in project.read_lock("dev")


@pytest.mark.parametrize("command", ["resolve", "upgrade", "fix"])
def test_no_write_takes_a_strangers_release_for_an_undeclared_own_build(project: Project, command: str) -> None:
    project.publish("newest, other key")
    own, theirs = drop_zh(project.render("old")), project.render("newest, other key")
    project.write({LOCK_FILE: own})
    project.commit()
    arguments, root = {"resolve": ["--write"], "upgrade": ["widget"], "fix": ["--client=terraform"]}[command], "."
    if command == "resolve":
        project.write({LOCK_FILE: f"<<<<<<< ours\n{own}=======\n{theirs}>>>>>>> theirs\n"})
    if command == "fix":
        root = "new"
        project.write({"new/main.tf": require_widget()})
    lock_file = project.directory / root / LOCK_FILE
    before = lock_file.exists() and lock_file.read_text()

    output = project.run(command, *arguments, root, expected=1).out
    assert "fix-refused" in list_codes(output)
    assert (lock_file.exists() and lock_file.read_text()) == before


def render_for_tofu(project: Project, name: str) -> str:
    return project.render(name).replace("terraform init", "tofu init")


def test_resolve_warns_about_the_first_signer_after_an_unsigned_version(project: Project) -> None:
    project.releases["unsigned"] = replace(project.releases["old for tofu"], offered=())
    project.publish("unsigned", "new for tofu")
    ours, theirs = render_for_tofu(project, "unsigned"), render_for_tofu(project, "new for tofu")
    project.write({LOCK_FILE: f"<<<<<<< ours\n{ours}=======\n{theirs}>>>>>>> theirs\n"})

    assert list_codes(project.run("resolve", "--write", "--platform=auto").out) == ["change-signer-unknown"]
    assert project.read_lock(".") == theirs


def test_hook_warns_about_an_inherited_release_that_lost_its_signature(project: Project) -> None:
    project.releases["unsigned"] = replace(project.releases["new for tofu"], offered=())
    project.publish("old for tofu", "unsigned")
    team = Team.create(project)
    team.merge({f"dev/{LOCK_FILE}": render_for_tofu(project, "old for tofu")})
    team.git("branch", "behind")
    team.merge({f"dev/{LOCK_FILE}": render_for_tofu(project, "unsigned")})
    team.git("checkout", "behind")
    team.git("merge", "--no-commit", "--no-ff", MAIN)

    assert "warning[change-protection-removed]" in team.run_hook().out
