"""What the TUI leaves in the terminal after a failed write, an undo or a quick quit."""

import asyncio

import pytest
from end_to_end.support.tui.hint_following import confirm
from end_to_end.support.tui.live_review import POLICY
from end_to_end.support.tui.writers import LOCK_FILES, NO_SPACE, WRITERS, clean, planted, preview, return_to_review
from msgspec.structs import replace

from lockwarden.cli.interactive.launch import _print_result
from lockwarden.tui.render.run_result import conclude_session, state_commit_verdict
from lockwarden.tui.state.review_state import Tab


async def write(d, disk, name, *, room=None):
    await preview(d, WRITERS[name])
    disk.room = room
    await confirm(d)
    disk.room = None
    await return_to_review(d)
    if d.shows_tab(Tab.KEY):
        await d.press("escape")


def list_unfinished(d):
    return list(d.app.write_queue.describe_unfinished())


@pytest.mark.parametrize(
    "name", ["pin", "unpin", "deny a version", "deny a key", "trust a mirror", "approve a hash", "approve a mirror"]
)
def test_failed_edit_of_the_rules_is_printed_until_the_same_edit_succeeds(project, disk, name):
    other = {"deny a version": "deny a key"}.get(name, "deny a version")

    async def scenario(d):
        await write(d, disk, name, room=0)
        await write(d, disk, name, room=0)
        (failure,) = list_unfinished(d)
        assert NO_SPACE in failure

        await write(d, disk, other)
        await d.press("z")
        await confirm(d)
        assert list_unfinished(d) == [failure]

        await d.select(d.listed[0])
        await write(d, disk, name)
        assert not list_unfinished(d)

    WRITERS[name].prepare(project)(scenario)


def test_every_failed_ban_is_named_and_the_exit_code_is_that_of_check(project, disk):
    async def scenario(d):
        await write(d, disk, "deny a version", room=0)
        await write(d, disk, "deny a key", room=0)
        await write(d, disk, "fix", room=0)
        await write(d, disk, "fix")
        version, key = list_unfinished(d)
        assert "acme/widget 1.0.0" in version
        assert project.releases["old"].offered[0].fingerprint in key
        await d.press("q")

    assert planted(project)(scenario) == 0


def test_failed_undo_of_a_pin_is_printed_until_it_succeeds(project, disk):
    async def scenario(d):
        await write(d, disk, "unpin")
        await d.press("z")
        disk.room = 0
        await confirm(d)
        await return_to_review(d)
        await d.select(d.review_screen.destinations[0][1])
        await write(d, disk, "deny a version")
        assert len(list_unfinished(d)) == 1
        for _ in range(2):
            await d.press("z")
            await confirm(d)
        assert not list_unfinished(d)

    WRITERS["unpin"].prepare(project)(scenario)


def test_only_a_file_with_a_remaining_write_is_listed_as_written(project, disk, capsys, monkeypatch):
    apps = []

    async def scenario(d):
        apps.append(d.app)
        await write(d, disk, "fix")
        for name in ("upgrade", "deny a version"):
            await write(d, disk, name)
            await d.press("z")
            await confirm(d)

    run = planted(project, "new")
    run(scenario)
    monkeypatch.chdir(project.directory)
    _print_result(apps[0], state_commit_verdict(apps[0].files))
    assert capsys.readouterr().out.splitlines()[:3] == [
        *(f"Wrote {path}" for path in sorted(LOCK_FILES)),
        f"Reverted {POLICY}",
    ]


@pytest.mark.parametrize(("is_quick", "exit_code"), [(True, 3), (False, 0)])
def test_result_says_if_the_audit_had_not_finished(project, is_quick, exit_code):
    async def stall(*_):
        await asyncio.Event().wait()

    async def scenario(d):
        if is_quick:
            d.app.setup = replace(d.app.setup, audit=stall)
            d.app.audits.start()
        await d.press("q")
        await d.finish_quitting()
        assert ("had not finished" in conclude_session(d.app.files, d.app.setup).text) == is_quick

    assert clean(project)(scenario) == exit_code
