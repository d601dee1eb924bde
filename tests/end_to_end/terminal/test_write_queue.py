"""Every writer of the TUI against a stalled and a failing disk: a confirmed write finishes, or says why not."""

from contextlib import AsyncExitStack

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import PLANTED_H1, PLANTED_ZH, require_widget
from end_to_end.support.tui.hint_following import confirm, open_repository
from end_to_end.support.tui.live_review import POLICY
from end_to_end.support.tui.writers import (
    NO_SPACE,
    ROOTS,
    WRITERS,
    clean,
    confirm_on_stalled_disk,
    conflicted,
    every_writer,
    hit,
    mirrored,
    planted,
    preview,
    return_to_review,
)

from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import QuitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.write_wait import WriteWaitScreen
from lockwarden.tui.state.write_status import BEING_WRITTEN
from lockwarden.tui.widgets.notice import Notice


def read_progress(d):
    return [notice.progress for screen in d.app.screen_stack for notice in screen.query(Notice) if notice.progress]


@every_writer
def test_keys_do_not_stop_a_stalled_write_and_undo_reverts_it(project, disk, writer):
    run = writer.prepare(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, writer)
        await confirm_on_stalled_disk(d, disk)
        await d.until_shown(f"0 of {len(writer.files)} done")
        assert "press a" not in d.prose.lower() or not d.shows(MirrorScreen)

        await d.press(writer.key)
        if d.shows(MirrorScreen):
            await hit(d, "z", "escape")
            assert d.shows(MirrorScreen)
        else:
            await return_to_review(d)
            await hit(d, "z")
            assert d.shows(ReviewScreen)
        assert d.message == BEING_WRITTEN
        assert "`lockwarden fix" not in d.prose

        disk.resumed.set()
        await d.settle()
        await return_to_review(d)
        assert disk.list_changed(before) == writer.files
        assert not read_progress(d)

        await d.press("z")
        await confirm(d)
        assert disk.read() == before

    run(scenario)


@every_writer
def test_quitting_waits_for_a_stalled_write(project, disk, writer):
    run = writer.prepare(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, writer)
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "ctrl+q")
        await d.until_shown("then quitting")
        assert d.app.return_value is None
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None)
        assert not list(d.app.write_queue.describe_unfinished())

    run(scenario)
    assert disk.list_changed(before) == writer.files


@every_writer
def test_quitting_stays_open_after_a_failed_write(project, disk, writer):
    run = writer.prepare(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, writer)
        disk.room = 0
        await confirm_on_stalled_disk(d, disk)
        await d.until(lambda: d.app.write_status.is_slow)
        await hit(d, "ctrl+q")
        disk.resumed.set()
        await d.settle()
        assert d.app.return_value is None
        assert NO_SPACE in d.prose
        assert not read_progress(d)
        assert "Writing files" not in d.lines[0]
        assert not d.app.files.history
        (last_words,) = d.app.write_queue.describe_unfinished()
        assert NO_SPACE in last_words

    run(scenario)
    assert disk.read() == before


@every_writer
def test_second_quit_stops_the_write_and_does_not_pass(project, disk, writer):
    run = writer.prepare(project)
    before, apps = disk.read(), []

    async def scenario(d):
        apps.append(d.app)
        await preview(d, writer)
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "ctrl+q")
        d.hit("ctrl+q")
        await d.until(lambda: d.app.return_value is not None)
        disk.resumed.set()

    assert run(scenario) in {1, 2, 3}
    assert len(disk.list_changed(before)) == len(apps[0].written) == 1
    assert any(apps[0].write_queue.describe_unfinished()) == (len(writer.files) > 1)


