"""The steps in mirrors.md lead from a mirror's own build to a passing default branch, without any override."""

from contextlib import chdir

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, list_codes, render_rule
from end_to_end.support.repositories.rule_changes import MAIN, POLICY, Team
from end_to_end.support.tui.committing import plan, run
from fakes.driver import Driver, drive

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen


async def approve(driver: Driver) -> None:
    await driver.press("C")
    await driver.until_shown("Packages:")
    await driver.press("a")
    await driver.reach(ApprovalScreen)
    await driver.fill("our build")
    await driver.press("enter")
    await driver.reach(FileDiffScreen)
    await driver.press("y")
    await driver.until(lambda: driver.shows(ReviewScreen))
    await driver.settle()


def merge(team: Team, branch: str) -> str:
    """Update the branch, pass its pull request's check and merge it. Return the report."""
    team.git("switch", branch)
    team.git("merge", "--no-edit", MAIN)
    output = team.review().out
    team.git("update-ref", MAIN, "HEAD")
    return output


@pytest.mark.parametrize("is_saved", [True, False], ids=["the base fails", "the mirror is new"])
def test_own_build_reaches_the_default_branch(project: Project, *, is_saved: bool) -> None:
    world = project.publish("old", mirrored=["linux replaced"])
    own_build = project.releases["linux replaced"].packages[LINUX].h1
    team = Team.create(project, prod="old", staging="old")
    policy = team.render_pins("old")
    if is_saved:
        policy += render_rule("sources", f'mirrors = ["{MIRROR_URL}"]', "with_origin = true")
    team.merge({POLICY: policy})
    team.run("check", "--recursive", expected=int(is_saved))

    # The four keys.
    with chdir(project.directory):
        setup = project.build_setup(world, paths=(".",), recursive=True, source=(MIRROR_URL,), with_origin=True)
        drive(LockwardenApp(setup), approve, size=(100, 30))
    team.review(expected=1)  # One pull request for everything would approve its own hash.

    # Step 1 of "Commit the approval": `S`, and the pull request with only the rules.
    planned = plan(team)
    run(team, planned)
    output = merge(team, planned.rules_branch.name)
    assert own_build in output
    assert "roots-will-fail" not in list_codes(output)

    # Step 2.
    merge(team, planned.commit_branch)
    assert not team.git("status", "--porcelain")
    assert all(own_build in project.read_lock(root) for root in ("prod", "staging"))
    assert "approved hash" in team.run("check", "--recursive").out
