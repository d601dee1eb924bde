"""A key means what was on the screen when it was pressed."""

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from end_to_end.support.tui.hint_following import confirm
from end_to_end.support.tui.timed_keys import AFTER_A_LOOK, HELD, guard_held_keys, send_at
from end_to_end.support.tui.writers import (
    NO_SPACE,
    WRITERS,
    clean,
    confirm_on_stalled_disk,
    hit,
    planted,
    preview,
    settle,
    take_steps,
)
from msgspec.structs import replace
from textual.events import AppBlur, Key, MouseDown, MouseUp
from textual.widgets import Input

from lockwarden.tui.input.answer_guard import TEXT_IGNORED
from lockwarden.tui.input.waiting_dialogs import PREVIEW_CANCELLED
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import QuitScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.export import ExportScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.screens.reason import ReasonScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen
from lockwarden.tui.screens.workers import is_in_worker
from lockwarden.tui.widgets.activity_line import DIALOG_WAITS, ActivityLine
from lockwarden.tui.widgets.notice import Notice


async def drop_every_hash(d):
    for row in d.visible_hashes:
        if row.locked:
            await d.select_hash(d.provider.address, row.hash)
            await d.press("space")


DIALOGS = {name: (writer.prepare, writer.steps, FileDiffScreen, "y") for name, writer in WRITERS.items()} | {
    "undo": (planted, ("f", confirm, "z"), FileDiffScreen, "y"),
    "remove protection": (clean, (drop_every_hash, "w", settle, "y"), ConfirmScreen, "y"),
    "save a key": (clean, ("K", "e"), ConfirmScreen, "y"),
    "export": (clean, ("E",), ExportScreen, "enter"),
}


def choose_steps_to_repeat(name):
    """A cancelled preview leaves the user on the screen that it was requested from, with the same selection."""
    _, steps, _, _ = DIALOGS[name]
    first_repeated = {
        "decisions": "w",
        "conflict": "w",
        "undo": "z",
        "pin": "t",
        "unpin": "T",
        "deny a key": "X",
        "approve a hash": "R",
        "approve a mirror": "a",
        "upgrade to a mirror's build": "a",
        "lock modules": "A",
        "pin modules": "P",
    }
    return steps[steps.index(first_repeated.get(name, steps[0])) :]


def is_preview_cancelled(d):
    messages = [notice.message for screen in d.app.screen_stack for notice in screen.query(Notice)]
    return PREVIEW_CANCELLED in messages


class Typist:
    """Types just before the app opens a dialog, as happens on a busy machine or a slow link."""

    def __init__(self, d, monkeypatch):
        self._d, self._monkeypatch = d, monkeypatch

    def before(self, kind, act):
        push_screen = self._d.app.push_screen
        seen = []  # The user types only before the first dialog.

        def push(screen, *args, **options):
            if isinstance(screen, kind) and not seen:
                seen.append(screen)
                act()
            return push_screen(screen, *args, **options)

        self._monkeypatch.setattr(self._d.app, "push_screen", push)

    def type_ahead(self, kind, *keys):
        self.before(kind, lambda: self._d.hit(*keys))

    def start_word(self, kind):
        def start():
            screen = self._d.screen
            if not is_in_worker():  # The previous key opens the dialog, so the word can only be typed ahead.
                self._d.hit(*"sentry", "enter")
            elif isinstance(screen, ReviewScreen):
                screen.action_filter()
            else:  # Every screen has the palette.
                self._d.app.action_command_palette()

        self.before(kind, start)