@pytest.mark.parametrize("name", [name for name, writer in WRITERS.items() if len(writer.files) > 1])
def test_partly_failed_write_says_so_and_can_be_undone(project, disk, name):
    run = WRITERS[name].prepare(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, WRITERS[name])
        disk.room = 1
        await confirm(d)
        assert NO_SPACE in d.prose
        assert "nothing was written" not in d.prose.lower()
        assert len(disk.list_changed(before)) == 1

        disk.room = None
        await return_to_review(d)
        # Undo first takes back the decisions that could not be written.
        while not d.shows(FileDiffScreen):
            await d.press("z")
            await d.settle()
        await confirm(d)
        assert disk.read() == before

    run(scenario)


@every_writer
def test_key_in_the_same_burst_as_the_confirmation_does_not_lose_the_write(project, disk, writer):
    run = writer.prepare(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, writer)
        d.hit("y", "q")
        # Do not read the directory yet, because its temporary files are still being renamed.
        await d.until(lambda: len(d.app.written) == len(writer.files))

    run(scenario)
    assert disk.list_changed(before) == writer.files


def test_header_is_not_ready_while_an_undo_restores_bad_hashes(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await confirm(d)
        solved = d.lines[0]
        await d.press("z")
        await confirm_on_stalled_disk(d, disk)
        await d.until(lambda: "Writing files" in d.lines[0])
        assert "To finish" not in d.text
        disk.resumed.set()
        await d.settle()
        assert "Writing files" not in d.lines[0]
        assert d.lines[0] != solved

    run(scenario)


def test_undo_during_an_upgrade_does_not_revert_the_earlier_pin(project, disk):
    run = clean(project)

    async def scenario(d):
        await preview(d, WRITERS["pin"])
        await confirm(d)
        await d.press("escape")
        await preview(d, WRITERS["upgrade"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "z", "y")
        disk.resumed.set()
        await d.settle()

    run(scenario)
    assert "signing_key" in (project.directory / POLICY).read_text()
    assert all('"1.1.0"' in project.read_lock(root) for root in ROOTS)


def test_ban_that_is_typed_during_a_pin_keeps_both(project, disk):
    run = clean(project)

    async def scenario(d):
        await preview(d, WRITERS["pin"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "escape", "X")
        await d.fill("a reason")
        await hit(d, "enter")
        await d.until(lambda: d.shows(WriteWaitScreen))
        await hit(d, "y")
        assert d.shows(WriteWaitScreen)
        disk.resumed.set()
        await confirm(d)

    run(scenario)
    policy = (project.directory / POLICY).read_text()
    assert (policy.count("signing_key"), policy.count("deny {")) == (1, 1)


async def ban_during_a_stalled_pin(d, disk):
    await preview(d, WRITERS["pin"])
    await confirm_on_stalled_disk(d, disk)
    await hit(d, "escape", "X", "a", "enter")
    await d.until(lambda: d.shows(WriteWaitScreen))


def test_waiting_preview_opens_after_the_error_of_a_failed_write(project, disk):
    async def scenario(d):
        disk.room = 0
        await ban_during_a_stalled_pin(d, disk)
        disk.resumed.set()
        await d.until_shown("Nothing was written")
        await hit(d, "escape")
        await d.until(lambda: d.shows(FileDiffScreen))
        assert "signing_key" not in d.text

    clean(project)(scenario)


def test_cancelled_wait_opens_no_preview(project, disk):
    async def scenario(d):
        await ban_during_a_stalled_pin(d, disk)
        await hit(d, "escape")
        disk.resumed.set()
        await d.settle()
        assert d.shows(ReviewScreen)

    clean(project)(scenario)


def test_ban_during_a_fix_is_previewed_at_once_and_written_before_quitting(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "X", "a", "enter")
        await d.until(lambda: d.shows(FileDiffScreen))
        await hit(d, "y", "q")
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None)
        assert d.app.return_value == 1

    run(scenario)
    assert "deny {" in (project.directory / POLICY).read_text()


@pytest.mark.parametrize(("name", "steps"), [("deny a version", ("X", "a", "enter")), ("unpin", ("T",))])
def test_same_policy_edit_during_its_write_is_not_made_twice(project, disk, name, steps):
    run = WRITERS[name].prepare(project)

    async def scenario(d):
        await preview(d, WRITERS[name])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, *steps)
        await d.reach(WriteWaitScreen)
        disk.resumed.set()
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert len(d.app.files.history) == 1

    run(scenario)


def test_filter_and_decisions_work_during_a_write_to_the_policy(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["deny a version"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "space")
        assert d.app.files.unwritten
        await hit(d, "z")
        assert not d.app.files.unwritten
        await hit(d, "slash", *"sql")
        assert d.state.filter.text == "sql"
        disk.resumed.set()
        await d.settle()
        assert d.app.return_value is None

    run(scenario)


def test_quitting_asks_about_a_decision_that_was_made_during_the_write(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["deny a version"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "space", "q")
        assert d.shows(QuitScreen)
        disk.resumed.set()
        await d.settle()
        assert d.app.return_value is None

    run(scenario)


def test_quitting_without_the_decisions_still_waits_for_the_write(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["deny a version"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "space", "q", "y")
        await d.until_shown("then quitting")
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None)

    planted(project)(scenario)
    assert "deny {" in (project.directory / POLICY).read_text()


def test_quitting_during_a_fix_exits_with_the_result_of_the_fixed_files(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "q")
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None)
        assert d.app.return_value == 0

    planted(project)(scenario)


@pytest.mark.parametrize("name", ["approve a mirror", "conflict"])
def test_screen_closes_after_its_write_even_below_the_help(project, disk, name):
    run = WRITERS[name].prepare(project)

    async def scenario(d):
        await preview(d, WRITERS[name])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "question_mark")
        disk.resumed.set()
        await d.settle()
        assert d.shows(HelpScreen)
        await d.press("escape")
        await d.reach(ReviewScreen)

    run(scenario)


def test_keys_during_a_failing_approval_keep_the_selection(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["approve a mirror"])
        disk.room = 2
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "space", "escape", "q")
        disk.resumed.set()
        await d.settle()
        assert NO_SPACE in d.prose
        assert d.screen.compared.selection
        await d.press("escape")
        assert d.shows(ReviewScreen)

    mirrored(project)(scenario)


