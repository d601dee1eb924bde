"""The TUI reviews a branch without writing, and lists the branches with the verdicts of those that were opened."""

import errno
from contextlib import contextmanager
from unittest.mock import patch

import pytest
from end_to_end.support.repositories.bot_branches import push_branch, start_team, take_snapshot
from end_to_end.support.repositories.fix_project import PLANTED_H1
from end_to_end.support.tui.hint_following import confirm
from fakes.driver import drive

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.branches.screen import BranchesScreen


@pytest.fixture
def team(project):
    team = start_team(project)
    push_branch(team, "honest", lambda team: team.lock("dev", "new"))
    push_branch(team, "planted", lambda team: team.lock("prod", "new", PLANTED_H1), keeps_local=True)
    return team


@contextmanager
def play(*scenarios):
    """Give each app of the session the next scenario, in place of a terminal."""
    remaining = list(scenarios)

    def run(app):
        code = drive(app, remaining.pop(0), size=(140, 40))
        return None if code == -1 else code

    with (
        patch("lockwarden.cli.interactive.review.is_interactive", lambda: True),
        patch("lockwarden.cli.interactive.launch.run_interruptible", run),
        patch("lockwarden.cli.interactive.launch.tune_gc"),
        patch.object(LockwardenApp, "run_async", lambda app: app),
    ):
        yield
    assert remaining == []


def find_row(driver, name: str) -> str:
    return next(line for line in driver.lines if line.startswith(f"│ {name} "))


async def open_row(driver, name: str) -> None:
    await driver.until_shown(name)
    rows = driver.screen.query_one("#branches")
    await driver.press("g")
    while rows.selected.name != name:
        await driver.press("j")
    await driver.press("enter")


def test_a_verdict_covers_the_whole_branch_and_lasts_until_a_tip_moves(team):
    async def in_checkout(driver):
        await driver.press("P")
        await driver.until_shown("0 of 2 opened")
        assert "✓" not in driver.text
        assert "origin/planted" not in driver.text
        await open_row(driver, "planted")

    async def in_planted(driver):
        await driver.press("escape")
        await driver.until_shown("1 of 2 opened")
        assert "✗ Failed" in find_row(driver, "planted")
        await open_row(driver, "origin/honest")

    async def in_honest(driver):
        await driver.press("escape")
        await driver.until_shown("2 of 2 opened")
        assert "✓ Passed" in find_row(driver, "origin/honest")
        await driver.press("escape")

    async def back_in_checkout(driver):
        assert driver.app.setup.branch is None
        await driver.press("P")
        await driver.until_shown("2 of 2 opened")
        amended = team.git("commit-tree", "-p", "planted", "-m", "Again", "planted^{tree}").strip()
        team.git("update-ref", "refs/remotes/origin/planted", amended)
        await driver.until_shown("2 of 3 opened")
        moved = team.git("commit-tree", "-p", "main", "-m", "Later", "main^{tree}").strip()
        team.git("update-ref", "refs/remotes/origin/main", moved)
        await driver.until_shown("0 of 3 opened")
        await driver.press("q")

    # The planted hash is in another root than the one in which the session starts.
    with play(in_checkout, in_planted, in_honest, back_in_checkout):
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


def test_full_disk_while_a_branch_opens_does_not_hide_an_earlier_write(team):
    team.lock("dev", "old", PLANTED_H1)

    async def in_checkout(driver):
        await driver.press("f")
        await confirm(driver)
        await driver.press("P")
        await open_row(driver, "origin/honest")

    full_disk = OSError(errno.ENOSPC, "No space left on device")
    with play(in_checkout), patch("lockwarden.cli.shared.branch_checkout.check_out_branch", side_effect=full_disk):
        result = team.run(expected=2)
    assert PLANTED_H1 not in team.project.read_lock("dev")
    assert "dev/.terraform.lock.hcl" in result.err


def test_each_key_that_would_write_names_the_command_to_switch(team):
    before = take_snapshot(team)

    async def scenario(driver):
        assert team.git("rev-parse", "--short=8", "planted").strip() in driver.lines[1]
        for keys in ("space", "f", "w", "e", "E", "X", "R", "K t", "T", "e", "escape s t"):
            await driver.press(*keys.split())
            assert "`git switch --no-overwrite-ignore planted`" in driver.message, keys
        await driver.press("escape", "b")
        assert driver.screen is driver.review_screen
        await driver.press("q")

    with play(scenario):
        result = team.run("--branch", "planted", expected=1)

    assert "Compared planted (" in result.out
    assert take_snapshot(team) == before


def test_a_review_of_one_root_gives_the_branch_no_verdict(team):
    async def scenario(driver):
        await driver.press("P")
        await driver.until_shown("0 of 2 opened")
        await driver.press("q")

    with play(scenario):
        team.run("--branch", "planted", "dev")


def test_the_list_says_why_a_branch_cannot_be_opened(team):
    def add_submodule(team):
        team.lock("dev", "new")
        (team.project.directory / "vendor").mkdir()
        team.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},vendor")

    push_branch(team, "submodule", add_submodule)

    async def first(driver):
        await driver.press("P")
        await open_row(driver, "origin/submodule")

    async def second(driver):
        assert driver.shows(BranchesScreen)
        await driver.until_shown("Not checked", "git submodule update")
        await driver.press("q")

    with play(first, second):
        team.run()