# The first accident happens before the dialog opens, and the second while it is open. One session has room for both.
@pytest.mark.parametrize(
    ("accident", "later_accident"), [("early y", "search"), ("early enter", "held key"), ("word in progress", None)]
)
@pytest.mark.parametrize("name", DIALOGS)
def test_only_a_deliberate_answer_writes(project, disk, monkeypatch, name, accident, later_accident):
    prepare, steps, kind, answer = DIALOGS[name]

    async def scenario(d):
        await take_steps(d, steps[:-1])
        before, typist = disk.read(), Typist(d, monkeypatch)
        if accident == "word in progress":
            typist.start_word(kind)
        else:
            typist.type_ahead(kind, accident.removeprefix("early "))
        await take_steps(d, steps[-1:])
        if (name, accident) == ("save a key", "word in progress"):
            # The `e` of "sentry" is the key for exporting. It starts an ignored word, whose enter cancels the question.
            await d.settle()
            assert not d.shows(kind)
            await take_steps(d, steps[-1:])
        await d.until(lambda: d.shows(kind) or is_preview_cancelled(d))
        if not d.shows(kind):
            await hit(d, *"sentry")
            assert d.screen.focused.value == "sentry"
            await hit(d, "escape")
            await d.settle()
            assert not d.shows(kind)
            await take_steps(d, choose_steps_to_repeat(name))
        await d.settle()
        assert d.shows(kind)
        assert disk.read() == before

        if later_accident == "search":
            d.hit("slash", *"registry", "down")
        elif later_accident == "held key":
            guard_held_keys(d, monkeypatch)
            send_at(d, answer, -0.01, *HELD)
        await d.settle()
        assert d.shows(kind)
        assert disk.read() == before

        if kind is ExportScreen:
            await d.fill("report.md")
        if later_accident == "held key":
            send_at(d, answer, AFTER_A_LOOK)
        else:
            await d.press(answer)
        await d.settle()
        assert disk.read() != before

    prepare(project)(scenario)


@pytest.mark.parametrize(
    ("steps", "kind"),
    [(("n", "space", "q"), QuitScreen), (("K", "t"), PatternsScreen), (("u",), VersionPickerScreen)],
)
def test_question_that_writes_nothing_ignores_early_answers_too(project, monkeypatch, steps, kind):
    async def scenario(d):
        Typist(d, monkeypatch).type_ahead(kind, "y", "enter")
        await d.press(*steps)
        await d.settle()
        assert d.shows(kind)

    planted(project)(scenario)


def test_key_that_a_busy_app_handles_after_the_drawing_is_still_early(project, disk):
    async def scenario(d):
        early = Key("y", "y")
        await preview(d, WRITERS["fix"])
        d.app.post_message(early)
        await d.settle()
        assert d.shows(FileDiffScreen)

    planted(project)(scenario)


def test_update_that_draws_nothing_is_no_frame(project):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        d.app.answer_guard.forget_frame()
        d.app._display(d.screen, None)
        assert d.app.answer_guard.drawn_screen is None
        d.app.refresh(layout=True)

    planted(project)(scenario)


def test_quick_file_name_can_start_with_a_key_of_the_main_screen(project):
    async def scenario(d):
        await d.press("E")
        await d.reach(ExportScreen)
        await d.fill("")
        d.app.reaction_seconds = 3600
        await hit(d, *"base.md")
        assert d.screen.focused.value == "base.md"

    clean(project)(scenario)


def test_early_click_is_ignored(project):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        x, y = d.screen.query_one("#write").region.offset
        await d.press("escape")
        click = [kind(None, x + 1, y, 0, 0, 1, False, False, False) for kind in (MouseDown, MouseUp)]
        await preview(d, WRITERS["fix"])
        for event in click:
            d.app.post_message(event)
        await d.settle()
        assert not d.app.written
        await d.click("#write")
        await d.until(lambda: d.app.written)

    planted(project)(scenario)


def test_later_frame_does_not_make_an_answer_early(project):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        answer = Key("y", "y")
        await d.press("d")
        d.app.post_message(answer)
        await d.settle()
        assert d.app.written

    planted(project)(scenario)


def test_early_escape_cancels_and_a_reason_can_be_typed_ahead(project, monkeypatch):
    async def scenario(d):
        typist = Typist(d, monkeypatch)
        typist.type_ahead(VersionPickerScreen, "escape")
        await d.press("u")
        await d.settle()
        assert d.shows(ReviewScreen)

        typist.type_ahead(ReasonScreen, *"yanked", "enter")
        await d.press("X")
        await d.reach(FileDiffScreen)
        assert "yanked" in d.text

    clean(project)(scenario)


async def fail_a_ban_after(d, disk, *keys):
    await preview(d, WRITERS["deny a version"])
    disk.room = 0
    await confirm_on_stalled_disk(d, disk)
    await hit(d, *keys)
    disk.resumed.set()
    await d.until(lambda: d.app.write_status is None)


