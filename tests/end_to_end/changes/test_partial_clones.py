"""Judge a signer in a sparse partial clone, which lacks the lock files of the other roots."""

from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

ROTATED = "new, other key"
IGNORE = 'ignore {\ncodes = ["change-new-signer"]\nreason = "A new key for each release"\n}\n'
FETCH = "git fetch --refetch --no-filter"


def clone_sparsely(team: Team, directory: str) -> Team:
    clone = 'cd ..; git clone --filter=blob:none --sparse "file://$PWD/project" work; cd work'
    top = run_shell(team, f"{clone}; git sparse-checkout set {directory}; pwd -P").stdout.splitlines()[-1]
    return Team(replace(team.project, directory=Path(top)))


@pytest.fixture
def origin(project: Project) -> Team:
    """The lock files differ, so a clone that has one lacks the other."""
    team = Team.create(project, dev="old")
    team.lock("prod", "old", constraints=">= 0.1.0")
    team.merge({"prod/main.tf": require_widget(">= 0.1.0") + BACKEND, f"prod/{POLICY}": "# No rules\n"})
    return team


def test_upgrade_by_the_same_signer_needs_no_other_root(origin: Team) -> None:
    origin.project.publish("old", "new")
    team = clone_sparsely(origin, "dev")
    team.run("upgrade", "widget")
    assert list_codes(team.run("check").out) == []
    assert list_codes(team.run("check", "--recursive", "--base=HEAD").out) == []


def test_new_root_relies_on_a_root_that_is_checked_out(origin: Team) -> None:
    origin.project.publish("old", "new")
    team = clone_sparsely(origin, "dev")
    team.lock("dev/app", "new")
    assert list_codes(team.run("check").out) == []


@pytest.mark.parametrize("root", ["dev", "app"])
def test_other_signer_is_unchecked_until_the_clone_has_every_root(origin: Team, root: str) -> None:
    origin.project.publish("old", ROTATED)
    team = clone_sparsely(origin, root)
    team.lock(root, ROTATED)
    report = team.run("check", expected=3).out
    assert list_codes(report) == ["change-signer-unchecked"]
    assert FETCH in report

    run_shell(team, FETCH)
    assert list_codes(team.run("check", expected=1).out) == ["change-new-signer"]


def test_fix_locks_no_signer_that_the_missing_roots_may_contradict(origin: Team) -> None:
    origin.project.publish("old", ROTATED)
    team = clone_sparsely(origin, "app")
    team.project.write({"app/main.tf": require_widget() + BACKEND})
    team.run("fix", "app", expected=3)
    assert not (team.project.directory / "app" / LOCK_FILE).exists()


def test_root_whose_policy_is_missing_accepts_no_signer_for_others(origin: Team) -> None:
    """The clone has the exempt root's lock file, because `copy.txt` has the same content."""
    origin.project.publish("old", ROTATED)
    origin.lock("lab", ROTATED)
    origin.merge({f"lab/{POLICY}": IGNORE, "dev/copy.txt": origin.project.render(ROTATED)})
    team = clone_sparsely(origin, "dev")
    team.lock("dev", ROTATED)
    assert list_codes(team.run("check", expected=3).out) == ["change-signer-unchecked"]
