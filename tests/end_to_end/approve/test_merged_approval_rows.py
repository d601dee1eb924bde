"""A passing check shows a merged approval on its provider's row, and has no block for the hash."""

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.repositories.fix_project import Project
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, POLICY, Team

NOTE, ROW = "note[unexplained]", "approved until"


def start_team(project: Project) -> Team:
    project.publish("old")
    return Team.create(project, dev="old")


def check(team: Team, *options: str) -> str:
    team.lock("dev", "old", team.project.releases[OWN].packages[LINUX].h1)
    return team.project.check("dev", f"--base={MAIN}", *options).out


@pytest.mark.parametrize("report_format", ["text", "markdown"])
def test_added_hash_with_a_merged_approval_has_a_block_only_with_verbose(project: Project, report_format: str) -> None:
    team = start_team(project)
    team.merge({APPROVALS: render_approval(team)})
    output = check(team, f"--format={report_format}")
    assert ROW in output
    assert "accepted by an approval" not in output
    assert "accepted by an approval" in check(team, f"--format={report_format}", "-v")


def test_approval_in_the_same_change_keeps_its_block(project: Project) -> None:
    team = start_team(project)
    team.merge({POLICY: "approvals {\n  from_change = true\n}\n"})
    project.write({APPROVALS: render_approval(team)})
    assert NOTE in check(team)


def test_expiring_approval_keeps_its_block(project: Project) -> None:
    team = start_team(project)
    team.merge({APPROVALS: render_approval(team, age_in_days=360)})
    assert NOTE in check(team)
