"""A branch that was tried on `staging` must not be passed in silence under the rules that it has brought there."""

import pytest
from end_to_end.support.mirrors.own_builds import OWN
from end_to_end.support.repositories.fix_project import list_codes
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, POLICY, Team
from end_to_end.support.repositories.trust_setups import render_approvals

STAGING = "refs/remotes/origin/staging"
STRANGER = "new, other key"
WARNING = "base-rules-differ"


@pytest.fixture
def team(project):
    project.publish("old", STRANGER, mirrored=[OWN])
    team = Team.create(project, dev="old")
    team.merge({POLICY: team.render_pins("old")})
    team.git("checkout", "-b", "change")
    return team


def swap_pin(team):
    team.lock("dev", STRANGER)
    team.project.write({POLICY: team.render_pins(STRANGER)})
    team.project.commit()


def add_commit(team):
    team.project.write({"NOTES.md": "An edit"})
    team.project.commit()


def test_branch_that_staging_has_merged_is_compared_with_main(team):
    swap_pin(team)
    team.git("checkout", "--detach", MAIN)
    team.git("merge", "--no-ff", "--no-edit", "change")
    team.git("update-ref", STAGING, "HEAD")
    team.git("checkout", "change")
    add_commit(team)
    codes = list_codes(team.run("check", expected=1).out)
    assert ("key-changed" in codes, WARNING in codes) == (True, False)


def test_fast_forward_warns_unless_the_target_is_known(team):
    swap_pin(team)
    team.git("update-ref", STAGING, "HEAD")
    add_commit(team)
    output = team.run("check").out
    assert list_codes(output) == [WARNING]
    assert "--base origin/main" in output
    team.run("check", "--base=origin/main", expected=1)

    assert not list_codes(team.run("check", f"--base={STAGING}").out)
    job = {"CI": "true", "GITHUB_BASE_REF": "staging"}
    assert not list_codes(team.project.lockwarden.run("check", folder=team.project.directory, expected=0, **job).out)
    team.git("checkout", "--detach", MAIN)
    assert list_codes(team.run("check", "--branch=change").out) == [WARNING]


@pytest.mark.parametrize(
    ("ref", "edit", "warns"),
    [(STAGING, "comment", False), (STAGING, "approval", True), ("refs/remotes/origin/develop", "approval", False)],
)
def test_only_other_rules_of_an_environment_warn(team, ref, edit, warns):
    edits = {
        "comment": {POLICY: "# A note\n" + team.render_pins("old")},
        "approval": {APPROVALS: render_approvals(team.project)},
    }
    team.project.write(edits[edit])
    team.project.commit()
    team.git("update-ref", ref, "HEAD")
    add_commit(team)
    assert (WARNING in list_codes(team.run("check").out)) is warns