@pytest.mark.parametrize(
    ("opening", "leaving"),
    [(["slash"], "enter"), (["slash"], "escape"), (["X", "tab"], "escape"), (["s", "h"], "escape")],
    ids=["entered filter", "cancelled filter", "button of a form", "new source"],
)
def test_error_waits_for_the_field_and_the_activity_line_says_so(project, disk, opening, leaving):
    async def scenario(d):
        await fail_a_ban_after(d, disk, *opening)
        assert not d.shows(ConfirmScreen)
        line = d.app.screen_stack[-1 - d.screen.is_modal].query_one(ActivityLine)
        assert (line.display, str(line.content)) == (True, DIALOG_WAITS)
        await hit(d, leaving)
        await d.reach(ConfirmScreen)
        assert NO_SPACE in d.prose
        assert not line.display

    clean(project)(scenario)


def test_help_does_not_end_the_wait(project, disk):
    async def scenario(d):
        await fail_a_ban_after(d, disk, "slash")
        await hit(d, "f1")
        assert d.shows(HelpScreen)
        await hit(d, "escape")
        assert isinstance(d.screen.focused, Input)

    clean(project)(scenario)


def test_waiting_error_does_not_delay_quitting(project, disk):
    async def scenario(d):
        await fail_a_ban_after(d, disk, "slash")
        d.hit("ctrl+q")
        await d.until(lambda: d.app.return_value is not None)
        assert NO_SPACE in "".join(d.app.write_queue.describe_unfinished())

    clean(project)(scenario)


@pytest.mark.parametrize(("keys", "is_shown"), [(["slash", "ctrl+q"], True), (["ctrl+q", "slash"], False)])
def test_error_that_stops_the_quit_opens_unless_the_user_types_again(project, disk, keys, is_shown):
    async def scenario(d):
        await fail_a_ban_after(d, disk, *keys)
        assert d.shows(ConfirmScreen) == is_shown

    clean(project)(scenario)


def test_version_list_opens_after_the_filter_that_was_typed_during_its_download(project, monkeypatch):
    async def scenario(d):
        Typist(d, monkeypatch).start_word(VersionPickerScreen)
        d.hit("u")
        await d.until_shown(DIALOG_WAITS)
        await hit(d, *"sentry", "enter")
        await d.reach(VersionPickerScreen)
        assert d.state.filter.text == "sentry"

        await hit(d, "X", *"advisory")
        assert TEXT_IGNORED in d.text
        await hit(d, "down")
        assert TEXT_IGNORED not in d.text
        assert d.shows(VersionPickerScreen)

    planted(project)(scenario)


@pytest.mark.parametrize("keys", [["y"], ["down", "y"], ["j", "j", "y"], ["n", "y"], ["y", "y"]], ids=" ".join)
@pytest.mark.parametrize("leaving", ["enter", "escape"])
def test_copying_after_a_filter_does_not_confirm_a_late_fix(project, disk, monkeypatch, leaving, keys):
    async def scenario(d):
        before = disk.read()
        Typist(d, monkeypatch).start_word(FileDiffScreen)
        d.hit("f")
        await d.until(lambda: is_preview_cancelled(d))
        await hit(d, "e")
        assert not is_preview_cancelled(d)
        assert not d.app.has_waiting_dialog

        await hit(d, leaving)
        await d.until(lambda: is_preview_cancelled(d))
        await hit(d, *keys)
        await d.settle()
        assert d.shows(ReviewScreen)
        assert disk.read() == before

    planted(project)(scenario)


def test_preview_of_the_question_about_quitting_does_not_wait_for_the_filter(project):
    async def scenario(d):
        await d.press("n", "space", "slash", "ctrl+q")
        await d.reach(QuitScreen)
        await hit(d, "w")
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.until(lambda: d.app.written)

    planted(project)(scenario)


def test_answer_counts_at_once_after_the_process_was_stopped(project):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        answer = Key("y", "y")
        d.app.app_resume_signal.publish(d.app)
        d.app.post_message(answer)
        await d.settle()
        assert d.app.written

    planted(project)(scenario)