def test_mirror_review_without_a_selection_closes_during_another_write(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "s", "a")
        await d.reach(MirrorScreen)
        await hit(d, "escape")
        assert not d.shows(MirrorScreen)
        disk.resumed.set()
        await d.settle()

    planted(project)(scenario)


def test_failed_approval_is_reported_above_the_help(project, disk):
    run = mirrored(project)

    async def scenario(d):
        await preview(d, WRITERS["approve a mirror"])
        disk.room = 0
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "question_mark")
        disk.resumed.set()
        await d.reach(ConfirmScreen)
        assert NO_SPACE in d.prose

    run(scenario)


@pytest.mark.parametrize("room", [None, 0], ids=["stalled", "full"])
def test_undo_is_a_write_like_any_other(project, disk, room):
    run = planted(project)
    before = disk.read()

    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await confirm(d)
        await d.press("z")
        await d.reach(FileDiffScreen)
        disk.room = room
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "z")
        assert d.message == BEING_WRITTEN
        await hit(d, "q")
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None or d.shows(ConfirmScreen))
        assert (d.app.return_value is None) == (room == 0)

    run(scenario)
    assert (disk.read() == before) == (room is None)


def test_bug_during_a_write_ends_the_progress_and_the_wait_to_quit(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["fix"])
        disk.room, disk.error = 1, ZeroDivisionError()
        await confirm_on_stalled_disk(d, disk)
        await hit(d, "q")
        disk.resumed.set()
        await d.settle()
        assert d.app.return_value is None
        assert not read_progress(d)
        assert len(d.app.files.history[-1].files) == 1

    run(scenario)


