"""The reports name the commit that added a bad hash."""

from unittest.mock import patch

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project
from end_to_end.support.repositories.rule_changes import Team

pytestmark = pytest.mark.for_coverage

PLANTED, UNCOMMITTED = "zh:" + "ab" * 32, "zh:" + "cd" * 32
SUBJECT = "Tidy \x1b[2J ##[error]up"


def plant(team: Team, root: str) -> str:
    team.lock(root, "old", PLANTED)
    team.git("commit", "--all", f"--message={SUBJECT}", "--author=Eve <eve@example.test>", "--date=2026-03-04T12:00Z")
    return team.git("rev-parse", "HEAD").strip()


def start(project: Project) -> Team:
    project.publish("old")
    team = Team.create(project, dev="old", prod="old")
    team.merge()
    return team


def test_json_has_the_commit_of_each_committed_bad_hash(project: Project) -> None:
    team = start(project)
    commit = plant(team, "dev")
    team.lock("dev", "old", PLANTED, UNCOMMITTED)

    (file,) = team.run("check", "--format=json", "dev", expected=1).report["lock_files"]

    assert {item["hash"]: item["added_in"] for item in file["providers"][0]["hashes"] if "added_in" in item} == {
        PLANTED: {"id": commit, "date": "2026-03-04T12:00:00Z", "author": "Eve <eve@example.test>", "subject": SUBJECT}
    }


def test_text_names_each_roots_commit_as_outside_text(project: Project) -> None:
    team = start(project)
    commits = {root: plant(team, root) for root in ("dev", "prod")}

    output = team.run("check", "--no-base", "-r", expected=1).out

    for root, commit in commits.items():
        (line,) = (line for line in output.splitlines() if commit[:7] in line)
        assert f"{root}/{LOCK_FILE}:" in line
    assert "unverified author" in output
    assert "\x1b" not in output
    assert "##[" not in output


def test_passing_check_reads_no_history(project: Project) -> None:
    team = start(project)
    with patch("lockwarden.core.commands.advice.hash_commits.find_hash_commits") as search:
        team.run("check")
    search.assert_not_called()