def test_preview_that_opened_behind_an_editor_must_be_drawn_again(project, monkeypatch):
    async def scenario(d):
        editor = SimpleNamespace(build_editor_command=lambda *_: ["edit"], run=lambda _: 0)
        d.app.setup = replace(d.app.setup, programs=editor)
        monkeypatch.setattr(d.app, "suspend", nullcontext)  # A headless app cannot suspend.
        await preview(d, WRITERS["fix"])
        typed_in_editor = Key("y", "y")
        d.app.launcher.edit(next(iter(d.app.files.sessions)), 1)
        await d.until(lambda: all(worker.is_finished for worker in d.app.workers if worker.group == "outside"))
        d.app.refresh(layout=True)
        d.app.post_message(typed_in_editor)
        await d.settle()
        assert not d.app.written
        await d.press("y")
        await d.until(lambda: d.app.written)

    planted(project)(scenario)


@pytest.mark.parametrize(
    ("keys", "is_written"),
    [
        (["slash", *"really", "ctrl+w", "tab", "y"], False),
        (["slash", "backspace", *"sentry"], False),
        (["slash", "right", "space", *"sentry"], False),
        (["slash", "tab", "y"], False),
        (["X", *"yanked"], False),
        (["X", "backspace", "question_mark", "y"], False),
        (["X", "y", "y"], True),
        (["slash", *"se", "y", "y"], True),
        (["slash", "down", "y"], True),
        (["f", "y"], True),
    ],
)
def test_word_for_a_field_that_a_dialog_has_kept_from_opening_is_no_answer(project, keys, is_written):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        d.app.reaction_seconds = 3600
        await hit(d, *keys)
        await d.settle()
        assert (bool(d.app.written), d.shows(FileDiffScreen)) == (is_written, not is_written)

    planted(project)(scenario)


@pytest.mark.parametrize(("key", "is_written"), [("slash", False), ("b", True)])
def test_only_a_slash_starts_a_word_in_a_dialog_that_the_user_has_seen(project, key, is_written):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        await hit(d, key, "y")
        await d.settle()
        assert (bool(d.app.written), TEXT_IGNORED in d.text) == (is_written, not is_written)

    planted(project)(scenario)


def test_another_window_does_not_end_the_wait(project, disk):
    async def scenario(d):
        await fail_a_ban_after(d, disk, "slash")
        d.app.post_message(AppBlur())
        await d.handled()
        await hit(d, *"sentry")
        assert d.state.filter.text == "sentry"

    clean(project)(scenario)


def test_waiting_error_comes_before_the_preview_of_the_form(project, disk):
    async def scenario(d):
        await fail_a_ban_after(d, disk, "X", "a")
        await hit(d, "enter")
        # The preview waits for the error or, if it was ready first, is below it.
        await d.until(lambda: all(worker.is_finished for worker in d.app.workers if worker.group == "look"))
        await d.reach(ConfirmScreen)
        await hit(d, "escape")
        await d.reach(FileDiffScreen)

    clean(project)(scenario)


def test_enter_after_an_ignored_word_cancels_the_preview(project):
    async def scenario(d):
        await preview(d, WRITERS["fix"])
        d.app.reaction_seconds = 3600
        await hit(d, "X", *"cve", "enter", "y")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert not d.app.written

    planted(project)(scenario)


def test_enter_after_an_ignored_word_leaves_an_error_open(project, disk):
    async def scenario(d):
        await fail_a_ban_after(d, disk, "slash")
        await hit(d, "enter")
        await d.reach(ConfirmScreen)
        await hit(d, "X", *"cve", "enter")
        assert d.shows(ConfirmScreen)

    clean(project)(scenario)


def test_search_leaves_an_error_open_that_offers_to_reload(project):
    async def scenario(d):
        await preview(d, WRITERS["decisions"])
        for lock_file in map(Path, d.app.files.sessions):
            lock_file.write_text(lock_file.read_text() + "# Edited in another window.\n")
        await d.press("y")
        await d.reach(ConfirmScreen)
        assert d.screen.query("#risky")
        await hit(d, "slash", *"widget", "enter")
        assert d.shows(ConfirmScreen)

    planted(project)(scenario)


def test_copying_after_a_search_does_not_quit_without_saving(project):
    async def scenario(d):
        await d.press("n", "space", "q")
        await d.reach(QuitScreen)
        await hit(d, "slash", *"widget", "enter", "y")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert d.app.return_value is None

    planted(project)(scenario)
