"""The TUI lists the branches, checks each one in a worker process, and reviews one without writing."""

import errno
from unittest.mock import patch

import pytest
from end_to_end.support.repositories.bot_branches import push_branch, start_team, take_snapshot
from end_to_end.support.repositories.fix_project import PLANTED_H1
from end_to_end.support.tui.branch_list import get_results, open_row, play, select_row, wait_for_results
from end_to_end.support.tui.hint_following import confirm

from lockwarden.core.commands.branch_review.results import Standing
from lockwarden.tui.branches.screen import BranchesScreen
from lockwarden.tui.screens.confirm import ConfirmScreen


@pytest.fixture
def team(project):
    team = start_team(project)
    push_branch(team, "honest", lambda team: team.lock("dev", "new"))
    push_branch(team, "planted", lambda team: team.lock("prod", "new", PLANTED_H1), keeps_local=True)
    return team


def test_a_review_updates_its_row_and_a_moved_target_is_judged_again_from_the_cache(team):
    async def in_checkout(driver):
        await driver.press("P")
        assert await wait_for_results(driver) == {"planted": Standing.UNVERIFIED, "origin/honest": Standing.UNVERIFIED}
        assert "✓" not in driver.text
        await open_row(driver, "planted")

    async def in_planted(driver):
        await driver.press("escape")
        await driver.until_shown("✗ a hash matches no package", "1 failed", "1 passed")
        await driver.press("escape")

    async def back_in_checkout(driver):
        assert driver.app.setup.branch is None
        await driver.press("P")
        await driver.until_shown("1 failed", "1 passed")
        downloads = team.project.list_downloads()
        moved = team.git("commit-tree", "-p", "main", "-m", "Later", "main^{tree}").strip()
        team.git("update-ref", "refs/remotes/origin/main", moved)
        await driver.until(lambda: all(result and result.base.id == moved for result in get_results(driver).values()))
        await driver.until_shown("1 failed", "1 passed")
        assert team.project.list_downloads() == downloads
        await driver.press("q")

    # The planted hash is in another root than the one in which the session starts.
    with play(in_checkout, in_planted, back_in_checkout):
        team.project.lockwarden.run(folder=team.project.directory / "dev", expected=0)
    assert team.project.lockwarden.leftovers() == []


@pytest.mark.parametrize(
    ("is_planted_here", "branch", "expected"),
    [(True, "origin/honest", 1), (False, "planted", 1), (False, "origin/honest", 0)],
)
def test_quitting_in_a_branch_keeps_the_checkouts_failure(team, is_planted_here, branch, expected):
    if is_planted_here:
        team.lock("dev", "old", PLANTED_H1)

    async def in_checkout(driver):
        await driver.press("P")
        await open_row(driver, branch)

    async def in_branch(driver):
        await driver.press("q")

    with play(in_checkout, in_branch):
        result = team.run(expected=expected)
    assert ("In your checkout" in result.out) is is_planted_here


@pytest.mark.parametrize(("before", "after", "expected"), [((), (PLANTED_H1,), 1), ((PLANTED_H1,), (), 0)])
def test_quitting_in_a_branch_uses_the_checkouts_current_result(team, before, after, expected):
    team.lock("dev", "old", *before)

    async def in_checkout(driver):
        await driver.press("P")
        await open_row(driver, "origin/honest")

    async def in_branch(driver):
        team.lock("dev", "old", *after)
        await driver.press("q")

    with play(in_checkout, in_branch):
        team.run(expected=expected)


def test_a_review_names_a_conflict_and_its_scope(team):
    team.project.publish("old", "new", "newest")
    team.lock("dev", "newest")
    team.merge()

    async def scenario(driver):
        await driver.until_shown("Incomplete", "conflicts with origin/main", "changed providers only")
        await driver.press("q")

    with play(scenario):
        team.run("--branch", "origin/honest", expected=3)


def test_a_branch_that_affects_no_root_opens_and_passes(team):
    push_branch(team, "docs", lambda team: team.project.write({"README.md": "words"}))

    async def scenario(driver):
        await driver.until_shown("affects no root")
        await driver.press("q")

    with play(scenario):
        team.run("--branch", "origin/docs")


def test_a_full_disk_while_a_branch_opens_ends_neither_the_session_nor_an_earlier_write(team):
    team.lock("dev", "old", PLANTED_H1)

    async def in_checkout(driver):
        await driver.press("f")
        await confirm(driver)
        await driver.press("P")
        await open_row(driver, "origin/honest")

    async def back_in_list(driver):
        await driver.until_shown("No space left on device")
        await driver.press("escape")
        assert driver.shows(BranchesScreen)
        await driver.press("q")

    full_disk = OSError(errno.ENOSPC, "No space left on device")
    with (
        play(in_checkout, back_in_list),
        patch("lockwarden.cli.shared.branch_checkout.check_out_branch", side_effect=full_disk),
    ):
        result = team.run()
    assert PLANTED_H1 not in team.project.read_lock("dev")
    assert "Wrote dev/.terraform.lock.hcl" in result.out


def test_each_key_that_would_write_offers_to_switch(team):
    before = take_snapshot(team)

    async def scenario(driver):
        assert team.git("rev-parse", "--short=8", "planted").strip() in driver.lines[1]
        for keys in ("space", "f", "w", "e", "E", "X", "R", "K T", "e", "escape s t"):
            await driver.press(*keys.split())
            await driver.reach(ConfirmScreen)
            assert "Switch to planted?" in driver.text, keys
            await driver.press("escape")
            await driver.settle()
        await driver.press("escape", "b")
        assert driver.screen is driver.review_screen
        await driver.press("q")

    with play(scenario):
        result = team.run("--branch", "planted", expected=1)

    assert "Compared planted (" in result.out
    assert take_snapshot(team) == before


def test_a_read_only_session_neither_fetches_nor_switches(team):
    async def scenario(driver):
        await driver.press("f")
        assert "`git switch --no-overwrite-ignore planted`" in driver.message
        await driver.press("P")
        await wait_for_results(driver)
        for key in "fs":
            await driver.press(key)
            assert "read-only" in driver.message
        await driver.press("q")

    with play(scenario):
        team.run("--read-only", "--branch", "planted", expected=1)


def test_a_review_of_one_root_gives_the_branch_no_result(team):
    async def scenario(driver):
        await driver.press("P")
        assert (await wait_for_results(driver))["planted"] is Standing.UNVERIFIED
        await driver.press("q")

    with play(scenario):
        team.run("--branch", "planted", "dev")


def test_a_branch_that_cannot_be_read_marks_only_its_own_row(team):
    def add_submodule(team):
        team.lock("dev", "new")
        (team.project.directory / "vendor").mkdir()
        team.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},vendor")

    push_branch(team, "submodule", add_submodule)

    async def scenario(driver):
        await driver.press("P")
        results = await wait_for_results(driver)
        assert results.pop("origin/submodule") is Standing.INCOMPLETE
        assert set(results.values()) == {Standing.UNVERIFIED}
        await select_row(driver, "origin/submodule")
        await driver.until_shown("git submodule update")
        await driver.press("q")

    with play(scenario):
        team.run()