def test_edit_during_a_write_of_decisions_does_not_say_that_nothing_was_written(project, disk):
    run = planted(project)

    async def scenario(d):
        await preview(d, WRITERS["decisions"])
        await confirm_on_stalled_disk(d, disk)
        (waiting,) = disk.top.rglob("*.tmp")
        project.write({f"{waiting.parent.name}/{LOCK_FILE}": project.read_lock(waiting.parent.name) + "# edited\n"})
        disk.resumed.set()
        await d.reach(ConfirmScreen)
        assert "Only 1 of 2 files" in d.prose
        assert "nothing was written" not in d.prose.lower()

    run(scenario)


async def select_planted_hash(d, root):
    path = next(path for path in d.app.files.sessions if path.parent.name == root)
    await d.select(d.provider.address, path)
    assert str(d.row.hash) in {PLANTED_H1, PLANTED_ZH}


def planted_differently(project):
    repository = open_repository(project, "old", "new")
    repository.lock("billing", "old", PLANTED_H1)
    repository.lock("network", "new", PLANTED_ZH)
    project.commit()
    return repository.open


@pytest.mark.parametrize("is_queued", [False, True], ids=["running", "queued"])
def test_only_decisions_in_the_written_lock_file_are_refused(project, disk, is_queued):
    async def scenario(d):
        await select_planted_hash(d, "billing")
        await d.press("space", "w")
        await d.reach(FileDiffScreen)
        async with AsyncExitStack() as stack:
            if is_queued:
                await stack.enter_async_context(d.app.loader.pause_polling())
                await hit(d, "y")
            else:
                await confirm_on_stalled_disk(d, disk)
            confirmed = d.review.decisions
            await hit(d, "space")
            assert (d.message, d.review.decisions) == (BEING_WRITTEN, confirmed)

            await select_planted_hash(d, "network")
            await hit(d, "space")
        disk.resumed.set()
        await d.settle()
        assert PLANTED_H1 not in project.read_lock("billing")
        assert PLANTED_ZH in project.read_lock("network")

        await d.press("w")
        await confirm(d)
        assert PLANTED_ZH not in project.read_lock("network")

    planted_differently(project)(scenario)


def test_conflict_screen_closes_before_the_reload(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["conflict"])
        await confirm_on_stalled_disk(d, disk)
        assert "press w" not in d.prose
        async with d.app.loader._lock:
            disk.resumed.set()
            await d.until(lambda: d.app.write_status.is_reloading)
            await d.handled()
            await hit(d, "slash", *"sql")
        await d.settle()
        assert d.state.filter.text == "sql"

    conflicted(project)(scenario)


def test_upgrade_whose_rollback_fails_says_so_and_can_be_undone(project, disk):
    repository = open_repository(project, "old", "new")
    project.write({f"{root}/main.tf": require_widget("1.0.0") for root in ROOTS})
    project.commit()
    before = disk.read()

    async def scenario(d):
        await preview(d, WRITERS["upgrade"])
        disk.room = 1
        await confirm(d)
        assert disk.list_changed(before) == {"billing/main.tf"}
        assert "nothing was written" not in d.prose.lower()

        disk.room = None
        await return_to_review(d)
        await d.press("z")
        await confirm(d)
        assert disk.read() == before

    repository.open(scenario)


def test_quitting_after_a_write_of_decisions_asks_about_those_in_another_root(project, disk):
    async def scenario(d):
        await select_planted_hash(d, "billing")
        await d.press("space", "w")
        await d.reach(FileDiffScreen)
        await confirm_on_stalled_disk(d, disk)
        await select_planted_hash(d, "network")
        await hit(d, "space", "q")
        disk.resumed.set()
        await d.until(lambda: d.app.return_value is not None or d.shows(QuitScreen))
        assert d.app.return_value is None

    planted_differently(project)(scenario)


def test_partly_failed_resolution_closes_the_screen_of_the_resolved_file(project, disk):
    async def scenario(d):
        await preview(d, WRITERS["conflict"])
        disk.room = 1
        await confirm(d)
        await hit(d, "escape")
        assert d.shows(ReviewScreen)

    conflicted(project)(scenario)
