"""The key, the preview and the result of a commit, in the running TUI."""

from contextlib import chdir

from end_to_end.support.tui.committing import add_hook, confirm, list_files, open_preview
from fakes.driver import drive
from msgspec.structs import replace

from lockwarden.cli.interactive.read_only import make_read_only
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.commits.screens import CommitForm, CommitResultScreen, CommitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.state.commit_offer import decide_offer
from lockwarden.tui.state.files import Freshness


def open_tui(team, scenario, *, adapt=lambda setup: setup, **flags):
    with chdir(team.project.directory):
        setup = team.project.build_setup(team.project.publish("old", "new"), paths=(".",), **flags)
        drive(LockwardenApp(replace(adapt(setup), reaction_seconds=0)), scenario, size=(80, 24))


def test_edited_message_outlasts_a_changed_index_and_a_failed_hook(team):
    team.lock("dev", "new")
    team.git("add", "--all")
    add_hook(team, "pre-commit", "exit 1")

    async def scenario(d):
        assert "S Commit" in d.lines[0]
        assert "S Commit" in d.lines[-1]
        first = await open_preview(d)
        await d.press("e", "tab", "tab")
        await d.fill("main")
        await d.press("enter")
        assert d.shows(CommitForm), "that branch exists"
        await d.fill("bump")
        await d.press("shift+tab", "shift+tab", *" yes", "enter")

        team.project.write({"notes.txt": ""})
        team.git("add", "notes.txt")
        await d.press("y")
        await d.until(lambda: d.shows(CommitScreen) and d.screen is not first)
        assert "notes.txt" in d.text
        assert not (await confirm(d)).commands

        add_hook(team, "pre-commit", "exit 0")
        await d.press("escape")
        await d.settle()
        await open_preview(d)
        assert (await confirm(d)).commands == ("git push -u origin bump",)
        await d.press("escape")
        await d.settle()
        assert "S Commit" not in d.text

    open_tui(team, scenario)
    assert team.git("log", "-1", "--format=%s", "bump").strip().endswith("in dev yes")
    assert list_files(team, "bump") == ["dev/.terraform.lock.hcl", "notes.txt"]


def test_lock_file_that_is_edited_behind_the_preview_is_checked_again(team):
    team.lock("dev", "new")

    async def scenario(d):
        await open_preview(d)
        team.lock("dev", "new", "zh:" + "e" * 64)
        await d.press("y")
        await d.reach(ConfirmScreen)

    open_tui(team, scenario)
    assert team.git("log", "--all", "--format=%s").split() == ["Update"]


def test_named_base_only_shows_the_commands_if_the_branch_could_bring_a_hook(team):
    team.git("switch", "--create", "topic")
    team.project.write({".githooks/pre-commit": ""})
    team.project.commit()
    team.lock("dev", "new")

    async def scenario(d):
        await d.press("S")
        await d.reach(CommitResultScreen)
        assert d.screen.commands == ("git add -u dev/.terraform.lock.hcl && git commit",)

    open_tui(team, scenario, base="origin/main")


def test_key_waits_for_a_current_audit_and_for_unsaved_decisions(team):
    team.lock("dev", "new")

    async def scenario(d):
        files, overview = d.app.files, d.view.overview
        assert decide_offer(files, overview).request is not None
        for freshness in (Freshness.RELOADING, Freshness.OUT_OF_DATE):
            assert decide_offer(replace(files, freshness=freshness), overview).request is None
        await d.press("l", "space", "S")
        assert "unsaved" in d.message

    open_tui(team, scenario)


def test_read_only_session_never_commits(team):
    team.lock("dev", "new")

    async def scenario(d):
        assert "S Commit" not in d.text
        await d.press("S")
        assert "read-only" in d.message

    open_tui(team, scenario, adapt=make_read_only)
