"""`t` in a branch's review pins the key on a new branch from the target. The checkout stays as it is."""

import pytest
from end_to_end.support.repositories.bot_branches import push_branch
from end_to_end.support.repositories.rule_changes import MAIN, POLICY
from end_to_end.support.tui.branch_list import play
from end_to_end.support.tui.committing import allow_suspending, confirm, list_files
from textual.widgets import Button

from lockwarden.tui.commits.screens import CommitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.pin import PinScreen

ROTATED = "new, other key"
TRUST = 'mirror "https://evil.example.test/" {\n  providers = ["acme/*"]\n  trusted = true\n}\n'


def push_rotation(team, policy):
    def change(team):
        team.lock("dev", ROTATED)
        team.project.write({POLICY: policy})

    team.project.publish("old", ROTATED)
    push_branch(team, "bot", change)


def review(team, scenario, *options):
    async def then_quit(driver):
        allow_suspending(driver)
        await scenario(driver)
        await driver.press("escape", "q")

    with play(then_quit):
        team.run("--branch", "origin/bot", *options, expected=1)


def read_checkout(team):
    files = (team.project.directory / name for name in (POLICY, ".git/index", ".git/HEAD"))
    return [file.read_bytes() for file in files if file.exists()]


@pytest.mark.parametrize("has_policy", [True, False], ids=["rotation", "first pin"])
def test_branch_has_the_targets_policy_and_the_pin(team, has_policy):
    if not has_policy:
        team.git("rm", POLICY)
        team.merge()
    # The author's own pin of the old key must not stand in for one on the target.
    push_rotation(team, TRUST + "# The rules\n\n\n\n" + team.render_pins("old"))
    team.project.write({"README.md": "Staged\n"})
    team.git("add", "README.md")
    before, pushes = read_checkout(team), []

    async def scenario(d):
        await d.press("t")
        await d.reach(PinScreen)
        d.screen.query_one("#reason").value = "SEC-114"
        await d.press("y")
        await d.reach(CommitScreen)
        pushes.extend((await confirm(d)).commands)

    review(team, scenario)
    assert read_checkout(team) == before
    (name,) = (push.removeprefix("git push -u origin ") for push in pushes)
    assert (list_files(team, name), team.git("rev-parse", f"{name}~")) == ([POLICY], team.git("rev-parse", MAIN))
    policy = team.git("show", f"{name}:{POLICY}")
    assert "trusted" not in policy
    assert all(text in policy for text in (team.fingerprint("old"), team.fingerprint(ROTATED), "SEC-114", "Test <"))
    assert "SEC-114" in team.git("log", "-1", "--format=%b", name)

    if has_policy:  # Otherwise both sides have added the file.
        team.git("update-ref", MAIN, name)
        team.run("check", "--branch", "origin/bot", expected=0)


def test_provider_that_the_target_does_not_lock_is_not_preselected(team):
    team.git("rm", "-r", "dev", "prod")
    team.merge()
    push_rotation(team, team.render_pins("old"))

    async def scenario(d):
        await d.press("t")
        await d.reach(PinScreen)
        assert d.screen.query_one("#look", Button).disabled

    review(team, scenario)


def test_policy_outside_the_repository_is_refused(team, tmp_path):
    outside = tmp_path / "policy.hcl"
    outside.write_text(team.render_pins("old"))
    push_rotation(team, team.render_pins("old"))

    async def scenario(d):
        await d.press("t")
        await d.reach(PinScreen)
        await d.press("y")
        await d.reach(ConfirmScreen)
        assert "outside the repository" in d.prose

    review(team, scenario, "--policy", str(outside))
    assert outside.read_text() == team.render_pins("old")


def test_read_only_review_pins_nothing(team):
    push_rotation(team, team.render_pins("old"))

    async def scenario(d):
        await d.press("t")
        assert "writes nothing" in d.message

    review(team, scenario, "--read-only")
